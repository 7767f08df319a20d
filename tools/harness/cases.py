"""Base classes for tests whose first arguments are the paths JACOD and JACO."""

import http.client
import json
import os
import sys
import unittest
from typing import Any, Dict, List, NamedTuple, Optional

from harness.cluster import form_cluster
from harness.network import free_port
from harness.probe import TASK_USER
from harness.server import Host

JACOD, JACO = (os.path.abspath(path) for path in sys.argv[1:3])


class Answer(NamedTuple):
  status: int
  body: Any  # Parsed if it is JSON.
  headers: http.client.HTTPMessage


class Server(Host):
  """A host that also serves the API over plain HTTP."""

  def __init__(self, name: str, **settings: Any):
    self.port = free_port()
    super().__init__(JACOD, JACO, node_name=name, agent_task_user=TASK_USER,
                     api_listeners=f'[http://127.0.0.1:{self.port}]',
                     **settings)

  def send(self, token: Optional[str], method: str, target: str,
           body: Any = None) -> http.client.HTTPResponse:
    """Sends a request; returns the response with its body unread."""
    connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=60)
    headers = {'Connection': 'close'}
    if token:
      headers['X-Nomad-Token'] = token
    connection.request(method, target,
                       None if body is None else json.dumps(body), headers)
    return connection.getresponse()

  def ask(self, token: Optional[str], method: str, target: str,
          body: Any = None) -> Answer:
    with self.send(token, method, target, body) as response:
      # The end of a log may begin in the middle of a character.
      text = response.read().decode(errors='replace')
    is_json = response.headers.get_content_type() == 'application/json'
    return Answer(response.status, json.loads(text) if is_json else text,
                  response.headers)

  def token(self, name: str, *flags: str) -> str:
    issued = self.command('token', 'issue', '--name', name, '-o', 'json',
                          *flags)
    return str(json.loads(issued)['token'])

  def one_time_token(self, token: str) -> str:
    answer = self.ask(token, 'POST', '/v1/acl/token/onetime')
    return str(answer.body['OneTimeToken']['OneTimeSecretID'])

  def exchange(self, one_time: str) -> Answer:
    return self.ask(None, 'POST', '/v1/acl/token/onetime/exchange',
                    {'OneTimeSecretID': one_time})

  def sign_in(self, token: str) -> str:
    """Returns the secret of a new browser session."""
    answer = self.exchange(self.one_time_token(token))
    return str(answer.body['Token']['SecretID'])


def job(name: str, script: str, **resources: int) -> Dict[str, Any]:
  """Returns the PUT /v1/jobs body for a service job with one task."""
  task = {'Name': 't', 'Driver': 'raw_exec',
          'Config': {'command': '/bin/sh', 'args': ['-c', script]},
          'Resources': {'CPU': 20, 'MemoryMB': 20, **resources}}
  return {'Job': {'ID': name, 'Datacenters': ['dc1'],
                  'TaskGroups': [{'Name': 'g', 'Tasks': [task]}]}}


class HostTest(unittest.TestCase):
  """Base class for tests that call servers through their Unix sockets."""

  def new_host(self, number: int = 1, **settings: Any) -> Host:
    """Returns a server that has not started, and closes it after the test."""
    host = Host(JACOD, JACO, **{'node_name': f'node-{number}', **settings})
    self.addCleanup(host.close)
    return host

  def started_host(self, number: int = 1, **settings: Any) -> Host:
    host = self.new_host(number, **settings)
    host.start()
    return host

  def started_cluster(self, size: int, **settings: Any) -> List[Host]:
    """Forms a cluster, and stores its operator token in `token`."""
    hosts = [self.started_host(n + 1, **settings) for n in range(size)]
    self.token = form_cluster(hosts)
    return hosts


class ClusterTest(unittest.TestCase):
  """Base class; `operator` is the operator token of the latest cluster."""

  operator = ''

  def server(self, name: str, **settings: Any) -> Server:
    server = Server(name, **settings)
    self.addCleanup(server.close)
    return server

  def form(self, servers: List[Server]) -> List[Server]:
    """Forms a cluster of `servers` and waits until all are voters."""
    for server in servers:
      server.start()
    self.operator = form_cluster(servers)
    servers[0].set_autopilot(ServerStabilizationTime='0s')
    return servers

  def cluster(self, size: int, **settings: Any) -> List[Server]:
    return self.form([self.server(f'node-{number}', **settings)
                      for number in range(1, size + 1)])
