#!/usr/bin/env python3
"""Measures requests that one region forwards to another, in Nomad and in jaco.

  sudo tools/bench/regions.py NOMAD JACOD JACO

Each region has one server with ACLs, and a relay delays the packets between
them. One client on a kept connection sends one request at a time. Fails unless
jaco takes one round trip, uses no more CPU than Nomad, and gives an error for a
frozen region within 5 s.
"""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import signal
import statistics
import sys
import time

from harness import namespaces
from harness.machine import Machine
from harness.network import Switch, ip
from harness.relay import Relay
from harness.wait import check

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'nomad'))
import dev_regions  # noqa: E402

VARIABLE = '/v1/var/bench?region=west'
REQUESTS = {'read': ('GET', None),
            'write': ('PUT', json.dumps({'Items': {'key': 'value'}}))}
LATENCY_SAMPLES = 25
ROUND_TRIPS_MAX = 1.25
FROZEN_SECONDS_MAX = 5


class DelayedLink(Switch):
  """Connects this program, as number 1, with machines through a relay."""

  def __init__(self) -> None:
    super().__init__()
    self.relay = Relay(delay=0, loss=0)
    self.relay.add(self.address(1), 'relay')
    ip(f'address add {self.address(1)}/24 dev relay\nlink set relay up')

  def _add_link(self, number: int, pid: int) -> None:
    self.relay.add(self.address(number), 'eth0')
    ip(f'link set eth0 netns {pid}')


class Client:
  """Sends requests for west to east."""

  def __init__(self, regions: dev_regions.Federation) -> None:
    self._regions = regions
    self._connection = http.client.HTTPConnection(
        '127.0.0.1', regions.east.port, timeout=90)

  def seconds(self, kind: str, succeeds: bool = True) -> float:
    method, body = REQUESTS[kind]
    begun = time.perf_counter()
    self._connection.request(method, VARIABLE, body and body.encode(),
                             {'X-Nomad-Token': self._regions.token})
    response = self._connection.getresponse()
    text = response.read()
    check((response.status == 200) == succeeds, f'{response.status}: {text!r}')
    return time.perf_counter() - begun

  def median_seconds(self, kind: str) -> float:
    return statistics.median(self.seconds(kind) for _ in range(LATENCY_SAMPLES))

  def cpu_per_request(self, kind: str, seconds: float) -> float:
    """Returns the CPU time of both servers, including their background work."""
    before, count = self._cpu_seconds(), 0
    end = time.monotonic() + seconds
    while time.monotonic() < end:
      self.seconds(kind)
      count += 1
    return (self._cpu_seconds() - before) / count

  def _cpu_seconds(self) -> float:
    ticks = 0
    for region in self._regions.east, self._regions.west:
      stat = pathlib.Path(f'/proc/{region.process.pid}/stat').read_text()
      ticks += sum(map(int, stat.rpartition(')')[2].split()[11:13]))
    return ticks / os.sysconf('SC_CLK_TCK')


def measure(regions: dev_regions.Federation, relay: Relay,
            args: argparse.Namespace) -> dict[str, float]:
  client = Client(regions)
  round_trip = args.round_trip_ms / 1000
  figures = {}
  for kind in 'write', 'read':
    direct = client.median_seconds(kind)
    relay.fixed_delay = round_trip / 2
    added = client.median_seconds(kind) - direct
    relay.fixed_delay = 0
    figures[f'round trips per {kind}'] = added / round_trip
    figures[f'CPU per {kind}, us'] = 1e6 * client.cpu_per_request(
        kind, args.seconds)
  if not args.no_freeze:
    regions.west.process.send_signal(signal.SIGSTOP)
    figures['error from a frozen region, s'] = client.seconds('read', False)
  return figures


def limit_of(name: str, of_nomad: float) -> float:
  if name.startswith('CPU'):
    return of_nomad
  return ROUND_TRIPS_MAX if name.startswith('round') else FROZEN_SECONDS_MAX


def main() -> None:
  parser = argparse.ArgumentParser(
      description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
  for program in 'nomad', 'jacod', 'jaco':
    parser.add_argument(program, type=lambda path: os.path.abspath(str(path)))
  parser.add_argument('--round-trip-ms', type=float, default=80)
  parser.add_argument('--seconds', type=float, default=8,
                      help='the length of each measurement of CPU time')
  parser.add_argument('--no-freeze', action='store_true',
                      help='skip the frozen region, which takes the longest')
  args = parser.parse_args()
  namespaces.isolate(os.environ['PATH'])
  link = DelayedLink()
  machine = Machine(link, 2)
  machine.boot()
  results = []
  with contextlib.closing(link.relay):
    for programs in [args.nomad], [args.jacod, args.jaco]:
      with dev_regions.federation(
          programs, east_at=dev_regions.Place(link.address(1)),
          west_at=dev_regions.Place(machine.address, tuple(machine.enter))
      ) as regions:
        regions.join()
        results.append(measure(regions, link.relay, args))
  nomad, jaco = results
  print(f'{"":32}{"Nomad":>10}{"jaco":>10}{"ratio":>8}')
  for name in sorted(nomad):
    print(f'{name:32}{nomad[name]:10.2f}{jaco[name]:10.2f}'
          f'{jaco[name] / nomad[name]:8.2f}')
  missed = [name for name in jaco if jaco[name] > limit_of(name, nomad[name])]
  sys.exit('over the limit: ' + '; '.join(missed) if missed else None)


if __name__ == '__main__':
  main()
