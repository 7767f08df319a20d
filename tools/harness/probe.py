"""Skips tests that this host cannot run.

A probe never asks jaco, because a defect would then look like a reason to skip.
"""

import os
import shutil
import unittest
from pathlib import Path

from harness import namespaces
from harness.commands import SYSTEM_PATH, succeeds

# A user namespace, such as Bazel's sandbox, may have only one user.
_HAS_ALL_USERS = '4294967295' in Path('/proc/self/uid_map').read_text()
TASK_USER = 'nobody' if _HAS_ALL_USERS else 'root'


def require(condition: object, what: str) -> None:
  if not condition:
    raise unittest.SkipTest(f'needs {what}')


def require_root() -> None:
  require(os.geteuid() == 0 and _HAS_ALL_USERS, 'root')


def require_programs(*names: str) -> None:
  for name in names:
    require(shutil.which(name) or shutil.which(name, path=SYSTEM_PATH), name)


def require_namespaces(*kinds: str) -> None:
  """Requires that main() could enter these namespaces."""
  require(namespaces.have(*kinds), 'namespaces: ' + ', '.join(kinds))


def require_containers() -> None:
  require_root()
  require_programs('runc')
  require(succeeds('unshare', '--ipc', *namespaces.FLAGS['pid'], 'true'),
          'namespaces: ipc, mount, pid')
  top = Path('/sys/fs/cgroup')
  controllers = top / 'cgroup.controllers'
  require(os.access(top, os.W_OK) and 'memory' in controllers.read_text()
          if controllers.exists() else os.access(top / 'memory', os.W_OK),
          'writable cgroups with the memory controller')


class Skipped:
  """The steps that a tool omits. tools/count-tests reads the printed lines."""

  def __init__(self) -> None:
    self._lines: list[str] = []

  def add(self, what: str, why: str) -> None:
    self._lines.append(f'SKIPPED: {what}: {why}')
    print(self._lines[-1], flush=True)

  def repeat(self) -> None:
    for line in self._lines:
      print(line, flush=True)
