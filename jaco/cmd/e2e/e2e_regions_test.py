#!/usr/bin/python3
"""Tests how regions join, forward requests, fail and leave.

    e2e_regions_test.py JACOD JACO [TEST...]
"""

import base64
import concurrent.futures
import json
import os
import shutil
import signal
import subprocess
import time

import websocket  # type: ignore

from harness import cases
from harness.cases import JACO
from harness.jobs import job, task
from harness.main import main
from harness.network import free_port
from harness.regions import Region, RegionsTest
from harness.wait import expect, wait

NO_PATH = (500, 'No path to region')


def variable(value):
  return {'Items': {'value': value}}


class ForwardingTest(RegionsTest):

  def test_requests_act_only_on_their_region(self):
    east, west = self.region('east'), self.region('west')
    ask = east.node.ask
    self.assertEqual(
        ask(east.token, 'PUT', '/v1/var/a?region=west', variable('x'))[:2],
        NO_PATH)
    self.federate(east, west)
    ask(east.token, 'PUT', '/v1/var/a?region=east', variable('east'))
    written = ask(west.token, 'PUT', '/v1/var/a?region=west', variable('west'))
    for region in east, west:
      self.assertEqual(region.node.call('GET', '/v1/var/a')[1]['Items'],
                       {'value': region.name})
    self.assertEqual(ask(east.token, 'GET', '/v1/var/a?region=west')[0], 403)
    self.assertEqual(ask(None, 'GET', '/v1/var/a?region=west')[0], 403)
    for name in 'staging', 'global', 'West':
      self.assertEqual(
          ask(east.token, 'DELETE', f'/v1/var/a?region={name}')[:2], NO_PATH)
    own = ask(east.token, 'GET', '/v1/agent/self?region=west')
    self.assertEqual(own.body['config']['NodeName'], 'east-1')

    # The socket has no permissions in the other region.
    self.assertIn('set JACO_TOKEN', self.jaco_in(
        east, '--region=west', 'token', 'list', code=1))
    self.assertIn('west-admin', self.jaco_in(
        east, 'token', 'list', '--region=west', token=west.token))
    self.assertEqual(east.node.call('POST', '/v1/federation/call/join')[0], 403)

    index = written.body['ModifyIndex']
    with concurrent.futures.ThreadPoolExecutor(100) as pool:
      # More than may be open without being authenticated.
      waiting = []
      for _ in range(2):
        waiting += [pool.submit(ask, west.token, 'GET',
                                f'/v1/var/a?region=west&index={index}')
                    for _ in range(30)]
        time.sleep(1)
      self.assertFalse(any(one.done() for one in waiting))
      west.node.ask(west.token, 'PUT', '/v1/var/a', variable('new'))
      self.assertEqual({one.result().body['Items']['value'] for one in waiting},
                       {'new'})

    # A large body is read only after its region has checked the token.
    large = {'Rules': '#' * 200_000 + '\nnode { policy = "read" }', 'Name': 'p'}
    path = '/v1/validate/job?region=west'
    self.assertEqual(ask(west.token, 'PUT', path, large)[:2],
                     west.node.ask(west.token, 'PUT', path, large)[:2])
    snapshot = os.path.join(east.node.root, 'west.snap')
    for verb in 'save', 'restore':
      self.jaco_in(east, 'operator', 'snapshot', verb, snapshot,
                   '--region=west', token=west.token)
      if verb == 'save':
        west.node.ask(west.token, 'PUT', '/v1/var/a', variable('later'))
    self.assertEqual(
        ask(west.token, 'GET', '/v1/var/a?region=west').body['Items'],
        {'value': 'new'})

  def test_a_join_token_names_a_server_of_its_own_region(self):
    east, west = self.region('east'), self.region('west')
    self.federate(east, west)
    printed = subprocess.check_output(
        [JACO, 'node', 'issue-join-token', '--server', east.node.api,
         '--ca-cert', os.path.join(east.node.data, 'node', 'ca.crt'),
         '--region=west'],
        env=dict(os.environ, JACO_TOKEN=west.token), text=True, timeout=60)
    self.assertIn(f'--peer={west.node.api} ', printed)

  def test_a_write_goes_to_the_region_in_its_body(self):
    east = self.region('east')
    west = self.region('west', authoritative_region='east')
    self.federate(east, west)
    root = east.node.token('root', '--global', '--allow-privileged')
    wait('the token', lambda: west.node.ask(root, 'GET', '/v1/jobs')[0] == 200)
    for region in east, west:
      for script in 'sleep 1', 'sleep 2':
        region.node.ask(root, 'PUT', '/v1/jobs', cases.job('web', script))

    def revert(query='', **fields):
      return east.node.ask(root, 'POST', '/v1/job/web/revert' + query,
                           {'JobID': 'web', 'JobVersion': 0, **fields})

    def versions():
      return [region.node.call('GET', '/v1/job/web')[1]['Version']
              for region in (east, west)]
    self.assertEqual(revert(region='staging')[:2], NO_PATH)
    self.assertEqual(revert(Region='west').status, 200)
    self.assertEqual(versions(), [1, 2])
    self.assertEqual(revert('?region=east', Region='west').status, 200)
    self.assertEqual(versions(), [2, 2])

  def test_node_meta_in_another_region_needs_a_node_id(self):
    east, west = self.region('east'), self.region('west', agents=True)
    self.federate(east, west)
    node = west.node.call('GET', '/v1/nodes')[1][0]['ID']
    path = '/v1/client/metadata?region=west'

    def put(server, query='', **fields):
      return server.ask(west.token, 'PUT', path + query,
                        {'Meta': {'rack': 'a'}, **fields}).status
    self.assertEqual(put(east.node), 400)
    self.assertEqual(put(east.node, NodeID=''), 400)
    self.assertEqual(east.node.ask(west.token, 'GET', path).status, 400)
    self.assertEqual(put(east.node, NodeID=node), 200)
    self.assertEqual(put(east.node, f'&node_id={node}'), 200)
    self.assertEqual(put(west.node), 200)

  def test_guesses_through_another_region_are_throttled(self):
    east, west = self.region('east'), self.region('west')
    self.federate(east, west)
    guesses = (
        ('/v1/token', {'X-Nomad-Token': '0' * 64}),
        ('/v1/acl/token/onetime/exchange', {'Accept': 'application/json'}))

    def guess(path, headers):
      with east.node.https('POST', path + '?region=west', headers,
                           '{"OneTimeSecretID": "wrong"}') as response:
        return response.status
    for path, headers in guesses:
      self.assertIn(429, (guess(path, headers) for _ in range(100)))
    self.assertEqual(
        east.node.ask(west.token, 'GET', '/v1/jobs?region=west').status, 200)

  def test_a_cluster_without_the_setting_is_not_addressed_by_name(self):
    self.node, = self.cluster(1)
    self.assertEqual(self.node.call('GET', '/v1/jobs?region=west'), (200, []))
    self.assertIn('No path to region "west"',
                  self.jaco('job', 'status', '--region=west', code=1))
    self.assertIn('set `region`', self.jaco('region', 'token', code=1))

  def test_streams_and_exec(self):
    east = self.region('east')
    west = self.region('west', agents=True)
    self.federate(east, west)
    events = east.node.send(west.token, 'GET',
                            '/v1/event/stream?topic=Job&region=west')
    self.addCleanup(events.close)
    remote = {'token': west.token}
    self.jaco_in(east, '--region=west', 'job', 'run', '-', '--detach', **remote,
                 given=job('web', task('echo started; exec sleep 600')))
    while b'"web"' not in (line := events.readline()):
      self.assertTrue(line)
    self.assertEqual(east.node.call('GET', '/v1/jobs'), (200, []))
    self.node = west.node
    wait('the task',
         lambda: self.running('web') and self.log_of('web') == ['started'])
    allocation = self.running('web')[0]['ID']
    self.assertIn('started', self.jaco_in(
        east, '--region=west', 'alloc', 'logs', allocation, **remote))

    data = os.urandom(3 << 20)  # Several windows in each direction.
    done = subprocess.run(
        [JACO, '--socket', east.node.socket, '--region=west', 'alloc', 'exec',
         allocation, 'sh', '-c', 'cat; exit 7'], input=data, timeout=120,
        env=dict(os.environ, JACO_TOKEN=west.token), capture_output=True,
        check=False)
    self.assertEqual((done.returncode, done.stderr), (7, b''))
    self.assertTrue(done.stdout == data)

    # A browser sends its token as the first message.
    path = (f'/v1/client/allocation/{allocation}/exec?task=t&region=west&'
            'command=%5B%22cat%22%5D')
    self.assertEqual(east.node.ask(west.token, 'GET', path).status, 426)
    session = websocket.create_connection(
        f'ws://127.0.0.1:{east.node.port}{path}&ws_handshake=true', timeout=60,
        http_no_proxy=['127.0.0.1'])
    self.addCleanup(session.shutdown)
    session.send(json.dumps({'version': 1, 'auth_token': west.token}))
    line = base64.b64encode(b'hello\n').decode()
    session.send(json.dumps({'stdin': {'data': line}}))
    while line not in (message := session.recv()):
      self.assertNotIn('error', message)

    # Removing a region ends what it has open.
    self.jaco_in(west, 'region', 'remove', 'east')
    while 'error' not in (message := session.recv()):
      pass
    self.assertIn('lost the connection to region west', message)


