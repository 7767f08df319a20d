#!/usr/bin/env python3
"""Tests zones and explicit nonvoters on real servers.

    e2e_zones_test.py JACOD JACO
"""

import contextlib
import json
import subprocess

from harness.cases import JACO
from harness.jobs import JobsTest, job, task
from harness.main import main
from harness.server import UnixConnection
from harness.wait import expect, wait

CREDENTIALS = {'username': 'admin', 'password': 'my_password'}


def bootstrap(server, action, rack_id=None, **fields):
  """Runs an action of the bootstrap API, and returns its final status."""
  body = {'credentials': CREDENTIALS,
          'node': {'identity': {'rack_id': rack_id}}, **fields}
  with contextlib.closing(UnixConnection(server.socket)) as connection:
    connection.request('POST', '/v1/bootstrap/' + action, json.dumps(body),
                       {'Content-Type': 'application/json'})
    response = connection.getresponse()
    text = response.read()
  if response.status != 200:
    return json.loads(text)

  def status():
    return server.call('GET', '/v1/bootstrap')[1]['bootstrap_status']
  wait(action, lambda: status()['state'] in ('completed', 'error'))
  return status()


def voters(server):
  body = server.call('GET', '/v1/operator/raft/configuration?stale')[1]
  return sorted(one['Node'].split('.')[0]
                for one in body['Servers'] if one['Voter'])


def zone_findings(server):
  done = subprocess.run(
      [JACO, 'doctor', '--config', server.config, '-o', 'json'],
      capture_output=True, text=True, timeout=60, check=False)
  return [one['what'] for one in json.loads(done.stdout)['problems']
          if one['code'].startswith('zone')]


class ZonesTest(JobsTest):

  def form_rack_aware_cluster(self):
    """Returns the servers by name. Each name begins with the zone."""
    servers = {name: self.with_agent(name) for name in ('a1', 'b1')}
    servers['a2'] = self.with_agent('a2', redundancy_zone='a')
    servers['c1'] = self.server('c1', redundancy_zone='c')
    servers['d1'] = self.server('d1', redundancy_zone='d',
                                non_voting_server='true')
    for server in servers.values():
      server.start()
    first = self.node = servers['a1']
    self.assertEqual(
        bootstrap(first, 'create_cluster', 'rack 1')['error_code'],
        'config_error')
    made = bootstrap(first, 'create_cluster', 'A', policy={'rack_aware': True})
    self.assertEqual(made['state'], 'completed')
    first.set_autopilot(ServerStabilizationTime='0s')
    cluster = {'nodes': [first.api]}
    refused = bootstrap(servers['b1'], 'join_cluster', cluster=cluster)
    self.assertEqual(refused['error_code'], 'rack_id_required')
    self.assertEqual(refused['error_details']['current_rack_ids'], ['a'])
    joined = bootstrap(servers['b1'], 'join_cluster', 'b', cluster=cluster)
    self.assertEqual(joined['state'], 'completed')
    for name in ('a2', 'd1', 'c1'):
      servers[name].join(first)
    expect('the voters', lambda: voters(first), ['a1', 'b1', 'c1'])
    return servers

  def check_listings(self):
    self.assertTrue(self.get('/v1/cluster')['rack_aware'])
    self.assertEqual([one['rack_id'] for one in self.get('/v1/nodes')],
                     ['a', 'a', 'b', 'c', 'd'])
    tags = [one['Tags'] for one in self.get('/v1/agent/members')['Members']]
    self.assertEqual([one['ap_zone'] + one.get('nonvoter', '') for one in tags],
                     ['a', 'a', 'b', 'c', 'd1'])
    health = self.node.call('GET', '/v1/operator/autopilot/health')[1]
    self.assertEqual(health['ReadReplicas'], [tags[4]['id']])
    self.assertEqual(health['RedundancyZones']['a']['Voters'], [tags[0]['id']])
    self.assertIn('zone d, non-voting server]', self.jaco('cluster', 'status'))
    self.assertIn('\tzone b\n', self.jaco('node', 'list'))

  def check_placement(self):
    def zones():
      return sorted(
          self.get('/v1/node/' + one['ID'])['Attributes'].get('jaco.zone', '')
          for one in self.get('/v1/nodes?prefix='))
    expect('the zones of the nodes', zones, ['a', 'a', 'b'])
    self.run_job(job('web', 'count = 2\n' + task('sleep 600')), '--detach')
    expect('the zones of the allocations',
           lambda: sorted(one['NodeName'][0] for one in self.running('web')),
           ['a', 'b'])

  def test_a_cluster_survives_the_loss_of_a_rack(self):
    servers = self.form_rack_aware_cluster()
    self.check_listings()
    self.check_placement()
    safe = ['the cluster survives the loss of any one of these zones: '
            'a, b, c, d']
    expect('the doctor', lambda: zone_findings(servers['c1']), safe)

    for name in ('a1', 'a2'):
      servers[name].kill()
    wait('a write', lambda: servers['b1'].issue('after')[0] in (200, 409))
    self.assertIn('after', servers['c1'].identities())
    wait('a warning', lambda: any('not survive the loss of zone b' in one
                                  for one in zone_findings(servers['c1'])))

    # Only the bootstrap API has told a1 its zone.
    servers['a1'].start()
    expect('the doctor', lambda: zone_findings(servers['a1']), safe)
    servers['a1'].kill()
    servers['a1'].configure(non_voting_server='true')
    for name in ('a1', 'a2'):
      servers[name].start()
    expect('the voters', lambda: voters(servers['c1']), ['a2', 'b1', 'c1'])
    self.assertEqual(self.get('/v1/nodes')[0]['rack_id'], 'a')


if __name__ == '__main__':
  main()
