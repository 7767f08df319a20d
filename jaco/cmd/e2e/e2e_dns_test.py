#!/usr/bin/env python3
"""Tests that dig can look up the services of a real job.

    e2e_dns_test.py JACOD JACO
"""

import json
import pathlib
import shutil
import socket
import subprocess
import unittest

from harness.cases import HostTest
from harness.main import main
from harness.network import free_port
from harness.probe import TASK_USER
from harness.wait import wait

CONNECTIONS_MAX = 64
SECOND = 10**9
# A job whose health check passes while the file `well` exists.
JOB = {'ID': 'web', 'TaskGroups': [{
    'Name': 'g', 'EphemeralDisk': {'SizeMB': 10},
    'Networks': [{'DynamicPorts': [{'Label': 'http'}]}],
    'Tasks': [{
        'Name': 't', 'Driver': 'raw_exec',
        'Config': {'command': 'sh', 'args': [
            '-c', 'echo $NOMAD_PORT_http >well; exec sleep 999']},
        'Resources': {'CPU': 10, 'MemoryMB': 16},
        'LogConfig': {'MaxFiles': 1, 'MaxFileSizeMB': 1},
        'Services': [{
            'Name': 'Web', 'PortLabel': 'http', 'Tags': ['blue'],
            'Checks': [{'Type': 'script', 'Command': 'test',
                        'Args': ['-s', 'well'], 'Interval': SECOND,
                        'Timeout': 5 * SECOND}]}]}]}]}


@unittest.skipUnless(shutil.which('dig'), 'needs dig')
class DnsTest(HostTest):

    def setUp(self) -> None:
        self.port = free_port()
        self.host = self.new_host(
            agent_task_user=TASK_USER, dns_listen=f'127.0.0.1:{self.port}',
            dns_domain='consul')

    def dig(self, *arguments: str) -> str:
        return subprocess.run(
            ['dig', '-r', '@127.0.0.1', '-p', str(self.port), *arguments],
            capture_output=True, text=True, check=True).stdout

    def test_a_service_is_found_while_it_is_healthy(self) -> None:
        self.host.has_agent = True
        self.host.start()
        self.assertIn('SERVFAIL', self.dig('web.service.consul'))
        self.host.init()
        self.assertIn('NXDOMAIN', self.dig('web.service.consul'))
        status, said = self.host.call('PUT', '/v1/jobs',
                                      json.dumps({'Job': JOB}))
        self.assertEqual(status, 200, said)
        wait('an address', lambda: self.dig('+short', 'web.service.consul'))
        well, = pathlib.Path(self.host.agent_dir).glob('alloc/*/t/well')
        for way in '+notcp', '+tcp':
            self.assertEqual(self.dig(way, '+short', 'BLUE.web.service.consul'),
                             '127.0.0.1\n')
            self.assertEqual(
                self.dig(way, '+short', '_web._tcp.service.consul', 'SRV'),
                f'1 1 {int(well.read_text())} 7f000001.addr.consul.\n')
        self.assertIn('REFUSED', self.dig('web.service.jaco'))
        well.unlink()
        wait('a denial', lambda: 'NXDOMAIN' in self.dig('web.service.consul'))

    def test_idle_connections_are_evicted(self) -> None:
        self.host.start()
        idle = [socket.create_connection(('127.0.0.1', self.port), 5)
                for _ in range(CONNECTIONS_MAX)]
        for connection in idle:
            self.addCleanup(connection.close)
        self.assertEqual(
            self.dig('+tcp', '+keepopen', '+short', 'consul', 'SOA', 'consul',
                     'SOA'), 'consul. hostmaster.consul. 1 0 0 0 0\n' * 2)
        self.assertEqual(idle[0].recv(1), b'')

    def test_a_port_that_is_taken_ends_the_start(self) -> None:
        with socket.socket(type=socket.SOCK_DGRAM) as other:
            other.bind(('127.0.0.1', self.port))
            self.assertRegex(self.host.refuse_to_start(), 'conflict.*for UDP')


if __name__ == '__main__':
    main()
