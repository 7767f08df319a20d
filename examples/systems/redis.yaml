# A Redis master with two replicas and three sentinels. No acknowledged element
# of a set may be lost, which asynchronous replication does not promise.

x-redis: &redis
  command:
    - sh
    - -c
    - |
      test -f redis.conf || {
        printf '%s\n' 'protected-mode no' 'appendonly yes' 'appendfsync always' \
          'repl-diskless-sync-delay 0' >redis.conf
        test $$HOSTNAME = redis1 || echo 'replicaof redis1 6379' >>redis.conf
      }
      exec redis-server /data/redis.conf
x-sentinel: &sentinel
  command:
    - sh
    - -c
    - |
      test -f sentinel.conf || printf 'sentinel %s\n' 'resolve-hostnames yes' \
        'monitor main redis1 6379 2' 'down-after-milliseconds main 1000' \
        'failover-timeout main 2000' >sentinel.conf
      exec redis-server /data/sentinel.conf --sentinel

services:
  redis1: *redis
  redis2: *redis
  redis3: *redis
  sentinel1: *sentinel
  sentinel2: *sentinel
  sentinel3: *sentinel
  client:
    command: /usr/bin/python3 /redis_client.py sentinel1 sentinel2 sentinel3
    volumes: [./redis_client.py:/redis_client.py, ./jaco_client.py:/jaco_client.py]

x-sim:
  clients: [client]
  checker: set
  faults: [partition, isolate, one-way-cut, bridge, clog, slow-link, reset, pause]
  roles:
    leader: MASTER MODE enabled|^\d+:M .* Ready to accept
    follower: Connecting to MASTER
