#!/usr/bin/env python3
"""Tests jaco-etcd as a replacement in scripts that start etcd.

    e2e_jaco_etcd_test.py JACOD JACO JACO_ETCD
"""

import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Dict, List

from harness.etcd import SECONDS_MAX, Client, Member, encode
from harness.main import main
from harness.wait import wait

JACO_ETCD = os.path.abspath(sys.argv[3])


@unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
class JacoEtcdTest(unittest.TestCase):

  def setUp(self) -> None:
    self.root = tempfile.mkdtemp(prefix='jaco-etcd-', dir='/tmp')
    self.addCleanup(shutil.rmtree, self.root)

  def member(self, name: str) -> Member:
    member = Member(JACO_ETCD, name, self.root)
    # Print the log, which Bazel shows if the test fails.
    self.addCleanup(lambda: print(member.process and member.log()))
    return member

  def test_one_server(self) -> None:
    member = self.member('default')
    self.addCleanup(lambda: member.stop(signal.SIGKILL))
    member.start()
    member.wait_until_published()
    client = Client(member.client_port)
    client.do('put', 'k', 'v')
    self.assertEqual(member.stop(), 0)
    member.start()
    wait('it serves again', client.works)
    self.assertEqual(client.get('k'), 'v')

  def start_three(self, first_port: int = 0) -> List[Member]:
    members = [self.member(name) for name in ('a', 'b', 'c')]
    for i, member in enumerate(members if first_port else []):
      member.client_port = first_port + 2 * i
      member.peer_port = member.client_port + 1
    self.peers = ','.join('%s=http://127.0.0.1:%d' % (m.name, m.peer_port)
                          for m in members)
    for member in members:
      self.addCleanup(member.stop, signal.SIGKILL)
      member.start('--initial-cluster=' + self.peers)
    return members

  def test_servers_of_one_host_have_their_ports_in_a_row(self) -> None:
    for member in self.start_three(first_port=9379):
      member.wait_until_published()

  def test_three_servers_outlast_their_leader(self) -> None:
    members = self.start_three()
    for member in members:
      member.wait_until_published()
    client = Client(*(m.client_port for m in members))
    client.do('put', 'k', 'v')
    leader, = (m for m in members if self.leads(m))
    leader.stop(signal.SIGKILL)
    rest = Client(*(m.client_port for m in members if m is not leader))
    wait('another leads', rest.works)
    self.assertEqual(rest.get('k'), 'v')
    leader.start('--initial-cluster=' + self.peers)
    back = Client(leader.client_port)
    wait('it is back', back.works)
    self.assertEqual(back.get('k'), 'v')

  def test_a_lagging_member_receives_table_files(self) -> None:
    behind, *others = self.start_three()
    wait('it serves', Client(behind.client_port).works)
    behind.stop()
    client = Client(*(m.client_port for m in others))
    wait('the others serve', client.works)
    value = 'v' * 1_000_000
    for number in range(60):
      client.do('--command-timeout=30s', 'put', f'k{number}', text=value)
    # The flush lets the members compact their logs.
    client.do('--command-timeout=30s', 'defrag')
    behind.start('--initial-cluster=' + self.peers)
    back = Client(behind.client_port)
    wait('it has caught up', back.works)
    self.assertTrue(back.get('k0') == back.get('k59') == value)
    self.assertIn('the snapshot consists of table files', behind.log())
    self.assertIn('received the key store snapshot', behind.log())

  def test_a_watch_needs_a_login_after_a_restart(self) -> None:
    members = self.start_three()
    client = Client(members[0].client_port)
    wait('it serves', client.works)
    client.do('user', 'add', 'root:password')
    client.do('user', 'grant-role', 'root', 'root')
    client.do('auth', 'enable')
    for member in members:
      member.stop(signal.SIGKILL)
    members[0].start('--initial-cluster=' + self.peers)
    wait('it listens',
         lambda: client.run('endpoint', 'status').returncode == 0)
    with subprocess.Popen(
        ['curl', '-sSN', '--max-time', '60', client.urls[0] + '/v3/watch', '-d',
         json.dumps({'create_request': {'key': encode('does-it-work')}})],
        stdout=subprocess.PIPE, text=True) as watch:
      time.sleep(0.5)
      members[1].start('--initial-cluster=' + self.peers)
      assert watch.stdout is not None
      first = watch.stdout.readline()
      watch.kill()
    self.assertIn('user name is empty', first)

  def listed(self, client: Client) -> Dict[str, dict]:
    """Returns the members by name."""
    answer = json.loads(client.do('member', 'list', '--write-out=json'))
    return {each.get('name', ''): each for each in answer['members']}

  def test_all_vote_before_the_first_write(self) -> None:
    members = self.start_three()
    client = Client(members[0].client_port)
    wait('the first write', client.works)
    listed = self.listed(client)
    self.assertEqual(sorted(listed), ['a', 'b', 'c'])
    self.assertFalse([each for each in listed.values()
                      if each.get('isLearner')])

  def test_servers_say_where_they_are(self) -> None:
    members = self.start_three()
    client = Client(members[0].client_port)
    wait('it serves', client.works)
    urls = {
        member.name: ['http://127.0.0.1:%d' % port
                      for port in (member.client_port, member.peer_port)]
        for member in members
    }
    wait('all have said so', lambda: urls == {
        name: each['clientURLs'] + each['peerURLs']
        for name, each in self.listed(client).items()})
    done = client.run('endpoint', 'health', '--cluster')
    health = done.stdout + done.stderr
    self.assertEqual(health.count('is healthy'), 3, health)

  def test_a_server_is_added(self) -> None:
    members = self.start_three()
    client = Client(members[0].client_port)
    wait('it serves', client.works)
    client.do('put', 'k', 'v')
    added = self.member('d')
    self.addCleanup(added.stop, signal.SIGKILL)
    # The output contains the environment variables for the new server.
    settings = client.do('member', 'add', 'd',
                         '--peer-urls=http://127.0.0.1:%d' % added.peer_port)
    variables = dict(line.replace('"', '').split('=', 1)
                     for line in settings.splitlines() if '=' in line)
    self.assertIn('d=http://127.0.0.1:%d' % added.peer_port,
                  variables['ETCD_INITIAL_CLUSTER'])
    added.start('--initial-cluster=' + variables['ETCD_INITIAL_CLUSTER'],
                '--initial-cluster-state=existing')
    wait('it has joined', lambda: Client(added.client_port).works())
    self.assertEqual(Client(added.client_port).get('k'), 'v')
    wait('it is the member that was added',
         lambda: sorted(self.listed(client)) == ['a', 'b', 'c', 'd'])

  def test_one_goes_on_without_the_others(self) -> None:
    members = self.start_three()
    client = Client(members[0].client_port)
    wait('it serves', client.works)
    client.do('put', 'k', 'v')
    for member in members:
      member.stop(signal.SIGKILL)
    members[0].start('--initial-cluster=' + self.peers, '--force-new-cluster')
    wait('it serves alone', client.works)
    self.assertEqual(client.get('k'), 'v')
    self.assertEqual(list(self.listed(client)), ['a'])

  def test_a_file_has_the_flags(self) -> None:
    member = self.member('unused')
    path = os.path.join(self.root, 'etcd.yaml')
    with open(path, 'w', encoding='utf-8') as file:
      for key, value in (
          ('name', 'of-the-file'), ('data-dir', os.path.join(self.root, 'd')),
          ('listen-client-urls', 'http://127.0.0.1:%d' % member.client_port),
          ('listen-peer-urls', 'http://127.0.0.1:%d' % member.peer_port)):
        file.write('%s: %s\n' % (key, value))
    self.addCleanup(member.stop, signal.SIGKILL)
    member.start('--config-file=' + path)
    client = Client(member.client_port)
    wait('it serves', client.works)
    self.assertEqual(list(self.listed(client)), ['of-the-file'])

  def leads(self, member: Member) -> bool:
    status, = json.loads(Client(member.client_port).do(
        'endpoint', 'status', '--write-out=json'))
    return status['Status']['leader'] == status['Status']['header']['member_id']

  def test_a_full_store_takes_writes_again_after_tidying_up(self) -> None:
    member = self.member('full')
    self.addCleanup(member.stop, signal.SIGKILL)
    member.start('--quota-backend-bytes=8000000')
    member.wait_until_published()
    client = Client(member.client_port)
    value = 'v' * 1000000
    taken = 0
    while client.run('put', 'k%d' % taken, text=value).returncode == 0:
      taken += 1
      self.assertLess(taken, 20)
    self.assertGreater(taken, 3)
    refused = client.run('put', 'small', 'v')
    self.assertIn('mvcc: database space exceeded', refused.stderr)
    self.assertIn('alarm:NOSPACE', client.do('alarm', 'list'))
    self.assertEqual(client.do('del', 'k', '--prefix').strip(), str(taken))
    client.do('compact', str(self.revision(member)))
    client.do('defrag')
    self.assertIn('alarm:NOSPACE', client.do('alarm', 'disarm'))
    self.assertEqual(client.do('alarm', 'list').strip(), '')
    client.do('put', 'small', 'v')

  def test_old_history_ends_by_itself(self) -> None:
    member = self.member('brief')
    self.addCleanup(member.stop, signal.SIGKILL)
    member.start('--auto-compaction-retention=5s')
    member.wait_until_published()
    client = Client(member.client_port)
    client.do('put', 'k', 'old')
    old = self.revision(member)
    client.do('put', 'k', 'new')
    written = time.monotonic()
    read_old = ('get', 'k', '--print-value-only', '--rev=%d' % old)
    self.assertEqual(client.do(*read_old).strip(), 'old')
    wait('it has ended', lambda: 'has been compacted' in client.run(
        *read_old).stderr)
    self.assertGreaterEqual(time.monotonic() - written, 5)
    self.assertEqual(client.get('k'), 'new')

  def revision(self, member: Member) -> int:
    status, = json.loads(Client(member.client_port).do(
        'endpoint', 'status', '--write-out=json'))
    return status['Status']['header']['revision']

  def test_the_directory_of_an_etcd_is_left_alone(self) -> None:
    directory = os.path.join(self.root, 'etcd')
    os.makedirs(os.path.join(directory, 'member', 'wal'))
    done = subprocess.run([JACO_ETCD, '--data-dir', directory],
                          capture_output=True, text=True, check=False,
                          timeout=SECONDS_MAX)
    self.assertEqual(done.returncode, 1)
    self.assertIn('jaco kv import', done.stderr)
    self.assertEqual(os.listdir(directory), ['member'])

  def test_unknown_flags_are_named(self) -> None:
    done = subprocess.run([JACO_ETCD, '--discovery=x'], capture_output=True,
                          text=True, check=False)
    self.assertEqual(done.returncode, 1)
    self.assertIn('--discovery', done.stderr)


