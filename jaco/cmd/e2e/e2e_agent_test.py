#!/usr/bin/env python3
"""Tests agents with real tasks while the surrounding processes are killed.

    e2e_agent_test.py JACOD JACO
"""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import unittest
from typing import Any

from harness.cases import JACOD, HostTest
from harness.main import main
from harness.probe import TASK_USER
from harness.server import Host, UnixConnection, agent_in, open_private
from harness.wait import wait

SECOND = 10**9
HAS_USERS = os.geteuid() == 0 and TASK_USER == 'nobody'
# A script that prints its pid and its parent's pid, then exits with 7 once the
# file `go` exists.
WAITER = 'echo $$ $PPID; until [ -e go ]; do sleep 0.05; done; exit 7'


def lives(pid: int) -> bool:
    try:
        with open(f'/proc/{pid}/stat', encoding='utf-8') as file:
            return file.read().rsplit(')', 1)[1].split()[0] != 'Z'
    except OSError:
        return False


def name_of(pid: int) -> str:
    return pathlib.Path(f'/proc/{pid}/comm').read_text('utf-8').strip()


class Job:
    """A job with one script task that is never restarted or rescheduled."""

    def __init__(self, server: str, agent_dir: str, script: str,
                 **group: Any) -> None:
        self._server = server
        task = {'Name': 't', 'Driver': 'raw_exec',
                'Config': {'command': 'sh', 'args': ['-c', script]},
                'Resources': {'CPU': 10, 'MemoryMB': 16},
                'LogConfig': {'MaxFiles': 2, 'MaxFileSizeMB': 1}}
        group |= {'Name': 'g', 'Tasks': [task],
                  'EphemeralDisk': {'SizeMB': 10},
                  'RestartPolicy': {'Attempts': 0, 'Mode': 'fail'},
                  'ReschedulePolicy': {'Attempts': 0, 'Unlimited': False}}
        job = {'ID': 'one', 'Type': 'batch', 'TaskGroups': [group]}
        self.ask('PUT', '/v1/jobs', json.dumps({'Job': job}))
        wait('an allocation', self.allocations)
        self.id = self.allocations()[0]['ID']
        self.home = pathlib.Path(agent_dir, 'alloc', self.id, 't')
        self.logs = self.home.parent / 'alloc' / 'logs'

    def ask(self, method: str, target: str, body: str | None = None) -> bytes:
        """Returns the response body, retrying until there is a leader."""
        deadline = time.monotonic() + 30
        while True:
            with contextlib.closing(UnixConnection(self._server)) as server:
                server.request(method, target, body)
                answer = server.getresponse()
                said = answer.read()
            if answer.status == 200:
                return said
            if answer.status < 500 or time.monotonic() > deadline:
                raise AssertionError(f'{target}: {answer.status} {said!r}')
            time.sleep(0.05)

    def allocations(self) -> Any:
        return json.loads(self.ask('GET', '/v1/job/one/allocations'))

    def allocation(self) -> Any:
        return json.loads(self.ask('GET', f'/v1/allocation/{self.id}'))

    def wait_for(self, status: str) -> None:
        wait(status, lambda: self.allocation()['ClientStatus'] == status)

    def exit_codes(self) -> list[int]:
        return [event['ExitCode']
                for event in self.allocation()['TaskStates']['t']['Events']
                if event['Type'] == 'Terminated']

    def output(self) -> bytes:
        """Returns the task's standard output, read through the API."""
        return self.ask('GET', f'/v1/client/fs/logs/{self.id}'
                        '?task=t&type=stdout&plain=true')

    def pids(self) -> list[int]:
        """Waits for the task; returns the pids in its first output line."""
        self.wait_for('running')
        wait('a line', lambda: b'\n' in self.output())
        return [int(word) for word in self.output().splitlines()[0].split()]


