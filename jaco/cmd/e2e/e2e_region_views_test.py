#!/usr/bin/env python3
"""Tests how regions appear in Nomad's routes and to the doctor, and that the
servers of different regions never form one cluster.

    e2e_region_views_test.py JACOD JACO
"""

from harness.cluster import agreed_leader
from harness.main import main
from harness.regions import RegionsTest
from harness.wait import expect, wait

KEY = 'a-key-that-the-servers-of-all-regions-share'
ADVICE = 'run `jaco region token`'


def members(server):
  return {one['Name']: one['Status']
          for one in server.call('GET', '/v1/agent/members')[1]['Members']}


def findings(server):
  problems = server.call('GET', '/v1/cluster/overview')[1]['problems']
  return {one['code']: one['severity'] for one in problems
          if one['code'].startswith('region_')}


class ViewsTest(RegionsTest):

  def test_servers_of_all_regions(self):
    east, west = self.region('east'), self.region('west', 3)
    self.federate(east, west)
    self.assertEqual(east.node.ask(None, 'GET', '/v1/regions').body,
                     ['east', 'west'])
    own = east.node.call('GET', '/v1/agent/self')[1]
    self.assertEqual((own['config']['Region'], own['member']['Name'],
                      own['stats']['nomad']['known_regions']),
                     ('east', 'east-1.east', '2'))
    leader = agreed_leader(west.servers)
    table = self.jaco_in(east, 'server', 'members')
    self.assertRegex(table, r'east-1\.east .* alive +true .* east\n')
    self.assertRegex(table, leader.name + r'\.west .* alive +true .* west\n')
    self.assertEqual(table.count('true'), 2)
    self.assertIn('Transferred leadership to west-',
                  self.jaco_in(west, 'operator', 'raft', 'transfer-leadership'))
    self.assertEqual(findings(east.node), {'region_authority': 'note'})
    self.check_lost_servers(east, west)

  def check_lost_servers(self, east, west):
    leader = agreed_leader(west.servers)
    lost, last = (one for one in west.servers if one is not leader)
    lost.kill()
    name = lost.name + '.west'
    expect('a failed server', lambda: members(east.node)[name], 'failed')
    target = '/v1/agent/force-leave?node=' + name
    self.assertEqual(east.node.ask(east.token, 'PUT', target).status, 403)
    self.jaco_in(east, 'server', 'force-leave', name, token=west.token)
    wait('it is gone', lambda: name not in members(east.node))

    leader.kill()
    last.kill()
    expect('only east', lambda: east.node.call('GET', '/v1/regions')[1],
           ['east'])
    self.assertEqual(findings(east.node)['region_unreachable'], 'warning')
    self.assertIn('region west does not respond',
                  east.node.jaco('doctor').stdout)
    self.assertIn('`jaco region remove west`', self.jaco_in(
        east, 'server', 'force-leave', last.name + '.west', code=1))
    east.node.stop()
    east.node.configure(region='orient')
    east.node.start()
    expect('the servers are remembered',
           lambda: members(east.node).get(last.name + '.west'), 'failed')
    expect('the setting', lambda: findings(east.node).get('region_setting'),
           'warning')

  def test_a_cluster_without_the_setting_is_as_before(self):
    node, = self.cluster(1)
    self.assertEqual(node.ask(None, 'GET', '/v1/regions').status, 403)
    self.assertEqual(node.ask(None, 'GET', '/v1/status/leader').status, 403)
    self.assertEqual(node.ask(self.operator, 'GET', '/v1/regions').body,
                     ['global'])
    self.assertEqual(members(node), {'node-1.global': 'alive'})
    self.assertEqual(findings(node), {})


class FormationTest(RegionsTest):

  def test_regions_that_share_a_key_stay_apart(self):
    east = self.server('east-1', region='east', bootstrap_key=KEY,
                       bootstrap_expect=1)
    east.start()
    agreed_leader([east])
    west = self.server('west-1', region='west', bootstrap_key=KEY,
                       bootstrap_expect=1, retry_join=f'[{east.api}]')
    west.start()
    agreed_leader([west])
    self.assertIn(ADVICE, west.read_log())
    refusal = west.jaco('server', 'join', east.api)
    self.assertIn('east-1 is in region east and west-1 is in region west',
                  refusal.stderr)
    self.assertEqual(refusal.stderr.count(ADVICE), 1)
    self.assertEqual(members(east), {'east-1.east': 'alive'})

    same = self.server('east-2', region='east', bootstrap_key=KEY,
                       retry_join=f'[{west.api}, {east.api}]')
    same.start()
    wait('it joins its region', lambda: 'east-2.east' in members(east))
    self.assertEqual(members(west), {'west-1.west': 'alive'})

  def test_a_join_token_admits_only_to_the_same_region(self):
    east = self.region('east')
    self.assertIn(ADVICE,
                  east.node.jaco('server', 'join', east.node.api).stderr)
    token = east.node.new_join_token()
    other = self.server('other')
    for region, words in (None, 'has no region'), ('west', 'is in region west'):
      other.configure(region=region)
      other.start()
      self.assertIn('other ' + words, other.jaco(
          'node', 'join', '--peer', east.node.api, '--token', token).stderr)
      other.stop()
    other.configure(region='east')
    other.start()
    other.command('node', 'join', '--peer', east.node.api, '--token', token)
    wait('it is a member', lambda: 'east-1.east' in members(other))
    other.stop()
    other.configure(region='west')
    other.start()
    expect('the doctor', lambda: findings(east.node),
           {'region_setting': 'warning'})


if __name__ == '__main__':
  main()