class FailureTest(RegionsTest):

  def test_a_frozen_server_and_a_lost_region(self):
    east, west = self.region('east'), self.region('west', 3)
    self.federate(east, west)

    def read():
      return east.node.ask(west.token, 'GET', '/v1/jobs?region=west')[:2]
    wait('all addresses', lambda: all(
        server.api in self.jaco_in(east, 'region', 'list')
        for server in west.servers))
    for server in west.servers:
      server.process.send_signal(signal.SIGSTOP)
    self.assertEqual(read()[0], 500)
    self.assertEqual(east.node.ask(east.token, 'GET', '/v1/jobs').status, 200)
    wait('west is unreachable', lambda: 'Region west did not respond' in
         self.jaco_in(east, 'region', 'list'))
    for server in west.servers[1:]:
      server.process.send_signal(signal.SIGCONT)
    expect('a read', read, (200, []))
    for server in west.servers:
      server.kill()
    expect('a read', read, NO_PATH)

  def test_reads_move_away_from_a_removed_server(self):
    east, west = self.region('east'), self.region('west', 3)
    self.federate(east, west)
    wait('all addresses', lambda: all(
        server.api in self.jaco_in(east, 'region', 'list')
        for server in west.servers))

    def server_in_use():
      answer = east.node.ask(west.token, 'GET',
                             '/v1/cluster/status?region=west')
      self.assertEqual(answer.status, 200, answer.body)
      return answer.body['node_name']
    used = server_in_use()
    other = next(one for one in west.servers if one.name != used)
    other.command('node', 'remove', used)
    wait('another server', lambda: server_in_use() != used)


