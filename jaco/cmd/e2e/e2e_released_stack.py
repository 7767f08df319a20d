"""The node of a saved Compose stack, for tools/keep-release and the test."""

import contextlib
import shutil
from pathlib import Path
from typing import Iterator

from e2e_released import Json, ask
from harness.commands import run
from harness.server import Host

# The stored state has absolute paths, which an upgrade does not change.
HOME = Path('/run/kept')
TAR = ('tar', '--xz', '--numeric-owner', '--acls', '--xattrs',
       '--xattrs-include=*', '--directory', HOME)


@contextlib.contextmanager
def stack_node(jacod: str, jaco: str) -> Iterator[Host]:
  """Yields a stopped server with an agent. Needs a mount namespace."""
  run('mount', '-t', 'tmpfs', '-o', 'mode=755,size=4g', 'none', '/run')
  HOME.mkdir()
  host = Host(jacod, jaco, data_dir=f'{HOME}/data', agent_dir=f'{HOME}/agent',
              listen_addr='127.0.0.1:7000', cluster_addr='127.0.0.1:7001',
              agent_cpu_mhz=4000, agent_memory_mb=4096, agent_disk_mb=4096,
              agent_dns_servers='[127.0.0.1]', acme_enabled='false',
              agent_allow_host_paths='true', heartbeat_grace='60s')
  host.has_agent = True
  with contextlib.closing(host):
    try:
      yield host
    finally:
      host.jaco('delete', 'shop', '--wait')
      host.kill_with_tasks()
      # A disabled agent removes the proxy and the mesh.
      run('env', 'JACO_AGENT=false', jacod, '--agent', '--config', host.config)
      shutil.rmtree(HOME, ignore_errors=True)


def execute(host: Host, service: str, script: str) -> str:
  """Runs a shell script in a service of the stack, and returns its output."""
  return run(host.programs[1], '--socket', host.socket, 'exec',
             'shop/' + service, 'sh', '-ec', script, seconds=60)


def replicas_of(host: Host) -> dict[str, str]:
  """Returns the ID of each service's running allocation."""
  return {one['TaskGroup']: one['ID']
          for one in ask(host, '/v1/job/shop/allocations')
          if (one['ClientStatus'], one['DesiredStatus']) == ('running', 'run')}


def identity_of(host: Host) -> Json:
  """Returns what identifies the node and its volumes."""
  return {
      'nodes': [one['ID'] for one in ask(host, '/v1/nodes?prefix=')],
      'mesh_key': Path(host.agent_dir, 'mesh.key').read_bytes().hex(),
      'volumes': {one['Name']: [one['ID'], one['NodeID']]
                  for one in ask(host, '/v1/volumes')},
  }
