#!/usr/bin/python3
"""Tests typical use of the Python libraries tooz, etcd3gw and etcd3.

tooz provides groups with heartbeats, locks and leader election. etcd3gw uses
the JSON gateway, and etcd3 uses gRPC. The libraries connect to different
servers of a three-server cluster.
"""

import importlib
import importlib.util
import os
import sys
import time
from typing import Any, Callable, List, Tuple

from harness.wait import Failure, check, wait
from servers import Server, Servers, parser, program_of

SKIPPED = 77  # exit code if a package is missing
LEASE_SECONDS = 3


def start_member(server: Server, name: bytes) -> Any:
  """Starts and returns a tooz coordinator that sends heartbeats."""
  coordination = importlib.import_module('tooz.coordination')
  member = coordination.get_coordinator(
      'etcd3://127.0.0.1:%d?membership_timeout=%d&lock_timeout=%d' %
      (server.client_port, LEASE_SECONDS, LEASE_SECONDS), name)
  member.start(start_heart=True)
  return member


def use_groups(first: Any, second: Any) -> None:
  """Tests that members join, stay while they send heartbeats, and leave."""
  first.create_group(b'group').get()
  for member in (first, second):
    member.join_group(b'group', b'able').get()
  time.sleep(2 * LEASE_SECONDS)
  there = set(first.get_members(b'group').get())
  check(there == {b'first', b'second'}, 'members are %s' % there)
  second.heart.stop()
  wait('a member without a heartbeat is gone',
       lambda: set(first.get_members(b'group').get()) == {b'first'})


def use_locks(first: Any, second: Any) -> None:
  """Tests that a lock has one owner at a time and can be released."""
  owned, wanted = first.get_lock(b'lock'), second.get_lock(b'lock')
  check(owned.acquire(), 'the lock is not free')
  check(not wanted.acquire(blocking=False), 'the lock has two owners')
  check(owned.release(), 'the lock was lost')
  check(wanted.acquire(), 'the lock stays with its former owner')
  wanted.release()


def use_tooz(servers: List[Server]) -> None:
  """Tests tooz with two members on different servers."""
  first = start_member(servers[0], b'first')
  second = start_member(servers[1], b'second')
  use_locks(first, second)
  use_groups(first, second)
  first.stop()


def use_etcd3gw(servers: List[Server]) -> None:
  """Tests keys, leases, locks and watches over JSON."""
  module = importlib.import_module('etcd3gw')
  client = module.client(port=servers[1].client_port)
  client.api_path = '/v3/'
  check(client.put('gw/1', 'one'), 'no put')
  check(client.get('gw/1') == [b'one'], 'another value')
  lease = client.lease(ttl=100)
  client.put('gw/2', 'two', lease)
  check(lease.keys() == [b'gw/2'], 'the lease has other keys')
  check(lease.refresh() == 100, 'the lease was not renewed')
  events, cancel = client.watch_prefix('gw/')
  lease.revoke()
  event = next(events)
  check((event['type'], event['kv']['key']) == ('DELETE', b'gw/2'),
        'another event: %s' % event)
  cancel()
  with client.lock('gw', ttl=10) as lock:
    check(lock.is_acquired(), 'the lock was not had')
  check(client.create('gw/1', 'x') is False, 'created twice')
  check(client.replace('gw/1', 'one', 'two'), 'not replaced')
  check(client.delete_prefix('gw/'), 'nothing deleted')


def use_etcd3(servers: List[Server]) -> None:
  """Tests keys, leases, locks, watches and cluster calls over gRPC."""
  module = importlib.import_module('etcd3')
  client = module.client('127.0.0.1', servers[2].client_port, timeout=20)
  client.put('grpc/1', 'one')
  check(client.get('grpc/1')[0] == b'one', 'another value')
  done, _ = client.transaction(
      compare=[client.transactions.version('grpc/1') == 1],
      success=[client.transactions.put('grpc/1', 'two')], failure=[])
  check(done, 'the transaction failed')
  events, cancel = client.watch_prefix('grpc/')
  client.put('grpc/2', 'two', client.lease(LEASE_SECONDS))
  found = [type(event).__name__ for event in (next(events), next(events))]
  check(found == ['PutEvent', 'DeleteEvent'], 'events are %s' % found)
  cancel()
  # Only a free lock is tested, because waiting for a held lock fails with
  # Debian's version of the tenacity library.
  with client.lock('grpc', ttl=20) as lock:
    check(lock.is_acquired(), 'the lock was not had')
  urls = sorted(member.client_urls[0] for member in client.members)
  check(urls == sorted(server.url for server in servers),
        'members are said to be at %s' % urls)


USES: List[Tuple[str, Callable[[List[Server]], None]]] = [
    ('tooz', use_tooz), ('etcd3gw', use_etcd3gw), ('etcd3', use_etcd3)]


def main() -> int:
  """Runs the tests and returns the exit code."""
  program = program_of(parser(__doc__).parse_args())
  present = [use for use in USES if importlib.util.find_spec(use[0])]
  failed = 0
  with Servers(program, 3) as servers:
    servers.start_all()
    for name, use in present:
      begun = time.monotonic()
      try:
        use(servers.all)
        print('%-8s works, %.1f s' % (name, time.monotonic() - begun))
      except Failure as failure:
        failed += 1
        print('%-8s FAILED: %s' % (name, failure))
  for name, use in USES:
    if (name, use) not in present:
      print('%-8s skipped: python3-%s is not installed' % (name, name))
  return 1 if failed else 0 if present else SKIPPED


if __name__ == '__main__':
  code = main()
  sys.stdout.flush()
  # etcd3's watch thread never ends, and can crash gRPC when Python shuts down.
  os._exit(code)
