"""Servers on which tests run the commands of the manual.

The first two arguments of the test must be the paths JACOD and JACO.
"""

import os
import shutil
import tempfile

from harness.cases import JACO, HostTest
from harness.cluster import form_cluster
from harness.probe import TASK_USER
from harness.server import Host
from harness.wait import wait
from manual_commands import ManualPage

# A path in the manual that tests replace with their own.
DATA_DIR = '/var/lib/jaco'


class PageTest(HostTest):
    """Provides servers and a working directory, `desk`, for the operator."""

    def setUp(self) -> None:
        root = tempfile.mkdtemp(prefix='jaco-desk-', dir='/tmp')
        self.addCleanup(shutil.rmtree, root)
        self.programs = os.path.join(root, 'bin')
        self.desk = os.path.join(root, 'desk')
        os.mkdir(self.programs)
        os.mkdir(self.desk)
        os.symlink(JACO, os.path.join(self.programs, 'jaco'))
        # The environment of a shell that has no server configured.
        self.shell = {'PATH': self.programs + ':' + os.environ['PATH'],
                      'HOME': self.desk}

    def write(self, name: str, text: str, directory: str = '') -> str:
        """Writes an executable file, by default in `desk`; returns its path."""
        path = os.path.join(directory or self.desk, name)
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)
        os.chmod(path, 0o700)
        return path

    def host(self, number: int, **settings: str) -> Host:
        """Starts a server that is not in a cluster yet."""
        host = self.new_host(number, agent_task_user=TASK_USER, **settings)
        host.has_agent = True
        host.start()
        return host

    def remote(self, host: Host) -> dict[str, str]:
        """Returns the environment of a remote client, with token and ca.crt."""
        shutil.copy(os.path.join(host.data, 'node', 'ca.crt'), self.desk)
        return self.on(host) | {'JACO_CA_CERT': 'ca.crt',
                                'JACO_TOKEN': self.token}

    def cluster(self, size: int) -> list[Host]:
        """Starts a cluster of `size` servers and waits until all are voters."""
        hosts = [self.host(number + 1) for number in range(size)]
        self.token = form_cluster(hosts)
        return hosts

    def on(self, host: Host) -> dict[str, str]:
        """Returns the environment of a shell on `host`."""
        return self.shell | {'JACO_SOCKET': host.socket,
                             'JACO_DATA_DIR': host.data}

    def rotate(self, page: ManualPage, host: Host) -> None:
        """Runs rotate-ca, waits for all servers to renew, runs retire-ca."""
        page.run('jaco cluster rotate-ca', self.on(host))
        wait('all have renewed', lambda: host.jaco(
            'cluster', 'retire-ca').returncode == 0)
        page.run('jaco cluster retire-ca', self.on(host))
