#!/usr/bin/env python3
"""Compares the CPU time that jaco and Nomad spend on each task.

  unshare --net --pid --fork --mount-proc tools/bench/task_cpu.py NOMAD JACOD

Needs root. The two take turns as a server with one agent, and run the same job
of sleeping raw_exec tasks; Nomad's containers would need a Docker daemon. Every
other process of the PID namespace counts, also after it has exited.

Exits with 1 if jaco needs a fifth of Nomad's CPU time or more, either to start
the tasks or while they sleep.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import sys
import tempfile
import time
from typing import NamedTuple

sys.path.insert(0, os.path.join(os.path.dirname(__file__), '../nomad'))
import dev_servers  # noqa: E402

RATIO_MAX = 0.2
SETTLE_SECONDS = 2
IDLE_SECONDS = 10


class Cost(NamedTuple):
  """CPU milliseconds per task."""
  start: float
  idle_minute: float


def cpu_seconds_of(process: pathlib.Path) -> float:
  """Returns the CPU time of a process and its finished children."""
  fields = (process / 'stat').read_text().rsplit(')', 1)[1].split()
  # /proc rounds down to ticks, which would hide much of a supervisor's time.
  clock = ~int(process.name) << 3 | 2  # As from clock_getcpuclockid(3).
  return (time.clock_gettime(clock) +
          sum(map(int, fields[13:15])) / os.sysconf('SC_CLK_TCK'))


def cpu_ms() -> float:
  """Returns the CPU time of all other processes.

  This process adopts orphans and never reaps them, so their time stays visible.
  """
  seconds = 0.0
  for process in pathlib.Path('/proc').glob('[0-9]*'):
    with contextlib.suppress(OSError):
      if process.name != '1':
        seconds += cpu_seconds_of(process)
  return 1000 * seconds


def sleepers(count: int, marks: str) -> dict[str, object]:
  task = {
      'Name': 'sleep',
      'Driver': 'raw_exec',
      'Config': {'command': '/bin/sh', 'args': [
          '-c', ': >"$0/$NOMAD_ALLOC_INDEX"; exec sleep 9999', marks]},
      'Resources': {'CPU': 10, 'MemoryMB': 16},
      'LogConfig': {'MaxFiles': 1, 'MaxFileSizeMB': 1},
  }
  group = {'Name': 'sleep', 'Count': count, 'Tasks': [task],
           'EphemeralDisk': {'SizeMB': 10}}
  return {'ID': 'sleep', 'Type': 'batch', 'TaskGroups': [group]}


def measure(name: str, api: dev_servers.Api, count: int) -> Cost:
  time.sleep(SETTLE_SECONDS)
  # Files signal the starts, because polling the API would cost the server time.
  with tempfile.TemporaryDirectory() as marks:
    os.chmod(marks, 0o1777)
    before = cpu_ms()
    api.call('/v1/jobs', {'Job': sleepers(count, marks)})
    deadline = time.monotonic() + 60 + 2 * count
    while (running := len(os.listdir(marks))) < count:
      if time.monotonic() > deadline:
        sys.exit(f'{name} started only {running} of {count} tasks')
      time.sleep(0.1)
  time.sleep(SETTLE_SECONDS)
  started = cpu_ms()
  time.sleep(IDLE_SECONDS)
  cost = Cost((started - before) / count,
              (cpu_ms() - started) / count * 60 / IDLE_SECONDS)
  print(f'{name}: {cost.start:.0f} ms of CPU to start each of {count} tasks, '
        f'then {cost.idle_minute:.1f} ms a minute', flush=True)
  api.call('/v1/job/sleep/scale', {'Count': 0, 'Target': {'Group': 'sleep'}})
  api.wait_for('/v1/allocations', lambda allocations: all(
      one['ClientStatus'] == 'complete' for one in allocations))
  return cost


def main() -> int:
  parser = argparse.ArgumentParser(description=__doc__)
  for name in ('nomad', 'jacod'):
    parser.add_argument(name, help=f'the path of the {name} program')
  parser.add_argument('--tasks', type=int, default=100)
  parser.add_argument('--rounds', type=int, default=3)
  options = parser.parse_args()
  dev_servers.prepare_own_namespaces()
  ratios = []
  for _ in range(options.rounds):
    with dev_servers.nomad_agent(options.nomad):
      nomad = measure('Nomad', dev_servers.Api(), options.tasks)
    with dev_servers.jaco_server(options.jacod) as api:
      jaco = measure('jaco', api, options.tasks)
    ratios.append([ours / theirs for ours, theirs in zip(jaco, nomad)])
  start, idle = (statistics.median(column) for column in zip(*ratios))
  print(f'median ratio of jaco to Nomad: start {start:.2f}, idle {idle:.2f}')
  return int(max(start, idle) >= RATIO_MAX)


if __name__ == '__main__':
  sys.exit(main())
