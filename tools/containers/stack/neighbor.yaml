# A second deployment, with the shop's names for a service and a network.

name: neighbor
services:
  db:
    image: busybox:1.36
    command: httpd -f -p 5432
    init: true
    networks: [back]
    deploy:
      replicas: 3
networks:
  back:
