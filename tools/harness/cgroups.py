"""Confines a machine's cgroups to a subtree that can be removed."""

import os
from pathlib import Path

_TOP = Path('/sys/fs/cgroup')


class Cgroups:
  """A new child of this program's cgroup in every hierarchy."""

  def __init__(self, name: str) -> None:
    self._groups = []
    for line in Path('/proc/self/cgroup').read_text().splitlines():
      _, kind, path = line.split(':', 2)
      mount = _TOP / kind.removeprefix('name=')
      if not kind and (_TOP / 'unified').exists():
        mount = _TOP / 'unified'
      if not (mount / 'cgroup.procs').exists():
        continue
      group = mount / path[1:] / name
      group.mkdir()
      self._groups.append(group)
      if kind == 'cpuset':  # In version 1, a new group has no CPUs or memory.
        for file in 'cpuset.cpus', 'cpuset.mems':
          (group / file).write_text((group.parent / file).read_text())

  def adopt(self, pid: int) -> None:
    for group in self._groups:
      (group / 'cgroup.procs').write_text(str(pid))

  def remove(self) -> bool:
    """Returns False while processes remain."""
    for group in self._groups:
      for directory, _, _ in os.walk(group, topdown=False):
        try:
          os.rmdir(directory)
        except OSError:
          return False
    return True
