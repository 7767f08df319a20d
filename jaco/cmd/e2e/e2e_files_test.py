#!/usr/bin/env python3
"""Tests file arguments, file encodings and redirected output.

    e2e_files_test.py JACOD JACO
"""

import json
import os
import signal
import stat
import subprocess
from typing import Any

from harness.cases import JACO, JACOD, HostTest
from harness.main import main
from harness.network import free_port
from harness.server import Host

PASSPHRASE = 'a passphrase'


class FilesTest(HostTest):
    """Starts one server and runs commands over its Unix socket."""

    host: Host

    def setUp(self) -> None:
        self.host = self.started_host()

    def path(self, name: str, content: bytes | None = None) -> str:
        path = os.path.join(self.host.root, name)
        if content is not None:
            with open(path, 'wb') as file:
                file.write(content)
        return path

    def run_jaco(self, *arguments: str, **options: Any
                 ) -> subprocess.CompletedProcess[bytes]:
        options.setdefault('stdout', subprocess.PIPE)
        return subprocess.run(
            [JACO, *arguments, '--socket', self.host.socket], timeout=60,
            stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, check=False,
            **options)

    def ok(self, *arguments: str, **options: Any) -> bytes:
        done = self.run_jaco(*arguments, **options)
        self.assertEqual(done.returncode, 0, done.stderr.decode())
        return done.stdout

    def fails(self, said: str, *arguments: str, **options: Any) -> str:
        done = self.run_jaco(*arguments, **options)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(said, done.stderr.decode())
        return done.stderr.decode()

    def backup(self, output: str, *arguments: str, **options: Any) -> bytes:
        passphrase = self.path('passphrase', PASSPHRASE.encode())
        return self.ok('backup', '--output', output, '--passphrase-file',
                       passphrase, *arguments, **options)

    def assert_opens(self, path: str, passphrase: bytes) -> None:
        file = self.path('typed', passphrase)
        self.assertIn(b'backup', self.ok('operator', 'snapshot', 'inspect',
                                         path, '--passphrase-file', file))


class OutputTest(FilesTest):

    def setUp(self) -> None:
        super().setUp()
        self.host.init()

    def test_a_device_is_written_into(self) -> None:
        null = self.path('null')  # A substitute for /dev/null.
        try:
            os.mknod(null, 0o666 | stat.S_IFCHR, os.makedev(1, 3))
        except PermissionError:
            self.skipTest('devices cannot be made here')
        self.backup(null)
        self.ok('operator', 'snapshot', 'save', null)
        self.assertTrue(stat.S_ISCHR(os.stat(null).st_mode))

    def test_a_link_is_followed(self) -> None:
        os.mkdir(self.path('disk'))
        latest = self.path('latest')
        for target in ('disk/new', 'disk/old'):
            if target == 'disk/old':
                self.path(target, b'old')
                os.unlink(latest)
            os.symlink(target, latest)
            self.backup(latest)
            self.assertEqual(os.readlink(latest), target)
            self.assert_opens(self.path(target), PASSPHRASE.encode())
            mode = stat.S_IMODE(os.stat(self.path(target)).st_mode)
            self.assertEqual(mode, 0o600)

    def test_standard_output_gets_the_whole_backup(self) -> None:
        stdout = self.path('stdout')
        os.symlink('/proc/self/fd/1', stdout)
        for output in ('-', stdout, '/dev/stdout'):
            piped = self.backup(output, cwd=self.host.root)
            self.assertGreater(len(piped), 1000)
            self.assert_opens(self.path('piped', piped), PASSPHRASE.encode())
        with open(self.path('file'), 'wb') as file:
            self.backup('-', stdout=file)
        self.assert_opens(self.path('file'), PASSPHRASE.encode())
        self.assertFalse(os.path.exists(self.path('-')))
        self.assertGreater(len(self.ok('operator', 'snapshot', 'save', '-')),
                           1000)

    def test_a_pipe_gets_the_whole_backup_or_an_error(self) -> None:
        reader, writer = os.pipe()
        os.close(reader)
        self.fails('standard output', 'backup', '--output', '-',
                   stdout=writer)
        os.close(writer)
        fifo = self.path('fifo')
        os.mkfifo(fifo)
        with subprocess.Popen(['cat', fifo], stdout=subprocess.PIPE) as cat:
            self.backup(fifo)
            piped = cat.communicate(timeout=60)[0]
        self.assertTrue(stat.S_ISFIFO(os.stat(fifo).st_mode))
        self.assert_opens(self.path('piped', piped), PASSPHRASE.encode())

    def test_output_that_cannot_be_written_is_said(self) -> None:
        with open('/dev/full', 'wb') as full:
            said = self.fails('cannot write to standard output: No space left',
                              'token', 'issue', '--name', 'ops', stdout=full)
            self.assertIn('`jaco token revoke ops`', said)
            self.fails('No space left', 'token', 'list', stdout=full)
            lost = self.path('lost')
            self.fails('repeat the command', 'backup', '--output', lost,
                       stdout=full)
            # The backup is deleted, because its key could not be printed.
            self.assertFalse(os.path.exists(lost))
        reader, writer = os.pipe()
        os.close(reader)
        self.fails('Broken pipe', 'node', 'issue-join-token', stdout=writer)
        os.close(writer)

    def test_a_backup_with_another_key_stays(self) -> None:
        file = self.path('demo.backup')
        first = json.loads(self.ok('backup', '--output', file, '-o', 'json'))
        self.assertEqual(first['file'], file)
        self.assertEqual(first['bytes'], os.path.getsize(file))
        self.fails('encrypted with another key', 'backup', '--output', file)
        self.assert_opens(file, first['backup_key'].encode())
        self.backup(file, '--force')
        self.backup(file)  # The same passphrase needs no --force.
        self.fails('json is an output format', 'backup', '-o', 'json')
        self.fails('--output is empty', 'backup', '--output', '')
        # Bad paths are reported as user errors, not as internal errors.
        os.symlink('loop', self.path('loop'))
        for path in (self.path('loop'), self.path('a' * 300)):
            self.fails('validation_failed: ', 'backup', '--output', path)

    def test_a_passphrase_is_the_same_in_every_file(self) -> None:
        for number, saved in enumerate((
                b'\xef\xbb\xbfp\xc3\xa4ssphrase\r\n',
                'p\u00e4ssphrase\r\n'.encode('utf-16'),
                'pa\u0308ssphrase'.encode())):
            file = self.path('%d.backup' % number)
            self.ok('backup', '--output', file, '--passphrase-file',
                    self.path('saved', saved))
            self.assert_opens(file, 'p\u00e4ssphrase'.encode())
            self.fails('save it as UTF-8', 'operator', 'snapshot', 'inspect',
                       file, '--passphrase-file',
                       self.path('latin', b'p\xe4ssphrase'))
        self.fails('too short', 'backup', '--output', self.path('x'),
                   '--passphrase-file', self.path('short', b'a\n'))
        self.fails('save it as UTF-8', 'backup', '--output', self.path('x'),
                   '--passphrase-file', self.path('latin', b'p\xe4ssphrase'))


