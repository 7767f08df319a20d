#!/usr/bin/python3
"""Checks that memory and disk reach a plateau under Kubernetes-like churn.

Clients replace objects of mixed sizes, write events that expire with their
leases, watch, list and compact. Nobody defragments. Prints the peaks of each
tenth of the run, and fails if the last third exceeds the middle third.
"""

import itertools
import os
import random
import threading
import time
from pathlib import Path
from typing import Any, Iterator, List, NamedTuple

import grpc  # type: ignore[import]
from etcd3 import etcdrpc  # type: ignore[import]

from harness.wait import check, wait
from servers import Server, Servers, parser, program_of

MIB = 1 << 20
OBJECTS = {'key': b'/objects/', 'range_end': b'/objects0'}
# The sizes of objects, and their weights.
SIZES = {1_000: 40, 4_000: 50, 16_000: 9, 100_000: 1}
CALL_SECONDS = 60
PERIOD_SECONDS = 60  # Of compactions, lists and the leases of events.
GROWTH_MAX = 1.15
# A server tests for free space by allocating this file and removing it at once.
SPACE_PROBE = 'keys.room'


class Sample(NamedTuple):
  memory: int
  disk: int


def sample_of(server: Server) -> Sample:
  assert server.process is not None
  status = Path(f'/proc/{server.process.pid}/status').read_text()
  disk = 0
  for directory, _, names in os.walk(server.data):
    for name in names:
      path = Path(directory, name)
      if name == SPACE_PROBE:
        wait(f'the removal of {path}', lambda: not path.exists(), seconds=10)
        continue
      try:
        disk += path.lstat().st_blocks * 512
      except FileNotFoundError:
        continue
  return Sample(int(status.split('RssAnon:')[1].split()[0]) << 10, disk)


def peak_of(samples: List[Sample]) -> Sample:
  return Sample(*(max(column) for column in zip(*samples)))


class Churn:
  """The clients. Each call goes to the next server."""

  def __init__(self, servers: List[Server], objects: int) -> None:
    self.channels = [grpc.insecure_channel(
        server.url.removeprefix('http://'),
        [('grpc.max_receive_message_length', -1),
         ('grpc.enable_http_proxy', 0)]) for server in servers]
    self.stubs = itertools.cycle([etcdrpc.KVStub(c) for c in self.channels])
    self.random = random.Random(1)
    self.filler = self.random.randbytes(max(SIZES))
    self.numbers = itertools.count()
    self.names = [self.new_name() for _ in range(objects)]
    self.lease = 0
    self.revision = 0
    self.compactable = 0
    self.written_objects = 0
    self.events = 0

  def new_name(self) -> bytes:
    return b'/objects/%d/%d' % (self.random.randrange(50), next(self.numbers))

  def put(self, name: bytes) -> Any:
    size = self.random.choices(list(SIZES), list(SIZES.values()))[0]
    self.written_objects += 1
    return etcdrpc.RequestOp(
        request_put=etcdrpc.PutRequest(key=name, value=self.filler[:size]))

  def commit(self, operations: List[Any]) -> None:
    response = next(self.stubs).Txn(etcdrpc.TxnRequest(success=operations),
                                    CALL_SECONDS)
    self.revision = response.header.revision

  def fill(self) -> None:
    for first in range(0, len(self.names), 10):
      self.commit([self.put(name) for name in self.names[first:first + 10]])

  def write(self) -> None:
    """Updates three objects, replaces one, and records an event."""
    *updated, replaced = self.random.sample(range(len(self.names)), 4)
    old, self.names[replaced] = self.names[replaced], self.new_name()
    self.commit([
        *(self.put(self.names[i]) for i in [*updated, replaced]),
        etcdrpc.RequestOp(
            request_delete_range=etcdrpc.DeleteRangeRequest(key=old)),
        etcdrpc.RequestOp(request_put=etcdrpc.PutRequest(
            key=b'/events/%d' % next(self.numbers), value=self.filler[:600],
            lease=self.lease))])

  def watch(self) -> None:
    def requests() -> Iterator[Any]:
      yield etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(
          **OBJECTS, prev_kv=True, start_revision=1,
          filters=[etcdrpc.WatchCreateRequest.NODELETE]))
      threading.Event().wait()

    try:
      for response in etcdrpc.WatchStub(self.channels[0]).Watch(requests()):
        self.events += len(response.events)
    except grpc.RpcError:
      return  # The count of events shows if that was too early.

  def begin_period(self) -> None:
    self.lease = etcdrpc.LeaseStub(self.channels[0]).LeaseGrant(
        etcdrpc.LeaseGrantRequest(TTL=3 * PERIOD_SECONDS), CALL_SECONDS).ID
    if self.compactable:
      next(self.stubs).Compact(
          etcdrpc.CompactionRequest(revision=self.compactable), CALL_SECONDS)
    self.compactable = self.revision
    stub, listed = next(self.stubs), 0
    request = etcdrpc.RangeRequest(**OBJECTS, limit=500)
    while (page := stub.Range(request, CALL_SECONDS)).kvs:
      listed += len(page.kvs)
      request.key = page.kvs[-1].key + b'\0'
    check(listed == len(self.names), f'listed {listed} objects')


def main() -> None:
  arguments = parser(__doc__)
  arguments.add_argument('--minutes', type=int, default=60)
  arguments.add_argument('--objects', type=int, default=20_000)
  arguments.add_argument('--changes-per-second', type=int, default=480)
  options = arguments.parse_args()
  with Servers(program_of(options), 3) as cluster:
    cluster.start_all()
    churn = Churn(cluster.all, options.objects)
    threading.Thread(target=churn.watch, daemon=True).start()
    churn.fill()
    samples: List[Sample] = []
    for minute in range(1, options.minutes + 1):
      start = time.monotonic()
      churn.begin_period()
      for second in range(1, PERIOD_SECONDS + 1):
        for _ in range(options.changes_per_second // 6):
          if time.monotonic() < start + PERIOD_SECONDS:
            churn.write()
        samples.append(peak_of([sample_of(one) for one in cluster.all]))
        time.sleep(max(0, start + second - time.monotonic()))
      if minute % (tenth := max(1, options.minutes // 10)) == 0:
        peak = peak_of(samples[-tenth * PERIOD_SECONDS:])
        print(f'{minute:3} min  revision {churn.revision:7}  memory '
              f'{peak.memory // MIB} MiB  disk {peak.disk // MIB} MiB',
              flush=True)
    time.sleep(2)
    check(churn.events == churn.written_objects,
          f'the watcher got {churn.events} of {churn.written_objects} puts')
    third = len(samples) // 3
    middle, last = peak_of(samples[third:-third]), peak_of(samples[-third:])
    check(last.memory <= GROWTH_MAX * middle.memory, 'the memory keeps growing')
    check(last.disk <= GROWTH_MAX * middle.disk, 'the disk keeps filling')


if __name__ == '__main__':
  main()
