name: first
services:
  app:
    image: app:1
    build: src
    command: [a, b]
    entrypoint: [e]
    user: kept
    environment: [KEPT=1, CHANGED=1]
    labels: {kept: 1, reset: 1}
    cap_add: [A, B]
    dns: [192.0.2.1]
    expose: [1]
    ports: ["80:80", "81:81"]
    volumes: ["./a:/a:ro", "./b:/b"]
    healthcheck: {test: [CMD, a], retries: 2}
    logging: {driver: local, options: {max-size: 1m}}
    depends_on: {db: {condition: service_healthy, required: false}}
  db: {image: db, user: lost, ports: [1]}
  gone: {image: gone}
