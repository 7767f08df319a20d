#!/usr/bin/env python3
"""Tests the errors of the commands that use SSH, with a scripted `ssh`.

    e2e_ssh_test.py JACOD JACO

tools/containers/check_ssh.py tests these commands on real hosts.
"""

import hashlib
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from harness.cases import JACO
from harness.main import main

# Records each call, and prints the response for the script's first comment.
SSH = '''
import json, os, sys
work = os.path.dirname(sys.argv[0])
host = sys.argv[sys.argv.index('--') + 1]
if '-G' in sys.argv or '-O' in sys.argv:
  print({'far': 'proxyjump near', 'slow': 'connecttimeout 99'}.get(
      host, 'connecttimeout none\\nproxyusefdpass no'))
  sys.exit(0)
script = sys.stdin.buffer.read().decode('latin-1')
action = script.splitlines()[2].removeprefix('# ')
with open(work + '/calls', 'a') as log:
  print(json.dumps([action, sys.argv[1:], script]), file=log)
responses = json.load(open(work + '/hosts.json')).get(host)
if responses is None:
  sys.exit('ssh: connect to host: No route to host')
print('Welcome!\\njaco: output follows\\n' + responses.get(action, ''))
sys.exit(0 if action in responses else 'E: scripted \\x1b[31mfailure')
'''
PACKAGE = b'!<arch>\ndebian-binary'
READS = {'log in', 'examine the host', 'read the package'}


def debian(name, facts='', login='sudo', package=''):
  return {'log in': login,
          'examine the host': 'system=debian 13\nsystemd=yes\n'
                              f'architecture=amd64\nname={name}\n{facts}',
          'read the package': 'name=jaco\nversion=1\narchitecture=amd64\n' +
                              package}


def server(name, overview, package=''):
  """Returns a healthy member of a cluster whose leader is another server."""
  status = 'status=' + json.dumps({
      'lifecycle': 'member', 'cluster_id': 'c1', 'leader': 'z',
      'node_name': name, 'nodes': [{'hostname': name, 'status': 'ready'}]})
  return debian(name, status, package=package) | {
      'install jaco': '',
      'check its health': f'{status}\nagent=inactive\nprocesses=1 0\n'
                          f'autopilot={{"Healthy":true}}\noverview={overview}'}


def node(name, node_id):
  """Returns a node without a server."""
  return debian(name, f'node_id={node_id}') | {
      'install jaco': '',
      'check its health': 'version=1\nagent=active\nprocesses=0 1\n'
                          f'node_id={node_id}'}


def observer(name):
  """Returns a server that knows the node n1."""
  nodes = [{'ID': 'n1', 'Name': 'worker', 'Status': 'ready', 'Version': '1',
            'ModifyIndex': 7}]
  return server(name, '{}\nnodes=' + json.dumps(nodes))


