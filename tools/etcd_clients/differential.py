#!/usr/bin/python3
"""Sends the same random requests to etcd and jaco and compares the responses.

Between requests, jaco flushes its keys to disk, restarts or is killed. None of
that may change a response. A seed always gives the same requests.
"""

import contextlib
import difflib
import http.client
import json
import signal
import sys
from typing import Any, Iterator, List

from harness.wait import Failure, check
from random_requests import Json, Requests
from servers import Servers, parser, program_of

# These depend on the server and its restarts. `error` repeats `message`.
_IGNORED = {'cluster_id', 'member_id', 'raft_term', 'error'}
_UNORDERED = {'keys', 'leases'}


def comparable(value: Any, name: str = '') -> Any:
  """Returns a response without what may differ between two etcd servers."""
  if isinstance(value, dict):
    if 'grantedTTL' in value:
      value = {**value, 'TTL': 'depends on the time'}
    return {key: comparable(field, key) for key, field in value.items()
            if key not in _IGNORED}
  if isinstance(value, list):
    items = [comparable(item) for item in value]
    return sorted(items, key=json.dumps) if name in _UNORDERED else items
  return value


def compare(what: str, of_etcd: Any, of_jaco: Any) -> None:
  """Raises Failure with the difference between two responses, if any."""
  if of_etcd == of_jaco:
    return
  left, right = (json.dumps(each, indent=1, sort_keys=True).splitlines()
                 for each in (of_etcd, of_jaco))
  difference = difflib.unified_diff(left, right, 'etcd', 'jaco', lineterm='')
  raise Failure('\n'.join([what, *list(difference)[:30]]))


@contextlib.contextmanager
def post(servers: Servers, path: str,
         body: Json) -> Iterator[http.client.HTTPResponse]:
  """Sends a request to the only server of `servers`."""
  connection = http.client.HTTPConnection(servers.addresses, timeout=60)
  with contextlib.closing(connection):
    connection.request('POST', '/v3/' + path, json.dumps(body))
    yield connection.getresponse()


def read_events(stream: http.client.HTTPResponse, last: int) -> List[Json]:
  """Returns a watch's events up to revision `last`, or its cancellation."""
  events: List[Json] = []
  while not events or int(events[-1]['kv']['mod_revision']) < last:
    result = json.loads(stream.readline())['result']
    if result.get('canceled'):
      return events + [{'compact_revision': result.get('compact_revision')}]
    events += result.get('events', [])
  return events


class Run:
  """One seed's requests against a new etcd and a new jaco."""

  def __init__(self, etcd: Servers, jaco: Servers, seed: int) -> None:
    self._both = (etcd, jaco)
    self._jaco = jaco
    self._requests = Requests(seed)
    self.errors = 0  # Requests that both servers rejected.
    self.events = 0

  def step(self) -> None:
    """Does one random action."""
    actions = [self._request, self._watch, self._flush, self._restart]
    self._requests.random.choices(actions, [1000, 15, 10, 2])[0]()

  def _request(self) -> None:
    self._send(*self._requests.next())

  def _send(self, path: str, body: Json) -> None:
    responses = []
    for servers in self._both:
      with post(servers, path, body) as response:
        responses.append(comparable(json.load(response)))
    compare('%s %s' % (path, json.dumps(body)), *responses)
    if 'header' not in responses[0]:
      self.errors += 1
      return
    self._requests.revision = int(responses[0]['header']['revision'])
    if path == 'kv/compaction':
      self._requests.compacted = body['revision']

  def _watch(self) -> None:
    body = self._requests.watch()
    what = 'watch ' + json.dumps(body)
    with contextlib.ExitStack() as stack:
      streams = [
          stack.enter_context(post(servers, 'watch', {'create_request': body}))
          for servers in self._both]
      created = [comparable(json.loads(each.readline())) for each in streams]
      compare(what, *created)
      if created[0]['result'].get('canceled'):
        return
      # A last event that passes the filters tells when to stop reading.
      self._send('kv/put', {'key': body['key']})
      if 'NOPUT' in body['filters']:
        self._send('kv/deleterange', {'key': body['key']})
      events = [read_events(each, self._requests.revision) for each in streams]
    # Only jaco may keep the values that the compacted revision replaced.
    compacted = str(self._requests.compacted)
    for event in events[1]:
      if event.get('kv', {}).get('mod_revision') == compacted:
        event.pop('prev_kv', None)
    compare(what, *events)
    self.events += len(events[0])

  def _flush(self) -> None:
    with post(self._jaco, 'maintenance/defragment', {}) as response:
      check(response.status == 200, 'defragment: %r' % response.read())

  def _restart(self) -> None:
    self._jaco.all[0].stop(
        self._requests.random.choice([signal.SIGTERM, signal.SIGKILL]))
    self._jaco.start_all()


def run_seed(reference: str, program: str, seed: int, steps: int) -> None:
  """Runs one seed. Raises Failure at the first difference."""
  with Servers(reference, 1) as etcd, Servers(program, 1) as jaco:
    etcd.start_all()
    jaco.start_all()
    run = Run(etcd, jaco, seed)
    for step in range(1, steps + 1):
      try:
        run.step()
      except Failure as failure:
        raise Failure('step %d: %s' % (step, failure)) from None
    print('seed %d: %d steps agree, with %d errors and %d watch events' % (
        seed, steps, run.errors, run.events), flush=True)


def main() -> int:
  """Runs the seeds and returns the exit code."""
  arguments = parser(__doc__)
  arguments.add_argument('reference', help='the etcd program to compare with')
  arguments.add_argument('--seeds', type=int, nargs='+', default=range(1, 11))
  arguments.add_argument('--steps', type=int, default=3000, help='per seed')
  options = arguments.parse_args()
  failed = False
  for seed in options.seeds:
    try:
      run_seed(options.reference, program_of(options), seed, options.steps)
    except Failure as failure:
      print('seed %d: %s' % (seed, failure), flush=True)
      failed = True
  return int(failed)


if __name__ == '__main__':
  sys.exit(main())
