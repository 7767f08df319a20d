"""Simulates machines with namespaces, on a network without a route out."""

import json
import os
import signal
import uuid
from pathlib import Path

from harness import namespaces
from harness.commands import child_of, run, start
from harness.machine import Machine
from harness.network import Switch

NETWORK = '198.51.100'
REGISTRY = f'{NETWORK}.254:5000'
SWITCH = Switch(NETWORK)


def enter_private_network() -> None:
  """Restarts this script as process 1, so that no child outlives it."""
  namespaces.isolate(os.environ['PATH'])
  SWITCH.create()


def start_registry(work: Path) -> None:
  config = work / 'registry.yaml'
  config.write_text(json.dumps({
      'version': '0.1', 'http': {'addr': REGISTRY},
      'storage': {'filesystem': {'rootdirectory': str(work / 'registry')}}}))
  start(work / 'registry.log', 'docker-registry', 'serve', config)


class BareMachine(Machine):
  """A machine without programs. Only `home` survives a reboot."""

  def __init__(self, number: int, work: Path) -> None:
    super().__init__(SWITCH, number, 'mount', 'pid', 'uts')
    self.home = work / f'node-{number}'
    self.home.mkdir()

  def boot(self) -> None:
    super().boot()
    boot_id = self.home / 'boot_id'
    boot_id.write_text(f'{uuid.uuid4()}\n')
    self.run('mount', '-t', 'tmpfs', '-o', 'mode=755', 'run', '/run')
    self.run('mount', '--bind', boot_id, '/proc/sys/kernel/random/boot_id')


class Node(BareMachine):
  """One of three servers, with its agent."""

  def __init__(self, number: int, work: Path, programs: Path) -> None:
    super().__init__(number, work)
    self.socket = self.home / 'jaco.sock'
    self.jacod = [str(programs / 'jacod'), f'--config={self.home}/jacod.yaml']
    (self.home / 'jacod.yaml').write_text(json.dumps({
        'node_name': self.home.name,
        'data_dir': str(self.home / 'data'),
        'agent_dir': str(self.home / 'agent'),
        'unix_socket': str(self.socket),
        'listen_addr': f'{self.address}:7000',
        'cluster_addr': f'{self.address}:7001',
        'bootstrap_expect': 3,
        'bootstrap_key_file': str(work / 'key'),
        'retry_join': [f'{NETWORK}.1:7000'],
        'agent_host_networks': ['local=127.0.0.0/8'],
        'agent_dns_servers': [f'{NETWORK}.254'],
        'agent_insecure_registries': [REGISTRY]}))

  def boot(self) -> None:
    super().boot()
    start(self.home / 'server.log', *self.enter, 'env', 'JACO_AGENT=false',
          *self.jacod)
    self.start_agent()

  def start_agent(self) -> None:
    self.agent = start(self.home / 'agent.log', *self.enter, *self.jacod,
                       '--agent')

  def kill_agent(self) -> None:
    os.kill(child_of(self.agent), signal.SIGKILL)
    self.agent.wait()

  def network_remains(self) -> str:
    """Lists the rules, bridges and namespaces that tasks have here."""
    return run(*self.enter, 'sh', '-ec', '''nft list tables
        ip -brief link show type bridge; sed -n /nsfs/p /proc/mounts''')
