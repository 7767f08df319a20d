#!/usr/bin/python3
"""Replays the calls of Kubernetes API servers while history is compacted.

Writers create, update and delete objects with optimistic transactions, and some
objects expire with their lease. Informers on different servers list the objects
in pages, watch for changes and occasionally restart the watch. The leader is
killed during the run. Every informer must see every change once, in order and
with the previous object, and must finally match the store.
"""

import importlib.util
import random
import sys
import threading
import time
from typing import Any, Callable, Dict, List, Optional

from object_store import PREFIX, Gone, Store, Watch
from servers import Failure, Servers, check, parser, program_of, wait

SKIPPED = 77  # exit code if a package is missing
OBJECTS = 300
WRITERS = 4
LEASE_SECONDS = 5
COMPACT_EVERY_SECONDS = 1.0
PROGRESS_EVERY_SECONDS = 0.1
# A watch is restarted after this many responses.
ANSWERS_MAX = 400


class Worker(threading.Thread):
  """A client thread that uses each server in turn until it is stopped."""

  def __init__(self, ports: List[int], place: int) -> None:
    super().__init__(daemon=True)
    self._ports = ports
    self._place = place
    self.ended = threading.Event()
    self.failure: Optional[BaseException] = None

  def work(self, store: Store) -> None:
    """Runs until the worker is stopped or the server fails."""
    raise NotImplementedError

  def run(self) -> None:
    while not self.ended.is_set() and self.failure is None:
      store = Store(self._ports[self._place % len(self._ports)])
      self._place += 1
      try:
        self.work(store)
      except store.grpc.RpcError:
        time.sleep(0.1)  # the server was killed, or has no leader
      except Failure as failure:
        self.failure = failure
      finally:
        store.close()


class Writer(Worker):
  """Changes objects at random."""

  def __init__(self, ports: List[int], place: int) -> None:
    super().__init__(ports, place)
    self._chance = random.Random(place)
    self.changes = 0
    self.conflicts = 0

  def work(self, store: Store) -> None:
    known: Dict[bytes, int] = {}
    lease = store.grant(LEASE_SECONDS)
    while not self.ended.is_set():
      if self.changes % 100 == 99:
        lease = store.grant(LEASE_SECONDS)
      self._change(store, known, lease)

  def _change(self, store: Store, known: Dict[bytes, int], lease: int) -> None:
    number = self._chance.randrange(OBJECTS)
    is_event = number % 10 == 0
    key = PREFIX + (b'events/' if is_event else b'pods/') + b'%d' % number
    if key not in known:
      known[key] = store.get(key)
    deletes = known[key] > 0 and self._chance.random() < 0.2
    done, known[key] = store.change(
        key, known[key], None if deletes else b'x' * 500,
        lease if is_event and not deletes else 0)
    self.changes += done
    self.conflicts += not done


class Compactor(Worker):
  """Compacts old revisions, unless another compactor does so first."""

  version = 0
  revision = 0

  def work(self, store: Store) -> None:
    while not self.ended.wait(COMPACT_EVERY_SECONDS):
      self.version, self.revision = store.compact(self.version, self.revision)


