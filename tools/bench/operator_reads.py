#!/usr/bin/python3
"""Measures what operators' requests cost a server with many jobs.

  unshare --net tools/bench/operator_reads.py JACOD JOBS...

Each job has a service and ten allocations on nodes that only report them as
running. Prints the CPU time of the event loop for each request, and the most
that it used while another client waited. Needs protoc and python3-protobuf.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import importlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import uuid
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'tools/nomad'))
import dev_servers  # noqa: E402

REPLICAS = 10
JOBS_PER_NODE = 40
REPORTS_PER_CALL = 64
READS = [
    '/v1/cluster/overview', '/metrics', '/v1/jobs/health',
    '/v1/jobs/health?replicas', '/v1/jobs/health?job=job-0', '/v1/jobs',
    '/v1/jobs?filter=ID==none', '/v1/jobs?filter=ID==none&per_page=10',
    '/v1/nodes?allocated=true']


def load_agent_messages() -> Any:
  with tempfile.TemporaryDirectory() as out:
    subprocess.run(['protoc', f'-I{ROOT}', f'--python_out={out}',
                    *map(str, ROOT.glob('jaco/jobs/model/*.proto'))],
                   check=True)
    sys.path.insert(0, out)
    return importlib.import_module('jaco.jobs.model.agent_pb2')


class Cluster:
  """A server, which is a child of this process, and its imitated agents."""

  def __init__(self, api: dev_servers.Api) -> None:
    self.api = api
    self.messages = load_agent_messages()
    self.marks: list[list[int]] = []  # Of each node's allocations.
    self.polled = 0.0
    self.pid = int(pathlib.Path(
        f'/proc/self/task/{os.getpid()}/children').read_text().split()[0])

  def send(self, method: str, path: str, body: bytes = b'') -> bytes:
    with contextlib.closing(
        http.client.HTTPConnection('127.0.0.1', self.api.port)) as server:
      server.request(method, path, body, {'X-Nomad-Token': self.api.token})
      response = server.getresponse()
      if response.status != 200:
        raise ConnectionError(f'{path}: {response.read()!r}')
      return response.read()

  def call_as(self, node: int, **fields: Any) -> Any:
    name = str(uuid.UUID(int=node + 1, version=4))
    call = self.messages.AgentCall(host_id=name, secret=name, **fields)
    return self.messages.Work.FromString(
        self.send('POST', '/v1/agent/call', call.SerializeToString()))

  def poll(self, node: int) -> None:
    attributes = {'driver.raw_exec': '1', 'jaco.agent_level': '8',
                  'nomad.service_discovery': 'true'}
    facts = {
        'name': f'node-{node}', 'datacenter': f'dc-{node}',
        'capacity': dict.fromkeys(['cpu_mhz', 'memory_mb', 'disk_mb'], 10**6),
        'attributes': [{'key': k, 'value': v} for k, v in attributes.items()]}
    marks = self.marks[node]
    work = self.call_as(node, poll={'facts': facts, 'start_count': 1,
                                    'marks': marks, 'empty': not marks})
    marks += [one.mark for one in work.assignments]
    reports = [{'id': one.id, 'revision': 1 << 32 | 1, 'healthy': True,
                'status': 'CLIENT_STATUS_RUNNING',
                'tasks': [{'name': 't', 'phase': 'TASK_PHASE_RUNNING'}]}
               for one in work.assignments]
    for i in range(0, len(reports), REPORTS_PER_CALL):
      self.call_as(node, reports={'reports': reports[i:i + REPORTS_PER_CALL]})

  def keep_nodes_ready(self) -> None:
    if time.monotonic() > self.polled + 3:
      for node in range(len(self.marks)):
        self.poll(node)
      self.polled = time.monotonic()

  def add_node_with_jobs(self) -> None:
    node = len(self.marks)
    self.marks.append([])
    self.poll(node)
    task = {'Name': 't', 'Driver': 'raw_exec', 'Config': {'command': 'true'}}
    for number in range(node * JOBS_PER_NODE, (node + 1) * JOBS_PER_NODE):
      group = {'Name': 'g', 'Count': REPLICAS, 'Tasks': [task],
               'Update': {'MaxParallel': 0},
               'Services': [{'Name': f'job-{number}', 'Provider': 'nomad'}]}
      self.api.call('/v1/jobs', {'Job': {
          'ID': f'job-{number}', 'Datacenters': [f'dc-{node}'],
          'TaskGroups': [group]}})
    while len(self.marks[node]) < JOBS_PER_NODE * REPLICAS:
      time.sleep(0.02)
      self.poll(node)
    self.keep_nodes_ready()

  def loop_ms(self) -> float:
    stats = pathlib.Path(f'/proc/{self.pid}/schedstat').read_text()
    return int(stats.split()[0]) / 1e6

  def measure(self, method: str, path: str, body: bytes = b'') -> None:
    self.keep_nodes_ready()
    stall = 0.0
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
      before = self.loop_ms()
      response = pool.submit(self.send, method, path, body)
      while not response.done():
        self.send('GET', '/v1/status/leader')
        now = self.loop_ms()
        stall, before = max(stall, now - before), now
    self.keep_nodes_ready()
    before = self.loop_ms()
    size = len(self.send(method, path, body))
    print(f'{self.loop_ms() - before:8.1f} ms, stall {stall:7.1f} ms,'
          f' {size // 1000:6} KB  {path}', flush=True)


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('jacod', help='the path of the jacod program')
  parser.add_argument('jobs', type=int, nargs='+', help='in ascending order')
  options = parser.parse_args()
  dev_servers.require_own_network()
  subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
  with dev_servers.jaco_server(options.jacod) as api:
    cluster = Cluster(api)
    for jobs in options.jobs:
      while len(cluster.marks) * JOBS_PER_NODE < jobs:
        cluster.add_node_with_jobs()
      print(f'{len(cluster.marks) * JOBS_PER_NODE} jobs')
      for path in READS:
        cluster.measure('GET', path)
      listed = json.loads(cluster.send('GET', '/v1/jobs/health'))['jobs']
      healthy = {job['id'] for job in listed if job['health'] == 'healthy'}
      if len(healthy) != len(cluster.marks) * JOBS_PER_NODE:
        sys.exit(f'only {len(healthy)} jobs are healthy')


if __name__ == '__main__':
  main()
