# The project of check_compose_sharing.py.
x-base: &base
  image: busybox:1.36
  init: true
  command: sleep 9999
services:
  server:
    <<: *base
    user: "1000"
    environment: [VERSION=$VERSION, WORD=outer]
    # It listens only on its fixed address, and tells clients who they are.
    command: httpd -f -p 172.20.0.5:8000 -h /local
    networks: {default: {ipv4_address: 172.20.0.5}}
    configs: [{source: who, target: /local/cgi-bin/who, mode: 0555}]
    ports: ["$PORT:8000"]
    post_start:
      - command: sh -c 'sleep 2; echo $$(id -u) $$PWD $$WORD >/local/hooks'
        user: root
        working_dir: /bin
        environment: [WORD=inner]
      - command: sh -c 'id -u | cat /local/hooks - >/dev/shm/hooks'
    pre_stop:
      - command: wget -qO- 172.20.0.5:8000/cgi-bin/who
      - command: sleep 9999
    stop_grace_period: 3s
  side:
    <<: *base
    init: false
    command: sh -c 'cd /dev/shm; pidof httpd >pid; exec httpd -f -p 9000'
    pid: service:server
    ipc: service:server
    stop_grace_period: 1s
  agent:
    <<: *base
    deploy: {mode: global}
    depends_on: [server]
    command: httpd -f -p 7000
configs:
  who:
    content: |
      #!/bin/sh
      echo; echo $$VERSION $$REMOTE_ADDR
networks:
  default:
    ipam: {config: [{subnet: 172.20.0.0/24, ip_range: 172.20.0.0/30}]}
