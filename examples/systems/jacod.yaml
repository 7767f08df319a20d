# Three jacod servers with TLS between them and to their etcd clients. JACOD names
# the program. The agent is off, because it needs containers.

x-jacod: &jacod
  command:
    - sh
    - -c
    - |
      cat >/tmp/jacod.yaml <<END
      data_dir: /data/jaco
      unix_socket: /run/jacod.sock
      agent: false
      bootstrap_expect: 3
      retry_join: [jaco1, jaco2, jaco3]
      advertise: $$HOSTNAME
      etcd_listen: ["https://0.0.0.0:2379"]
      END
      exec /jacod --config /tmp/jacod.yaml
  environment:
    JACO_BOOTSTRAP_KEY: only-for-this-simulation
  volumes: ["${JACOD:-/usr/bin/jacod}:/jacod"]

services:
  jaco1: *jacod
  jaco2: *jacod
  jaco3: *jacod
  client:
    command: /usr/bin/python3 /etcd_client.py --tls jaco1 jaco2 jaco3
    volumes: [./etcd_client.py:/etcd_client.py, ./jaco_client.py:/jaco_client.py]

x-sim:
  clients: [client]
  checker: register
  roles:
    leader: 'raft: term (\d+): leader'
    candidate: 'raft: term (\d+): candidate'
    follower: 'raft: term (\d+): follower'
