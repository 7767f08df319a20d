#!/usr/bin/python3
"""Tests what regions copy from their authoritative region, and what they hold.

    e2e_authority_test.py JACOD JACO [TEST...]
"""

import json
import os
import shutil
import signal
import tempfile

from harness.cluster import form_cluster
from harness.commands import run
from harness.disk import Filler
from harness.jobs import job, task
from harness.main import main
from harness.probe import require_namespaces
from harness.regions import Region, RegionsTest
from harness.wait import expect, wait

READ = 'namespace "*" { policy = "read" }'
WRITE = 'namespace "*" { policy = "write" }'


def sync(region, server=0):
  return region.servers[server].call('GET', '/v1/federation/sync')[1]


def expect_state(region, state):
  expect(f'the copy in {region.name}', lambda: sync(region).get('state'), state)


def held(region):
  return {f'{one["action"]} {one["kind"]} {one["name"]}'
          for one in sync(region).get('held', [])}


def followers(region):
  return {one['region']: one['state'] for one in sync(region)['followers']}


def accepts(region, token):
  return region.node.ask(token, 'GET', '/v1/acl/token/self').status == 200


def put_policy(region, token, name, rules=READ):
  return region.node.ask(token, 'PUT', f'/v1/acl/policy/{name}',
                         {'Name': name, 'Rules': rules})


def names(region, kind):
  return {one['Name'] for one in region.node.call('GET', f'/v1/{kind}')[1]}


def problems(region):
  overview = region.node.call('GET', '/v1/cluster/overview')[1]
  return {one['code'] for one in overview['problems']}


def restart(server, **settings):
  server.stop()
  server.configure(**settings)
  server.start()


class AuthorityCase(RegionsTest):

  def follower(self, name, **settings):
    return self.region(name, authoritative_region='east', **settings)

  def begin_regions(self, *others):
    """Starts east and `others` that follow it, with the global token `root`."""
    east = self.region('east')
    self.root = east.node.token('root', '--global', '--allow-privileged')
    self.federate(east, *others)
    for region in others:
      expect_state(region, 'in_sync')
    return (east, *others)

  def global_token(self, region, name, **fields):
    answer = region.node.ask(self.root, 'PUT', '/v1/acl/token', {
        'Name': name, 'Type': 'management', 'Global': True, **fields})
    self.assertEqual(answer.status, 200, answer.body)
    return answer.body

  def snapshot(self, region, verb):
    self.jaco_in(region, 'operator', 'snapshot', verb,
                 os.path.join(region.node.root, 'state.snap'))


