FROM busybox:1.36
COPY --chmod=755 orders /www/cgi-bin/orders
COPY index.html /www/
CMD ["httpd", "-f", "-h", "/www"]
