"""A single in-memory server for tests of --exec.

Its argument is Python code that runs before it serves each request.
"""

import sys
from typing import Any

from jaco_node import Body, Node, disk, read_file, send, serve


class ScriptedNode(Node):

  def __init__(self, init: Body) -> None:
    super().__init__(init)
    self.data: dict[Any, Any] = {'a': [], 'b': []}

  def on_read(self, src: str, body: Body) -> None:
    exec(sys.argv[1])
    kind, key = body['type'], body.get('key')
    result: Body = {'kind': kind + '_ok'}
    if kind == 'send':
      result['offset'] = 2 * len(self.data[key])
      self.data[key].append([result['offset'], body['msg']])
    elif kind == 'poll':
      result['msgs'] = {key: self.data[key][(offset + 1) // 2:][:3]
                        for key, offset in body['offsets'].items()}
    elif kind == 'read':
      result['value'] = self.data.get(key)
    elif kind == 'write' or self.data.get(key) == body['from']:
      self.data[key] = body.get('to', body.get('value'))
    else:
      result = {'kind': 'error', 'code': 22 if key in self.data else 20}
    send(src, in_reply_to=body['msg_id'], **result)

  on_write = on_cas = on_send = on_poll = on_read

  def use_services(self) -> None:
    """Starts a chain of turns that ends with an exit if all services work."""
    large = bytes(range(256)) * 1000
    disk('write', path='a', offset=1, data=large)
    disk('append', path='a', data=b'xyz')
    assert read_file('a') == b'\0' + large + b'xyz'
    disk('truncate', path='a', size=3)
    disk('rename', path='a', to='b')
    assert disk('read', path='b', offset=2, size=9)['data'] == 'AQ=='
    assert disk('list')['names'] == ['b'] and read_file('a') is None
    for name, after_us in ('cancelled', 1), ('moved', 2), ('moved', 50):
      send('sim', 'set_timer', name=name, after_us=after_us)
    send('sim', 'cancel_timer', name='cancelled')
    self.data['due'] = self.now_us + 50

  def on_timer(self, src: str, body: Body) -> None:
    assert (body['name'], self.now_us) == ('moved', self.data['due'])
    send('disk', 'fsync', path='b', msg_id=7, **{'async': True})

  def on_fsync_ok(self, src: str, body: Body) -> None:
    assert body['in_reply_to'] == 7 and self.now_us > self.data['due']
    disk('remove', path='b')
    assert read_file('b') is None
    sys.exit('all services work')


serve(ScriptedNode, workloads=['kv', 'log'], features=['reset'],
      options={'needed': {}, 'needless': {'max': 9}})
