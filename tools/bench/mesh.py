#!/usr/bin/env python3
"""Compares the mesh and the ingress with the bare link between two hosts.

Needs root, and the groups `test` and `bench` of tools/install-deps. The hosts
are namespaces of this machine. The same clients and servers run on each path,
and only their network namespaces differ. The paths take turns, so they share
the noise. Exits with 1 if the ingress adds 5 ms to the 95th percentile.
"""

import dataclasses
import json
import re
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'containers'))
from harness import commands  # noqa: E402
from harness.commands import run  # noqa: E402
from harness.wait import Failure, expect  # noqa: E402
from lab import option_parser  # noqa: E402
from stack.hosts import Host, open_hosts  # noqa: E402
from stack.internet import DOMAIN, push_busybox  # noqa: E402
from stack.tutorial import Tutorial  # noqa: E402

ADDED_MS_MAX = 5
CONNECTIONS = 16
COLUMNS = ('Mbit/s', 'Requests/s', 'Median ms', 'p95 ms')

# One server has a page of two bytes, and the other a file that never ends.
PAGE_PORT, FILE_PORT = 9000, 9001
PUBLISHED = (8000, 8001)
PAGE_SERVER = f'''frontend page
  mode http
  timeout client 1m
  bind :{PAGE_PORT}
  http-request return content-type text/plain string ok
'''

IDLE = {'image': 'busybox:1.36', 'command': 'sleep 99999', 'init': True}
PROJECT = {'name': 'bench', 'services': {
    'client': IDLE,
    'server': IDLE | {'ports': [f'{PUBLISHED[0]}:{PAGE_PORT}',
                                f'{PUBLISHED[1]}:{FILE_PORT}']}}}
OVERLAY = {
    'services': [{'name': name, 'placement': 'hosts', 'hosts': [host]}
                 for name, host in (('client', 'node-1'),
                                    ('server', 'node-2'))],
    'routes': [{'domain': DOMAIN, 'service': 'server', 'port': PAGE_PORT},
               {'domain': DOMAIN, 'service': 'server', 'port': FILE_PORT,
                'path': '/file'}]}


@dataclasses.dataclass
class Route:
  """A path from a client's namespace to the two servers."""

  enter: list[str]
  address: str
  ports: tuple[int, int]
  scheme: str = 'http'

  def curl(self, port: int, path: str, *options: str) -> str:
    """Treats the end of the allowed time, which is status 28, as success."""
    return run(*self.enter, 'sh', '-c', 'curl "$@" || [ $? = 28 ]', 'sh',
               '--fail', '--resolve', f'{DOMAIN}:{port}:{self.address}',
               f'{self.scheme}://{DOMAIN}:{port}{path}', *options)

  def is_open(self) -> bool:
    return (self.curl(self.ports[0], '/', '--max-time', '2') == 'ok' and
            bool(self.curl(self.ports[1], '/file', '--head')))

  def measure(self, work: Path, seconds: str) -> list[float]:
    """Returns a value for each of COLUMNS."""
    speed = self.curl(self.ports[1], '/file', '--max-time', seconds, '--output',
                      '/dev/null', '--write-out', '%{speed_download}')
    url = f'{self.scheme}://{self.address}:{self.ports[0]}/'
    report = run(*self.enter, 'hey', '-z', f'{seconds}s', '-c',
                 str(CONNECTIONS), '-host', DOMAIN, url)
    if re.findall(r'^ *\[(\d+)\]', report, re.MULTILINE) != ['200']:
      raise Failure(f'requests failed:\n{report}')
    rate = report.split('Requests/sec:')[1].split()[0]
    latency = run(*self.enter,
                  Path(__file__).resolve().with_name('http_latency.py'), url,
                  DOMAIN, work / 'roots.pem', seconds)
    return [float(speed) * 8e-6, float(rate), *map(float, latency.split())]


def start_servers(work: Path, *namespaces: list[str]) -> None:
  (work / 'page.cfg').write_text(PAGE_SERVER)
  (work / 'www').mkdir()
  run('truncate', '--size=1T', work / 'www/file')
  for enter in namespaces:
    commands.start(work / 'servers.log', *enter, 'haproxy', '-n', '100', '-f',
                   work / 'page.cfg')
    commands.start(work / 'servers.log', *enter, 'busybox', 'httpd', '-f', '-p',
                   str(FILE_PORT), '-h', work / 'www')


def deploy(work: Path, hosts: list[Host]) -> dict[str, Route]:
  near, far, third = hosts
  push_busybox(work / 'images')
  Tutorial(hosts).follow('Create the cluster')
  near.shell('cat >compose.yaml', json.dumps(PROJECT))
  near.shell('cat >jaco.yaml; jaco apply', json.dumps(OVERLAY))
  expect('both containers run', lambda: len(
      near.containers('bench', 'client') + far.containers('bench', 'server')),
      2)
  client, = near.containers('bench', 'client')
  server, = far.containers('bench', 'server')
  start_servers(work, far.enter, server.enter)
  ports, https = (PAGE_PORT, FILE_PORT), ((443, 443), 'https')
  return {
      'Bare link': Route(near.enter, far.address, ports),
      'Mesh': Route(client.enter, server.address(), ports),
      'Ingress TCP, same node': Route(near.enter, far.address, PUBLISHED),
      'Ingress TCP, other node': Route(near.enter, third.address, PUBLISHED),
      'Ingress HTTPS, same node': Route(near.enter, far.address, *https),
      'Ingress HTTPS, other node': Route(near.enter, third.address, *https)}


def print_table(results: dict[str, list[float]]) -> None:
  print('\n| Path |', ' | '.join(f'{name} (ratio)' for name in COLUMNS), '|')
  print('|---' * (len(COLUMNS) + 1) + '|')
  for name, values in results.items():
    cells = [f'{value:,.{digits}f} ({value / bare:.3g})' for value, bare, digits
             in zip(values, results['Bare link'], (0, 0, 3, 3))]
    print(f'| {name} |', ' | '.join(cells), '|')


def main() -> int:
  parser = option_parser(__doc__)
  parser.add_argument('--seconds', default='3',
                      help='the length of one measurement')
  parser.add_argument('--rounds', type=int, default=3,
                      help='of how many measurements to take the median')
  options = parser.parse_args()
  with open_hosts(options.programs) as (work, hosts):
    routes = deploy(work, hosts)
    for name, route in routes.items():
      expect(name, route.is_open, True)
    rounds = [{name: route.measure(work, options.seconds)
               for name, route in routes.items()}
              for _ in range(options.rounds)]
    in_userspace = 'wireguard-go' in hosts[0].footprint()
  results = {name: [statistics.median(column)
                    for column in zip(*(one[name] for one in rounds))]
             for name in routes}
  print_table(results)
  added = max(values[-1] for name, values in results.items()
              if name.startswith('Ingress')) - results['Bare link'][-1]
  print(f'\nThe ingress adds up to {added:.2f} ms at p95, with',
        'wireguard-go.' if in_userspace else "the kernel's WireGuard.")
  return 0 if added < ADDED_MS_MAX else 1


if __name__ == '__main__':
  sys.exit(main())