@unittest.skipUnless(shutil.which('etcdctl') and shutil.which('openssl'),
                     'etcdctl or openssl is not installed')
class CertificateTest(unittest.TestCase):

  def setUp(self) -> None:
    self.root = tempfile.mkdtemp(prefix='jaco-etcd-', dir='/tmp')
    self.addCleanup(shutil.rmtree, self.root)
    self.openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj',
                 '/CN=authority', '-keyout', 'ca.key', '-out', 'ca.crt')
    with open(self.path('names'), 'w', encoding='utf-8') as file:
      file.write('subjectAltName=IP:127.0.0.1')

  def path(self, name: str) -> str:
    return os.path.join(self.root, name)

  def openssl(self, *arguments: str) -> None:
    subprocess.run(['openssl', *arguments], cwd=self.root, check=True,
                   stderr=subprocess.DEVNULL)

  def issue(self, name: str) -> None:
    self.openssl('req', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=' + name,
                 '-keyout', name + '.key', '-out', name + '.csr')
    self.openssl('x509', '-req', '-in', name + '.csr', '-CA', 'ca.crt',
                 '-CAkey', 'ca.key', '-CAcreateserial', '-extfile', 'names',
                 '-out', name + '.crt')

  def shown(self, port: int) -> str:
    return ssl.get_server_certificate(('127.0.0.1', port))

  def test_certificates_of_both_sides(self) -> None:
    for name in ('server', 'next', 'client'):
      self.issue(name)
    member = Member(JACO_ETCD, 'default', self.root)
    self.addCleanup(member.stop, signal.SIGKILL)
    member.start('--cert-file', self.path('server.crt'),
                 '--key-file', self.path('server.key'), '--client-cert-auth',
                 '--trusted-ca-file', self.path('ca.crt'), scheme='https')
    member.wait_until_published()
    client = Client()
    client.command = ['etcdctl', '--endpoints',
                      'https://127.0.0.1:%d' % member.client_port,
                      '--cacert', self.path('ca.crt')]
    self.assertFalse(client.works())
    client.command += ['--cert', self.path('client.crt'),
                       '--key', self.path('client.key')]
    wait('it serves', client.works)

    for suffix in ('.key', '.crt'):
      os.replace(self.path('next' + suffix), self.path('server' + suffix))
    with open(self.path('server.crt'), encoding='utf-8') as file:
      certificate = file.read()
    wait('it shows the new certificate',
         lambda: self.shown(member.client_port) == certificate)
    self.assertTrue(client.works())


if __name__ == '__main__':
  main()
