# Three etcd servers, whose keys must be linearizable.
#
# ETCD names the program. ETCD_FLAGS and CLIENT_FLAGS add to the commands.

x-etcd: &etcd
  command:
    - sh
    - -c
    - >-
      exec /etcd --name $$HOSTNAME --data-dir /data/etcd --logger zap
      --initial-cluster
      etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
      --listen-peer-urls http://0.0.0.0:2380
      --initial-advertise-peer-urls http://$$HOSTNAME:2380
      --listen-client-urls http://0.0.0.0:2379
      --advertise-client-urls http://$$HOSTNAME:2379 ${ETCD_FLAGS:-}
  volumes: ["${ETCD:-/usr/bin/etcd}:/etcd"]

services:
  etcd1: *etcd
  etcd2: *etcd
  etcd3: *etcd
  client:
    command: /usr/bin/python3 /etcd_client.py ${CLIENT_FLAGS:-} etcd1 etcd2 etcd3
    volumes: [./etcd_client.py:/etcd_client.py, ./jaco_client.py:/jaco_client.py]

x-sim:
  clients: [client]
  checker: register
  roles:
    leader: became leader at term (\d+)
    candidate: became candidate at term (\d+)
    follower: became follower at term (\d+)
