#!/usr/bin/env python3
"""Runs the curl examples in the manual's API pages.

    e2e_manual_api_test.py JACOD JACO ETCD API NOMAD REDIS
"""

import json
import os
import shutil
import sys
import unittest

from harness.main import main
from harness.server import Host
from harness.wait import wait
from manual_commands import ManualPage
from manual_servers import PageTest

ETCD, API, NOMAD, REDIS = (os.path.abspath(p) for p in sys.argv[3:7])
PASSWORD = 'correct horse battery'


class ApiTest(PageTest):

    def test_every_command_of_ours(self) -> None:
        page = ManualPage(API)
        host, = self.cluster(1)
        local, remote = page.commands
        self.assertIn('node-1', page.run(
            local, self.on(host), {'/var/run/jaco/jaco.sock': host.socket}))
        self.assertIn('bootstrap', page.run(
            remote, self.remote(host), {'10.0.0.5:7000': host.api}, self.desk))
        page.check_all_run()

    @unittest.skipUnless(shutil.which('etcdctl'), 'etcdctl is not installed')
    def test_every_command_of_etcds(self) -> None:
        page = ManualPage(ETCD)
        path = os.path.join(self.desk, 'etcd.sock')
        host = self.host(1, etcd_listen=f'[unix://{path}]')
        host.init()
        here = self.on(host)
        export, put, get, lock, curl = page.commands
        page.do(export, lambda: here.update(ETCDCTL_ENDPOINTS='unix://' + path))
        self.assertIn('OK', page.run(put, here))
        self.assertIn('blue', page.run(get, here))
        self.assertIn('alone', page.run(lock, here))
        self.assertIn('kvs',
                      page.run(curl, here, {'/run/jaco/etcd.sock': path}))
        page.check_all_run()

    def test_every_command_of_nomads(self) -> None:
        page = ManualPage(NOMAD)
        host, = self.cluster(1)
        client, curl = page.commands
        # e2e_http_test reads frames in the same way as this client.
        page.do(client, lambda: None)
        log = page.run(curl, self.remote(host),
                       {'10.0.0.5:7000': host.api, 'curl': 'curl -m 2'},
                       self.desk, fails=True)
        self.assertIn('raft', log)
        page.check_all_run()

    def test_every_command_of_redis(self) -> None:
        page = ManualPage(REDIS)
        first, second = (self.host(number, remote_bootstrap='true')
                         for number in (1, 2))
        status, create, join, nodes = page.commands[:4]
        on = self.on(first)
        secret = {'"..."': json.dumps(PASSWORD)}
        self.assertIn('idle', page.run(
            status, on, {'10.0.0.5:7000': first.api}))
        page.run(create, on, {'10.0.0.5:7000': first.api} | secret)
        self.completed(first)
        page.run(join, on, {'10.0.0.6:7000': second.api,
                            '10.0.0.5': first.api} | secret)
        self.completed(second)
        self.token = ''
        self.assertIn('"uid"', page.run(
            nodes, self.remote(first),
            {'10.0.0.5:7000': first.api, '-u admin': f'-u "admin:{PASSWORD}"'},
            self.desk))
        page.run('jaco user set-password ops', on | {'JACO_PASSWORD': PASSWORD})
        self.assertIn('ops', page.run('jaco user list', on))
        page.run('jaco user remove ops', on)
        page.check_all_run()

    def completed(self, host: Host) -> None:
        """Waits until the operation requested at /v1/bootstrap completes."""
        wait('it is in a cluster', lambda: 'completed' in
             host.command('bootstrap', 'status'))


if __name__ == '__main__':
    main()
