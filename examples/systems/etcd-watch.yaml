# Three etcd servers, whose watches and revisions must keep their guarantees.
#
# ETCD names the program. The flags make snapshots frequent, and split each
# compaction into several steps, as in a cluster with much more data.

x-etcd: &etcd
  extends: {file: etcd.yaml, service: etcd1}
  environment:
    ETCD_SNAPSHOT_COUNT: 10
    ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: 1

services:
  etcd1: *etcd
  etcd2: *etcd
  etcd3: *etcd
  client:
    command: /usr/bin/python3 /etcd_watch_client.py etcd1 etcd2 etcd3
    volumes:
      - ./etcd_watch_client.py:/etcd_watch_client.py
      - ./etcd_client.py:/etcd_client.py
      - ./jaco_client.py:/jaco_client.py

x-sim:
  clients: [client]
  roles:
    leader: became leader at term (\d+)
    candidate: became candidate at term (\d+)
    follower: became follower at term (\d+)
