#!/usr/bin/env python3
"""Compares how fast watches catch up in jaco and in etcd.

Each server gets --keys keys, a history of changes to other keys and one put for
each watched key, and is restarted. etcdctl then creates the watches at the
start of that history, one at a time as after a lost connection. The time ends
when every watch has its event.
"""

import concurrent.futures
import os
import signal
import subprocess
import sys
import tempfile
import time
from typing import List, Tuple

sys.path.insert(0, os.path.join(os.path.dirname(__file__), '../etcd_clients'))

from harness.wait import check  # noqa: E402
from random_requests import encode  # noqa: E402
from servers import Servers, call, parser, program_of  # noqa: E402

PUTS_PER_TXN = 100
BUSY_KEYS = 2000
VALUE_BYTES = 200
VALUE = encode(b'v' * VALUE_BYTES)


def put_all(url: str, keys: List[str]) -> None:
  """Puts `keys` in order."""
  for first in range(0, len(keys), PUTS_PER_TXN):
    call(url, '/v3/kv/txn', {'success': [
        {'request_put': {'key': encode(key.encode()), 'value': VALUE}}
        for key in keys[first:first + PUTS_PER_TXN]]})


def cpu_seconds(pid: int) -> float:
  """Returns the CPU time that a process has used."""
  with open('/proc/%d/stat' % pid, encoding='ascii') as stat:
    fields = stat.read().split()
  return (int(fields[13]) + int(fields[14])) / os.sysconf('SC_CLK_TCK')


def watch_all(url: str, keys: List[str], first: int) -> None:
  """Watches `keys` with one etcdctl, and returns once each has an event."""
  with tempfile.TemporaryFile() as output, subprocess.Popen(
      ['etcdctl', '--endpoints', url, 'watch', '--interactive'],
      stdin=subprocess.PIPE, stdout=output, text=True) as client:
    assert client.stdin is not None
    client.stdin.writelines('watch --rev=%d %s\n' % (first, key)
                            for key in keys)
    client.stdin.flush()
    size = sum(len('PUT\n%s\n\n' % key) + VALUE_BYTES for key in keys)
    while os.fstat(output.fileno()).st_size < size:
      check(client.poll() is None, 'etcdctl has exited')
      time.sleep(0.02)
    client.kill()


def measure(program: str, idle_keys: int, changes: int, watches: int,
            clients: int) -> Tuple[float, float]:
  """Returns the elapsed seconds and the server's CPU seconds."""
  keys = ['quiet/%d' % i for i in range(watches)]
  with Servers(program, 1) as servers:
    server = servers.all[0]
    servers.start_all()
    put_all(server.url, ['idle/%07d' % i for i in range(idle_keys)])
    status = call(server.url, '/v3/maintenance/status', {})
    first = int(status['header']['revision']) + 1
    put_all(server.url, ['busy/%d' % (i % BUSY_KEYS) for i in range(changes)])
    put_all(server.url, keys)
    server.stop(signal.SIGTERM)
    servers.start_all()
    call(server.url, '/v3/kv/range', {'key': VALUE})
    assert server.process is not None
    began, used = time.monotonic(), cpu_seconds(server.process.pid)
    with concurrent.futures.ThreadPoolExecutor(clients) as threads:
      list(threads.map(lambda i: watch_all(server.url, keys[i::clients], first),
                       range(clients)))
    return time.monotonic() - began, cpu_seconds(server.process.pid) - used


def main() -> None:
  """Measures both servers and prints the results."""
  arguments = parser(__doc__)
  arguments.add_argument('reference', help='the etcd program to compare with')
  arguments.add_argument('--keys', type=int, default=1000000)
  arguments.add_argument('--changes', type=int, default=100000)
  arguments.add_argument('--watches', type=int, default=10000)
  arguments.add_argument('--clients', type=int, default=1)
  options = arguments.parse_args()
  results = [measure(program, options.keys, options.changes, options.watches,
                     options.clients)
             for program in (program_of(options), options.reference)]
  for name, jaco, etcd in zip(('elapsed', 'server CPU'), *results):
    print('%-10s  jaco %.2f s  etcd %.2f s  %.1fx' % (
        name, jaco, etcd, etcd / max(jaco, 0.01)))


if __name__ == '__main__':
  main()
