"""Ports on loopback, and a switch without a route out."""

import random
import socket

from harness import namespaces
from harness.commands import run, succeeds
from harness.wait import Failure, check

# Below the ephemeral range, so that no connection takes the port of a stopped
# server. Even, because jaco-etcd also uses the next port.
_PORTS = iter(random.sample(range(10_000, 32_000, 2), 11_000))


def free_port() -> int:
  """Returns an unused port, and never the same one twice."""
  for port in _PORTS:
    with socket.socket() as probe:
      try:
        probe.bind(('127.0.0.1', port))
      except OSError:
        continue
      return port
  raise Failure('no port is free')


def ip(commands: str, pid: int | str = 'self') -> None:
  """Runs commands of `ip`, one a line, in the network of a process."""
  run('nsenter', f'--net=/proc/{pid}/ns/net', 'ip', '-batch', '-',
      stdin=commands)


class Switch:
  """A bridge for SUBNET.NUMBER/24. This program has the number 254."""

  def __init__(self, subnet: str = '10.77.0') -> None:
    self._subnet = subnet

  def address(self, number: int) -> str:
    return f'{self._subnet}.{number}'

  def create(self) -> None:
    check(namespaces.have('net'), 'a switch needs a private network namespace')
    ip(f'''link add switch address 02:00:00:00:00:fe up type bridge
        address add {self.address(254)}/24 dev switch''')

  def close(self) -> None:
    ip('link delete switch')

  def plug(self, number: int, pid: int) -> None:
    """Gives the network namespace of a process the interface eth0."""
    self._add_link(number, pid)
    ip(f'''link set lo up
        address add {self.address(number)}/24 dev eth0
        link set eth0 up''', pid)

  def _add_link(self, number: int, pid: int) -> None:
    # With a fixed MAC address, neighbors find a rebooted machine at once.
    ip(f'link add port{number} up master switch type veth peer name eth0 '
       f'address 02:00:00:00:00:{number:02x} netns {pid}')

  def unplug(self, number: int) -> None:
    """Frees the link's name now. The kernel would take its time."""
    succeeds('ip', 'link', 'delete', f'port{number}')

  def isolate(self, number: int) -> None:
    """Drops all packets of a machine, so that its connections hang."""
    ip(f'link set port{number} down')

  def reconnect(self, number: int) -> None:
    ip(f'link set port{number} up')
