#!/usr/bin/env python3
"""Tests that etcd's flags have their effect on a running jaco-etcd.

    e2e_etcd_flags_test.py JACOD JACO JACO_ETCD
"""

import gzip
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

from harness.etcd import Client, Member, encode
from harness.main import main
from harness.network import free_port
from harness.wait import wait

JACO = os.path.abspath(sys.argv[2])
JACO_ETCD = os.path.abspath(sys.argv[3])
HTTP_VERSIONS = ('--http1.1', '--http2-prior-knowledge')
GRPC_PUT = '/etcdserverpb.KV/Put'
GRPC = ('-i', '-H', 'content-type: application/grpc')


def curl(url, *options, body=None):
  """Returns the status, which is 0 without a response, and the output."""
  if isinstance(body, dict):
    body = json.dumps(body).encode()
  data = [] if body is None else ['--data-binary', '@-']
  output = subprocess.run(
      ['curl', '-sN', '-m20', '-w%{http_code}', *options, *data, url],
      input=body, capture_output=True, check=False).stdout.decode('latin-1')
  return int(output[-3:]), output[:-3]


def put_request(size=1, key='k'):
  return {'key': encode(key), 'value': encode('v' * size)}


def grpc_put(compressed=False):
  message = b'\x0a\x01k\x12\x04grpc'
  if compressed:
    message = gzip.compress(message)
  return struct.pack('>BI', compressed, len(message)) + message


@unittest.skipUnless(all(map(shutil.which, ('curl', 'etcdctl', 'openssl'))),
                     'curl, etcdctl or openssl is not installed')
class MemberTest(unittest.TestCase):
  scheme = 'http'

  def setUp(self):
    root = tempfile.mkdtemp(prefix='jaco-etcd-', dir='/tmp')
    self.addCleanup(shutil.rmtree, root)
    self.addCleanup(os.chdir, os.getcwd())
    os.chdir(root)
    self.member = Member(JACO_ETCD, 'a', root)
    self.address = ('127.0.0.1', self.member.client_port)
    self.url = '%s://%s:%d' % (self.scheme, *self.address)
    self.client = Client(self.member.client_port)

  def launch(self, *flags, **variables):
    pathlib.Path('a.log').unlink(missing_ok=True)
    with mock.patch.dict(os.environ, variables):
      self.member.start(*flags, scheme=self.scheme)
    self.addCleanup(self.member.stop, signal.SIGKILL)

  def start(self, *flags, **variables):
    self.launch(*flags, **variables)
    self.member.wait_until_published()

  def assert_refused(self, reason, *flags, **variables):
    self.launch(*flags, **variables)
    self.assertNotEqual(self.member.process.wait(20), 0)
    self.assertIn(reason, self.member.log())


