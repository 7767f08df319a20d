#!/usr/bin/env python3
"""Follows docs/manual/compose/start.md on three hosts, and then injects faults.

Needs root, and the groups `test` and `containers` of tools/install-deps.
"""

import json
import subprocess
import time
from pathlib import Path
from typing import Any, Callable

from data.cluster import call
from harness.wait import Failure, expect
from lab import option_parser
from stack import internet
from stack.hosts import UNITS, Container, Host, open_hosts
from stack.load import Request, SiteConnection, fetch, load, port_connection
from stack.tutorial import Tutorial

FAILOVER_SECONDS_MAX = 5
# A request that is sent to a dead node waits at least this long for a retry.
RETRY_SECONDS = 1


def require(what: str, seen: object, wanted: object) -> None:
  """Compares once, whereas `expect` waits."""
  if seen != wanted:
    raise Failure(f'{what}: wanted {wanted!r}, got {seen!r}')
  print(f'ok: {what}', flush=True)


def require_no_loss(event: str, requests: list[Request]) -> None:
  require(f'{event} loses none of {len(requests)} requests',
          [request for request in requests if request.failed][:10], [])


class Stack:
  """The shop, and the orders that its database must have."""

  def __init__(self, work: Path, hosts: list[Host]) -> None:
    self.work = work
    self.hosts = hosts
    self.shell = hosts[0].shell
    self.tutorial = Tutorial(hosts)
    self.footprints: list[set[str]] = []
    self.orders = ['tea']

  def containers(self, service: str, of: str = 'shop') -> list[Container]:
    return [one for host in self.hosts for one in host.containers(of, service)]

  def allocations(self, *services: str) -> list[Any]:
    status = json.loads(self.shell('jaco job status -o json shop'))
    return [one for one in status['Allocations']
            if one['TaskGroup'] in services]

  def times(self, event: str, *services: str) -> list[str]:
    return sorted(task[event] for one in self.allocations(*services)
                  for task in one['TaskStates'].values() if task[event])

  def check_order(self, event: str, hosts: list[Host] | None = None) -> None:
    """Sends an order through all services, and expects the earlier ones too."""
    sites = [SiteConnection(host) for host in hosts or self.hosts]
    self.orders.append(self.orders[-1] + 'a')
    expect(f'an order is accepted {event}',
           lambda: fetch(sites[0], '/cgi-bin/orders', self.orders[-1]),
           'queued')
    expect('every node lists all orders',
           lambda: {fetch(site, '/cgi-bin/orders') for site in sites},
           {','.join(self.orders)})

  def deploy(self) -> None:
    internet.push_images(self.work / 'images')
    self.tutorial.follow('Create the cluster')
    self.footprints = [host.footprint() for host in self.hosts]
    self.tutorial.follow('Deploy the stack')
    self.tutorial.follow('Use it')

  def check_start_order(self) -> None:
    migrations = self.times('FinishedAt', 'migrate')
    require('the migration ran once', len(migrations), 1)
    times = [*self.times('StartedAt', 'db'),
             *self.times('StartedAt', 'migrate'), *migrations,
             *self.times('StartedAt', 'worker')]
    require('services start in order', times, sorted(times))
    require('a second apply changes nothing', self.shell('jaco apply'),
            'No changes')

  def check_names(self) -> None:
    require('db:5432 and redis:6379 work from every node',
            {one.host.name for one in self.containers('worker')
             if one.reaches('db', 5432) and one.reaches('redis', 6379)},
            {host.name for host in self.hosts})

  def check_ingress(self) -> None:
    for kind in (SiteConnection, port_connection):
      expect('every node serves the shop',
             lambda: {fetch(kind(host)) for host in self.hosts},
             {'The shop is open.'})
    require('HTTP leads to HTTPS',
            self.shell("curl -o /dev/null -w '%{redirect_url}' "
                       f'http://{internet.DOMAIN}/a'),
            f'https://{internet.DOMAIN}/a')

  def check_update(self) -> None:
    others = ('db', 'redis', 'migrate', 'worker')
    before = self.times('StartedAt', *others)
    with load(self.hosts) as requests:
      self.tutorial.follow('Update it')
    require_no_loss('a rolling update', requests)
    require('clients saw both revisions',
            len({request.page for request in requests}), 2)
    require('no other service was restarted', self.times('StartedAt', *others),
            before)

  def check_retry(self) -> None:
    """Applies a migration that fails only the first time."""
    before = self.times('StartedAt', 'db', 'redis', 'worker', 'web')
    self.shell('cat >>schema.sql', 'CREATE SEQUENCE IF NOT EXISTS runs;\n'
               "SELECT 1 / (nextval('runs') - 1);\n")
    apply = 'jaco apply --wait {} >&2 && echo ok || echo failed'
    require('a failed migration is retried, and repeated on request',
            [self.shell(apply.format(flags))
             for flags in ('', '', '--recreate migrate')],
            ['failed', 'ok', 'ok'])
    require('a further apply changes nothing', self.shell('jaco apply'),
            'No changes')
    require('each revision ran it once', len(self.allocations('migrate')), 4)
    require('no other service was restarted',
            self.times('StartedAt', 'db', 'redis', 'worker', 'web'), before)

  def check_isolation(self) -> None:
    project = Path(__file__).with_name('stack') / 'neighbor.yaml'
    self.shell('mkdir ../neighbor; cd ../neighbor; cat >compose.yaml\n'
               'jaco apply --wait', project.read_text())
    neighbors = self.containers('db', of='neighbor')
    worker = self.containers('worker')[0]
    database = worker.resolve('db').pop()
    require('the shop reaches its database by address',
            worker.reaches(database, 5432), True)
    expect("the neighbor's db is its own", lambda: neighbors[0].resolve('db'),
           {one.address() for one in neighbors})
    require('the neighbor reaches itself from every node',
            {one.host for one in neighbors
             if one.reaches(neighbors[0].address(), 5432)}, set(self.hosts))

    def intruders() -> list[str]:
      return [one.address() for one in neighbors + self.containers('web')
              if one.reaches(database, 5432)]

    require('other deployments and networks cannot reach it', intruders(), [])
    tables = [host.nftables() for host in self.hosts]
    for host in self.hosts:
      host.shell('nft flush ruleset')
    expect('flushed rules are repaired',
           lambda: [host.nftables() for host in self.hosts], tables)
    require('the database is still isolated', intruders(), [])
    self.shell('jaco delete --wait neighbor')
    self.check_order('after the repair')

  def check_without_servers(self) -> None:
    services = ('db', 'redis', 'migrate', 'worker', 'web')
    before = self.times('StartedAt', *services)
    with load(self.hosts) as requests:
      for unit in UNITS:
        for host in self.hosts:
          host.kill(unit)
        time.sleep(15)  # Cached names expire.
        self.check_names()
        self.check_order(f'without any {unit}')
      for host in self.hosts:
        host.start(*UNITS)
      time.sleep(20)
    require_no_loss('an outage of all servers and agents', requests)
    expect('no task was restarted', lambda: self.times('StartedAt', *services),
           before)

  def check_node_loss(self) -> None:
    self.tutorial.follow('If a host fails')
    stateful = {one['NodeName'] for one in self.allocations('db', 'redis')}
    victim = next(one.host for one in self.containers('web')
                  if one.host.name not in stateful)
    others = [host for host in self.hosts if host is not victim]
    with load(others) as requests:
      killed = time.monotonic()
      victim.power_off()
      time.sleep(FAILOVER_SECONDS_MAX * 3)
    expect('its replicas are replaced',
           lambda: [len(self.containers(name)) for name in ('web', 'worker')],
           [3, 3])
    self.check_order(f'without {victim.name}', others)
    victim.boot()
    self.check_order('after its return')
    affected = [request.start - killed for request in requests
                if request.failed or request.seconds >= RETRY_SECONDS]
    require('the clients noticed the dead node', bool(affected), True)
    require(f'the ingress stopped sending to it after {max(affected):.1f} s',
            max(affected) < FAILOVER_SECONDS_MAX, True)

  def check_reboot(self) -> None:
    for host in self.hosts:
      host.power_off()
    for host in self.hosts:
      host.boot()
    self.check_order('after a reboot of all hosts')

  def check_secrets(self) -> None:
    """Sees only the disks, because each host's mounts are private."""
    log = (self.work / 'pebble.log').read_text()
    require('all nodes share one certificate', log.count('Issued certificate'),
            1)
    password = self.shell('cat db_password').encode()
    require('neither the password nor a TLS key is on disk', [
        path for host in self.hosts for path in (host.home / 'var').rglob('*')
        if not path.is_symlink() and path.is_file()
        and has_secret(path, password)], [])

  def expect_no_remains(self) -> None:
    expect('no interface, route, rule, mount, listener or process remains',
           lambda: [line for host, before in zip(self.hosts, self.footprints)
                    for line in host.footprint() - before], [])

  def check_delete(self) -> None:
    self.tutorial.follow('Delete it')
    self.expect_no_remains()
    self.shell('jaco apply --wait')
    self.check_order('by a new deployment with the old volumes')
    self.shell('jaco delete --volumes shop')
    self.expect_no_remains()
    copies = call(self.hosts[0], '/v1/volumes/copies')
    require('the volumes are deleted on request, but can be brought back',
            {copy['Copy'] for copy in copies}, {'deleted'})
    for copy in copies:
      self.shell(f'jaco volume delete --purge {copy["ID"]}')
    expect('a purge erases them',
           lambda: list(self.work.glob('*/var/lib/jaco-agent/volumes/[!.]*')),
           [])
    require('the whole tutorial ran', list(self.tutorial.sections_left), [])


