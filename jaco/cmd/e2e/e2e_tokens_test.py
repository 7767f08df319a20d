#!/usr/bin/env python3
"""Tests the permissions and expiry of restricted tokens.

    e2e_tokens_test.py JACOD JACO
"""

import os
import subprocess
import time

from harness.cases import JACO, HostTest
from harness.main import main
from harness.server import Host


class TokensTest(HostTest):

    host: Host

    def setUp(self) -> None:
        self.host = self.started_host()
        self.host.init()

    def issue(self, name: str, *arguments: str) -> str:
        said = self.host.command('token', 'issue', '--name', name, *arguments)
        return said.split('): ')[1].strip()

    def use(self, token: str, *command: str
            ) -> subprocess.CompletedProcess[str]:
        authority = os.path.join(self.host.data, 'node', 'ca.crt')
        return subprocess.run(
            [JACO, *command], capture_output=True, text=True, timeout=60,
            check=False, env=dict(os.environ, JACO_TOKEN=token,
                                  JACO_SERVER=self.host.api,
                                  JACO_CA_CERT=authority))

    def ok(self, token: str, *command: str) -> None:
        done = self.use(token, *command)
        self.assertEqual(done.returncode, 0, done.stderr)

    def fails(self, code: str, token: str, *command: str) -> None:
        done = self.use(token, *command)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn('Error: %s: ' % code, done.stderr)

    def test_a_name_can_be_taken_again(self) -> None:
        first = self.issue('ops')
        self.assertEqual(
            self.host.jaco('token', 'issue', '--name', 'ops').returncode, 1)
        self.host.command('token', 'revoke', 'ops')
        second = self.issue('ops')
        self.fails('token_invalid', first, 'token', 'list')
        self.ok(second, 'token', 'list')

    def test_a_token_ends(self) -> None:
        token = self.issue('guest', '--expires', '4s')
        self.ok(token, 'token', 'list')
        time.sleep(4)
        self.fails('token_invalid', token, 'token', 'list')
        self.ok(self.issue('guest'), 'token', 'list')
        self.assertEqual(self.host.jaco('token', 'issue', '--name', 'late',
                                        '--expires', '2001-01-01').returncode,
                         1)

    def test_a_token_that_may_only_read(self) -> None:
        token = self.issue('viewer', '--read-only')
        for command in (['cluster', 'status'], ['token', 'list'], ['audit'],
                        ['node', 'list']):
            self.ok(token, *command)
        path = os.path.join(self.host.root, 'txn')
        for text, may in (('get a', True), ('put a b', False)):
            with open(path, 'w', encoding='utf-8') as file:
                file.write('\n' + text)
            done = self.use(token, 'kv', 'txn', path)
            self.assertEqual(done.returncode, 0 if may else 1, done.stderr)
        for command in (['token', 'issue', '--name', 'x'],
                        ['token', 'revoke', 'viewer'],
                        ['node', 'issue-join-token']):
            self.fails('permission_denied', token, *command)

    def test_an_ordinary_token_has_no_power_over_privileged_ones(self) -> None:
        ordinary = self.issue('ordinary')
        privileged = self.issue('privileged', '--allow-privileged')
        self.fails('permission_denied', ordinary, 'token', 'revoke',
                   'privileged')
        self.fails('permission_denied', ordinary, 'cluster', 'rotate-ca')
        self.ok(privileged, 'cluster', 'rotate-ca')
        self.ok(privileged, 'token', 'revoke', 'ordinary')


if __name__ == '__main__':
    main()
