#!/usr/bin/python3
"""Uses a store that is eight times as large as its servers' memory limit.

Each server runs in a cgroup of its own, which needs root. /tmp needs room for
four times the store. Prints the peak of each step, without the page cache,
which the kernel takes back at the limit.
"""

import contextlib
import os
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Iterator, List

import grpc  # type: ignore[import]
from etcd3 import etcdrpc  # type: ignore[import]

from harness.wait import Failure, check, wait
from servers import Server, Servers, parser, program_of

MIB = 1 << 20
STEP_SECONDS = 900
LEASE = 7
ALL = {'key': b'k', 'range_end': b'l'}


class LimitedServer:
  """A server in a memory cgroup, and a client for it."""

  def __init__(self, server: Server, limit: int) -> None:
    self.server = server
    self.peak = 0
    name = f'jaco-memory-{os.getpid()}-{server.name}'
    self.cgroup = Path('/sys/fs/cgroup', name)
    limit_file = 'memory.max'
    for line in Path('/proc/self/cgroup').read_text().splitlines():
      _, controller, path = line.split(':', 2)
      if controller == 'memory':
        self.cgroup = Path(f'/sys/fs/cgroup/memory{path}', name)
        limit_file = 'memory.limit_in_bytes'
    self.cgroup.mkdir()
    (self.cgroup / limit_file).write_text(str(limit))
    self.launcher = Path(server.data + '.sh')
    self.launcher.write_text(
        f'#!/bin/sh -e\necho $$ >{self.cgroup}/cgroup.procs\n'
        f'exec {server.program} "$@"\n')
    self.launcher.chmod(0o755)
    self.channel = grpc.insecure_channel(
        server.url.removeprefix('http://'),
        [('grpc.max_receive_message_length', -1),
         ('grpc.max_reconnect_backoff_ms', 200), ('grpc.enable_http_proxy', 0)])
    self.kv = etcdrpc.KVStub(self.channel)

  def start(self, members: List[Server], state: str) -> None:
    peers = ','.join(f'{one.name}={one.peer_url}' for one in members)
    self.server.start(f'--initial-cluster={peers}',
                      f'--initial-cluster-state={state}',
                      '--quota-backend-bytes=-1', program=str(self.launcher))

  def close(self) -> None:
    self.server.stop()
    self.cgroup.rmdir()

  def sample(self) -> None:
    with contextlib.suppress(OSError, IndexError):
      if self.server.process is not None:
        status = Path(f'/proc/{self.server.process.pid}/status').read_text()
        used = int(status.split('RssAnon:')[1].split()[0]) << 10
        self.peak = max(self.peak, used)

  def check_alive(self) -> None:
    process = self.server.process
    if process is not None and process.poll() is not None:
      raise Failure(f'{self.server.name} has exited with {process.poll()}:\n' +
                    self.server.log()[-2000:])

  def count(self) -> int:
    """Returns the number of keys, or -1 if the server does not answer."""
    self.check_alive()
    request = etcdrpc.RangeRequest(**ALL, count_only=True, serializable=True)
    try:
      return int(self.kv.Range(request, 5).count)
    except grpc.RpcError:
      return -1

  def size(self) -> int:
    status = etcdrpc.MaintenanceStub(self.channel).Status
    return int(status(etcdrpc.StatusRequest(), 30).dbSize)


