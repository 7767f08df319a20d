#!/usr/bin/env python3
"""Tests that this build opens the files written by released versions.

    e2e_released_test.py JACOD JACO FILE...

Each FILE is under testdata/released; README.md there describes them.

No server here has an agent, so the stored jobs start no tasks. Each server runs
for less than the five minutes after which a leader first garbage-collects jobs.
"""

import http.client
import json
import os
import ssl
import subprocess
import sys
import unittest

from e2e_released import (ALL_KEYS, answers_of, ask, data_settings, encode,
                          etcd, history_of, keys_of, leases_of, missing, put,
                          resources_of, unpack)
from harness.main import main
from harness.server import Host
from harness.wait import wait

JACOD, JACO = (os.path.abspath(path) for path in sys.argv[1:3])
RELEASES = sorted(os.path.dirname(os.path.abspath(f)) for f in sys.argv[3:]
                  if os.path.basename(f) == 'said.json')
# The name and key ID of the root that is derived from a release's CA. If they
# changed, an upgrade would invalidate the roots that browsers have imported.
BROWSER_ROOTS = {
    '0.1.0': 'O ?= ?jaco, .*jaco browser CA e5d168c2ec16ba42.*04:7A:29:AD:DD',
    '0.2.0': 'O ?= ?jaco, .*jaco browser CA f362aabcbbc92b3b.*53:5F:F0:E5:8E',
    '0.3.0': 'O ?= ?jaco, .*jaco browser CA d913f71288c7e6d0.*33:57:C2:DC:B6',
}


def read(release, name):
  with open(os.path.join(release, name), encoding='utf-8') as f:
    return f.read()


def values(keys):
  """Returns the parts of each key that `snapshot restore` preserves."""
  return {key: (row['value'], row['lease']) for key, row in keys.items()}


