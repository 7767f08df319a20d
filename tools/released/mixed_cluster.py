"""Takes a cluster of two versions through joins, crashes and an upgrade."""

import contextlib
import os
import re
import signal
import unittest
from typing import Any, Callable, List, Optional, Set

from e2e_released import ask, close_with_tasks
from harness import probe
from harness.cluster import Writer, agreed_leader
from harness.commands import run
from harness.images import BUSYBOX
from harness.network import free_port
from harness.server import Host, UnixConnection, agent_in
from harness.wait import Failure, wait
from released.mixed_containers import Containers
from released.mixed_data import Data, DataWriter, snapshot_index

# The feature level of the first release with keys, variables and jobs.
DATA_LEVEL = 7
# The feature level of the first release with containers.
CONTAINERS_LEVEL = 9


def say(what: str) -> None:
  print('mixed: ' + what, flush=True)


def levels(host: Host) -> Set[int]:
  """Returns the feature levels that the members have announced."""
  return {node['feature_level']
          for node in ask(host, '/v1/cluster/status')['nodes']}


def matches_majority(host: Host, stores: List[str]) -> bool:
  """Returns whether the digests of `stores` have passed a comparison."""
  with contextlib.closing(UnixConnection(host.socket, 60)) as connection:
    connection.request('GET', '/v1/metrics?format=prometheus')
    metrics = connection.getresponse().read().decode()
  if found := re.search(r'^jaco_integrity_findings_total.*} [1-9]', metrics,
                        re.MULTILINE):
    raise Failure('%s reports corruption: %s' % (host.name, found[0]))
  passed = 'jaco_integrity_passes_total{check="digest",store="%s"} [1-9]'
  return all(re.search(passed % store, metrics) for store in stores)


def prepare_containers() -> Optional[Containers]:
  """Returns None, and reports the skip, if this host cannot run containers."""
  try:
    probe.require_containers()
    probe.require_namespaces('mount', 'net')
    probe.require_programs(BUSYBOX, 'nft', 'skopeo', 'umoci')
  except unittest.SkipTest as reason:
    probe.Skipped().add('containers of a release', str(reason))
    return None
  run('mount', '-t', 'tmpfs', '-o', 'mode=755', 'none', '/run')
  return Containers()


