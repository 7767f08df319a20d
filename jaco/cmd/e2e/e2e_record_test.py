#!/usr/bin/env python3
"""Tests recording real servers and replaying the recordings.

    e2e_record_test.py JACOD JACO JACO_SIM
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import sys

from harness.cases import JACO, ClusterTest, job
from harness.cluster import agreed_leader
from harness.disk import Filler
from harness.main import main
from harness.network import free_port
from harness.probe import require_namespaces
from harness.wait import wait

JACO_SIM = os.path.abspath(sys.argv[3])


def applied_index(node):
  metrics = node.command('api', 'GET', '/metrics')
  return int(re.search(r'^jaco_raft_applied_index (\d+)', metrics, re.M)[1])


def replay(path, *flags):
  return subprocess.run([JACO_SIM, 'replay', path, *flags], text=True,
                        capture_output=True, timeout=200)


class RecordTest(ClusterTest):

  def server(self, name, **settings):
    server = super().server(name, **settings)
    server.recordings = pathlib.Path(server.root, 'recordings')
    server.etcd = f'127.0.0.1:{free_port()}'
    server.configure(record_dir=server.recordings,
                     etcd_listen=f'[http://{server.etcd}]')
    return server

  def replayed(self, path, *flags):
    done = replay(path, '-o', 'json', *flags)
    self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
    return json.loads(done.stdout)

  def replay_all(self, servers):
    """Replays all recordings and yields the final state of each."""
    for server in servers:
      for path in sorted(server.recordings.iterdir()):
        end = self.replayed(path)
        self.assertEqual(end['stopped'], 'the recording ends here')
      yield end['server']

  def work(self, node):
    etcdctl = ['etcdctl', '--endpoints', node.etcd, '--command-timeout=30s']
    with subprocess.Popen(etcdctl + ['watch', '--rev=1', 'k'],
                          stdout=subprocess.PIPE) as watch, node.send(
                              self.operator, 'GET', '/v1/event/stream'):
      for words in (['put', 'k', 'the value'], ['lock', 'l', 'true'],
                    ['endpoint', 'status']):
        subprocess.run(etcdctl + words, check=True, capture_output=True)
      self.assertEqual(watch.stdout.readline(), b'PUT\n')
      watch.kill()
      node.command('var', 'put', 'a', 'b=the value')
      node.ask(self.operator, 'PUT', '/v1/jobs', job('a', 'echo a'))
      root = node.token(f'root-{os.urandom(4).hex()}', '--allow-privileged')
      node.ask(root, 'PUT', '/v1/user/ann', {'password': 'the value'})
      for target in ('/metrics', '/v1/cluster/overview', '/v1/agent/monitor'):
        self.assertEqual(node.ask(self.operator, 'GET', target).status, 200)
      node.command('api', 'GET', '/v1/operator/keyring/keys')

  def test_scheduled_backups(self):
    node, = self.cluster(1)
    node.command('kv', 'put', 'a', 'b')
    node.stop()
    key = pathlib.Path(node.root, 'key')
    key.touch(0o600)
    key.write_text('correct horse')
    node.configure(backup_dir=key.with_name('backups'),
                   backup_passphrase_file=key)
    node.start()
    wait('a backup', lambda: 'wrote and verified' in node.read_log())
    node.command('api', 'GET', '/v1/cluster/overview')
    node.stop()
    self.assertTrue(list(self.replay_all([node])))

  def test_three_servers_through_a_crash(self):
    nodes = self.cluster(3)
    leader = agreed_leader(nodes)
    self.work(nodes[1])
    leader.kill()
    agreed_leader([node for node in nodes if node is not leader])
    leader.start()
    agreed_leader(nodes)
    leader.process.send_signal(signal.SIGHUP)
    self.work(leader)
    nodes[2].command('cluster', 'rotate-ca')
    index = nodes[2].call('GET', '/v1/cluster/status')[1]['raft_index']
    for node in nodes:
      wait('it is applied', lambda node=node: applied_index(node) >= index)
    for node in nodes:
      node.stop()
    for state in self.replay_all(nodes):
      self.assertGreaterEqual(state['applied_index'], index)
    for path in leader.recordings.iterdir():
      for secret in (self.operator, 'the value', 'PRIVATE KEY'):
        self.assertNotIn(secret.encode(), path.read_bytes())
    trace = replay(leader.recordings, '--trace').stdout
    self.assertIn('PUT /v1/user/ann by root', trace)
    self.assertNotIn('the value', trace)
    early = self.replayed(leader.recordings, '--until', '40')
    self.assertEqual((early['events'], early['stopped']), (40, 'as asked'))
    self.assertLess(early['server']['applied_index'], index)

  def test_servers_that_find_each_other_and_one_that_joins_by_password(self):
    nodes = [self.server(f'node-{n}', bootstrap_expect=3,
                         bootstrap_key='k' * 32) for n in (1, 2, 3)]
    for node in nodes:
      node.configure(retry_join=f'[{nodes[0].api}]')
      node.start()
    agreed_leader(nodes)
    nodes[0].command('api', 'PUT', '/v1/user/ann', '-d',
                     '{"password": "a long password"}')
    late = self.server('node-4')
    late.start()
    late.command('api', 'POST', '/v1/bootstrap/join_cluster', '-d', json.dumps({
        'cluster': {'nodes': [nodes[0].api]},
        'credentials': {'username': 'ann', 'password': 'a long password'}}))
    agreed_leader(nodes + [late])
    for node in nodes + [late]:
      node.kill()
    for state in self.replay_all(nodes + [late]):
      self.assertEqual(state['lifecycle'], 'member')

  def test_an_exec_session_replays(self):
    node = self.server('node-1')
    node.has_agent = True
    self.form([node])
    node.ask(self.operator, 'PUT', '/v1/jobs', job('idle', 'exec sleep 600'))
    data = b'x' * (1 << 20)
    wait('an echo', lambda: subprocess.run(
        [JACO, '--socket', node.socket, 'alloc', 'exec', '--job', 'idle',
         'cat'], input=data, capture_output=True, timeout=60).stdout == data)
    node.command('job', 'stop', 'idle')
    node.stop()
    self.assertEqual(len(list(self.replay_all([node]))), 1)

  def test_a_full_disk_is_full_in_the_replay(self):
    require_namespaces('mount')
    node = self.server('node-1')
    os.mkdir(node.data)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=64m', 'none',
                    node.data], check=True)
    self.addCleanup(subprocess.run, ['umount', '--lazy', node.data])
    self.form([node])
    Filler(node.data).fill()
    large = {'Items': {'a': 'x' * 60000}}
    self.assertTrue(any(
        node.ask(self.operator, 'PUT', '/v1/var/a', large).status != 200
        for _ in range(2000)))
    node.kill()
    done = replay(node.recordings)
    self.assertEqual(done.returncode, 0, done.stdout)
    self.assertIn('No space left on device', done.stdout)

  def test_limit_and_key(self):
    node, = self.cluster(1, record_bytes=1 << 20)
    for _ in range(3):
      for _ in range(10):
        node.command('var', 'put', 'a', 'b=' + 'x' * 60000)
      node.stop()
      node.start()
    self.assertIn('half of record_bytes', node.read_log())
    files = sorted(node.recordings.iterdir())
    self.assertLessEqual(sum(path.stat().st_size for path in files), 1 << 20)
    self.assertNotEqual(files[0].name, '000001.recording')
    self.assertIn('nothing was recorded', replay(node.recordings).stderr)
    key = pathlib.Path(node.data, 'record.key').rename(f'{node.root}/key')
    self.assertIn('--key', replay(node.recordings).stderr)
    key.write_text('a' * 64)
    self.assertIn('does not decrypt',
                  replay(node.recordings, '--key', key).stderr)


if __name__ == '__main__':
  main('mount')
