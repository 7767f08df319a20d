#!/usr/bin/env python3
"""Tests servers that were off for years or had wrong clocks.

    e2e_clock_test.py JACOD JACO SHIFTED_CLOCK
"""

import os
import subprocess
import sys

from harness.cases import JACO, HostTest
from harness.cluster import agreed_leader, form_cluster
from harness.main import main
from harness.server import Host
from harness.wait import wait

SHIFTED_CLOCK = os.path.abspath(sys.argv[3])


def clock(days: int) -> list[str]:
    """Returns a command prefix that moves the wall clock `days` days ahead."""
    return ['env', 'LD_PRELOAD=' + SHIFTED_CLOCK, f'DAYS={days}',
            'ASAN_OPTIONS=verify_asan_link_order=0']


class ClockTest(HostTest):

    def host(self, number: int, days: int = 0) -> Host:
        host = self.new_host(number)
        host.prefix = clock(days)
        host.start()
        return host

    def three(self) -> list[Host]:
        hosts = [self.host(number) for number in (1, 2, 3)]
        self.token = form_cluster(hosts)
        return hosts

    def restart(self, hosts: list[Host], days: int) -> None:
        """Stops all `hosts`, then starts them with a clock `days` ahead."""
        for host in hosts:
            if host.process.poll() is None:
                host.stop()
        for host in hosts:
            host.prefix = clock(days)
            host.start()

    def expect_well(self, hosts: list[Host], name: str) -> None:
        """Checks that writes succeed and no certificate warning is shown."""
        agreed_leader(hosts)
        for host in hosts:
            identity = f'{name}-{host.name}'
            wait('it is written', lambda: host.issue(identity)[0] == 200)
            status = host.command('cluster', 'status')
            self.assertNotIn('Certificate:', status)
            self.assertNotIn('Authority:', status)

    def call(self, host: Host, days: int) -> subprocess.CompletedProcess[str]:
        """Runs a command over TLS, which checks the certificate's dates."""
        ca_cert = os.path.join(host.data, 'node', 'ca.crt')
        return subprocess.run(
            [*clock(days), JACO, 'token', 'list', '--server', host.api,
             '--ca-cert', ca_cert], capture_output=True, text=True, timeout=60,
            env={**os.environ, 'JACO_TOKEN': self.token}, check=False)

    def test_off_for_longer_than_certificates_last(self) -> None:
        hosts = self.three()
        self.restart(hosts, 366)
        self.expect_well(hosts, 'year')
        self.assertEqual(self.call(hosts[1], 366).returncode, 0)
        # Set the clocks back for a while, then correct them.
        self.restart(hosts, 360)
        self.expect_well(hosts, 'back')
        self.restart(hosts, 366)
        self.expect_well(hosts, 'again')
        # One server is down while the others rotate the CA.
        hosts[2].stop()
        self.restart(hosts[:2], 800)
        self.expect_well(hosts[:2], 'two')
        hosts[0].command('cluster', 'rotate-ca')
        self.restart(hosts[2:], 800)
        self.expect_well(hosts, 'three')

    def test_expired_ca(self) -> None:
        hosts = self.three()
        self.restart(hosts, 3700)
        agreed_leader(hosts)
        self.assertRegex(
            hosts[0].command('cluster', 'status'),
            'Authority: +has expired on .*jaco cluster rotate-ca')
        refused = self.call(hosts[0], 3700)
        self.assertRegex(refused.stderr, "peer_untrusted: .*authority's "
                         r'certificate has expired: .*\n'
                         'Next: run `jaco cluster rotate-ca`')
        hosts[1].command('cluster', 'rotate-ca')
        wait('all have renewed', lambda: hosts[1].jaco(
            'cluster', 'retire-ca').returncode == 0)
        self.expect_well(hosts, 'after')
        self.assertEqual(self.call(hosts[0], 3700).returncode, 0)

    def test_fast_clock_at_bootstrap(self) -> None:
        first, second = self.host(1, days=3), self.host(2)
        self.token = first.init()
        self.restart([first], 0)
        agreed_leader([first])
        self.assertRegex(first.command('cluster', 'status'),
                         'Authority: +is not valid before .*rotate-ca')
        joined = second.jaco('node', 'join', '--peer', first.api, '--token',
                             first.new_join_token())
        for refused in (joined, self.call(first, 0)):
            self.assertRegex(
                refused.stderr, 'Error: peer_untrusted: .*not yet valid.*\n'
                'Next: .*clocks.*jaco cluster rotate-ca')
        first.command('cluster', 'rotate-ca')
        wait('it has renewed', lambda: self.call(first, 0).returncode == 0)
        second.join(first)
        self.expect_well([first, second], 'right')


if __name__ == '__main__':
    main()
