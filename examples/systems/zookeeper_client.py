"""Creates numbered nodes in ZooKeeper, and lists them after the faults.

    zookeeper_client.py SERVER,SERVER...
"""

import sys
import time
from typing import Any

from kazoo.client import KazooClient  # type: ignore
from kazoo.exceptions import KazooException  # type: ignore
from kazoo.handlers.threading import KazooTimeoutError  # type: ignore

from jaco_client import healed, perform, retry


def result_of(pending: Any) -> Any:
  try:
    return pending.get(timeout=2)
  except (KazooException, KazooTimeoutError) as error:
    raise OSError(repr(error)) from error


def main(servers: str) -> None:
  client = KazooClient(
      servers, connection_retry={'max_tries': -1, 'max_delay': 1})
  client.start(timeout=100)
  retry(lambda: result_of(client.ensure_path_async('/numbers')))
  number = 0
  while not healed():
    number += 1
    path = f'/numbers/{number}'
    perform(lambda: result_of(client.create_async(path)) and None,
            0, 'add', value=number)
    time.sleep(0.2)

  def read() -> list[int]:
    result_of(client.sync_async('/numbers'))
    return sorted(map(int, result_of(client.get_children_async('/numbers'))))

  while not perform(read, 0, 'read'):
    time.sleep(0.5)


if __name__ == '__main__':
  main(sys.argv[1])
