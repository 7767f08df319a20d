#!/usr/bin/env python3
"""Tests `alloc fs`, `job inspect` and measured usage with real tasks.

    e2e_inspect_test.py JACOD JACO
"""

import http.client
import json
import os
import pathlib
import subprocess
from typing import Any

from harness.cases import JACO, Server
from harness.jobs import JobsTest, job, task
from harness.main import main
from harness.probe import require_containers
from harness.wait import wait

MIB = 1 << 20
SECRET = 'template {\ndata = "hunter2"\ndestination = "secrets/key"\n}'
FILES = ('seq 5 >local/lines; mkfifo local/fifo; ln -s lines local/in; '
         'ln -s ../secrets/key local/key; ln -s ../../../../state local/out; '
         ': >ready; exec sleep 999')
# A child holds a buffer of 32 MiB, and the shell spins until `rest` exists.
LOAD = ('cd $NOMAD_TASK_DIR; head -c 3145728 /dev/urandom >data; '
        'dd if=/dev/zero bs=32M | sleep 999 & '
        'until [ -e rest ]; do :; done; wait')
VOLUME = 'type = "host"\nname = "db"\ncapacity_max = "4MiB"\n'


class InspectTest(JobsTest):

  def start(self, name: str, group: str,
            server: Server) -> tuple[str, pathlib.Path]:
    """Runs a job on `server`; returns its allocation and task directory."""
    self.run_job(job(name, group, 'constraint {\n'
                     'attribute = "${node.unique.name}"\n'
                     f'value = "{server.name}"\n}}'), '--detach')
    wait('the task', lambda: self.running(name))
    alloc = self.running(name)[0]['ID']
    return alloc, pathlib.Path(server.agent_dir, 'alloc', alloc, 't')

  def open(self, verb: str, alloc: str, path: str) -> http.client.HTTPResponse:
    response = self.node.send(self.operator, 'GET',
                              f'/v1/client/fs/{verb}/{alloc}?path={path}')
    self.addCleanup(response.close)
    return response

  def test_files_through_a_follower(self) -> None:
    leader, self.node, remote = self.begin(3)
    alloc, home = self.start('web', task(FILES, SECRET), remote)
    wait('the files', (home / 'ready').exists)
    self.check_browsing(alloc, home / 'local')
    self.check_downloads(alloc, home / 'local/big')
    self.check_following(alloc, home / 'local/lines', leader)

  def check_browsing(self, alloc: str, local: pathlib.Path) -> None:
    fs = ('alloc', 'fs', alloc[:8])
    for name in (b'\xff', b'\x1b[2J'):
      (local / os.fsdecode(name)).touch()
    listing = self.jaco(*fs, 't/local')
    self.assertRegex(listing, r'\nprw.* fifo\nLrwx.* in -> lines\n')
    self.assertNotIn('\x1b', listing)
    self.assertIn(' alloc/\n', self.jaco('alloc', 'fs', '--job', 'web'))
    self.assertEqual(self.jaco(*fs, 't/local/in'), '1\n2\n3\n4\n5\n')
    self.assertEqual(self.jaco(*fs, 't/ready'), '')
    self.assertIn(' 10 B ', self.jaco(*fs, 't/local/lines', '--stat'))
    for path, why in (('t/secrets', 'prohibited'), ('..', 'escapes'),
                      ('t/local/key', 'prohibited'), ('t/local/out', 'escapes'),
                      ('t/local/fifo', 'not a regular'), ('x', 'no such file')):
      self.assertIn(why, self.jaco(*fs, path, code=1))
    for more in ('&offset=-1', '&limit=x', '&origin=x', '%00', '/' * 4096):
      self.assertEqual(self.open('cat', alloc, 't/ready' + more).status, 400)

  def check_downloads(self, alloc: str, file: pathlib.Path) -> None:
    data = os.urandom(MIB + 1)
    file.write_bytes(data)
    self.assertEqual(self.open('cat', alloc, 't/local/big').read(), data)
    part = self.open('readat', alloc, 't/local/big&offset=7&limit=300000')
    self.assertEqual(part.read(), data[7:300007])
    for shrinks in (True, False):
      os.truncate(file, 1024 * MIB)
      download = self.open('cat', alloc, 't/local/big')
      if shrinks:
        os.truncate(file, 1)
      else:
        file.unlink()
      self.assertRaises(http.client.IncompleteRead, download.read)

  def check_following(self, alloc: str, file: pathlib.Path,
                      leader: Server) -> None:
    process = self.enterContext(subprocess.Popen(
        [JACO, 'alloc', 'fs', alloc, 't/local/lines', '-f', '-n', '1',
         '--socket', self.node.socket], stdout=subprocess.PIPE))
    self.addCleanup(process.kill)
    assert process.stdout
    self.assertEqual(process.stdout.readline(), b'5\n')
    with file.open('ab', buffering=0) as writer:
      writer.write(b'6\n')
      self.assertEqual(process.stdout.readline(), b'6\n')
      leader.kill()
      writer.write(b'7\n')
      self.assertEqual(process.stdout.readline(), b'7\n')
    file.with_name('new').write_bytes(b'rotated, and longer\n')
    file.with_name('new').rename(file)
    self.assertEqual(process.stdout.readline(), b'rotated, and longer\n')
    file.write_bytes(b'cut\n')
    self.assertEqual(process.stdout.readline(), b'cut\n')
    file.unlink()
    self.assertEqual(process.wait(60), 1)

  def measure(self, driver: str) -> str:
    """Checks the usage of a task under a known load; returns its allocation."""
    group = task(LOAD, memory=128).replace('raw_exec', driver)
    # A small share would starve the sandbox on a busy machine.
    group = group.replace('cpu    = 10', 'cpu = 1000')
    alloc, home = self.start('load', group, self.node)

    def usage() -> Any:
      return self.get(f'/v1/client/allocation/{alloc}/stats')['ResourceUsage']

    wait('memory', lambda: usage()['MemoryStats']['Usage'] >= 32 * MIB)
    wait('a busy task', lambda: 1 < usage()['CpuStats']['Percent'] < 110)
    (home / 'local/rest').touch()
    wait('an idle task', lambda: usage()['CpuStats']['Percent'] == 0)
    memory = usage()['MemoryStats']
    self.assertLess(memory['Usage'], 56 * MIB)
    self.assertEqual('Cache' in memory['Measured'], driver == 'exec')
    return alloc

  def test_usage_of_a_process_its_node_and_a_volume(self) -> None:
    self.begin()
    self.jaco('volume', 'create', '-', given=VOLUME)
    volume = self.get('/v1/volume/host/' + self.get('/v1/volumes')[0]['ID'])
    pathlib.Path(volume['HostPath'], 'data').write_bytes(os.urandom(2 * MIB))
    alloc = self.measure('raw_exec')
    stats = f'/v1/client/allocation/{alloc}/stats'
    wait('the disk', lambda: (self.get(stats)['DiskBytes'] or 0) >= 3 * MIB)
    self.assertRegex(self.jaco('alloc', 'status', alloc),
                     r'Memory of t: +\d\d MiB of 128 MiB.*\nDisk: +3\.\d MiB')
    self.assertIn('2.0 MiB of 4.0 MiB', self.jaco('volume', 'status', 'db'))
    self.assertRegex(self.jaco('node', 'status', 'node-1'),
                     r'Memory: .*iB of .*\nDisk: .*\nVolume \w+: +2.0 MiB')
    node = self.get('/v1/client/stats?node_id=' + volume['NodeID'])
    disk = os.statvfs(self.node.agent_dir)
    self.assertEqual(node['AllocDirStats']['Size'],
                     disk.f_blocks * disk.f_frsize)
    for metric in ('jaco_volume_used_bytes{',
                   f'nomad_client_allocs_memory_usage{{alloc_id="{alloc}"'):
      wait(metric, lambda: metric in self.node.ask(
          self.operator, 'GET', '/metrics').body)
    self.jaco('job', 'stop', 'load')
    wait('no tasks', lambda: not self.get(stats)['Tasks'])
    for span in ('hour', 'day'):
      history = self.get(f'{stats}/history?range={span}')['Tasks']['t']
      self.assertGreaterEqual(max(history['Memory']), 32 * MIB)
      self.assertGreater(max(history['CPU']), 0)

  def test_usage_of_a_sandbox_across_an_agent_restart(self) -> None:
    require_containers()
    self.begin()
    driver = self.get('/v1/nodes?prefix=')[0]['Drivers']['exec']
    self.assertTrue(driver['Healthy'], driver['HealthDescription'])
    stats = f'/v1/client/allocation/{self.measure("exec")}/stats'
    self.node.kill_agent()
    wait('a new agent',
         lambda: self.node.ask(self.operator, 'GET', stats).status == 200)
    memory = self.get(stats)['ResourceUsage']['MemoryStats']
    self.assertGreaterEqual(memory['Usage'], 32 * MIB)
    self.jaco('job', 'stop', 'load')

  def test_inspect_prints_what_can_be_run_again(self) -> None:
    self.node, = self.cluster(1)
    sources = [job('web', task(f'echo "{number}"')) for number in range(2)]
    for source in sources:
      self.run_job(source, '--detach')
    inspect = ('job', 'inspect', 'web')
    self.assertEqual(self.jaco(*inspect, '--source'), sources[1])
    self.assertEqual(self.jaco(*inspect, '--source', '--version=0'), sources[0])
    self.assertIn('no version 7', self.jaco(*inspect, '--version=7', code=1))
    first = self.jaco(*inspect, '--version=0')
    self.run_job(first, '--detach')
    self.assertEqual(json.loads(self.jaco(*inspect))['Job']['TaskGroups'],
                     json.loads(first)['Job']['TaskGroups'])


if __name__ == '__main__':
  main()
