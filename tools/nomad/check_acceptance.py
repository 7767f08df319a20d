#!/usr/bin/env python3
"""Measures how many of the job files that Nomad accepts jaco also accepts.

    unshare --net check_acceptance.py DIRECTORY NOMAD JACO

Validates each file with both programs and runs no job. Nomad sends the job to
an agent if it can reach one, so this tool refuses to run outside a network
namespace that has only a loopback interface.
"""

import argparse
import collections
import dataclasses
import json
import pathlib
import re
import subprocess
import sys
from typing import Any, Optional

import dev_servers

_DRIVERS = ('docker', 'exec', 'podman', 'raw_exec')
_JOB_BLOCK = re.compile(rb'^\s*job\s+\S+\s*\{', re.MULTILINE)
_TIMEOUT_SECONDS = 60


@dataclasses.dataclass
class Result:
  """The result for a file that Nomad accepts."""
  in_scope: bool
  refusal: Optional[str]


def _job_files(directory: pathlib.Path) -> list[pathlib.Path]:
  return sorted(path for path in directory.rglob('*')
                if path.suffix in ('.hcl', '.nomad') and path.is_file()
                and _JOB_BLOCK.search(path.read_bytes()))


def _job_command(program: pathlib.Path, path: pathlib.Path,
                 *words: str) -> subprocess.CompletedProcess[str]:
  # The empty environment keeps out NOMAD_ADDR and the values of variables.
  env: dict[str, str] = {}
  return subprocess.run(
      [program.absolute(), 'job', *words, f'./{path.name}'], cwd=path.parent,
      env=env, stdin=subprocess.DEVNULL, capture_output=True, encoding='utf-8',
      errors='replace', timeout=_TIMEOUT_SECONDS, check=False)


def _is_in_scope(group: Any) -> bool:
  """Returns whether a group avoids CSI, Connect, CNI and other drivers."""
  tasks = group['Tasks']
  services = [service for owner in (group, *tasks)
              for service in owner['Services'] or []]
  return not (
      any(task['Driver'] not in _DRIVERS or task.get('CSIPluginConfig')
          for task in tasks)
      or any(service['Connect'] for service in services)
      or any(volume['Type'] == 'csi'
             for volume in (group['Volumes'] or {}).values())
      or any(network['Mode'].startswith('cni/')
             for network in group['Networks'] or []))


def _refusal(jaco: pathlib.Path, path: pathlib.Path) -> Optional[str]:
  """Returns jaco's first error without its position and advice, if any."""
  done = _job_command(jaco, path, 'validate')
  if done.returncode == 0:
    return None
  error = re.search(r'^Error: \w+: (?:\./.*?: )?([^;\n]+)', done.stderr,
                    re.MULTILINE)
  if done.returncode < 0 or not error:
    sys.exit(f'{path}: jaco exited with {done.returncode}: {done.stderr}')
  return error[1]


def _compare(path: pathlib.Path, nomad: pathlib.Path,
             jaco: pathlib.Path) -> Optional[Result]:
  if _job_command(nomad, path, 'validate').returncode != 0:
    return None
  # With -output, Nomad prints the parsed job and does not submit it.
  parsed = _job_command(nomad, path, 'run', '-output')
  if parsed.returncode != 0:
    sys.exit(f'{path}: Nomad cannot print the job: {parsed.stderr}')
  groups = json.loads(parsed.stdout)['Job']['TaskGroups']
  return Result(all(map(_is_in_scope, groups)), _refusal(jaco, path))


def _share(results: list[Result]) -> str:
  accepted = sum(result.refusal is None for result in results)
  percent = f' ({accepted / len(results):.1%})' if results else ''
  return f'{accepted} of {len(results)}{percent}'


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('directory', type=pathlib.Path,
                      help='a tree of .nomad and .hcl files')
  for name in ('nomad', 'jaco'):
    parser.add_argument(name, type=pathlib.Path,
                        help=f'the path of the {name} program')
  options = parser.parse_args()
  dev_servers.require_own_network()
  paths = _job_files(options.directory)
  if not paths:
    parser.error(f'there are no job files in {options.directory}')
  results = [result for path in paths
             if (result := _compare(path, options.nomad, options.jaco))]
  print(f'Nomad accepts {len(results)} of {len(paths)} job files')
  print(f'jaco accepts {_share(results)}')
  print('Without CSI, Consul Connect, CNI networks and other drivers:',
        _share([result for result in results if result.in_scope]))
  print('Refused files by their first error:')
  reasons = collections.Counter(one.refusal for one in results if one.refusal)
  for reason, count in reasons.most_common():
    print(f'{count:5} {reason}')


if __name__ == '__main__':
  main()
