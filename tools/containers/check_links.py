#!/usr/bin/env python3
"""Breaks each link between a visitor and a database, and expects an alert.

The three hosts run systemd. One has ufw, one firewalld and one Docker, and all
have the same address on the interface of their default route.

Needs root, and the groups `test`, `containers`, `hosts` and `firewalls` of
tools/install-deps.
"""

import contextlib
import http.client
import os
import re
import secrets
import shutil
import tempfile
import threading
import time
from pathlib import Path
from typing import Iterator, NamedTuple

import machines
from harness.commands import run
from harness.docker import DockerHost
from harness.systemd import SystemdHost
from harness.wait import Failure, check, expect, wait
from lab import option_parser
from machines import REGISTRY, SWITCH
from stack import internet
from stack.internet import DOMAIN, GATEWAY
from stack.webhook import Webhook

ALERT_SECONDS_MAX = 60
WEB = 'for pid in $(pgrep -xf "sleep 86400"); do nsenter -at $pid {}; done'
REDIS = 'nsenter -n -t $(pgrep -x redis-server) redis-cli '
UNBLOCK = 'nft delete table inet outage'


def block(hook: str, match: str) -> str:
  return (f"nft 'table inet outage {{ chain c {{ type filter hook {hook} "
          f"priority -250; {match} drop; }}; }}'")


class Link(NamedTuple):
  name: str
  nodes: tuple[int, ...]
  damage: str
  repair: str
  alert: str  # A pattern for the line that names the cause.


LINKS = (
    Link('route', (2,), block('prerouting', 'iif eth0 tcp dport 80'), UNBLOCK,
         r'stack site: on node node-2: .* connect to \S+:80; if a firewall'),
    Link('port', (1,), block('prerouting', 'iif eth0 tcp dport 8080'), UNBLOCK,
         r'stack site: on node node-1: .* connect to \S+:8080; if a firewall'),
    Link('proxy', (3,),
         'mount --bind /bin/false /usr/sbin/haproxy; pkill -KILL haproxy',
         'umount /usr/sbin/haproxy', 'stack site: on node node-3: .*haproxy'),
    Link('clients', (1,), block('input', 'udp dport 656'), UNBLOCK,
         'stack site: .* clients of other nodes.* UDP port 656'),
    Link('server', (1, 2), WEB.format('sh -c ">/off; killall httpd"'),
         WEB.format('rm /off'),
         'broken: stack site: .* web .*:80: Connection refused'),
    Link('password', (3,), REDIS + 'config set requirepass x',
         REDIS + "-a x config set requirepass ''",
         'broken: stack site: .* responds with server errors'),
    Link('names', (1,), block('input', 'udp dport 653-654'), UNBLOCK,
         'stack site: on node node-1: containers cannot resolve'),
    Link('forwarding', (3,), block('forward', ''), UNBLOCK,
         'stack site: .* containers do not reach'),
    Link('tunnel', (3,), block('input', 'udp dport 51820'), UNBLOCK,
         'broken: stack site: .*node-3.*, because the mesh has no tunnel'),
    Link('database', (3,), 'pkill -STOP redis-server',
         'pkill -CONT redis-server', 'broken: stack site: .*db'),
)


def visit(host: SystemdHost, port: int) -> str:
  """Returns the page, or why there is none."""
  with contextlib.closing(
      http.client.HTTPConnection(host.address, port, 3)) as connection:
    try:
      connection.request('GET', '/cgi-bin/page', headers={'Host': DOMAIN})
      response = connection.getresponse()
      page = response.read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
      return repr(error)
  return page if response.status == 200 else f'status {response.status}'


def prepare(host: SystemdHost, key: str, programs: Path) -> None:
  host.write('/etc/resolv.conf', f'nameserver {GATEWAY}\n')
  host.write('/etc/containers/registries.conf',
             '[[registry]]\nprefix = "docker.io"\n'
             f'location = "{REGISTRY}"\ninsecure = true\n')
  run('systemd-sysusers', '--root', host.root, '--inline', 'u haproxy -')
  host.boot()
  host.run('ip link add enat up type veth peer vethnat\n'
           'ip link set vethnat up; ip address add 192.0.2.15/24 dev enat\n'
           'ip route add default via 192.0.2.2')
  host.install_jaco(str(programs / 'jacod'), str(programs / 'jaco'))
  host.run('cd /etc/jaco; chown jaco jacod.yaml; chmod 600 jacod.yaml')
  host.configure(
      f'bootstrap_key: {key}\nbootstrap_expect: 3\n'
      f'retry_join: ["{SWITCH.address(1)}:7000", "{SWITCH.address(2)}:7000"]\n'
      f'alert_webhook_url: {Webhook.URL}')
  host.run('systemctl restart jaco-agent')


