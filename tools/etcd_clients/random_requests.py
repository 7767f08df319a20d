"""Generates random requests for the JSON gateway of the etcd API.

Keys come from a small set, so that requests collide often. Some requests are
invalid on purpose.
"""

import base64
import random
from typing import Any, Callable, Dict, Iterator, List, Tuple

Json = Dict[str, Any]

_KEY_BYTES = b'\x00/ab\xff'
_LEASES = [1, 2, 3]
_TXN_DEPTH_MAX = 2


def encode(data: bytes) -> str:
  """Returns `data` as the gateway expects bytes."""
  return base64.b64encode(data).decode()


def _requests_in(txn: Json, kind: str) -> Iterator[Json]:
  for operation in txn['success'] + txn['failure']:
    if kind in operation:
      yield operation[kind]
    elif 'request_txn' in operation:
      yield from _requests_in(operation['request_txn'], kind)


def _may_hide_a_duplicate(txn: Json) -> bool:
  """Returns whether etcd might overlook that `txn` puts and deletes a key.

  jaco always rejects that. etcd misses it if the deleted range has no end, and
  sometimes if the deletion is in a nested transaction.
  """
  is_nested = any(_requests_in(txn, 'request_txn'))
  puts = [base64.b64decode(put['key'])
          for put in _requests_in(txn, 'request_put')]
  for delete in _requests_in(txn, 'request_delete_range'):
    begin = base64.b64decode(delete['key'])
    end = base64.b64decode(delete.get('range_end', '')) or begin + b'\x00'
    if any(begin <= key and (end == b'\x00' or is_nested and key < end)
           for key in puts):
      return True
  return False


class Requests:
  """A seeded source of requests. The caller keeps its revisions current."""

  def __init__(self, seed: int) -> None:
    self.random = random.Random(seed)
    self.revision = 1
    self.compacted = 0
    self._key_length_max = self.random.randint(2, 5)

  def next(self) -> Tuple[str, Json]:
    """Returns the path and the body of a request."""
    kinds: List[Tuple[int, str, Callable[[], Json]]] = [
        (35, 'kv/put', self._put),
        (30, 'kv/range', self._range),
        (20, 'kv/txn', self._txn),
        (4, 'kv/deleterange', self._delete),
        (1, 'kv/compaction',
         lambda: {'revision': max(1, self._revision()), 'physical': True}),
        (3, 'lease/grant', lambda: {'ID': self._lease(), 'TTL': 100000}),
        (1, 'lease/revoke', lambda: {'ID': self._lease()}),
        (2, 'lease/timetolive', lambda: {'ID': self._lease(), 'keys': True}),
        (1, 'lease/leases', lambda: {}),
    ]
    _, path, make = self.random.choices(kinds, [kind[0] for kind in kinds])[0]
    return path, make()

  def watch(self) -> Json:
    """Returns a request that watches from the past or the present."""
    return {
        **self._keys(ranges=0.8), **self._flags(0.5, 'prev_kv'),
        'start_revision': min(self._revision(), self.revision + 1),
        'filters': self.random.choice([[], [], ['NOPUT'], ['NODELETE']]),
    }

  def _chance(self, probability: float) -> bool:
    return self.random.random() < probability

  def _flags(self, probability: float, *names: str) -> Json:
    return {name: True for name in names if self._chance(probability)}

  def _key(self) -> bytes:
    length = self.random.randint(1, self._key_length_max)
    return bytes(self.random.choices(_KEY_BYTES, k=length))

  def _keys(self, ranges: float) -> Json:
    key = self._key()
    if not self._chance(ranges):
      return {'key': encode(key)}
    end = self.random.choice([b'\x00', self._key(), key + b'\xff'])
    return {'key': encode(key), 'range_end': encode(end)}

  def _value(self) -> str:
    return encode(self.random.choice([b'', b'x', b'y', b'z' * 300]))

  def _lease(self) -> int:
    return self.random.choice(_LEASES)

  def _revision(self) -> int:
    """Returns a revision, often at an edge of the history."""
    if self._chance(0.7):
      return self.random.randint(self.compacted, self.revision)
    edge = self.random.choice([self.compacted, self.revision])
    return max(0, edge + self.random.randint(-1, 1))

  def _put(self) -> Json:
    request: Json = {'key': encode(self._key()), 'value': self._value(),
                     **self._flags(0.3, 'prev_kv'),
                     **self._flags(0.04, 'ignore_value', 'ignore_lease')}
    if self._chance(0.15):
      request['lease'] = self._lease()
    return request

  def _delete(self) -> Json:
    return {**self._keys(ranges=0.15), **self._flags(0.5, 'prev_kv')}

  def _range(self) -> Json:
    request = {**self._keys(ranges=0.8),
               **self._flags(0.2, 'keys_only', 'count_only', 'serializable')}
    if self._chance(0.6):
      request['limit'] = self.random.choice([-1, 1, 2, 5, 20])
    if self._chance(0.5):
      request['revision'] = self._revision()
    for bound in ('min_mod', 'max_mod', 'min_create', 'max_create'):
      if self._chance(0.05):
        request[bound + '_revision'] = self._revision()
    # Only keys are unique. etcd returns ties of other targets in any order.
    if self._chance(0.2):
      request['sort_order'] = self.random.choice(['ASCEND', 'DESCEND'])
    return request

  def _compare(self) -> Json:
    target, field, value = self.random.choice([
        ('VERSION', 'version', self.random.randint(0, 3)),
        ('CREATE', 'create_revision', self._revision()),
        ('MOD', 'mod_revision', self._revision()),
        ('VALUE', 'value', self._value()),
        ('LEASE', 'lease', self._lease()),
    ])
    result = self.random.choice(['EQUAL', 'NOT_EQUAL', 'GREATER', 'LESS'])
    return {**self._keys(ranges=0.2), 'target': target, field: value,
            'result': result}

  def _operations(self, depth: int) -> List[Json]:
    kinds = [('request_put', self._put)] * 2 + [
        ('request_range', self._range), ('request_delete_range', self._delete)]
    if depth < _TXN_DEPTH_MAX:
      kinds.append(('request_txn', lambda: self._txn(depth + 1)))
    chosen = self.random.choices(kinds, k=self.random.randint(0, 3))
    return [{name: make()} for name, make in chosen]

  def _txn(self, depth: int = 0) -> Json:
    txn = {
        'compare': [self._compare() for _ in range(self.random.randint(0, 2))],
        'success': self._operations(depth),
        'failure': self._operations(depth),
    }
    return self._txn(depth) if _may_hide_a_duplicate(txn) else txn
