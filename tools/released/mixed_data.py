"""The keys, variables and jobs that clients write to a mixed cluster."""

import contextlib
import http.client
import itertools
import os
import pathlib
import threading
from typing import Dict, List, Optional, Set, Tuple

from e2e_released import Json, ask, deploy, encode, job_of, keys_of, kv, put
from harness.etcd import Client
from harness.server import Host
from harness.wait import Failure, wait

TASK = 'echo $$ >local/pid; exec sleep 3600'


def snapshot_index(host: Host) -> int:
  """Returns the last log index that the server's newest snapshot includes."""
  files = pathlib.Path(host.data, 'snapshots').glob('*.snapshot')
  return max((int(file.name.split('-')[0]) for file in files), default=0)


def hash_of(host: Host, revision: int) -> int:
  """Returns the result of HashKV, which only the etcd listener serves."""
  port = int(host.settings['etcd_listen'].rpartition(':')[2])
  return int(Client(port).post('/v3/maintenance/hashkv',
                               {'revision': revision})['hash'])


class Data:
  """The acknowledged keys, variables and jobs, and the running tasks."""

  LEASE = 1

  def __init__(self) -> None:
    # Each key's value and revision. A key's value is its name.
    self.keys: Dict[str, Tuple[str, int]] = {}
    self.deleted: Set[str] = set()
    self.variables: Set[str] = set()
    self.jobs: Set[str] = set()
    # The allocation ID and process ID of the system job's task, by node name.
    self.tasks: Dict[str, Tuple[str, int]] = {}
    self.versions = itertools.count()

  def begin(self, host: Host) -> None:
    """Grants a lease, and starts a system job and a service."""
    host.identities()
    kv(host, 'lease/grant', ID=self.LEASE, TTL=3600)
    ask(host, '/v1/jobs', 'PUT', {'Job': job_of('steady', 'system', TASK)})
    self.await_task(host)
    self.update_service(host)

  def update_service(self, host: Host) -> None:
    """Deploys a new version of a service that runs on `host`."""
    deploy(host, job_of(
        'web', 'service', '%s # %d' % (TASK, next(self.versions)),
        Constraints=[{'LTarget': '${node.unique.name}', 'Operand': '=',
                      'RTarget': host.name}]))

  @staticmethod
  def task_on(host: Host) -> Optional[Tuple[str, int]]:
    """Returns the IDs of the system job's task, if it is running on `host`."""
    for one in ask(host, '/v1/job/steady/allocations'):
      state = one['NodeName'], one['ClientStatus'], one['DesiredStatus']
      if state == (host.name, 'running', 'run'):
        file = pathlib.Path(host.agent_dir, 'alloc', one['ID'], 't/local/pid')
        with contextlib.suppress(OSError, ValueError):
          pid = int(file.read_text())
          os.readlink('/proc/%d/cwd' % pid)  # Fails if the task has exited.
          return one['ID'], pid
    return None

  def await_task(self, host: Host) -> None:
    def is_running() -> bool:
      if task := self.task_on(host):
        self.tasks[host.name] = task
      return task is not None
    wait('a task on ' + host.name, is_running)

  @staticmethod
  def force_snapshot(leader: Host) -> int:
    """Makes `leader` take a snapshot, and returns the snapshot's index."""
    before = snapshot_index(leader)
    # A snapshot is due after 16 MiB of log entries.
    for _ in range(17):
      put(leader, 'ballast', 'x' * 2**20)
    wait('a snapshot on ' + leader.name,
         lambda: snapshot_index(leader) > before)
    return snapshot_index(leader)

  @staticmethod
  def drop_ballast(host: Host) -> None:
    """Checks that `host` has the large value, then deletes its history."""
    found = kv(host, 'kv/range', key=encode('ballast')).get('kvs', [])
    if [entry['value'] for entry in found] != [encode('x' * 2**20)]:
      raise Failure('%s lacks a key from the snapshot' % host.name)
    deleted = kv(host, 'kv/deleterange', key=encode('ballast'))
    kv(host, 'kv/compaction', revision=deleted['header']['revision'])

  def check(self, members: List[Host]) -> None:
    """Checks each member's own replica, and the task on its node."""
    for host in members:
      # The first read waits until the member has applied all writes.
      revision = kv(host, 'kv/range', key='AA==')['header']['revision']
      keys = keys_of(host, serializable=True, revision=revision)
      if keys != keys_of(members[0], revision=revision):
        raise Failure('%s and %s have different keys' %
                      (host.name, members[0].name))
      if hash_of(host, revision) != hash_of(members[0], revision):
        raise Failure('%s and %s have different hashes' %
                      (host.name, members[0].name))
      found = {key: (row['value'], row['mod_revision'])
               for key, row in keys.items() if row['lease'] == self.LEASE}
      jobs = {job['ID'] for job in ask(host, '/v1/jobs?stale')}
      for problem, names in (
          ('lacks the keys', dict(self.keys.items() - found.items())),
          ('has the deleted keys', self.deleted & keys.keys()),
          ('lacks the jobs', self.jobs - jobs),
          ('has wrong values in the variables', [
              path for path in self.variables if
              ask(host, '/v1/var/%s?stale' % path)['Items'] != {'is': path}])):
        if names:
          raise Failure('%s %s %s' % (host.name, problem, sorted(names)[:5]))
      if (task := self.task_on(host)) != self.tasks[host.name]:
        raise Failure('the task on %s was %s and is now %s' %
                      (host.name, self.tasks[host.name], task))

  def summary(self) -> str:
    return '%d keys, %d deletions, %d variables, %d jobs and %d tasks' % tuple(
        map(len, (self.keys, self.deleted, self.variables, self.jobs,
                  self.tasks)))


class DataWriter(threading.Thread):
  """Writes through each of `hosts` in turn and records each success."""

  def __init__(self, hosts: List[Host], name: str, data: Data) -> None:
    super().__init__(name=name)
    self.kinds: Set[str] = set()  # The kinds of write that have succeeded.
    self._hosts, self._data = hosts, data
    self._over = threading.Event()

  def key(self, host: Host, name: str) -> None:
    self._data.keys[name] = name, put(host, name, name, lease=Data.LEASE)

  def deletion(self, host: Host, name: str) -> None:
    put(host, name, name)
    kv(host, 'kv/deleterange', key=encode(name))
    self._data.deleted.add(name)

  def variable(self, host: Host, name: str) -> None:
    ask(host, '/v1/var/' + name, 'PUT', {'Items': {'is': name}})
    self._data.variables.add(name)

  def job(self, host: Host, name: str) -> None:
    """Registers a parameterized job, which runs no task."""
    job: Json = job_of(name, 'batch', 'true',
                       ParameterizedJob={'Payload': 'optional'})
    ask(host, '/v1/jobs', 'PUT', {'Job': job})
    self._data.jobs.add(name)

  def run(self) -> None:
    # The length is a prime above the cluster size, so that each member gets
    # each kind of write.
    writes = itertools.cycle(
        [self.key, self.variable, self.deletion, self.job] + [self.key] * 3)
    for number, (host, write) in enumerate(
        zip(itertools.cycle(self._hosts), writes)):
      # A member may be down or may have no leader.
      with contextlib.suppress(OSError, http.client.HTTPException, Failure):
        write(host, '%s-%d' % (self.name, number))
        self.kinds.add(write.__name__)
      if self._over.wait(0.03):
        return

  def stop(self) -> None:
    self._over.set()
    self.join()
