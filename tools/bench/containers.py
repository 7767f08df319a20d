#!/usr/bin/env python3
"""Compares jaco's containers with those of `podman run`.

  unshare --net tools/bench/containers.py JACOD JACO [REPLICAS [STARTS]]

Needs root, podman and busybox-static. Both run the same cached image of 34 MiB
on the host's network. A start lasts from the launch of the command line until
the container has created a file. The two take turns, so they share the noise.
Each already runs one container: jaco's first also sets up the node's bridge.

Exits with 1 if jaco's median start is slower than podman's, if the replicas
take the disk space of a second image, or if a task costs 5 MiB of memory.
"""

import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
from typing import Callable, List, Set

import task_cpu

from harness import jobs
from harness.images import Image
from harness.server import agent_in
from harness.wait import wait

MIB = 1 << 20
BALLAST_MIB = 32
OVERHEAD_MIB_MAX = 5
IDLE_SECONDS = 10
WAITER = 'trap exit TERM; sleep 9999 & wait'

# Starts containers, given their name, their number and their script.
Starter = Callable[[str, int, str], None]


def output_of(*command: str) -> str:
  return subprocess.check_output(command, text=True).strip()


def disk_mib(path: str) -> float:
  return int(output_of('du', '-sxB1', path).split()[0]) / MIB


def processes_with(words: List[str]) -> Set[pathlib.Path]:
  """Returns the processes whose command lines contain one of `words`."""
  found = set()
  for process in pathlib.Path('/proc').glob('[0-9]*'):
    with contextlib.suppress(OSError):
      line = (process / 'cmdline').read_text('latin-1')
      if any(word in line for word in words):
        found.add(process)
  return found


def memory_mib(processes: Set[pathlib.Path]) -> float:
  """Returns the proportional set size, which counts a shared page once."""
  return sum(
      int((process / 'smaps_rollup').read_text().split('Pss:')[1].split()[0])
      for process in processes) / 1024


class Bench(jobs.JobsTest):

  def prepare(self) -> None:
    self.begin(agent_allow_host_paths=True, agent_cpu_mhz=100_000,
               agent_memory_mb=100_000)
    self.marks = pathlib.Path(self.node.root, 'marks')
    self.marks.mkdir()
    self.storage = self.node.root + '/podman'
    layout = pathlib.Path(self.node.agent_dir, 'images/bench')
    Image({'ballast': 'x' * BALLAST_MIB * MIB}).write_layout(layout)
    archive = self.node.root + '/image.tar'
    output_of('skopeo', 'copy', f'oci:{layout}',
              f'docker-archive:{archive}:localhost/bench:1')
    self.podman('load', '--quiet', '--input', archive)
    self.addCleanup(self.podman, 'rm', '--all', '--force')

  def podman(self, *arguments: str) -> None:
    output_of('podman', f'--root={self.storage}/root',
              f'--runroot={self.storage}/run', f'--tmpdir={self.storage}/tmp',
              '--storage-driver=overlay',
              '--storage-opt=overlay.skip_mount_home=true',
              '--events-backend=none', *arguments)

  def start_podman(self, name: str, count: int, script: str) -> None:
    for number in range(count):
      self.podman('run', '--detach', '--pull=never', f'--name={name}-{number}',
                  '--network=host', '--memory=32m', '--ulimit=nofile=1024',
                  '--ulimit=nproc=1024', f'--volume={self.marks}:/marks',
                  'localhost/bench:1', 'sh', '-c', script)

  def start_jaco(self, name: str, count: int, script: str) -> None:
    self.run_job(jobs.job(name, f'''
      count = {count}
      ephemeral_disk {{ size = 10 }}
      task "t" {{
        driver = "docker"
        config {{
          image        = "oci:bench"
          args         = ["sh", "-c", {json.dumps(script)}]
          network_mode = "host"
          volumes      = ["{self.marks}:/marks"]
        }}
        logs {{
          max_files     = 1
          max_file_size = 1
        }}
        resources {{
          cpu    = 100
          memory = 32
        }}
      }}''', 'type = "batch"'), '--detach')

  def seconds_to_start(self, start: Starter, name: str, count: int = 1,
                       then: str = 'exit') -> float:
    folder = self.marks / name
    folder.mkdir()
    begun = time.time()
    start(name, count, f'mktemp -p /marks/{name}; {then}')
    wait(name, lambda: len(os.listdir(folder)) == count, 60 + count)
    time.sleep(1)  # The cleanup of a container must not delay the next one.
    return max(mark.stat().st_mtime for mark in folder.iterdir()) - begun

  def compare_starts(self, starts: int) -> bool:
    self.seconds_to_start(self.start_jaco, 'first-jaco', then=WAITER)
    self.seconds_to_start(self.start_podman, 'first-podman', then=WAITER)
    pairs = [(self.seconds_to_start(self.start_jaco, f'jaco-{number}'),
              self.seconds_to_start(self.start_podman, f'podman-{number}'))
             for number in range(starts)]
    jaco, podman = (statistics.median(side) for side in zip(*pairs))
    print(f'median of {starts} starts: jaco {jaco * 1000:.0f} ms, podman '
          f'{podman * 1000:.0f} ms, ratio {jaco / podman:.2f}', flush=True)
    return bool(jaco <= podman)

  def jaco_processes(self) -> Set[pathlib.Path]:
    """Returns the server, the agent, the supervisors and their guards."""
    agent = pathlib.Path(f'/proc/{agent_in(self.node.agent_dir)}')
    return {agent} | processes_with(
        [self.node.config] + os.listdir(self.node.agent_dir + '/tasks'))

  def measure_replicas(self, name: str, start: Starter, count: int, files: str,
                       processes: Callable[[], Set[pathlib.Path]]) -> bool:
    def cpu() -> float:
      # The command lines are children of this process.
      return (sum(map(task_cpu.cpu_seconds_of, processes())) +
              sum(os.times()[2:4]))

    disk, memory, first = disk_mib(files), memory_mib(processes()), cpu()
    seconds = self.seconds_to_start(start, name, count, WAITER)
    started = cpu()
    time.sleep(IDLE_SECONDS)
    idle = (cpu() - started) / IDLE_SECONDS
    disk = disk_mib(files) - disk
    memory = (memory_mib(processes()) - memory) / count
    print(f'{name}: {count} replicas start in {seconds:.1f} s with '
          f'{started - first:.1f} s of CPU, add {disk:.1f} MiB of disk, and '
          f'idle at {idle:.1%} of a core; {memory:.2f} MiB of memory per task',
          flush=True)
    return disk < BALLAST_MIB and memory < OVERHEAD_MIB_MAX

  def measure(self, replicas: int = 100, starts: int = 15) -> bool:
    self.prepare()
    is_fast = self.compare_starts(starts)
    is_small = self.measure_replicas('jaco', self.start_jaco, replicas,
                                     self.node.agent_dir, self.jaco_processes)
    self.jaco('job', 'stop', 'jaco')
    wait('the end of the replicas', lambda: not self.running('jaco'))
    self.measure_replicas('podman', self.start_podman, replicas, self.storage,
                          lambda: processes_with([self.storage]))
    return is_fast and is_small


def main() -> int:
  output_of('ip', 'link', 'set', 'lo', 'up')
  bench = Bench()
  try:
    return 0 if bench.measure(*map(int, sys.argv[3:])) else 1
  finally:
    bench.doCleanups()


if __name__ == '__main__':
  sys.exit(main())
