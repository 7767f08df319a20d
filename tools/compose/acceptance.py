#!/usr/bin/env python3
"""Counts the compose projects that `jaco validate` accepts unchanged.

    unshare --net acceptance.py [--verbose] DOCKER_COMPOSE JACO DIRECTORY

Only projects that `docker-compose config` loads are counted. The tool starts
no container and builds no image. It also lists the reasons for refusals, and
the keys that jaco accepts with a warning that they have no effect.
"""

import argparse
import pathlib
import re

import projects

_SOCKET = 'the Docker socket'


def _subject(message: str) -> str:
  """Returns the key that a message is about, or else the kind of message."""
  if key := re.match(r'"(.*?)" ', message):
    return key[1]
  plain = re.sub(r'".*?"|\d+', 'X', message).removeprefix('service X: ')
  return re.split(' in service |[:;]', plain)[0]


def _print_share(title: str, refusals: list[set[str]]) -> None:
  accepted = refusals.count(set())
  print(f'{title}: jaco accepts {accepted} of {len(refusals)}',
        f'({accepted / max(len(refusals), 1):.1%})')


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  for name in ('docker_compose', 'jaco', 'directory'):
    parser.add_argument(name, type=pathlib.Path)
  parser.add_argument('--verbose', action='store_true',
                      help='print each refusal')
  options = parser.parse_args()
  refusals: list[set[str]] = []
  ineffective = []
  needing_profile = 0
  for project in projects.below(options.directory):
    if project.run(options.docker_compose, 'config', '--quiet').returncode != 0:
      continue
    done = project.run(options.jaco, 'validate')
    messages = re.findall(r'(?:\S:\d+|\.ya?ml): (.*)', done.stderr)
    if done.returncode == 0:
      refusals.append(set())
      needing_profile += 'needs --profile' in done.stderr
      ineffective.append({_subject(one) for one in messages
                          if 'has no effect' in one})
    else:
      refusals.append(set(map(_subject, messages)) or {'other'})
      if options.verbose:
        project.report('refused', done.stderr)
  _print_share('Projects that Docker Compose loads', refusals)
  _print_share('Those without a Docker socket',
               [one for one in refusals if _SOCKET not in one])
  print('Accepted, but applied only with --profile:', needing_profile)
  projects.print_counts('Refused projects', refusals)
  projects.print_counts('Accepted with a key that has no effect', ineffective)


if __name__ == '__main__':
  main()
