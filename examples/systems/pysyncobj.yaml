# Three servers that use the Raft library PySyncObj. A term may have only one
# leader. SERVER_FLAGS adds to the servers' command.

x-server: &server
  command: /usr/bin/python3 /server.py ${SERVER_FLAGS:-} one two three
  volumes: [./pysyncobj_server.py:/server.py]

services:
  one: *server
  two: *server
  three: *server
  client:
    command: /usr/bin/python3 /client.py one two three
    volumes: [./pysyncobj_client.py:/client.py, ./jaco_client.py:/jaco_client.py]

x-sim:
  clients: [client]
  # The library does not sync its journal, and does not handle disk errors.
  power_loss: false
  faults: [crash, pause, partition, isolate, one-way-cut, clog, reset]
  roles:
    leader: ^leader in term (\d+)
    candidate: ^candidate in term (\d+)
    follower: ^follower in term (\d+)
