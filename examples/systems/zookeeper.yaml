# Three ZooKeeper servers on the JVM. No acknowledged node may be lost.

x-zookeeper: &zookeeper
  command:
    - sh
    - -c
    - |
      test -f myid || echo $${HOSTNAME#zk} >myid
      printf '%s\n' tickTime=500 initLimit=10 syncLimit=3 dataDir=/data \
        clientPort=2181 admin.enableServer=false server.1=zk1:2888:3888 \
        server.2=zk2:2888:3888 server.3=zk3:2888:3888 >/tmp/zoo.cfg
      exec java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
        -Dzookeeper.preAllocSize=1024 -cp /usr/share/java/zookeeper.jar \
        org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg

services:
  zk1: *zookeeper
  zk2: *zookeeper
  zk3: *zookeeper
  client:
    command: /usr/bin/python3 /zookeeper_client.py zk1,zk2,zk3
    volumes:
      - ./zookeeper_client.py:/zookeeper_client.py
      - ./jaco_client.py:/jaco_client.py

x-sim:
  clients: [client]
  checker: set
