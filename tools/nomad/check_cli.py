#!/usr/bin/env python3
"""Runs Nomad's CLI against jaco or Nomad, and checks its output and effects.

Run it as root in a network namespace that has only the loopback interface.
Nomad must pass every check. jaco must pass all but those in cli_gaps.txt, and
at least 95 % of all.
"""

import argparse
import contextlib
import pathlib
import sys
import tempfile
import uuid

from cli_checks import cluster, jobs, tasks
from cli_checks.session import Session
import dev_servers

_PERCENT_MIN = 95
_GROUPS = {group.__name__: group
           for group in jobs.GROUPS + tasks.GROUPS + cluster.GROUPS}


def known_gaps() -> set[str]:
  lines = pathlib.Path(__file__).with_name('cli_gaps.txt').read_text()
  return {line for line in lines.splitlines() if not line.startswith('#')}


def run_group(name: str, nomad: str, jacod: str | None) -> dict[str, bool]:
  """Runs a group on a new server, and returns whether each check passed."""
  with contextlib.ExitStack() as stack:
    if jacod:
      api = stack.enter_context(dev_servers.jaco_server(jacod))
    else:
      api = dev_servers.Api(token=str(uuid.uuid4()))
      stack.enter_context(dev_servers.nomad_agent(nomad, api.token))
    directory = stack.enter_context(tempfile.TemporaryDirectory())
    session = Session(name, nomad, api, pathlib.Path(directory))
    _GROUPS[name](session)
  return session.results


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('nomad', help='the path of Nomad')
  parser.add_argument('jacod', nargs='?', help='omit this to check Nomad')
  parser.add_argument('--group', nargs='+', choices=_GROUPS)
  args = parser.parse_args()
  dev_servers.require_own_network()
  nomad = str(pathlib.Path(args.nomad).resolve())
  results: dict[str, bool] = {}
  for name in args.group or _GROUPS:
    results |= run_group(name, nomad, args.jacod)
  passed = sum(results.values())
  percent = 100 * passed / len(results)
  print(f'{passed} of {len(results)} checks pass ({percent:.1f} %)')
  gaps = known_gaps() if args.jacod else set()
  problems = [name + (' passes; update cli_gaps.txt' if ok else ' fails')
              for name, ok in results.items() if ok == (name in gaps)]
  if not args.group and percent < _PERCENT_MIN:
    problems.append(f'fewer than {_PERCENT_MIN} % pass')
  sys.exit('\n'.join(problems) or None)


if __name__ == '__main__':
  main()
