"""The node protocol of jaco-sim for Python. Copy this next to your server."""

import base64
import json
import random
import sys
from typing import Any, Callable, Optional

Body = dict[str, Any]

NOT_FOUND = 20


class Abort(Exception):
  """Stops the node, which the simulator then restarts."""


class DiskError(Abort):
  """A failed disk request."""

  def __init__(self, response: Body) -> None:
    super().__init__(response['text'])
    self.code = response['code']


def send(dest: str, kind: str, **fields: Any) -> None:
  message = {'dest': dest, 'body': {'type': kind, **fields}}
  sys.stdout.write(json.dumps(message) + '\n')


def receive() -> Body:
  sys.stdout.flush()
  line = sys.stdin.readline()
  if not line:
    sys.exit(0)
  return json.loads(line)


def disk(kind: str, **fields: Any) -> Body:
  """Makes a blocking disk request and returns the response."""
  if 'data' in fields:
    fields['data'] = base64.b64encode(fields['data']).decode()
  send('disk', kind, **fields)
  response = receive()['body']
  if response['type'] == 'error':
    raise DiskError(response)
  return response


def read_file(path: str) -> Optional[bytes]:
  """Returns the contents of a file, or None if it does not exist."""
  try:
    return base64.b64decode(disk('read', path=path)['data'])
  except DiskError as error:
    if error.code == NOT_FOUND:
      return None
    raise


class Node:
  """A server from its start to its crash. Keep all state in this object.

  A message of type X goes to the method on_X(src, body).
  """

  def __init__(self, init: Body) -> None:
    self.id: str = init['node_id']
    self.nodes: list[str] = init['node_ids']
    self.options: dict[str, int] = init['options']
    self.random = random.Random(init['seed'])
    self.now_us: int = init['now_us']


def serve(make_node: Callable[[Body], Node], **declaration: Any) -> None:
  """Runs turns forever. `declaration` has the fields of hello_ok."""
  node = None
  while True:
    message = receive()
    body = message['body']
    try:
      if body['type'] == 'hello':
        send('sim', 'hello_ok', **declaration)
      elif body['type'] == 'reset':
        node = None
      elif node is None:
        node = make_node({**body, 'now_us': message['now_us']})
      else:
        node.now_us = message['now_us']
        getattr(node, 'on_' + body['type'])(message['src'], body)
      send('sim', 'done')
    except Abort as error:
      send('sim', 'abort', text=str(error))
