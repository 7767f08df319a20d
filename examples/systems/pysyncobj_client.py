"""Increments a counter over UDP. Each response must have a higher value.

    pysyncobj_client.py SERVER...
"""

import random
import socket
import sys
import time

from jaco_client import always, healed, retry


def add(server: str) -> int:
  with socket.socket(type=socket.SOCK_DGRAM) as connection:
    connection.settimeout(1)
    connection.connect((server, 7000))
    connection.send(b'+')
    return int(connection.recv(100))


def main(servers: list[str]) -> None:
  last = 0

  def check(server: str) -> None:
    nonlocal last
    value = add(server)
    always('the counter increases', value > last, [last, value])
    last = value

  retry(lambda: check(servers[0]))
  while not healed():
    time.sleep(0.3)
    try:
      check(random.choice(servers))
    except OSError:
      pass
  for server in servers:
    retry(lambda: check(server))


if __name__ == '__main__':
  main(sys.argv[1:])
