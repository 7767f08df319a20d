#!/usr/bin/env python3
"""Runs examples/jobs/shop.nomad on three simulated machines.

The data must survive an update, a crash of the agents and reboots. Needs root,
Traefik, the packages for containers and bridge networks, and the packages
postgresql, busybox-static and docker-registry.
"""

import argparse
import json
import os
import secrets
import shutil
import ssl
import sys
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import machines
from machines import REGISTRY, Failure, Machine, expect, run
from shop_images import push_images

REPOSITORY = Path(__file__).resolve().parents[2]


def get(url: str) -> str:
  with urllib.request.urlopen(f'http://{url}', timeout=20) as response:
    return str(response.read().decode().strip())


def expect_replicas(what: str, proxy: str, release: int) -> None:
  expect(what, lambda: {get(f'{proxy}/cgi-bin/replica') for _ in range(4)},
         {f'release {release}, replica {index}' for index in (0, 1)})


class Shop:
  """The cluster, and the orders that its database must have."""

  def __init__(self, work: Path, programs: Path) -> None:
    self.work = work
    self.programs = programs
    self.nodes = [Machine(number, work, programs) for number in (1, 2, 3)]
    self.server = f'https://{self.nodes[0].address}:7000'
    self.ca = self.nodes[0].home / 'data/node/ca.crt'
    self.password = secrets.token_hex(16)
    self.token = ''
    self.orders: list[str] = []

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

  def node_of(self, service: str) -> Machine:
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
    self.api('/v1/acl/policy/catalog', {
        'Name': 'catalog', 'Rules': 'namespace "default" { policy = "read" }'})
    self.token = self.issue_token('--name', 'proxy', '--policy', 'catalog')
    self.jaco('var', 'put', 'nomad/jobs/shop', 'password=@-',
              stdin=self.password)
    self.jaco('var', 'put', 'nomad/jobs/shop/proxy', 'token=@-',
              f'ca=@{self.ca}', stdin=self.token)

  def deploy(self, release: int) -> None:
    self.jaco('job', 'run', REPOSITORY / 'examples/jobs/shop.nomad',
              '--var', f'registry={REGISTRY}', '--var', f'release={release}')

  def check_data(self, event: str, release: int) -> None:
    """Adds an order through the proxy, and expects all earlier ones too."""
    self.orders.append(f'order-{len(self.orders)}')
    page = f'/cgi-bin/orders?{self.orders[-1]}'
    expect(f'all orders are there after {event}',
           lambda: get(self.node_of('proxy').address + page).split(),
           self.orders)
    expect_replicas('both replicas serve', self.node_of('proxy').address,
                    release)

  def check_nomad_provider(self, traefik: Path) -> None:
    """The job's own Traefik reads Consul's routes, and this one Nomad's."""
    endpoint = '--providers.nomad.endpoint'
    proxy = machines.start(
        self.work / 'traefik.log', traefik, '--global.checknewversion=false',
        '--entrypoints.web.address=127.0.0.1:80', '--providers.nomad.watch',
        '--providers.nomad.exposedbydefault=false',
        f'{endpoint}.address={self.server}', f'{endpoint}.tls.ca={self.ca}',
        f'{endpoint}.token={self.token}')
    expect_replicas("Traefik's Nomad provider works too", '127.0.0.1', 1)
    proxy.kill()
    proxy.wait()

  def check_update(self) -> None:
    proxy = self.node_of('proxy').address
    with ThreadPoolExecutor() as pool:
      update = pool.submit(self.deploy, 2)
      while not update.done():
        get(proxy)  # Raises an exception if the request is lost.
        time.sleep(0.1)
      update.result()
    self.check_data('an update', 2)

  def start_times(self) -> dict[tuple[str, str], str]:
    return {(allocation['ID'], name): task['StartedAt']
            for allocation in self.api('/v1/job/shop/allocations')
            if allocation['ClientStatus'] == 'running'
            for name, task in allocation['TaskStates'].items()}

  def check_agent_crash(self) -> None:
    before = self.start_times()
    proxy = self.node_of('proxy').address
    for node in self.nodes:
      node.kill_agent()
    expect_replicas('ports work without agents', proxy, 2)
    for node in self.nodes:
      node.start_agent()
    self.check_data('a restart of the agents', 2)
    time.sleep(8)  # A template restarts its task within 5 s of a change.
    expect('no task was restarted', self.start_times, before)

  def check_reboot(self, what: str, nodes: list[Machine]) -> None:
    for node in nodes:
      node.power_off()
    for node in nodes:
      node.boot()
    self.check_data(f'a reboot of {what}', 2)

  def files_with_password(self) -> list[Path]:
    """Sees only the disk, because each machine's mounts are private."""
    return [path for node in self.nodes for path in node.home.rglob('*')
            if not path.is_symlink() and path.is_file()
            and self.password.encode() in path.read_bytes()]

  def check_purge(self) -> None:
    self.jaco('job', 'stop', '--purge', 'shop')
    expect('no rules, bridges or namespaces remain',
           lambda: ''.join(node.network_remains() for node in self.nodes), '')


def check(shop: Shop, traefik: Path) -> None:
  machines.start_registry(shop.work)
  expect('the registry is up', lambda: get(f'{REGISTRY}/v2/'), '{}')
  push_images(shop.work / 'images', REGISTRY, traefik)
  shop.start()
  shop.deploy(1)
  shop.check_data('the first deployment', 1)
  shop.check_nomad_provider(traefik)
  shop.check_update()
  shop.check_agent_crash()
  shop.check_reboot("the database's node", [shop.node_of('db')])
  shop.check_reboot('all nodes', shop.nodes)
  expect('the password is not on disk', shop.files_with_password, [])
  shop.check_purge()
  shop.deploy(2)
  shop.check_data('purging the job and running it again', 2)
  shop.check_purge()


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('--programs', type=Path,
                      default=REPOSITORY / 'bazel-bin/jaco/cmd',
                      help='the directory that has jacod and jaco')
  parser.add_argument('--traefik', type=Path, required=True,
                      help='the program, as printed by fetch-traefik')
  options = parser.parse_args()
  machines.enter_private_network()
  os.umask(0o022)
  work = Path(tempfile.mkdtemp(prefix='jaco-shop-'))
  work.chmod(0o711)
  shop = Shop(work, options.programs.resolve())
  try:
    check(shop, options.traefik.resolve())
  except (Failure, OSError) as error:
    print(f'FAILED: {error}\nThe logs are in {work}.', flush=True)
    sys.exit(shop.jaco('job', 'status', 'shop'))
  for node in shop.nodes:
    node.power_off()
  shutil.rmtree(work)


if __name__ == '__main__':
  main()