class Informer(Worker):
  """Keeps a cache of all objects by listing and watching."""

  def __init__(self, ports: List[int], place: int, asks: bool) -> None:
    super().__init__(ports, place)
    self._asks = asks  # whether to request progress notifications
    self.objects: Dict[bytes, int] = {}
    self.revision = 0  # all changes up to this revision were seen
    self.events = 0
    self.lists = 0

  def work(self, store: Store) -> None:
    if self.revision == 0:
      try:
        self.revision, self.objects = store.list()
        self.lists += 1
      except Gone:
        return
    watch = store.watch(self.revision + 1)
    asking = threading.Thread(target=self._ask, args=(watch,), daemon=True)
    asking.start()
    try:
      self._follow(watch)
    except Gone:
      self.revision = 0  # the revision was compacted, so list again
    finally:
      watch.end()
      asking.join()

  def _ask(self, watch: Watch) -> None:
    while self._asks and not self.ended.wait(PROGRESS_EVERY_SECONDS):
      watch.ask_for_progress()
      if not watch.is_open():
        return

  def _follow(self, watch: Watch) -> None:
    for count, (revision, events) in enumerate(watch.answers()):
      before = self.revision
      for event in events:
        check(event.kv.mod_revision > before, '%s at %d comes after %d' %
              (event.kv.key, event.kv.mod_revision, before))
        check(event.kv.mod_revision >= self.revision, 'events without order')
        self._apply(event)
        self.revision = event.kv.mod_revision
      if not events:
        self.revision = max(self.revision, revision)
      if count > ANSWERS_MAX or self.ended.is_set():
        return

  def _apply(self, event: Any) -> None:
    key = event.kv.key
    known = self.objects.get(key, 0)
    check(event.prev_kv.mod_revision == known,
          '%s was changed at %d, and the event at %d has %d before it' %
          (key, known, event.kv.mod_revision, event.prev_kv.mod_revision))
    self.events += 1
    if event.type == event.DELETE:
      check(known > 0, '%s is deleted twice' % key)
      del self.objects[key]
    else:
      self.objects[key] = event.kv.mod_revision


class Trial:
  """Runs all workers and checks the outcome."""

  def __init__(self, servers: Servers, asks: bool) -> None:
    ports = [server.client_port for server in servers.all]
    self._servers = servers
    self._ports = ports
    self._writers = [Writer(ports, place) for place in range(WRITERS)]
    self._compactors = [Compactor(ports, place) for place in range(2)]
    self._informers = [Informer(ports, place, asks) for place in range(3)]

  def _all(self) -> List[Worker]:
    return [*self._writers, *self._compactors, *self._informers]

  def _go_on(self, seconds: float) -> None:
    ended = time.monotonic() + seconds
    while time.monotonic() < ended:
      for worker in self._all():
        if worker.failure is not None:
          raise worker.failure
      time.sleep(0.1)

  def run(self, seconds: float) -> None:
    """Runs the workers. Raises an exception if an informer fails."""
    for worker in self._all():
      worker.start()
    self._go_on(seconds / 2)
    leader = self._servers.leader()
    leader.stop()
    self._go_on(seconds / 4)
    self._servers.start(leader)
    self._go_on(seconds / 4)
    for writer in self._writers:
      writer.ended.set()
      writer.join()
    self._compare()

  def _compare(self) -> None:
    # Objects with a lease may still expire during this wait.
    store = Store(self._ports[0])
    wait('all informers have the objects of the store', lambda: all(
        informer.objects == store.list()[1] for informer in self._informers))
    self._go_on(0)

  def close(self) -> None:
    """Stops all workers."""
    for worker in self._all():
      worker.ended.set()
    for worker in self._all():
      worker.join()

  def report(self) -> None:
    """Prints the counters of the run."""
    rows: Dict[str, Callable[[], int]] = {
        'changes': lambda: sum(each.changes for each in self._writers),
        'conflicts': lambda: sum(each.conflicts for each in self._writers),
        'compactions': lambda: max(each.version for each in self._compactors),
        'events seen': lambda: sum(each.events for each in self._informers),
        'lists': lambda: sum(each.lists for each in self._informers),
    }
    for name, count in rows.items():
      print('%-12s %d' % (name, count()))


def main() -> int:
  """Runs the test and returns the exit code."""
  arguments = parser(__doc__)
  arguments.add_argument('--seconds', type=float, default=30)
  arguments.add_argument(
      '--no-progress', action='store_true',
      help='skip progress requests; etcd before 3.4.31 responds too early')
  options = arguments.parse_args()
  program = program_of(options)
  if importlib.util.find_spec('etcd3') is None:
    print('skipped: python3-etcd3 is not installed')
    return SKIPPED
  try:
    with Servers(program, 3) as servers:
      servers.start_all()
      trial = Trial(servers, not options.no_progress)
      try:
        trial.run(options.seconds)
      finally:
        trial.close()
      trial.report()
  except Failure as failure:
    print('FAILED: %s' % failure)
    return 1
  return 0


if __name__ == '__main__':
  sys.exit(main())
