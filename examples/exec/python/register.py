#!/usr/bin/env python3
"""A replicated register without a leader (the ABD algorithm).

An operation first queries a majority for the newest value. It then stores a
value on a majority: a write stores its own, and a read the one that it found.
"""

import json
import sys
import zlib
from typing import Any

from jaco_node import NOT_FOUND, Abort, Body, Node, disk, read_file, send, serve

# A counter, a number that breaks ties between writers, and the value.
Version = list[Any]
EMPTY: Version = [0, 0, None]


class Operation:
  """A client's request at the node that coordinates it."""

  def __init__(self, client: str, request: Body) -> None:
    self.client = client
    self.request = request
    self.version = EMPTY
    self.voters: set[str] = set()


class Register(Node):

  def __init__(self, init: Body) -> None:
    super().__init__(init)
    self.rounds: dict[int, Operation] = {}
    self.version = self.load()
    print('recovered', self.version, file=sys.stderr)

  def load(self) -> Version:
    # The last process may have died before its rename became durable.
    disk('fsync_dir')
    contents = read_file('register')
    if contents is None:
      return EMPTY
    checksum, _, data = contents.partition(b' ')
    if checksum != b'%d' % zlib.crc32(data):
      raise Abort('the register file is corrupt')
    return json.loads(data)

  def save(self) -> None:
    data = json.dumps(self.version).encode()
    disk('truncate', path='new', size=0)
    disk('write', path='new', data=b'%d %s' % (zlib.crc32(data), data),
         fsync=not self.options['skip_fsync'])
    disk('rename', path='new', to='register')
    disk('fsync_dir')

  # The replica.

  def on_query(self, src: str, body: Body) -> None:
    send(src, 'query_ok', round=body['round'], version=self.version)

  def on_store(self, src: str, body: Body) -> None:
    if body['version'] > self.version:
      self.version = body['version']
      self.save()
    send(src, 'store_ok', round=body['round'])

  # The coordinator. If messages are lost, the client times out and retries.

  def on_read(self, src: str, body: Body) -> None:
    self.start_round(Operation(src, body), 'query')

  on_write = on_read

  def start_round(self, operation: Operation, kind: str, **fields: Any) -> None:
    # A counter would repeat after a restart and match delayed responses.
    number = self.random.getrandbits(48)
    self.rounds[number] = operation
    operation.voters.clear()
    for node in self.nodes:
      send(node, kind, round=number, **fields)

  def completes_round(self, src: str, body: Body) -> bool:
    operation = self.rounds.get(body['round'])
    if operation is None:
      return False
    operation.version = max(operation.version, body.get('version', EMPTY))
    operation.voters.add(src)
    return 2 * len(operation.voters) > len(self.nodes)

  def on_query_ok(self, src: str, body: Body) -> None:
    if not self.completes_round(src, body):
      return
    operation = self.rounds.pop(body['round'])
    if operation.request['type'] == 'write':
      counter = operation.version[0] + 1
      operation.version = [counter, body['round'], operation.request['value']]
    elif self.options['skip_write_back']:
      self.respond(operation)
      return
    self.start_round(operation, 'store', version=operation.version)

  def on_store_ok(self, src: str, body: Body) -> None:
    if self.completes_round(src, body):
      self.respond(self.rounds.pop(body['round']))

  def respond(self, operation: Operation) -> None:
    client, msg_id = operation.client, operation.request['msg_id']
    if operation.request['type'] == 'write':
      send(client, 'write_ok', in_reply_to=msg_id)
    elif operation.version == EMPTY:
      send(client, 'error', in_reply_to=msg_id, code=NOT_FOUND)
    else:
      send(client, 'read_ok', in_reply_to=msg_id, value=operation.version[2])


if __name__ == '__main__':
  # Each option enables a mistake, as in --set skip_write_back=1.
  serve(Register, workloads=['register'], features=['reset', 'corruption'],
        options={'skip_write_back': {}, 'skip_fsync': {}})
