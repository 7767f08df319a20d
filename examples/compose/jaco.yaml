# The overlay, which adds cluster settings to the compose file next to it.
#
#   jaco apply jaco.yaml

deployment: shop
environment: shop.env
services:
  - name: worker
    replicas: 2
