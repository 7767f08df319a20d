#!/usr/bin/env python3
"""Tests that the responses to etcd clients stay within the memory budget.

    e2e_etcd_memory_test.py JACOD JACO
"""

import http.client
import json
import select
import socket
import time
import urllib.request

from harness.cases import HostTest
from harness.etcd import encode
from harness.main import main
from harness.network import free_port

KEYS = 12
LIST = json.dumps({'key': encode('k'), 'range_end': encode('l')}).encode()


class ResponseMemoryTest(HostTest):
  """A list has 16 MB of JSON, and all responses may take 80 MiB."""

  CLIENT_THREAD = 'false'

  def setUp(self) -> None:
    self.port = free_port()
    host = self.started_host(etcd_listen=f'[http://127.0.0.1:{self.port}]',
                             memory_budget_bytes=256 << 20,
                             etcd_client_thread=self.CLIENT_THREAD)
    host.init()
    for key in range(KEYS):
      self.call('put', {'key': encode(f'k{key}'), 'value': encode('v' * 10**6)})

  def call(self, method: str, request: object) -> dict:
    url = f'http://127.0.0.1:{self.port}/v3/kv/{method}'
    with urllib.request.urlopen(url, json.dumps(request).encode(), 55) as reply:
      return json.load(reply)

  def begin_list(self) -> http.client.HTTPConnection:
    """Asks for all keys, without reading the response."""
    client = http.client.HTTPConnection('127.0.0.1', self.port, timeout=55)
    self.addCleanup(client.close)
    client.connect()
    client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    client.request('POST', '/v3/kv/range', LIST)
    return client

  def fill_memory(self) -> list[http.client.HTTPConnection]:
    """Returns unread lists, of which the last waits for memory."""
    clients = [self.begin_list()]
    while select.select([clients[-1].sock], [], [], 4)[0]:
      self.assertLess(len(clients), 8, 'the responses are not limited')
      clients.append(self.begin_list())
    self.assertGreater(len(clients), 2)
    return clients

  def test_lists_wait_until_earlier_ones_are_read(self) -> None:
    clients = self.fill_memory()
    self.assertNotIn('kvs', self.call('range', {'key': encode('small')}))
    for client in clients:
      self.assertEqual(len(json.load(client.getresponse())['kvs']), KEYS)

  def test_clients_that_do_not_read_are_disconnected(self) -> None:
    started = time.monotonic()
    waiting = self.fill_memory()[-1]
    self.assertEqual(len(json.load(waiting.getresponse())['kvs']), KEYS)
    # After 60 s, any connection that reads nothing is closed.
    self.assertLess(time.monotonic() - started, 55)


class ClientThreadTest(ResponseMemoryTest):
  """The same, with the connections on a thread of their own."""

  CLIENT_THREAD = 'true'

  def test_pages_come_from_the_server(self) -> None:
    for path, part in (('version', b'etcdcluster'), ('health', b'"true"'),
                       ('metrics', b'etcd_server_has_leader 1')):
      url = f'http://127.0.0.1:{self.port}/{path}'
      with urllib.request.urlopen(url, timeout=55) as reply:
        self.assertIn(part, reply.read())


if __name__ == '__main__':
  main()
