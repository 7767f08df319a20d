#!/usr/bin/python3
"""Restarts and kills servers while etcd's Go client writes and watches.

jaco must fail no write. etcd does not promise that, so its failed writes are
only counted. Neither may lose or repeat a write, or make a watcher exit.
"""

import collections
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
from typing import Iterator, List

from harness.wait import Failure, check, wait
from servers import Server, Servers, parser, program_of

SKIPPED = 77  # exit code if a package is missing
GOPATH = '/usr/share/gocode'
# The client reconnects to a server after about a second.
RECONNECT_SECONDS = 2


def build_writers(directory: str) -> str:
  """Compiles writers.go and returns the path of the program."""
  program = os.path.join(directory, 'writers')
  source = pathlib.Path(__file__).resolve().with_name('writers.go')
  subprocess.run(['go', 'build', '-o', program, str(source)], check=True,
                 env={**os.environ, 'GO111MODULE': 'off', 'GOPATH': GOPATH})
  return program


@contextlib.contextmanager
def writing(program: str, name: str, urls: List[str],
            may_fail: bool) -> Iterator[None]:
  """Writes to `urls` while the body runs, and then checks the results."""
  with subprocess.Popen([program, name + '/'] + urls, stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE,
                        stderr=subprocess.DEVNULL) as process:
    try:
      time.sleep(1)
      yield
      results = json.loads(process.communicate(timeout=60)[0])
    finally:
      process.kill()
  errors = collections.Counter(
      str(error) for error in results['Errors'].values() if error)
  print('%s: %d of %d writes failed, and the slowest took %.2f s' % (
      name, sum(errors.values()), len(results['Errors']), results['Slowest']))
  for error, count in errors.most_common():
    print('  %d: %s' % (count, error))
  versions = {'': [1], 'etcdserver: no leader': [0]}
  for key, error in results['Errors'].items():
    version = results['Stored'].get(key, 0)
    check(version in versions.get(error, [0, 1]),
          '%s was written %d times after "%s"' % (key, version, error or 'OK'))
  check(may_fail or not errors, name + ': writes failed')


def restart(servers: Servers, server: Server, signum: int) -> None:
  """Restarts `server` and waits until clients can use it again."""
  server.stop(signum)
  servers.start(server)
  wait(server.name + ' is healthy', server.is_healthy)
  time.sleep(RECONNECT_SECONDS)


def check_writes(servers: Servers, may_fail: bool) -> None:
  """Writes during a rolling restart and while the leader is killed."""
  program = build_writers(servers.root)
  with writing(program, 'rolling restart', servers.urls, may_fail):
    for server in servers.all:
      restart(servers, server, signal.SIGTERM)
    restart(servers, servers.leader(), signal.SIGTERM)
  # A killed server cannot respond to its own clients, so use the others.
  leader = servers.leader()
  followers = [url for url in servers.urls if url != leader.url]
  with writing(program, 'killed leader', followers, may_fail):
    restart(servers, leader, signal.SIGKILL)


def check_watchers(servers: Servers, count: int) -> None:
  """Restarts servers under `count` authenticated etcdctl watch processes."""
  leader = servers.leader()
  etcdctl = ['etcdctl', '--endpoints', leader.url]
  for command in ('user add root:secret', 'user grant-role root root',
                  'auth enable'):
    subprocess.run(etcdctl + command.split(), check=True, capture_output=True)
  etcdctl += ['--user=root:secret', '--dial-timeout=60s',
              '--command-timeout=60s']
  output = pathlib.Path(servers.root, 'watchers.log')
  watchers: List[subprocess.Popen] = []

  def expect_event(value: str) -> None:
    subprocess.run(etcdctl + ['put', 'watched', value], check=True,
                   capture_output=True)

    def exited() -> int:
      return sum(watcher.poll() is not None for watcher in watchers)

    wait('all watchers print ' + value,
         lambda: output.read_text('utf-8').count(value) + exited() >= count,
         180)
    print('%s: %d of %d watchers exited' % (value, exited(), count))
    check(exited() == 0, 'watchers exited')

  with contextlib.ExitStack() as stack:
    log = stack.enter_context(output.open('ab'))
    for _ in range(count):
      watchers.append(stack.enter_context(subprocess.Popen(
          etcdctl + ['watch', '--rev=1', 'watched'], stdout=log, stderr=log)))
      stack.callback(watchers[-1].kill)
    expect_event('before any restart')
    restart(servers, leader, signal.SIGTERM)
    expect_event('after one restart')
    for server in [leader] + servers.all:
      server.stop()
    servers.start_all()
    expect_event('after killing all servers')


def main() -> int:
  """Runs the checks and returns the exit code."""
  arguments = parser(__doc__)
  arguments.add_argument('--watchers', type=int, default=50,
                         help='the number of etcdctl watch processes')
  options = arguments.parse_args()
  if not (shutil.which('go') and shutil.which('etcdctl') and
          os.path.isdir(GOPATH + '/src/go.etcd.io/etcd/clientv3')):
    print('skipped: needs golang-go, golang-etcd-server-dev and etcd-client')
    return SKIPPED
  program = program_of(options)
  try:
    with Servers(program, 3) as servers:
      servers.start_all()
      check_writes(servers, may_fail=os.path.basename(program) == 'etcd')
    with Servers(program, 3) as servers:
      servers.start_all()
      check_watchers(servers, options.watchers)
  except Failure as failure:
    print('FAILED: %s' % failure)
    return 1
  return 0


if __name__ == '__main__':
  sys.exit(main())
