#!/usr/bin/env python3
"""Runs examples/jobs/shop.nomad on three simulated machines.

The data must survive an update, a crash of the agents and reboots. Needs root,
Traefik, the packages for containers and bridge networks, and the packages
postgresql, busybox-static and docker-registry.
"""

import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import commands
from harness.wait import expect
from lab import REPOSITORY, Lab, get, open_lab, option_parser
from machines import REGISTRY, Node
from shop_images import push_images


def expect_replicas(what: str, proxy: str, release: int) -> None:
  expect(what, lambda: {get(f'{proxy}/cgi-bin/replica') for _ in range(4)},
         {f'release {release}, replica {index}' for index in (0, 1)})


class Shop:
  """The job, and the orders that its database must have."""

  def __init__(self, lab: Lab) -> None:
    self.lab = lab
    self.password = secrets.token_hex(16)
    self.token = ''
    self.orders: list[str] = []

  def store_secrets(self) -> None:
    self.lab.api('/v1/acl/policy/catalog', {
        'Name': 'catalog', 'Rules': 'namespace "default" { policy = "read" }'})
    self.token = self.lab.issue_token('--name', 'proxy', '--policy', 'catalog')
    self.lab.jaco('var', 'put', 'nomad/jobs/shop', 'password=@-',
                  stdin=self.password)
    self.lab.jaco('var', 'put', 'nomad/jobs/shop/proxy', 'token=@-',
                  f'ca=@{self.lab.ca}', stdin=self.token)

  def deploy(self, release: int) -> None:
    self.lab.jaco('job', 'run', REPOSITORY / 'examples/jobs/shop.nomad',
                  '--var', f'registry={REGISTRY}',
                  '--var', f'release={release}')

  def check_data(self, event: str, release: int) -> None:
    """Adds an order through the proxy, and expects all earlier ones too."""
    self.orders.append(f'order-{len(self.orders)}')
    page = f'/cgi-bin/orders?{self.orders[-1]}'
    expect(f'all orders are there after {event}',
           lambda: get(self.lab.node_of('proxy').address + page).split(),
           self.orders)
    expect_replicas('both replicas serve', self.lab.node_of('proxy').address,
                    release)

  def check_nomad_provider(self, traefik: Path) -> None:
    """The job's own Traefik reads Consul's routes, and this one Nomad's."""
    endpoint = '--providers.nomad.endpoint'
    proxy = commands.start(
        self.lab.work / 'traefik.log', traefik,
        '--global.checknewversion=false',
        '--entrypoints.web.address=127.0.0.1:80', '--providers.nomad.watch',
        '--providers.nomad.exposedbydefault=false',
        f'{endpoint}.address={self.lab.server}',
        f'{endpoint}.tls.ca={self.lab.ca}',
        f'{endpoint}.token={self.token}')
    expect_replicas("Traefik's Nomad provider works too", '127.0.0.1', 1)
    proxy.kill()
    proxy.wait()

  def check_update(self) -> None:
    proxy = self.lab.node_of('proxy').address
    with ThreadPoolExecutor() as pool:
      update = pool.submit(self.deploy, 2)
      while not update.done():
        get(proxy)  # Raises an exception if the request is lost.
        time.sleep(0.1)
      update.result()
    self.check_data('an update', 2)

  def start_times(self) -> dict[tuple[str, str], str]:
    return {(allocation['ID'], name): task['StartedAt']
            for allocation in self.lab.api('/v1/job/shop/allocations')
            if allocation['ClientStatus'] == 'running'
            for name, task in allocation['TaskStates'].items()}

  def check_agent_crash(self) -> None:
    before = self.start_times()
    proxy = self.lab.node_of('proxy').address
    for node in self.lab.nodes:
      node.kill_agent()
    expect_replicas('ports work without agents', proxy, 2)
    for node in self.lab.nodes:
      node.start_agent()
    self.check_data('a restart of the agents', 2)
    time.sleep(8)  # A template restarts its task within 5 s of a change.
    expect('no task was restarted', self.start_times, before)

  def check_reboot(self, what: str, nodes: list[Node]) -> None:
    for node in nodes:
      node.power_off()
    for node in nodes:
      node.boot()
    self.check_data(f'a reboot of {what}', 2)

  def files_with_password(self) -> list[Path]:
    """Sees only the disk, because each machine's mounts are private."""
    return [path for node in self.lab.nodes for path in node.home.rglob('*')
            if not path.is_symlink() and path.is_file()
            and self.password.encode() in path.read_bytes()]


def check(lab: Lab, traefik: Path) -> None:
  push_images(lab.work / 'images', REGISTRY, traefik)
  shop = Shop(lab)
  shop.store_secrets()
  shop.deploy(1)
  shop.check_data('the first deployment', 1)
  shop.check_nomad_provider(traefik)
  shop.check_update()
  shop.check_agent_crash()
  shop.check_reboot("the database's node", [lab.node_of('db')])
  shop.check_reboot('all nodes', lab.nodes)
  expect('the password is not on disk', shop.files_with_password, [])
  lab.purge('shop')
  shop.deploy(2)
  shop.check_data('purging the job and running it again', 2)
  lab.purge('shop')


def main() -> None:
  parser = option_parser(__doc__)
  parser.add_argument('--traefik', type=Path, required=True,
                      help='the program, as printed by tools/fetch-program')
  options = parser.parse_args()
  with open_lab(options.programs) as lab:
    check(lab, options.traefik.resolve())


if __name__ == '__main__':
  main()
