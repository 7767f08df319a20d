services:
  worker:
    extends: web
    ports: !reset []
    environment: {ROLE: worker}
  web:
    extends: {file: lib/base.yaml, service: app}
    volumes: [./own:/own]
