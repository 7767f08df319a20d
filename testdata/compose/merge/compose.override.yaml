name: Second.Name
services:
  app:
    image: app:2
    build: {target: debug}
    command: [c]
    entrypoint:
    user:
    environment:
      CHANGED: 2
    labels:
      reset: !reset null
    cap_add: [B, C]
    dns: !override [192.0.2.2]
    expose: !reset []
    ports: ["80:80", "82:81", "80:80/udp"]
    volumes: ["./c:/a"]
    healthcheck: {test: [CMD, b]}
    logging: {driver: none}
    depends_on: {db: {condition: service_started}}
  db: !override {image: other}
  gone: !reset
---
services:
  app: {expose: [2]}
