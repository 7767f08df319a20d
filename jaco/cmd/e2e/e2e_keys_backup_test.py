#!/usr/bin/env python3
"""Tests keys in backups and snapshots, with jaco and with etcdctl.

    e2e_keys_backup_test.py JACOD JACO
"""

import json
import os
import shutil
import subprocess
import time
import unittest
from typing import Any, List

from harness.cases import JACO, HostTest
from harness.main import main
from harness.network import free_port
from harness.wait import wait

LEASE = '5ead'


class KeysBackupTest(HostTest):

  def setUp(self) -> None:
    self.port = free_port()
    self.host = self.started_host(
        etcd_listen='[http://127.0.0.1:%d]' % self.port)
    self.host.init()
    self.key = self.path('key')
    with open(self.key, 'w', encoding='utf-8') as file:
      file.write('correct horse battery')
    self.command('kv', 'lease', 'grant', '600', '--id', LEASE)
    for number in range(30):
      self.put('k/%02d' % (number % 20), str(number) * 50_000)
    self.command('kv', 'put', 'leased', 'yes', '--lease', LEASE)

  def path(self, name: str) -> str:
    return os.path.join(self.host.root, name)

  def command(self, *arguments: str) -> str:
    """Runs a command that must succeed and returns its output."""
    return str(self.host.command(*arguments))

  def refused(self, *arguments: str) -> str:
    """Runs a command that must fail and returns its error output."""
    done = self.host.jaco(*arguments)
    self.assertEqual(done.returncode, 1, done.stdout)
    return str(done.stderr)

  def put(self, key: str, value: str) -> None:
    path = self.path('value')
    with open(path, 'w', encoding='utf-8') as file:
      file.write(value)
    self.command('kv', 'put', key, '@' + path)

  def keys(self) -> List[Any]:
    """Returns all keys with their revisions, versions and leases."""
    said = self.command('kv', 'get', '', '--prefix', '-o', 'json')
    return list(json.loads(said).get('kvs', []))

  def values(self) -> List[Any]:
    return [(kv['key'], kv['value'], kv.get('lease')) for kv in self.keys()]

  def wipe(self) -> None:
    self.host.kill()
    shutil.rmtree(self.host.data)
    self.host.start()

  def test_a_backup_brings_them_back(self) -> None:
    keys = self.keys()
    self.assertEqual(len(keys), 21)
    backup = self.path('demo.backup')
    self.command('backup', '--output', backup, '--passphrase-file', self.key)
    said = self.command('operator', 'snapshot', 'inspect', backup,
                        '--passphrase-file', self.key)
    self.assertIn('Kind     backup\nKeys     yes\n', said)
    self.put('k/later', 'x')
    with open(backup, 'rb') as file:
      sealed = file.read()
    damaged = self.path('damaged')
    self.wipe()
    for bad in (sealed[:-100], sealed[:len(sealed) // 2],
                sealed[:-9] + bytes([sealed[-9] ^ 1]) + sealed[-8:]):
      with open(damaged, 'wb') as file:
        file.write(bad)
      self.assertIn('data_loss: ' + damaged,
                    self.refused('restore', damaged, '--passphrase-file',
                                 self.key))
      self.assertFalse(os.path.exists(os.path.join(self.host.data, 'keys')))
      self.assertFalse(
          os.path.exists(os.path.join(self.host.data, 'keys.part')))
    self.command('restore', backup, '--passphrase-file', self.key)
    wait('a leader', lambda: self.host.jaco('kv', 'get', 'leased').returncode
         == 0)
    self.assertEqual(self.keys(), keys)
    seen = int(self.command('kv', 'put', 'new', '1').split()[-1])
    self.assertAlmostEqual(seen / 1e6, time.time(), delta=300)

    # Restoring also works while jacod is stopped.
    self.host.stop()
    shutil.rmtree(self.host.data)
    os.mkdir(self.host.data, 0o700)
    environment = dict(os.environ, JACO_CONFIG=self.host.config,
                       JACO_SOCKET=self.host.socket)
    subprocess.run([JACO, 'restore', backup, '--passphrase-file', self.key],
                   env=environment, check=True, stdout=subprocess.DEVNULL)
    self.host.start()
    wait('a leader', lambda: self.host.jaco('kv', 'get', 'leased').returncode
         == 0)
    self.assertEqual(self.keys(), keys)
    # The second restore does not reuse the revisions of the first.
    self.assertGreater(int(self.command('kv', 'put', 'new', '1').split()[-1]),
                       seen + 1)

  def test_a_snapshot_takes_the_keys_back(self) -> None:
    values = self.values()
    snapshot = self.path('demo.snap')
    self.command('operator', 'snapshot', 'save', snapshot)
    self.put('k/', 'new')
    self.put('z', 'new')
    self.put('k/07', 'other')
    self.command('kv', 'del', 'k/11')
    with open(snapshot, 'rb') as file:
      whole = file.read()
    with open(snapshot + '.cut', 'wb') as file:
      file.write(whole[:-1])
    self.assertIn('truncated', self.refused('operator', 'snapshot', 'restore',
                                            snapshot + '.cut'))
    self.assertNotEqual(self.values(), values)
    self.command('operator', 'snapshot', 'restore', snapshot)
    self.assertEqual(self.values(), values)

  @unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
  def test_etcdctl_saves_them(self) -> None:
    values = self.values()
    keys = self.keys()
    snapshot = self.path('etcd.snap')
    subprocess.run(
        ['etcdctl', '--endpoints', 'http://127.0.0.1:%d' % self.port,
         'snapshot', 'save', snapshot],
        check=True, env=dict(os.environ, ETCDCTL_API='3'), timeout=60,
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    self.assertIn('Kind     keys\n', self.command(
        'operator', 'snapshot', 'inspect', snapshot))
    self.assertIn('are there already', self.refused('kv', 'import', snapshot))
    self.command('kv', 'del', '', '--prefix')
    self.assertIn('Imported 21 keys', self.command('kv', 'import', snapshot))
    self.assertEqual(self.values(), values)
    self.assertRegex(self.command('operator', 'snapshot', 'inspect', snapshot),
                     r'ID +\d+-\d+-\d+\nSize +0\nIndex +[1-9]')
    with open(snapshot, 'rb') as file:
      whole = file.read()
    subprocess.run([JACO, 'operator', 'snapshot', 'inspect', '-'], input=whole,
                   check=True, capture_output=True)

    def refuses_damage(*command: str) -> None:
      for damaged in (whole[:-32], whole[:9000], whole.replace(b'29', b'92')):
        with open(snapshot + '.bad', 'wb') as file:
          file.write(damaged)
        self.assertIn('data_loss', self.refused(*command, snapshot + '.bad'))

    self.put('z', 'new')
    self.put('k/07', 'other')
    changed = self.keys()
    refuses_damage('operator', 'snapshot', 'restore')
    self.assertEqual(self.keys(), changed)
    self.command('operator', 'snapshot', 'restore', snapshot)
    self.assertEqual(self.values(), values)
    self.wipe()
    refuses_damage('restore')
    self.assertIn('operator_token', self.command('restore', snapshot))
    self.assertEqual(self.keys(), keys)


if __name__ == '__main__':
  main()
