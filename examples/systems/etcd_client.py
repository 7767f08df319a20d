"""Reads, writes and swaps keys through etcd's JSON gateway.

    etcd_client.py [--serializable] [--tls] SERVER...
"""

import argparse
import base64
import functools
import http.client
import json
import random
import ssl
import time
from typing import Any, Optional

from jaco_client import Refused, healed, perform, retry, run_threads, sometimes

KEYS = ('a', 'b')


def encoded(value: object) -> str:
  return base64.b64encode(str(value).encode()).decode()


class Etcd:
  """A connection to one server."""

  def __init__(self, server: str, options: argparse.Namespace) -> None:
    self.server = server
    self.serializable = options.serializable
    self.connection = http.client.HTTPConnection(server, 2379, timeout=1)
    if options.tls:
      # The servers create their CA during the run, so it cannot be verified.
      context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
      context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
      self.connection = http.client.HTTPSConnection(server, 2379, timeout=1,
                                                    context=context)

  def call(self, method: str, **request: Any) -> Any:
    if self.connection.sock is None:
      try:
        self.connection.connect()
      except OSError as error:
        self.connection.close()
        raise Refused(f'cannot connect: {error}') from error
    try:
      self.connection.request('POST', '/v3/kv/' + method,
                              json.dumps(request).encode())
      response = self.connection.getresponse()
      body = response.read()
    except (OSError, http.client.HTTPException) as error:
      self.connection.close()
      raise OSError(str(error)) from error
    if response.status != 200:
      raise OSError(body.decode(errors='replace'))
    return json.loads(body)

  def read(self, key: str) -> Optional[int]:
    found = self.call('range', key=encoded(key), serializable=self.serializable)
    if 'kvs' not in found:
      return None
    return int(base64.b64decode(found['kvs'][0]['value']))

  def write(self, key: str, value: int) -> None:
    self.call('put', key=encoded(key), value=encoded(value))

  def swap(self, key: str, old: int, new: int) -> None:
    compare = {'key': encoded(key), 'target': 'VALUE', 'value': encoded(old)}
    put = {'request_put': {'key': encoded(key), 'value': encoded(new)}}
    if not self.call('txn', compare=[compare], success=[put]).get('succeeded'):
      raise Refused('the value differs')


def work(process: int, etcd: Etcd, written: dict[str, int]) -> None:
  value = process * 1_000_000
  while not healed():
    time.sleep(random.uniform(0, 0.4))
    key, value, choice = random.choice(KEYS), value + 1, random.random()
    report = functools.partial(perform, process=process, key=key,
                               node=etcd.server)
    if choice < 0.5:
      report(lambda: etcd.read(key), f='read')
    elif choice < 0.8:
      if report(lambda: etcd.write(key, value), f='write', value=value):
        written[key] = value
    else:
      old = written.get(key, 0)
      if report(lambda: etcd.swap(key, old, value), f='cas',
                value=[old, value]):
        written[key] = value
        sometimes('a swap succeeds', True)
  # Every server must serve again, and must have kept the writes.
  for key in KEYS:
    while not perform(lambda: etcd.read(key), process, 'read', key=key,
                      node=etcd.server):
      time.sleep(0.5)


def main() -> None:
  parser = argparse.ArgumentParser()
  parser.add_argument('--serializable', action='store_true')
  parser.add_argument('--tls', action='store_true')
  parser.add_argument('servers', nargs='+')
  options = parser.parse_args()
  sometimes('a swap succeeds', False)
  clients = [Etcd(server, options) for server in options.servers]
  for etcd in clients:
    retry(lambda: etcd.write('ready', 1))
  written: dict[str, int] = {}
  run_threads([functools.partial(work, process, etcd, written)
               for process, etcd in enumerate(clients)])


if __name__ == '__main__':
  main()
