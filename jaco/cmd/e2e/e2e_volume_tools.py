"""Helpers of the tests that copy volumes and back them up."""

import contextlib
import hashlib
import json
import os
import stat
from pathlib import Path
from typing import Any

from harness.cases import Server
from harness.commands import run, succeeds
from harness.containers import ContainersTest
from harness.jobs import QUICK, job
from harness.probe import require_programs
from harness.restic import make_repository
from harness.wait import wait

MOUNTS = ''.join(
    f'mount {{\ntype = "volume"\nsource = "{name}"\ntarget = "/{name}"\n}}\n'
    for name in ('rows', 'wal'))


def describe(root: Path) -> dict[str, Any]:
  """Returns the contents and the metadata of all files."""
  found = {}
  inodes: dict[int, str] = {}
  for path in [root, *sorted(root.rglob('*'))]:
    info, name = path.lstat(), str(path.relative_to(root))
    found[name] = (
        info.st_mode, info.st_uid, info.st_gid, info.st_mtime_ns, info.st_rdev,
        inodes.setdefault(info.st_ino, name),
        os.readlink(path) if path.is_symlink() else
        {key: os.getxattr(path, key) for key in os.listxattr(path)},
        stat.S_ISREG(info.st_mode) and hashlib.md5(path.read_bytes()).digest())
  return found


def descendants(pid: int, name: str) -> list[int]:
  found = []
  with contextlib.suppress(OSError):
    for child in Path(f'/proc/{pid}/task/{pid}/children').read_text().split():
      if Path(f'/proc/{child}/comm').read_text().strip() == name:
        found.append(int(child))
      found += descendants(int(child), name)
  return found


class VolumeCopyCase(ContainersTest):
  maxDiff = None

  def setUp(self) -> None:
    require_programs('restic', 'rsync', 'setcap')
    super().setUp()
    self.key = self.files / 'passphrase'
    self.key.write_text('a long passphrase\n')

  def volume(self, *arguments: str, code: int = 0) -> str:
    return self.jaco('volume', *arguments, code=code)

  def operate(self, *arguments: str) -> Any:
    output = self.node.command('volume', *arguments, '--detach', '-o', 'json')
    return json.loads(output)['Operations'][0]['ID']

  def outcome(self, operation: str) -> Any:
    target = f'/v1/volumes/operation/{operation}'
    # restic retries some errors for a minute.
    wait('the end', lambda: self.get(target)['Phase'] in ('done', 'failed'),
         seconds=240, pause=0.1)
    return self.get(target)

  def path(self, name: str = 'rows', state: str = 'current') -> Any:
    return next((Path(one['HostPath'])
                 for one in self.get(f'/v1/volumes/copies?name={name}')
                 if one['Copy'] == state and not one['Deleting']), None)

  def submit(self, servers: list[Server], tasks: str) -> list[Server]:
    """Returns the servers, beginning with the one that runs the tasks."""
    self.run_job(job('db', f'update {{\n{QUICK}}}\n{tasks}'))
    name = self.running('db')[0]['NodeName']
    return sorted(servers, key=lambda one: one.name != name)

  def add_repository(self, location: Path | str, *flags: str,
                     code: int = 0) -> str:
    return self.volume('repository', 'add', 'main', str(location), '--every=0',
                       f'--passphrase-file={self.key}', *flags, code=code)

  def add_quick_repository(self, place: Path | Server, *flags: str) -> Path:
    """Adds an empty repository that exists already and has a cheap key."""
    if isinstance(place, Server):
      volumes = place.settings.get('agent_volume_dir', place.data + '-volumes')
      path, location = Path(volumes, 'repositories/main'), f'node:{place.name}'
    else:
      path, location = place, str(place)
    make_repository(path, self.key.read_text().strip())
    self.add_repository(location, *flags)
    return path

  def restic(self, repository: Path, *arguments: Path | str) -> str:
    return run('restic', '--no-cache', '--no-lock', '-r', repository, '-p',
               self.key, *arguments)

  def mount(self, path: Path, *arguments: Path | str) -> None:
    path.mkdir(exist_ok=True)
    run('mount', *arguments, path)
    self.addCleanup(succeeds, 'umount', '-l', path)

  def begin_with_repository(self) -> Path:
    self.submit(self.begin(), self.container('t', 'sleep 600', MOUNTS))
    repository = self.add_quick_repository(self.files / 'repository')
    (self.path() / 'text').write_text('kept')
    return repository
