"""Servers on which a test walks a page of the manual.

The programs are the first arguments of the test: JACOD JACO.
"""

import os
import shutil
import sys
import tempfile
import unittest

from e2e_host import TASK_USER, Host, wait
from manual_commands import ManualPage

JACOD, JACO = (os.path.abspath(p) for p in sys.argv[1:3])
# Paths that the manual has, for which a test has others.
DATA_DIR = '/var/lib/jaco'


class PageTest(unittest.TestCase):
    """Servers, and a directory in which an operator works."""

    def setUp(self) -> None:
        root = tempfile.mkdtemp(prefix='jaco-desk-', dir='/tmp')
        self.addCleanup(shutil.rmtree, root)
        self.programs = os.path.join(root, 'bin')
        self.desk = os.path.join(root, 'desk')
        os.mkdir(self.programs)
        os.mkdir(self.desk)
        os.symlink(JACO, os.path.join(self.programs, 'jaco'))
        # The environment of a shell that knows no server.
        self.shell = {'PATH': self.programs + ':' + os.environ['PATH'],
                      'HOME': self.desk}

    def write(self, name: str, text: str, directory: str = '') -> str:
        """A file on the desk, or elsewhere, that may be run; its path."""
        path = os.path.join(directory or self.desk, name)
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)
        os.chmod(path, 0o700)
        return path

    def host(self, number: int, **settings: str) -> Host:
        """A server that runs and belongs to no cluster."""
        host = Host(JACOD, JACO, node_name=f'node-{number}',
                    agent_task_user=TASK_USER, **settings)
        self.addCleanup(host.close)
        host.has_agent = True
        host.start()
        return host

    def remote(self, host: Host) -> dict[str, str]:
        """The environment of a client elsewhere, with a token and ca.crt."""
        shutil.copy(os.path.join(host.data, 'node', 'ca.crt'), self.desk)
        return self.on(host) | {'JACO_CA_CERT': 'ca.crt',
                                'JACO_TOKEN': self.token}

    def cluster(self, size: int) -> list[Host]:
        """So many servers, of which the most that can do so vote."""
        hosts: list[Host] = []
        for number in range(1, size + 1):
            host = self.host(number)
            if hosts:
                host.join(hosts[0])
            else:
                self.token = host.init()
            hosts.append(host)
        wait('all vote', lambda: self.voters(hosts[0]) == size)
        return hosts

    def voters(self, host: Host) -> int:
        """How many there are, as the leader says."""
        status, answer = host.call('GET', '/v1/operator/raft/configuration')
        if status != 200:
            return 0
        return sum(server['Voter'] for server in answer['Servers'])

    def on(self, host: Host) -> dict[str, str]:
        """The environment of a shell on that host."""
        return self.shell | {'JACO_SOCKET': host.socket,
                             'JACO_DATA_DIR': host.data}

    def rotate(self, page: ManualPage, host: Host) -> None:
        """The page has both commands; retire-ca waits for who has to renew."""
        page.run('jaco cluster rotate-ca', self.on(host))
        wait('all have renewed', lambda: host.jaco(
            'cluster', 'retire-ca').returncode == 0)
        page.run('jaco cluster retire-ca', self.on(host))
