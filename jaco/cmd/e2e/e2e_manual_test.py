#!/usr/bin/env python3
"""Runs every command of the runbook and security pages on real servers.

    e2e_manual_test.py JACOD JACO RUNBOOK SECURITY
"""

import concurrent.futures
import json
import os
import sys
import time

from harness.cluster import agreed_leader
from harness.main import main
from harness.server import Host
from manual_commands import ManualPage
from manual_servers import DATA_DIR, PageTest

RUNBOOK, SECURITY = (os.path.abspath(p) for p in sys.argv[3:5])


class RunbookTest(PageTest):

    def setUp(self) -> None:
        super().setUp()
        self.page = ManualPage(RUNBOOK)

    def write_for_nobody(self, leader: Host, writes: int) -> None:
        """Sends writes to a leader that has no followers, then kills it."""
        with concurrent.futures.ThreadPoolExecutor(writes) as pool:
            for number in range(writes):
                pool.submit(leader.issue, f'unheard-{number}')
            time.sleep(0.5)
            leader.kill()

    def last_of(self, name: str) -> tuple[int, int]:
        """Returns the term and index of the last entry in `name`.json."""
        path = os.path.join(self.desk, name + '.json')
        with open(path, encoding='utf-8') as file:
            last = json.load(file)['log']['last']
        return last['term'], last['index']

    def test_every_command(self) -> None:
        hosts = self.cluster(3)
        old = agreed_leader(hosts)
        heir, lost = [host for host in hosts if host is not old]
        for host in (heir, lost):
            host.kill()
        self.write_for_nobody(old, writes=40)
        for host in (heir, lost):
            host.start()
        agreed_leader([heir, lost])
        self.assertEqual(heir.issue('acknowledged')[0], 200)
        lost.kill()
        self.recover([old, heir])
        self.assertIn('acknowledged', old.identities())
        self.look([old, heir])
        self.rotate(self.page, heir)
        self.page.check_all_run()

    def recover(self, left: list[Host]) -> None:
        """Recovers a cluster in which the longest log is not the newest."""
        old, heir = left
        heir.stop()
        self.page.do('systemctl stop jacod', lambda: None)
        for host in left:
            self.page.run('jaco operator raft info -o json >node-1.json',
                          self.on(host), {'node-1': host.name}, self.desk)
        old_term, old_index = self.last_of(old.name)
        term, index = self.last_of(heir.name)
        self.assertLess(old_term, term)
        self.assertGreater(old_index, index)
        said = self.page.run('jaco operator raft info node-*.json',
                             self.on(old), directory=self.desk)
        self.assertRegex(said, rf'{heir.name} .* votes ')
        self.assertRegex(said, rf'{old.name} .* catches up ')
        self.assertIn('No output from node-', said)
        self.page.run(
            'jaco operator raft info -o json node-*.json >peers.json',
            self.on(old), directory=self.desk)
        for host in left:
            self.page.run(
                'install -o jaco -g jaco -m 0600 peers.json '
                '/var/lib/jaco/raft/peers.json', self.on(host),
                {'-o jaco -g jaco ': '', DATA_DIR: host.data}, self.desk)
        for host in left:
            self.page.do('systemctl start jacod', host.start)
        self.assertIs(agreed_leader(left), heir)
        for host in left:
            self.assertIn('peers.json was applied and removed',
                          host.read_log())

    def look(self, hosts: list[Host]) -> None:
        """Runs the commands that inspect a stopped server."""
        host = hosts[0]
        host.stop()
        on = self.on(host)
        self.assertIn(host.name, self.page.run(
            'jaco operator raft info --data-dir /var/lib/jaco', on,
            {DATA_DIR: host.data}))
        self.assertIn('INDEX', self.page.run(
            'jaco operator raft logs --from 100 --to 120', on))
        self.assertIn('acknowledged', self.page.run(
            'jaco operator raft state', on))
        host.start()
        agreed_leader(hosts)


class SecurityTest(PageTest):

    def test_every_command(self) -> None:
        # e2e_browser_tls_test runs that section.
        page = ManualPage(SECURITY, without=('Trust the browser CA',))
        host, = self.cluster(1)
        api = {'https://10.0.0.5:7000': 'https://' + host.api}
        export = 'export JACO_CA_CERT=ca.crt JACO_TOKEN=...'
        page.run(export, self.on(host))
        remote = self.remote(host)
        for start in ('jaco token list', 'curl --cacert'):
            command = next(c for c in page.commands if c.startswith(start))
            self.assertIn('bootstrap',
                          page.run(command, remote, api, self.desk))
        self.seal(page, host)
        self.rotate(page, host)
        page.check_all_run()

    def seal(self, page: ManualPage, host: Host) -> None:
        """Configures the seal key directly, as systemd-creds needs systemd."""
        key = os.path.join(self.desk, 'jaco-seal-key')
        page.run('(umask 077; od -An -v -N32 -tx1 /dev/urandom | '
                 "tr -d ' \\n' >/run/jaco-seal-key)",
                 self.on(host), {'/run/jaco-seal-key': key})
        for command in page.commands:
            if 'systemd' in command or 'systemctl' in command:
                page.do(command, lambda: host.configure(seal_key_file=key))
        host.stop()
        host.start()
        self.assertIn('bootstrap', host.identities())


if __name__ == '__main__':
    main()
