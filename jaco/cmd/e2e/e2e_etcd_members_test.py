#!/usr/bin/env python3
"""Tests etcd's member procedures and peer certificates on jaco-etcd.

    e2e_etcd_members_test.py JACOD JACO JACO_ETCD
"""

import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from harness.commands import run
from harness.etcd import Client, Member
from harness.main import main
from harness.network import free_port
from harness.wait import wait

JACO_ETCD = os.path.abspath(sys.argv[3])


def openssl(command):
  subprocess.run(['openssl', *command.split()], check=True, capture_output=True)


def issue(name, ca='ca', common_name='peer', hosts='IP:127.0.0.1'):
  signer = f'-CA {ca}.crt -CAkey {ca}.key' if ca else ''
  openssl('req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes '
          f'-subj /CN={common_name} -keyout {name}.key -out {name}.crt '
          f'-addext subjectAltName={hosts} {signer}')


def url_of(member):
  return 'https://127.0.0.1:%d' % member.peer_port


def ctl(member):
  return Client(member.client_port)


def status_of(member):
  return json.loads(ctl(member).do('endpoint', 'status', '-wjson'))[0]['Status']


def id_of(member):
  return '%x' % status_of(member)['header']['member_id']


def is_accepted(member, certificate):
  """Returns whether `certificate` authenticates a server to `member`."""
  context = ssl.create_default_context(cafile='ca.crt')
  # Python 3.13 would want a key usage in this test's CA.
  context.verify_flags &= ~ssl.VERIFY_X509_STRICT
  context.set_alpn_protocols(['jaco-peer/1'])
  if certificate:
    context.load_cert_chain(certificate + '.crt', certificate + '.key')
  try:
    with context.wrap_socket(
        socket.create_connection(('127.0.0.1', member.peer_port), 20),
        server_hostname='127.0.0.1') as connection:
      connection.sendall(b'POST /v1/server/hello HTTP/1.1\r\nHost: a\r\n'
                         b'Content-Length: 0\r\n\r\n')
      # Only an authenticated caller learns that the message is empty.
      return b' 400 ' in connection.recv(20)
  except OSError:
    return False


@unittest.skipUnless(shutil.which('etcdctl') and shutil.which('openssl'),
                     'etcdctl or openssl is not installed')
class MembersTest(unittest.TestCase):

  def setUp(self):
    root = tempfile.mkdtemp(prefix='jaco-etcd-', dir='/tmp')
    self.addCleanup(shutil.rmtree, root)
    self.addCleanup(os.chdir, os.getcwd())
    os.chdir(root)
    issue('ca', ca=None, common_name='ca')
    issue('peer')
    self.members = [Member(JACO_ETCD, name, root) for name in 'abc']
    self.addCleanup(self.stop_all)

  def stop_all(self):
    for member in self.members:
      if member.process:
        member.stop(signal.SIGKILL)
        print(member.log())

  def start(self, member, *flags, certificate='peer'):
    pathlib.Path(member.name + '.log').unlink(missing_ok=True)
    tls = (f'--peer-cert-file={certificate}.crt',
           f'--peer-key-file={certificate}.key',
           '--peer-trusted-ca-file=ca.crt') if certificate else ()
    member.start(*tls, *flags, peer_scheme='https')

  def join(self, member, *flags, **options):
    cluster = ','.join(f'{m.name}={url_of(m)}' for m in self.members)
    self.start(member, '--initial-cluster=' + cluster,
               '--initial-cluster-state=existing', *flags, **options)

  def add(self, via, member, *flags):
    added = ctl(via).do('member', 'add', member.name, '-wjson', *flags,
                        '--peer-urls=' + url_of(member))
    return '%x' % json.loads(added)['member']['ID']

  def test_grow_replace_and_shrink(self):
    a, b, c = self.members
    self.start(a)
    a.wait_until_published()
    ctl(a).do('put', 'k', 'v')
    for member in (b, c):
      added = self.add(a, member, '--learner')
      promote = ('member', 'promote', added)
      self.assertIn('in sync with leader', ctl(a).run(*promote).stderr)
      self.join(member)
      member.wait_until_published()
      self.assertEqual(id_of(member), added)
      self.assertTrue(status_of(member)['isLearner'])
      wait('it is promoted', lambda: ctl(a).run(*promote).returncode == 0)
      self.assertNotIn('true', ctl(a).do('member', 'list'))
      self.assertNotIn('not authenticated', member.log())

    failed = id_of(a)
    a.stop(signal.SIGKILL)
    shutil.rmtree('a')
    wait('two members serve', ctl(b).works)
    ctl(b).do('member', 'remove', failed)
    added = self.add(c, a)
    self.join(a)
    a.wait_until_published()
    self.assertEqual((id_of(a), ctl(a).get('k')), (added, 'v'))

    ctl(c).do('member', 'remove', id_of(c))
    self.assertEqual(c.process.wait(20), 0)
    self.assertIn('permanently removed', c.log())

    a.stop(signal.SIGKILL)
    wait('the metric', lambda: 'etcd_server_has_leader 0' in run(
        'curl', '-s', b.url + '/metrics'))
    b.stop(signal.SIGKILL)
    a.peer_port = free_port()
    self.start(a, '--force-new-cluster')
    wait('it serves alone', ctl(a).works)
    self.assertEqual((id_of(a), ctl(a).get('k')), (added, 'v'))

  def test_which_certificates_are_accepted(self):
    issue('foreign', ca=None)
    issue('other_name', common_name='client')
    issue('elsewhere', hosts='IP:127.0.0.9')
    issue('revoked')
    pathlib.Path('ca.conf').write_text('[ca]\ndatabase=index\n')
    pathlib.Path('index').touch()
    ca = 'ca -config ca.conf -name ca -cert ca.crt -keyfile ca.key -md sha256 '
    openssl(ca + '-revoke revoked.crt')
    openssl(ca + '-gencrl -crldays 1 -out crl')
    a = self.members[0]
    for flags, expected in (
        (['--peer-cert-allowed-cn=peer', '--peer-crl-file=crl'], ['peer']),
        (['--peer-cert-allowed-hostname=127.0.0.9',
          '--peer-skip-client-san-verification'], ['elsewhere'])):
      self.start(a, *flags)
      a.wait_until_published()
      names = ('peer', 'foreign', 'other_name', 'elsewhere', 'revoked', None)
      self.assertEqual([n for n in names if is_accepted(a, n)], expected)
      self.assertEqual(a.stop(), 0)

  def test_a_server_needs_a_certificate_and_a_member_add(self):
    a, b, c = self.members
    self.members = [a, b]
    with mock.patch.dict(os.environ, JACO_BOOTSTRAP_KEY='0123456789abcdef'):
      self.start(a)
    a.wait_until_published()
    self.add(a, c)
    self.join(b, '--peer-auto-tls', certificate=None)
    wait('it is rejected', lambda: 'peer_untrusted' in b.log())
    self.assertIn('not authenticated', b.log())
    b.stop()
    self.join(b)
    wait('it is refused', lambda: '`etcdctl member add` first' in b.log())
    self.add(a, b)
    b.wait_until_published()


if __name__ == '__main__':
  main()
