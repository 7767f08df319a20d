#!/usr/bin/env python3
"""Tests how `jaco` chooses a cluster and a region.

    e2e_contexts_test.py JACOD JACO
"""

import json
import os
import subprocess
import tempfile
from pathlib import Path

from harness.cases import JACO
from harness.main import main
from harness.regions import RegionsTest
from harness.wait import wait


class ContextsTest(RegionsTest):

  def setUp(self):
    super().setUp()
    directory = tempfile.TemporaryDirectory()
    self.addCleanup(directory.cleanup)
    self.home = Path(directory.name)
    self.file = self.home / 'jaco/contexts.json'

  def cli(self, command, code=0, **variables):
    done = subprocess.run(
        [JACO, *command.split()], text=True, capture_output=True, timeout=60,
        env={'XDG_CONFIG_HOME': str(self.home), **variables})
    self.assertEqual(done.returncode, code, done.stderr)
    return done

  def add(self, name, servers, code=0):
    addresses = ','.join(server.api for server in servers)
    return self.cli(f'context add {name} --server {addresses} --ca-cert '
                    f'{servers[0].data}/node/ca.crt', code,
                    JACO_TOKEN=self.operator)

  def chosen(self, flags='', **variables):
    done = self.cli(f'cluster status -o json {flags}', **variables)
    return json.loads(done.stdout)['node_name']

  def test_flags_and_variables_come_before_the_current_context(self):
    one, = self.form([self.server('one')])
    self.add('one', [one])
    two, = self.form([self.server('two')])
    self.assertIn('choose another name', self.add('one', [two], 1).stderr)
    self.add('two', [two])
    remote = {'JACO_SERVER': two.api, 'JACO_CA_CERT': f'{two.data}/node/ca.crt'}
    self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
    self.assertEqual(self.chosen(), 'one')
    self.assertEqual(self.chosen(JACO_CONTEXT='two'), 'two')
    self.assertEqual(self.chosen(JACO_TOKEN=self.operator), 'one')
    self.assertEqual(self.chosen('--context one', JACO_CONTEXT='two'), 'one')
    self.assertEqual(self.chosen(f'--socket {two.socket}'), 'two')
    self.assertEqual(
        self.chosen(JACO_SOCKET=two.socket, JACO_CONTEXT='one'), 'two')
    self.assertEqual(self.chosen(JACO_TOKEN=self.operator, **remote), 'two')
    self.assertEqual(
        self.chosen('--context one', JACO_TOKEN=self.operator, **remote), 'one')
    for done in (self.cli('token list', 1, **remote),
                 self.cli(f'token list --server {one.api}', 1)):
      self.assertIn('JACO_TOKEN env is required', done.stderr)
    self.assertIn('cannot be combined', self.cli(
        f'token list --context one --server {two.api}', 1).stderr)
    self.assertIn('the contexts are: local, one, two',
                  self.cli('token list --context on', 1).stderr)
    self.assertIn('does not use a context',
                  self.cli('--context one cluster init', 1).stderr)

    written = self.cli('kv put a b')
    self.assertEqual((written.stdout, written.stderr),
                     ('Put a at revision 2\n',
                      f'Using context "one" ({one.api})\n'))
    self.assertEqual(self.cli('kv get a').stderr, '')
    self.assertEqual(self.cli('kv put a b', JACO_SOCKET=one.socket).stderr, '')

    self.cli('context use two')
    self.assertEqual(self.chosen(), 'two')
    for command in 'context list', 'context show', 'context show -o json':
      self.assertIn(two.api, self.cli(command).stdout)
      self.assertNotIn(self.operator, self.cli(command).stdout)
    self.assertIn('now use the Unix socket',
                  self.cli('context remove two').stdout)
    self.assertEqual(
        [(context['name'], context['current']) for context in json.loads(
            self.cli('context list -o json').stdout)], [('one', False)])

  def test_a_bad_file_is_reported_and_kept(self):
    one, = self.form([self.server('one')])
    self.add('one', [one])
    text = self.file.read_text()
    self.file.write_text(text, encoding='utf-16', newline='\r\n')
    self.assertEqual(self.chosen(), 'one')
    self.file.chmod(0o644)
    self.assertIn('chmod', self.cli('token list', 1).stderr)
    self.file.chmod(0o600)
    self.file.write_text(text[:-20])
    for command in 'token list', 'context use local':
      self.assertIn(f'cannot use {self.file}', self.cli(command, 1).stderr)
    self.assertEqual(self.file.read_text(), text[:-20])
    self.assertEqual(self.chosen(JACO_SOCKET=one.socket), 'one')
    self.cli('version')

  def test_an_unreadable_local_ca_leads_to_the_flag(self):
    (self.home / 'node').mkdir()
    (self.home / 'node/ca.crt').touch(0o000)
    as_user = ['setpriv', '--bounding-set=-dac_override,-dac_read_search']
    done = subprocess.run(
        [*(as_user if os.geteuid() == 0 else []), JACO, 'token', 'list',
         '--server=127.0.0.1:1'], text=True, capture_output=True,
        env={'JACO_TOKEN': 't', 'JACO_DATA_DIR': str(self.home)})
    self.assertRegex(done.stderr, r'cannot read .*ca\.crt; pass --ca-cert')
    self.assertNotIn('root', done.stderr)

  def test_a_context_survives_the_removal_and_the_loss_of_a_server(self):
    servers = self.cluster(4)
    self.add('demo', servers)
    servers[1].command('node', 'remove', '--force', 'node-1')
    wait('node-1 learns of its removal', lambda: servers[0].call(
        'GET', '/v1/health')[1]['lifecycle'] == 'removed')
    self.assertEqual(self.chosen(), 'node-2')
    wait('three voters', lambda: servers[1].call(
        'GET', '/v1/operator/autopilot/health')[1].get('FailureTolerance'))
    servers[1].kill()
    wait('a new leader', lambda: servers[2].call(
        'GET', '/v1/cluster/status')[1]['leader'] in ('node-3', 'node-4'))
    self.assertEqual(self.chosen(), 'node-3')
    self.cli('node remove --force node-2')
    self.assertNotIn(servers[1].api, self.cli('context show').stdout)

  def test_nomad_region_applies_only_to_a_cluster_with_regions(self):
    plain, = self.form([self.server('plain')])
    self.cli('kv put a b', JACO_SOCKET=plain.socket, NOMAD_REGION='west')
    east, west = self.region('east'), self.region('west')
    self.federate(east, west)
    shell = {'JACO_SOCKET': east.node.socket, 'JACO_TOKEN': west.token}
    self.assertEqual(self.chosen(NOMAD_REGION='west', **shell), 'west-1')
    self.assertEqual(self.chosen(NOMAD_REGION='global', **shell), 'east-1')
    self.assertEqual(
        self.chosen(NOMAD_REGION='west', JACO_REGION='east', **shell), 'east-1')
    self.assertIn('No path to region', self.cli(
        'job status', 1, NOMAD_REGION='north', **shell).stderr)


if __name__ == '__main__':
  main()
