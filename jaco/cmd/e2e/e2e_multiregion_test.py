#!/usr/bin/env python3
"""Tests the region of a job, and jobs with a `multiregion` block.

    e2e_multiregion_test.py JACOD JACO
"""

import base64
import json
import os
import subprocess
import sys

from harness import cases
from harness.cases import JACO
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.regions import Region, RegionsTest
from harness.wait import wait

# Says where it runs, and fails in the region that $BROKEN names.
SCRIPT = ('echo "$VERSION $NOMAD_REGION $WHERE $NOMAD_META_site"; '
          '[ "$BROKEN" != "$NOMAD_REGION" ] && exec sleep 600')


def spread(version, regions=('west', 'east'), strategy='max_parallel = 1',
           update='', broken='', more=''):
  blocks = ''.join(
      f'region "{name}" {{\ncount = {count}\n'
      f'meta {{ site = "{name[0]}" }}\n}}\n'
      for count, name in enumerate(regions, 1))
  if 'type' not in more:
    update = f'update {{\n{QUICK}progress_deadline = "0"\n{update}\n}}\n'
  env = (f'env {{\nVERSION = "{version}"\nBROKEN = "{broken}"\n'
         'WHERE = "${node.region}"\n}')
  return job('web', f'count = 0\n{update}restart {{ attempts = 0 }}\n' +
             task(SCRIPT, env),
             f'multiregion {{\nstrategy {{\n{strategy}\n}}\n{blocks}}}\n{more}')


