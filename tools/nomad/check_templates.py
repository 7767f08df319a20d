#!/usr/bin/env python3
"""Checks the expected results of the template tests against Nomad.

    unshare --net sh -c 'ip link set lo up; check_templates.py NOMAD'

Starts a development agent, renders all cases in one job and prints the results
that differ. The agent runs tasks for any client, so this tool refuses to run
outside a network namespace that has only a loopback interface.
"""

import argparse
import contextlib
import dataclasses
import http.client
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterator

_CASES = (pathlib.Path(__file__).resolve().parents[2] /
          'jaco/jobs/model/template/testdata/nomad.txt')
_TIMEOUT_SECONDS = 120
_CONFIG = '''
disable_update_check = true
client {
  cpu_total_compute = 10000
  gc_disk_usage_threshold = 100
  # By default, Nomad also denies executeTemplate.
  template { function_denylist = ["plugin", "writeToFile"] }
  options = {
    "driver.allowlist" = "raw_exec"
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,\
env_digitalocean,consul,vault"
  }
}
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
vault { enabled = false }
'''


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


def _call(path: str, body: Any = None) -> Any:
  with contextlib.closing(
      http.client.HTTPConnection('127.0.0.1', 4646, timeout=30)) as agent:
    agent.request('PUT' if body else 'GET', path, body and json.dumps(body))
    response = agent.getresponse()
    if response.status != 200:
      raise ConnectionError(response.read().decode())
    return json.load(response)


def _wait_for(path: str, is_done: Callable[[Any], bool]) -> Any:
  deadline = time.monotonic() + _TIMEOUT_SECONDS
  while time.monotonic() < deadline:
    with contextlib.suppress(ConnectionError):
      if is_done(response := _call(path)):
        return response
    time.sleep(0.5)
  sys.exit(f'timed out waiting for {path}')


@contextlib.contextmanager
def _agent(nomad: str) -> Iterator[pathlib.Path]:
  """Runs an agent, and yields the directory of its allocations."""
  with tempfile.TemporaryDirectory() as name:
    config = pathlib.Path(name, 'agent.hcl')
    config.write_text(_CONFIG)
    with subprocess.Popen(
        [nomad, 'agent', '-dev', f'-config={config}', f'-data-dir={name}'],
        stdout=subprocess.DEVNULL) as process:
      try:
        _wait_for('/v1/nodes', bool)
        yield pathlib.Path(name, 'alloc')
      finally:
        process.terminate()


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
  _call('/v1/jobs',
        {'Job': {'ID': 'cases', 'Type': 'batch', 'TaskGroups': groups}})
  allocations = _wait_for(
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
  if [name for _, name in socket.if_nameindex()] != ['lo']:
    parser.error('run this tool in a new network namespace')
  lines = _CASES.read_text(encoding='utf-8').split('\n')
  cases = [Case(i, lines[i - 1], line[3:])
           for i, line in enumerate(lines) if line.startswith('=> ')]
  differences = 0
  with _agent(options.nomad) as root:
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