class CopyTest(AuthorityCase):

  def test_writes_go_to_the_authority_and_are_copied(self):
    east, west = self.begin_regions(self.follower('west'))
    ask, root = west.node.ask, self.root
    self.assertEqual(put_policy(west, root, 'dev').status, 200)
    role = ask(root, 'PUT', '/v1/acl/role',
               {'Name': 'devs', 'Policies': [{'Name': 'dev'}]}).body
    ask(root, 'PUT', '/v1/namespace', {'Name': 'team'})
    east.node.ask(root, 'PUT', '/v1/node/pools?region=west', {'Name': 'gpu'})
    token = self.global_token(west, 'ann', Type='client',
                              Roles=[{'ID': role['ID']}])
    secret, path = token['SecretID'], '/v1/acl/token/' + token['AccessorID']
    for region in east, west:
      expect('the token', lambda one=region: one.node.ask(
          secret, 'GET', '/v1/jobs?namespace=team').status, 200)
      self.assertEqual(region.node.ask(root, 'GET', path).body['Name'], 'ann')
      self.assertIn('team', names(region, 'namespaces'))
      self.assertIn('gpu', names(region, 'node/pools'))
    self.assertIn('cannot toggle', ask(root, 'PUT', path, {
        **token, 'Global': False}).body)
    ask(root, 'PUT', path, {**token, 'Name': 'anne'})
    self.assertEqual(east.node.ask(root, 'GET', path).body['Name'], 'anne')

    # Local tokens stay local, and have no say in the other region.
    self.assertFalse(accepts(west, east.token) or accepts(east, west.token))
    self.assertEqual(put_policy(west, west.token, 'mine').status, 403)
    self.assertIn('global token', self.jaco_in(
        west, 'namespace', 'apply', 'mine', code=1))

    issue = ('token', 'issue', '--global', '--name', 'ci')
    first = self.json_in(west, *issue, token=root)['token']
    expect('the token', lambda: accepts(west, first), True)
    second = self.json_in(west, 'token', 'rotate', 'ci', token=root)['token']
    expect('the rotation', lambda: [
        accepts(region, one) for region in (east, west)
        for one in (first, second)], [False, True] * 2)
    self.jaco_in(east, 'token', 'revoke', 'ci')
    expect('the revocation', lambda: accepts(west, second), False)
    third = self.json_in(west, *issue, token=root)['token']
    expect('the new token', lambda: accepts(west, third), True)
    self.assertRegex(self.jaco_in(west, 'token', 'list'), r'ci .*global')

    ask(root, 'DELETE', '/v1/acl/policy/dev')
    expect('the deletion', lambda: ask(secret, 'GET', '/v1/jobs').status, 403)
    self.assertIn('in sync', self.jaco_in(west, 'region', 'sync'))
    self.assertEqual({one for one in problems(west) if 'region' in one}, set())
    self.assertIn('policy/dev', self.jaco_in(
        west, 'audit', '--type', 'region_change'))

  def test_a_conditional_write_uses_the_index_of_the_authority(self):
    _, west = self.begin_regions(self.follower('west'))
    role = {'Name': 'x', 'Policies': [{'Name': 'x'}]}
    for read, write, body in (
        ('acl/policy/x', 'acl/policy/x', {'Name': 'x', 'Rules': READ}),
        ('acl/role/name/x', 'acl/role', role),
        ('namespace/x', 'namespace/x', {'Name': 'x'}),
        ('node/pool/x', 'node/pool/x', {'Name': 'x'})):
      def put(index, write=write, body=body):
        return west.node.ask(self.root, 'PUT', f'/v1/{write}?cas={index}', body)
      self.assertEqual(put(0).status, 200, write)
      shown = west.node.ask(self.root, 'GET', f'/v1/{read}?authoritative').body
      role['ID'] = shown.get('ID', '')
      self.assertIn('cas is 0', put(0).body)
      self.assertEqual(put(0).status, 409, write)
      target = f'{write}/{role["ID"]}'.rstrip('/')
      self.assertIn('`cas` on this deletion', west.node.ask(
          self.root, 'DELETE', f'/v1/{target}?cas=1').body)
      self.assertEqual(put(shown['ModifyIndex']).status, 200, write)
      self.assertIn('but the modify index is', put(shown['ModifyIndex']).body)
      if role['ID']:
        self.assertIn('cas is 0', put(0, body={**role, 'Name': 'y'}).body)

  def test_a_follower_leaves_the_local_tokens_of_the_authority_alone(self):
    east, west = self.begin_regions(self.follower('west'))
    token = self.global_token(east, 'ci', Global=False)
    by_accessor = '/v1/acl/token/' + token['AccessorID']
    for method, path, body in (
        ('POST', '/v1/token/east-admin/rotate', {}),
        ('DELETE', '/v1/token/east-admin', None),
        ('PUT', by_accessor, {**token, 'Name': 'other'}),
        ('DELETE', by_accessor, None)):
      for region in east, west:
        answer = region.node.ask(self.root, method, path + '?region=west', body)
        self.assertIn(answer.status, (400, 404), (method, path, answer.body))
    self.assertTrue(accepts(east, east.token))
    self.assertEqual(
        east.node.ask(self.root, 'GET', by_accessor).body['Name'], 'ci')

  def test_following_asks_before_it_deletes(self):
    east, south = self.region('east'), self.region('south')
    for region, rules in (east, READ), (south, WRITE):
      put_policy(region, region.token, 'dev', rules)
    self.jaco_in(south, 'namespace', 'apply', 'old')
    first, own = (
        region.node.call('PUT', '/v1/acl/bootstrap')[1]['SecretID']
        for region in (east, south))
    self.federate(east, south)
    restart(south.node, authoritative_region='east')
    expect('the held changes', lambda: held(south), {
        'change policy dev', 'delete namespace old',
        'change token acl-bootstrap'})
    self.assertTrue(accepts(south, own))
    self.assertIn('region_copy_held', problems(south))

    shown = self.jaco_in(south, 'region', 'sync').split('--plan ')[1].strip()
    self.jaco_in(east, 'namespace', 'apply', 'old')
    wait('another plan', lambda: sync(south)['plan'] != shown)
    self.jaco_in(south, 'region', 'sync', '--accept', '--plan', shown, code=1)
    self.assertIn('in sync', self.jaco_in(south, 'region', 'sync', '--accept'))
    self.assertEqual([accepts(south, one) for one in (first, own, south.token)],
                     [True, False, True])
    self.assertIn('old', names(south, 'namespaces'))

  def test_a_deletion_asks_the_followers(self):
    west = self.follower('west', agents=True, node_pool='edge')
    east, _ = self.begin_regions(west)
    wait('the pool of the node', lambda: 'edge' in names(east, 'node/pools'))

    def delete(path):
      return east.node.ask(self.root, 'DELETE', path).body
    self.assertRegex(delete('/v1/node/pool/edge'), 'region west, .*has nodes')
    self.jaco_in(east, 'namespace', 'apply', 'team')
    wait('the namespace', lambda: 'team' in names(west, 'namespaces'))
    self.jaco_in(west, 'job', 'run', '-', given=job(
        'web', task('sleep 600'), 'namespace = "team"\nnode_pool = "edge"'))
    self.assertRegex(delete('/v1/namespace/team'), 'region west, .*"web"')
    self.jaco_in(east, 'namespace', 'apply', 'idle')
    west.node.kill()
    self.assertIn('cannot tell whether region west',
                  delete('/v1/namespace/idle'))
    west.node.start()
    expect('the deletion', lambda: delete('/v1/namespace/idle'), {})
    expect('the namespaces', lambda: names(west, 'namespaces'),
           {'default', 'team'})


