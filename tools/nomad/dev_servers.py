"""Runs development servers of Nomad and jaco, and calls their APIs."""

import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterator

_TIMEOUT_SECONDS = 120
NOMAD_CONFIG = '''
disable_update_check = true
client {
  cpu_total_compute = 10000
  gc_disk_usage_threshold = 100
  # By default, Nomad also denies executeTemplate.
  template { function_denylist = ["plugin", "writeToFile"] }
  options = {
    "driver.allowlist" = "raw_exec"
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,\
env_digitalocean,consul,vault"
  }
}
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
vault { enabled = false }
'''


@dataclasses.dataclass
class Api:
  """A client of a server on the loopback interface."""
  port: int = 4646
  token: str = ''

  @contextlib.contextmanager
  def open(self, path: str,
           body: Any = None) -> Iterator[http.client.HTTPResponse]:
    with contextlib.closing(http.client.HTTPConnection(
        '127.0.0.1', self.port, timeout=30)) as server:
      server.request('PUT' if body else 'GET', path, body and json.dumps(body),
                     {'X-Nomad-Token': self.token})
      response = server.getresponse()
      if response.status != 200:
        raise ConnectionError(f'{path}: {response.read().decode()}')
      yield response

  def text(self, path: str, body: Any = None) -> str:
    with self.open(path, body) as response:
      return response.read().decode()

  def call(self, path: str, body: Any = None) -> Any:
    return json.loads(self.text(path, body))

  def wait_for(self, path: str, is_done: Callable[[Any], bool]) -> Any:
    deadline = time.monotonic() + _TIMEOUT_SECONDS
    response = None
    while time.monotonic() < deadline:
      with contextlib.suppress(ConnectionError):
        if is_done(response := self.call(path)):
          return response
      time.sleep(0.5)
    sys.exit(f'timed out waiting for {path}: {response}')


def prepare_own_namespaces() -> None:
  """Requires new network and PID namespaces, and brings loopback up."""
  require_own_network()
  if os.readlink('/proc/self') != '1':
    sys.exit('run this tool as the first process of a new PID namespace')
  subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)


def require_own_network() -> None:
  if [name for _, name in socket.if_nameindex()] != ['lo']:
    sys.exit('run this tool in a new network namespace')


@contextlib.contextmanager
def nomad_agent(nomad: str, token: str = '') -> Iterator[pathlib.Path]:
  """Runs an agent on the usual port, and yields its allocations' directory.

  If `token` is given, enables ACLs and makes it the management token.
  """
  require_own_network()  # The agent runs tasks for any client.
  with tempfile.TemporaryDirectory() as name:
    config = pathlib.Path(name, 'agent.hcl')
    config.write_text(
        NOMAD_CONFIG + ('acl { enabled = true }' if token else ''))
    with subprocess.Popen(
        [nomad, 'agent', '-dev', f'-config={config}', f'-data-dir={name}'],
        stdout=subprocess.DEVNULL) as process:
      try:
        if token:
          Api().wait_for('/v1/status/leader', bool)
          Api().call('/v1/acl/bootstrap', {'BootstrapSecret': token})
        Api(token=token).wait_for('/v1/nodes', bool)
        yield pathlib.Path(name, 'alloc')
      finally:
        process.terminate()


@contextlib.contextmanager
def jaco_server(jacod: str) -> Iterator[Api]:
  with subprocess.Popen([jacod, '--dev'], stdout=subprocess.PIPE,
                        stderr=subprocess.DEVNULL, text=True) as process:
    try:
      api = Api()
      for line in process.stdout or ():
        if address := re.search(r'^API: .*:(\d+)', line):
          api.port = int(address[1])
        if token := re.search(r'^Operator token: (\S+)', line):
          api.token = token[1]
          break
      else:
        sys.exit('jacod --dev did not print a token')
      api.wait_for('/v1/nodes', bool)
      yield api
    finally:
      process.terminate()
