# A shop. The web servers queue orders in Redis, and the workers move them to
# PostgreSQL. docs/manual/compose/start.md runs it on three hosts.

name: shop

x-db-client: &db-client
  image: postgres:15-alpine
  environment:
    PGHOST: db
    PGUSER: postgres
  secrets: [db_password]
  # The image's VOLUME would tie each client to its node.
  tmpfs: /var/lib/postgresql/data

services:
  web:
    build: web
    init: true
    restart: unless-stopped
    ports: ["8080:80"]
    networks: [front]
    depends_on:
      redis: {condition: service_healthy}
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1/
      interval: 5s
    deploy:
      replicas: 3

  worker:
    <<: *db-client
    command: sh /worker.sh
    init: true
    stop_signal: SIGTERM
    restart: unless-stopped
    volumes: ["./worker.sh:/worker.sh:ro"]
    networks: [front, back]
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_healthy}
    deploy:
      replicas: 3

  migrate:
    <<: *db-client
    command:
      - sh
      - -c
      - PGPASSWORD=$$(cat /run/secrets/db_password) psql -v ON_ERROR_STOP=1 -f /schema
    configs: [schema]
    networks: [back]
    depends_on:
      db: {condition: service_healthy}

  db:
    image: postgres:15-alpine
    restart: unless-stopped
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["orders:/var/lib/postgresql/data"]
    networks: [back]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 5s
      start_period: 2m

  redis:
    image: redis:7-alpine
    command: redis-server --appendonly yes --protected-mode no
    restart: unless-stopped
    volumes: ["queue:/data"]
    networks: [front]
    healthcheck:
      test: redis-cli ping
      interval: 5s

networks:
  front:
  back:
    internal: true

volumes:
  orders:
  queue:

configs:
  schema:
    file: schema.sql

secrets:
  db_password:
    file: db_password