class CleartextTest(MemberTest):

  def test_refused_settings_write_nothing(self):
    self.assert_refused('ETCD_PEER_CRL_FILE: ', ETCD_PEER_CRL_FILE='crl')
    self.assert_refused('ETCD_TLS_MIN_VERSION: ', ETCD_TLS_MIN_VERSION='1.3')
    self.assert_refused('no certificate', ETCD_CLIENT_CRL_FILE='crl')
    self.assertFalse(os.path.exists('a'))

  def test_a_member_ignores_discovery(self):
    self.assert_refused('no discovery', ETCD_DISCOVERY_SRV='a.test')
    self.start()
    self.member.stop()
    self.start(ETCD_DISCOVERY_SRV='a.test')

  def test_metrics_take_the_raft_port_and_expose_no_keys(self):
    os.mkdir('a', 0o700)
    pathlib.Path('a/raft_port').write_text(str(free_port()))
    self.start()
    self.client.do('put', 'k', 'v')
    self.member.stop()
    url = 'http://127.0.0.1:%d' % int(pathlib.Path('a/raft_port').read_text())
    self.start('--listen-metrics-urls=' + url)
    for version in HTTP_VERSIONS:
      for page in ('/livez', '/readyz', '/metrics', '/health?exclude=NOSPACE'):
        wait(page, lambda: curl(url + page, version)[0] == 200)
      self.assertEqual(
          curl(url + '/v3/kv/put', version, body=put_request(2))[0], 404)
    curl(url + GRPC_PUT, HTTP_VERSIONS[1], *GRPC, body=grpc_put())
    self.assertEqual(self.client.get('k'), 'v')

  def test_lower_limits(self):
    self.start('--max-request-bytes=1000', '--max-txn-ops=2',
               '--max-concurrent-streams=7')
    self.client.do('put', 'k', 'v' * 900)
    self.assertIn('too large', self.client.run('put', 'k', 'v' * 1000).stderr)
    for keys, text in (('ab', 'succeeded'), ('abc', 'too many operations')):
      txn = {'success': [{'request_put': put_request(1, k)} for k in keys]}
      self.assertIn(text, curl(self.url + '/v3/kv/txn', body=txn)[1])
    with socket.create_connection(self.address, 20) as connection:
      connection.sendall(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
      max_concurrent_streams = struct.pack('>HI', 3, 7)
      self.assertIn(max_concurrent_streams, connection.recv(100))

  def test_larger_requests(self):
    self.start('--max-request-bytes=4000000')
    put = self.url + '/v3/kv/put'
    for version in HTTP_VERSIONS:
      self.assertEqual(curl(put, version, body=put_request(3_900_000))[0], 200)
      self.assertEqual(curl(put, version, body=put_request(4_000_000))[0], 400)
      self.assertEqual(curl(put, version, body=b' ' * 8_000_001)[0], 413)
      _, found = curl(self.url + '/v3/kv/range', version,
                      body={'key': encode('k')})
      self.assertEqual(len(json.loads(found)['kvs'][0]['value']), 5_200_000)

  def test_larger_values_can_be_restored(self):
    self.start('--max-request-bytes=4000000')
    curl(self.url + '/v3/kv/put', body=put_request(3_900_000))
    snapshot = [JACO, '--socket', 'a/jaco.sock', 'operator', 'snapshot']
    subprocess.run([*snapshot, 'save', 'a.snap'], check=True)
    self.client.do('del', 'k')
    subprocess.run([*snapshot, 'restore', 'a.snap'], check=True)
    self.assertEqual(len(self.client.get('k')), 3_900_000)

  def test_progress_notifications(self):
    self.start(ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL='100ms')
    request = {'create_request': {'key': encode('k'), 'progress_notify': True}}
    for version in HTTP_VERSIONS:
      wait('several notifications', lambda: curl(
          self.url + '/v3/watch', version, '-m1', body=request)[1].count(
              'result') > 3)
    wait('the watches are closed', lambda: 'watch_stream_total 0' in curl(
        self.url + '/metrics')[1])

  def test_origins_and_hosts(self):
    self.start('--cors=https://a.test', '--host-whitelist=127.0.0.1')
    for version in HTTP_VERSIONS:
      get = (self.url + '/version', version, '-I', '-H')
      self.assertIn('allow-origin: https://a.test',
                    curl(*get, 'Origin: https://a.test')[1].lower())
      status, header = curl(*get, 'Origin: https://b.test')
      self.assertEqual(status, 200)
      self.assertNotIn('allow-origin', header.lower())
      self.assertEqual(curl(*get, 'Host: b.test')[0], 421)

  def test_the_gateway_can_be_disabled(self):
    self.start('--enable-grpc-gateway=false')
    self.assertEqual(curl(self.url + '/v3/kv/put', body=put_request())[0], 404)
    self.assertEqual(curl(self.url + '/version')[0], 200)
    self.assertTrue(self.client.works())

  def test_tokens_expire_unless_they_are_used(self):
    self.start('--auth-token-ttl=8')
    self.client.do('user', 'add', 'root:password')
    self.client.do('user', 'grant-role', 'root', 'root')
    self.client.do('auth', 'enable')
    token = self.client.post('/v3/auth/authenticate',
                             {'name': 'root', 'password': 'password'})['token']
    put = (self.url + '/v3/kv/put', '-H', 'Authorization: ' + token)
    for version in HTTP_VERSIONS:
      self.assertEqual(curl(*put, version, body=put_request())[0], 200)
    for pause, status in *[(1, 200)] * 9, (8.1, 401):
      time.sleep(pause)
      self.assertEqual(curl(*put, body=put_request())[0], status)

  def test_unix_sockets(self):
    url = 'unix://localhost:1'
    http = 'http://127.0.0.1:%d' % free_port()
    self.client.command = ['etcdctl', '--endpoints', url]
    for signum in (signal.SIGKILL, signal.SIGTERM):
      self.start('--listen-client-urls', url, '--advertise-client-urls', url,
                 '--listen-client-http-urls', http)
      self.assertEqual(curl(http + '/v3/kv/put', body=put_request())[0], 200)
      self.assertEqual(self.client.get('k'), 'v')
      self.assertIn(url, self.client.do('member', 'list'))
      self.member.stop(signum)
    self.assertFalse(os.path.exists('localhost:1'))


def openssl(arguments):
  subprocess.run(['openssl', *arguments.split()], check=True,
                 capture_output=True)


class TlsTest(MemberTest):
  scheme = 'https'
  SERVER = ('--cert-file=server.crt', '--key-file=server.key')
  CLIENTS = '--trusted-ca-file=ca.crt'
  CA = 'ca -config ca.conf -name ca -cert ca.crt -keyfile ca.key -md sha256 '

  def setUp(self):
    super().setUp()
    new = ('req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes '
           '-subj /CN={0} -keyout {0}.key -out {0}.crt ')
    names = '-addext subjectAltName=IP:127.0.0.1,DNS:%s.test'
    openssl(new.format('ca'))
    openssl(new.format('untrusted') + names % 'ann')
    for name in ('server', 'ann', 'bob'):
      openssl(new.format(name) + '-CA ca.crt -CAkey ca.key ' + names % name)
    pathlib.Path('ca.conf').write_text('[ca]\ndatabase=index\n')
    pathlib.Path('index').touch()

  def revoke(self, name, form):
    openssl(self.CA + '-revoke %s.crt' % name)
    openssl(self.CA + '-gencrl -crldays 1 -out next.crl')
    openssl('crl -in next.crl -out crl -outform ' + form)

  def writers(self):
    """Returns the names of the certificates with which a write succeeds."""
    return [name for name in ('ann', 'bob', 'untrusted') if curl(
        self.url + '/v3/kv/put', '-k', '--cert', name + '.crt', '--key',
        name + '.key', body=put_request())[0] == 200]

  def handshake(self, version=ssl.TLSVersion.TLSv1_3, ciphers='DEFAULT'):
    """Returns the negotiated version, or None if the handshake fails."""
    context = ssl.create_default_context(cafile='ca.crt')
    # Python 3.13 would want a key usage in this test's CA.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.maximum_version = version
    context.set_ciphers(ciphers)
    try:
      with context.wrap_socket(socket.create_connection(self.address, 20),
                               server_hostname='server.test') as connection:
        return connection.version()
    except ssl.SSLError:
      return None

  def check_revocation(self, *flags):
    self.revoke('bob', 'PEM')
    self.start(*flags, self.CLIENTS, ETCD_CLIENT_CRL_FILE='crl')
    self.assertEqual(self.writers(), ['ann'])
    pathlib.Path('crl').write_text('')
    wait('the reload fails', lambda: 'keeping the old' in self.member.log())
    self.assertEqual(self.writers(), ['ann'])
    self.revoke('ann', 'DER')
    wait('both are revoked', lambda: not self.writers())
    self.assertEqual(self.member.stop(), 0)

  def test_revocation(self):
    self.check_revocation(*self.SERVER)

  def test_revocation_with_a_generated_certificate(self):
    self.check_revocation('--auto-tls')

  def test_invalid_settings_prevent_the_start(self):
    self.assert_refused('not a certificate revocation list', self.CLIENTS,
                        '--client-crl-file=ca.crt')
    self.assert_refused('unsupported cipher suite ALL', '--cipher-suites=ALL')

  def test_allowed_hostnames(self):
    self.start(*self.SERVER, self.CLIENTS,
               '--client-cert-allowed-hostname=bob,ann.test')
    self.assertEqual(self.writers(), ['ann'])

  def test_minimum_version(self):
    self.start(*self.SERVER, ETCD_TLS_MIN_VERSION='TLS1.3')
    self.assertEqual(self.handshake(), 'TLSv1.3')
    self.assertIsNone(self.handshake(ssl.TLSVersion.TLSv1_2))

  def test_maximum_version_and_cipher_suites(self):
    self.start(*self.SERVER, '--tls-max-version=TLS1.2',
               '--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,'
               'TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_3DES_EDE_CBC_SHA')
    self.assertEqual(self.handshake(), 'TLSv1.2')
    self.assertIsNone(self.handshake(ciphers='DEFAULT:!CHACHA20'))

  def test_a_client_that_offers_both_protocols_gets_grpc_and_json(self):
    self.start(*self.SERVER)
    both = ('--http2', '--cacert', 'ca.crt')
    for compressed in (True, False):
      _, output = curl(self.url + GRPC_PUT, *both, *GRPC, '-H',
                       'grpc-encoding: gzip', body=grpc_put(compressed))
      self.assertIn('grpc-status: 0', output)
      self.assertIn(encode('grpc'), curl(self.url + '/v3/kv/range', *both,
                                         body={'key': encode('k')})[1])

  def test_tls_on_a_unix_socket(self):
    self.start(*self.SERVER,
               '--listen-client-urls=unixs://' + os.path.abspath('socket'))
    self.assertEqual(curl(self.url + '/version', '--unix-socket', 'socket',
                          '--cacert', 'ca.crt')[0], 200)


if __name__ == '__main__':
  main()
