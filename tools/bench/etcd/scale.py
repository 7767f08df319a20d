"""Benchmarks of scaling (members, values, connections) and of overload."""

import os
import secrets
import signal
import subprocess
import time
import typing

from etcd_cluster import Cluster, Setup, end_load
from parts import KEYS
from plan import Part, Plan, counted
from results import Figure, Results

VOTERS_MAX = 7
# With more clients than this, a system may reject writes as overload.
WAITING_MAX = 8192
# The event loop, and the threads that apply commands and flush the store.
THREADS = ('jacod', 'jaco-clients', 'jaco-keys', 'jaco-keys-flush')


def _add_refused(results: Results, cluster: Cluster, of: str,
                 sample: typing.Mapping[str, float]) -> None:
  results.add(Figure('refused puts, ' + of, '%'), cluster.system.name,
              100 * sample['errors'] / (sample['errors'] + sample['all_calls']))


def _put(plan: Plan, results: Results, cluster: Cluster, of: str,
         goal: float = 0, **options: int) -> None:
  may_refuse = options.get('clients', 0) > WAITING_MAX
  sample = cluster.load(may_refuse, warm_up_ms=500, time_ms=plan.time_ms,
                        **options)
  if may_refuse:
    _add_refused(results, cluster, of, sample)
  results.add(Figure('puts, ' + of, 'a second', True, goal),
              cluster.system.name, sample['per_second'])
  results.add(Figure('CPU of the leader for puts, ' + of, 'µs each'),
              cluster.system.name, sample['leader_cpu_us'])


def voters(plan: Plan, results: Results) -> None:
  """Measure writes by 256 clients with 3, 5 and 7 voters."""
  for servers in (3, 5, VOTERS_MAX):
    for cluster in plan.turns(Setup(servers=servers)):
      cluster.start()
      _put(plan, results, cluster, counted(servers, 'voter'), clients=256)


def nonvoters(plan: Plan, results: Results) -> None:
  """Measure a steady load with seven voters and up to 60 nonvoters.

  etcd is left out because it allows only one nonvoter.
  """
  setup = Setup(servers=VOTERS_MAX, bootstrap_key=secrets.token_hex(32))
  for cluster in plan.alone().turns(setup):
    cluster.start()
    for others in (0, 4, 15, 60):
      cluster.grow(VOTERS_MAX + others, VOTERS_MAX)
      time.sleep(3)  # relays resume only some time after a membership change
      _put(plan, results, cluster, counted(others, 'nonvoter'), rate=200)


def values(plan: Plan, results: Results) -> None:
  """Measure writes by 16 clients with values from 64 bytes to 1 MiB."""
  for size in (64, 4096, 65_536, 1 << 20):
    for cluster in plan.turns():
      cluster.start()
      _put(plan, results, cluster, counted(size, 'byte'), clients=16,
           value=size, goal=2 if size == 65_536 else 0)


def threads(plan: Plan, results: Results) -> None:
  """Measure the CPU time of the leader's busiest threads with 1,000 clients."""
  for tls in (False, True):
    for cluster in plan.alone().turns(Setup(tls=tls)):
      cluster.start()
      cluster.fill(KEYS)
      leader = cluster.leader()
      before = leader.thread_seconds()
      sample = cluster.load(clients=1000, keys=KEYS, time_ms=plan.time_ms)
      after = leader.thread_seconds()
      used = {name: 1e6 * (after[name] - before.get(name, 0)) /
              sample['all_calls'] for name in after if name in THREADS}
      used['all threads'] = sample['leader_cpu_us']
      for name, micros in used.items():
        of = 'CPU of %s for puts%s' % (name, ', TLS' if tls else '')
        results.add(Figure(of, 'µs each'), cluster.system.name, micros)


def connections(plan: Plan, results: Results) -> None:
  """Measure writes with one connection per client."""
  for cluster in plan.turns():
    cluster.start()
    for count in (100, 1000, 10_000):
      of = counted(count, 'connection')
      _put(plan, results, cluster, of, clients=count, connections=count)
    # The load can cause an election, and the new leader had no connections.
    results.add(Figure('memory of the largest server after ' + of, 'MB'),
                cluster.system.name,
                max(member.resident_mb() for member in cluster.members))


def pressure(plan: Plan, results: Results) -> None:
  """Measure writes with a hung follower, and with an overloaded slow disk."""
  for of, setup, clients in (
      ('a follower hangs, 256 clients', Setup(), 256),
      ('syncs of 50 ms, 40,000 clients', Setup(disk_delay_us=50_000), 40_000)):
    for cluster in plan.turns(setup):
      cluster.start()
      leader = cluster.leader()
      if setup.disk_delay_us == 0:
        follower = next(m for m in cluster.members if m is not leader)
        os.kill(follower.pid(), signal.SIGSTOP)
      sample = end_load(cluster.begin_load([leader], clients=clients,
                                           time_ms=plan.time_ms))
      for figure, value in (
          (Figure('puts, ' + of, 'a second', True), sample['per_second']),
          (Figure('p99 of puts, ' + of, 'ms'), sample['p99_us'] / 1000),
          (Figure('memory of the leader, ' + of, 'MB'), leader.resident_mb())):
        results.add(figure, cluster.system.name, value)
      _add_refused(results, cluster, of, sample)


def library(plan: Plan, results: Results) -> None:
  """Compare replication without an API with a bare log."""
  for number in range(plan.rounds):
    for clients in plan.clients or (1, 64, 1000):
      figure = Figure('commits of the library, ' + counted(clients, 'client'),
                      'a second', True, goal=0.5 if clients > 1 else 0)
      for system in (plan.systems[0].name, 'bare log'):
        flags = ['--bare'] if system == 'bare log' else []
        directory = plan.directory / ('%s-%d-%d' % (system, clients, number))
        rate = subprocess.check_output(
            [plan.programs / 'commits/commits', '--directory', directory,
             '--clients', str(clients), '--time-ms', str(plan.time_ms), *flags])
        results.add(figure, system, float(rate))


PARTS: typing.Sequence[Part] = (voters, nonvoters, values, threads,
                                connections, pressure, library)
