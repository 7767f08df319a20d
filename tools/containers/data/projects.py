"""Generates Compose projects with all kinds of mounts."""

import dataclasses
import itertools
import json
import os
import random
from pathlib import Path
from typing import Any

from data.files import write_sample
from machines import REGISTRY

# A `file` is written by its services, and a `setting` only by the user.
FILES = ('file', 'setting', 'ro-file')
BINDS = ('directory', 'empty', 'missing', 'ro-directory', *FILES)
VOLUMES = ('named', 'external', 'ro-named')
SHAREABLE = ('named', 'external', 'directory', 'empty', 'missing', 'file')
# These belong to one replica. `own` stands for the container's other files.
PRIVATE = ('anonymous', 'image', 'own')
PLAIN = ('anonymous', 'image', 'tmpfs', *VOLUMES, *BINDS)
# These are made from a mount that the project already has.
DERIVED = ('shared', 'ro-shared', 'subdirectory', 'nested')
KINDS = (*PLAIN, *DERIVED)
NAMES = ('data', 'db', 'config', 'src', 'static', 'certbot/www', 'html', 'x',
         'app.sqlite', 'My Files', '.state', 'a/b/c', 'bücher', 'migrations',
         'nginx.conf', 'uploads', 'logs', 'node_modules', 'a_b', 'a-b')


@dataclasses.dataclass
class Mount:
  kind: str
  target: str
  source: str = ''
  read_only: bool = False
  is_listed: bool = True  # In the service's `volumes`.

  def __str__(self) -> str:
    return ':'.join(filter(None, [self.source, self.target,
                                  'ro' * self.read_only]))

  def create_source(self, project: Path) -> None:
    path = project / self.source
    if self.kind not in BINDS or self.kind == 'missing' or path.exists():
      return
    path.parent.mkdir(parents=True, exist_ok=True)
    if self.kind in FILES:
      path.write_text('from the project\n')
    else:
      path.mkdir()
    if self.kind.endswith('directory'):
      write_sample(path / 'from-project')
      write_sample(path / 'part/from-project')
      for name in 'setting', 'obsolete':
        (path / name).write_text('from the project\n')
    if self.kind in ('file', 'directory'):
      os.chown(path, 999, 1000)


@dataclasses.dataclass
class Service:
  name: str
  image: str
  replicas: int
  restart: str
  mounts: list[Mount]
  variable: int = 0

  def targets(self, kind: str) -> list[str]:
    return [mount.target for mount in self.mounts if mount.kind == kind]


class Project:
  """Has a mount of each of `kinds`, and a volume for each service."""

  def __init__(self, name: str, rng: random.Random, kinds: list[str]) -> None:
    self.name, self._rng = name, rng
    self._numbers = itertools.count()
    self._names = rng.sample(NAMES, len(NAMES))
    self._nestable = [*PLAIN, 'image', 'image']
    self.services = [
        Service(one, f'{name}/{one}:{rng.choice(["latest", "main", "1.2"])}',
                rng.choice([1, 1, 2]), rng.choice(['always', 'unless-stopped']),
                [Mount('own', '/own', is_listed=False)])
        for one in ('app', 'store', 'worker')[:rng.randint(2, 3)]]
    # Without a volume, a replica would rightly leave a node that is down.
    for service in self.services:
      self.add_mount(rng.choice(['named', 'anonymous', 'image']), service)
    for kind in sorted(kinds, key=KINDS.index):
      self.add_mount(kind, rng.choice(self.services))
    self._nestable = [kind for kind in PLAIN if kind != 'image']
    # The directories in which the images have files.
    self.filled = sorted({mount.target for mount in self.mounts()
                          if mount.kind not in FILES and rng.random() < 0.6})

  def mounts(self, *kinds: str) -> list[Mount]:
    return [mount for service in self.services for mount in service.mounts
            if mount.kind in kinds or not kinds]

  def add_mount(self, kind: str, service: Service) -> Mount:
    mount = (self._derived(kind, service) if kind in DERIVED
             else self._plain(kind, '/mounts/'))
    service.mounts.append(mount)
    return mount

  def _plain(self, kind: str, prefix: str) -> Mount:
    number = next(self._numbers)
    source = f'{self.name}-{number}' if kind in VOLUMES else ''
    if kind in BINDS:
      source = f'./{self._names.pop() if self._names else number}'
    return Mount(kind, f'{prefix}{number}', source, kind.startswith('ro-'),
                 is_listed=kind not in ('image', 'tmpfs'))

  def _derived(self, kind: str, service: Service) -> Mount:
    if kind == 'nested':
      outer = self._rng.choice([
          mount for mount in service.mounts if not mount.read_only
          and mount.kind not in (*FILES, 'own', 'tmpfs')])
      return self._plain(self._rng.choice(self._nestable),
                         f'{outer.target}/nested')
    kinds = ('directory',) if kind == 'subdirectory' else SHAREABLE
    taken = {mount.target for mount in service.mounts}
    other = self._rng.choice(
        [mount for mount in self.mounts(*kinds)
         if mount.target not in taken and 'nested' not in mount.target] or
        [self.add_mount(self._rng.choice(kinds), next(
            one for one in self.services if one is not service))])
    if kind == 'subdirectory':
      return Mount(kind, f'/mounts/{next(self._numbers)}',
                   f'{other.source}/part')
    return dataclasses.replace(other, read_only=kind == 'ro-shared')

  def _definition(self, service: Service) -> dict[str, Any]:
    return {
        'image': f'{REGISTRY}/{service.image}',
        'restart': service.restart,
        'environment': {'PROJECT': self.name, 'SERVICE': service.name,
                        'VARIABLE': str(service.variable)},
        'deploy': {'replicas': service.replicas,
                   'update_config': {'monitor': '100ms', 'parallelism': 2}},
        'tmpfs': service.targets('tmpfs'),
        'volumes': [str(mount) for mount in service.mounts if mount.is_listed]}

  def write(self, directory: Path) -> None:
    """Writes the Compose file, and the sources that do not exist yet."""
    directory.mkdir(exist_ok=True)
    (directory / 'compose.yaml').write_text(json.dumps({
        'name': self.name,
        'services': {one.name: self._definition(one) for one in self.services},
        'volumes': {mount.source: {'external': mount.kind == 'external'}
                    for mount in self.mounts(*VOLUMES)}},
        indent=1, ensure_ascii=False))
    for mount in self.mounts():
      mount.create_source(directory)

  def __str__(self) -> str:
    return '\n'.join(
        f'  {one.name}: {one.replicas} of {one.image}' +
        ''.join(f'\n    {mount.kind:13}{mount}' for mount in one.mounts)
        for one in self.services)
