"""Key-value clients and watchers that use etcd's JSON gateway."""

import contextlib
import http.client
import json
import re
import time

from cluster import wait
from key_requests import ALL_KEYS, KEYS, Requests, coded, text_of
from worker import Worker

CALL_SECONDS = 3
# A watch reconnects if it receives no message for this long.
SILENCE_SECONDS = 2
# A watch moves to another member after this long on average.
STAY_SECONDS = 5
# These gRPC codes mean that the call had no effect: invalid argument, not found
# and out of range.
_REFUSALS = (3, 5, 11)
# These gRPC codes indicate a bug: unknown, internal and data loss.
_DEFECTS = (2, 13, 15)
_EVERYTHING = {'key': coded('\0'), 'range_end': coded('\0'), 'prev_kv': True}


class Gateway(http.client.HTTPConnection):
  """A connection to a member's etcd client port."""

  def __init__(self, member, seconds):
    super().__init__('127.0.0.1', timeout=seconds)
    self._place = member.place

  def connect(self):
    self.sock = self._place.connect_to_etcd(self.timeout)

  def post(self, path, text):
    self.request('POST', '/v3/' + path, text)
    return self.getresponse()


def _outcome(status, answer, defects):
  if status == 200:
    return 'ok ' + text_of(answer)
  message = answer.get('message', '')
  if answer.get('code') in _DEFECTS:
    defects.add(message)
  verdict = 'refused ' if answer.get('code') in _REFUSALS else 'unknown '
  return verdict + (re.sub('[^A-Za-z0-9]+', '-', message)[:100] or 'error')


class KeyClient(Worker):
  """Puts, deletes, reads and swaps keys, changing member after a failure."""

  def __init__(self, number, members, history, rate, seed):
    super().__init__('k%d' % number, seed, 1 / rate)
    self._number, self._members, self._history = number, members, history
    self.requests = Requests(self.label, self.chance)
    self._connection = None

  def operate(self):
    answer = self.call(*self.requests.draw())
    if answer is not None:
      self.requests.learn(answer)

  def call(self, method, request):
    """Returns the response, or None. `method` is the end of the URL path."""
    members = list(self._members)
    member = members[self._number % len(members)]
    text = text_of(request)
    called = time.monotonic_ns()
    answer, outcome = self._attempt(member, method, text)
    unknown = outcome.startswith('unknown')
    self._history.record(self.label, called,
                         '-' if unknown else time.monotonic_ns(), member.name,
                         '%s %s' % (method, text), outcome)
    if answer is None:
      self.close()
      self._number += 1
      self.rest(0.02)
    elif method == 'put' or (method == 'txn' and answer.get('succeeded')):
      self._history.on_key_write()
    return answer

  def _attempt(self, member, method, text):
    try:
      if self._connection is None:
        self._connection = Gateway(member, CALL_SECONDS)
        self._connection.connect()
    except OSError:
      return None, 'refused not-connected'
    try:
      response = self._connection.post('kv/' + method, text)
      answer = json.loads(response.read())
    except TimeoutError:
      return None, 'unknown no-answer'
    except (OSError, http.client.HTTPException, ValueError):
      return None, 'unknown connection-lost'
    outcome = _outcome(response.status, answer, self._history.defects)
    return answer if response.status == 200 else None, outcome

  def close(self):
    if self._connection is not None:
      self._connection.close()
    self._connection = None


class Watcher(Worker):
  """Watches keys on each member in turn, resuming after the last event."""

  def __init__(self, number, members, history, wanted, seed):
    super().__init__('w%d' % number, seed, 0.02)
    self._members, self._history, self._wanted = members, history, wanted
    self.next = 1  # next revision to receive

  def operate(self):
    member = self.chance.choice(list(self._members))
    until = time.monotonic() + self.chance.expovariate(1 / STAY_SECONDS)
    try:
      with contextlib.closing(Gateway(member, SILENCE_SECONDS)) as connection:
        self._watch(member, connection, until)
    except (OSError, http.client.HTTPException, ValueError):
      pass  # The next call opens a new connection.

  def _watch(self, member, connection, until):
    called = time.monotonic_ns()
    wanted = dict(self._wanted, start_revision=str(self.next))
    response = connection.post('watch', text_of({'create_request': wanted}))
    while time.monotonic() < until and not self.rest(0):
      line = response.readline()
      returned = time.monotonic_ns()
      if not line:
        return
      events = json.loads(line).get('result', {}).get('events')
      if events:
        self._history.record(
            self.label, called, returned, member.name,
            'watch ' + text_of(wanted), 'ok ' + text_of({'events': events}))
        self.next = 1 + max(int(e['kv']['mod_revision']) for e in events)


class KeyLoad:
  """Runs concurrent clients, one watch per member and one extra watch."""

  def __init__(self, cluster, history, clients, rate, seed=0):
    """`rate` is the total operations per second of all clients."""
    self._cluster, self._history, self._rate = cluster, history, rate
    self._clients = [
        KeyClient(number, cluster.members, history, rate / clients, seed)
        for number in range(clients)
    ]
    # The first watch tells the checker what each revision changed.
    wanted = [_EVERYTHING] + [self._range(i)
                              for i in range(len(cluster.members))]
    self._watchers = [
        Watcher(number, cluster.members, history, keys, seed)
        for number, keys in enumerate(wanted)
    ]
    for worker in self._clients + self._watchers:
      worker.start()

  @staticmethod
  def _range(number):
    """Returns a watch of all keys or one, with or without previous values."""
    keys = ALL_KEYS if number % 3 else {'key': coded(KEYS[number % len(KEYS)])}
    return dict(keys, prev_kv=number % 2 == 1)

  def end(self):
    """Stops the load. All members must be running and healthy.

    Checks that every member returns all keys and that every watch receives a
    final change to each of its keys.
    """
    for client in self._clients:
      client.end()
    number = len(self._clients)
    for member in self._cluster.members:
      reader = KeyClient(number, [member], self._history, 1, 0)
      number += 1
      wait('%s puts all keys' % member.name, lambda r=reader: self._put(r))
      wait('%s reads all keys' % member.name,
           lambda r=reader: r.call('range', ALL_KEYS))
      reader.close()
    self._finish_watches(reader)

  def _put(self, writer):
    """Puts all keys. Returns the revision, or None on failure.

    The put can fail because an alarm may be raised late, after the disk has
    free space again.
    """
    answer = writer.call('txn', writer.requests.put_together(KEYS))
    if answer is None:
      self._cluster.clear_alarms()
      return None
    return int(answer['header']['revision'])

  def _finish_watches(self, writer):
    last = None

    def put():
      nonlocal last
      last = self._put(writer)
      return last
    wait('a last put of all keys', put)
    for watcher in self._watchers:
      wait('%s sees revision %d' % (watcher.label, last),
           lambda w=watcher: w.next > last or w.error)
      watcher.end()
    writer.close()