class MembershipTest(RegionsTest):

  def test_joins_and_removals_spread(self):
    east, west, south = map(self.region, ('east', 'west', 'south'))
    token = east.node.command('region', 'token')

    def join(region, text, code=1):
      return self.jaco_in(region, 'region', 'join', '--file=-', given=text,
                          code=code)
    self.assertIn('incomplete', join(west, token[:60]))
    self.assertIn('like this one', join(east, token))
    wrapped = '\ufeff' + token[:50] + '\r\n' + token[50:]
    for _ in range(2):
      self.assertIn('Joined', join(west, wrapped, code=0))
    self.assertIn('already used', join(south, token))
    self.assertIn('create the token here',
                  join(west, south.node.command('region', 'token')))
    self.assertIn('already has a region named west', join(
        self.region('west'), east.node.command('region', 'token')))
    self.join(south, west)
    everything = {'east': 'local', 'south': 'alive', 'west': 'alive'}
    expect('all regions', east.statuses, everything)

    # A snapshot does not bring a removed region back.
    snapshot = os.path.join(east.node.root, 'east.snap')
    self.jaco_in(east, 'operator', 'snapshot', 'save', snapshot)
    south.node.kill()
    self.jaco_in(east, 'region', 'remove', 'south')
    self.jaco_in(east, 'operator', 'snapshot', 'restore', snapshot)
    expect('two regions', west.statuses, {'east': 'alive', 'west': 'local'})
    south.node.start()
    wait('south learns of its removal',
         lambda: 'was removed' in self.jaco_in(south, 'region', 'list'))
    self.assertEqual(
        east.node.ask(south.token, 'GET', '/v1/jobs?region=south')[:2], NO_PATH)
    self.join(south, east)
    expect('all regions', east.statuses, everything)

    self.jaco_in(west, 'region', 'leave')
    expect('two regions', south.statuses, {'east': 'alive', 'south': 'local'})

  def test_addresses_spread_after_lost_writes(self):
    east, west = self.region('east'), self.region('west')
    self.federate(east, west)
    server, image = east.node, os.path.join(east.node.root, 'image')

    def move():
      server.configure(listen_addr=f'127.0.0.1:{free_port()}')
      server.start()
      expect('the address', lambda: west.node.call(
          'GET', '/v1/federation')[1]['regions'][0]['addresses'], [server.api])
      server.stop()
    server.stop()
    shutil.copytree(server.data, image)
    move()
    move()
    shutil.rmtree(server.data)
    os.rename(image, server.data)
    move()

  def test_a_restored_copy_does_not_take_the_place_of_its_original(self):
    east, west = self.region('east'), self.region('west')
    self.federate(east, west)
    backup = os.path.join(west.node.root, 'west.backup')
    key = ('--passphrase-file=-',)
    self.jaco_in(west, 'backup', '--output', backup, *key, given='a passphrase')
    copy = Region('west', [self.server('copy-1', region='west')], west.token)
    copy.node.start()
    self.jaco_in(copy, 'restore', '--input', backup, *key,
                 given='a passphrase')
    wait('the restore',
         lambda: 'must join again' in self.jaco_in(copy, 'region', 'list'))

    def served_by():
      return east.node.ask(west.token, 'GET', '/v1/cluster/status?region=west'
                           ).body['leader']
    self.assertEqual(served_by(), 'west-1')
    self.jaco_in(east, 'region', 'remove', 'west')
    self.join(copy, east)
    expect('the copy', served_by, 'copy-1')


if __name__ == '__main__':
  main('net')
