# The project of check_compose_keys.py.
name: keys
x-base: &base
  image: busybox:1.36
  init: true
  command: sleep 9999
services:
  web:
    <<: *base
    # The program starts slowly, and has no health check.
    command: sh -c 'sleep 12; exec httpd -f -p 8000 -h /www'
    ports: ["8080:8000"]
    volumes: ["./html:/www:ro"]
  setup:
    <<: *base
    user: "1000"
    command: sh -c 'echo ran >>/out/runs'
    volumes: ["./state/setup:/out"]
  store:
    <<: *base
    container_name: old_name
    hostname: box
    read_only: true
    user: "1000"
    environment: [VERSION=$VERSION]
    expose: [9000]
    cpus: 8
    mem_limit: 64g
    tmpfs: /scratch:exec,uid=1000,mode=700
    volumes: ["./state:/state", "./db:/var/lib/db", "./none:/none:ro"]
    configs: [text]
    secrets: [outer-key, {source: token, uid: "1000", mode: 0400}]
    depends_on:
      setup: {condition: service_completed_successfully}
  side:
    <<: *base
    command: httpd -f -p 9000 -h /state
    network_mode: service:store
    volumes_from: ["store:ro"]
  client:
    <<: *base
    environment: [VERSION=$VERSION]
    links: ["store:alias"]
    volumes: [/anonymous, "/var/tmp/keys:/node"]
    depends_on:
      store: {condition: service_healthy}
configs:
  text: {content: "{{{ x }} $${NOMAD_DC}"}
secrets:
  token: {environment: TOKEN}
  outer-key: {external: true}
