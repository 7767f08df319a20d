#!/usr/bin/env python3
"""Compares the speed of two builds of jaco-sim on the same scenarios.

    tools/bench/simulator.py OLD NEW [--seeds N] [--seconds N]

A seed means something else at each commit, so OLD saves the scenario of each
seed, and both programs replay it in turns. The result is their CPU time.
"""

import argparse
import json
import resource
import subprocess
import tempfile


def _cpu_seconds() -> float:
  usage = resource.getrusage(resource.RUSAGE_CHILDREN)
  return usage.ru_utime + usage.ru_stime


def _run(program: str, *arguments: str) -> tuple[float, int]:
  """Returns the CPU time and the events of a run, which must pass."""
  before = _cpu_seconds()
  done = subprocess.run([program, 'run', '-o', 'json', *arguments], check=True,
                        capture_output=True)
  return _cpu_seconds() - before, json.loads(done.stdout)['events']


def main() -> None:
  parser = argparse.ArgumentParser(
      description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
  parser.add_argument('old')
  parser.add_argument('new')
  parser.add_argument('--seeds', type=int, default=200)
  parser.add_argument('--seconds', default='60')
  arguments = parser.parse_args()
  programs = arguments.old, arguments.new
  seconds, events = [0.0, 0.0], [0, 0]
  with tempfile.TemporaryDirectory() as directory:
    for seed in range(1, arguments.seeds + 1):
      scenario = f'{directory}/{seed}.scenario'
      _run(arguments.old, '--seed', str(seed), '--seconds', arguments.seconds,
           '--save', scenario)
      for side in seed % 2, 1 - seed % 2:
        time, count = _run(programs[side], '--scenario', scenario)
        seconds[side] += time
        events[side] += count
  for name, time, count in zip(('old', 'new'), seconds, events):
    print(f'{name}: {time:.1f} s, {count} events,'
          f' {3600 * arguments.seeds / time:.0f} scenarios per core-hour')
  print(f'new is {seconds[0] / seconds[1]:.2f} times as fast')


if __name__ == '__main__':
  main()
