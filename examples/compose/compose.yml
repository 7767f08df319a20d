# A web server and a worker that use the same small image.

x-small: &small
  image: ${IMAGE:-busybox:1.36}
  restart: unless-stopped
  mem_limit: 32m

services:
  web:
    <<: *small
    command: sh -c 'echo "$$MOTTO" >/tmp/index.html; exec httpd -f -v -p 8080 -h /tmp'
    environment:
      MOTTO: ${MOTTO:?the shop needs a motto}
    ports: ["8080:8080"]
    stop_signal: SIGKILL
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:8080/
      interval: 5s
      start_period: 10s
    deploy:
      update_config:
        failure_action: rollback

  worker:
    <<: *small
    command: [sh, -c, 'trap exit TERM; while true; do date; sleep 10 & wait; done']
