"""A cluster of the tutorial's hosts, which notices a dead node sooner."""

import contextlib
import json
import re
from typing import Any

from harness.server import UnixConnection
from harness.wait import Failure, check, wait
from machines import REGISTRY
from stack.hosts import Host

SETTINGS = f'''agent_insecure_registries: ["{REGISTRY}"]
heartbeat_ttl: 4s
heartbeat_grace: %ds
'''


def call(host: Host, target: str, method: str = 'GET', body: Any = None) -> Any:
  socket = f'/proc/{host.pid}/root/run/jaco/jaco.sock'
  with contextlib.closing(UnixConnection(socket)) as connection:
    try:
      status, response = connection.call(method, target, body)
    except json.JSONDecodeError as error:  # Nomad's errors are plain text.
      raise Failure(f'{target} on {host.name}: {error.doc}') from None
  check(status == 200, f'{target} on {host.name}: {response}')
  return response


class Cluster:
  """Installs jaco on running hosts, and joins them."""

  def __init__(self, hosts: list[Host], grace_seconds: int = 4) -> None:
    self.hosts = hosts
    for host in hosts:
      host.shell('cat >>/etc/jaco/jacod.yaml', SETTINGS % grace_seconds)
      host.install()
    self.shell('jaco cluster init')
    # On a busy CPU, servers exceed the default limit and never get a vote.
    call(hosts[0], '/v1/operator/autopilot/configuration', 'PUT',
         '{"LastContactThreshold": "5s", "ServerStabilizationTime": "0s",'
         ' "MaxTrailingLogs": 250}')
    for host in hosts[1:]:
      issued = self.shell('jaco node issue-join-token')
      host.shell(re.findall('jaco node join .*', issued)[0])
    wait('all servers vote', lambda: self.shell(
        'jaco cluster status').count(', VOTER') == len(hosts))
    self.await_nodes('ready', *hosts)

  @property
  def client(self) -> Host:
    return next(host for host in self.hosts if host.is_on)

  def shell(self, script: str, stdin: str = '') -> str:
    return self.client.shell(script, stdin)

  def await_nodes(self, status: str, *hosts: Host) -> None:
    def is_reached() -> bool:
      with contextlib.suppress(Failure, OSError):
        return {host.name for host in hosts} <= {
            node['Name']
            for node in call(self.client, '/v1/nodes?resources=false')
            if node['Status'] == status}
      return False
    wait(f'{[host.name for host in hosts]} are {status}', is_reached, 120, 0.2)

  def boot(self) -> None:
    """Boots the hosts that are off."""
    for host in self.hosts:
      if not host.is_on:
        host.boot()
    self.await_nodes('ready', *self.hosts)

  def describe(self, stack: str) -> str:
    """Returns what an operator would look at after a failure."""
    return self.shell(f'''set +e; exec 2>&1; timeout 20 jaco status {stack}
        timeout 20 jaco volume status; true''')