def has_secret(path: Path, password: bytes) -> bool:
  data = path.read_bytes()
  # A server keeps its own TLS key in node/, and libraries know the PEM label.
  return password in data or (
      b'PRIVATE KEY-----\nM' in data and path.parent.name != 'node'
      and not data.startswith(b'\x7fELF'))


def passes(step: Callable[[], None], pause: Path | None) -> bool:
  """Runs a step. After a failure, waits until `pause` is deleted."""
  print(f'\n{time.strftime("%T")} {step.__name__}', flush=True)
  try:
    step()
    return True
  except (Failure, OSError, subprocess.TimeoutExpired) as error:
    print(f'FAILED: {error}', flush=True)
  if pause is None:
    raise Failure(step.__name__)
  print(f'Inspect a host with {pause.parent}/node-1/enter COMMAND.\n'
        f'Delete {pause} to continue.', flush=True)
  pause.touch()
  while pause.exists():
    time.sleep(1)
  return False


def main() -> None:
  parser = option_parser(__doc__)
  parser.add_argument('--pause', action='store_true',
                      help='keep the cluster running after a failed step')
  options = parser.parse_args()
  with open_hosts(options.programs) as (work, hosts):
    stack = Stack(work, hosts)
    steps = (stack.deploy, stack.check_start_order, stack.check_names,
             stack.check_ingress, stack.check_update, stack.check_retry,
             stack.check_isolation, stack.check_without_servers,
             stack.check_node_loss, stack.check_reboot, stack.check_secrets,
             stack.check_delete)
    pause = work / 'paused' if options.pause else None
    require('all steps pass',
            [step.__name__ for step in steps if not passes(step, pause)], [])


if __name__ == '__main__':
  main()
