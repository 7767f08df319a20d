"""Writes files with all kinds of metadata, and describes them."""

import contextlib
import errno
import os
import random
import signal
import stat
from pathlib import Path
from typing import Iterator

from harness.commands import run
from harness.wait import wait

# Later file times come from the clock, and differ between any two runs.
CHOSEN_TIME_MAX = 1_600_000_000


def write_sample(directory: Path) -> None:
  """Creates a directory whose contents depend only on its name."""
  rng = random.Random(directory.name)
  (directory / '.git').mkdir(parents=True)
  file = directory / rng.choice(['rows', '.hidden', 'two words', 'größe'])
  file.write_text(f'{rng.random()}\n')
  try:
    os.setxattr(file, 'user.sample', b'1')
  except OSError as error:
    if error.errno != errno.ENOTSUP:  # As on a tmpfs before Linux 6.6.
      raise
  os.link(file, directory / 'hard')
  (directory / 'soft').symlink_to(file.name)
  for path, modes in ((file, [0o600, 0o664, 0o4755]),
                      (directory, [0o700, 0o2775, 0o1777])):
    os.chown(path, rng.choice([0, 33, 999]), rng.choice([0, 70, 1000]))
    path.chmod(rng.choice(modes))
    os.utime(path, (0, rng.randrange(10**9, CHOSEN_TIME_MAX)))


def _metadata(path: Path) -> str:
  found = path.lstat()
  words = [stat.filemode(found.st_mode), f'{found.st_uid}:{found.st_gid}']
  # Docker drops the times of directories when it fills a volume.
  if found.st_mtime < CHOSEN_TIME_MAX and path.name != 'from-image':
    words.append(f'time={found.st_mtime:.0f}')
  if stat.S_ISREG(found.st_mode):
    words.append(f'links={found.st_nlink}')
    words += [name for name in os.listxattr(path) if name.startswith('user.')]
  return ' '.join(words)


def describe(path: Path, metadata: bool = True,
             name: str = '.') -> Iterator[str]:
  """Yields facts about a tree. Names that start with "nested" are left out."""
  if path.is_symlink():
    yield f'{name} links to {os.readlink(path)}'
  elif path.is_dir():
    for child in path.iterdir():
      if not child.name.startswith('nested'):
        yield from describe(child, metadata, f'{name}/{child.name}')
  elif path.exists():
    for line in path.read_text().splitlines():
      yield f'{name} has the line {line}'
  else:
    return
  # The top has the defaults of its runtime until it is given to a user.
  if metadata and (name != '.' or path.lstat().st_uid != 0):
    yield f'{name} is {_metadata(path)}'


class Process:
  """The first process of a container, which is used without its runtime."""

  def __init__(self, pid: int) -> None:
    self.pid = pid
    self.environment = dict(
        entry.partition('=')[::2] for entry in self.read('environ').split('\0'))

  def read(self, name: str) -> str:
    return Path(f'/proc/{self.pid}/{name}').read_text('latin-1')

  def path(self, path: str) -> Path:
    return Path(f'/proc/{self.pid}/root{path}')

  def kill(self) -> None:
    os.kill(self.pid, signal.SIGKILL)
    wait('a container exits', lambda: not os.path.exists(self.path('/')))

  def host_name(self) -> str:
    return run('nsenter', f'--target={self.pid}', '--uts', 'hostname').strip()


def sleepers(project: str) -> list[Process]:
  """Finds the containers that run `sleep` with PROJECT set to `project`."""
  found = []
  for entry in Path('/proc').glob('[0-9]*'):
    with contextlib.suppress(OSError):
      if (entry / 'comm').read_text() == 'sleep\n':
        found.append(Process(int(entry.name)))
  return [one for one in found if one.environment.get('PROJECT') == project]
