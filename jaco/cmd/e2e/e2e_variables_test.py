#!/usr/bin/env python3
"""Tests variables, variable locks and the event stream.

    e2e_variables_test.py JACOD JACO
"""

import base64
import concurrent.futures
import hashlib
import json
import pathlib
import subprocess
import time

from harness.cases import JACO, ClusterTest, job
from harness.cluster import agreed_leader
from harness.main import main
from harness.wait import wait


def events_of(stream):
  for line in stream:
    yield from json.loads(line).get('Events', [])


class VariablesTest(ClusterTest):

  def put(self, node, target, **body):
    return node.ask(self.operator, 'PUT', '/v1/var/' + target, body)

  def test_check_and_set_and_pages(self):
    node, = self.cluster(1)
    first = self.put(node, 'a/1?cas=0', Items={'x': '1'})
    index = first.body['ModifyIndex']
    self.assertEqual(first.headers['X-Nomad-Index'], str(index))
    self.assertEqual(self.put(node, 'a/1?cas=0', Items={'x': '2'})[:2],
                     (409, first.body))
    self.assertEqual(self.put(node, 'no?cas=1', Items={'x': '2'}).status, 409)
    self.assertEqual(self.put(node, f'a/1?cas={index}',
                              Items={'x': '2'}).status, 200)
    for target, items in (('a.b', {'x': '1'}), ('nomad/x', {'x': '1'}),
                          ('a', {}), ('a', {'x': 1}),
                          ('a', {'x': 'y' * 65536})):
      self.assertEqual(self.put(node, target, Items=items).status, 400, target)
    for path in ('a/2', 'a/3', 'b'):
      self.put(node, path, Items={'x': '1'})
    page = node.ask(self.operator, 'GET', '/v1/vars?prefix=a/&per_page=2')
    rest = node.ask(self.operator, 'GET', '/v1/vars?prefix=a/&next_token=' +
                    page.headers['X-Nomad-NextToken'])
    self.assertEqual([one['Path'] for one in page.body + rest.body],
                     ['a/1', 'a/2', 'a/3'])
    self.assertEqual(
        [node.ask(self.operator, 'DELETE', target).status
         for target in ('/v1/var/b?cas=1', '/v1/var/b', '/v1/var/b')],
        [409, 204, 204])

  def test_sealed_through_rotation_and_backup(self):
    node, = self.cluster(1)
    secret = 'pässword of the shop\r\n'
    file = pathlib.Path(node.root, 'secret.txt')
    file.write_bytes(secret.encode('utf-16'))
    node.command('var', 'put', 'db', f'password=@{file}')
    before = node.call('GET', '/v1/var/db')[1]
    new = json.loads(node.command('var', 'rotate-key', '-o', 'json'))['Key']
    wait('one key', lambda: [new['KeyID']] == [
        key['KeyID'] for key in node.call('GET',
                                          '/v1/operator/keyring/keys')[1]])
    self.assertEqual(node.call('GET', '/v1/var/db')[1], before)
    self.assertEqual(before['Items'], {'password': secret.strip()})
    backup = f'{node.root}/backup'
    with open(backup, 'wb') as out:
      subprocess.run([JACO, 'api', 'GET', '/v1/cluster/backup', '--socket',
                      node.socket], stdout=out, check=True)
    node.stop()
    for path in pathlib.Path(node.data).rglob('*'):
      self.assertFalse(path.is_file() and b'of the shop' in path.read_bytes())
    other = self.server('node-2')
    other.start()
    other.command('api', 'POST', '/v1/cluster/restore', '-d', '@' + backup)
    self.assertEqual(other.call('GET', '/v1/var/db')[1], before)

  def test_a_lock_and_a_wait_outlive_the_leader(self):
    nodes = self.cluster(3)
    leader = agreed_leader(nodes)
    one, other = (node for node in nodes if node is not leader)
    lock = {'TTL': '10s', 'LockDelay': '1s'}
    held = self.put(one, 'l?lock-acquire', Lock=lock, Items={'a': 'b'}).body
    refused = self.put(other, 'l?lock-acquire', Lock=lock)
    self.assertEqual((refused.status, refused.body.get('Lock')), (409, None))
    self.assertEqual(self.put(other, 'l', Items={'a': 'c'}).status, 409)
    reader = one.token('reader', '--role', 'variables,read-only')
    with concurrent.futures.ThreadPoolExecutor() as pool:
      waiting = pool.submit(other.ask, reader, 'GET',
                            f'/v1/var/l?index={held["ModifyIndex"]}')
      self.assertNotIn('Lock', one.ask(reader, 'GET', '/v1/var/l').body)
      leader.kill()
      agreed_leader([one, other])
      renewed = time.monotonic()
      self.assertEqual(self.put(other, 'l?lock-renew',
                                Lock=held['Lock']).status, 200)
      self.assertEqual(waiting.result().body['Items'], {'a': 'b'})
    self.assertGreater(time.monotonic() - renewed, 11)
    self.assertEqual(self.put(one, 'l?lock-renew', Lock=held['Lock'])[:2],
                     (409, "variable doesn't hold a lock"))
    self.assertEqual(self.put(one, 'l', Lock=held['Lock'],
                              Items={'a': 'late'}).status, 409)

  def test_the_command_holds_a_lock_alone(self):
    node, = self.cluster(1)
    inside = f'{node.root}/in'
    script = f'mkdir {inside} && sleep 0.3 && rmdir {inside} && exit 7'
    holders = [subprocess.Popen([JACO, 'var', 'lock', 'l', '--socket',
                                 node.socket, '--', 'sh', '-c', script])
               for _ in range(3)]
    self.assertEqual([holder.wait(60) for holder in holders], [7, 7, 7])

  def test_a_lost_lock_ends_its_command(self):
    node, = self.cluster(1)
    with subprocess.Popen(
        [JACO, 'var', 'lock', 'l', '--ttl=10', '--socket', node.socket, '--',
         'sh', '-c', 'sleep 100 & echo; wait'], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE) as holder:
      holder.stdout.readline()
      node.command('var', 'unlock', 'l')
      # The pipes close only after `sleep` has exited too.
      self.assertIn('was lost', holder.communicate(timeout=60)[1])

  def test_the_holder_writes(self):
    node, = self.cluster(1)
    subprocess.run([JACO, 'var', 'lock', 'l', '--socket', node.socket, '--',
                    JACO, 'var', 'put', 'l', 'a=b', '--socket', node.socket],
                   check=True)
    self.assertEqual(node.command('var', 'get', '/l', '--item=a'), 'b')

  def test_a_restore_keeps_locks_and_moves_the_index_on(self):
    node, = self.cluster(1)
    self.put(node, 'a', Items={'x': 'old'})
    node.command('operator', 'snapshot', 'save', f'{node.root}/snapshot')
    index = self.put(node, 'a', Items={'x': 'new'}).body['ModifyIndex']
    self.put(node, 'l?lock-acquire', Lock={'TTL': '1h'})
    node.command('operator', 'snapshot', 'restore', f'{node.root}/snapshot')
    self.assertEqual(self.put(node, 'l?lock-acquire', Lock={}).status, 409)
    after = node.ask(self.operator, 'GET', f'/v1/var/a?index={index}')
    self.assertEqual(after.body['Items'], {'x': 'old'})
    self.assertGreater(int(after.headers['X-Nomad-Index']), index)

  def test_a_snapshot_with_keys_has_the_digest_that_nomad_wants(self):
    node, = self.cluster(1)
    node.command('kv', 'put', 'a', 'b')
    with node.send(node.token('t', '--allow-privileged'), 'GET',
                   '/v1/operator/snapshot') as response:
      digest = base64.b64encode(hashlib.sha256(response.read()).digest())
    self.assertEqual(response.headers['Digest'], 'sha-256=' + digest.decode())

  def test_a_server_by_itself_does_not_say_that_nothing_happened(self):
    node, *others = self.cluster(3)
    token = node.token('t', '--allow-privileged')
    node.command('kv', 'put', 'a', 'b')
    index = self.put(node, 'a', Items={'x': '1'}).body['ModifyIndex']
    with concurrent.futures.ThreadPoolExecutor() as pool, node.send(
        token, 'GET', '/v1/event/stream') as stream:
      waiting = pool.submit(node.ask, token, 'GET',
                            f'/v1/var/a?index={index}&wait=8s')
      for other in others:
        other.kill()
      stream.read()
      self.assertEqual(waiting.result().status, 500)
    node.kill()
    node.start()
    self.assertNotEqual(node.ask(token, 'GET', '/v1/var/a?stale').status, 404)
    with node.send(token, 'GET', '/v1/operator/snapshot?stale') as response:
      self.assertIn(response.status, (200, 500))

  def test_events_from_an_index_on(self):
    node, = self.cluster(1)
    index = self.put(node, 'a', Items={'x': 'secret'}).body['ModifyIndex']
    node.ask(self.operator, 'PUT', '/v1/jobs', job('web', ':'))
    node.ask(self.operator, 'PUT', '/v1/jobs', job('other', ':'))
    node.ask(self.operator, 'DELETE', '/v1/job/web?purge=true')
    target = f'/v1/event/stream?topic=Variable&topic=Job:web&index={index}'
    with node.send(self.operator, 'GET', target) as stream:
      node.command('var', 'purge', 'a')
      seen = []
      for event in events_of(stream):
        seen.append(event['Type'])
        self.assertNotIn('secret', json.dumps(event))
        if event['Type'] == 'VariableDeleted':
          break
    self.assertEqual(list(dict.fromkeys(seen)),
                     ['VariableUpdated', 'JobRegistered', 'JobDeregistered',
                      'VariableDeleted'])
    for number in range(140):
      self.put(node, 'large', Items={'x': 'y' * 65000, 'n': str(number)})
    with node.send(self.operator, 'GET', target) as stream:
      events = events_of(stream)
      gap, first = next(events), next(events)
    self.assertEqual((gap['Type'], gap['Payload']['Stream']['From']),
                     ('Gap', index))
    self.assertEqual(first['Index'], gap['Index'] + 1)


if __name__ == '__main__':
  main()