class Drill:
  """The steps, on one server and later on two."""

  def __init__(self, servers: List[LimitedServer], keys: int,
               value_bytes: int) -> None:
    self.servers = servers
    self.first = servers[0]
    self.keys = keys
    self.value = os.urandom(value_bytes)
    threading.Thread(target=self.sample, daemon=True).start()

  def sample(self) -> None:
    while True:
      for server in self.servers:
        server.sample()
      time.sleep(0.02)

  @contextlib.contextmanager
  def step(self, name: str) -> Iterator[None]:
    for server in self.servers:
      server.peak = 0
    started = time.monotonic()
    yield
    time.sleep(0.1)
    for server in self.servers:
      server.check_alive()
    peaks = ' / '.join(f'{one.peak // MIB}' for one in self.servers if one.peak)
    print(f'{name:<24} {time.monotonic() - started:6.1f} s  {peaks} MiB',
          flush=True)

  def await_keys(self, count: int) -> None:
    for one in self.servers:
      if one.server.process is not None:
        wait(f'{one.server.name} has {count} keys',
             lambda: one.count() == count, STEP_SECONDS, 0.5)

  def retry(self, method: Any, request: Any) -> Any:
    deadline = time.monotonic() + STEP_SECONDS
    while True:
      try:
        return method(request, 60)
      except grpc.RpcError:
        for server in self.servers:
          server.check_alive()
        if time.monotonic() > deadline:
          raise
        time.sleep(0.1)

  def fill(self, lease: int) -> None:
    together = max(1, min(128, MIB // len(self.value)))
    for first in range(0, self.keys, together):
      puts = [etcdrpc.RequestOp(request_put=etcdrpc.PutRequest(
          key=b'k%09d' % key, value=self.value, lease=lease))
          for key in range(first, min(self.keys, first + together))]
      self.retry(self.first.kv.Txn, etcdrpc.TxnRequest(success=puts))
    self.await_keys(self.keys)

  def list_keys(self) -> None:
    """One response cannot hold all keys, so they are read in large pages."""
    try:
      self.first.kv.Range(etcdrpc.RangeRequest(**ALL), STEP_SECONDS)
      check(False, 'the store fits into one response')
    except grpc.RpcError as error:
      check('read it in parts' in str(error), str(error))
    read = self.first.channel.unary_unary('/etcdserverpb.KV/Range', None, len)
    page = self.keys // 64 + 1
    total = 0
    for first in range(0, self.keys, 16 * page):
      calls = [read.future(etcdrpc.RangeRequest(
          key=b'k%09d' % key, range_end=b'l', limit=page).SerializeToString(),
          STEP_SECONDS) for key in range(first, first + 16 * page, page)]
      total += sum(call.result() for call in calls)
    check(total > self.keys * len(self.value), f'listed {total} bytes')

  def snapshot(self) -> None:
    path = self.first.server.data + '.db'
    subprocess.run(['etcdctl', '--endpoints', self.first.server.url,
                    f'--command-timeout={STEP_SECONDS}s', 'snapshot', 'save',
                    path], check=True, capture_output=True)
    check(os.path.getsize(path) > self.keys * len(self.value),
          'the snapshot is too small')
    os.remove(path)

  def add_member(self) -> None:
    second = self.servers[1]
    self.retry(etcdrpc.ClusterStub(self.first.channel).MemberAdd,
               etcdrpc.MemberAddRequest(peerURLs=[second.server.peer_url]))
    second.start([one.server for one in self.servers], 'existing')
    self.await_keys(self.keys)

  def restart(self) -> None:
    self.first.server.stop()
    self.first.start([self.first.server], 'new')
    self.await_keys(self.keys)

  def delete(self, method: Any, request: Any) -> None:
    """Deletes all keys while a client watches them with their old values."""
    done = threading.Event()

    def requests() -> Iterator[Any]:
      yield etcdrpc.WatchRequest(
          create_request=etcdrpc.WatchCreateRequest(**ALL, prev_kv=True))
      done.wait()

    watch = etcdrpc.WatchStub(self.first.channel).Watch(requests())
    check(next(watch).created, 'the watch was refused')
    self.retry(self.first.kv.Put, etcdrpc.PutRequest(key=b'other'))
    with contextlib.suppress(grpc.RpcError):  # It may outlast its timeout.
      method(request, STEP_SECONDS)
    self.await_keys(0)
    check(next(watch).compact_revision > 0, 'the watcher must list again')
    done.set()
    watch.cancel()

  def compact(self) -> None:
    put = self.retry(self.first.kv.Put, etcdrpc.PutRequest(key=b'other'))
    self.first.kv.Compact(
        etcdrpc.CompactionRequest(revision=put.header.revision), 60)
    small = self.keys * len(self.value) // 20
    wait('the space is free again',
         lambda: all(one.size() < small for one in self.servers),
         STEP_SECONDS, 0.5)

  def run(self) -> None:
    leases = etcdrpc.LeaseStub(self.first.channel)
    self.first.start([self.first.server], 'new')
    self.retry(leases.LeaseGrant, etcdrpc.LeaseGrantRequest(ID=LEASE, TTL=9999))
    steps = {
        'fill with a lease': lambda: self.fill(LEASE),
        'list': self.list_keys,
        'snapshot': self.snapshot,
        'new member': self.add_member,
        'restart': self.restart,
        'revoke the lease': lambda: self.delete(
            leases.LeaseRevoke, etcdrpc.LeaseRevokeRequest(ID=LEASE)),
        'compact': self.compact,
        'fill again': lambda: self.fill(0),
        'delete the prefix': lambda: self.delete(
            self.first.kv.DeleteRange, etcdrpc.DeleteRangeRequest(**ALL)),
        'compact again': self.compact,
    }
    for name, action in steps.items():
      with self.step(name):
        action()


def main() -> None:
  arguments = parser(__doc__)
  arguments.add_argument('--limit-mib', type=int, default=1024)
  arguments.add_argument('--store-mib', type=int, default=8192)
  arguments.add_argument('--value-bytes', type=int, default=10_000)
  options = arguments.parse_args()
  with (Servers(program_of(options), 2) as cluster,
        contextlib.ExitStack() as stack):
    servers = [stack.enter_context(contextlib.closing(
        LimitedServer(server, options.limit_mib * MIB)))
        for server in cluster.all]
    Drill(servers, options.store_mib * MIB // options.value_bytes,
          options.value_bytes).run()


if __name__ == '__main__':
  main()