class FederatedTest(RegionsTest):

  def setUp(self):
    self.west = self.region('west', agents=True, authoritative_region='east')
    self.east = self.region('east', agents=True, allow_jobs_raw_exec=True)
    self.federate(self.east, self.west)
    self.token = self.global_token('root', '--allow-privileged')

  def global_token(self, name, *flags):
    token = self.east.node.token(name, '--global', *flags)
    wait('the copy of the token', lambda: self.west.node.ask(
        token, 'GET', '/v1/acl/token/self').status == 200)
    return token

  def read(self, region: Region, target):
    status, answer = region.node.call('GET', target)
    self.assertEqual(status, 200, answer)
    return answer

  def cli(self, *arguments, given='', code=0, token=''):
    """Runs a command through the API port of region east."""
    node = self.east.node
    done = subprocess.run(
        [JACO, '--server', node.api, '--ca-cert',
         os.path.join(node.data, 'node', 'ca.crt'), *arguments], input=given,
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env=dict(os.environ, JACO_TOKEN=token or self.token), timeout=120,
        check=False)
    print('$ jaco', *arguments, '\n' + done.stdout, file=sys.stderr)
    self.assertEqual(done.returncode, code, done.stdout)
    return done.stdout

  def submit(self, text, *flags, **options):
    return self.cli('job', 'run', '-', *flags, given=text, **options)

  def jobs(self, region):
    return [one['ID'] for one in self.read(region, '/v1/jobs')]

  def latest(self, region):
    return self.read(region, '/v1/job/web/deployment')

  def await_status(self, region, status, note=''):
    wait(f'{region.name} is {status} {note}', lambda: (
        self.latest(region)['Status'] == status and
        note in self.latest(region)['StatusDescription']))

  def live(self, region):
    """Returns the job version of each allocation that should run."""
    return [one['JobVersion']
            for one in self.read(region, '/v1/job/web/allocations')
            if one['DesiredStatus'] == 'run' and
            one['ClientStatus'] in ('pending', 'running')]

  def test_job_goes_to_its_region(self):
    constraint = 'constraint {\nattribute = "${node.region}"\nvalue = "west"\n}'
    service = 'service {\nname = "s-${NOMAD_REGION}"\nprovider = "nomad"\n}'
    text = job('web', f'update {{ {QUICK.strip()} }}\n{service}' +
               task('exec sleep 600'), f'region = "west"\n{constraint}')
    self.assertIn('--region west', self.cli('job', 'plan', '-', given=text,
                                            code=1))
    self.assertIn('is healthy', self.submit(text, '--region', 'east'))
    self.assertEqual(self.read(self.west, '/v1/job/web')['Region'], 'west')
    self.assertEqual(len(self.read(self.west, '/v1/service/s-west')), 1)
    self.assertIn('No path to region',
                  self.submit(text.replace('"west"', '"north"'), code=1))
    self.assertEqual(self.jobs(self.east), [])

    def put(name, query='', request=None, region=None):
      body = cases.job(name, ':') | {'Region': request}
      body['Job']['Region'] = region
      return self.east.node.ask(self.token, 'PUT', '/v1/jobs' + query, body)

    self.assertIn('No path to region', str(put('x', region='north').body))
    put('by-job', region='west')
    put('by-request', request='west', region='east')
    put('by-query', '?region=east', 'west', 'west')
    put('global', region='global')
    self.assertEqual(self.jobs(self.west), ['by-job', 'by-request', 'web'])
    self.assertEqual(self.jobs(self.east), ['by-query', 'global'])
    self.assertEqual(self.read(self.east, '/v1/job/global')['Region'], 'east')

  def test_a_region_can_be_named_global(self):
    def submit(name, region='region = "global"', code=0):
      return self.submit(job(name, task(':'), region), '--detach', code=code)
    submit('before')
    third = self.region('global', authoritative_region='east')
    self.join(third, self.east)
    wait('the region', lambda: self.east.statuses().get('global') == 'alive')
    wait('the copy of the token', lambda: third.node.ask(
        self.token, 'GET', '/v1/acl/token/self').status == 200)
    submit('named')
    submit('unnamed', region='')
    self.assertEqual(self.jobs(third), ['named'])
    third.node.kill()
    wait('the outage', lambda: self.east.statuses()['global'] != 'alive')
    self.assertIn('No path to region', submit('during', code=1))
    self.assertEqual(self.jobs(self.east), ['before', 'unnamed'])

  def test_regions_deploy_in_turn(self):
    plan = self.cli('job', 'plan', '-', given=spread(1), code=1)
    self.assertIn('Region east:', plan)
    self.assertNotIn('--region', plan)
    self.submit(spread(1))
    self.assertEqual((self.live(self.west), self.live(self.east)),
                     ([0], [0, 0]))
    self.assertIn('1 west west w', self.cli('job', 'logs', 'web',
                                            '--region', 'west'))
    self.assertIn('(unchanged)', self.submit(spread(1)))

    # The canary in west keeps east waiting, even across a restart.
    self.submit(spread(2, update='canary = 1'))
    self.await_status(self.east, 'pending', 'its turn comes after west')
    self.west.node.stop()
    self.await_status(self.east, 'pending', 'no response from region west')
    self.assertIn('no response from region west',
                  self.cli('job', 'status', 'web'))
    self.assertIn('region west', self.submit(spread(3), '--detach', code=1))
    self.assertEqual(self.live(self.east), [0, 0])
    self.west.node.start()
    self.await_status(self.east, 'pending', 'its turn comes after west')
    self.cli('job', 'promote', 'web', '--region', 'west')
    wait('the canary of east', lambda: self.latest(
        self.east)['TaskGroups']['g']['HealthyAllocs'])
    self.assertEqual(self.latest(self.west)['Status'], 'blocked')
    self.cli('job', 'promote', 'web')
    for region in (self.west, self.east):
      self.await_status(region, 'successful')

    self.assertIn('no multiregion block',
                  self.submit(job('web', task(':')), code=1))
    self.assertIn('east is no longer listed', self.submit(spread(2, ['west'])))
    self.assertEqual(self.live(self.east), [])

  def test_failures_follow_the_strategy(self):
    self.submit(spread(1))
    self.submit(spread(2, broken='west'), code=1)
    self.assertEqual(self.latest(self.east)['Status'], 'failed')
    self.assertEqual(self.live(self.east), [0, 0])

    self.submit(spread(3, broken='east'), code=1)
    self.await_status(self.west, 'blocked', 'did not succeed in region east')
    self.cli('deployment', 'status', self.latest(self.west)['ID'],
             '--region', 'west')
    self.assertIn('is successful', self.cli(
        'deployment', 'unblock', self.latest(self.west)['ID'],
        '--region', 'west'))

    self.submit(spread(4, strategy='max_parallel = 1\non_failure = "fail_all"',
                       update='auto_revert = true', broken='east'), code=1)
    wait('both regions revert', lambda: all(
        self.live(region) and set(self.live(region)) == {4}
        for region in (self.west, self.east)))
    self.cli('job', 'stop', 'web', '--global', '--purge')
    self.assertEqual(self.jobs(self.west) + self.jobs(self.east), [])

  def test_each_region_checks_the_submitter(self):
    self.assertIn('global token', self.jaco_in(
        self.east, 'job', 'run', '-', given=spread(1), code=1))
    self.assertIn('global token', self.submit(
        spread(1), '--detach', token=self.east.token, code=1))
    self.assertIn('no region: region west: raw_exec', self.submit(
        spread(1), token=self.global_token('ci', '--role', 'jobs'), code=1))
    self.assertIn('region north: No path to region', self.submit(
        spread(1, ['east', 'west', 'north']), '--detach', code=1))
    self.assertIn('region west: job "web" is in nonexistent node pool',
                  self.submit(spread(1).replace(
                      'count = 1', 'count = 1\nnode_pool = "gpu"'), code=1))
    self.assertEqual(self.jobs(self.east), [])
    self.assertEqual(self.jobs(self.west), [])

    # Jobs without deployments start everywhere at once.
    self.submit(spread(1, more='type = "batch"\nparameterized {}'))
    self.cli('job', 'dispatch', 'web', '--region', 'west', '--detach')
    self.assertEqual((len(self.jobs(self.west)), self.jobs(self.east)),
                     (2, ['web']))
    self.assertIn('--global', self.cli('job', 'stop', 'web'))
    self.assertFalse(self.read(self.west, '/v1/job/web')['Stop'])
    self.cli('job', 'start', 'web')
    self.assertEqual(self.read(self.west, '/v1/job/web')['Version'], 0)
    self.jaco_in(self.east, 'job', 'stop', 'web', '--global', code=1)
    self.assertFalse(self.read(self.west, '/v1/job/web')['Stop'])
    self.jaco_in(self.west, 'token', 'revoke', 'root')
    self.assertIn('revoked', self.cli('job', 'stop', 'web', '--global', code=1))


