#!/usr/bin/env python3
"""Finds the Debian packages whose headers and libraries a Bazel target uses.

    needed_packages.py LABEL...  prints the packages, which must be installed
    needed_packages.py --check   checks the sim_* groups of tools/install-deps
"""

import functools
import pathlib
import re
import subprocess
import sys
import xml.etree.ElementTree

# Each group of tools/install-deps must build one subject and the commands.
GROUPS = {
    'sim_server': '//jaco/sim/process',
    'sim_machine': '//jaco/sim/process:machine',
    'sim_cluster': '//jaco/cmd/sim:cluster_subject',
}
_COMMANDS = '//jaco/cmd/sim:subject_main'

_ROOT = pathlib.Path(__file__).resolve().parent.parent
# g++ depends on these.
_WITH_COMPILER = {'libc6-dev', 'linux-libc-dev'}
_INCLUDE = re.compile(r'^#include [<"]([^>"]+)', re.MULTILINE)


def _output(*command: str) -> str:
  return subprocess.check_output(command, text=True, cwd=_ROOT)


@functools.cache
def _rules() -> dict[str, xml.etree.ElementTree.Element]:
  # A deps() query fails: it ignores the flag that selects the system's protoc.
  graph = xml.etree.ElementTree.fromstring(_output(
      'bazel', 'query', '--noimplicit_deps', '--noshow_progress',
      '--output=xml', 'kind(rule, //jaco/... + //third_party/...)'))
  return {rule.attrib['name']: rule for rule in graph.iter('rule')}


@functools.cache
def _candidates(label: str) -> set[str]:
  """Returns globs below /usr for what a source or a rule includes and links."""
  rule = _rules().get(label)
  if rule is None:
    source = _ROOT / label.removeprefix('//').replace(':', '/')
    if source.suffix not in ('.h', '.cc') or not source.is_file():
      return set()
    headers = _INCLUDE.findall(source.read_text(encoding='utf-8'))
    return {f'include/{header}' for header in headers}
  globs = set()
  for option in rule.iterfind('list[@name="linkopts"]/string'):
    name = option.attrib['value'].removeprefix('-l')
    globs |= {f'lib/*-linux-*/lib{name}.{kind}' for kind in ('so', 'a')}
  for dependency in rule.iter('rule-input'):
    globs |= _candidates(dependency.attrib['name'])
  return globs


def needed_packages(labels: list[str]) -> set[str]:
  globs = set()
  for label in labels:
    full = label if ':' in label else f'{label}:{label.rpartition("/")[2]}'
    if full not in _rules():
      sys.exit(f'needed_packages.py: {label} is not a target below //jaco')
    globs |= _candidates(full)
  files = [str(path) for glob in globs
           for path in pathlib.Path('/usr').glob(glob) if path.is_file()]
  owners = _output('dpkg-query', '--search', *files) if files else ''
  return {line.split(':')[0] for line in owners.splitlines()} - _WITH_COMPILER


def check_group(group: str) -> list[str]:
  """Returns how the libraries of `group` differ from those that it needs."""
  packages = _output('tools/install-deps', '--list', group).split()
  listed = {name for name in packages if name.endswith('-dev')}
  needed = needed_packages([GROUPS[group], _COMMANDS])
  return [f'tools/install-deps: {group} '
          f'{"lacks" if name in needed else "does not need"} {name}'
          for name in sorted(listed ^ needed)]


def main(arguments: list[str]) -> int:
  if arguments == ['--check']:
    errors = [error for group in GROUPS for error in check_group(group)]
    for error in errors:
      print(error)
    return 1 if errors else 0
  if not arguments or arguments[0].startswith('-'):
    print(__doc__, file=sys.stderr)
    return 2
  print('\n'.join(sorted(needed_packages(arguments))))
  return 0


if __name__ == '__main__':
  try:
    sys.exit(main(sys.argv[1:]))
  except subprocess.CalledProcessError as failure:
    sys.exit(f'needed_packages.py: {failure.cmd[0]} failed')
