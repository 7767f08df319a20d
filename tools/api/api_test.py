#!/usr/bin/python3
"""Tests the API description against the route table and real servers.

    api_test.py JACOD JACO
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import jsonschema

ROOT = pathlib.Path.cwd()
sys.path += [str(ROOT / 'tools/api'), str(ROOT / 'tools')]

# pylint: disable=wrong-import-position
import generate  # noqa: E402
import pages  # noqa: E402
from harness.main import main  # noqa: E402
from harness.probe import TASK_USER  # noqa: E402
from harness.server import Host  # noqa: E402
from harness.wait import wait  # noqa: E402

JACOD, JACO = (os.path.abspath(path) for path in sys.argv[1:3])
MANUAL = ROOT / 'docs/manual/reference/api'
DESCRIPTION = json.loads((MANUAL / 'openapi.json').read_text())
# curl's exit code when an example stops a stream with --max-time.
TIMED_OUT = 28


class DescriptionTest(unittest.TestCase):

  def test_it_has_every_route_and_no_other(self):
    described = {(method.upper(), path): operation['x-who']
                 for path, methods in DESCRIPTION['paths'].items()
                 for method, operation in methods.items()}
    routes = generate.read_routes(ROOT)
    self.assertEqual(described, {key: one.who for key, one in routes.items()})

  def test_the_files_are_those_of_their_sources(self):
    for path, text in generate.generated(ROOT).items():
      self.assertTrue(path.read_text() == text,
                      f'{path.name}: run tools/rewrite-golden')

  def test_references_and_names(self):
    for kind, name in re.findall(r'#/components/(\w+)/([\w-]+)',
                                 json.dumps(DESCRIPTION)):
      self.assertIn(name, DESCRIPTION['components'][kind])
    names = [operation['operationId']
             for methods in DESCRIPTION['paths'].values()
             for operation in methods.values()]
    self.assertEqual(len(names), len(set(names)))


class ExamplesTest(unittest.TestCase):
  """Runs the examples exactly as the pages show them."""

  def setUp(self):
    self.server = self.host('node-1', agent_task_user=TASK_USER)
    folder = tempfile.TemporaryDirectory()
    self.addCleanup(folder.cleanup)
    self.folder = pathlib.Path(folder.name)

  def host(self, name, **settings):
    host = Host(JACOD, JACO, node_name=name, **settings)
    self.addCleanup(host.close)
    return host

  def found(self):
    self.server.start()
    self.server.init()
    issued = self.server.command('token', 'issue', '--name', 'manual',
                                 '--allow-privileged', '-o', 'json')
    setup = re.search(r'^\(umask.*\n.*', (MANUAL / 'paths.md').read_text(),
                      re.M)
    self.shell(setup[0], JACO_TOKEN=json.loads(issued)['token'],
               JACO_CA_CERT=self.server.data + '/node/ca.crt')

  def shell(self, line, **variables):
    return subprocess.run(['bash', '-c', line], cwd=self.folder, timeout=100,
                          capture_output=True, env={**os.environ, **variables})

  def get(self, target):
    return self.server.call('GET', target)[1]

  def first(self, target, wanted=lambda one: True):
    wait(target, lambda: any(map(wanted, self.get(target))))
    return next(filter(wanted, self.get(target)))

  def peer(self, name):
    """Returns the member `name`, joining a new server if necessary."""
    def find():
      return [one for one in self.get('/v1/operator/raft/configuration')[
          'Servers'] if one['Node'] == name + '.global']
    if not find():
      host = self.host(name)
      host.start()
      host.join(self.server)
      wait(name, find)
    return find()[0]

  def variables_of(self, line):
    finders = {
        'API': lambda: 'https://' + self.server.api,
        'PEER': lambda: self.server.api,
        'JOIN_TOKEN': self.server.new_join_token,
        'VOTER_ID': lambda: self.peer('node-1')['ID'],
        'PEER_ID': lambda: self.peer('node-2')['ID'],
        'ACCESSOR': lambda: self.first(
            '/v1/acl/tokens',
            lambda one: one['Name'] == 'reader')['AccessorID'],
        'ROLE': lambda: self.first('/v1/acl/roles')['ID'],
        'ONE_TIME': lambda: self.server.call('PUT', '/v1/acl/token/onetime')[1][
            'OneTimeToken']['OneTimeSecretID'],
        'EVALUATION': lambda: self.first('/v1/evaluations')['ID'],
        'DEPLOYMENT': lambda: self.first('/v1/deployments')['ID'],
        'PERIODIC_JOB': lambda: self.first('/v1/jobs?prefix=report/')['ID'],
        'VOLUME': lambda: self.first('/v1/volumes')['ID'],
        'OPERATION': lambda: self.first('/v1/volumes/operations')['ID'],
        'HOST': lambda: self.first('/v1/nodes?prefix=')['ID'],
        'ALLOCATION': lambda: self.first(
            '/v1/allocations',
            lambda one: one['ClientStatus'] == 'running')['ID'],
    }
    if 'node-2' in line:
      self.peer('node-2')
    return {name: finders[name]() for name in re.findall(r'\$([A-Z_]+)', line)
            if name in finders}

  def run_example(self, line, operation):
    example = operation['x-example']
    target = self.server
    if example['new']:
      target = self.host('node-2')
      target.start()
    variables = dict(self.variables_of(line), JACO_SOCKET=target.socket)
    line = line.replace('curl ', r"curl -sS -w '%{stderr}\n%{http_code}' ", 1)
    done = None

    # retire-ca and autopilot/health fail until the other servers have caught
    # up, so retry them.
    def is_answered():
      nonlocal done
      done = self.shell(line, **variables)
      return not (re.search('retire-ca|autopilot/health', line) and
                  done.stderr.endswith((b'409', b'429')))
    wait(line, is_answered)
    self.assertIn(done.returncode, (0, TIMED_OUT), done.stderr)
    self.assertEqual(int(done.stderr.split()[-1]), example['status'],
                     done.stdout)
    self.check(operation['responses'].get(str(example['status']), {}),
               done.stdout)
    if sent := re.search(r" -d '([^$']*)' ", line):
      self.check(operation['requestBody'], sent[1])

  def check(self, holder, text):
    if content := holder.get('content', {}).get('application/json'):
      jsonschema.validate(json.loads(text), {
          **content['schema'], 'components': DESCRIPTION['components']})

  def run_page(self, tag):
    self.found()
    lines = re.findall(r'^(?:curl|echo) .*',
                       (MANUAL / f'paths-{tag}.md').read_text(), re.M)
    while lines[0].startswith('echo'):
      self.assertEqual(self.shell(lines.pop(0)).returncode, 0)
    examples = pages.examples_of(DESCRIPTION, tag)
    self.assertEqual(len(lines), len(examples))
    for line, (method, path, operation) in zip(lines, examples):
      with self.subTest(f'{method} {path}'):
        self.run_example(line, operation)

  def test_cluster(self):
    self.run_page('cluster')

  def test_access(self):
    self.run_page('access')

  def test_data(self):
    self.run_page('data')

  def test_jobs(self):
    self.server.has_agent = True
    self.run_page('jobs')

  def test_other(self):
    self.run_page('other')

  def test_the_manual_has_every_metric(self):
    self.found()
    page = (MANUAL.parent / 'metrics.md').read_text()
    scrape = self.shell(f'curl -K jaco.curl https://{self.server.api}/metrics')
    metrics = re.findall(r'^# HELP ((?:jaco|nomad|process)_\w+) (.*)',
                         scrape.stdout.decode(), re.M)
    self.assertTrue(metrics)
    for name, text in metrics:
      # The page describes this one in prose, as it shares its definition.
      if name != 'jaco_raft_leader_changes_total':
        self.assertTrue(f'| `{name}` | {text} |' in page,
                        f'{name}: run tools/rewrite-golden')

  def test_each_page_is_run(self):
    for tag in DESCRIPTION['tags']:
      self.assertTrue(hasattr(self, 'test_' + tag['name']))


if __name__ == '__main__':
  main()
