#!/usr/bin/env python3
"""Tests jobs on three servers by replaying the calls of Nomad's CLI.

    e2e_nomad_test.py JACOD JACO
"""

import base64
import concurrent.futures
import json
import time
import unittest

from e2e_nomad_client import Client, job_of
from harness.cases import JACO, JACOD
from harness.cluster import agreed_leader, form_cluster
from harness.main import main
from harness.probe import TASK_USER
from harness.server import Host
from harness.wait import wait

TICKS = ('trap "echo hangup" HUP; echo begun; '
         'while :; do sleep 0.2; echo tick; done')


def log_of(allocation, more=''):
  return '/v1/client/fs/logs/%s?task=t&type=stdout%s' % (allocation['ID'], more)


class NomadTest(unittest.TestCase):

  @classmethod
  def setUpClass(cls):
    cls.hosts = []
    for number in (1, 2, 3):
      host = Host(JACOD, JACO, node_name='node-%d' % number,
                  agent_task_user=TASK_USER)
      host.has_agent = True
      cls.addClassCleanup(host.close)
      host.start()
      cls.hosts.append(host)
    cls.token = form_cluster(cls.hosts)
    nomad = Client(cls.hosts[0], cls.token)
    wait('three nodes', lambda: ['ready'] * 3 == [
        node['Status'] for node in nomad.get('/v1/nodes')])

  def setUp(self):
    self.leader = agreed_leader(self.hosts)
    follower = next(h for h in self.hosts if h is not self.leader)
    self.nomad = Client(follower, self.token)
    self.addCleanup(self.nomad.purge_all)

  def test_plan_run_status_and_stop(self):
    nomad, job = self.nomad, job_of('shop/web', TICKS, count=2)
    target = '/v1/job/shop%2Fweb'
    plan = nomad.call('PUT', target + '/plan', {'Job': job, 'Diff': True})
    self.assertEqual(plan['Diff']['TaskGroups'][0]['Updates'], {'create': 2})
    self.assertEqual(nomad.raw('GET', target)[:2], (404, 'job not found'))
    checked = {'EnforceIndex': True, 'JobModifyIndex': plan['JobModifyIndex']}
    evaluation, placed = nomad.run(job, Submission={'Source': 'text'},
                                   **checked)
    self.assertNotIn('FailedTGAllocs', evaluation)
    self.assertEqual(sorted(a['Name'] for a in placed),
                     ['shop/web.g[0]', 'shop/web.g[1]'])
    status, text, _ = nomad.raw('PUT', '/v1/jobs', {'Job': job, **checked})
    self.assertEqual((status, text),
                     (500, 'Enforcing job modify index 0: job already exists'))

    nomad.running('shop/web', 2)
    self.assertEqual([j['ID'] for j in nomad.get('/v1/jobs?prefix=sh')],
                     ['shop/web'])
    shown = nomad.get(target)
    self.assertEqual((shown['Status'], shown['Version']), ('running', 0))
    self.assertIn(evaluation, nomad.get(target + '/evaluations'))
    self.assertEqual(nomad.get(target + '/deployment')['ID'],
                     evaluation['DeploymentID'])
    self.assertEqual(nomad.get(target + '/summary')['Summary']['g']['Running'],
                     2)
    self.assertEqual(nomad.get(target + '/submission?version=0')['Source'],
                     'text')
    plan = nomad.call('POST', target + '/plan', {'Job': shown, 'Diff': True})
    self.assertEqual(plan['Diff']['Type'], 'None')

    nomad.monitor(nomad.call('DELETE', target + '?purge=false')['EvalID'])
    wait('the end', lambda: nomad.get(target)['Status'] == 'dead')
    versions = nomad.get(target + '/versions?diffs=true')['Versions']
    self.assertEqual([v['Stop'] for v in versions], [True, False])

  def test_a_job_that_does_not_fit_says_why(self):
    evaluation, placed = self.nomad.run(
        job_of('big', TICKS, count=2, memory=1 << 24))
    self.assertEqual(placed, [])
    metric = evaluation['FailedTGAllocs']['g']
    self.assertEqual(metric['DimensionExhausted'], {'memory': 3})
    self.assertEqual(metric['CoalescedFailures'], 1)
    blocked = self.nomad.get('/v1/evaluation/' + evaluation['BlockedEval'])
    self.assertEqual(blocked['Status'], 'blocked')
    summary = self.nomad.get('/v1/job/big/summary')['Summary']
    self.assertEqual(summary['g']['Queued'], 2)

  def test_a_blocking_query_ends_with_its_time_or_a_change(self):
    self.nomad.run(job_of('idle', TICKS, count=0))
    index = int(self.nomad.raw('GET', '/v1/job/idle')[2]['X-Nomad-Index'])
    target = '/v1/job/idle?index=%d&wait=' % index
    start = time.monotonic()
    headers = self.nomad.raw('GET', target + '500ms')[2]
    self.assertGreater(time.monotonic() - start, 0.45)
    self.assertEqual(int(headers['X-Nomad-Index']), index)
    with concurrent.futures.ThreadPoolExecutor() as threads:
      waiting = threads.submit(self.nomad.raw, 'GET', target + '5m')
      time.sleep(0.5)
      self.assertFalse(waiting.done())
      Client(self.leader, self.token).call('DELETE', '/v1/job/idle')
      _, text, headers = waiting.result()
    self.assertTrue(json.loads(text)['Stop'])
    self.assertGreater(int(headers['X-Nomad-Index']), index)

  def test_the_log_of_a_batch_job_stays(self):
    self.nomad.run(job_of('count', 'seq 100000', kind='batch'))
    wait('its end', lambda: self.nomad.allocations('count', 'complete'))
    done, = self.nomad.allocations('count', 'complete')
    self.assertEqual(
        self.nomad.raw('GET', log_of(done, '&plain=true&follow=true'))[1],
        ''.join('%d\n' % n for n in range(1, 100001)))
    frame = self.nomad.get(log_of(done, '&origin=end&offset=7'))
    self.assertEqual(base64.b64decode(frame['Data']), b'100000\n')

  def test_an_allocation_is_signalled_restarted_and_stopped(self):
    nomad = self.nomad
    nomad.run(job_of('one', TICKS))
    first, = nomad.running('one', 1)
    found = nomad.call('PUT', '/v1/search',
                       {'Prefix': first['ID'][:8], 'Context': 'allocs'})
    self.assertEqual(found['Matches']['allocs'], [first['ID']])
    target = '/v1/allocation/' + first['ID']
    self.assertEqual(nomad.get(target)['Job']['ID'], 'one')
    client = '/v1/client/allocation/' + first['ID']
    with nomad.open('GET', log_of(first, '&plain=true&follow=true')) as log:
      lines = (line for line in log if line != b'tick\n')
      self.assertEqual(next(lines), b'begun\n')
      nomad.call('PUT', client + '/signal', {'Signal': 'SIGHUP'})
      self.assertEqual(next(lines), b'hangup\n')
      nomad.call('PUT', client + '/restart', {'TaskName': 't'})
      self.assertEqual(next(lines), b'begun\n')
      _, placed = nomad.monitor(nomad.call('PUT', target + '/stop')['EvalID'])
      self.assertEqual(list(lines), [])
    self.assertEqual(nomad.get(target)['NextAllocation'], placed[0]['ID'])

  def test_a_followed_log_outlives_the_leader(self):
    self.nomad.run(job_of('long', TICKS))
    first, = self.nomad.running('long', 1)
    target = log_of(first, '&plain=true&follow=true')
    with self.nomad.open('GET', target) as log:
      lines = (line for line in log if line != b'tick\n')
      self.assertEqual(next(lines), b'begun\n')
      self.leader.kill()
      self.leader.start()
      signal = '/v1/client/allocation/%s/signal' % first['ID']
      wait('the signal', lambda: self.nomad.raw(
          'PUT', signal, {'Signal': 'SIGHUP'})[0] == 200)
      self.assertEqual(next(lines), b'hangup\n')

  def test_a_long_list_is_whole(self):
    names = ['many-%02d' % number for number in range(20)]
    for name in names:
      job = {**job_of(name, TICKS, count=0), 'Meta': {'a': 'x' * 20000}}
      self.nomad.call('PUT', '/v1/jobs', {'Job': job})
    _, text, headers = self.nomad.raw('GET', '/v1/jobs?meta=true')
    self.assertEqual(headers['Transfer-Encoding'], 'chunked')
    self.assertIn('X-Nomad-Index', headers)
    self.assertEqual([job['ID'] for job in json.loads(text)], names)

  def test_a_node_is_drained(self):
    nomad = self.nomad
    nomad.run(job_of('moved', TICKS))
    first, = nomad.running('moved', 1)
    listed, = nomad.get('/v1/nodes?prefix=' + first['NodeID'][:8])
    target = '/v1/node/' + listed['ID']
    index = nomad.call('PUT', target + '/drain',
                       {'DrainSpec': {'Deadline': 10**9}})['NodeModifyIndex']
    node = nomad.get(target)
    while node['DrainStrategy']:
      _, text, headers = nomad.raw('GET', '%s?index=%s' % (target, index))
      node, index = json.loads(text), headers['X-Nomad-Index']
    self.assertEqual(node['LastDrain']['Status'], 'complete')
    self.assertEqual(node['SchedulingEligibility'], 'ineligible')
    wait('the move', lambda: [False] == [
        a['NodeID'] == node['ID'] for a in nomad.allocations('moved', 'running')
    ])
    old, = [a for a in nomad.get(target + '/allocations')
            if a['ID'] == first['ID']]
    self.assertTrue(old['DesiredTransition']['Migrate'])
    nomad.call('PUT', target + '/eligibility', {'Eligibility': 'eligible'})

  def test_a_server_knows_its_own_node(self):
    own = self.nomad.get('/v1/agent/self')['stats']['client']['node_id']
    host = self.nomad.host
    self.assertEqual(self.nomad.get('/v1/node/' + own)['Name'], host.name)
    self.assertTrue(
        self.nomad.get('/v1/agent/health?type=client')['client']['ok'])
    members = {m['hostname']: m for m in host.call('GET', '/v1/nodes')[1]}
    self.assertEqual((members[host.name]['status'], members[host.name]['ID']),
                     ('active', own))


if __name__ == '__main__':
  main()
