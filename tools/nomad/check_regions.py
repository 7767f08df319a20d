#!/usr/bin/env python3
"""Runs Nomad's CLI against two regions of Nomad and two of jaco, and compares.

All commands must agree. Then each system must behave as region_traps.py says in
the cases where jaco differs on purpose. Needs root, for private namespaces.
"""

import argparse
import contextlib
import os
import pathlib
import sys
import tempfile
from typing import Iterator

import dev_regions
from harness import namespaces
from region_commands import GROUPS, UNMATCHED, Cli
from region_traps import TRAPS


@contextlib.contextmanager
def new_cli(nomad: str, programs: list[str], agent: bool) -> Iterator[Cli]:
  with tempfile.TemporaryDirectory() as directory, \
      dev_regions.federation(programs, agent) as regions:
    yield Cli(nomad, regions, pathlib.Path(directory))


def observe(nomad: str, programs: list[str]) -> dict[str, str]:
  with new_cli(nomad, programs, agent=True) as cli:
    cli.regions.join()
    cli.regions.west.api(cli.regions.token).wait_for(
        '/v1/nodes', lambda nodes: nodes and nodes[0]['Status'] == 'ready')
    for group in GROUPS:
      group(cli)
    return cli.seen


def compare_commands(nomad: str, systems: dict[str, list[str]]) -> int:
  """Returns the number of differences."""
  seen = {name: observe(nomad, programs) for name, programs in systems.items()}
  differences = 0
  for step in next(iter(seen.values())):
    results = {name: of_system[step] for name, of_system in seen.items()}
    first, *others = set(results.values())
    if not others and not first.startswith(UNMATCHED):
      print(f'ok   {step}\n       {first}')
      continue
    differences += 1
    print(f'FAIL {step}', *(f'{name}: {result}' for name, result in
                            results.items()), sep='\n       ')
  return differences


def show_trap(nomad: str, systems: dict[str, list[str]], number: int) -> int:
  """Returns the number of systems that do not behave as expected."""
  trap = TRAPS[number - 1]
  print(f'Trap {number}: {trap.title}', flush=True)
  surprises = 0
  for name, programs in systems.items():
    with new_cli(nomad, programs, agent=False) as cli:
      outcome = trap.run(cli)
    is_expected = outcome == getattr(trap, name)
    surprises += not is_expected
    print('ok  ' if is_expected else 'FAIL', f'{name}: {outcome}', flush=True)
  return surprises


def main() -> None:
  parts = ['commands', *(str(number + 1) for number in range(len(TRAPS)))]
  parser = argparse.ArgumentParser(description=__doc__)
  for program in 'nomad', 'jacod', 'jaco':
    parser.add_argument(program, type=lambda path: os.path.abspath(str(path)))
  parser.add_argument('--part', nargs='+', choices=parts, default=parts,
                      help='the commands, or the number of a trap')
  parser.add_argument('--only', choices=['nomad', 'jaco'],
                      help='run one system, and compare no commands')
  args = parser.parse_args()
  namespaces.isolate(os.environ['PATH'])
  systems = {'nomad': [args.nomad], 'jaco': [args.jacod, args.jaco]}
  if args.only:
    systems = {args.only: systems[args.only]}
  failures = sum(compare_commands(args.nomad, systems) if part == 'commands'
                 else show_trap(args.nomad, systems, int(part))
                 for part in args.part)
  sys.exit(f'{failures} checks fail' if failures else None)


if __name__ == '__main__':
  main()
