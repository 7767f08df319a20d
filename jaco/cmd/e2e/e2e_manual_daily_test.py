#!/usr/bin/env python3
"""Runs the commands of the manual's everyday pages on real servers.

    e2e_manual_daily_test.py JACOD JACO BACKUP CLUSTER COMMANDS
        INSTALL KV OBSERVE SYSUSERS
"""

import json
import os
import subprocess
import sys

from fake_etcd import serve_etcd
from harness.cases import JACOD
from harness.cluster import agreed_leader
from harness.main import main
from harness.network import free_port
from harness.wait import wait
from manual_commands import ManualPage
from manual_servers import PageTest

BACKUP, CLUSTER, COMMANDS, INSTALL, KV, OBSERVE = (
    os.path.abspath(p) for p in sys.argv[3:9])
# The directory that contains packaging/.
ROOT = os.path.dirname(os.path.dirname(os.path.abspath(sys.argv[9])))
# A prefix for commands that run until they are interrupted.
FOR_TWO_SECONDS = 'timeout --preserve-status -s INT 2 '
# The sections of the cluster page that have their own tests.
FORMATION = 'Bootstrap a cluster automatically'
VOTING = 'Manage voters and the leader'


class BackupTest(PageTest):

    def test_every_command(self) -> None:
        # packaging/manual_test.py runs the sections that need systemd.
        page = ManualPage(
            BACKUP, without=('Enable scheduled backups', 'Check a backup'))
        host, = self.cluster(1)
        on = self.on(host)
        self.assertIn('backup_key:', page.run(
            'jaco backup --output /backup/demo-2026-11-21', on,
            {'/backup/': self.desk + '/'}))
        self.write('key', 'correct horse battery')
        self.write('ssh', '#!/bin/sh\nshift\nexec sh -c "$*"\n', self.programs)
        page.run("jaco backup --output - --passphrase-file key | "
                 "ssh store 'cat >demo.backup'", on, directory=self.desk)
        host.issue('late')
        page.run('jaco operator snapshot save before-the-change.snap', on,
                 directory=self.desk)
        host.issue('later')
        page.run('jaco operator snapshot restore before-the-change.snap', on,
                 directory=self.desk)
        self.assertEqual(host.identities(), {'bootstrap', 'late'})
        host.kill()
        heir = self.host(2)
        page.run('jaco restore /backup/demo-2026-11-21 --passphrase-file key',
                 self.on(heir), {'/backup/demo-2026-11-21': 'demo.backup'},
                 self.desk)
        self.assertEqual(heir.identities(), {'bootstrap'})
        page.check_all_run()


class ClusterTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(CLUSTER, without=(FORMATION, VOTING))
        first, = self.cluster(1)
        second = self.host(3)
        on = self.on(first)
        issued = page.run('jaco node issue-join-token', on)
        second.command('node', 'join', '--peer', first.api, '--token',
                       issued.split('--token=')[1].split()[0])
        self.assertEqual(page.run('jaco node remove node-3', on),
                         'Removed node node-3\n')
        page.check_all_run()


class FormationTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(CLUSTER, only=FORMATION)
        path = os.path.join(self.desk, 'the_key')
        key = {'/etc/jaco/bootstrap_key': path}
        page.run('install -m 0640 -o root -g jaco /dev/null '
                 '/etc/jaco/bootstrap_key', self.shell,
                 key | {' -o root -g jaco': ''})
        page.run("od -An -v -N32 -tx1 /dev/urandom | tr -d ' \\n' "
                 '>/etc/jaco/bootstrap_key', self.shell, key)
        first, second = (self.host(number, bootstrap_expect='2',
                                   bootstrap_key_file=path)
                         for number in (1, 2))
        self.assertIn('Joined 1 servers', page.run(
            'jaco server join 10.0.0.5', self.on(first),
            {'10.0.0.5': second.api}))
        agreed_leader([first, second])
        page.check_all_run()


class VotingTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(CLUSTER, only=VOTING)
        hosts = self.cluster(3)
        on = self.on(hosts[0])
        for command in ('jaco operator autopilot get-config',
                        'jaco operator raft list-peers'):
            self.assertTrue(page.run(command, on))
        page.run('jaco operator raft transfer-leadership node-2', on)
        self.assertIs(agreed_leader(hosts), hosts[1])
        page.run('jaco operator autopilot set-config '
                 '--server-stabilization-time 30s --min-quorum 3', on)
        wait('it is healthy', lambda: hosts[0].jaco(
            'operator', 'autopilot', 'health').returncode == 0)
        self.assertIn('Healthy: true',
                      page.run('jaco operator autopilot health', on))
        page.run('jaco operator raft remove-peer node-3', on)
        wait('node-3 knows that it was removed', lambda: 'removed' in
             hosts[2].command('cluster', 'status'))
        page.check_all_run()


class CommandsTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(COMMANDS)
        host, = self.cluster(1)
        remote = self.remote(host)
        self.write('token', self.token + '\n')
        for command in page.commands:
            if command.startswith('export '):
                page.run(command, remote)
        alone = {name: value for name, value in remote.items()
                 if name not in ('JACO_TOKEN', 'JACO_SOCKET')}
        self.assertIn('bootstrap', page.run(
            'jaco token list --server https://10.0.0.5:7000 '
            '--token-file token', alone,
            {'10.0.0.5:7000': host.api}, self.desk))
        silent = f'127.0.0.1:{free_port()}'
        self.assertIn('bootstrap', page.run(
            'jaco token list', remote | {'JACO_SERVER': f'{silent},{host.api}'},
            directory=self.desk))
        page.check_all_run()


class InstallTest(PageTest):
    """Tests the install page; packaging/install_test.sh covers the packages."""

    def test_every_command(self) -> None:
        # packaging/manual_test.py runs the sections that need systemd.
        page = ManualPage(
            INSTALL, without=('Move the data directory', 'Leave the cluster'))
        host = self.host(1)
        page.do('apt install ./jaco_*.deb', lambda: None)
        for directory in ('/usr/lib/sysusers.d/jaco.conf',
                          '/etc/systemd/system/'):
            command = next(c for c in page.commands if c.endswith(directory))
            page.run(command, self.shell, {directory: self.desk + '/'}, ROOT)
        page.do('systemd-sysusers', lambda: None)
        etc = {'/etc': self.desk}
        page.run('install -d -m 0755 /etc/jaco', self.shell, etc)
        written = next(c for c in page.commands if c.startswith('cat >'))
        page.run(written, self.shell, etc)
        settings = os.path.join(self.desk, 'jaco', 'jacod.yaml')
        subprocess.run([JACOD, '--check', '--config', settings], check=True,
                       timeout=60)
        page.do('systemctl daemon-reload', lambda: None)
        page.do('systemctl enable --now jacod jaco-agent', lambda: None)
        on = self.on(host)
        self.assertIn('uninitialized', page.run('jaco cluster status', on))
        self.assertIn('operator_token:',
                      page.run('jaco cluster init --name demo', on))
        page.run('jaco completion bash >/etc/bash_completion.d/jaco', on,
                 {'/etc/bash_completion.d': self.desk + '/jaco'})
        page.check_all_run()


class KvPageTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(KV)
        host, = self.cluster(1)
        on = self.on(host)
        self.write('web.json', '{}')
        self.write('backup.sh',
                   '#!/bin/sh\necho "revision $JACO_LOCK_REVISION"\n')
        self.write('scheduler', '#!/bin/sh\njaco kv elect scheduler\n')
        etcd = self.etcd()
        lease = ''
        # Run the import first, because it fails if the keys already exist.
        for command in sorted(page.commands, key=lambda c: 'import' not in c):
            replaced = {}
            if command.startswith('jaco kv watch'):
                replaced = {'jaco': FOR_TWO_SECONDS + 'jaco'}
            if 'http://10.0.0.9:2379' in command:
                replaced = {'http://10.0.0.9:2379': etcd}
            if '--rev 1' in command:
                # The fake etcd serves no snapshot, so no history is imported.
                replaced['--rev 1'] = '--rev 2'
            if '--rev 42' in command:
                keys = json.loads(host.command('kv', 'get', 'services/web/port',
                                               '-o', 'json'))
                replaced = {'42': str(keys['kvs'][0]['mod_revision'])}
            if 'lease grant' in command:
                replaced = {'lease=$(jaco kv lease grant 60)':
                            'lease=$(jaco kv lease grant 60); echo "$lease"'}
            elif '"$lease"' in command:
                replaced = {'"$lease"': lease}
            said = page.run(command, on, replaced, self.desk)
            if 'lease grant' in command:
                lease = said.strip()
            if 'kv lock' in command:
                self.assertRegex(said, r'^revision \d+\n$')
            if 'kv elect' in command:
                self.assertEqual(said, 'host-1\n')
        page.check_all_run()

    def etcd(self) -> str:
        """Returns the URL of a fake etcd that is backed by another jacod."""
        other, = self.cluster(1)
        other.command('kv', 'put', 'from/elsewhere', 'x')
        etcd = serve_etcd(other)
        self.addCleanup(etcd.server_close)
        self.addCleanup(etcd.shutdown)
        return f'http://127.0.0.1:{etcd.server_port}'


class ObserveTest(PageTest):

    def test_every_command(self) -> None:
        page = ManualPage(OBSERVE)
        host, = self.cluster(1)
        host.issue('alice')
        on = self.on(host)
        self.assertIn('[READY, VOTER]', page.run('jaco cluster status', on))
        self.assertIn('identity=alice', page.run(
            'jaco audit --since 24h --type token_issue,token_revoke', on))
        os.symlink('/bin/cat', os.path.join(self.programs, 'your-collector'))
        self.assertIn('alice', page.run(
            'jaco audit -f -o json | your-collector', on,
            {'jaco': FOR_TWO_SECONDS + 'jaco'}))
        self.assertIn('raft', page.run(
            'jaco monitor', on, {'jaco': FOR_TWO_SECONDS + 'jaco'}))
        self.assertIn('raft', page.run(
            'jaco monitor --log-level debug --server https://10.0.0.5:7000',
            self.remote(host), {'jaco': FOR_TWO_SECONDS + 'jaco',
                                '10.0.0.5:7000': host.api}, self.desk))
        page.check_all_run()


if __name__ == '__main__':
    main()