class AddedSettingTest(RegionsTest):

  @staticmethod
  def old(name, version=1, more=''):
    return job(name, f'update {{ {QUICK.strip()} }}' + task(
        'echo "$NOMAD_REGION $NOMAD_TOKEN"; exec sleep 600',
        f'identity {{ env = true }}\nenv {{ VERSION = "{version}" }}'), more)

  def facts_of(self, name):
    """Returns the task's NOMAD_REGION and the region in its subject."""
    wait('the log', lambda: self.log_of(name))
    region, token = self.log_of(name)[-1].split()
    claims = json.loads(base64.urlsafe_b64decode(token.split('.')[1] + '=='))
    return region, claims['sub'].split(':')[0]

  def test_stored_jobs_keep_running(self):
    self.begin()
    self.assertIn('setting `region`', self.run_job(spread(1), code=1))
    self.run_job(self.old('plain'))
    self.run_job(self.old('named', more='region = "eu"'))
    before = {one['ID'] for one in self.get('/v1/allocations')}
    self.node.stop()
    self.node.configure(region='east')
    self.node.start()
    self.assertIn('(unchanged)', self.run_job(self.old('plain')))
    self.assertIn('(unchanged)',
                  self.run_job(self.old('named', more='region = "east"')))
    self.assertIn('No path to region', self.run_job(
        self.old('named', more='region = "eu"'), code=1))
    self.assertEqual({one['ID'] for one in self.get('/v1/allocations')}, before)
    self.assertEqual(self.facts_of('named'), ('eu', 'global'))
    self.jaco('job', 'scale', 'named', '2')
    self.jaco('job', 'revert', 'named', '0')
    self.jaco('job', 'stop', 'named')

    self.run_job(self.old('plain', 2))
    self.assertEqual(self.facts_of('plain'), ('east', 'global'))
    self.jaco('job', 'stop', 'plain')
    self.run_job(self.old('plain', 2))
    self.assertEqual(self.facts_of('plain'), ('east', 'east'))


if __name__ == '__main__':
  main()
