"""Benchmarks of three servers in normal operation and during failures."""

import os
import signal
import time
import typing

from etcd_cluster import Cluster, Failure, Setup, end_load
from plan import Part, Plan, counted
from results import Figure, Results

KEYS = 100_000
WARM_UP_MS = 500
# Maps a number of clients to the target ratio between jaco and etcd.
Goals = typing.Mapping[int, float]
PUTS: Goals = {1: 2.2, 16: 4, 64: 6, 256: 5, 1000: 5}
P99_OF_PUTS: Goals = {1: 2, 64: 5, 1000: 5}
CPU_OF_PUTS: Goals = {256: 5}
SLOW_PUTS: Goals = {1: 1.2, 64: 2.5, 1000: 5}
GETS: Goals = {1: 1.5, 64: 2, 1000: 2}
GETS_BY_LEASE: Goals = {1: 2, 64: 2.5, 1000: 2.5}
NO_GOAL: Goals = {64: 0}
WITH_TLS = 0.8  # factor applied to each goal when TLS is on


def _load(plan: Plan, results: Results, cluster: Cluster, what: str, name: str,
          goals: Goals, share: float = 1) -> None:
  for clients in plan.clients or goals:
    sample = cluster.load(what=what, clients=clients, keys=KEYS,
                          warm_up_ms=WARM_UP_MS, time_ms=plan.time_ms)
    of = '%s, %s' % (name, counted(clients, 'client'))
    more = share if goals is PUTS else 0
    for figure, value in (
        (Figure(of, 'a second', True, goals.get(clients, 0) * share),
         sample['per_second']),
        (Figure('p99 of ' + of, 'ms', goal=P99_OF_PUTS.get(clients, 0) * more),
         sample['p99_us'] / 1000),
        (Figure('CPU for ' + of, 'µs each',
                goal=CPU_OF_PUTS.get(clients, 0) * more),
         sample['cluster_cpu_us'])):
      results.add(figure, cluster.system.name, value)


# Fills and restarts the cluster, because some systems read more slowly after
# many writes until they are restarted.
def _start_with_keys(cluster: Cluster, setting: str = '') -> None:
  cluster.start()
  cluster.fill(KEYS)
  cluster.stop()
  for member in cluster.members if setting else []:
    member.add_setting(setting)
  cluster.start()


def calls(plan: Plan, results: Results) -> None:
  """Measure read and write throughput and latency on the leader."""
  for cluster in plan.turns():
    _start_with_keys(cluster)
    for what, name, goals in (
        ('get', 'gets', GETS), ('stale-get', 'serializable gets', NO_GOAL),
        ('put', 'puts', PUTS), ('txn', 'transactions', NO_GOAL),
        ('mixed', 'gets and puts', NO_GOAL)):
      _load(plan, results, cluster, what, name, goals)


def puts(plan: Plan, results: Results) -> None:
  """Measure only the puts of `calls`.

  Samples of ten seconds or more include flushes of jaco's store.
  """
  for cluster in plan.turns():
    _start_with_keys(cluster)
    _load(plan, results, cluster, 'put', 'puts', PUTS)


def tls(plan: Plan, results: Results) -> None:
  """Measure reads and writes with TLS for clients and peers."""
  for cluster in plan.turns(Setup(tls=True)):
    _start_with_keys(cluster)
    _load(plan, results, cluster, 'get', 'gets, TLS', GETS, WITH_TLS)
    _load(plan, results, cluster, 'put', 'puts, TLS', PUTS, WITH_TLS)


def lease_reads(plan: Plan, results: Results) -> None:
  """Compare `lease_reads` with etcd's ordinary linearizable reads."""
  for cluster in plan.turns():
    is_ours = cluster.system == plan.systems[0]
    _start_with_keys(cluster, 'lease_reads: true' if is_ours else '')
    _load(plan, results, cluster, 'get', 'gets without a round', GETS_BY_LEASE)


def slow_disk(plan: Plan, results: Results) -> None:
  """Measure writes with 1 ms added to each disk sync."""
  for cluster in plan.turns(Setup(disk_delay_us=1000)):
    cluster.start()
    _load(plan, results, cluster, 'put', 'puts, slow disk', SLOW_PUTS)


