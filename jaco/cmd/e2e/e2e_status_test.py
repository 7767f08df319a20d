#!/usr/bin/env python3
"""Tests the status that operators see when a cluster has problems.

    e2e_status_test.py JACOD JACO
"""

import json
import re
import shutil
import signal
import socket
import time

from harness.cases import HostTest
from harness.cluster import agreed_leader
from harness.main import main
from harness.network import free_port
from harness.wait import wait

KEY = 'correct-horse-battery-staple'


def errors(host):
  return [line for line in host.read_log().splitlines() if ' error ' in line]


class StatusTest(HostTest):

  def status(self, host):
    return host.call('GET', '/v1/cluster/status')[1]

  def form(self):
    """Starts three servers that bootstrap a cluster together."""
    api = '127.0.0.1:%d' % free_port()
    hosts = [self.new_host(n, bootstrap_expect=3, bootstrap_key=KEY,
                           retry_join='[%s]' % api,
                           **({'listen_addr': api} if n == 1 else {}))
             for n in (1, 2, 3)]
    for host in hosts:
      host.start()
    return hosts

  def members(self, host):
    """Returns each member's status by name, as Nomad's clients see it."""
    answer = host.call('GET', '/v1/agent/members')[1]['Members']
    return {member['Name'].split('.')[0]: member['Status']
            for member in answer}

  def test_any_one_may_die_from_the_first_leader_on(self):
    hosts = self.form()
    wait('a leader', lambda: any(self.status(h)['leader'] for h in hosts))
    names = {self.status(host)['leader'] for host in hosts} - {''}
    dead = next(host for host in hosts if host.name in names)
    dead.kill()
    rest = [host for host in hosts if host is not dead]
    agreed_leader(rest)
    self.assertEqual(rest[0].issue('ops')[0], 200)
    peers = json.loads(
        rest[0].command('operator', 'raft', 'list-peers', '-o', 'json'))
    self.assertEqual([peer['Voter'] for peer in peers['Servers']], [True] * 3)
    dead.start()
    agreed_leader(hosts)

  def test_a_server_that_is_dead(self):
    hosts = self.form()
    leader = agreed_leader(hosts)
    dead = next(host for host in hosts if host is not leader)
    other = next(host for host in hosts if host not in (leader, dead))
    wait('all answer', lambda: set(self.members(other).values()) == {'alive'})
    dead.kill()
    for host in (leader, other):
      wait('it is down', lambda h=host: self.members(h)[dead.name] == 'failed',
           seconds=15)
      self.assertEqual(self.members(host)[leader.name], 'alive')
      line = [line for line in host.command('cluster', 'status').splitlines()
              if dead.name in line]
      self.assertRegex(line[0], r'\[READY, (VOTER|\?), down for \d+ s\]$')
      listed = host.command('node', 'list')
      self.assertRegex(listed, dead.name + r'\t.*\tdown for \d+ s\n')
      self.assertRegex(listed, leader.name + r'\t.*\tup\n')
      nodes = host.call('GET', '/v1/nodes')[1]
      self.assertEqual({node['hostname']: node['status'] for node in nodes},
                       {leader.name: 'active', other.name: 'active',
                        dead.name: 'down'})
      self.assertIn('failed', host.command('server', 'members'))
    dead.start()
    wait('it is up', lambda: self.members(other)[dead.name] == 'alive')

  def test_without_a_quorum(self):
    hosts = self.form()
    agreed_leader(hosts)
    cluster = self.status(hosts[0])['cluster_id']
    hosts[1].stop()
    hosts[2].stop()
    text = 'no leader for 5 s; node-2 and node-3 do not respond'

    def said(times):
      return sum(text in line for line in errors(hosts[0])) == times
    wait('it is said', lambda: said(1))
    # After the restart, no leader has told this server the commit index.
    hosts[0].stop()
    hosts[0].start()
    wait('the others are missed',
         lambda: 'node-2 and node-3 do not respond' in
         self.status(hosts[0])['leaderless'])
    status = self.status(hosts[0])
    self.assertEqual(status['cluster_id'], cluster)
    self.assertEqual([node['hostname'] for node in status['nodes']],
                     ['node-1', 'node-2', 'node-3'])
    shown = hosts[0].command('cluster', 'status')
    self.assertRegex(shown, r'Nodes \(3\), as of index \d+, before this server '
                     'heard from a leader:')
    peers = hosts[0].command('operator', 'raft', 'list-peers', '--stale')
    self.assertNotIn('unknown', peers)
    self.assertIn('node-3', peers)
    wait('it is reported again', lambda: said(2))
    hosts[1].start()
    agreed_leader(hosts[:2])
    wait('the end is said', lambda: re.search(
        r' warn .* is the leader after \d+ s without a leader',
        hosts[0].read_log()))
    self.assertNotIn('as of index', hosts[0].command('cluster', 'status'))
    self.assertEqual(self.status(hosts[0])['leaderless'], '')
    # A removed server remembers the name of its cluster, even after a restart.
    hosts[2].start()
    agreed_leader(hosts)
    hosts[0].command('node', 'remove', 'node-3')
    removed = 'This server was removed from cluster ' + cluster
    for _ in range(2):
      wait('it knows', lambda: removed in
           hosts[2].command('cluster', 'status'))
      hosts[2].stop()
      hosts[2].start()

  def test_peers_have_bootstrapped_another_cluster(self):
    hosts = self.form()
    agreed_leader(hosts)
    for host in hosts:
      host.stop()
    for host in hosts[1:]:
      shutil.rmtree(host.data)
      host.start()
    hosts[1].init()
    hosts[2].command('server', 'join', hosts[1].api)
    wait('the other is there, too', lambda: self.status(hosts[2])['leader'])
    hosts[0].start()
    wait('the first one says what is wrong', lambda:
         'the address of node-2 and node-3 belongs to servers of another '
         'cluster' in hosts[0].command('cluster', 'status'))

  def test_a_data_directory_is_copied_and_both_run(self):
    hosts = self.form()
    agreed_leader(hosts)
    hosts[2].stop()
    clone = self.new_host(4)
    shutil.copytree(hosts[2].data, clone.data)
    hosts[2].start()
    clone.start()
    first = hosts[2].settings['cluster_addr']
    second = clone.settings['cluster_addr']
    said = ('two servers run as node-3: the one at %s is accepted, the one at '
            '%s is refused' % (first, second))
    for host in hosts[:2]:
      wait('they see both',
           lambda h=host: said in h.command('cluster', 'status'), seconds=30)
      wait('it is logged', lambda h=host: any(
          'conflict: ' + said in line for line in errors(h)))
    health = hosts[0].jaco('operator', 'autopilot', 'health').stdout
    self.assertTrue(health.startswith('Healthy: false\nConflict: ' + said),
                    health)
    wait('the copy knows', lambda: 'another server runs with the same identity '
         'at ' + first in clone.command('cluster', 'status'))
    # A restarted server is not mistaken for a clone.
    clone.stop()
    hosts[2].stop(signal.SIGKILL)
    hosts[2].start()
    wait('all is well', lambda: not self.status(hosts[0])['conflicts'],
         seconds=60)
    self.assertEqual(self.status(hosts[2])['conflicts'], [])
    agreed_leader(hosts)

  def test_connections_that_say_nothing(self):
    host = self.new_host(1)
    host.start()
    host.init()
    for _ in range(3):
      for setting in ('listen_addr', 'cluster_addr'):
        address, port = host.settings[setting].split(':')
        socket.create_connection((address, int(port))).close()
      time.sleep(0.2)
    self.assertNotIn(' warn ', host.read_log())


if __name__ == '__main__':
  main()
