#!/usr/bin/env python3
"""Compares the speed of two builds of jaco-sim on seeds of the same content.

    tools/bench/simulator.py OLD NEW [--rounds N] [--seconds N]

In each round of 24 seeds, the first seven have the servers, faults and clients
that they had in release 0.2.0. Both programs hunt those seeds in turns. The
result is their CPU time. The event counts show how alike the runs are.
"""

import argparse
import json
import resource
import subprocess

# See jaco/sim/cluster/run/service_options.h.
SEEDS_PER_ROUND = 24
COMPARABLE_SEEDS = 7


def _cpu_seconds() -> float:
  usage = resource.getrusage(resource.RUSAGE_CHILDREN)
  return usage.ru_utime + usage.ru_stime


def _hunt(program: str, number: int, seconds: str) -> tuple[float, int]:
  """Returns the CPU time and the events of a round, which must pass."""
  base = number * SEEDS_PER_ROUND
  before = _cpu_seconds()
  done = subprocess.run(
      [program, 'hunt', '-o', 'json', '--jobs', '1', '--seconds', seconds,
       '--seeds', f'{base + 1}..{base + COMPARABLE_SEEDS}'],
      check=True, capture_output=True)
  return _cpu_seconds() - before, json.loads(done.stdout)['events']


def main() -> None:
  parser = argparse.ArgumentParser(
      description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
  parser.add_argument('old')
  parser.add_argument('new')
  parser.add_argument('--rounds', type=int, default=30)
  parser.add_argument('--seconds', default='60')
  arguments = parser.parse_args()
  if arguments.rounds < 1:
    parser.error('--rounds must be at least 1')
  programs = arguments.old, arguments.new
  seconds, events = [0.0, 0.0], [0, 0]
  for number in range(arguments.rounds):
    for side in number % 2, 1 - number % 2:
      time, count = _hunt(programs[side], number, arguments.seconds)
      seconds[side] += time
      events[side] += count
  seeds = arguments.rounds * COMPARABLE_SEEDS
  for name, time, count in zip(('old', 'new'), seconds, events):
    print(f'{name}: {time:.1f} s, {count} events,'
          f' {3600 * seeds / time:.0f} seeds per core-hour')
  print(f'new is {seconds[0] / seconds[1]:.2f} times as fast')


if __name__ == '__main__':
  main()
