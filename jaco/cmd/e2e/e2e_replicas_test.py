#!/usr/bin/env python3
"""Tests that a Compose replica lasts as a Docker container does.

    e2e_replicas_test.py JACOD JACO
"""

import os
import pathlib
import signal
import subprocess
import time

from harness.containers import ContainersTest
from harness.images import Image
from harness.main import main
from harness.probe import require_programs
from harness.server import agent_in
from harness.wait import expect, wait

# Each start appends a letter to a file of the container and of its VOLUME.
COMPOSE = '''
name: shop
services:
  app:
    image: ${REGISTRY}/busybox:1
    entrypoint: [sh, -ec]
    command:
      - printf x >>/local/starts; printf x >>/store/starts;
        until rm /crash 2>/dev/null; do sleep 0.1; done; exit 1
    restart: always
    stop_signal: SIGKILL
    volumes: [./motto:/motto:ro]
    deploy: {update_config: {monitor: 100ms}}
'''


class ReplicasTest(ContainersTest):

  def setUp(self) -> None:
    require_programs('wg', 'dnsmasq')
    super().setUp()
    self.registry.image = Image({'local/starts': 'i', 'secrets/key': 'k'},
                                Volumes={'/store': {}})
    self.begin(heartbeat_ttl='1s', heartbeat_grace='1s')
    (self.files / 'compose.yaml').write_text(COMPOSE)
    (self.files / 'motto').write_text('a')
    os.environ['REGISTRY'] = self.registry.address

  def apply(self, *flags: str) -> str:
    return self.jaco('apply', '--project-directory', str(self.files), '--wait',
                     *flags)

  def edit(self, motto: str) -> str:
    (self.files / 'motto').write_text(motto)
    return self.apply()

  def stop(self) -> None:
    self.jaco('job', 'stop', 'shop')
    wait('the stop', lambda: self.get('/v1/job/shop')['Status'] == 'dead')

  def inside(self, script: str) -> str:
    return subprocess.run(
        [self.node.programs[1], '--socket', self.node.socket, 'exec', '-n',
         'shop/app', 'sh', '-c', script],
        stdout=subprocess.PIPE, text=True, timeout=60, check=False).stdout

  def expect_starts(self, container: int, volume: int) -> None:
    expect('the files', lambda: self.inside(
        'cat /local/starts /secrets/key /store/starts'),
        f'i{"x" * container}k{"x" * volume}')

  def silence_agent(self) -> None:
    agent = agent_in(self.node.agent_dir)
    assert agent is not None
    os.kill(agent, signal.SIGSTOP)
    try:
      wait('the replica to wait',
           lambda: self.running('shop')[0].get('NodeDown'))
    finally:
      os.kill(agent, signal.SIGCONT)
    wait('the node', lambda: self.get('/v1/nodes')[0]['Status'] == 'ready')

  def test_files_and_name_last(self) -> None:
    self.apply()
    name = self.inside('hostname')
    self.assertRegex(name, '^[0-9a-f]{12}$')
    self.assertEqual(self.inside('grep -c volatile /proc/mounts'), '0\n')
    self.inside('touch /crash')
    self.expect_starts(2, 2)
    self.silence_agent()
    self.expect_starts(2, 2)

    self.stop()
    self.jaco('system', 'gc')
    self.apply()
    self.expect_starts(3, 3)
    (self.files / 'motto').write_text('b')
    self.apply()
    self.expect_starts(4, 4)
    self.apply('--recreate', 'app')
    self.expect_starts(1, 5)
    self.assertEqual(self.inside('hostname'), name)

    tasks = pathlib.Path(self.node.agent_dir, 'tasks')
    self.assertTrue(list(tasks.glob('*/app')))
    self.jaco('delete', 'shop', '--wait')
    self.jaco('system', 'gc')
    expect('the deletion', lambda: list(tasks.glob('*/app')), [])

  def test_files_outlast_a_restore_of_the_servers(self) -> None:
    self.apply()
    self.edit('b')
    name, snapshot = self.inside('hostname'), str(self.files / 'snapshot')
    self.jaco('operator', 'snapshot', 'save', snapshot)
    self.edit('c')
    self.stop()
    self.jaco('operator', 'snapshot', 'restore', snapshot)
    self.expect_starts(4, 4)
    self.assertEqual(self.inside('cat /motto; hostname'), 'b' + name)

    # Now the restored allocation is stopped, and the agent has collected it.
    self.stop()
    self.jaco('operator', 'snapshot', 'save', snapshot + '2')
    self.edit('d')
    self.jaco('system', 'gc')
    tasks = pathlib.Path(self.node.agent_dir, 'tasks')
    expect('the collection', lambda: len(list(tasks.glob('*/app'))), 1)
    self.jaco('operator', 'snapshot', 'restore', snapshot + '2')
    time.sleep(3)  # The agent asks several times whether to delete the files.
    self.apply()
    self.expect_starts(6, 6)

    self.jaco('operator', 'snapshot', 'save', snapshot + '3')
    for starts, path in (7, snapshot), (8, snapshot + '3'):
      self.jaco('operator', 'snapshot', 'restore', path)
      self.expect_starts(starts, starts)

  def start_server(self) -> str:
    """Starts a service without volumes, whose updates have canaries."""
    self.registry.image = Image({'local/starts': 'i', 'secrets/key': 'k',
                                 'store/starts': ''})
    (self.files / 'compose.yaml').write_text(
        COMPOSE + '    healthcheck:\n'
        "      {test: [CMD, sh, -c, 'test -s /motto'], interval: 200ms}\n")
    self.apply()
    return self.inside('hostname')

  def test_a_server_keeps_its_container_if_only_files_change(self) -> None:
    name = self.start_server()
    self.assertIn('a temporary container serves', self.edit('b'))
    expect('the canary to stop', lambda: len(self.running('shop')), 1)
    self.expect_starts(2, 2)
    self.assertEqual(self.inside('cat /motto; hostname'), 'b' + name)
    self.assertIn('temporary', self.jaco('rollback', 'shop', '--wait'))
    expect('the canary to stop', lambda: len(self.running('shop')), 1)
    self.expect_starts(3, 3)
    self.assertEqual(self.inside('cat /motto; hostname'), 'a' + name)
    # The replica never gets a file with which its canary is not healthy.
    (self.files / 'motto').write_text('')
    self.jaco('apply', '--project-directory', str(self.files))
    self.assertNotIn('temporary', self.jaco('rollback', 'shop', '--wait'))
    self.expect_starts(3, 3)
    (self.files / 'motto').write_text('a')
    self.assertNotIn('temporary', self.apply('--recreate', 'app'))
    self.expect_starts(1, 1)


if __name__ == '__main__':
  main('mount', 'net')
