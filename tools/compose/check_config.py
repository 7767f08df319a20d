#!/usr/bin/env python3
"""Compares `jaco compose config` with `docker-compose config`.

    unshare --net check_config.py DOCKER_COMPOSE JACO [DIRECTORY]

Each directory that has a compose file with a default name is a project. The
tool starts no container. Docker Compose downloads remote includes, so the tool
refuses to run outside a network namespace that has only a loopback interface.

Exits with 1 if jaco cannot load a project that Docker Compose loads, or loads
it differently. Without DIRECTORY, Docker Compose must load every project too.
"""

import argparse
import dataclasses
import json
import pathlib
import sys

import differences
import projects

_OWN_PROJECTS = pathlib.Path(__file__).resolve().parents[2] / 'testdata/compose'


@dataclasses.dataclass
class Result:
  """The result for one project."""
  docker_loads: bool
  jaco_loads: bool
  unexplained: bool = False
  intended: set[str] = dataclasses.field(default_factory=set)


def _compare(project: projects.Project, docker: pathlib.Path,
             jaco: pathlib.Path) -> Result:
  theirs = project.run(docker, 'config', '--format', 'json')
  ours = project.run(jaco, 'compose', 'config', '-o', 'json')
  result = Result(theirs.returncode == 0, ours.returncode == 0)
  if not result.docker_loads:
    if result.jaco_loads:
      project.report('only Docker Compose refuses', theirs.stderr)
    return result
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


def _summarize(results: list[Result]) -> bool:
  """Prints the totals, and returns whether jaco loads all projects alike."""
  valid = [one for one in results if one.docker_loads]
  loaded = [one for one in valid if one.jaco_loads]
  different = sum(one.unexplained for one in loaded)
  print(f'Docker Compose loads {len(valid)} of {len(results)} projects')
  print(f'jaco loads {len(loaded)} of these, and',
        sum(one.jaco_loads for one in results) - len(loaded), 'of the others')
  print(f'Projects with unexplained differences: {different}')
  projects.print_counts('Projects with intended differences',
                        [one.intended for one in loaded])
  return bool(valid) and len(loaded) == len(valid) and different == 0


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  for name in ('docker_compose', 'jaco'):
    parser.add_argument(name, type=pathlib.Path, help="the program's path")
  parser.add_argument('directory', type=pathlib.Path, nargs='?',
                      help='a tree of projects (default: testdata/compose)')
  options = parser.parse_args()
  results = [_compare(one, options.docker_compose, options.jaco)
             for one in projects.below(options.directory or _OWN_PROJECTS)]
  complete = options.directory or all(one.docker_loads for one in results)
  sys.exit(0 if _summarize(results) and complete else 1)


if __name__ == '__main__':
  main()
