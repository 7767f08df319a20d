#!/usr/bin/env python3
"""Tests jacod with real etcd clients, such as etcdctl and curl.

    e2e_etcd_test.py JACOD JACO

A test is skipped if its client is not installed.
"""

import contextlib
import importlib
import importlib.util
import json
import os
import shutil
import signal
import socket
import subprocess
import unittest

from harness.cases import HostTest
from harness.etcd import SECONDS_MAX, Client, encode
from harness.main import main
from harness.network import free_port
from harness.wait import wait


class ServerTest(HostTest):
  """Starts one jacod that is configured to serve etcd clients."""

  def setUp(self) -> None:
    port = free_port()
    self.host = self.started_host(etcd_listen='[http://127.0.0.1:%d]' % port)
    self.host.init()
    self.client = Client(port)


@unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
class EtcdctlTest(ServerTest):

  def test_keys(self) -> None:
    client = self.client
    self.assertEqual(client.do('put', 'a/1', 'one'), 'OK\n')
    client.do('put', 'a/2', 'two')
    self.assertEqual(client.do('get', '--prefix', 'a/'),
                     'a/1\none\na/2\ntwo\n')
    self.assertEqual(client.do('del', 'a/1'), '1\n')
    self.assertEqual(client.do('get', 'a/1'), '')
    txn = 'value("a/2") = "two"\n\nput a/3 three\n\nget a/2\n\n'
    self.assertIn('SUCCESS', client.do('txn', text=txn))
    self.assertEqual(client.get('a/3'), 'three')

  def test_leases(self) -> None:
    client = self.client
    lease = client.do('lease', 'grant', '2').split()[1]
    client.do('put', 'short', 'lived', '--lease=' + lease)
    self.assertIn('granted with TTL(2s)',
                  client.do('lease', 'timetolive', lease))
    wait('the lease ends', lambda: client.get('short') == '')
    lease = client.do('lease', 'grant', '300').split()[1]
    self.assertIn('keepalived', client.do('lease', 'keep-alive', '--once',
                                          lease))
    client.do('lease', 'revoke', lease)

  def test_a_watch_tells_of_history_and_of_news(self) -> None:
    self.client.do('put', 'seen', 'before')
    watch = subprocess.Popen(
        self.client.command + ['watch', 'seen', '--rev=1'],
        stdout=subprocess.PIPE, text=True)
    self.addCleanup(watch.wait)
    self.addCleanup(watch.kill)
    assert watch.stdout is not None
    lines = [watch.stdout.readline() for _ in range(3)]
    self.assertEqual(lines, ['PUT\n', 'seen\n', 'before\n'])
    self.client.do('put', 'seen', 'after')
    lines = [watch.stdout.readline() for _ in range(3)]
    self.assertEqual(lines, ['PUT\n', 'seen\n', 'after\n'])
    watch.stdout.close()

  def test_a_lock_has_one_owner(self) -> None:
    holder = subprocess.Popen(self.client.command + ['lock', 'l'],
                              stdout=subprocess.PIPE, text=True)
    self.addCleanup(holder.wait)
    self.addCleanup(holder.kill)
    assert holder.stdout is not None
    self.assertTrue(holder.stdout.readline().startswith('l/'))
    second = subprocess.Popen(
        self.client.command + ['lock', 'l', 'echo', 'mine'],
        stdout=subprocess.PIPE, text=True)
    with self.assertRaises(subprocess.TimeoutExpired):
      second.wait(1)
    holder.send_signal(signal.SIGINT)
    self.assertIn('mine', second.communicate(timeout=SECONDS_MAX)[0])
    holder.stdout.close()

  def test_what_was_written_outlasts_a_crash(self) -> None:
    for number in range(20):
      self.client.do('put', 'k%d' % number, 'v%d' % number)
    self.host.kill()
    self.host.start()
    wait('it serves again', self.client.works)
    for number in range(20):
      self.assertEqual(self.client.get('k%d' % number), 'v%d' % number)

  def test_the_cluster_as_operators_see_it(self) -> None:
    # etcdctl 3.4 prints this as an error, and 3.5 as output.
    health = self.client.run('endpoint', 'health')
    self.assertIn('is healthy', health.stdout + health.stderr)
    self.assertIn('node-1', self.client.do('member', 'list'))
    self.assertIn(self.client.urls[0], self.client.do('endpoint', 'status'))


@unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
class FewFilesTest(HostTest):

  def test_clients_leave_the_server_files_of_its_own(self) -> None:
    port = free_port()
    host = self.new_host(etcd_listen='[http://127.0.0.1:%d]' % port)
    host.prefix = ['prlimit', '--nofile=256']
    host.start()
    with contextlib.ExitStack() as idle:
      for _ in range(300):
        idle.enter_context(socket.create_connection(('127.0.0.1', port)))
      host.init()
    wait('it serves', Client(port).works)


@unittest.skipUnless(shutil.which('curl'), 'curl is not installed')
class GatewayTest(ServerTest):

  def test_calls(self) -> None:
    put = self.client.post('/v3/kv/put',
                           {'key': encode('k'), 'value': encode('v')})
    self.assertIn('revision', put['header'])
    found = self.client.post('/v3/kv/range', {'key': encode('k')})
    self.assertEqual(found['kvs'][0]['value'], encode('v'))
    self.assertEqual(self.client.post('/v3/kv/put', {})['error'],
                     'etcdserver: key is not provided')

  def test_events_come_at_once(self) -> None:
    request = {'create_request': {'key': encode('k')}}
    watch = subprocess.Popen(
        ['curl', '-sSN', self.client.urls[0] + '/v3/watch', '-d',
         json.dumps(request)], stdout=subprocess.PIPE, text=True)
    self.addCleanup(watch.wait)
    self.addCleanup(watch.kill)
    assert watch.stdout is not None
    self.assertTrue(json.loads(watch.stdout.readline())['result']['created'])
    self.client.post('/v3/kv/put', {'key': encode('k')})
    event, = json.loads(watch.stdout.readline())['result']['events']
    self.assertEqual(event['kv']['key'], encode('k'))
    watch.stdout.close()

  def test_pages(self) -> None:
    for page, text in (('/version', 'etcdserver'), ('/health', '"true"'),
                       ('/readyz', 'ok'),
                       ('/metrics', 'etcd_server_has_leader 1')):
      done = subprocess.run(['curl', '-sS', self.client.urls[0] + page],
                            capture_output=True, text=True, check=True)
      self.assertIn(text, done.stdout)


@unittest.skipUnless(shutil.which('etcdctl') and shutil.which('curl'),
                     'etcdctl or curl is not installed')
class TlsTest(HostTest):

  def test_clients_trust_the_cluster_ca(self) -> None:
    port = free_port()
    host = self.started_host(etcd_listen='[https://127.0.0.1:%d]' % port)
    host.init()
    url = 'https://127.0.0.1:%d' % port
    authority = os.path.join(host.data, 'node', 'ca.crt')
    client = Client()
    client.command = ['etcdctl', '--endpoints', url, '--cacert', authority]
    wait('it serves', client.works)
    client.do('put', 'k', 'v')
    self.assertEqual(client.get('k'), 'v')
    page = subprocess.run(['curl', '-sS', '--cacert', authority,
                           url + '/version'],
                          capture_output=True, text=True, check=True).stdout
    self.assertIn('etcdserver', page)


@unittest.skipUnless(importlib.util.find_spec('etcd3'),
                     'python3-etcd3 is not installed')
class PythonTest(ServerTest):
  """Tests Python's gRPC client, which wraps the C++ implementation."""

  def test_calls(self) -> None:
    port = int(self.client.urls[0].rsplit(':', 1)[1])
    client = importlib.import_module('etcd3').client('127.0.0.1', port)
    self.addCleanup(client.close)
    client.put('k', 'v')
    kept, _ = client.transaction(
        compare=[client.transactions.value('k') == 'v'],
        success=[client.transactions.put('k', 'w')], failure=[])
    self.assertTrue(kept)
    events, cancel = client.watch('k')
    client.put('k', 'x')
    self.assertEqual(next(events).value, b'x')
    cancel()
    self.assertEqual([answer.TTL for answer in client.lease(20).refresh()],
                     [20])
    with client.lock('l', ttl=10) as lock:
      self.assertTrue(lock.is_acquired())
    large = b'x' * 1_500_000
    client.put('large', large)
    self.assertEqual(client.get('large')[0], large)


if __name__ == '__main__':
  main()
