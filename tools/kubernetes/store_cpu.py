#!/usr/bin/python3
"""Prints the CPU seconds that three members use under a real API server.

The load creates, updates and deletes ConfigMaps of 2 kB.
tools/bench/side-by-side runs this program for each store.
"""

import argparse
import concurrent.futures
import os
from pathlib import Path
from typing import Any, Iterator

from control_plane import ETCD, JACO, ControlPlane, Programs
from hosts import sandbox

CLIENTS = 32
PATH = '/api/v1/namespaces/default/configmaps'


def calls(method: str, numbers: range) -> Iterator[tuple[str, str, Any]]:
  for number in numbers:
    name = f'object-{number}'
    body = {'metadata': {'name': name},
            'data': {'text': os.urandom(1000).hex()}}
    yield (method, PATH if method == 'POST' else f'{PATH}/{name}',
           None if method == 'DELETE' else body)


def cpu_seconds(plane: ControlPlane) -> float:
  return sum(pod.process.cpu_seconds() for pod in plane.members.values())


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('store', choices=['jaco', 'etcd'])
  parser.add_argument('objects', type=int)
  for name in ('jaco', 'etcd', 'kubernetes'):
    parser.add_argument(name, type=lambda text: Path(text).resolve(),
                        help=f'the directory with the programs of {name}')
  options = parser.parse_args()
  with sandbox() as work:
    plane = ControlPlane(
        work, Programs(options.jaco, options.etcd, options.kubernetes),
        {'etcd': JACO if options.store == 'jaco' else ETCD})
    while len(plane.hosts) < 3:
      plane.join()
    plane.make_leader(plane.first)
    before = cpu_seconds(plane)
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
      for method in ('POST', 'PUT', 'DELETE'):
        shares = [calls(method, range(first, options.objects, CLIENTS))
                  for first in range(CLIENTS)]
        list(pool.map(plane.api.call_each, shares))
    print(cpu_seconds(plane) - before)
    plane.stop()


if __name__ == '__main__':
  main()
