"""Benchmarks of range reads on a large store."""

import time
import typing

from etcd_cluster import LIMIT_SECONDS, Cluster, Member, Setup
from plan import Part, Plan, counted
from results import Figure, Results

CALLS = 20
PAGE = 500  # the page size of Kubernetes


def wait_until_idle(*servers: Member) -> None:
  """Keeps background work from being charged to the next reads."""
  end = time.monotonic() + LIMIT_SECONDS
  while time.monotonic() < end:
    before = [server.cpu_seconds() for server in servers]
    time.sleep(0.5)
    if all(server.cpu_seconds() - seconds < 0.02
           for server, seconds in zip(servers, before)):
      return


def _read(results: Results, cluster: Cluster, name: str,
          **options: typing.Any) -> None:
  wait_until_idle(cluster.members[0])
  sample = cluster.load(calls=CALLS, warm_up_ms=0,
                        time_ms=1000 * LIMIT_SECONDS, **options)
  results.add(Figure('CPU for ' + name, 'ms', goal=1), cluster.system.name,
              sample['leader_cpu_us'] / 1000)


def ranges(plan: Plan, results: Results) -> None:
  """Measure pages and counts on one server that has --keys keys on disk."""
  of = ', ' + counted(plan.keys, 'key')
  for cluster in plan.turns(Setup(servers=1)):
    server, = cluster.members
    cluster.start()
    cluster.fill(plan.keys)
    old = cluster.revision(server)
    cluster.load(clients=64, calls=1 + plan.keys // 20, keys=plan.keys,
                 warm_up_ms=0)
    cluster.etcdctl('defrag')  # makes jaco flush its write buffer
    cluster.stop()
    cluster.start()
    wait_until_idle(server)
    results.add(Figure('CPU to restart and index' + of, 's'),
                cluster.system.name, server.cpu_seconds())
    results.add(Figure('memory after a restart' + of, 'MB'),
                cluster.system.name, server.resident_mb())
    for name, what, revision in (
        ('a page at an old revision', 'list', old),
        ('a page', 'list', 0),
        ('a page without values', 'list-keys', 0),
        ('a count at an old revision', 'count', old),
        ('a count', 'count', 0)):
      _read(results, cluster, name + of, what=what, keys=plan.keys,
            revision=revision, limit=0 if what == 'count' else PAGE)

    deleted = plan.keys // 5
    cluster.etcdctl('del', 'k', 'k%015d' % deleted)
    cluster.etcdctl('compact', '--physical', str(cluster.revision(server)))
    _read(results, cluster, 'the key behind ' + counted(deleted, 'deleted key'),
          what='list', keys=deleted + 1, limit=1)


PARTS: typing.Sequence[Part] = (ranges,)
