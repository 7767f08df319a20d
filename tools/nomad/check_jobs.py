#!/usr/bin/env python3
"""Gives the same job files to Nomad and to jaco, and compares the results.

    unshare --net --mount sh -c 'ip link set lo up; check_jobs.py NOMAD JACOD'

Each server parses and registers the files in jobs/. The tool compares the
stored jobs and, for batch jobs, the outcome and output of each task. The tasks
print their environment, rendered templates and artifacts.
"""

import argparse
import contextlib
import functools
import http.server
import pathlib
import re
import shutil
import sys
import tempfile
import threading
from typing import Any, Iterator

import dev_servers

_HERE = pathlib.Path(__file__).resolve().parent
_ARTIFACT_PORT = 8099

# Maps the name of an observation to its value.
Facts = dict[str, Any]


class QuietHandler(http.server.SimpleHTTPRequestHandler):

  def log_message(self, *_: Any) -> None:
    pass


@contextlib.contextmanager
def _artifact_server() -> Iterator[None]:
  with tempfile.TemporaryDirectory() as root:
    tree = pathlib.Path(root, 'tree')
    (tree / 'inner').mkdir(parents=True)
    (tree / 'plain.txt').write_text('plain\n')
    (tree / 'inner/name.tpl').write_text('{{ env "NOMAD_TASK_NAME" }}\n')
    for kind in ('gztar', 'zip'):
      shutil.make_archive(str(tree), kind, tree)
    with http.server.ThreadingHTTPServer(
        ('127.0.0.1', _ARTIFACT_PORT),
        functools.partial(QuietHandler, directory=root)) as server:
      threading.Thread(target=server.serve_forever).start()
      try:
        yield
      finally:
        server.shutdown()


def _leaves(path: str, value: Any) -> Iterator[tuple[str, Any]]:
  """Yields the values that are not zero. List items are named if possible."""
  if isinstance(value, dict):
    for key, member in value.items():
      yield from _leaves(f'{path}.{key}', member)
  elif isinstance(value, list):
    for index, item in enumerate(value):
      name = isinstance(item, dict) and (
          item.get('Name') or item.get('Label') or item.get('LTarget'))
      yield from _leaves(f'{path}[{name or index}]', item)
  elif value:
    yield path, value


def _output(api: dev_servers.Api, allocation: str, task: str) -> Facts:
  """Returns a task's NAME=VALUE lines by name, and the others as one text."""
  text = api.text(f'/v1/client/fs/logs/{allocation}?task={task}&type=stdout'
                  '&plain=true&origin=start')
  text = re.sub(rf'(/[^\s=]*)?{allocation}', '<allocation>', text)
  text = text.replace(allocation[:8], '<short ID>')
  variable = re.compile(r'^([A-Z][\w.-]*)(=.*)\n', re.MULTILINE)
  return {'env': dict(variable.findall(text)), 'text': variable.sub('', text)}


def _outcomes(api: dev_servers.Api, job: Any) -> Facts:
  allocations = api.wait_for(
      f'/v1/job/{job["ID"]}/allocations',
      lambda found: len(job['TaskGroups']) == sum(
          one['ClientStatus'] in ('complete', 'failed')
          and all(task['State'] == 'dead'
                  for task in one['TaskStates'].values()) for one in found))
  outcomes: Facts = {}
  for allocation in allocations:
    group = {'status': allocation['ClientStatus']}
    for name, state in allocation['TaskStates'].items():
      starts = sum(event['Type'] == 'Started' for event in state['Events'])
      group[name] = {
          'failed': state['Failed'],
          'starts': starts,
          'output': starts and _output(api, allocation['ID'], name),
      }
    outcomes[allocation['TaskGroup']] = group
  return outcomes


def _observe(api: dev_servers.Api, paths: list[pathlib.Path]) -> Facts:
  api.call('/v1/var/nomad/jobs/templates',
           {'Items': {'user': 'ann', 'password': 'a "b" #c'}})
  facts: Facts = {}
  for path in paths:
    parsed = api.call('/v1/jobs/parse', {'JobHCL': path.read_text()})
    api.call('/v1/jobs', {'Job': parsed})
    job = api.call(f'/v1/job/{parsed["ID"]}')
    facts.update(_leaves(f'{path.stem}:job', job))
    if job['Type'] == 'batch':
      facts.update(_leaves(f'{path.stem}:run', _outcomes(api, job)))
  return facts


def _report(of_nomad: Facts, of_jaco: Facts) -> int:
  """Prints the unexpected differences, and returns their number."""
  expected = [line for line in
              (_HERE / 'differences.txt').read_text().splitlines()
              if line and not line.startswith('#')]
  names = sorted(of_nomad.keys() | of_jaco.keys())
  lines = [f'{name}: Nomad {of_nomad.get(name)!r}, jaco {of_jaco.get(name)!r}'
           for name in names if of_nomad.get(name) != of_jaco.get(name)]
  unexpected = [line for line in lines
                if not any(re.search(pattern, line) for pattern in expected)]
  print(*unexpected, f'{len(lines)} of {len(names)} values differ, '
        f'{len(unexpected)} of them unexpectedly', sep='\n')
  return len(unexpected)


def main() -> int:
  parser = argparse.ArgumentParser(description=__doc__)
  for name in ('nomad', 'jacod'):
    parser.add_argument(name, help=f'the path of the {name} program')
  options = parser.parse_args()
  dev_servers.require_own_network()
  paths = sorted((_HERE / 'jobs').glob('*.nomad'))
  with _artifact_server():
    with dev_servers.nomad_agent(options.nomad):
      of_nomad = _observe(dev_servers.Api(), paths)
    with dev_servers.jaco_server(options.jacod) as api:
      of_jaco = _observe(api, paths)
  return int(_report(of_nomad, of_jaco) > 0)


if __name__ == '__main__':
  sys.exit(main())
