#!/usr/bin/env python3
"""Tests a service job and a batch job on three nodes under failures.

    e2e_jobs_test.py JACOD JACO

Each node is a network namespace if that is permitted. Otherwise all nodes share
the loopback address.
"""

import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any, NamedTuple

from harness import namespaces
from harness.cases import JACO, JACOD
from harness.cluster import agreed_leader, form_cluster
from harness.faulty_network import FaultyNetwork, Loopback
from harness.main import main
from harness.probe import TASK_USER, require_namespaces
from harness.server import Host, agent_in
from harness.wait import wait

COUNTS = {'service': 2, 'batch': 3}
QUICK = 'update { min_healthy_time = "100ms" }'

# To detect duplicates, each running task holds a file lock named after its
# allocation. The task exits when the test unlocks the gate file for its job
# type, which happens at the latest when the test exits.
JOB = '''
variable "desk" { type = string }
job "%(name)s" {
  type = "%(type)s"
  group "g" {
    count = %(count)d
    %(update)s
    task "t" {
      driver = "raw_exec"
      env {
        DESK = var.desk
        NODE = "${node.unique.name}"
      }
      config {
        command = "/bin/sh"
        args = ["-c", <<-EOF
          cd "$DESK" && exec 9>"$NOMAD_ALLOC_NAME.lock"
          flock -n 9 || echo "$NOMAD_ALLOC_NAME" >>twice
          echo "hello from $NODE"
          echo "$NOMAD_ALLOC_NAME $NOMAD_ALLOC_ID $NODE $$ $PPID" >>starts
          exec flock -s %(type)s.gate echo done
          EOF
        ]
      }
      resources {
        cpu    = 10
        memory = 16
      }
    }
  }
}
'''


class Start(NamedTuple):
    """The record that a task writes when it starts."""
    name: str
    allocation: str
    node: str
    pid: str
    supervisor: str

    def lives(self) -> bool:
        with contextlib.suppress(OSError):
            return f'NOMAD_ALLOC_ID={self.allocation}'.encode() in (
                pathlib.Path('/proc', self.pid, 'environ').read_bytes())
        return False


class Machine(Host):

    def __init__(self, net: Any, number: int) -> None:
        place = net.add(number)
        super().__init__(
            JACOD, JACO, node_name=f'node-{number}', listen_addr=place.api,
            cluster_addr=place.peers, agent_task_user=TASK_USER,
            heartbeat_ttl='2s', heartbeat_grace='5s')
        self.number, self.prefix = number, list(place.prefix)
        self.has_agent = True

    def ask(self, *arguments: str) -> Any:
        return json.loads(self.command(*arguments, '-o', 'json'))


