#!/usr/bin/env python3
"""Tests updates, child jobs and services with Terraform's and Nomad's calls.

    e2e_nomad_updates_test.py JACOD JACO
"""

import base64
import concurrent.futures
import json
import unittest
import urllib.parse

from e2e_nomad_client import Client, job_of
from harness.cases import JACO, JACOD
from harness.main import main
from harness.probe import TASK_USER
from harness.server import Host
from harness.wait import wait

MILLISECOND = 10**6
SECOND = 10**9
ENDED = ('successful', 'failed', 'cancelled')


def service(name, script='exec sleep 600', count=2, **update):
  """Returns a service job whose deployments finish quickly."""
  job = job_of(name, script, count=count)
  job['TaskGroups'][0].update(
      Update={'MaxParallel': 2, 'MinHealthyTime': 300 * MILLISECOND, **update},
      RestartPolicy={'Attempts': 0, 'Mode': 'fail'})
  return job


def target_of(job_id, more=''):
  return '/v1/job/' + urllib.parse.quote(job_id, safe='') + more


class NomadJob:
  """Imitates Terraform's nomad_job resource with detach = false."""

  def __init__(self, nomad):
    self.nomad, self.id, self.modify_index = nomad, None, 0

  def read(self):
    """Returns the state that Terraform keeps, or None if the job is gone."""
    target = target_of(self.id, '%s?namespace=default')
    status, text, _ = self.nomad.raw('GET', target % '')
    if status == 404:
      return None
    job = json.loads(text)
    self.modify_index = job['JobModifyIndex']
    placed = self.nomad.get(target % '/allocations' + '&all=false')
    source = self.nomad.get(target % '/submission' +
                            '&version=%d' % job['Version'])['Source']
    group, = job['TaskGroups']
    return {'name': job['Name'], 'type': job['Type'], 'region': job['Region'],
            'namespace': job['Namespace'], 'status': job['Status'],
            'count': group['Count'], 'driver': group['Tasks'][0]['Driver'],
            'allocations': len(placed), 'jobspec': source}

  def plan(self, job):
    plan = self.nomad.call('PUT', target_of(job['ID'], '/plan'), {
        'Job': {**job, 'Namespace': 'default'}, 'Diff': False,
        'PolicyOverride': False})
    assert plan['JobModifyIndex'] == self.modify_index, 'changed since refresh'

  def apply(self, job):
    """Applies `job`; returns the finished deployment, or None."""
    self.plan(job)
    answer = self.nomad.call('PUT', '/v1/jobs', {
        'Job': {**job, 'Namespace': 'default', 'VaultToken': '',
                'ConsulToken': ''},
        'JobModifyIndex': self.modify_index, 'PolicyOverride': False,
        'Submission': {'Source': json.dumps(job), 'Format': 'json'}})
    self.id, self.modify_index = job['ID'], answer['JobModifyIndex']
    if not answer['EvalID']:
      return None
    evaluation, _ = self.nomad.monitor(answer['EvalID'])
    if 'DeploymentID' not in evaluation:
      return None
    return follow(self.nomad, evaluation['DeploymentID'])

  def destroy(self, purge):
    self.nomad.call('DELETE', target_of(
        self.id, '?namespace=default&purge=' + json.dumps(purge)))


def follow(nomad, deployment_id, done=lambda one: one['Status'] in ENDED):
  """Returns the deployment once `done` is true for it.

  Uses blocking queries, so the test times out if the server fails to report a
  change.
  """
  index = 0
  while True:
    _, text, headers = nomad.raw(
        'GET', '/v1/deployment/%s?index=%s' % (deployment_id, index))
    if done(deployment := json.loads(text)):
      return deployment
    index = headers['X-Nomad-Index']


def events_of(stream):
  for line in stream:
    yield from json.loads(line).get('Events', [])


