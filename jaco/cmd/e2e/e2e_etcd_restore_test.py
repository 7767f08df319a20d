#!/usr/bin/env python3
"""Tests jaco-etcd on directories that etcd's tools have restored.

    e2e_etcd_restore_test.py JACOD JACO JACO_ETCD
"""

import json
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import unittest
from unittest import mock

from harness.commands import run
from harness.disk import Filler
from harness.etcd import Client, Member
from harness.main import main
from harness.probe import require_namespaces
from harness.wait import wait

JACO_ETCD = os.path.abspath(sys.argv[3])
WITH_AUTH = os.path.abspath('testdata/fuzz/etcd_snapshot/etcd-3.5')


def peer_url(member):
    return f'http://127.0.0.1:{member.peer_port}'


def state(member):
    """Returns the revision and the keys."""
    response = json.loads(Client(member.client_port).do(
        'get', '', '--prefix', '-w', 'json', '--command-timeout=30s'))
    return response['header']['revision'], response['kvs']


@unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
class EtcdRestoreTest(unittest.TestCase):

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(dir='/tmp'))
        self.addCleanup(shutil.rmtree, self.root)

    def member(self, name):
        member = Member(JACO_ETCD, name, str(self.root))
        self.addCleanup(lambda: member.process and member.stop(signal.SIGKILL))
        return member

    def restore(self, snapshot, member, *flags):
        directory = self.root / member.name
        Client(member.client_port).do(
            'snapshot', 'restore', snapshot, f'--data-dir={directory}', *flags)
        return directory

    def start(self, member, *flags):
        (self.root / f'{member.name}.log').unlink(missing_ok=True)
        member.start(*flags)
        member.wait_until_published()

    def refuses(self, member, text):
        member.start()
        self.assertEqual(member.process.wait(30), 1)
        self.assertIn(text, member.log().split('Error: ')[-1])

    def test_three_members_never_serve_without_authentication(self):
        members = [self.member(name) for name in 'abc']
        cluster = ','.join(f'{m.name}={peer_url(m)}' for m in members)
        for member in members:
            self.restore(WITH_AUTH, member, '--name', member.name,
                         '--initial-cluster', cluster,
                         '--initial-advertise-peer-urls', peer_url(member))
            member.start()

        def needs_user(member):
            done = Client(member.client_port).run('get', 'a', '--consistency=s')
            self.assertNotEqual(done.returncode, 0)
            return 'user name is empty' in done.stderr

        for member in members:
            wait('authentication is on', lambda m=member: needs_user(m))

    def test_an_unfinished_restore_is_not_dropped(self):
        member, absent = self.member('a'), self.member('b')
        directory = self.restore(
            WITH_AUTH, member, '--name=a',
            f'--initial-cluster=a={peer_url(member)},b={peer_url(absent)}',
            '--initial-advertise-peer-urls', peer_url(member))
        member.start()
        wait('the restore begins', (directory / 'restored_from').exists)
        member.stop(signal.SIGKILL)
        shutil.rmtree(directory / 'member')
        self.refuses(member, 'has not finished')

    def test_a_snapshot_fails_without_space_for_its_conversion(self):
        require_namespaces('mount')
        run('mount', '-t', 'tmpfs', '-o', 'size=400m', 'none', self.root)
        self.addCleanup(run, 'umount', '-l', self.root)
        member = self.member('a')
        client = Client(member.client_port)
        self.start(member)
        for i in range(20):
            client.do('put', f'k{i}', text=os.urandom(500_000).hex())
        target = self.enterContext(tempfile.TemporaryDirectory()) + '/snapshot'
        client.do('snapshot', 'save', target)
        os.remove(target)
        Filler(self.root).fill(leave=90 << 20)
        failed = client.run('snapshot', 'save', target)
        self.assertNotEqual(failed.returncode, 0)
        self.assertIn('not enough disk space', failed.stderr)
        self.assertFalse(os.path.exists(target))

    def test_a_directory_is_restored_once(self):
        member = self.member('a')
        client = Client(member.client_port)
        snapshot = str(self.root / 'snapshot')
        self.start(member)
        client.do('put', 'k', '1')
        client.do('put', 'k', '2')
        client.do('snapshot', 'save', snapshot)
        saved = state(member)
        member.stop()
        shutil.rmtree(self.root / 'a')

        directory = self.restore(snapshot, member)
        database = directory / 'member/snap/db'
        original = database.read_bytes()
        database.write_bytes(original[:9000])
        self.refuses(member, 'truncated')
        database.write_bytes(original)
        with mock.patch.dict(os.environ, JACO_ETCD_KEEP_REVISION='4'):
            self.refuses(member, 'is at revision 3')
        self.assertEqual(os.listdir(directory), ['member'])
        with mock.patch.dict(os.environ, JACO_ETCD_KEEP_REVISION='3'):
            self.start(member, '--initial-cluster-state=existing')
        self.assertEqual(state(member), saved)
        self.assertEqual(client.do('get', 'k', '--rev=2'), 'k\n1\n')
        client.do('put', 'k', '3')
        member.stop(signal.SIGKILL)
        self.start(member)
        self.assertEqual(client.get('k'), '3')
        member.stop()

        shutil.rmtree(directory / 'jaco/raft')
        self.refuses(member, 'has already started from')
        shutil.rmtree(directory / 'jaco')
        self.refuses(member, 'has already started from')
        (directory / 'restored_from').unlink()
        self.start(member)
        revision, keys = state(member)
        self.assertGreater(revision, 4)
        self.assertEqual(keys, saved[1])
        member.stop()
        self.assertEqual(database.read_bytes(), original)

        os.utime(database, (1, 1))
        self.refuses(member, 'restored or copied after jaco')
        shutil.rmtree(directory / 'member')
        self.start(member)
        self.assertEqual(state(member), (revision, keys))


if __name__ == '__main__':
    main('mount')
