#!/usr/bin/env python3
"""Runs the commands in the README on real servers.

    e2e_readme_test.py JACOD JACO JACO_SIM README
"""

import os
import sys

from harness.main import main
from manual_commands import ManualPage
from manual_servers import PageTest

JACO_SIM, README = (os.path.abspath(p) for p in sys.argv[3:5])


class ReadmeTest(PageTest):

    def setUp(self) -> None:
        super().setUp()
        self.page = ManualPage(README)

    def test_every_command(self) -> None:
        self.serve()
        self.simulate()
        for command in self.page.commands:
            if command.startswith(('tools/', './tools/')):
                # Skip the commands that build the project or run this test.
                self.page.do(command, lambda: None)
        self.page.check_all_run()

    def serve(self) -> None:
        """Starts a single-server cluster and adds a second server."""
        first, second = (self.host(number) for number in (1, 2))
        on = self.on(first)
        self.page.do('jacod --config jacod.yaml &', lambda: None)
        said = self.page.run('jaco cluster init --name demo', on)
        self.token = said.split('operator_token:')[1].split()[0]
        self.assertIn('[READY, VOTER]',
                      self.page.run('jaco cluster status', on))
        self.page.run('jaco kv put greeting hello', on)
        self.assertIn('hello', self.page.run('jaco kv get greeting', on))
        self.page.run('jaco token issue --name alice', on)
        self.assertIn('alice', self.page.run(
            'JACO_TOKEN=9c41... jaco token list --server '
            'https://10.0.0.5:7000 --ca-cert ca.crt', self.remote(first),
            {'9c41...': self.token, '10.0.0.5:7000': first.api}, self.desk))
        issued = self.page.run('jaco node issue-join-token', on)
        self.assertIn('Joined cluster.', self.page.run(
            'jaco node join --peer 10.0.0.5:7000 --token ...',
            self.on(second), {'10.0.0.5:7000': first.api,
                              '...': issued.split('--token=')[1].split()[0]}))

    def simulate(self) -> None:
        """Runs the simulator commands with fewer seeds than the README."""
        os.symlink(JACO_SIM, os.path.join(self.programs, 'jaco-sim'))
        self.page.run('jaco-sim run --seed 7', self.shell)
        self.page.run('jaco-sim hunt --seeds 1..10000', self.shell,
                      {'10000': '3'})
        self.page.run('jaco-sim hunt --walk --seeds 1..1000', self.shell,
                      {'1000': '1'})
        said = self.page.run(
            'jaco-sim shrink --seed 3 --lying-disk 1 --out bug.scenario',
            self.shell, directory=self.desk)
        self.assertIn('jaco-sim run --scenario bug.scenario', said)
        self.page.run('jaco-sim report --scenario bug.scenario --out bug.html',
                      self.shell, directory=self.desk)


if __name__ == '__main__':
    main()
