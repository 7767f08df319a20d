"""A network with partitions, delay and loss, and its fallback on loopback."""

import concurrent.futures
import ctypes
import socket
from typing import NamedTuple

from harness import relay
from harness.commands import succeeds
from harness.machine import Machine
from harness.network import Switch, free_port, ip


class Place(NamedTuple):
  """A server's command prefix and addresses."""
  prefix: list[str]
  api: str
  peers: str
  etcd_port: int
  pid: int = 0  # A process in the server's network, unless that is ours.

  def connect_to_etcd(self, seconds: float) -> socket.socket:
    """Connects from the server's own machine, which no fault affects."""
    # The thread enters the server's namespace and never leaves it.
    with concurrent.futures.ThreadPoolExecutor() as thread:
      return thread.submit(self._connect, seconds).result()

  def _connect(self, seconds: float) -> socket.socket:
    if self.pid:
      with open(f'/proc/{self.pid}/ns/net') as space:
        if ctypes.CDLL(None, use_errno=True).setns(space.fileno(), 0) != 0:
          raise OSError(ctypes.get_errno(), f'cannot enter {space.name}')
    client = socket.create_connection(('127.0.0.1', self.etcd_port), seconds)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return client


class Loopback:
  """Gives servers different ports on one address. It has no faults."""

  can_cut = False
  why_no_delay = 'the network is loopback'

  def __init__(self, why: str) -> None:
    self.description = f'loopback ({why})'

  def add(self, number: int) -> Place:
    return Place([], f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}',
                 free_port())

  def close(self) -> None:
    pass


class FaultyNetwork(Switch):
  """Gives each server a network namespace.

  netem delays packets by up to `delay` seconds and drops the fraction `loss`.
  Without netem, or with `use_relay`, a relay between TUN devices does that.
  """

  can_cut = True
  why_no_delay = ''
  description = 'namespaces on a bridge'

  def __init__(self, delay: float = 0, loss: float = 0,
               use_relay: bool = False) -> None:
    super().__init__()
    self.create()
    self._machines: dict[int, Machine] = {}
    self._relay: relay.Relay | None = None
    self._netem: list[str] = []
    if not delay and not loss:
      return
    text = f'{1000 * delay:.0f} ms delay, {loss:.1%} loss'
    if not use_relay and succeeds('tc', 'qdisc', 'add', 'dev', 'switch', 'root',
                                  'netem'):
      half = f'{500 * delay:.0f}ms'
      self._netem = ['netem', 'delay', half, half, 'loss', f'{loss:.3%}']
      self.description += f', netem: {text}'
    elif relay.is_permitted():
      self._relay = relay.Relay(delay, loss)
      self.description = f'namespaces with TUN devices and a relay: {text}'
    else:
      self.why_no_delay = 'TUN devices are not permitted here' + (
          '' if use_relay else ', and the kernel has no netem')

  def add(self, number: int) -> Place:
    machine = self._machines[number] = Machine(self, number)
    machine.boot()
    if self._netem:
      machine.run('tc', 'qdisc', 'add', 'dev', 'eth0', 'root', *self._netem)
    return Place(machine.enter, f'{machine.address}:7000',
                 f'{machine.address}:7001', 2379, machine.pid)

  def _add_link(self, number: int, pid: int) -> None:
    if self._relay:
      self._relay.add(self.address(number), 'eth0')
      ip(f'link set eth0 netns {pid}')
    else:
      super()._add_link(number, pid)

  def isolate(self, number: int) -> None:
    if self._relay:
      self._relay.isolate(self.address(number))
    else:
      super().isolate(number)

  def reconnect(self, number: int) -> None:
    if self._relay:
      self._relay.reconnect(self.address(number))
    else:
      super().reconnect(number)

  def cut(self, number: int, other: int) -> None:
    """Drops the packets from `number` to `other`."""
    ip(f'route replace blackhole {self.address(other)}',
       self._machines[number].pid)

  def mend(self, number: int, other: int) -> None:
    ip(f'route del blackhole {self.address(other)}', self._machines[number].pid)

  def close(self) -> None:
    for machine in self._machines.values():
      machine.power_off()
    if self._relay:
      self._relay.close()
    super().close()
