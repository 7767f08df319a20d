# Short syntax, anchors and defaults.
x-base: &base {image: base, restart: always}
x-quiet: &quiet {restart: "no", tty: "yes"}
services:
  app:
    build:
      context: ./app/../src
      args: [A=1, UNSET]
      additional_contexts: [near=../lib, far=docker-image://lib]
      secrets: [key]
    command: serve --name "a b"
    ports: [80, "80", "1-2:3-4/UDP", "5-6:7", "[::1]:8:9", "127.0.0.1::10", {target: "11", published: 12}]
    volumes:
      - /scratch
      - data:/data/:ro,nocopy
      - ./site/:/site:z,rshared,cached
      - ~/keys:/keys
      - {type: bind, source: plain, target: /plain}
    secrets: [key, {source: key, target: other, mode: 0440}]
    configs: [motd]
    devices: [/dev/a, "/dev/b:/dev/c:r"]
    extra_hosts: ["a:192.0.2.1", "a=[::1]"]
    links: ["db:database"]
    ulimits: {nproc: 1, nofile: {soft: 1, hard: "2"}}
    dns: 192.0.2.2
    gpus: all
  db:
    <<: [*quiet, *base]
    networks: [back, outer]
    labels: [bare, a=b=c]
    healthcheck: {test: ready, interval: 90s}
    mem_limit: 1.5g
  side:
    !!merge <<: *base
    network_mode: service:db
    depends_on: [app]
networks: {back: , outer: {external: {name: shared}}, unused: }
volumes: {data: }
secrets: {key: {file: key.txt}}
configs: {motd: {content: "$$5 at ${COMPOSE_PROJECT_NAME}"}}
