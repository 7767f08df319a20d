#!/usr/bin/env python3
"""Prints the median and the 95th percentile of a page's latency, in ms.

  http_latency.py URL DOMAIN CA_FILE SECONDS

Sends one request at a time on one connection. The page must be "ok". Unlike
`hey`, this resolves times below 0.1 ms.
"""

import socket
import ssl
import statistics
import sys
import time
import urllib.parse


def milliseconds_of(connection: socket.socket, request: bytes) -> float:
  start = time.perf_counter()
  connection.sendall(request)
  response = b''
  while not response.endswith(b'\r\n\r\nok'):
    piece = connection.recv(4096)
    if not piece:
      sys.exit(f'the connection was closed after {response!r}')
    response += piece
  return (time.perf_counter() - start) * 1000


def main(text: str, domain: str, ca_file: str, seconds: str) -> None:
  url = urllib.parse.urlsplit(text)
  connection = socket.create_connection((url.hostname, url.port or 80), 10)
  if url.scheme == 'https':
    tls = ssl.create_default_context(cafile=ca_file)
    connection = tls.wrap_socket(connection, server_hostname=domain)
  request = f'GET / HTTP/1.1\r\nHost: {domain}\r\n\r\n'.encode()
  end = time.monotonic() + float(seconds)
  samples = []
  while time.monotonic() < end:
    samples.append(milliseconds_of(connection, request))
  print(statistics.median(samples), statistics.quantiles(samples, n=20)[-1])


if __name__ == '__main__':
  main(*sys.argv[1:])
