#!/usr/bin/env python3
"""Counts failed requests during a rolling update of a service under load.

  tools/bench/update.py JACOD JACO [COPIES [AT_A_TIME [REQUESTS_A_SECOND]]]

Three servers and their agents run on this machine. Each allocation runs
busybox's httpd, which starts listening after a delay. The clients track the
healthy instances with blocking queries on the followers, and never retry.

The benchmark runs a working update, a broken update that is reverted, and a
working update without health checks. It exits with 1 unless the first two have
no failed requests and the last has some.
"""

import asyncio
import collections
import json
import math
import sys
import time
from typing import Any, Counter, List, NamedTuple, Set, Tuple

from harness import jobs
from harness.cases import Server
from harness.cluster import agreed_leader

# Durations in seconds.
SHUTDOWN_DELAY = 2
START = 2
MIN_HEALTHY_TIME = 1
HEALTHY_DEADLINE = 15
REQUEST_TIMEOUT = 10

Address = Tuple[str, int]


class Shape(NamedTuple):
  copies: int
  at_a_time: int
  rate: int

  def job(self, version: str, checked: bool = True, bad: bool = False) -> str:
    """Returns a job file. A bad version listens but responds with 404."""
    check = jobs.check('http', 'path = "/version"', '1s') if checked else ''
    script = jobs.HTTPD.replace('>local/version', '>local/other', bad)
    script = script.replace('127.0.0.1', '$NOMAD_IP_http')
    return jobs.job('web', f'''
      count          = {self.copies}
      shutdown_delay = "{SHUTDOWN_DELAY}s"
      ephemeral_disk {{ size = 10 }}
      update {{
        max_parallel      = {self.at_a_time}
        min_healthy_time  = "{MIN_HEALTHY_TIME}s"
        healthy_deadline  = "{HEALTHY_DEADLINE if bad else 60}s"
        progress_deadline = 0
        auto_revert       = true
      }}
      {jobs.served('web', check)}
      task "t" {{
        driver = "raw_exec"
        env {{ VERSION = "{version}" }}
        config {{
          command = "/bin/sh"
          args    = ["-c", {json.dumps(f'sleep {START}; {script}')}]
        }}
        logs {{
          max_files     = 1
          max_file_size = 1
        }}
        resources {{
          cpu    = 10
          memory = 10
        }}
      }}''')

  def least_seconds(self) -> int:
    waves = math.ceil(self.copies / self.at_a_time)
    return waves * (SHUTDOWN_DELAY + START + MIN_HEALTHY_TIME)


async def get(address: Address, target: str,
              token: str = '') -> Tuple[bytes, bytes]:
  """The head and the body of the answer, on a connection of its own."""
  reader, writer = await asyncio.open_connection(*address)
  try:
    writer.write(f'GET {target} HTTP/1.0\r\nHost: jaco\r\n'
                 f'X-Nomad-Token: {token}\r\n\r\n'.encode())
    head, _, body = (await reader.read()).partition(b'\r\n\r\n')
  finally:
    writer.close()
  if head.split()[1:2] != [b'200']:
    raise ConnectionError(repr(head.split(b'\r\n')[0]))
  return head, body


class Client:
  """Sends requests to healthy instances in turn and counts the outcomes."""

  def __init__(self, server: Server, token: str):
    self.server, self.token = server, token
    self.index = 0
    self.copies: List[Address] = []
    self.fewest = sys.maxsize
    self.answers: Counter[str] = collections.Counter()
    self.losses: Counter[str] = collections.Counter()
    self.open: Set['asyncio.Task[None]'] = set()

  async def look(self) -> None:
    head, body = await get(
        ('127.0.0.1', self.server.port),
        f'/v1/service/web?passing=true&index={self.index}', self.token)
    self.index = int(head.lower().split(b'x-nomad-index:')[1].split()[0])
    self.copies = [(one['Address'], one['Port']) for one in json.loads(body)]
    self.fewest = min(self.fewest, len(self.copies))

  async def follow(self) -> None:
    while True:
      await self.look()

  async def request(self, number: int) -> None:
    try:
      if not self.copies:
        raise ConnectionError('no copy passes')
      _, body = await asyncio.wait_for(
          get(self.copies[number % len(self.copies)], '/version'),
          REQUEST_TIMEOUT)
      self.answers[body.decode().strip()] += 1
    except (OSError, asyncio.TimeoutError) as error:
      self.losses[type(error).__name__] += 1

  async def send(self, rate: float) -> None:
    """The pace does not depend on the answers."""
    start = time.monotonic()
    for number in range(sys.maxsize):
      await asyncio.sleep(start + number / rate - time.monotonic())
      request = asyncio.create_task(self.request(number))
      self.open.add(request)
      request.add_done_callback(self.open.discard)


class Bench(jobs.JobsTest):

  def __init__(self, shape: Shape):
    super().__init__()
    self.shape = shape
    self.followers: List[Server] = []

  def with_agent(self, name: str, **settings: Any) -> Server:
    """Gives each node its own address, as two may pick the same port."""
    return super().with_agent(
        name, advertise='127.0.0.' + name.split('-')[1],
        advertise_api='127.0.0.1', advertise_peers='127.0.0.1', **settings)

  async def under_load(self, text: str,
                       code: int) -> Tuple[List[Client], float]:
    """The clients, and the seconds of a `job run` that ends with `code`."""
    clients = [Client(server, self.operator) for server in self.followers]
    loops: List[Any] = []
    for client in clients:
      await client.look()
      loops += map(asyncio.create_task, (
          client.follow(), client.send(self.shape.rate / len(clients))))
    start = time.monotonic()
    await asyncio.to_thread(self.run_job, text, code=code)
    took = time.monotonic() - start
    await asyncio.sleep(SHUTDOWN_DELAY)
    for loop in loops:
      if loop.done():
        loop.result()
      loop.cancel()
    await asyncio.gather(*(one for client in clients for one in client.open))
    return clients, took

  def update(self, title: str, text: str, code: int = 0,
             least: int = 0) -> int:
    """Runs one update and prints its results.

    `least` is the minimum possible duration in seconds. Returns the number of
    failed requests.
    """
    clients, took = asyncio.run(self.under_load(text, code))
    none: Counter[str] = collections.Counter()
    answers = sum((client.answers for client in clients), none)
    losses = sum((client.losses for client in clients), none)
    ratio = f', {took / least:.2f} times {least} s' if least else ''
    print(f'{title}: {(answers + losses).total()} requests, {losses.total()} '
          f'lost {dict(losses)}; answers by version {dict(answers)}; never '
          f'fewer than {min(client.fewest for client in clients)} copies; '
          f'{took:.1f} s{ratio}', flush=True)
    return losses.total()

  def measure(self) -> bool:
    servers = self.begin(3)
    leader = agreed_leader(servers)
    self.followers = [server for server in servers if server is not leader]
    job = self.shape.job
    self.run_job(job('a'))
    lost = self.update('good', job('b'), least=self.shape.least_seconds())
    lost += self.update('bad, with its revert', job('c', bad=True), code=1)
    self.assertEqual([jobs.fetch(entry) for entry in self.passing('web')],
                     ['b'] * self.shape.copies)
    control = self.update('without checks', job('d', checked=False))
    return lost == 0 and control > 0


def main() -> int:
  given = [int(word) for word in sys.argv[3:]]
  bench = Bench(Shape(*given, *[100, 10, 200][len(given):]))
  try:
    return 0 if bench.measure() else 1
  finally:
    bench.doCleanups()


if __name__ == '__main__':
  sys.exit(main())