class OutageTest(AuthorityCase):

  def test_a_token_is_revoked_while_the_authority_is_down(self):
    east, west, south = self.begin_regions(self.follower('west'),
                                           self.follower('south'))
    token = self.global_token(east, 'leaked')
    secret = token['SecretID']
    wait('the token', lambda: accepts(west, secret) and accepts(south, secret))
    for region in east, west:
      self.snapshot(region, 'save')
    east.node.process.send_signal(signal.SIGSTOP)
    self.assertEqual(west.node.ask(
        self.root, 'DELETE', '/v1/acl/token/' + token['AccessorID']).status,
                     200)
    self.assertFalse(accepts(west, secret))
    wait('the other follower', lambda: not accepts(south, secret))
    east.node.kill()
    self.snapshot(west, 'restore')
    self.assertFalse(accepts(west, secret))
    expect_state(west, 'failing')
    self.assertIn('region_copy_stale', problems(west))
    self.assertTrue(accepts(west, self.root))

    east.node.start()
    expect_state(west, 'in_sync')
    wait('the revocation', lambda: not accepts(east, secret))
    self.snapshot(east, 'restore')
    self.assertEqual([accepts(east, one) for one in (self.root, secret)],
                     [True, False])

  def test_a_restored_or_rebuilt_authority_deletes_nothing(self):
    east, west = self.begin_regions(self.follower('west'))
    put_policy(east, self.root, 'removed')
    self.snapshot(east, 'save')
    east.node.ask(self.root, 'DELETE', '/v1/acl/policy/removed')
    put_policy(east, self.root, 'later')
    expect('the policy', lambda: names(west, 'acl/policies'), {'later'})
    self.snapshot(east, 'restore')
    expect('the held changes', lambda: held(west),
           {'add policy removed', 'delete policy later'})
    self.assertIn('restored', sync(west)['reason'])
    fresh = self.global_token(west, 'fresh')['SecretID']
    wait('a new token', lambda: accepts(west, fresh))

    east.node.kill()
    self.jaco_in(west, 'region', 'remove', 'east')
    self.assertFalse(accepts(west, self.root))
    self.assertIn('tokens_suspended', problems(west))
    self.join(self.region('east'), west)
    wait('the new authority', lambda: 'delete token root' in held(west))
    self.assertEqual(names(west, 'acl/policies'), {'later'})
    self.jaco_in(west, 'region', 'sync', '--accept')
    self.assertEqual(names(west, 'acl/policies'), set())

  def test_a_backup_of_the_authority_revives_no_token(self):
    east, west = self.begin_regions(self.follower('west'))
    secret = east.node.token('leaked', '--global')
    backup = os.path.join(east.node.root, 'east.backup')
    key = self.jaco_in(east, 'backup', '--output', backup).split(
        'backup_key: ')[1].split()[0]
    self.jaco_in(east, 'token', 'revoke', 'leaked')
    wait('the revocation', lambda: not accepts(west, secret))
    east.node.kill()
    server = self.server('east-2', region='east')
    server.start()
    restored = Region('east', [server], east.token)
    self.jaco_in(restored, 'restore', backup, '--passphrase-file=-',
                 given=key)
    expect('the tokens', lambda: [
        accepts(restored, one) for one in (east.token, self.root, secret)],
           [True, False, False])
    self.assertIn('tokens_suspended', problems(restored))

    self.jaco_in(west, 'region', 'remove', 'east')
    self.join(restored, west)
    self.jaco_in(restored, 'region', 'sync', '--keep-tokens')
    expect_state(west, 'in_sync')
    for region in restored, west:
      expect('the tokens', lambda one=region: [
          accepts(one, token) for token in (self.root, secret)], [True, False])

  def test_an_authority_that_was_recovered_deletes_nothing(self):
    self.check_lost_writes(recovers=True)

  def test_an_authority_that_was_reverted_deletes_nothing(self):
    self.check_lost_writes(recovers=False)

  def check_lost_writes(self, recovers):
    east, west = self.begin_regions(self.follower('west'))
    server, image = east.node, os.path.join(east.node.root, 'image')
    server.process.send_signal(signal.SIGSTOP)
    shutil.copytree(server.data, image)
    server.process.send_signal(signal.SIGCONT)
    expect('a write', lambda: put_policy(east, self.root, 'lost').status, 200)
    expect('the policy', lambda: names(west, 'acl/policies'), {'lost'})
    west.node.kill()
    server.kill()
    shutil.rmtree(server.data)
    os.rename(image, server.data)
    if recovers:
      with open(os.path.join(server.data, 'raft', 'peers.json'), 'w') as peers:
        json.dump([server.settings['cluster_addr']], peers)
    server.start()
    server.identities()
    # The log grows past the index that west has copied.
    for number in range(20):
      self.assertEqual(server.issue(f'local-{number}')[0], 200)
    west.node.start()
    expect('the held changes', lambda: held(west), {'delete policy lost'})
    self.assertIn('lost recent changes', sync(west)['reason'])
    expect('the follower', lambda: followers(east), {'west': 'held'})
    self.assertIn('region_follower_stale', problems(east))

  def test_restarts_hold_nothing_and_hide_no_outage(self):
    east, west = self.begin_regions(self.follower('west'))
    put_policy(east, self.root, 'old')
    wait('the policy', lambda: names(west, 'acl/policies'))
    west.node.kill()
    for _ in range(2):
      restart(east.node)
      east.node.identities()  # Waits for a leader.
    east.node.ask(self.root, 'DELETE', '/v1/acl/policy/old')
    east.node.process.send_signal(signal.SIGSTOP)
    west.node.start()
    west.node.identities()
    self.assertIn(sync(west)['state'], ('waiting', 'failing'))
    east.node.process.send_signal(signal.SIGCONT)
    expect_state(west, 'in_sync')
    self.assertEqual(names(west, 'acl/policies'), set())

  def test_a_follower_with_a_full_disk_still_refuses_revoked_tokens(self):
    require_namespaces('mount')
    disk = self.enterContext(tempfile.TemporaryDirectory())
    run('mount', '-t', 'tmpfs', '-o', 'size=600m', 'none', disk)
    self.addCleanup(run, 'umount', '-l', disk)
    servers = [self.server(name, region='west', authoritative_region='east',
                           data_dir=os.path.join(disk, name))
               for name in ('west-1', 'west-2', 'west-3')]
    for server in servers:
      server.start()
    form_cluster(servers)
    east, west, south = self.begin_regions(Region(
        'west', servers, servers[0].token('admin', '--allow-privileged')),
                                           self.follower('south'))
    secret, second = (
        east.node.token(name, '--global') for name in ('leaked', 'second'))
    wait('the tokens', lambda: accepts(west, second) and accepts(south, second))

    def expect_refusal(token):
      expect('every server to refuse the token', lambda: [
          server.ask(token, 'GET', '/v1/tokens').status for server in servers],
             [401] * 3)
    Filler(disk).fill()
    large = {'Items': {'value': 'x' * 60_000}}
    for _ in range(1000):  # The log has allocated space in advance.
      if west.node.ask(west.token, 'PUT', '/v1/var/filler',
                       large).status != 200:
        break
      # A read waits for the server to catch up. One that lagged when its disk
      # became full could check no token.
      for one in range(3):
        self.assertIn('state', sync(west, one))
    else:
      self.fail('the full disk took every write')
    self.jaco_in(east, 'token', 'revoke', 'leaked')
    self.assertNotEqual(followers(east)['west'], 'in_sync')
    expect('every server', lambda: sorted(
        sync(west, one).get('state', '') for one in range(3)),
           ['failing', 'lagging', 'lagging'])
    self.assertIn('disk', str([sync(west, one) for one in range(3)]))
    expect_refusal(secret)
    self.assertTrue(accepts(west, self.root))
    wait('the doctor', lambda: 'region_follower_stale' in problems(east))
    self.assertRegex(self.jaco_in(east, 'region', 'sync'),
                     r'west +(failing|lagging)')

    # Neither learning nor storing a revocation needs the authority.
    east.node.kill()
    self.jaco_in(south, 'token', 'revoke', 'second')
    expect_refusal(second)
    Filler(disk).free()
    expect('the revocations to be stored', lambda: sorted(
        one['identity'] for one in west.node.call('GET', '/v1/tokens')[1].get(
            'tokens', []) if one.get('revoked_at')), ['leaked', 'second'])
    east.node.start()
    expect('the followers', lambda: followers(east) if sync(east).get('state')
           else {}, {'west': 'in_sync', 'south': 'in_sync'})
    self.assertNotIn('region_follower_stale', problems(east))

  def test_leaving_suspends_the_copied_tokens(self):
    east, west = self.begin_regions(self.follower('west'))
    put_policy(east, self.root, 'dev')
    wait('the policy', lambda: names(west, 'acl/policies'))

    # The cluster keeps following when a server lacks the setting.
    restart(west.node, authoritative_region=None)
    wait('the doctor', lambda: 'authority_setting' in problems(west))
    expect('a write', lambda: put_policy(west, self.root, 'ops').status, 200)
    self.assertEqual(names(east, 'acl/policies'), {'dev', 'ops'})
    expect('the copy', lambda: names(west, 'acl/policies'), {'dev', 'ops'})

    self.jaco_in(west, 'region', 'leave')
    self.assertFalse(accepts(west, self.root))
    self.assertIn('1 global token', self.jaco_in(west, 'region', 'sync'))
    self.assertEqual(put_policy(west, west.token, 'own').status, 200)
    self.assertEqual(names(west, 'acl/policies'), {'dev', 'ops', 'own'})
    self.jaco_in(west, 'region', 'sync', '--keep-tokens')
    self.assertTrue(accepts(west, self.root))

  def test_a_follower_takes_over(self):
    west = self.follower('west', size=3)
    east, _, south = self.begin_regions(west, self.follower('south'))
    east.node.kill()
    restart(south.node, authoritative_region='west')
    wait('a refusal', lambda: 'itself follows' in sync(south).get('reason', ''))
    for server in west.servers:
      restart(server, authoritative_region='west')
      server.identities()  # Waits for a leader.
    expect_state(south, 'in_sync')
    self.jaco_in(south, 'region', 'remove', 'east')
    wait('the removal', lambda: 'east' not in west.statuses())
    expect('a write', lambda: put_policy(south, self.root, 'dev').status, 200)
    self.assertEqual(names(west, 'acl/policies'), {'dev'})
    self.assertEqual(sync(west)['suspended_tokens'], 0)


if __name__ == '__main__':
  main('net', 'mount')
