"""Puts, deletes, compacts and watches, and asserts etcd's guarantees.

    etcd_watch_client.py SERVER...

Each write changes one key, and each watch covers all keys. A watch must
therefore deliver exactly one event for each revision.
"""

import argparse
import contextlib
import functools
import http.client
import itertools
import json
import random
import sys
import time
from typing import Any, Iterator

from etcd_client import KEYS, Etcd, encoded
from jaco_client import always, healed, perform, retry, run_threads, sometimes

GOALS = ('a watch delivers a deletion', 'a watch is cancelled by a compaction',
         'a watch resumes after an error')
# The key and value of each revision seen so far. A deletion has no value.
changes: dict[int, tuple[str, Any]] = {}
values = itertools.count()


def record(server: str, revision: int, key: str, value: Any) -> None:
  first = changes.setdefault(revision, (key, value))
  always('a revision has one change', first == (key, value),
         dict(server=server, revision=revision, got=(key, value), first=first))


def call(etcd: Etcd, method: str, **request: Any) -> int:
  """Sends a linearizable request, and returns the revision of its response."""
  known = max(changes, default=1)
  response = etcd.call(method, **request)
  revision = int(response['header']['revision'])
  always('revisions never go back', revision >= known,
         dict(server=etcd.server, method=method, got=revision, known=known))
  if method == 'put' or 'deleted' in response:
    record(etcd.server, revision, request['key'], request.get('value'))
  return revision


def put(etcd: Etcd, key: str) -> int:
  return call(etcd, 'put', key=encoded(key), value=encoded(next(values)))


def write(process: int, etcd: Etcd, compactions: float) -> None:
  while not healed():
    time.sleep(random.uniform(0, 0.6))
    key = random.choice(KEYS)
    report = functools.partial(perform, process=process, node=etcd.server)
    if random.random() < compactions:
      revision = max(changes) - random.choice((0, 0, 1, 5))
      report(lambda: call(etcd, 'compaction', revision=revision), f='compact',
             value=revision)
    elif random.random() < 0.6:
      report(lambda: put(etcd, key), f='put', key=key)
    else:
      report(lambda: call(etcd, 'deleterange', key=encoded(key)), f='delete',
             key=key)
  # Every server must accept a write again, and deliver it to a watch.
  revision = retry(lambda: put(etcd, KEYS[0]))
  next(got for got in follow(etcd.server, revision) if got)


def responses(server: str, start: int) -> Iterator[Any]:
  """Yields the responses to a watch. Raises OSError when the stream ends."""
  request = dict(key=encoded('\0'), range_end=encoded('\0'),
                 start_revision=start)
  connection = http.client.HTTPConnection(server, 2379, timeout=15)
  with contextlib.closing(connection):
    with contextlib.suppress(http.client.HTTPException):
      connection.request('POST', '/v3/watch',
                         json.dumps({'create_request': request}).encode())
      for line in connection.getresponse():
        if not line.endswith(b'\n') or 'result' not in json.loads(line):
          break
        yield json.loads(line)['result']
  raise OSError('the watch has ended')


def follow(server: str, start: int) -> Iterator[int]:
  """Checks and yields the revisions from `start` on, resuming after errors."""
  due, broken = start, False
  while True:
    start = due
    try:
      for response in responses(server, start):
        if 'compact_revision' in response:
          sometimes(GOALS[1], True)
          due = int(response['compact_revision'])
          break
        for event in response.get('events', ()):
          got = int(event['kv']['mod_revision'])
          details = dict(server=server, start=start, due=due, got=got)
          always('no event precedes the start of a watch', got >= start,
                 details)
          always('events are ordered and unique', got >= due, details)
          always('a watch skips no event', got <= due, details)
          record(server, got, event['kv']['key'], event['kv'].get('value'))
          sometimes(GOALS[0], event.get('type') == 'DELETE')
          sometimes(GOALS[2], broken)
          due = got + 1
          yield got
    except OSError:
      broken = True
      time.sleep(0.2)
      yield 0  # Lets the caller stop.


def watch(server: str, length: int) -> None:
  """Watches `length` events at a time, from past and future revisions."""
  while not healed():
    start = max(2, max(changes) + random.randint(-10, 3))
    for _ in itertools.islice(follow(server, start), length):
      if healed():
        return


def main() -> None:
  for goal in GOALS:
    sometimes(goal, False)
  options = argparse.Namespace(serializable=False, tls=False)
  clients = [Etcd(server, options) for server in sys.argv[1:]]
  # The first assertion starts the faults, so wait for all servers before it.
  for etcd in clients:
    retry(lambda: etcd.read(KEYS[0]))
  retry(lambda: put(clients[0], KEYS[0]))
  # Frequent compactions cancel the watches that other bugs need to be old.
  compactions = random.choice((0, 0.03, 0.3))
  run_threads([functools.partial(write, process, etcd, compactions)
               for process, etcd in enumerate(clients)] +
              [functools.partial(watch, etcd.server, length)
               for etcd in clients for length in (20, sys.maxsize)])


if __name__ == '__main__':
  main()