def failover(plan: Plan, results: Results) -> None:
  """Measure the write outage after the leader is killed, stopped or paused.

  SIGSTOP leaves the connections open, as a machine failure does.
  """
  for number in (signal.SIGKILL, signal.SIGTERM, signal.SIGSTOP):
    of = '%s to the leader' % number.name
    for cluster in plan.turns():
      cluster.start()
      leader = cluster.leader()
      load = cluster.begin_load(
          [member for member in cluster.members if member is not leader],
          rate=1000, connections=2, warm_up_ms=500, time_ms=3000)
      time.sleep(1)
      os.kill(leader.pid(), number)
      sample = end_load(load)
      for figure, value in (
          (Figure(of + ': no write for', 'ms'), sample['longest_gap_ms']),
          (Figure(of + ': failed writes'), sample['errors'])):
        results.add(figure, cluster.system.name, value)


def idle(plan: Plan, results: Results) -> None:
  """Measure the startup time, and the CPU and memory use when idle."""
  for cluster in plan.turns():
    name = cluster.system.name
    results.add(Figure('start to the first write', 's', goal=1), name,
                cluster.start())
    leader = cluster.leader()
    time.sleep(1)
    before = leader.cpu_seconds()
    time.sleep(plan.time_ms / 1000)
    results.add(Figure('an idle leader', '% of a core'), name,
                1e5 * (leader.cpu_seconds() - before) / plan.time_ms)
    results.add(Figure('an idle leader', 'MB'), name, leader.resident_mb())


def _catch_up(plan: Plan, results: Results, cluster: Cluster) -> None:
  name = cluster.system.name
  leader = cluster.leader()
  behind = next(member for member in cluster.members if not member.running)
  wanted = cluster.revision(leader)

  def rate(time_ms: int) -> float:
    return end_load(cluster.begin_load([leader], clients=16, warm_up_ms=0,
                                       time_ms=time_ms))['per_second']

  begun = time.monotonic()
  behind.start()
  rates = [rate(500)]
  while cluster.revision(behind) < wanted:
    if time.monotonic() > begun + 300:
      raise Failure('%s does not catch up' % name)
    rates.append(rate(500))
  results.add(Figure('an empty server gets ' + counted(plan.keys, 'key'), 's',
                     goal=1.5), name, time.monotonic() - begun)
  time.sleep(1)
  results.add(Figure('puts meanwhile, 16 clients', '% of later ones', True),
              name, 100 * sum(rates) / len(rates) / rate(plan.time_ms))


def filled(plan: Plan, results: Results) -> None:
  """Measure memory, disk usage, catch-up and restart time with many keys."""
  of = 'after ' + counted(plan.keys, 'put')
  for cluster in plan.turns():
    name = cluster.system.name
    cluster.start()
    leader = cluster.leader()
    next(m for m in cluster.members if m is not leader).stop(signal.SIGKILL)
    results.add(Figure('CPU of the leader for ' + counted(plan.keys, 'new key'),
                       'µs each'),
                name, cluster.fill(plan.keys)['leader_cpu_us'])
    time.sleep(3)
    results.add(Figure('memory ' + of, 'MB', goal=1 / 0.75), name,
                leader.resident_mb())
    results.add(Figure('disk ' + of, 'MB', goal=1 / 0.6), name,
                leader.disk_mb())
    _catch_up(plan, results, cluster)
    cluster.stop(signal.SIGKILL)
    results.add(Figure('restart ' + of, 's', goal=8), name, cluster.start())


def watches(plan: Plan, results: Results) -> None:
  """Measure the latency and CPU cost of watch events."""
  for cluster in plan.turns():
    cluster.start()
    for watchers, rate in ((1, 1000), (100, 500), (10_000, 5), (100_000, 2)):
      sample = cluster.load(program=str(plan.programs / 'etcd/etcd_watch'),
                            watchers=watchers, rate=rate,
                            warm_up_ms=WARM_UP_MS, time_ms=plan.time_ms)
      of = '%s of a key, %s a second' % (counted(watchers, 'watcher'),
                                         counted(rate, 'change'))
      results.add(Figure('p99 of events, ' + of, 'ms'), cluster.system.name,
                  sample['p99_us'] / 1000)
      results.add(Figure('CPU for events, ' + of, 'µs each'),
                  cluster.system.name, sample['cluster_cpu_us'])


def leases(plan: Plan, results: Results) -> None:
  """Measure the throughput of lease renewals."""
  for cluster in plan.turns():
    cluster.start()
    cluster.load(what='grant', clients=64, calls=10_000, keys=10_000,
                 in_order=True, warm_up_ms=0, time_ms=60_000)
    sample = cluster.load(what='keep-alive', clients=64, keys=10_000,
                          warm_up_ms=WARM_UP_MS, time_ms=plan.time_ms)
    results.add(Figure('renewals of leases, 64 clients', 'a second', True),
                cluster.system.name, sample['per_second'])


PARTS: typing.Sequence[Part] = (calls, puts, tls, lease_reads, slow_disk,
                                failover, idle, filled, watches, leases)
