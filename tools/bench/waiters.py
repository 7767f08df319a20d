#!/usr/bin/env python3
"""Measures blocking queries on many variables under write load.

  tools/bench/waiters.py JACOD JACO [WAITERS [WRITES_A_SECOND [SECONDS]]]

Three servers run on this machine. Each query waits on a follower for its own
variable and is repeated after each response. The benchmark exits with 1 unless
each write wakes only its own query, exactly once and with the write's index.
"""

import asyncio
import json
import resource
import sys
import time
from typing import Dict, List, Optional, Tuple

from harness.cases import ClusterTest, Server

WRITERS = 64
Changes = List[Tuple[int, float]]  # (index, time written or received)


class Connection:
  """An HTTP/1.1 connection that sends one request at a time."""

  def __init__(self, port: int, token: str):
    self.port = port
    self.token = token
    self.streams: Optional[
        Tuple[asyncio.StreamReader, asyncio.StreamWriter]] = None

  async def index_of(self, method: str, target: str, body: str = '') -> int:
    """The ModifyIndex of the variable in the answer."""
    if self.streams is None:
      self.streams = await asyncio.open_connection('127.0.0.1', self.port)
    reader, writer = self.streams
    writer.write(f'{method} {target} HTTP/1.1\r\nHost: jaco\r\n'
                 f'X-Nomad-Token: {self.token}\r\n'
                 f'Content-Length: {len(body)}\r\n\r\n{body}'.encode())
    head = (await reader.readuntil(b'\r\n\r\n')).lower()
    length = int(head.split(b'content-length:')[1].split()[0])
    answer = await reader.readexactly(length)
    if head.split()[1] != b'200':
      raise RuntimeError(f'{method} {target}: {answer!r}')
    return int(json.loads(answer)['ModifyIndex'])


def resident_bytes(server: Server) -> int:
  assert server.process is not None
  with open(f'/proc/{server.process.pid}/statm', encoding='ascii') as file:
    return int(file.read().split()[1]) * resource.getpagesize()


class Run:
  """Records the writes and the responses to the blocking queries."""

  def __init__(self, servers: List[Server], token: str, size: int):
    self.leader, *self.followers = servers
    self.token = token
    self.written: Dict[int, Changes] = {number: [] for number in range(size)}
    self.heard: Dict[int, Changes] = {number: [] for number in range(size)}

  async def write(self, count: int, rate: float) -> float:
    """Writes the variables in turn; the result is the seconds that it took."""
    numbers = iter(range(count))
    start = time.monotonic()

    async def writer() -> None:
      connection = Connection(self.leader.port, self.token)
      for number in numbers:
        await asyncio.sleep(start + number / rate - time.monotonic())
        sent, variable = time.monotonic(), number % len(self.written)
        index = await connection.index_of(
            'PUT', f'/v1/var/v/{variable}', f'{{"Items":{{"n":"{number}"}}}}')
        self.written[variable].append((index, sent))

    await asyncio.gather(*(writer() for _ in range(WRITERS)))
    return time.monotonic() - start

  async def wait(self, connection: Connection, variable: int) -> None:
    index = self.written[variable].pop()[0]
    while True:
      index = await connection.index_of(
          'GET', f'/v1/var/v/{variable}?index={index}&wait=10m')
      self.heard[variable].append((index, time.monotonic()))

  async def measure(self, rate: int, seconds: int) -> bool:
    size = len(self.written)
    await self.write(size, rate)
    before = sum(map(resident_bytes, self.followers))
    waiters = []
    for variable in range(size):
      connection = Connection(self.followers[variable % 2].port, self.token)
      await connection.index_of('GET', f'/v1/var/v/{variable}')
      waiters.append(asyncio.create_task(self.wait(connection, variable)))
    await asyncio.sleep(2)
    each = (sum(map(resident_bytes, self.followers)) - before) / size
    took = await self.write(rate * seconds, rate)
    await asyncio.sleep(2)
    wrong = sum(
        waiters[n].done() or
        [one[0] for one in self.heard[n]] != [one[0] for one in self.written[n]]
        for n in range(size))
    delays = sorted(heard[1] - written[1] for n in range(size) for written,
                    heard in zip(self.written[n], self.heard[n]))
    print(f'{size} queries of {each / 1024:.1f} KiB each; {rate * seconds} '
          f'writes in {took:.1f} s; {len(delays)} answers, wrong for {wrong} '
          f'variables; from a write to its answer '
          f'{delays[len(delays) // 2] * 1000:.1f} ms, p99 '
          f'{delays[len(delays) * 99 // 100] * 1000:.1f} ms')
    return wrong == 0


def main() -> int:
  given = [int(word) for word in sys.argv[3:]]
  size, rate, seconds = given + [10_000, 1_000, 60][len(given):]
  files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
  resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
  owner = ClusterTest()
  try:
    run = Run(owner.cluster(3), owner.operator, size)
    return 0 if asyncio.run(run.measure(rate, seconds)) else 1
  finally:
    owner.doCleanups()


if __name__ == '__main__':
  sys.exit(main())