class SshTest(unittest.TestCase):

  def setUp(self):
    directory = tempfile.TemporaryDirectory()
    self.addCleanup(directory.cleanup)
    self.work = Path(directory.name)
    (self.work / 'ssh').write_text(f'#!{sys.executable} -S\n{SSH}')
    (self.work / 'ssh').chmod(0o755)
    (self.work / 'calls').touch()
    (self.work / 'jaco.deb').write_bytes(PACKAGE)

  def fails(self, hosts, *arguments):
    (self.work / 'hosts.json').write_text(json.dumps(hosts))
    done = subprocess.run(
        [JACO, *arguments], cwd=self.work, text=True, capture_output=True,
        env={'PATH': str(self.work), 'HOME': str(self.work)}, timeout=60)
    self.assertEqual((done.returncode, done.stdout), (1, ''), done.stderr)
    return done.stderr

  def init(self, hosts, *more):
    return self.fails(hosts, 'cluster', 'init', '--package=jaco.deb', *hosts,
                      *more)

  def calls(self):
    return [json.loads(line)
            for line in (self.work / 'calls').read_text().splitlines()]

  def test_every_unsuitable_host_is_named_and_none_is_changed(self):
    member = '{"lifecycle":"member","cluster_id":"c1","cluster_name":"prod"}'
    errors = self.init({
        'good': debian('a'),
        'guest@b': debian('b', login='sudo: a password is required'),
        'arm': debian('c', 'architecture=arm64'),
        'member': debian('d', f'status={member}'),
        'fedora': debian('e', 'system=fedora 42'),
        'box': debian('f', 'systemd='),
        'twin': debian('a'),
        'newer': debian('g', package='older=yes\ninstalled_version=2'),
    }, 'gone')
    for text in ('guest@b: this user cannot use sudo without a password',
                 "arm: the host's architecture is arm64, but jaco.deb is for "
                 'amd64',
                 'member: the host belongs to another cluster, "prod"',
                 'fedora: the system is fedora 42',
                 'box: the host does not run systemd',
                 'twin: good is also called "a"',
                 'newer: the host has jaco 2, which is newer',
                 'gone: cannot connect with ssh', 'No route to host',
                 'No host was changed.'):
      self.assertIn(text, errors)
    self.assertEqual({call[0] for call in self.calls()}, READS)
    self.assertFalse((self.work / '.config').exists())

  def test_a_destination_that_is_no_name_never_reaches_ssh(self):
    for text in 'a@-v', 'a@b c', 'a@$(hostname)', "a@b'":
      self.assertIn('is not an SSH destination',
                    self.init({'good': debian('a')}, text))
    self.assertEqual(self.calls(), [])

  def test_the_remote_command_is_fixed_and_values_are_quoted(self):
    host = debian('a') | {'install jaco': '', 'start jacod': ''}
    errors = self.init({'admin@a': host}, '--name', 'demo')
    self.assertIn('admin@a: cannot create the cluster\n'
                  '  E: scripted \\x1b[31mfailure\nRepeat the command', errors)
    calls = self.calls()
    self.assertEqual(
        {tuple(arguments[-3:]) for _, arguments, _ in calls[1:]},
        {('--', 'admin@a', 'sudo -n ' + calls[0][1][-1])})
    self.assertNotRegex(str([call[1] for call in calls]), 'demo|Host|Batch')
    self.assertIn("\nname='demo'\n", calls[-1][2])
    self.assertIn('is unfinished', self.fails({}, '--context=demo', 'status'))

  def test_a_host_advertises_an_address_that_another_can_reach(self):
    def host(name, reachable):
      return debian(name, 'addresses=10.0.2.15 192.0.2.1') | {
          'install jaco': '', "try the other host's ports": reachable,
          'start jacod': 'overview={"api_address":"10.0.2.15:7000"}'}

    errors = self.init({'a': host('a', 'reachable='),
                        'b': host('b', 'reachable= 192.0.2.1')})
    self.assertIn('a: advertising 192.0.2.1, because b cannot reach', errors)
    self.assertIn('a cannot reach TCP ports 7000 and 7001 of b', errors)
    self.assertEqual(
        ["advertise='192.0.2.1'" in call[2] for call in self.calls()
         if call[0] in ('start jacod', 'create the cluster')],
        [False, True, False])

  def test_the_timeout_yields_to_the_configuration(self):
    self.init({'plain': None, 'far': None, 'slow': None})
    self.assertEqual([call[1][-2] for call in self.calls()
                      if '-oConnectTimeout=20' in call[1]], ['plain'])

  def test_the_package_must_match_its_checksum(self):
    hosts = {'a': debian('a')}
    sums = self.work / 'SHA256SUMS'
    sums.write_text(f'{"0" * 64}  jaco.deb\r\n', encoding='utf-16')
    self.assertIn('does not match its entry in SHA256SUMS', self.init(hosts))
    self.assertIn('pass --package FILE',
                  self.fails(hosts, 'cluster', 'init', 'a'))
    self.assertLessEqual({call[0] for call in self.calls()}, READS)
    sums.write_text(f'{hashlib.sha256(PACKAGE).hexdigest()} *./jaco.deb\n')
    self.assertIn('cannot install jaco', self.init(hosts))

  def upgrade(self, hosts):
    """Returns the errors, and the hosts on which jaco was installed."""
    errors = self.fails(hosts, 'cluster', 'upgrade', '--package=jaco.deb',
                        '--timeout=1', *hosts)
    return errors, [call[1][-2] for call in self.calls()
                    if call[0] == 'install jaco']

  def test_a_repeated_upgrade_stops_at_the_damage_of_the_first(self):
    broken = json.dumps({'problems': [
        {'severity': 'broken', 'job': 'shop', 'what': 'shop is down'}]})
    errors, installed = self.upgrade({
        'b': server('b', broken), 'a': server('a', broken, 'running=yes')})
    self.assertIn('shop is down\nThe upgrade has stopped at a.', errors)
    self.assertEqual(installed, [])

  def test_an_upgrade_stops_if_it_cannot_see_the_problems(self):
    errors, installed = self.upgrade({'a': server('a', ''),
                                      'b': server('b', '')})
    self.assertIn('its overview of the cluster cannot be read', errors)
    self.assertEqual(installed, ['a'])

  def test_a_node_without_a_server_must_belong_to_the_cluster(self):
    errors, installed = self.upgrade({'w': node('worker', 'n2'),
                                      'a': observer('a')})
    self.assertIn('w: a does not list this node, which may belong to another '
                  'cluster\nNo host was changed.', errors)
    self.assertEqual(installed, [])
    errors, installed = self.upgrade({'w': node('worker', 'n1')})
    self.assertIn('name a server too', errors)
    self.assertEqual(installed, [])

  def test_a_node_comes_after_the_servers_and_must_register_again(self):
    errors, installed = self.upgrade({'w': node('worker', 'n1'),
                                      'a': observer('a')})
    self.assertIn('worker: after 11s, its agent has not registered since',
                  errors)
    self.assertEqual(installed, ['a', 'w'])

  def test_a_privileged_context_is_renewed_as_one(self):
    hosts = {'a': server('a', '{}') | {'read the CA certificate': 'PEM'}}
    for flags in (['--allow-privileged'], []):
      self.fails(hosts, 'context', 'add', 'prod', 'a', *flags)
    scripts = [script for action, _, script in self.calls()
               if action == 'issue a token']
    self.assertEqual(
        [script.count("flag='--allow-privileged'") for script in scripts],
        [1, 1])

  def test_what_is_missing_on_this_machine_is_named(self):
    for command in ('node', 'add', 'a'), ('cluster', 'upgrade'):
      self.assertIn('no context is in use', self.fails({}, *command))
    (self.work / 'ssh').unlink()
    self.assertIn('ssh is not installed', self.init({'a': {}}))


if __name__ == '__main__':
  main()
