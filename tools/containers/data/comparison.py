"""Writes the same data into two containers, and compares what they have."""

import os

from data.files import Process, describe, write_sample
from data.projects import FILES, PRIVATE, Mount, Service


def _facts(process: Process, mount: Mount) -> set[str]:
  path = process.path(mount.target)
  # jaco uploads files that no service can write without owners and times.
  facts = set(describe(path, mount.kind not in ('ro-file', 'ro-directory')))
  if path.exists() and os.statvfs(path).f_flag & os.ST_RDONLY:
    facts.add('. is read-only')
  return facts


def _write(process: Process, mount: Mount, name: str) -> None:
  path = process.path(mount.target)
  if mount.kind in FILES:
    with path.open('a') as file:
      print(name, file=file)
  else:
    write_sample(path / name)
    (path / 'obsolete').unlink(missing_ok=True)
  os.chown(path, 33, 70)
  path.chmod(0o770)


class Comparison:
  """Follows one replica in both runtimes. Reports each difference once."""

  def __init__(self, service: Service) -> None:
    self._service = service
    self._host_names = ('', '')
    self._pids = (0, 0)
    self._reported: set[tuple[str, str]] = set()
    self.facts = 0

  def write(self, process: Process, name: str) -> None:
    for mount in self._service.mounts:
      if not mount.read_only and mount.kind != 'setting':
        _write(process, mount, f'{name}-{os.path.basename(mount.target)}')

  def _report(self, what: str, facts: set[str]) -> list[str]:
    new = sorted(fact for fact in facts if (what, fact) not in self._reported)
    self._reported.update((what, fact) for fact in new)
    return [f'{what}: {new[0]} (1 of {len(new)})'] if new else []

  def _compare_identity(self, docker: Process, jaco: Process) -> list[str]:
    found = []
    old, new = self._host_names, (docker.host_name(), jaco.host_name())
    self._host_names = new
    if old[0] == new[0] and old[1] != new[1]:
      found.append(f'the host name changed from {old[1]} to {new[1]}')
    wanted, seen = (f'release {one.path("/release").read_text()} with variable '
                    + one.environment['VARIABLE'] for one in (docker, jaco))
    if wanted != seen:
      found += self._report(f'Docker runs {wanted}', {f'jaco runs {seen}'})
    if self._pids[0] == docker.pid and self._pids[1] != jaco.pid:
      found.append('only jaco restarted the container')
    return found

  def compare(self, docker: Process, jaco: Process) -> list[str]:
    found = self._compare_identity(docker, jaco)
    # jaco may keep more: it has other nodes, and `down` keeps all its volumes.
    may_keep_more = [*PRIVATE, *['tmpfs'] * (self._pids[1] == jaco.pid)]
    self._pids = docker.pid, jaco.pid
    for mount in self._service.mounts:
      wanted, seen = _facts(docker, mount), _facts(jaco, mount)
      self.facts += len(wanted)
      where = f'{mount.kind} {mount}'
      found += self._report(f'{where}: only on Docker', wanted - seen)
      if mount.kind not in may_keep_more:
        found += self._report(f'{where}: only on jaco', seen - wanted)
    return found