class ReleasedTest(unittest.TestCase):

  maxDiff = None

  def host(self, archive=None, **settings):
    host = Host(JACOD, JACO, **data_settings(), **settings)
    self.addCleanup(host.close)
    if archive:
      unpack(archive, host.data)
    return host

  def each(self):
    """Yields each release's directory, responses and contents.

    The contents are empty for a release without keys, variables and jobs.
    """
    self.assertTrue(RELEASES)
    for release in RELEASES:
      contents = {}
      if os.path.exists(os.path.join(release, 'etcd-snapshot')):
        contents = json.loads(read(release, 'contents.json'))
      yield release, json.loads(read(release, 'said.json')), contents
      self.doCleanups()

  def expect(self, recorded, host):
    self.assertEqual(missing(recorded, answers_of(host)), [])

  def expect_resources(self, recorded, host):
    """Compares resources with `recorded`, allowing only new fields.

    An additional resource, such as a variable or a job, is a failure.
    """
    resources = resources_of(host)
    self.assertEqual(missing(recorded, resources), [])
    for kind, named in recorded.items():
      self.assertCountEqual(resources[kind], named, kind)

  def expect_contents(self, recorded, host):
    self.assertEqual(keys_of(host), recorded['keys'])
    self.assertEqual(leases_of(host), recorded['leases'])
    self.expect_resources(recorded['resources'], host)
    if history := recorded.get('history'):
      self.assertEqual(history_of(host, history['compacted']), history)
      _, response = host.call('POST', '/v1/etcd/kv/range', json.dumps(
          dict(ALL_KEYS, revision=history['compacted'] - 1)))
      self.assertIn('compacted', str(response))

  def expect_permissions(self, release, said, host):
    """Checks that the etcd users and the ACL policy are still enforced."""
    status, login = etcd(host, 'auth/authenticate', name='frank',
                         password=read(release, 'passphrase').strip())
    self.assertEqual(status, 200, login)
    self.assertEqual(
        [etcd(host, 'kv/range', token, key=encode(key))[0] for token, key in (
            (login['token'], 'shop/02'), (login['token'], 'counter'),
            ('', 'shop/02'))], [200, 403, 400])
    self.assertEqual(
        [self.accepts(host, said['policy_token'], '/v1/' + target) for target in
         ('var/shop/db', 'job/web', 'var/payroll', 'tokens')],
        [200, 200, 403, 403])

  def accepts(self, host, token, target='/v1/tokens'):
    """Returns the HTTP status for `token`, ignoring certificate expiry."""
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    connection = http.client.HTTPSConnection(*host.api.split(':'),
                                             context=context, timeout=20)
    try:
      connection.request('GET', target,
                         headers={'Authorization': 'Bearer ' + token})
      return connection.getresponse().status
    finally:
      connection.close()

  def test_the_version_exceeds_every_release(self):
    names = json.loads(read(os.path.dirname(RELEASES[0]), 'commits.json'))
    self.assertCountEqual(names, map(os.path.basename, RELEASES))
    version = subprocess.check_output([JACOD, '--version'], text=True).strip()
    # The text must be valid as a package's version and as an image's tag.
    self.assertRegex(version, r'^\d+\.\d+\.\d+(-[a-z0-9.]+)?$')
    # As in make-packages, 0.3.0-dev becomes 0.3.0~dev, which precedes 0.3.0.
    packaged = version.replace('-', '~')
    for name in names:
      self.assertEqual(
          subprocess.call(['dpkg', '--compare-versions', packaged, 'gt', name]),
          0, f'{version} does not exceed release {name}; raise kVersion in '
          'jaco/base/version.h')

  def test_data_directories_open(self):
    for release, said, contents in self.each():
      for kept, name in (('founded', 'node-1'), ('restored', 'node-3')):
        host = self.host(os.path.join(release, kept + '.tar.xz'),
                         node_name=name)
        host.start()
        self.expect(said[kept], host)
        self.assertEqual(self.accepts(host, said['token']), 200)
        if contents:
          self.expect_contents(contents[kept], host)
          self.expect_permissions(release, said, host)
        self.assertEqual(host.issue('today')[0], 200)
        host.kill()
        host.start()
        self.assertIn('today', host.identities())
        # Issuing a token purges the tokens that were revoked 90 days ago.
        valid = [token for token in said[kept]['tokens']
                 if not token.get('revoked_at')]
        self.expect(dict(said[kept], tokens=valid), host)
        self.expect_browser_root(release, host)
        self.replace_old_ca(host)
        # A new server receives all the state, by snapshot if the log is
        # compacted.
        other = self.host(node_name='node-9')
        other.start()
        other.join(host)
        self.assertIn('today', other.identities())
        if contents:
          self.expect_contents(contents[kept], host)
          self.expect_contents(contents[kept], other)
          self.expect_changes(contents[kept], other)
        self.doCleanups()

  def expect_browser_root(self, release, host):
    wait('the root', lambda: host.jaco('cluster', 'browser-ca').returncode == 0)
    root = subprocess.check_output(['openssl', 'x509', '-noout', '-text'],
                                   input=host.command('cluster', 'browser-ca'),
                                   text=True)
    self.assertIn(os.path.basename(release), BROWSER_ROOTS, root)
    self.assertRegex(root, '(?s)' + BROWSER_ROOTS[os.path.basename(release)])

  def replace_old_ca(self, host):
    """Rotates the ten-year CA if it is near expiry, so servers can join."""
    year = {token['identity']: int(token['issued_at'][:4])
            for token in ask(host, '/v1/tokens')['tokens']}
    if year['today'] - year['alice'] >= 9:
      host.command('cluster', 'rotate-ca')
      wait('the new certificate', lambda: host.jaco(
          'cluster', 'retire-ca').returncode == 0)

  def expect_changes(self, recorded, host):
    """Checks that new writes continue the stored revisions and versions."""
    self.assertEqual(put(host, 'counter', 'today'),
                     recorded['history']['revision'] + 1)
    self.assertEqual(keys_of(host)['counter']['version'],
                     recorded['keys']['counter']['version'] + 1)
    ask(host, '/v1/job/web/revert', 'PUT', {'JobID': 'web', 'JobVersion': 0})
    web = ask(host, '/v1/job/web')
    self.assertEqual((web['Version'], web['Meta']), (2, {'version': '1'}))

  def test_a_backup_is_restored(self):
    for release, said, contents in self.each():
      host = self.host(node_name='node-5')
      host.start()
      host.command('restore', os.path.join(release, 'backup'),
                   '--passphrase-file', os.path.join(release, 'passphrase'))
      # The restored cluster has a different node.
      self.expect(dict(said['backup'], nodes=['node-5']), host)
      self.assertEqual(self.accepts(host, said['token']), 200)
      if contents:
        self.expect_contents(contents['backup'], host)
        self.expect_permissions(release, said, host)

  def test_a_snapshot_is_restored(self):
    for release, said, contents in self.each():
      host = self.host(os.path.join(release, 'founded.tar.xz'),
                       node_name='node-1')
      host.start()
      self.assertIn('dave', host.identities())
      host.command('operator', 'snapshot', 'restore',
                   os.path.join(release, 'snapshot'))
      wait('the earlier state', lambda: 'dave' not in host.identities())
      self.assertIn('alice', host.identities())
      self.assertEqual(self.accepts(host, said['token']), 200)
      if contents:
        self.assertEqual(values(keys_of(host)),
                         values(contents['backup']['keys']))
        self.expect_resources(contents['backup']['resources'], host)
        self.expect_permissions(release, said, host)

  def test_keys_are_imported(self):
    for release, _, contents in self.each():
      key = ['--passphrase-file', os.path.join(release, 'passphrase')]
      files = {'etcd-snapshot': [], 'snapshot': [], 'backup': key}
      for name, flags in files.items() if contents else ():
        host = self.host()
        host.start()
        host.init()
        host.command('kv', 'import', os.path.join(release, name), *flags)
        self.assertEqual(keys_of(host), contents['backup']['keys'], name)
        self.doCleanups()


if __name__ == '__main__':
  main()
