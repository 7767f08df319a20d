"""What is measured: each part runs every system once in every round, so that a
busy moment of the machine hits all of them alike."""

import dataclasses
import json
import pathlib
import signal
import subprocess
import time
import typing

from etcd_cluster import Cluster, Failure, System, load_arguments
from results import Figure, Results

KEYS = 100_000
# The names that etcd_load has for them, and those that people have.
CALLS = {'get': 'gets', 'stale-get': 'stale gets', 'put': 'puts',
         'txn': 'transactions', 'mixed': 'gets and puts'}


@dataclasses.dataclass(frozen=True)
class Plan:
  """What all parts have to know."""
  systems: typing.Sequence[System]
  load: str  # the path of etcd_load
  watch: str  # that of etcd_watch
  directory: pathlib.Path
  rounds: int
  time_ms: int
  clients: typing.Sequence[int]
  keys: int  # of the part that fills the servers

  def turns(self, **options: typing.Any) -> typing.Iterator[Cluster]:
    """A new cluster of each system, each time another one first."""
    for number in range(self.rounds):
      place = number % len(self.systems)
      for system in [*self.systems[place:], *self.systems[:place]]:
        with Cluster(system, self.directory, self.load, **options) as cluster:
          yield cluster


def _fill(cluster: Cluster, keys: int) -> typing.Dict[str, float]:
  return cluster.load([cluster.leader().port], what='put', clients=256,
                      calls=keys, keys=keys, in_order=True, warm_up_ms=0,
                      time_ms=600_000)


def _load(plan: Plan, results: Results, cluster: Cluster, what: str,
          note: str = '') -> None:
  for clients in plan.clients:
    sample = cluster.load([cluster.leader().port], what=what, clients=clients,
                          keys=KEYS, time_ms=plan.time_ms)
    of = '%s%s, %d client%s' % (CALLS[what], note, clients,
                                's'[:clients != 1])
    for figure, value in (
        (Figure(of, 'a second', more_is_better=True), sample['per_second']),
        (Figure('p99 of ' + of, 'ms'), sample['p99_us'] / 1000),
        (Figure('CPU of the cluster for ' + of, 'µs each'),
         sample['cluster_cpu_us'])):
      results.add(figure, cluster.system.name, value)


def calls(plan: Plan, results: Results) -> None:
  """Reads and writes at the leader of three servers."""
  for cluster in plan.turns():
    cluster.start()
    _fill(cluster, KEYS)
    # Some read more slowly after many writes, until they are started again.
    cluster.stop()
    cluster.start()
    for what in CALLS:
      _load(plan, results, cluster, what)


def slow_disk(plan: Plan, results: Results) -> None:
  """Writes where each sync takes a millisecond more."""
  for cluster in plan.turns(disk_delay_us=1000):
    cluster.start()
    _load(plan, results, cluster, 'put', ', syncs 1 ms slower')


def failover(plan: Plan, results: Results) -> None:
  """The longest time without a write when the leader is killed or stopped."""
  for number, name in ((signal.SIGKILL, 'killed'), (signal.SIGTERM, 'stopped')):
    figure = Figure('leader %s: no write for' % name, 'ms')
    for cluster in plan.turns():
      cluster.start()
      time.sleep(1)
      leader = cluster.leader()
      rest = [member.port for member in cluster.members
              if member is not leader]
      with subprocess.Popen(
          [plan.load, *load_arguments(rest, {
              'rate': 200, 'connections': 2, 'warm_up_ms': 500,
              'time_ms': 6000})],
          stdout=subprocess.PIPE, text=True) as load:
        time.sleep(2)
        leader.stop(number)
        answer, _ = load.communicate()
      results.add(figure, cluster.system.name,
                  json.loads(answer)['longest_gap_ms'])


def filled(plan: Plan, results: Results) -> None:
  """What many keys take, and how long a start with them."""
  for cluster in plan.turns():
    name = cluster.system.name
    results.add(Figure('start to the first write', 's'), name, cluster.start())
    _fill(cluster, plan.keys)
    time.sleep(5)
    leader = cluster.leader()
    of = 'after {:,} puts'.format(plan.keys)
    results.add(Figure('memory ' + of, 'MB'), name, leader.resident_mb())
    results.add(Figure('disk ' + of, 'MB'), name, leader.disk_mb())
    cluster.stop(signal.SIGKILL)
    results.add(Figure('restart ' + of, 's'), name, cluster.start())


def watches(plan: Plan, results: Results) -> None:
  """How soon and at what cost watchers hear of a change."""
  for cluster in plan.turns():
    cluster.start()
    for watchers, rate in ((1, 1000), (100, 500), (10_000, 5)):
      sample = cluster.load([cluster.leader().port], program=plan.watch,
                            watchers=watchers, rate=rate,
                            time_ms=plan.time_ms)
      of = '{:,} watcher{} of a key, {:,} changes a second'.format(
          watchers, 's'[:watchers != 1], rate)
      results.add(Figure('p99 of news, ' + of, 'ms'), cluster.system.name,
                  sample['p99_us'] / 1000)
      results.add(Figure('CPU of the cluster, ' + of, 'µs each'),
                  cluster.system.name, sample['cluster_cpu_us'])


def leases(plan: Plan, results: Results) -> None:
  """Clients that say that they are still there."""
  for cluster in plan.turns():
    cluster.start()
    port = cluster.leader().port
    cluster.load([port], what='grant', clients=64, calls=10_000, keys=10_000,
                 in_order=True, warm_up_ms=0, time_ms=60_000)
    sample = cluster.load([port], what='keep-alive', clients=64, keys=10_000,
                          time_ms=plan.time_ms)
    results.add(Figure('renewals of leases, 64 clients', 'a second',
                       more_is_better=True), cluster.system.name,
                sample['per_second'])


def away(plan: Plan, results: Results) -> None:
  """A server that has missed so much that it needs a copy of all."""
  for cluster in plan.turns():
    cluster.start()
    leader = cluster.leader()
    behind = next(m for m in cluster.members if m is not leader)
    behind.stop(signal.SIGKILL)
    _fill(cluster, plan.keys)
    wanted = cluster.revision(leader)
    begun = time.monotonic()
    behind.start()
    while cluster.revision(behind) < wanted:
      if time.monotonic() > begun + 300:
        raise Failure('%s does not catch up' % cluster.system.name)
      time.sleep(0.05)
    results.add(Figure('a server catches up with {:,} puts'.format(plan.keys),
                       's'), cluster.system.name, time.monotonic() - begun)


PARTS: typing.Dict[str, typing.Callable[[Plan, Results], None]] = {
    'calls': calls,
    'slow-disk': slow_disk,
    'failover': failover,
    'filled': filled,
    'watches': watches,
    'leases': leases,
    'away': away,
}
