"""Benchmarks with the kinds of requests that Kubernetes sends to its store."""

import math
import pathlib
import subprocess
import time
import typing

from etcd_cluster import LIMIT_SECONDS, Cluster, Failure, end_load
from parts import KEYS, WARM_UP_MS
from plan import Part, Plan, counted
from reads import PAGE, wait_until_idle
from results import Figure, Results

HEARTBEAT_BYTES = 500
P99_US_MAX = 50_000
# The search for the highest rate ends when it is known within this factor.
PRECISION = 1.1
# A shorter probe could fall between two flushes of jaco's store.
PROBE_MS_MIN = 10_000
WATCHERS_START_MS = 200
OBJECTS = 200_000
OBJECT_BYTES = 2000
API_OBJECTS = 10_000
TOOLS = pathlib.Path(__file__).resolve().parents[2]


def _sustains(plan: Plan, cluster: Cluster, rate: int) -> bool:
  """Returns whether responses and events keep up with this many heartbeats."""
  time_ms = max(plan.time_ms, PROBE_MS_MIN)
  leader = cluster.leader()
  wait_until_idle(*cluster.members)
  watchers = [
      cluster.begin_load([member], str(plan.programs / 'etcd/etcd_watch'),
                         heartbeats=True, watchers=1, connections=1,
                         warm_up_ms=WATCHERS_START_MS + WARM_UP_MS,
                         time_ms=time_ms + P99_US_MAX // 1000)
      for member in cluster.members]
  time.sleep(WATCHERS_START_MS / 1000)
  writer = cluster.begin_load([leader], what='heartbeat', rate=rate, keys=KEYS,
                              value=HEARTBEAT_BYTES, connections=3,
                              warm_up_ms=WARM_UP_MS, time_ms=time_ms)
  samples = [end_load(load) for load in (writer, *watchers)]
  # A response or event that never arrives has no latency, so count them too.
  due = rate * (WARM_UP_MS + time_ms - P99_US_MAX / 1000) / 1000
  return all(sample['p99_us'] < P99_US_MAX and sample['all_calls'] >= due and
             not sample.get('errors') for sample in samples)


def heartbeats(plan: Plan, results: Results) -> None:
  """Find the highest rate of node heartbeats with a p99 latency under 50 ms.

  The limit applies to the responses and to a watcher on each member.
  """
  for cluster in plan.turns():
    cluster.start()
    cluster.fill(KEYS, HEARTBEAT_BYTES)
    best = 0
    low, high = 250, 100_000
    while high > low * PRECISION:
      rate = round(math.sqrt(low * high))
      if _sustains(plan, cluster, rate):
        best = low = rate
      else:
        high = rate
    if best == 0:
      raise Failure('%s sustains no rate of heartbeats' % cluster.system.name)
    results.add(Figure('node heartbeats', 'a second', True, goal=5),
                cluster.system.name, best)


def paged_list(plan: Plan, results: Results) -> None:
  """Measure a list of 200,000 objects of 2 kB in pages of 500."""
  pages = OBJECTS // PAGE
  for cluster in plan.turns():
    cluster.start()
    cluster.fill(OBJECTS, OBJECT_BYTES)
    leader = cluster.leader()
    wait_until_idle(*cluster.members)
    for which in ('first', 'second'):
      sample = cluster.load(what='list', in_order=True, keys=OBJECTS,
                            limit=PAGE, revision=cluster.revision(leader),
                            calls=pages, warm_up_ms=0,
                            time_ms=1000 * LIMIT_SECONDS)
      name = '%s list of %s' % (which, counted(OBJECTS, 'object'))
      results.add(Figure(name, 's', goal=2), cluster.system.name,
                  pages / sample['per_second'])
    # The load generator does not parse the pages.
    if sum(map(len, cluster.first_values(PAGE))) != PAGE * OBJECT_BYTES:
      raise Failure('%s returns incomplete pages' % cluster.system.name)


def _run_tool(name: str, *arguments: str) -> str:
  """Returns the last line that the tool prints."""
  done = subprocess.run([str(TOOLS / name), *arguments], text=True,
                        stdout=subprocess.PIPE, check=False)
  if done.returncode != 0:
    raise Failure('tools/%s failed\n%s' % (name, done.stdout))
  return done.stdout.splitlines()[-1]


def api_server(plan: Plan, results: Results) -> None:
  """Measure the store's CPU time under a real Kubernetes API server.

  This part needs micromamba, and always compares with etcd 3.5.
  """
  jaco = plan.systems[0]
  directories = (str(pathlib.Path(jaco.program).parent),
                 _run_tool('fetch-etcd'), _run_tool('fetch-kubernetes'))
  figure = Figure('CPU under an API server, ' + counted(API_OBJECTS, 'object'),
                  's', goal=4)
  for _ in range(plan.rounds):
    for store, name in (('jaco', jaco.name), ('etcd', 'etcd-3.5')):
      results.add(figure, name, float(_run_tool(
          'kubernetes/store_cpu.py', store, str(API_OBJECTS), *directories)))


PARTS: typing.Sequence[Part] = (heartbeats, paged_list, api_server)
