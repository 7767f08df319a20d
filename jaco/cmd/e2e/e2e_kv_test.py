#!/usr/bin/env python3
"""Tests the commands for keys, leases and locks.

    e2e_kv_test.py JACOD JACO
"""

import json
import os
import signal
import subprocess
import threading
import time

from fake_etcd import FakeEtcd, serve_etcd
from harness.cases import JACO, HostTest
from harness.main import main
from harness.server import Host
from harness.wait import wait


class KvTest(HostTest):

    def setUp(self) -> None:
        self.host = self.single_server()

    def single_server(self) -> Host:
        """Starts a single-server cluster and returns its host."""
        host = self.started_host()
        host.init()
        return host

    def kv(self, *arguments: str) -> str:
        """Runs a `jaco kv` command that must succeed; returns its output."""
        return str(self.host.command('kv', *arguments))

    def refused(self, *arguments: str) -> str:
        """Runs a `jaco kv` command that must fail; returns its error."""
        done = self.host.jaco('kv', *arguments)
        self.assertEqual(done.returncode, 1, done.stdout)
        return str(done.stderr)

    def popen(self, *arguments: str) -> 'subprocess.Popen[bytes]':
        """Starts a long-running `jaco kv` command with piped output."""
        command = [JACO, 'kv', *arguments]
        process = subprocess.Popen(
            command, env=dict(os.environ, JACO_SOCKET=self.host.socket),
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_keys(self) -> None:
        self.assertRegex(self.kv('put', 'colour', 'blue'),
                         r'^Put colour at revision \d+\n$')
        self.assertIn('It was blue', self.kv('put', 'colour', 'green',
                                             '--prev-kv'))
        self.assertRegex(self.kv('get', 'colour'),
                         r'^KEY +REVISION +VALUE\ncolour +\d+ +green\n$')
        self.assertEqual(self.kv('get', 'colour', '--print-value-only'),
                         'green')
        self.assertIn('not_found: no key "shape"', self.refused('get', 'shape'))
        self.assertIn('are mutually exclusive',
                      self.refused('get', 'a', '--prefix', '--from-key'))
        self.kv('put', 'colours/1', 'red')
        self.kv('put', 'colours/2', 'yellow')
        self.assertEqual(self.kv('get', 'colour', '--prefix', '--keys-only'),
                         'colour\ncolours/1\ncolours/2\n')
        self.assertEqual(self.kv('get', 'colours/2', '--from-key',
                                 '--count-only'), '1\n')
        self.assertEqual(self.kv('get', 'colours/1', 'colours/2',
                                 '--keys-only'), 'colours/1\n')
        self.assertEqual(self.kv('get', '', '--prefix', '--keys-only',
                                 '--sort-by', 'create', '--order', 'descend',
                                 '--limit', '1'), 'colours/2\n')
        first = json.loads(self.kv('get', 'colour', '-o', 'json'))
        old = str(int(first['kvs'][0]['create_revision']))
        self.assertEqual(self.kv('get', 'colour', '--rev', old,
                                 '--print-value-only'), 'blue')
        self.assertEqual(self.kv('del', 'colours/', '--prefix'),
                         'Deleted 2 keys\n')
        self.assertEqual(self.kv('del', 'colours/', '--prefix'),
                         'Deleted 0 keys\n')

    def test_any_bytes(self) -> None:
        path = os.path.join(self.host.root, 'value')
        value = bytes(range(256)) * 300
        with open(path, 'wb') as file:
            file.write(value)
        self.kv('put', 'bytes', '@' + path)
        environment = dict(os.environ, JACO_SOCKET=self.host.socket)
        get = [JACO, 'kv', 'get', 'bytes', '--print-value-only']
        self.assertEqual(subprocess.run(get, env=environment, check=True,
                                        stdout=subprocess.PIPE).stdout, value)
        subprocess.run([JACO, 'kv', 'put', 'bytes', '-'], env=environment,
                       check=True, input=b'\x1b[2J', stdout=subprocess.DEVNULL)
        self.assertTrue(self.kv('get', 'bytes').endswith('  \\x1b[2J\n'))
        self.assertIn('"value": "G1sySg=="',
                      self.kv('get', 'bytes', '-o', 'json'))

    def restart(self) -> None:
        """Restarts the server and waits until it is the leader again."""
        self.host.stop()
        self.host.start()
        wait('it leads', lambda: self.host.jaco(
            'kv', 'get', '', '--prefix', '--count-only').returncode == 0)

    def test_a_store_full_of_history_takes_writes_again(self) -> None:
        path = os.path.join(self.host.root, 'value')
        with open(path, 'wb') as file:
            file.write(os.urandom(1_000_000))
        self.host.configure(keys_quota_bytes='8000000')
        self.restart()
        written = 0
        while (done := self.host.jaco('kv', 'put', 'k',
                                      '@' + path)).returncode == 0:
            written += 1
            self.assertLess(written, 20)
        self.assertIn('disk_full', done.stderr)
        self.restart()
        self.assertIn('disk_full', self.refused('put', 'small', 'v'))
        self.kv('compact')
        self.kv('del', 'k')
        self.host.command('alarm', 'disarm')
        self.kv('put', 'k', '@' + path)
        self.restart()
        self.kv('put', 'small', 'v')
        self.assertEqual(self.kv('get', 'small', '--print-value-only'), 'v')

    def test_many_pages(self) -> None:
        text = '\n' + ''.join(f'put k/{i:04} {i}\n' for i in range(120))
        path = os.path.join(self.host.root, 'txn')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)
        self.assertIn('hold', self.kv('txn', path))
        self.assertEqual(
            self.kv('get', 'k/', '--prefix', '--keys-only').splitlines(),
            [f'k/{i:04}' for i in range(120)])
        self.assertEqual(len(self.kv('get', 'k/', '--prefix', '--keys-only',
                                     '--limit', '70').splitlines()), 70)

    def test_watch(self) -> None:
        self.kv('put', 'w/1', 'before')
        watch = self.popen('watch', 'w/', '--prefix', '--prev-kv', '--rev', '1')
        assert watch.stdout is not None
        self.assertRegex(watch.stdout.readline(),
                         br'^PUT     \d+ +w/1  before\n$')
        self.kv('put', 'w/1', 'after')
        self.assertRegex(watch.stdout.readline(),
                         br'^PUT .* w/1  after  \(was before\)\n$')
        self.host.stop()
        self.host.start()
        wait('there is a leader', lambda: self.host.jaco(
            'kv', 'del', 'w/1').returncode == 0)
        self.assertRegex(watch.stdout.readline(),
                         br'^DELETE .* w/1  \(was after\)\n$')
        watch.send_signal(signal.SIGINT)
        self.assertEqual(watch.wait(20), 0)

    def test_a_watch_may_begin_before_there_is_a_leader(self) -> None:
        second = self.started_host(node_name='node-2')
        second.join(self.host)
        self.host.stop()
        watch = self.popen('watch', 'w', '--socket', second.socket)
        time.sleep(3)
        self.assertIsNone(watch.poll())
        self.host.start()
        assert watch.stdout is not None
        events = threading.Event()

        def write() -> None:
            while not events.wait(0.3):
                self.host.jaco('kv', 'put', 'w', 'x')
        writer = threading.Thread(target=write)
        writer.start()
        self.assertIn(b' w  x', watch.stdout.readline())
        events.set()
        writer.join()

    def test_transactions(self) -> None:
        path = os.path.join(self.host.root, 'txn')
        with open(path, 'w', encoding='utf-8') as file:
            file.write('create("seat") = "0"\n\nput seat ann\n\nget seat\n')
        self.assertEqual(self.kv('txn', path), 'The conditions hold\nPut\n')
        self.assertEqual(self.host.jaco('kv', 'txn', path,
                                        '--must-hold').returncode, 2)
        again = self.kv('txn', path)
        self.assertTrue(again.startswith('The conditions do not hold\nKEY'))
        self.assertTrue(again.endswith('  ann\n'), again)

    def test_leases(self) -> None:
        lease = self.kv('lease', 'grant', '60').strip()
        self.kv('put', 'leased', 'x', '--lease', lease)
        self.assertRegex(self.kv('lease', 'list'),
                         rf'^LEASE .*\n{lease} +\d+ of 60 s +leased\n$')
        self.assertRegex(self.kv('get', 'leased'), f' {lease} +x\n$')
        listed = json.loads(self.kv('lease', 'list', '-o', 'json'))
        self.assertEqual(listed['leases'], [{'ID': str(int(lease, 16)),
                                             'hex_ID': lease}])
        self.assertRegex(self.kv('lease', 'timetolive', lease, '--keys'),
                         rf'^Lease {lease} ends in \d+ of 60 s\n  leased\n$')
        self.assertIn('renewed for 60 s',
                      self.kv('lease', 'keep-alive', lease, '--once'))
        self.kv('lease', 'revoke', lease)
        self.assertIn('not_found', self.refused('get', 'leased'))
        self.assertIn('not_found', self.refused('lease', 'revoke', lease))
        self.assertIn('not_found', self.refused('lease', 'timetolive', lease))

    def test_a_lease_outlives_a_restart(self) -> None:
        lease = self.kv('lease', 'grant', '6').strip()
        renewal = self.popen('lease', 'keep-alive', lease)
        assert renewal.stdout is not None
        renewal.stdout.readline()
        self.host.stop()
        time.sleep(3)
        self.host.start()
        self.assertIn(b'was renewed', renewal.stdout.readline())
        self.assertIsNone(renewal.poll())

    def test_a_lock_is_of_one(self) -> None:
        first = self.popen('lock', 'l', '--', 'sh', '-c',
                           'echo "$JACO_LOCK_REVISION"; exec sleep 60')
        assert first.stdout is not None
        revision = int(first.stdout.readline())
        second = self.popen('lock', 'l', '--', 'sh', '-c',
                            '[ "$JACO_LOCK_REVISION" -gt "$0" ] && exit 7',
                            str(revision))
        time.sleep(1)
        self.assertIsNone(second.poll())
        first.terminate()
        self.assertEqual(first.wait(20), 128 + signal.SIGTERM)
        self.assertEqual(second.wait(20), 7)
        self.assertEqual(self.kv('get', '', '--prefix', '--count-only'), '0\n')

    def test_a_lost_lock_ends_its_command(self) -> None:
        holder = self.popen('lock', 'l', '--ttl', '3', '--', 'sh', '-c',
                            'echo begun; exec sleep 60')
        assert holder.stdout is not None and holder.stderr is not None
        holder.stdout.readline()
        self.kv('del', 'l/', '--prefix')
        self.assertEqual(holder.wait(20), 1)
        self.assertIn(b'conflict: l was lost', holder.stderr.read())

    def test_command_exits_with_its_parent(self) -> None:
        holder = self.popen('lock', 'l', '--ttl', '2', '--', 'sh', '-c',
                            'echo begun; exec sleep 60')
        assert holder.stdout is not None
        self.assertEqual(holder.stdout.readline(), b'begun\n')
        holder.kill()
        # The child command shares the pipe, so EOF shows that it has exited
        # too.
        self.assertEqual(holder.stdout.read(), b'')
        follower = self.popen('lock', 'l', '--', 'echo', 'next')
        self.assertEqual(follower.communicate(timeout=20)[0], b'next\n')

    def test_elections(self) -> None:
        self.assertIn('not_found: no leader is elected',
                      self.refused('elect', 'boss'))
        self.assertIn('a value is required',
                      self.refused('elect', 'boss', '--', 'true'))
        self.assertIn('/bin/true is a program',
                      self.refused('elect', 'boss', '/bin/true'))
        boss = self.popen('elect', 'boss', 'ann')
        assert boss.stdout is not None
        self.assertTrue(boss.stdout.readline().startswith(b'boss/'))
        self.assertEqual(self.kv('elect', 'boss'), 'ann\n')
        boss.terminate()
        self.assertEqual(boss.wait(20), 0)
        self.assertIn('not_found: no leader is elected',
                      self.refused('elect', 'boss'))

    def new_etcd(self) -> tuple[Host, FakeEtcd, str]:
        """Returns the backing jacod, a new fake etcd and the etcd's URL."""
        other = self.single_server()
        server = serve_etcd(other)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return other, server, f'http://127.0.0.1:{server.server_port}'

    def put_many(self, host: Host, count: int) -> None:
        for begin in range(0, count, 100):
            path = os.path.join(self.host.root, 'txn')
            with open(path, 'w', encoding='utf-8') as file:
                file.write('\n' + ''.join(
                    f'put k/{i:04} x\n'
                    for i in range(begin, min(count, begin + 100))))
            host.command('kv', 'txn', path)

    def test_leases_live_while_keys_are_copied(self) -> None:
        other, server, etcd = self.new_etcd()
        lease = self.kv('lease', 'grant', '3').strip()
        self.popen('lease', 'keep-alive', lease)
        self.kv('put', 'a', 'x', '--lease', lease)
        self.put_many(self.host, 500)
        server.before_write = lambda: time.sleep(1.3)
        self.assertIn(' and 1 lease; ', self.kv('export', etcd))
        self.assertIn(f' {lease} ', other.command('kv', 'get', 'a'))

    def test_a_source_may_compact_while_it_is_copied(self) -> None:
        other, server, etcd = self.new_etcd()
        self.put_many(other, 300)

        def compact() -> None:
            server.before_page = None
            other.command('kv', 'put', 'k/0000', 'changed')
            other.command('kv', 'put', 'k/0299', 'changed')
            revision = json.loads(other.command(
                'kv', 'get', 'k/0299', '-o', 'json'))['header']['revision']
            other.call('POST', '/v1/etcd/kv/compaction',
                       json.dumps({'revision': revision}))
        server.before_page = compact
        said = self.kv('import', etcd)
        self.assertIn('Imported 300 keys', said)
        self.assertIn('has compacted revision', said)
        for key in ('k/0000', 'k/0299'):
            self.assertEqual(self.kv('get', key, '--print-value-only'),
                             'changed')

    def test_an_interrupted_copy_says_how_to_go_on(self) -> None:
        other, server, etcd = self.new_etcd()
        self.put_many(self.host, 300)
        server.before_write = lambda: time.sleep(1)
        copy = self.popen('export', etcd)
        wait('some are there', lambda: other.command(
            'kv', 'get', '', '--prefix', '--count-only') != '0\n')
        copy.send_signal(signal.SIGINT)
        self.assertEqual(copy.wait(20), 128 + signal.SIGINT)
        assert copy.stderr is not None
        resume = copy.stderr.read().decode().splitlines()[-1].split()
        self.assertEqual(resume[0], '--resume')
        self.kv('export', etcd, *resume)
        self.assertEqual(other.command('kv', 'get', '', '--prefix',
                                       '--count-only'), '300\n')

    def test_import_and_export(self) -> None:
        other, server, etcd = self.new_etcd()
        lease = other.command('kv', 'lease', 'grant', '900').strip()
        other.command('kv', 'put', 'leased', 'x', '--lease', lease)
        for page in range(3):
            path = os.path.join(self.host.root, 'txn')
            with open(path, 'w', encoding='utf-8') as file:
                file.write('\n' + ''.join(f'put k/{page}/{i:03} {i}\n'
                                          for i in range(100)))
            other.command('kv', 'txn', path)

        self.assertRegex(self.kv('import', etcd),
                         r'^Imported 301 keys as of revision \d+ and 1 lease')
        self.assertEqual(self.kv('get', '', '--prefix', '--print-value-only'),
                         other.command('kv', 'get', '', '--prefix',
                                       '--print-value-only'))
        self.assertIn('of 900 s\n  leased\n',
                      self.kv('lease', 'timetolive', lease, '--keys'))
        self.assertIn('conflict: 301 of the keys are there already, the first '
                      'is k/0/000', self.refused('import', etcd))
        other.command('kv', 'put', 'new/1', 'x')
        self.assertIn('Imported 1 key ',
                      self.kv('import', etcd, '--prefix', 'new/'))
        self.kv('del', 'new/1')

        # An interrupted copy resumes where it stopped.
        other.command('kv', 'del', '', '--prefix')
        server.writes_left = 2
        broken = self.refused('export', etcd)
        self.assertIn('Error: ', broken)
        server.writes_left = 1_000_000
        advice, resume = broken.splitlines()[-2:]
        self.assertTrue(resume.startswith('  --resume '), broken)
        place = resume.split()[1]
        copied = int(advice.split()[0])
        self.assertGreater(copied, 0)
        self.assertIn(f'Exported {301 - copied} keys',
                      self.kv('export', etcd, '--resume', place))
        self.assertEqual(other.command('kv', 'get', '', '--prefix',
                                       '--count-only'), '301\n')


if __name__ == '__main__':
    main()
