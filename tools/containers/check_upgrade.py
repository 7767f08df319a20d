#!/usr/bin/env python3
"""Upgrades the hosts under a stack of an earlier release, and then updates it.

The stack must keep running, and keep its images and data. Needs root, and the
group `test` of tools/install-deps. tools/mixed builds the earlier release.
"""

from pathlib import Path

from check_stack import require
from data.cluster import Cluster, call
from data.files import Process, describe, sleepers, write_sample
from data.images import Images
from harness.wait import Failure, expect, wait
from lab import option_parser
from stack.hosts import open_hosts
from stack.load import fetch, port_connection

PROJECT = Path(__file__).parent / 'data/upgraded.yaml'
LEVEL = 'jaco.agent_level'
IMAGE_VOLUMES: dict[str, list[str]] = {
    'notes:latest': ['/store'], 'plain:latest': [],
    'postgres:15': ['/var/lib/postgresql/data']}
# Where the services of data/upgraded.yaml write.
PLACES = {'notes': ['/store'], 'db': ['/var/lib/postgresql/data'],
          'copies': ['/app.sqlite', '/site'],
          'volumes': ['/data', '/none', '/named', '/anonymous']}


def containers() -> dict[str, Process]:
  wait('each service runs once', lambda: sorted(
      one.environment['SERVICE'] for one in sleepers('old')) == sorted(PLACES),
      120, 0.2)
  return {one.environment['SERVICE']: one for one in sleepers('old')}


def pids() -> dict[str, int]:
  return {name: one.pid for name, one in containers().items()}


def contents() -> set[str]:
  return {f'{name} {place}: {fact}' for name, one in containers().items()
          for place in [*PLACES[name], '/release']
          for fact in describe(one.path(place))}


class Stack:

  def __init__(self, work: Path, cluster: Cluster) -> None:
    self._cluster, self._images = cluster, Images(work / 'images')
    self._writes = 0
    self._contents: set[str] = set()

  def _push(self, release: int) -> None:
    for name, volumes in IMAGE_VOLUMES.items():
      self._images.push(f'library/{name}', release, volumes, ['/store'])

  def _apply(self, version: int) -> str:
    return self._cluster.shell(
        f'cd old; VERSION={version} timeout 240 jaco apply --wait')

  def _write(self) -> None:
    self._writes += 1
    for name, container in containers().items():
      for path in map(container.path, PLACES[name]):
        if path.is_dir():
          write_sample(path / f'write-{self._writes}')
          (path / 'changed').write_text(f'{self._writes}\n')
          (path / 'obsolete').unlink(missing_ok=True)
        else:
          path.write_text(f'{self._writes}\n')
    self._contents = contents()

  def _verify(self, event: str) -> None:
    seen = contents()
    require(f'{event} keeps the images and {len(self._contents)} facts',
            {'lost': sorted(self._contents - seen),
             'new': sorted(seen - self._contents)}, {'lost': [], 'new': []})
    expect('every node serves the first image', lambda: {
        fetch(port_connection(host), '/release')
        for host in self._cluster.hosts}, {'1'})
    self._write()

  def deploy(self) -> None:
    self._push(1)
    self._cluster.shell('''mkdir -p old/{site,data}; cd old; cat >compose.yaml
        echo 0 | tee app.sqlite {site,data}/{changed,obsolete,untouched}''',
                        PROJECT.read_text())
    self._apply(1)
    self._write()
    self._push(2)

  def _levels(self) -> set[int]:
    """Returns the feature levels of the cluster and of its agents."""
    host = self._cluster.client
    return {call(host, '/v1/cluster/status')['feature_level'], *(
        int(call(host, f'/v1/node/{node["ID"]}')['Attributes'][LEVEL])
        for node in call(host, '/v1/nodes?resources=false'))}

  def upgrade(self, programs: Path) -> None:
    before, old_level = pids(), max(self._levels())
    for host in self._cluster.hosts:
      host.upgrade(programs)
      expect(f'{host.name} is back', lambda: call(
          host, '/v1/operator/autopilot/health')['Healthy'], True)
      if host is self._cluster.client:
        require('in a mixed cluster, the same files change nothing',
                'No changes' in self._apply(1), True)
      self._verify(f'the upgrade of {host.name}')
    expect('the feature level rises', lambda: min(self._levels()) > old_level,
           True)
    self._verify('the new feature level')
    require('no container has restarted', pids(), before)

  def update(self) -> None:
    for version in 2, 3:
      for command in 'status', 'doctor':
        require(f'{command} asks only for the first update',
                'stack old was applied below' in self._cluster.shell(
                    f'jaco {command} || true'), version == 2)
      self._apply(version)
      require('all services are updated', {
          one.environment['VERSION'] for one in containers().values()},
          {str(version)})
      self._verify(f'update {version - 1}')

  def reboot(self) -> None:
    for host in self._cluster.hosts:
      host.power_off()
    self._cluster.boot()
    self._verify('a reboot')


def main() -> None:
  parser = option_parser(__doc__)
  parser.add_argument('--old-programs', type=Path, required=True,
                      help='the directory that has the released jacod and jaco')
  options = parser.parse_args()
  with open_hosts(options.old_programs) as (work, hosts):
    cluster = Cluster(hosts, grace_seconds=30)
    stack = Stack(work, cluster)
    try:
      stack.deploy()
      stack.upgrade(options.programs.resolve())
      stack.update()
      stack.reboot()
    except Failure:
      print(cluster.describe('old'))
      raise


if __name__ == '__main__':
  main()
