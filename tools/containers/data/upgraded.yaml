# The project of check_upgrade.py. Release 0.3.0 keeps each mount differently.
name: old
x-base: &base
  restart: always
  deploy: {update_config: {monitor: 1s}}
x-environment: &environment {PROJECT: old, VERSION: $VERSION}
services:
  # Its image has a VOLUME, which is in the container.
  notes:
    <<: *base
    image: notes
    environment: {<<: *environment, SERVICE: notes}
  # It has a volume above its VOLUME, because of the image's name.
  db:
    <<: *base
    image: postgres:15
    environment: {<<: *environment, SERVICE: db}
  # It has its own copies of a file and a directory.
  copies:
    <<: *base
    image: plain
    environment: {<<: *environment, SERVICE: copies}
    volumes: ["./app.sqlite:/app.sqlite", "./site:/site"]
  # It has a seeded, an empty, a named and an anonymous volume.
  volumes:
    <<: *base
    image: plain
    environment: {<<: *environment, SERVICE: volumes}
    volumes: ["./data:/data", "./none:/none", "named:/named", /anonymous]
  web:
    <<: *base
    image: plain
    command: httpd -f -p 8000 -h /
    ports: ["8080:8000"]
volumes: {named: {}}
