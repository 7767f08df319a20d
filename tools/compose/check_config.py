#!/usr/bin/env python3
"""Compares `jaco compose config` with `docker-compose config`.

    unshare --net check_config.py DOCKER_COMPOSE JACO [DIRECTORY]

Each directory that has a compose file with a default name is a project. The
tool starts no container. It also reports how many projects `jaco validate`
accepts. Docker Compose downloads remote includes, so the tool refuses to run
outside a network namespace that has only a loopback interface.

Exits with 1 if jaco cannot load a project that Docker Compose loads, or loads
it differently. Without DIRECTORY, Docker Compose must load every project too.
"""

import argparse
import collections
import dataclasses
import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

import differences

_OWN_PROJECTS = pathlib.Path(__file__).resolve().parents[2] / 'testdata/compose'
_COMPOSE_FILE = re.compile(r'(docker-)?compose\.ya?ml')
_TIMEOUT_SECONDS = 60


@dataclasses.dataclass
class Result:
  """The result for one project."""
  docker_loads: bool
  jaco_loads: bool
  unexplained: bool = False
  intended: set[str] = dataclasses.field(default_factory=set)
  refusals: set[str] = dataclasses.field(default_factory=set)


@dataclasses.dataclass
class Project:
  """A directory in which the programs run with an empty environment."""
  path: pathlib.Path
  home: str

  def run(self, program: pathlib.Path,
          *words: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(
        [program.absolute(), *words], cwd=self.path,
        env={'HOME': self.home, 'PWD': str(self.path)},
        stdin=subprocess.DEVNULL, capture_output=True, encoding='utf-8',
        errors='replace', timeout=_TIMEOUT_SECONDS, check=False)
    if done.returncode < 0:
      sys.exit(f'{self.path}: {program} crashed: {done.stderr}')
    return done

  def report(self, title: str, text: str) -> None:
    print(f'{self.path}: {title}: {text.strip()[-400:]!r}')


def _refusals(done: subprocess.CompletedProcess[str]) -> set[str]:
  """Returns the keys that jaco refused, or else the kinds of its errors."""
  if done.returncode == 0:
    return set()
  reasons = set()
  for message in re.findall(r'\S:\d+: (.*)', done.stderr):
    key = re.match(r'"(\w+)" (?:in|takes) ', message)
    reasons.add(key[1] if key else re.sub('".*?"', 'X', message).split(':')[0])
  return reasons or {'other'}


def _compare(project: Project, docker: pathlib.Path,
             jaco: pathlib.Path) -> Result:
  theirs = project.run(docker, 'config', '--format', 'json')
  ours = project.run(jaco, 'compose', 'config', '-o', 'json')
  result = Result(theirs.returncode == 0, ours.returncode == 0)
  if not result.docker_loads:
    if result.jaco_loads:
      project.report('only Docker Compose refuses', theirs.stderr)
    return result
  result.refusals = _refusals(project.run(jaco, 'validate'))
  if not result.jaco_loads:
    project.report('only jaco refuses', ours.stderr)
    return result
  for one in differences.between(json.loads(theirs.stdout),
                                 json.loads(ours.stdout)):
    if reason := one.intention():
      result.intended.add(reason)
    else:
      result.unexplained = True
      project.report(one.path, f'Docker {one.theirs}, jaco {one.ours}')
  return result


def _print_counts(title: str, sets: list[set[str]]) -> None:
  print(f'{title}: {sum(map(bool, sets))}')
  counts = collections.Counter(word for one in sets for word in sorted(one))
  for word, count in counts.most_common():
    print(f'{count:5} {word}')


def _summarize(results: list[Result]) -> bool:
  """Prints the totals, and returns whether jaco loads all projects alike."""
  valid = [one for one in results if one.docker_loads]
  loaded = [one for one in valid if one.jaco_loads]
  different = sum(one.unexplained for one in loaded)
  print(f'Docker Compose loads {len(valid)} of {len(results)} projects')
  print(f'jaco loads {len(loaded)} of these, and',
        sum(one.jaco_loads for one in results) - len(loaded), 'of the others')
  print(f'Projects with unexplained differences: {different}')
  _print_counts('Projects with intended differences',
                [one.intended for one in loaded])
  print(f'jaco validate accepts {sum(not one.refusals for one in valid)}',
        f'of {len(valid)}')
  _print_counts('Refused projects', [one.refusals for one in valid])
  return bool(valid) and len(loaded) == len(valid) and different == 0


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  for name in ('docker_compose', 'jaco'):
    parser.add_argument(name, type=pathlib.Path, help="the program's path")
  parser.add_argument('directory', type=pathlib.Path, nargs='?',
                      help='a tree of projects (default: testdata/compose)')
  options = parser.parse_args()
  if [name for _, name in socket.if_nameindex()] != ['lo']:
    sys.exit('run this tool in a new network namespace')
  root = (options.directory or _OWN_PROJECTS).resolve()
  paths = sorted({path.parent for path in root.rglob('*compose.y*ml')
                  if _COMPOSE_FILE.fullmatch(path.name)})
  if not paths:
    parser.error(f'there are no compose files in {root}')
  with tempfile.TemporaryDirectory() as home:
    results = [
        _compare(Project(path, home), options.docker_compose, options.jaco)
        for path in paths]
  complete = options.directory or all(one.docker_loads for one in results)
  sys.exit(0 if _summarize(results) and complete else 1)


if __name__ == '__main__':
  main()