class AgentTest(HostTest):

    def server(self, has_agent: bool = True, **settings: Any) -> Host:
        host = self.new_host(agent_task_user=TASK_USER, **settings)
        self.addCleanup(host.print_logs)
        host.has_agent = has_agent
        host.start()
        host.init()
        return host

    def run_on(self, host: Host, script: str, **group: Any) -> Job:
        return Job(host.socket, host.agent_dir, script, **group)

    def agent_of(self, host: Host, other_than: int = 0) -> int:
        wait('an agent',
             lambda: agent_in(host.agent_dir) not in (None, other_than))
        return int(agent_in(host.agent_dir))

    def test_a_task_outlives_jacod_and_the_agent(self) -> None:
        host = self.server()
        job = self.run_on(host, WAITER)
        task, supervisor = job.pids()
        first = self.agent_of(host)
        self.assertEqual(name_of(first), 'jaco-agent')
        self.assertEqual(name_of(supervisor), 'jaco-task')
        host.kill()
        host.start()
        second = self.agent_of(host, other_than=first)
        host.kill_agent()
        third = self.agent_of(host, other_than=second)
        os.kill(third, signal.SIGTERM)
        self.agent_of(host, other_than=third)
        self.assertTrue(lives(task))
        (job.home / 'go').touch()
        job.wait_for('failed')
        self.assertEqual(job.exit_codes(), [7])
        self.assertEqual(job.output(), b'%d %d\n' % (task, supervisor))
        self.assertEqual(len(job.allocations()), 1)

    def test_an_exit_code_waits_for_the_next_agent(self) -> None:
        host = self.server()
        job = self.run_on(host, WAITER)
        _, supervisor = job.pids()
        host.kill()
        host.kill_agent()
        (job.home / 'go').touch()
        wait('the end of the supervisor', lambda: not lives(supervisor))
        host.start()
        job.wait_for('failed')
        self.assertEqual(job.exit_codes(), [7])

    def test_nothing_outlives_a_killed_supervisor(self) -> None:
        job = self.run_on(self.server(),
                          'setsid sleep 99 & echo $PPID $$ $!; wait')
        supervisor, *tasks = job.pids()
        os.kill(supervisor, signal.SIGKILL)
        job.wait_for('failed')
        self.assertEqual([pid for pid in tasks if lives(pid)], [])

    def test_a_lease_ends_without_an_agent(self) -> None:
        host = self.server(heartbeat_ttl='1s')
        job = self.run_on(host, WAITER,
                          Disconnect={'StopOnClientAfter': 3 * SECOND})
        task, _ = job.pids()
        time.sleep(5)
        self.assertTrue(lives(task))
        host.kill()
        host.kill_agent()
        wait('the end of the task', lambda: not lives(task), seconds=15)

    def test_output_is_rotated(self) -> None:
        job = self.run_on(self.server(), 'seq 600000')
        job.wait_for('complete')
        self.assertEqual(sorted(p.name for p in job.logs.glob('t.stdout.*')),
                         ['t.stdout.2', 't.stdout.3'])
        written = b''.join(b'%d\n' % n for n in range(1, 600001))
        self.assertTrue(job.output() == written[2 << 20:])

    @unittest.skipUnless(HAS_USERS, 'needs root')
    def test_a_task_of_root_gets_at_no_secret(self) -> None:
        os.environ['JACO_TOKEN'] = 'a secret'
        self.addCleanup(os.environ.pop, 'JACO_TOKEN')
        host = self.server()
        os.chmod(host.root, 0o755)
        self.agent_of(host)
        paths = [f'{host.data}/node/secrets', f'{host.agent_dir}/state',
                 f'{host.agent_dir}/tasks', host.socket, host.config]
        job = self.run_on(host, f'''
            id -un; env | grep JACO_
            for path in {' '.join(paths)}; do
              for root in "" /proc/$PPID/root; do
                [ -r $root$path -o -w $root$path ] && echo $root$path
              done
            done
            cd $NOMAD_TASK_DIR && touch a $NOMAD_ALLOC_DIR/data/b''')
        job.wait_for('complete')
        self.assertEqual([p for p in paths if not os.path.exists(p)], [])
        self.assertEqual(job.output().decode().split(), ['nobody', host.config])

    def test_an_agent_goes_when_it_is_of_no_more_use(self) -> None:
        host = self.server()
        idle = self.agent_of(host)
        host.stop()
        wait('the end of an idle agent', lambda: not lives(idle))
        host.start()
        pids = self.run_on(host, WAITER).pids() + [self.agent_of(host)]
        host.stop()
        time.sleep(4)
        self.assertTrue(all(lives(pid) for pid in pids))
        shutil.rmtree(host.agent_dir)
        wait('the end of all', lambda: not any(lives(pid) for pid in pids), 10)

    def test_the_setting_ends_an_agent_that_was_left(self) -> None:
        host = self.server()
        task, _ = self.run_on(host, WAITER).pids()
        host.stop()
        host.has_agent = False
        host.start()
        wait('no agent', lambda: agent_in(host.agent_dir) is None)
        self.assertTrue(lives(task))

    def test_jacod_starts_none_under_systemd(self) -> None:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind('')
            os.environ['NOTIFY_SOCKET'] = '@' + manager.getsockname()[
                1:].decode()
            self.addCleanup(os.environ.pop, 'NOTIFY_SOCKET')
            host = self.server()
        time.sleep(1)
        self.assertFalse(os.path.exists(host.agent_dir))
        state = os.path.join(host.root, 'state')
        self.start_agent(host.config, STATE_DIRECTORY=state)
        Job(host.socket, state, 'true').wait_for('complete')
        second = subprocess.run(
            [JACOD, '--agent', '--config', host.config], check=False,
            env={'STATE_DIRECTORY': state}, capture_output=True, timeout=30)
        self.assertIn(b'in use by another agent', second.stderr)

    def start_agent(self, config: str, **variables: str) -> None:
        agent = subprocess.Popen([JACOD, '--agent', '--config', config],
                                 env=variables)
        self.addCleanup(lambda: self.assertEqual(agent.wait(20), 0))
        self.addCleanup(agent.terminate)

    def worker_of(self, host: Host) -> tuple[str, str]:
        """Writes an agent's jacod.yaml. Returns its directory and token."""
        token = json.loads(host.command('token', 'issue', '--name', 'workers',
                                        '--agent', '-o', 'json'))['token']
        root = tempfile.mkdtemp(prefix='jaco-e2e-', dir='/tmp')
        self.addCleanup(shutil.rmtree, root)
        with open_private(f'{root}/token') as file:
            file.write(token + '\n')
        pathlib.Path(root, 'jacod.yaml').write_text(
            f'node_name: worker\nagent_dir: {root}/agent\n'
            f'unix_socket: {root}/none\nagent_servers: [{host.api}]\n'
            f'agent_token_file: {root}/token\n'
            f'agent_ca_file: {host.data}/node/ca.crt\n'
            f'agent_task_user: {TASK_USER}\n', 'utf-8')
        return root, token

    def test_only_a_new_node_must_be_in_the_region(self) -> None:
        host = self.server(has_agent=False, region='east')
        root, _ = self.worker_of(host)
        config = pathlib.Path(root, 'jacod.yaml')
        log = pathlib.Path(root, 'log')
        settings = config.read_text('utf-8')

        def run_until(region: str, what: str, done: Any) -> None:
            config.write_text(f'{settings}region: {region}\n', 'utf-8')
            with log.open('w') as output, subprocess.Popen(
                    [JACOD, '--agent', '--config', config], env={},
                    stderr=output) as agent:
                try:
                    wait(what, done)
                finally:
                    agent.terminate()

        def regions() -> list[str]:
            return [host.call('GET', f'/v1/node/{one["ID"]}')[1]['Attributes']
                    .get('jaco.configured_region')
                    for one in host.call('GET', '/v1/nodes?prefix=')[1]]

        run_until('west', 'a response', lambda: regions() or (
            'its servers are in region east' in log.read_text('utf-8')))
        self.assertEqual(regions(), [])
        run_until('east', 'the node joins', lambda: regions() == ['east'])
        run_until('west', 'the node stays', lambda: regions() == ['west'])

    def test_a_host_without_a_server(self) -> None:
        host = self.server(has_agent=False)
        root, token = self.worker_of(host)
        self.start_agent(f'{root}/jacod.yaml')
        job = Job(host.socket, f'{root}/agent', 'echo hello')
        job.wait_for('complete')
        self.assertEqual(job.allocation()['NodeName'], 'worker')
        self.assertEqual(job.output(), b'hello\n')
        trust = ssl.create_default_context(cafile=f'{host.data}/node/ca.crt')
        for method, target in (('GET', '/v1/jobs'), ('PUT', '/v1/jobs'),
                               ('GET', '/v1/tokens'), ('POST', '/v1/token')):
            with contextlib.closing(http.client.HTTPSConnection(
                    host.api, context=trust, timeout=20)) as api:
                api.request(method, target, '{}',
                            {'Authorization': 'Bearer ' + token})
                self.assertEqual(api.getresponse().status, 403, target)

    def test_dev_leaves_no_process_and_no_file(self) -> None:
        for ending in signal.SIGTERM, signal.SIGKILL:
            root = tempfile.mkdtemp(prefix='jaco-e2e-', dir='/tmp')
            self.addCleanup(shutil.rmtree, root)
            pathlib.Path(root, 'jacod.yaml').write_text(
                f'unix_socket: {root}/sock\nagent_task_user: {TASK_USER}\n',
                'utf-8')
            with subprocess.Popen(
                    [JACOD, '--dev', '--config', f'{root}/jacod.yaml'],
                    stdout=subprocess.PIPE) as dev:
                try:
                    assert dev.stdout
                    dev.stdout.readline()
                    pids = Job(f'{root}/sock', '', WAITER).pids()
                    home = os.readlink(f'/proc/{pids[0]}/cwd')
                    files = home.split('/data/agent/')[0]
                    self.addCleanup(shutil.rmtree, files, ignore_errors=True)
                    pids.append(agent_in(f'{files}/data/agent'))
                finally:
                    dev.send_signal(ending)
            wait('the end of all', lambda: not any(map(lives, pids)), 10)
            if ending == signal.SIGTERM:
                self.assertFalse(os.path.exists(files))


if __name__ == '__main__':
    main('net')