class Mixed:
  """A cluster of old and new servers, to which clients write tokens."""

  def __init__(self, old: List[str], new: List[str]) -> None:
    self.old, self.new = old, new
    self.hosts: List[Host] = []
    self.members: List[Host] = []
    self.written: Set[str] = set()
    # The cluster's keys, variables and jobs, if the release has them.
    self.data: Optional[Data] = None
    self.containers: Optional[Containers] = None
    # Paths do not tell the versions apart if both have the same programs.
    self.started_old: Set[Host] = set()

  def host(self, programs: List[str]) -> Host:
    jacod, jaco = programs
    host = Host(jacod, jaco, node_name='node-%d' % (len(self.hosts) + 1))
    self.hosts.append(host)
    if programs is self.old:
      self.started_old.add(host)
    if self.containers:
      host.configure(**self.containers.settings(len(self.hosts)))
    if self.data:
      host.has_agent = True
      # A slow restart on a busy machine must not count as a lost node.
      host.configure(agent_task_user=probe.TASK_USER, heartbeat_grace='60s',
                     etcd_listen='http://127.0.0.1:%d' % free_port())
    host.start()
    return host

  def close(self) -> None:
    for host in self.hosts:
      close_with_tasks(host)

  def bootstrap(self) -> None:
    """Restores a backup, so that every joining server needs a snapshot."""
    first = self.host(self.old)
    first.init()
    first.issue('first')
    if min(levels(first)) >= DATA_LEVEL:
      self.data = Data()
    if min(levels(first)) >= CONTAINERS_LEVEL:
      self.containers = prepare_containers()
    backup = os.path.join(first.root, 'backup')
    said = first.command('backup', '--output', backup)
    key = os.path.join(first.root, 'key')
    with open(key, 'w') as f:
      f.write(said.split('backup_key: ')[1].split()[0])
    os.chmod(key, 0o600)
    first.stop()
    restored = self.host(self.old)
    restored.command('restore', backup, '--passphrase-file', key)
    self.members.append(restored)
    if self.data:
      self.data.begin(restored)
    if self.containers:
      self.containers.begin(restored)

  def join(self, programs: List[str]) -> Host:
    host = self.host(programs)
    host.join(self.members[0])
    self.members.append(host)
    self.agree()
    if self.data:
      self.data.await_task(host)
    if self.containers:
      self.containers.await_tasks(host)
    return host

  def join_from_snapshot(self, programs: List[str]) -> Host:
    """Joins a server, from a snapshot that the current leader has written."""
    if not self.data:
      return self.join(programs)
    leader = agreed_leader(self.members)
    index = self.data.force_snapshot(leader)
    host = self.join(programs)
    wait('%s has the snapshot' % host.name,
         lambda: snapshot_index(host) >= index)
    if agreed_leader(self.members) is not leader:
      say('warning: the leader changed while %s was joining' % host.name)
    self.data.drop_ballast(host)
    return host

  def remove(self, host: Host) -> None:
    other = next(h for h in self.members if h is not host)
    wait('%s leaves' % host.name, lambda: other.jaco(
        'node', 'remove', host.name).returncode == 0)
    self.members.remove(host)
    self.agree()

  def voters(self) -> Set[str]:
    status = agreed_leader(self.members).call('GET', '/v1/cluster/status')[1]
    return {n['hostname'] for n in status['nodes'] if n['suffrage'] == 'voter'}

  def agree(self) -> None:
    """Waits until all members respond and the right number of them vote."""
    expected = len(self.members) - 1 + len(self.members) % 2
    wait('%d voters' % expected, lambda: len(self.voters()) == expected)
    lists = [host.identities() for host in self.members]
    if 'first' not in lists[0]:
      raise Failure('the restored token is missing')

  def lead(self, host: Host) -> None:
    """Makes `host` the leader, and has it deploy a new version of a service."""
    def leads() -> bool:
      leader = agreed_leader(self.members)
      if leader is host:
        return True
      leader.jaco('operator', 'raft', 'transfer-leadership',
                  '--peer-address', host.settings['cluster_addr'])
      return False
    wait('%s leads' % host.name, leads)
    if self.data:
      self.data.update_service(self.members[0])

  def write(self, during: Callable[[], Any]) -> None:
    """Calls `during` while clients write through all members."""
    name = 'w%d' % len(self.written)
    writer = Writer(list(self.members), name=name)
    with contextlib.ExitStack() as stack:
      writer.start()
      stack.callback(writer.stop)
      if self.data:
        data_writer = DataWriter(list(self.members), name, self.data)
        data_writer.start()
        stack.callback(data_writer.stop)
      wait('a write before the step', lambda: len(writer.written) > 0)
      before = len(writer.written)
      during()
      wait('another write', lambda: len(writer.written) > before)
      if self.data:
        wait('a write of each kind', lambda: len(data_writer.kinds) == 4)
    self.written.update(writer.written)

  def check(self) -> None:
    for host in self.members:
      lost = self.written - host.identities()
      if lost:
        raise Failure('%s lacks %s' % (host.name, sorted(lost)[:5]))
    if self.data:
      self.data.check(self.members)
    if self.containers:
      self.containers.check(self.members)

  def restart(self, host: Host, programs: Optional[List[str]] = None,
              signum: int = signal.SIGKILL) -> None:
    agent = agent_in(host.agent_dir)
    host.stop(signum)
    if programs is not None:
      host.use(*programs)
    host.start()
    self.agree()
    if self.data:
      wait('a new agent on ' + host.name,
           lambda: agent_in(host.agent_dir) not in (agent, None))

  def run(self) -> None:
    say('an old server leads, and new servers join')
    self.bootstrap()
    self.write(lambda: [self.join_from_snapshot(self.new), self.join(self.new)])
    old, new = self.members[:2]
    say('a new server leads, and an old server joins and leaves')
    self.write(lambda: self.lead(new))
    self.write(lambda: self.join_from_snapshot(self.old))
    self.check()
    self.write(lambda: self.remove(self.members[-1]))
    self.check()
    say('each server crashes')
    for host in list(self.members):
      self.write(lambda: self.restart(host))
    self.check()
    say('an old server leads again, a new server leaves, and others join')
    self.write(lambda: self.lead(old))
    self.write(lambda: self.remove(self.members[2]))
    self.write(lambda: [self.join(self.old), self.join(self.old),
                        self.join(self.new)])
    self.check()
    say('the old servers are upgraded one at a time')
    upgraded = [host for host in self.members if host in self.started_old]
    for host in upgraded:
      self.write(lambda: self.restart(host, self.new, signal.SIGTERM))
    wait('a single feature level', lambda: len(levels(old)) == 1)
    say('all servers are at feature level %d' % min(levels(old)))
    self.check()
    self.write(lambda: self.join_from_snapshot(self.new))
    if self.data:
      self.data.update_service(old)
    self.check()
    if self.containers:
      say('the new agents control the containers that the old ones started')
      self.containers.take_over(self.members, upgraded)
    say('the members compare what the two versions have stored')
    stores = ['state', 'keys'] if self.data else ['state']
    for host in self.members:
      wait('equal digests on ' + host.name,
           lambda: matches_majority(host, stores), seconds=120)