class JobsTest(unittest.TestCase):

    def setUp(self) -> None:
        self.net = (FaultyNetwork() if namespaces.have('net') else
                    Loopback('name spaces are not permitted'))
        self.addCleanup(self.net.close)
        # On loopback, the test runs without its partition and reports a skip.
        self.addCleanup(require_namespaces, 'net')
        self.set_up_desk()
        self.hosts = [Machine(self.net, number) for number in (1, 2, 3)]
        for host in self.hosts:
            self.addCleanup(host.close)
            self.addCleanup(host.print_logs)
            host.start()
        form_cluster(self.hosts)
        self.hosts[0].set_autopilot(ServerStabilizationTime='0s')
        self.await_ready_nodes()

    def set_up_desk(self) -> None:
        self.desk = pathlib.Path(tempfile.mkdtemp(prefix='jaco-', dir='/tmp'))
        self.addCleanup(shutil.rmtree, self.desk)
        self.desk.chmod(0o777)
        self.gates = {}
        for name in ('starts', 'twice', 'service.gate', 'batch.gate'):
            (self.desk / name).touch()
            (self.desk / name).chmod(0o666)
        for kind in COUNTS:
            self.gates[kind] = (self.desk / f'{kind}.gate').open('rb')
            self.addCleanup(self.gates[kind].close)
            fcntl.flock(self.gates[kind], fcntl.LOCK_EX)

    def await_ready_nodes(self) -> None:
        wait('three nodes', lambda: [
            node['Status'] for node in self.hosts[0].ask('node', 'status')
        ] == ['ready'] * 3)

    def host_of(self, start: Start) -> Machine:
        return next(host for host in self.hosts if host.name == start.node)

    def other_than(self, host: Host) -> Machine:
        return next(other for other in self.hosts if other is not host)

    def starts(self, job: str) -> list[Start]:
        lines = (self.desk / 'starts').read_text('ascii').splitlines()
        return [Start(*line.split()) for line in lines
                if line.startswith(job + '.')]

    def running(self, job: str) -> list[Start]:
        return sorted(start for start in self.starts(job) if start.lives())

    def expect_running(self, asked: Machine, job: str, kind: str,
                       starts: int) -> None:
        """Checks the processes of `job`.

        Each allocation name must have one process, the servers must know
        exactly those allocations, and there must have been `starts` starts in
        total.
        """
        def agree() -> bool:
            known = [one['ID'] for one in
                     asked.ask('job', 'status', job)['Allocations']
                     if one['ClientStatus'] in ('pending', 'running')]
            running = [start.allocation for start in self.running(job)]
            return len(running) == COUNTS[kind] and (
                sorted(known) == sorted(running))
        wait(f'the processes of {job}', agree)
        self.assertEqual([start.name for start in self.running(job)],
                         [f'{job}.g[{n}]' for n in range(COUNTS[kind])])
        self.assertEqual(len(self.starts(job)), starts, self.starts(job))
        self.assertEqual((self.desk / 'twice').read_text('ascii'), '')

    def begin_run(self, asked: Machine, job: str, kind: str) -> Any:
        file = self.desk / f'{job}.nomad'
        file.write_text(
            JOB % {'name': job, 'type': kind, 'count': COUNTS[kind],
                   'update': QUICK if kind == 'service' else ''}, 'ascii')
        return subprocess.Popen(
            [JACO, 'job', 'run', file, '--var', f'desk={self.desk}',
             '--socket', asked.socket],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run_while_the_leader_dies(self, jobs: dict[str, str],
                                  moment: str | float) -> None:
        """Submits `jobs` and kills the leader at `moment`.

        `moment` is the first word of an output line of `job run`, a delay in
        seconds, or 'frozen' for a leader that is unresponsive from the start.
        """
        leader = agreed_leader(self.hosts)
        asked = self.other_than(leader)
        if moment == 'frozen':
            leader.process.send_signal(signal.SIGSTOP)
        runs = [self.begin_run(asked, job, kind) for job, kind in jobs.items()]
        if moment in ('Registered', 'Placed'):
            for line in runs[0].stdout:
                if line.startswith(moment):
                    break
        else:
            time.sleep(0.1 if moment == 'frozen' else moment)
        leader.kill()
        for run in runs:
            said = run.communicate(timeout=60)[0]
            self.assertEqual(run.returncode, 0, said)
        leader.start()
        for job, kind in jobs.items():
            self.expect_running(asked, job, kind, COUNTS[kind])

    def restart_an_agent(self) -> None:
        start = self.running('web')[0]
        host = self.host_of(start)
        host.kill_agent()
        wait('another agent', lambda: agent_in(host.agent_dir))
        asked = self.other_than(host)
        wait('its word', lambda: asked.jaco(
            'alloc', 'logs', start.allocation[:8]).stdout ==
            f'hello from {host.name}\n')
        self.expect_running(asked, 'web', 'service', 2)
        self.expect_running(asked, 'report', 'batch', 3)

    def lose_a_host(self) -> None:
        host = self.host_of(self.running('web')[0])
        lost = {job: [start for start in self.running(job)
                      if start.node == host.name] for job in ('web', 'report')}
        if self.net.can_cut:
            self.net.isolate(host.number)
        host.kill()
        host.kill_agent()
        for start in lost['web'] + lost['report']:
            # This also kills the task.
            os.kill(int(start.supervisor), signal.SIGKILL)
            wait('the end of a task', lambda s=start: not s.lives())
        asked = self.other_than(host)
        self.assertEqual([len(lost['web']), len(lost['report'])], [1, 1])
        self.expect_running(asked, 'web', 'service', 3)
        self.expect_running(asked, 'report', 'batch', 4)
        self.assertRegex(asked.command('node', 'status'),
                         host.name + ' .* down ')
        if self.net.can_cut:
            self.net.reconnect(host.number)
        host.start()
        self.await_ready_nodes()
        self.expect_running(host, 'web', 'service', 3)
        self.expect_running(host, 'report', 'batch', 4)

    def finish_the_batch_job(self) -> None:
        last = self.running('report')
        self.gates['batch'].close()
        # --follow exits when the job finishes.
        self.assertEqual(
            sorted(self.hosts[0].command('job', 'logs', 'report',
                                         '--follow').splitlines()),
            sorted(f'[{start.name}@{start.node}] {line}' for start in last
                   for line in (f'hello from {start.node}', 'done')))
        status = self.hosts[0].ask('job', 'status', 'report')
        self.assertEqual(status['Job']['Status'], 'dead')
        self.assertEqual(status['Summary']['Summary']['g']['Complete'], 3)

    def drain_a_host(self) -> None:
        host = self.host_of(self.running('web')[0])
        moved = sum(start.node == host.name for start in self.running('web'))
        self.assertIn(f'Drained node {host.name}',
                      host.command('node', 'drain', host.name))
        self.assertNotIn(host.name,
                         [start.node for start in self.running('web')])
        self.expect_running(host, 'web', 'service', 3 + moved)

    def stop_the_service(self) -> None:
        last = self.running('web')
        self.hosts[0].command('job', 'stop', 'web')
        self.assertEqual(self.running('web'), [])
        self.assertEqual(
            self.hosts[1].command('job', 'logs', 'web').splitlines(),
            [f'[{start.name}@{start.node}] hello from {start.node}'
             for start in last])

    def test_both_jobs_end_as_wanted(self) -> None:
        for number, moment in enumerate(['frozen', 0.03, 'Registered']):
            jobs = {f'web{number}': 'service', f'report{number}': 'batch'}
            self.run_while_the_leader_dies(jobs, moment)
            for job in jobs:
                self.hosts[0].command('job', 'stop', job, '--purge')
                self.assertEqual(self.running(job), [])
        self.run_while_the_leader_dies({'web': 'service', 'report': 'batch'},
                                       'Placed')
        self.restart_an_agent()
        self.lose_a_host()
        self.finish_the_batch_job()
        self.drain_a_host()
        self.stop_the_service()
        self.assertEqual(len(self.starts('report')), 4)
        self.assertEqual((self.desk / 'twice').read_text('ascii'), '')


if __name__ == '__main__':
    main('net')
