# The stack that tools/keep-release saves. The shell comes from the node, so
# that the saved images contain no program and work on every architecture.
name: shop
x-shell: &shell /bin/busybox:/programs/sh:ro
x-usual: &usual
  entrypoint: [/programs/sh, -ec]
  stop_signal: SIGKILL
  mem_limit: 32m
  deploy:
    update_config: {monitor: 100ms}
    restart_policy: {delay: 100ms}
services:
  migrate:
    <<: *usual
    build: image
    command: ["echo migrated >>/data/history; chown 1234:1234 /data"]
    volumes: [*shell, "data:/data"]
    deploy:
      update_config: {monitor: 100ms}
  db:
    <<: *usual
    build: image
    command: [echo started; exec httpd -f -p 5000 -h /data]
    user: "1234:1234"
    volumes: [*shell, "data:/data"]
    healthcheck:
      test: [CMD, sh, -c, "wget -O - 127.0.0.1:5000/history"]
      interval: 500ms
      start_period: 1m
    depends_on:
      migrate: {condition: service_completed_successfully}
  web:
    <<: *usual
    build: image
    command: [exec httpd -f -h /site]
    environment: {MOTTO: open}
    ports: ["8080:80"]
    volumes: [*shell, "./site:/site:ro", "./media:/media"]
    configs: [banner]
    secrets: [pin]
    depends_on:
      db: {condition: service_healthy}
  worker:
    <<: *usual
    image: ${REGISTRY}/worker:1
    command: [exec sleep 3600]
    volumes: [*shell, "queue:/queue"]
volumes: {data: {}, queue: {}}
configs:
  banner: {file: banner}
secrets:
  pin: {file: pin}
