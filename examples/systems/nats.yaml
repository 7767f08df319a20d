# A NATS server with JetStream. No acknowledged message may be lost.

services:
  nats:
    command: nats-server --jetstream --store_dir /data
  client:
    command: /usr/bin/python3 /nats_client.py nats
    volumes: [./nats_client.py:/nats_client.py, ./jaco_client.py:/jaco_client.py]

x-sim:
  clients: [client]
  checker: set
  faults: [crash, crash-in-job, pause, disk-stall, wall-jump]
