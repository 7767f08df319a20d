"""Runs a loopback cluster of jaco-etcd or, for comparison, of etcd."""

import argparse
import json
import os
import shutil
import signal
import sys
import tempfile
import urllib.request
from typing import Any, List, Optional

from harness.etcd import Member
from harness.wait import wait

_ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..')
_JACO_ETCD = os.path.join(_ROOT, 'bazel-bin', 'jaco', 'cmd', 'jaco-etcd')
CALL_SECONDS_MAX = 5


def call(url: str, path: str, request: Optional[object] = None) -> Any:
  """Sends an HTTP request and returns the parsed JSON response."""
  data = None if request is None else json.dumps(request).encode()
  with urllib.request.urlopen(url + path, data, CALL_SECONDS_MAX) as answer:
    return json.load(answer)


class Server(Member):
  """A member that is observed through the JSON gateway."""

  def is_healthy(self) -> bool:
    """Returns whether the server responds and has a leader."""
    try:
      return str(call(self.url, '/health')['health']) == 'true'
    except OSError:
      return False

  def leads(self) -> bool:
    """Returns whether the server reports that it is the leader."""
    try:
      status = call(self.url, '/v3/maintenance/status', {})
    except OSError:
      return False
    return bool(status.get('leader') == status['header']['member_id'])

  def stop(self, signum: int = signal.SIGKILL) -> int:
    return super().stop(signum) if self.process else 0


class Servers:
  """A cluster of `count` servers with its own directory."""

  def __init__(self, program: str, count: int) -> None:
    self.root = tempfile.mkdtemp(prefix='etcd-clients-', dir='/tmp')
    self.all = [Server(program, f's{i + 1}', self.root) for i in range(count)]

  def __enter__(self) -> 'Servers':
    return self

  def __exit__(self, kind: object, error: object, trace: object) -> None:
    for server in self.all:
      server.stop()
    if error is None:
      shutil.rmtree(self.root)
    else:
      print('the logs are in ' + self.root, file=sys.stderr)

  @property
  def urls(self) -> List[str]:
    """Returns the client URLs."""
    return [server.url for server in self.all]

  @property
  def addresses(self) -> str:
    """Returns the client addresses as host:port,host:port."""
    return ','.join('127.0.0.1:%d' % each.client_port for each in self.all)

  def start(self, server: Server) -> None:
    """Starts or restarts one server."""
    server.start('--initial-cluster=' + ','.join(
        '%s=%s' % (each.name, each.peer_url) for each in self.all))

  def start_all(self) -> float:
    """Starts all servers. Returns the seconds until all respond."""
    for server in self.all:
      self.start(server)
    return wait('all servers answer',
                lambda: all(server.is_healthy() for server in self.all))

  def leader(self) -> Server:
    """Waits for a leader and returns it."""
    found: List[Server] = []

    def look() -> bool:
      found[:] = [server for server in self.all if server.leads()]
      return len(found) == 1

    wait('one leads', look)
    return found[0]


def parser(description: Optional[str]) -> argparse.ArgumentParser:
  """Returns a parser for the arguments that all scripts here share."""
  arguments = argparse.ArgumentParser(
      description=(description or '').splitlines()[0])
  arguments.add_argument(
      '--etcd', metavar='PROGRAM', default=_JACO_ETCD,
      help='run this etcd or jaco-etcd (with jacod in the same directory)')
  return arguments


def program_of(options: argparse.Namespace) -> str:
  """Returns the path of the server program. Exits if it is missing."""
  path = os.path.abspath(options.etcd)
  if not os.access(path, os.X_OK):
    sys.exit('%s is missing: bazel build //jaco/cmd:jacod '
             '//jaco/cmd:jaco-etcd, or --etcd PROGRAM' % path)
  return path