def start_firewalls(first: SystemdHost, second: SystemdHost) -> None:
  """Opens only the ports of the servers and of routes."""
  for path in ('/etc/ufw', '/etc/default/ufw'):
    first.copy(path, path)
  first.run('ufw default reject; ufw allow 80,7000,7001/tcp\n'
            'ufw --force enable')
  for path in ('/etc/firewalld', '/etc/protocols', '/etc/services'):
    second.copy(path, path)
  second.run('systemctl start firewalld\n'
             'firewall-cmd --add-port=80/tcp --add-port=7000-7001/tcp')


class Site:

  def __init__(self, hosts: list[SystemdHost]) -> None:
    self.hosts = hosts
    self.webhook = Webhook()

  def pages(self) -> set[str]:
    return {visit(host, port) for host in self.hosts for port in (80, 8080)
            for _ in range(2)}

  @contextlib.contextmanager
  def visitors(self) -> Iterator[list[str]]:
    pages: list[str] = []
    done = threading.Event()

    def repeat(host: SystemdHost, port: int) -> None:
      while not done.wait(0.5):
        pages.append(visit(host, port))

    for host in self.hosts:
      for port in (80, 8080):
        threading.Thread(target=repeat, args=(host, port), daemon=True).start()
    try:
      yield pages
    finally:
      done.set()

  def deploy(self) -> None:
    first = self.hosts[0]
    expect('three nodes are ready',
           lambda: first.run('jaco node status').count('ready'), 3)
    first.copy(Path(__file__).with_name('stack') / 'links.yaml',
               '/root/compose.yaml')
    first.run('jaco apply --wait')
    expect("every node shows the visitor's address", self.pages, {GATEWAY})
    expect('no alert is firing', self.webhook.text, '')

  def update(self) -> None:
    self.webhook.history.clear()
    with self.visitors() as pages:
      self.hosts[0].run('RELEASE=2 jaco apply --wait')
      time.sleep(30)
    check(set(pages) == {GATEWAY}, f'the update gave the pages {set(pages)}')
    check(not self.webhook.history, f'false alarms: {self.webhook.history}')
    print(f'ok: an update raises no alarm, and serves {len(pages)} requests')

  def reload_firewalls(self) -> None:
    self.hosts[0].run('ufw reload')
    self.hosts[1].run('firewall-cmd --runtime-to-permanent\n'
                      'firewall-cmd --reload')
    self.hosts[2].run('systemctl restart docker')
    expect('the site works after reloads', self.pages, {GATEWAY})

  def await_alerts(self, what: str, pattern: str) -> float:
    try:
      return wait(what, lambda: re.search(pattern, self.webhook.text()),
                  ALERT_SECONDS_MAX)
    except Failure as error:
      raise Failure(f'{error}; firing:\n{self.webhook.text()}') from None

  def restart_agents(self, link: Link) -> None:
    for host in self.hosts:
      host.run('systemctl restart jaco-agent')
    alarms = set()
    for _ in range(35):
      time.sleep(1)
      alarms.add(bool(re.search(link.alert, self.webhook.text())))
    expect('the alert outlasts a restart of the agents', lambda: alarms,
           {True})

  def interrupt(self, link: Link) -> None:
    hosts = [self.hosts[number - 1] for number in link.nodes]
    with self.visitors():
      for host in hosts:
        host.run(link.damage)
      try:
        named = self.await_alerts(f'an alert for {link.name}', link.alert)
        print(self.webhook.text())
        if link.name == 'tunnel':
          self.restart_agents(link)
      finally:
        for host in hosts:
          host.run(link.repair)
      cleared = self.await_alerts(f'no alert after {link.name}', r'\A\Z')
    expect(f'{link.name} is named after {named:.0f} s, and clears after '
           f'{cleared:.0f} s', self.pages, {GATEWAY})


def main() -> None:
  parser = option_parser(__doc__)
  parser.add_argument('--links', nargs='*', help='break only these links',
                      choices=[link.name for link in LINKS])
  options = parser.parse_args()
  machines.enter_private_network()
  os.umask(0o022)
  with contextlib.ExitStack() as stack:
    work = Path(tempfile.mkdtemp(prefix='jaco-links-'))
    stack.callback(shutil.rmtree, work)
    internet.start(work)
    internet.push_images(work / 'images')
    hosts = [SystemdHost(SWITCH, 1), SystemdHost(SWITCH, 2),
             DockerHost(SWITCH, 3)]
    site = Site(hosts)
    key = secrets.token_hex(32)
    for host in hosts:
      stack.callback(host.close)
      prepare(host, key, options.programs.resolve())
    start_firewalls(hosts[0], hosts[1])
    try:
      site.deploy()
      site.update()
      site.reload_firewalls()
      for link in LINKS:
        if options.links is None or link.name in options.links:
          site.interrupt(link)
    except Failure as error:
      print(hosts[0].attempt('jaco doctor').stdout)
      raise SystemExit(f'FAILED: {error}') from None


if __name__ == '__main__':
  main()
