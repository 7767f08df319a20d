routes:
  - domain: shop.example.com
    service: web
    port: 80
