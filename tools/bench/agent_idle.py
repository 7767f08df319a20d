#!/usr/bin/env python3
"""Measures the CPU time of an agent whose tasks sleep.

  unshare --net --pid --fork --mount-proc tools/bench/agent_idle.py JACOD

Needs root. Exits with 1 if the agent and the supervisors together take 2 % of a
core or more, or if the agent has not been measuring the usage of every task.
"""

import argparse
import contextlib
import os
import pathlib
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), '../nomad'))
import dev_servers  # noqa: E402
from task_cpu import cpu_seconds_of  # noqa: E402

PERCENT_MAX = 2
SAMPLE_SECONDS = 10


def cpu_seconds(name: str) -> float:
  seconds = 0.0
  for process in pathlib.Path('/proc').glob('[0-9]*'):
    with contextlib.suppress(OSError):
      if (process / 'comm').read_text().strip() == name:
        seconds += cpu_seconds_of(process)
  return seconds


def start_sleepers(api: dev_servers.Api, driver: str, count: int) -> list[str]:
  task = {'Name': 't', 'Driver': driver,
          'Config': {'command': '/bin/sh',
                     'args': ['-c', 'echo started; exec sleep 9999']},
          'Resources': {'CPU': 10, 'MemoryMB': 32},
          'LogConfig': {'MaxFiles': 1, 'MaxFileSizeMB': 1}}
  group = {'Name': 'g', 'Count': count, 'Tasks': [task],
           'EphemeralDisk': {'SizeMB': 10}}
  api.call('/v1/jobs',
           {'Job': {'ID': 'sleep', 'Type': 'batch', 'TaskGroups': [group]}})
  api.wait_for('/v1/job/sleep/summary',
               lambda job: job['Summary']['g']['Running'] == count)
  return [one['ID'] for one in api.call('/v1/allocations')]


def main() -> int:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('jacod', help='the path of the jacod program')
  parser.add_argument('--driver', choices=['raw_exec', 'exec'], default='exec')
  parser.add_argument('--tasks', type=int, default=100)
  parser.add_argument('--seconds', type=int, default=60)
  options = parser.parse_args()
  dev_servers.prepare_own_namespaces()
  with dev_servers.jaco_server(options.jacod) as api:
    allocations = start_sleepers(api, options.driver, options.tasks)
    time.sleep(2 * SAMPLE_SECONDS)
    before = {name: cpu_seconds(name) for name in ('jaco-agent', 'jaco-task')}
    time.sleep(options.seconds)
    agent, supervisors = (100 * (cpu_seconds(name) - start) / options.seconds
                          for name, start in before.items())
    for one in allocations:
      history = api.call(f'/v1/client/allocation/{one}/stats/history')
      points = sum(map(all, zip(history['Memory'], history['Disk'])))
      if points < options.seconds // SAMPLE_SECONDS:
        sys.exit(f'allocation {one} was not measured: {history}')
    api.call('/v1/job/sleep/scale', {'Count': 0, 'Target': {'Group': 'g'}})
    api.wait_for('/v1/job/sleep/summary',
                 lambda job: job['Summary']['g']['Running'] == 0)
  print(f'{options.tasks} {options.driver} tasks: the agent takes {agent:.2f} %'
        f' of a core, and all supervisors {supervisors:.2f} %')
  return int(not 0 < agent < PERCENT_MAX - supervisors)


if __name__ == '__main__':
  sys.exit(main())
