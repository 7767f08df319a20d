"""A registry and a cluster of three simulated machines."""

import argparse
import contextlib
import json
import os
import secrets
import shutil
import ssl
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any, Iterator

import machines
from harness.commands import run
from harness.wait import Failure, expect
from machines import REGISTRY, Node

REPOSITORY = Path(__file__).resolve().parents[2]


def get(url: str) -> str:
  with urllib.request.urlopen(f'http://{url}', timeout=20) as response:
    return str(response.read().decode().strip())


class Lab:
  """Calls the cluster through its first server, as an operator."""

  def __init__(self, work: Path, programs: Path) -> None:
    self.work = work
    self.programs = programs
    self.nodes = [Node(number, work, programs) for number in (1, 2, 3)]
    self.server = f'https://{self.nodes[0].address}:7000'
    self.ca = self.nodes[0].home / 'data/node/ca.crt'
    self.token = ''

  def jaco(self, *arguments: str | Path, stdin: str = '') -> str:
    return run('env', f'JACO_SOCKET={self.nodes[0].socket}',
               self.programs / 'jaco', *arguments, stdin=stdin)

  def api(self, path: str, body: object = None) -> Any:
    request = urllib.request.Request(
        self.server + path, json.dumps(body).encode() if body else None,
        {'X-Nomad-Token': self.token})
    context = ssl.create_default_context(cafile=self.ca)
    with urllib.request.urlopen(request, context=context, timeout=20) as reply:
      return json.loads(reply.read() or 'null')

  def node_of(self, service: str) -> Node:
    for instance in self.api(f'/v1/service/{service}?passing=true'):
      return next(n for n in self.nodes if n.address == instance['Address'])
    raise Failure(f'{service} has no healthy instance')

  def issue_token(self, *options: str) -> str:
    issued = self.jaco('token', 'issue', '--output', 'json', *options)
    return str(json.loads(issued)['token'])

  def start(self) -> None:
    (self.work / 'key').touch(0o600)
    (self.work / 'key').write_text(secrets.token_hex(32))
    for node in self.nodes:
      node.boot()
    expect('three nodes are ready',
           lambda: self.jaco('node', 'status').count('ready'), 3)
    self.token = self.issue_token('--name', 'operator')
    machines.start_registry(self.work)
    expect('the registry is up', lambda: get(f'{REGISTRY}/v2/'), '{}')

  def purge(self, *jobs: str) -> None:
    for job in jobs:
      self.jaco('job', 'stop', '--purge', job)
    expect('no rules, bridges or namespaces remain',
           lambda: ''.join(node.network_remains() for node in self.nodes), '')


def option_parser(description: str) -> argparse.ArgumentParser:
  parser = argparse.ArgumentParser(description=description)
  parser.add_argument('--programs', type=Path,
                      default=REPOSITORY / 'bazel-bin/jaco/cmd',
                      help='the directory that has jacod and jaco')
  return parser


@contextlib.contextmanager
def open_lab(programs: Path) -> Iterator[Lab]:
  """Exits after a failure, and then keeps the logs."""
  machines.enter_private_network()
  os.umask(0o022)
  work = Path(tempfile.mkdtemp(prefix='jaco-lab-'))
  work.chmod(0o711)
  lab = Lab(work, programs.resolve())
  try:
    lab.start()
    yield lab
  except (Failure, OSError) as error:
    print(f'FAILED: {error}\nThe logs are in {work}.', flush=True)
    with contextlib.suppress(Failure, OSError):
      for allocation in lab.api('/v1/allocations'):
        print(lab.jaco('alloc', 'status', allocation['ID']))
      # The cgroups of running tasks would outlast the namespaces.
      for job in lab.api('/v1/jobs'):
        lab.jaco('job', 'stop', job['ID'])
    sys.exit(1)
  for node in lab.nodes:
    node.power_off()
  shutil.rmtree(work)
