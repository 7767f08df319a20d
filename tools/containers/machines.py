"""Simulates machines with namespaces, on a network without a route out."""

import json
import os
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path
from typing import Callable

NETWORK = '198.51.100'
REGISTRY = f'{NETWORK}.254:5000'
UNSHARE = ['unshare', '--net', '--mount', '--pid', '--uts', '--kill-child',
           '--mount-proc']

# Process 1 of a machine. While it waits, the shell reaps orphans.
INIT = '''
mount -t tmpfs -o mode=755 run /run
mount --bind "$0/boot_id" /proc/sys/kernel/random/boot_id
echo booted
sleep infinity & wait
'''


class Failure(Exception):
  """A command failed, or something expected did not happen."""


def run(*command: str | Path, stdin: str = '') -> str:
  done = subprocess.run(command, input=stdin, capture_output=True, text=True,
                        timeout=600)
  if done.returncode != 0:
    raise Failure(f'{command}:\n{done.stdout}{done.stderr}')
  return done.stdout


def expect(what: str, observe: Callable[[], object], wanted: object) -> None:
  """Waits for up to two minutes until `observe` returns `wanted`."""
  deadline = time.monotonic() + 120
  seen: object = None
  while time.monotonic() < deadline:
    try:
      seen = observe()
    except (Failure, OSError) as error:
      seen = error
    if seen == wanted:
      print(f'ok: {what}', flush=True)
      return
    time.sleep(0.5)
  raise Failure(f'{what}: wanted {wanted!r}, got {seen!r}')


def enter_private_network() -> None:
  """Restarts this script as process 1, so that no child outlives it.

  JACO_PRIVATE_NETWORK then has the outer ID of the process that waits for it.
  """
  if os.environ.get('JACO_PRIVATE_NETWORK') is None:
    os.execvpe('unshare', [*UNSHARE, sys.executable, '-B', *sys.argv],
               {'PATH': os.environ['PATH'],
                'JACO_PRIVATE_NETWORK': str(os.getpid())})
  run('ip', '-batch', '-', stdin=f'''link set lo up
      link add switch address 02:00:00:00:00:fe type bridge
      address add {NETWORK}.254/24 dev switch
      link set switch up''')


def start(log: Path, *command: str | Path) -> subprocess.Popen[bytes]:
  with log.open('a') as file:
    return subprocess.Popen(command, stdout=file, stderr=file)


def start_registry(work: Path) -> None:
  config = work / 'registry.yaml'
  config.write_text(json.dumps({
      'version': '0.1', 'http': {'addr': REGISTRY},
      'storage': {'filesystem': {'rootdirectory': str(work / 'registry')}}}))
  start(work / 'registry.log', 'docker-registry', 'serve', config)


def child_of(process: subprocess.Popen[bytes]) -> int:
  return int(run('pgrep', '--parent', str(process.pid)))


class BareMachine:
  """A machine without programs. Only `home` survives a reboot."""

  def __init__(self, number: int, work: Path) -> None:
    self.number = number
    self.address = f'{NETWORK}.{number}'
    self.home = work / f'node-{number}'
    self.home.mkdir()

  def boot(self) -> None:
    boot_id = str(uuid.uuid4())
    (self.home / 'boot_id').write_text(boot_id + '\n')
    self.init = subprocess.Popen([*UNSHARE, 'bash', '-ec', INIT, self.home],
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    if self.init.stdout is None or not self.init.stdout.readline():
      raise Failure(f'cannot boot: {self.init.communicate()[1].decode()}')
    self.pid = str(child_of(self.init))
    self.enter = ['nsenter', '--target', self.pid, '--net', '--mount', '--pid',
                  '--uts']
    self.link = f'port{boot_id[:8]}'
    run('ip', 'link', 'add', self.link, 'up', 'master', 'switch', 'type',
        'veth', 'peer', 'eth0', 'netns', self.pid)
    run(*self.enter, 'ip', '-batch', '-', stdin=f'''link set lo up
        address add {self.address}/24 dev eth0
        link set eth0 address 02:00:00:00:00:0{self.number} up''')

  def power_off(self) -> None:
    """Ends all processes, mounts and rules. Unsynced writes are not lost."""
    run('ip', 'link', 'delete', self.link)
    os.kill(child_of(self.init), signal.SIGKILL)
    self.init.communicate()


class Machine(BareMachine):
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