class SettingsTest(FilesTest):

    def jacod(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([JACOD, *arguments], capture_output=True,
                              text=True, timeout=60, check=False,
                              cwd=self.host.root)

    def test_check(self) -> None:
        good = self.jacod('--check', '--config', self.host.config)
        self.assertEqual((good.returncode, good.stderr), (0, ''))
        bad = self.path('bad.yaml', b'data_dir: ~/jaco\n')
        refused = self.jacod('--check', '--config', bad)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(bad + ':1: data_dir: "~/jaco"', refused.stderr)
        missing = self.path('missing.yaml', b'seal_key_file: /no/such\n')
        self.assertEqual(self.jacod('--check', '--config',
                                    missing).returncode, 1)
        group = self.path('group.yaml', b'socket_group: no-such-group\n')
        self.assertIn('there is no group no-such-group',
                      self.jacod('--check', '--config', group).stderr)
        # systemd runs `jacod --check` before a reload, without access to the
        # credentials.
        hidden = '/run/credentials/jacod.service/%s'
        config = self.path(
            'credentials.yaml',
            ('seal_key_file: %s\nbootstrap_key_file: %s\n' %
             (hidden % 'seal', hidden % 'bootstrap')).encode())
        reload = self.jacod('--check', '--config', config)
        self.assertEqual((reload.returncode, reload.stderr), (0, ''))
        for name in 'seal', 'bootstrap':
            self.assertIn('Not checked: ' + hidden % name, reload.stdout)
        self.assertFalse(os.path.exists(self.path('data/~')))

    def test_dev_uses_what_it_is_told(self) -> None:
        port = free_port()
        config = self.path(
            'dev.yaml', b'listen_addr: localhost:%d\n' % port)
        with subprocess.Popen([JACOD, '--dev', '--config', config],
                              stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True) as dev:
            try:
                assert dev.stdout is not None
                lines = [dev.stdout.readline(), dev.stdout.readline()]
                self.assertIn('http://127.0.0.1:%d\n' % port, lines[0])
                saved = subprocess.run(
                    [JACO, 'operator', 'snapshot', 'save', self.path('snap'),
                     '--server', 'http://127.0.0.1:%d' % port],
                    env=dict(os.environ, JACO_TOKEN=lines[1].split()[-1]),
                    capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(saved.returncode, 0, saved.stderr)
            finally:
                dev.terminate()
        refused = self.jacod('--dev', '--data-dir', 'data')
        self.assertEqual(refused.returncode, 1)
        self.assertIn('data_dir is set', refused.stderr)

    def test_the_next_server_is_asked_when_one_does_not_answer(self) -> None:
        token = self.host.init()
        environment = dict(
            os.environ, JACO_TOKEN=token,
            JACO_CA_CERT=os.path.join(self.host.data, 'node', 'ca.crt'),
            JACO_SERVER='127.0.0.1:%d,%s' % (free_port(), self.host.api))
        for command in (['token', 'issue', '--name', 'ops'],
                        ['token', 'list']):
            done = subprocess.run([JACO, *command], env=environment,
                                  capture_output=True, text=True, timeout=60,
                                  check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn('ops', done.stdout)


class OwnerTest(HostTest):

    def test_one_start_by_root(self) -> None:
        """Starting as root warns; the owner's next start explains the fix."""
        nobody = ['setpriv', '--reuid', 'nobody', '--regid', 'nogroup',
                  '--clear-groups']
        if subprocess.run(nobody + ['true'], capture_output=True,
                          check=False).returncode != 0:
            self.skipTest('only root can become another user')
        host = self.new_host()
        subprocess.run(['chown', '-R', 'nobody', host.root], check=True)
        host.prefix = nobody
        host.start()
        host.init()
        host.stop()
        host.prefix = []
        host.start()
        host.stop(signal.SIGTERM)
        command = 'chown -R nobody: ' + host.data
        self.assertRegex(host.read_log(), 'warn.*' + command)
        host.prefix = nobody
        self.assertIn('run `%s` as root' % command, host.refuse_to_start())
        subprocess.run(command.split(), check=True)
        host.start()


if __name__ == '__main__':
    main('net')
