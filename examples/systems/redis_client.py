"""Adds numbers to a set in Redis, and reads the set after the faults.

    redis_client.py SENTINEL...

The sentinels say which server is the master of the group "main".
"""

import random
import socket
import sys
import time
from typing import Any, BinaryIO, Optional

from jaco_client import Refused, healed, perform, retry


def read_reply(stream: BinaryIO) -> Any:
  line = stream.readline()
  if not line.endswith(b'\r\n'):
    raise OSError('the connection was closed')
  kind, rest = line[:1], line[1:-2].decode()
  if kind == b'-':
    raise Refused(rest)
  if kind == b'*':
    return [read_reply(stream) for _ in range(int(rest))]
  if kind == b'$' and rest != '-1':
    return stream.read(int(rest) + 2)[:-2].decode()
  return rest


class Connection:

  def __init__(self, host: str, port: int) -> None:
    try:
      self.socket = socket.create_connection((host, port), timeout=1)
    except OSError as error:
      raise Refused(f'cannot connect to {host}: {error}') from error
    self.stream = self.socket.makefile('rb')

  def call(self, command: str) -> Any:
    self.socket.sendall(command.encode() + b'\r\n')
    return read_reply(self.stream)


class Master:
  """The master, which is looked up again after an error."""

  def __init__(self, sentinels: list[str]) -> None:
    self.sentinels = sentinels
    self.connection: Optional[Connection] = None
    self.name = ''

  def connect(self) -> Connection:
    if self.connection is None:
      sentinel = Connection(random.choice(self.sentinels), 26379)
      host, port = sentinel.call('SENTINEL get-master-addr-by-name main')
      self.name = socket.gethostbyaddr(host)[0]
      self.connection = Connection(host, int(port))
    return self.connection

  def call(self, command: str) -> Any:
    try:
      return self.connect().call(command)
    except (Refused, OSError):
      self.connection = None
      raise


def require_agreement(sentinels: list[str]) -> None:
  """Raises Refused unless all sentinels see a whole group with one master."""
  masters = set()
  for name in sentinels:
    words = Connection(name, 26379).call('SENTINEL master main')
    state = dict(zip(words[::2], words[1::2]))
    if (state['flags'] != 'master' or state['num-slaves'] == '0' or
        int(state['num-other-sentinels']) != len(sentinels) - 1):
      raise Refused(f'{name} does not see a whole group')
    masters.add(state['ip'])
  if len(masters) != 1:
    raise Refused('the sentinels disagree')


def main(sentinels: list[str]) -> None:
  retry(lambda: require_agreement(sentinels))
  master = Master(sentinels)
  number = 0
  while not healed():
    time.sleep(0.1)
    try:
      master.connect()
    except (Refused, OSError):
      continue
    number += 1
    perform(lambda: master.call(f'SADD numbers {number}') and None, 0, 'add',
            value=number, node=master.name)

  def read() -> list[int]:
    return sorted(map(int, master.call('SMEMBERS numbers')))

  while True:
    retry(lambda: require_agreement(sentinels))
    master.connection = None
    retry(master.connect)
    if perform(read, 0, 'read', node=master.name):
      return


if __name__ == '__main__':
  main(sys.argv[1:])
