# What the compose file beside this one does not say about a cluster.
#
#   jaco apply jaco.yaml

deployment: shop
environment: shop.env
services:
  - name: worker
    replicas: 2
