"""Finds compose projects, and runs programs in their directories."""

import collections
from collections.abc import Iterator
import dataclasses
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

_COMPOSE_FILE = re.compile(r'(docker-)?compose\.ya?ml')
_TIMEOUT_SECONDS = 60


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


def print_counts(title: str, sets: list[set[str]]) -> None:
  print(f'{title}: {sum(map(bool, sets))}')
  counts = collections.Counter(word for one in sets for word in sorted(one))
  for word, count in counts.most_common():
    print(f'{count:5} {word}')


def below(root: pathlib.Path) -> Iterator[Project]:
  """Yields each directory that has a compose file with a default name.

  If `root` has a file PROJECTS, yields only the directories that it lists.
  """
  # Docker Compose downloads remote includes.
  if [name for _, name in socket.if_nameindex()] != ['lo']:
    sys.exit('run this tool in a new network namespace')
  paths = sorted({path.parent for path in root.resolve().rglob('*compose.y*ml')
                  if _COMPOSE_FILE.fullmatch(path.name)})
  if (root / 'PROJECTS').exists():
    paths = [root.resolve() / line
             for line in (root / 'PROJECTS').read_text().splitlines()]
  if not paths:
    sys.exit(f'there are no compose files in {root}')
  with tempfile.TemporaryDirectory() as home:
    for path in paths:
      yield Project(path, home)
