#!/usr/bin/env python3
"""Checks the expected results of the template tests against Nomad.

    unshare --net sh -c 'ip link set lo up; check_templates.py NOMAD'

Starts a development agent, renders all cases in one job and prints the results
that differ. The agent runs tasks for any client, so this tool refuses to run
outside a network namespace that has only a loopback interface.
"""

import argparse
import dataclasses
import json
import pathlib
import sys
from typing import Any

import dev_servers

_CASES = (pathlib.Path(__file__).resolve().parents[2] /
          'jaco/jobs/template/testdata/nomad.txt')


@dataclasses.dataclass
class Case:
  line: int  # The index of the line with the result.
  text: str
  result: str

  def is_env(self) -> bool:
    return self.text.startswith('V=')

  def group(self) -> str:
    """Returns the task group. A case that fails its task needs its own."""
    return f'error{self.line}' if self.result == 'error' else 'all'


def _group(name: str, cases: list[Case]) -> dict[str, Any]:
  templates = [{
      'DestPath': f'local/{case.line}',
      'Envvars': case.is_env(),
      'EmbeddedTmpl': (f'V{case.line}{case.text[1:]}' if case.is_env()
                       else case.text),
  } for case in cases if case.group() == name]
  return {
      'Name': name,
      'RestartPolicy': {'Attempts': 0, 'Mode': 'fail'},
      'ReschedulePolicy': {'Attempts': 0, 'Unlimited': False},
      'Tasks': [{
          'Name': 'task',
          'Driver': 'raw_exec',
          'Config': {'command': '/bin/sh', 'args': ['-c', 'env -0 >local/env']},
          'Resources': {'CPU': 10, 'MemoryMB': 32},
          'Templates': templates,
      }],
  }


def _run_job(cases: list[Case]) -> dict[str, Any]:
  """Returns the finished allocation of each group."""
  groups = [_group(name, cases) for name in {case.group() for case in cases}]
  api = dev_servers.Api()
  api.call('/v1/var/nomad/jobs/cases', {'Items': {'a': 'x"y', 'b': 'z'}})
  api.call('/v1/jobs',
           {'Job': {'ID': 'cases', 'Type': 'batch', 'TaskGroups': groups}})
  allocations = api.wait_for(
      '/v1/allocations', lambda found: len(groups) == sum(
          one['ClientStatus'] in ('complete', 'failed') for one in found))
  return {one['TaskGroup']: one for one in allocations}


def _result(case: Case, allocation: Any, root: pathlib.Path) -> str:
  if allocation['ClientStatus'] == 'failed':
    events = '\n'.join(event['DisplayMessage']
                       for event in allocation['TaskStates']['task']['Events'])
    if case.result != 'error' or 'Template failed' not in events:
      sys.exit(events)
    return 'error'
  local = root / allocation['ID'] / 'task/local'
  if case.is_env():
    pairs = (local / 'env').read_bytes().decode().split('\0')[:-1]
    text = dict(pair.split('=', 1) for pair in pairs)[f'V{case.line}']
  else:
    text = (local / str(case.line)).read_bytes().decode()
  return json.dumps(text, ensure_ascii=False)


def main() -> int:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('nomad', help='the path of the nomad program')
  parser.add_argument('--rewrite', action='store_true',
                      help="store Nomad's results as the expected ones")
  options = parser.parse_args()
  lines = _CASES.read_text(encoding='utf-8').split('\n')
  cases = [Case(i, lines[i - 1], line[3:])
           for i, line in enumerate(lines) if line.startswith('=> ')]
  differences = 0
  with dev_servers.nomad_agent(options.nomad) as root:
    allocations = _run_job(cases)
    for case in cases:
      result = _result(case, allocations[case.group()], root)
      if result != case.result:
        differences += 1
        lines[case.line] = f'=> {result}'
        print(f'line {case.line + 1}: Nomad gives {result}')
  print(f'{differences} of {len(cases)} cases differ')
  if options.rewrite:
    _CASES.write_text('\n'.join(lines), encoding='utf-8')
  return int(differences > 0 and not options.rewrite)


if __name__ == '__main__':
  sys.exit(main())