class UpdatesTest(unittest.TestCase):

  @classmethod
  def setUpClass(cls):
    cls.host = Host(JACOD, JACO, node_name='node-1', agent_task_user=TASK_USER)
    cls.host.has_agent = True
    cls.addClassCleanup(cls.host.close)
    cls.host.start()
    cls.nomad = Client(cls.host, cls.host.init())
    wait('the node', lambda: ['ready'] == [
        node['Status'] for node in cls.nomad.get('/v1/nodes')])

  def tearDown(self):
    self.nomad.purge_all()

  def deploy(self, job):
    return self.nomad.run(job)[0]['DeploymentID']

  def steer(self, verb, deployment_id, **body):
    return self.nomad.raw('PUT', '/v1/deployment/%s/%s' % (verb, deployment_id),
                          {'DeploymentID': deployment_id, **body})[:2]

  def found(self, prefix, condition):
    """Returns the IDs of matching jobs, as Nomad's CLI searches for them."""
    query = {'filter': condition, 'per_page': 20, 'prefix': prefix}
    return [job['ID'] for job in self.nomad.get(
        '/v1/jobs?' + urllib.parse.urlencode(query))]

  def versions(self, job_id):
    return [(one['Version'], one['Stable']) for one in self.nomad.get(
        target_of(job_id, '/versions'))['Versions']]

  def test_terraform_creates_updates_and_destroys(self):
    resource, job = NomadJob(self.nomad), service('tf')
    first = resource.apply(job)
    self.assertEqual(first['Status'], 'successful')
    self.assertEqual(resource.read(), {
        'name': 'tf', 'type': 'service', 'region': 'global',
        'namespace': 'default', 'status': 'running', 'count': 2,
        'driver': 'raw_exec', 'allocations': 2, 'jobspec': json.dumps(job)})

    job = service('tf', 'exec sleep 601')
    second = resource.apply(job)
    self.assertEqual((second['Status'], second['JobVersion']),
                     ('successful', 1))
    self.assertEqual(resource.read()['allocations'], 4)
    self.assertIsNone(resource.apply(job))
    self.assertEqual(self.versions('tf'), [(1, True), (0, True)])

    resource.destroy(purge=False)
    wait('the end', lambda: self.nomad.get('/v1/job/tf')['Status'] == 'dead')
    resource.destroy(purge=True)
    self.assertIsNone(resource.read())
    self.assertEqual(NomadJob(self.nomad).apply(job)['Status'], 'successful')

  def test_terraform_sees_a_failure_and_then_the_job_that_is_back(self):
    resource, good = NomadJob(self.nomad), service('back', AutoRevert=True)
    resource.apply(good)
    failed = resource.apply(service('back', 'exit 1', AutoRevert=True,
                                    MinHealthyTime=60 * SECOND,
                                    ProgressDeadline=0))
    self.assertEqual(failed['StatusDescription'],
                     'Failed due to unhealthy allocations - rolling back to '
                     'job version 0')
    latest = self.nomad.get('/v1/job/back/deployment')
    self.assertEqual(follow(self.nomad, latest['ID'])['Status'], 'successful')
    self.assertEqual(resource.read()['jobspec'], json.dumps(good))
    resource.plan(good)

  def test_terraform_waits_for_nothing_of_other_kinds(self):
    for kind in ('batch', 'system', 'sysbatch'):
      job = job_of(kind, 'exec sleep 600', kind=kind)
      self.assertIsNone(NomadJob(self.nomad).apply(job))
      self.nomad.running(kind, 1)

  def test_a_canary_is_promoted(self):
    nomad = self.nomad
    follow(nomad, self.deploy(service('bird', Canary=1)))
    job = service('bird', 'exec sleep 601', Canary=1, HealthCheck='manual')
    plan = nomad.call('PUT', '/v1/job/bird/plan', {'Job': job})
    self.assertEqual(plan['Annotations']['DesiredTGUpdates']['g']['Canary'], 1)
    with nomad.open('GET', '/v1/event/stream?topic=Deployment:bird') as stream:
      new = self.deploy(job)
      canary, = nomad.get('/v1/deployment/allocations/' + new)
      self.assertTrue(canary['DeploymentStatus']['Canary'])
      self.assertEqual(
          nomad.get('/v1/deployment/' + new)['TaskGroups']['g']
          ['PlacedCanaries'], [canary['ID']])
      status, text = self.steer('promote', new, All=True)
      self.assertEqual(status, 500)
      self.assertIn('Task group "g" has 0/1 healthy allocations', text)
      self.steer('allocation-health', new, HealthyAllocationIDs=[canary['ID']])
      wait('the canary runs, and is promoted',
           lambda: self.steer('promote', new, Groups=['g'])[0] == 200)
      for pause, word in ((True, 'paused'), (False, 'running')):
        self.steer('pause', new, Pause=pause)
        self.assertEqual(nomad.get('/v1/deployment/' + new)['Status'], word)
      self.steer('fail', new)
      types = []
      for event in events_of(stream):
        types.append(event['Type'])
        if event['Payload']['Deployment']['Status'] == 'failed':
          break
    self.assertEqual(types[0], 'PlanResult')
    self.assertLess(types.index('DeploymentAllocHealth'),
                    types.index('DeploymentPromotion'))
    self.assertEqual(self.steer('promote', new, All=True),
                     (500, "can't promote terminal deployment"))
    self.assertIn('deployment_change', self.host.command('audit'))

  def test_a_job_is_scaled_and_reverted(self):
    nomad, target = self.nomad, '/v1/job/size'
    first = self.deploy(service('size', count=1, HealthCheck='manual'))
    scale = {'Count': 2, 'Target': {'Job': 'size', 'Group': 'g'},
             'Message': 'more'}
    self.assertEqual(nomad.raw('PUT', target + '/scale', scale)[:2],
                     (400, 'job scaling blocked due to active deployment'))
    self.steer('fail', first)
    scaled = nomad.call('PUT', target + '/scale', scale)
    nomad.running('size', 2)
    group = nomad.get(target + '/scale')['TaskGroups']['g']
    event, = group['Events']
    self.assertEqual(
        (group['Desired'], event['PreviousCount'], event['EvalID']),
        (2, 1, scaled['EvalID']))
    self.assertEqual(
        nomad.raw('PUT', target + '/revert', {'JobVersion': 1})[:2],
        (500, "can't revert to current version"))
    nomad.call('PUT', target + '/stable', {'JobVersion': 0, 'Stable': True})
    nomad.call('PUT', target + '/revert', {'JobVersion': 0})
    nomad.running('size', 1)
    self.assertEqual(self.versions('size'), [(2, False), (1, False), (0, True)])

  def test_a_token_that_may_only_dispatch_does(self):
    nomad, job = self.nomad, job_of('mail', 'cat local/in', kind='batch')
    job['ParameterizedJob'] = {'Payload': 'required'}
    job['TaskGroups'][0]['Tasks'][0]['DispatchPayload'] = {'File': 'in'}
    self.assertEqual(nomad.call('PUT', '/v1/jobs', {'Job': job})['EvalID'], '')
    nomad.call('PUT', '/v1/acl/policy/mail', {
        'Name': 'mail',
        'Rules': 'namespace "default" { capabilities = ["dispatch-job"] }'})
    sender = Client(self.host, nomad.call('PUT', '/v1/acl/token', {
        'Type': 'client', 'Policies': ['mail']})['SecretID'])
    self.assertEqual(sender.raw('PUT', '/v1/jobs', {'Job': job})[0], 403)
    target = '/v1/job/mail/dispatch?idempotency_token=once'
    self.assertEqual(sender.raw('PUT', target)[:2], (
        500, 'Payload is not provided but required by parameterized job'))
    body = {'JobID': 'mail', 'Payload': base64.b64encode(b'hello').decode()}
    child, again = (sender.call('PUT', target, body)['DispatchedJobID']
                    for _ in range(2))
    self.assertEqual(child, again)
    wait('its end', lambda: nomad.get('/v1/job/mail/summary')['Children'] == {
        'Pending': 0, 'Running': 0, 'Dead': 1})
    self.assertEqual(
        self.found('m', 'ParentID == "" and ParameterizedJob is not nil'),
        ['mail'])
    done, = nomad.allocations(child, 'complete')
    self.assertEqual(nomad.raw(
        'GET', '/v1/client/fs/logs/%s?task=t&type=stdout&plain=true' %
        done['ID'])[1], 'hello')

  def test_a_periodic_job_is_forced_and_sent_back_as_it_is_shown(self):
    nomad, job = self.nomad, job_of('year', ':', kind='batch')
    job['Periodic'] = {'Specs': ['0 0 1 1 * 2099'], 'SpecType': 'cron'}
    plan = nomad.call('PUT', '/v1/job/year/plan', {'Job': job})
    self.assertEqual(plan['NextPeriodicLaunch'], '2099-01-01T00:00:00Z')
    self.assertIsNone(NomadJob(nomad).apply(job))
    shown = nomad.get('/v1/job/year')
    self.assertEqual(shown['NextLaunch'], '2099-01-01T00:00:00Z')
    self.assertTrue(nomad.call('PUT', '/v1/jobs', {'Job': shown})['Unchanged'])
    evaluation, _ = nomad.monitor(
        nomad.call('POST', '/v1/job/year/periodic/force')['EvalID'])
    self.assertEqual(self.found('y', 'Periodic is not nil'), ['year'])
    child, = nomad.get('/v1/jobs?prefix=year/periodic-')
    self.assertEqual((child['ID'], child['ParentID']),
                     (evaluation['JobID'], 'year'))

  def test_readers_of_a_service_hear_of_its_health(self):
    nomad = self.nomad
    job = service('www', "trap 'touch ok' HUP; touch up; "
                  'while :; do sleep 0.1; done', count=1)
    job['TaskGroups'][0]['Services'] = [{
        'Name': 'www', 'Provider': 'nomad', 'PortLabel': '80', 'Checks': [
            {'Name': name, 'Type': 'script', 'TaskName': 't',
             'Command': '/usr/bin/test', 'Args': ['-e', name],
             'Interval': SECOND, 'Timeout': 30 * SECOND}
            for name in ('up', 'ok')]}]
    with nomad.open('GET', '/v1/event/stream?topic=Service:www') as stream:
      _, (placed,) = nomad.run(job)
      client = '/v1/client/allocation/' + placed['ID']
      wait('the checks', lambda: {'up': 'success', 'ok': 'failure'} == {
          one['Check']: one['Status']
          for one in nomad.get(client + '/checks').values()})
      self.assertFalse(nomad.get('/v1/service/www')[0]['Healthy'])

      def first_healthy(target, header):
        index, rows = 0, []
        while not rows:
          _, text, headers = nomad.raw(
              'GET', '%s?passing=true&index=%s' % (target, index))
          index, rows = headers[header], json.loads(text)
        return rows[0]
      with concurrent.futures.ThreadPoolExecutor() as threads:
        ours = threads.submit(first_healthy, '/v1/service/www', 'X-Nomad-Index')
        consuls = threads.submit(first_healthy, '/v1/health/service/www',
                                 'X-Consul-Index')
        nomad.call('PUT', client + '/signal', {'Signal': 'SIGHUP'})
      self.assertEqual(ours.result()['ID'], consuls.result()['Service']['ID'])
      nomad.call('DELETE', '/v1/job/www')
      seen = []
      for event in events_of(stream):
        seen.append((event['Type'], event['Payload']['Service']['Healthy']))
        if event['Type'] == 'ServiceDeregistration':
          break
    self.assertEqual(seen, [('ServiceRegistration', False),
                            ('ServiceRegistration', True),
                            ('ServiceDeregistration', True)])
    self.assertEqual(nomad.get('/v1/services'), [])

  def test_a_service_preempts_once_the_scheduler_lets_it(self):
    nomad, target = self.nomad, '/v1/operator/scheduler/configuration'
    node, = nomad.get('/v1/nodes?resources=true')
    memory = node['NodeResources']['Memory']['MemoryMB']
    low, high = ({**job_of(name, 'exec sleep 600', memory=memory),
                  'Priority': priority}
                 for name, priority in (('low', 10), ('high', 90)))
    nomad.run(low)
    victim, = nomad.running('low', 1)
    self.assertIn('FailedTGAllocs', nomad.run(high)[0])
    config = nomad.get(target)['SchedulerConfig']
    self.addCleanup(nomad.call, 'PUT', target, config)
    changed = {**config, 'PreemptionConfig': {'ServiceSchedulerEnabled': True}}
    self.assertEqual([nomad.call('PUT', '%s?cas=%d' % (
        target, config['ModifyIndex']), changed)['Updated'] for _ in range(2)],
                     [True, False])
    winner, = nomad.running('high', 1)
    self.assertEqual(winner['PreemptedAllocations'], [victim['ID']])
    victim = nomad.get('/v1/allocation/' + victim['ID'])
    self.assertEqual((victim['DesiredStatus'], victim['PreemptedByAllocation']),
                     ('evict', winner['ID']))


if __name__ == '__main__':
  main()
