"""The same actions on Docker Compose and on jaco."""

import abc
import contextlib
import os
from pathlib import Path
from typing import Iterator

from data.cluster import Cluster
from data.files import Process, sleepers
from data.projects import Project
from harness.docker import DockerHost
from harness.wait import wait
from machines import REGISTRY, SWITCH
from stack.hosts import Host

Replica = tuple[str, int]  # The service, and a number from 0.


class Runtime(abc.ABC):
  """Runs one project."""

  def __init__(self, project: Project, home: Path) -> None:
    self.project = project
    self.directory = home / project.name
    self._external: set[str] = set()

  def up(self, flags: str = '') -> None:
    self.project.write(self.directory)
    for mount in self.project.mounts('external'):
      if mount.source not in self._external:
        self._create_volume(mount.source)
        self._external.add(mount.source)
    self._up(flags)

  def replicas(self) -> dict[Replica, Process]:
    """Waits until each replica runs exactly once."""
    wanted = [(service.name, index) for service in self.project.services
              for index in range(service.replicas)]
    found: list[tuple[Replica, Process]] = []

    def all_run() -> bool:
      found[:] = [((one.environment['SERVICE'], index), one)
                  for index, one in self.running()]
      return sorted(replica for replica, _ in found) == wanted
    wait(f'all replicas run on {type(self).__name__}', all_run, 120, 0.1)
    return dict(found)

  @abc.abstractmethod
  def running(self) -> list[tuple[int, Process]]:
    """Returns the containers, with their numbers."""

  @abc.abstractmethod
  def _create_volume(self, name: str) -> None:
    """Creates an external volume."""

  @abc.abstractmethod
  def _up(self, flags: str) -> None:
    """Deploys the files. Both runtimes understand the flags."""

  @abc.abstractmethod
  def compose(self, arguments: str) -> None:
    """Runs a Compose command in the project's directory."""

  @abc.abstractmethod
  def down(self, flags: str) -> None:
    """Removes the containers."""

  @abc.abstractmethod
  def reboot(self) -> None:
    """Cuts the power of all hosts, and boots them."""

  @abc.abstractmethod
  def outage(self, replica: Replica) -> None:
    """Cuts the power of the host of `replica` for long, and boots it."""

  def silence(self, replica: Replica) -> None:
    """Stops the agent of `replica` for long, if the runtime has agents."""


@contextlib.contextmanager
def docker_host(compose: Path) -> Iterator[DockerHost]:
  with contextlib.closing(DockerHost(
      SWITCH, 4, **{'insecure-registries': [REGISTRY]})) as host:
    host.copy(compose, '/usr/local/bin/docker-compose')
    host.boot()
    yield host


class Docker(Runtime):

  def __init__(self, project: Project, host: DockerHost) -> None:
    super().__init__(project, host.home)
    self._host = host
    self._has_volumes = False

  def compose(self, arguments: str) -> None:
    self._host.run(f'cd {self.project.name}; docker-compose {arguments}')

  def running(self) -> list[tuple[int, Process]]:
    listed = self._host.run(
        "docker ps --format '{{.ID}} "
        '{{.Label "com.docker.compose.container-number"}}\'')
    with contextlib.suppress(OSError):  # A process has just exited.
      return [(int(number) - 1, one) for one in sleepers(self.project.name)
              for name, number in map(str.split, listed.splitlines())
              if name in one.read('cgroup')]
    return []

  def _create_volume(self, name: str) -> None:
    self._host.run(f'docker volume create {name}')

  def _up(self, flags: str) -> None:
    if not self._has_volumes:
      # Docker fails if two containers fill a volume at the same time.
      for service in self.project.services:
        self.compose(f'create --scale {service.name}=1 {service.name}')
      self._has_volumes = True
    self.compose(f'up --detach {flags}')

  def down(self, flags: str) -> None:
    self.compose(f'down {flags}')
    self._has_volumes = not flags

  def reboot(self) -> None:
    self._host.power_off()
    self._host.boot()

  def outage(self, replica: Replica) -> None:
    self.reboot()


class Jaco(Runtime):

  def __init__(self, project: Project, cluster: Cluster) -> None:
    super().__init__(project, cluster.client.home / 'root')
    self._cluster = cluster

  def _jaco(self, arguments: str, stdin: str = '') -> None:
    self._cluster.shell(
        f'cd {self.project.name}; timeout 150 jaco {arguments}', stdin)

  def _host_of(self, replica: Replica) -> Host:
    process = self.replicas()[replica]
    parent = process.read('stat').split()[3]
    return next(host for host in self._cluster.hosts if os.path.samefile(
        f'/proc/{host.pid}/ns/pid', f'/proc/{parent}/ns/pid'))

  def running(self) -> list[tuple[int, Process]]:
    return [(int(one.environment['NOMAD_ALLOC_INDEX']), one)
            for one in sleepers(self.project.name)
            if 'NOMAD_ALLOC_INDEX' in one.environment]

  def _create_volume(self, name: str) -> None:
    # The user must put the volumes of one service on one node.
    users = [service.name for service in self.project.services
             if any(mount.source == name for mount in service.mounts)]
    host = (self._host_of((users[0], 0)) if self.running()
            else self._cluster.hosts[1])
    self._jaco('volume create -', f'''type = "host"
        name = "{name}"
        plugin_id = "mkdir"
        constraint {{
          attribute = "${{node.unique.name}}"
          value = "{host.name}"
        }}''')

  def _up(self, flags: str) -> None:
    self.compose(f'up --wait {flags}')

  def compose(self, arguments: str) -> None:
    self._jaco(f'compose {arguments}')

  def down(self, flags: str) -> None:
    self.compose(f'down {flags}')

  def reboot(self) -> None:
    for host in self._cluster.hosts:
      host.power_off()
    self._cluster.boot()

  def outage(self, replica: Replica) -> None:
    host = self._host_of(replica)
    host.power_off()
    self._cluster.await_nodes('down', host)
    self._cluster.boot()

  def silence(self, replica: Replica) -> None:
    host = self._host_of(replica)
    host.kill('jaco-agent')
    self._cluster.await_nodes('down', host)
    host.start('jaco-agent')
    self._cluster.await_nodes('ready', host)
