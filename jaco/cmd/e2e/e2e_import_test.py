#!/usr/bin/env python3
"""Tests `jaco kv import` and etcd's snapshot format.

    e2e_import_test.py JACOD JACO
"""

import json
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from harness.cases import JACO, HostTest
from harness.etcd import Client, encode
from harness.main import main
from harness.network import free_port

SAVED = pathlib.Path('testdata/fuzz/etcd_snapshot').absolute()


def state(client, revision=0):
    """Returns the store's revision, and the keys at `revision`."""
    response = client.post('/v3/kv/range', {
        'key': 'AA==', 'range_end': 'AA==', 'revision': revision})
    return int(response['header']['revision']), response.get('kvs', [])


class ImportTest(HostTest):

    def new_cluster(self, **settings):
        port = free_port()
        host = self.started_host(
            etcd_listen=f'[http://127.0.0.1:{port}]', **settings)
        host.init()
        return host, Client(port)

    def new_source(self):
        """Returns a cluster at revision 14 that is compacted at 5."""
        host, client = self.new_cluster()
        client.post('/v3/lease/grant', {'ID': 7, 'TTL': 600})
        for i in range(12):
            client.post('/v3/kv/put', {
                'key': encode(f'k/{i % 5}'), 'lease': 7 * (i % 2),
                'value': encode(chr(97 + i) * 90_000)})
        host.command('kv', 'del', 'k/0')
        client.post('/v3/kv/compaction', {'revision': 5})
        return host, client

    def test_snapshots_of_etcd(self):
        for name in ('etcd-3.4', 'etcd-3.5'):
            host, client = self.new_cluster()
            said = host.command('kv', 'import', str(SAVED / name))
            self.assertIn('Imported 2 keys as of revision 7 and 1 lease', said)
            self.assertIn('Users: 2, roles: 2', said)
            self.assertNotIn('header', client.post('/v3/auth/disable', {}))
            host.call('POST', '/v1/etcd/kv/import/users', '{"replace_all": {}}')
            revision, keys = state(client)
            self.assertEqual(revision, 7)
            self.assertEqual(keys[0], {
                'key': encode('a'), 'value': encode('3'), 'version': '3',
                'create_revision': '2', 'mod_revision': '7'})
            self.assertEqual(len(state(client, 5)[1]), 3)
            self.assertIn('of 600 s\n  leased\n', host.command(
                'kv', 'lease', 'timetolive', '4d', '--keys'))

    def test_a_running_source_and_its_archive_keep_the_history(self):
        source, original = self.new_source()
        archive = os.path.join(source.root, 'archive')
        source.command('operator', 'snapshot', 'save', archive)
        for location in (original.urls[0], archive):
            host, client = self.new_cluster()
            host.command('kv', 'import', location)
            host.kill()
            host.start()
            host.command('kv', 'get', 'k/1')
            for revision in (5, 13, 0):
                self.assertEqual(state(client, revision),
                                 state(original, revision))

    def test_a_prefix_that_ends_with_a_deletion(self):
        _, original = self.new_source()
        host, client = self.new_cluster()
        host.command('kv', 'import', original.urls[0], '--prefix', 'k/')
        self.assertEqual(state(client), (15, state(original)[1]))

    def test_an_incremental_import_passes_the_revision(self):
        _, original = self.new_source()
        host, client = self.new_cluster()
        host.command('kv', 'import', original.urls[0], '--incremental')
        self.assertGreater(int(state(client)[1][0]['mod_revision']), 14)

    def test_a_repeated_import_never_lowers_a_revision(self):
        host, client = self.new_cluster()
        command = ('kv', 'import', str(SAVED / 'etcd-3.5'), '--force',
                   '--skip-users')
        host.command(*command)
        host.command('kv', 'put', 'a', 'newer')
        host.command(*command)
        seen, keys = state(client)
        self.assertEqual([key['mod_revision'] for key in keys], ['9', '5'])
        for _ in range(2):
            host.command(*command, '--bump-revision')
            self.assertGreater(state(client)[0], seen + 1000)
            self.assertEqual(state(client)[1], keys)
            seen = state(client)[0]

    def test_history_that_exceeds_the_quota_is_left_out(self):
        _, original = self.new_source()
        host, client = self.new_cluster(keys_quota_bytes=600_000)
        self.assertIn('Old revisions were not imported',
                      host.command('kv', 'import', original.urls[0]))
        self.assertEqual(state(client)[1], state(original)[1])
        host.command('kv', 'put', 'still', 'writable')

    def test_a_cluster_with_later_revisions_keeps_its_history(self):
        host, client = self.new_source()
        before = state(client, 5)[1]
        for flags in ([], ['--incremental']):
            self.assertIn('Imported 2 keys', host.command(
                'kv', 'import', str(SAVED / 'etcd-3.5'), '--force', *flags))
            self.assertEqual(state(client, 5)[1], before)

    def follow(self, host, url):
        """Returns the process of --follow once it is ready to switch."""
        process = self.enterContext(subprocess.Popen(
            [JACO, '--socket', host.socket, 'kv', 'import', url, '--follow'],
            stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.assertTrue(any('ready to' in line for line in process.stdout))
        return process

    def test_follow_and_switch(self):
        source, original = self.new_source()
        host, client = self.new_cluster()
        follower = self.follow(host, original.urls[0])
        self.assertIn('read-only', host.jaco('kv', 'put', 'a', 'b').stderr)
        source.command('kv', 'put', 'late', 'x')
        login = {'name': 'root', 'password': 'secret'}
        original.post('/v3/auth/user/add', login)
        original.post('/v3/auth/user/grant', {'user': 'root', 'role': 'root'})
        for _ in range(2):
            self.assertIn('Switched at revision 15', host.command(
                'kv', 'import', original.urls[0], '--switch'))
        self.assertEqual(follower.wait(20), 0)
        self.assertEqual(source.jaco('kv', 'del', 'late').returncode, 1)
        for revision in (5, 0):
            self.assertEqual(state(client, revision), state(original, revision))
        host.command('kv', 'put', 'a', 'b')
        client.post('/v3/auth/enable', {})
        self.assertIn('token', client.post('/v3/auth/authenticate', login))

    def test_unfollow_skips_the_revisions_that_may_be_lost(self):
        source, original = self.new_source()
        host, client = self.new_cluster()
        self.follow(host, original.urls[0])
        source.kill()
        self.assertIn('follows another cluster', host.jaco('doctor').stdout)
        self.assertIn('up to revision 14', host.command('kv', 'unfollow'))
        self.assertNotIn('follows another', host.jaco('doctor').stdout)
        host.command('kv', 'put', 'a', 'b')
        self.assertGreater(state(client)[0], 10**9)

    def test_the_doctor_tells_an_idle_import_from_a_stopped_one(self):
        _, original = self.new_source()
        hosts = [self.new_cluster()[0] for _ in range(2)]
        self.follow(hosts[0], original.urls[0])
        time.sleep(2)
        self.follow(hosts[1], original.urls[0]).kill()
        time.sleep(32)
        self.assertNotIn('has sent nothing', hosts[0].jaco('doctor').stdout)
        self.assertIn('has sent nothing', hosts[1].jaco('doctor').stdout)
        self.assertIn('Switched at revision 14', hosts[0].command(
            'kv', 'import', original.urls[0], '--switch'))

    def test_a_failed_import_changes_nothing(self):
        host, client = self.new_cluster(keys_quota_bytes=200_000)

        def expect_error(error, *arguments):
            done = host.jaco('kv', 'import', *arguments)
            self.assertEqual(done.returncode, 1)
            self.assertIn(error, done.stderr)
            self.assertEqual(state(client), (1, []))

        whole = (SAVED / 'etcd-3.5').read_bytes()
        path = pathlib.Path(host.root, 'bad')
        for error, contents in (('is truncated', whole[:9000]),
                                ('SHA-256', whole.replace(b'ann', b'bob')),
                                ('not a backup or snapshot', b'text')):
            path.write_bytes(contents)
            expect_error(error, str(path))
            self.assertEqual(path.read_bytes(), contents)
        url = self.new_source()[1].urls[0]
        expect_error('exact copy', url, '--follow', '--prefix', 'k')
        expect_error('cluster itself', client.urls[0], '--switch')
        expect_error('Nothing was imported', url)
        status, _ = host.call('POST', '/v1/etcd/kv/import', json.dumps(
            {'id': 1, 'piece': {'events': [{}]}}))
        self.assertEqual(status, 400)
        self.assertNotIn('leases', client.post('/v3/lease/leases', {}))
        host.command('kv', 'import', str(SAVED / 'etcd-3.5'), '--skip-users')
        self.assertEqual(state(client)[0], 7)

    @unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
    def test_the_tools_of_etcd_restore_a_snapshot(self):
        source, original = self.new_source()
        saved = os.path.join(source.root, 'saved')
        restored = os.path.join(source.root, 'restored')
        original.do('snapshot', 'save', saved)
        status = original.do('snapshot', 'status', saved, '-w', 'json')
        self.assertEqual(json.loads(status)['revision'], 14)
        original.do('snapshot', 'restore', saved, '--data-dir', restored)
        host, client = self.new_cluster()
        self.assertIn('has no checksum', host.command(
            'kv', 'import', os.path.join(restored, 'member/snap/db')))
        self.assertEqual(state(client, 5), state(original, 5))


if __name__ == '__main__':
    main()
