"""Forms clusters of running servers, observes them and writes to them."""

import contextlib
import threading
import time
from typing import Sequence, TypeVar

from harness.server import Host
from harness.wait import wait

AnyHost = TypeVar('AnyHost', bound=Host)


def voters_for(members: int) -> int:
  """Returns how many of so many healthy members vote."""
  return min(7, members if members % 2 else members - 1)


def wait_for_voters(hosts: Sequence[Host]) -> None:
  """Waits until each host knows of as many voters as there should be."""
  def voters(host: Host) -> int:
    body = host.call('GET', '/v1/operator/raft/configuration?stale')[1]
    return sum(server['Voter'] for server in body.get('Servers', []))

  wanted = voters_for(len(hosts))
  wait(f'{wanted} voters', lambda: all(voters(h) == wanted for h in hosts))


def form_cluster(hosts: Sequence[Host], *init_flags: str) -> str:
  """Forms a cluster and waits for its voters. Returns the operator token."""
  first, *others = hosts
  token = first.init(*init_flags)
  if others:
    first.set_autopilot(ServerStabilizationTime='0s')
    for host in others:
      host.join(first)
    wait_for_voters(hosts)
    first.set_autopilot(ServerStabilizationTime='10s')  # The default.
  return token


def agreed_leader(hosts: Sequence[AnyHost]) -> AnyHost:
  """Waits until all `hosts` name the same one of them as the leader."""
  found: list[AnyHost] = []

  def agreed() -> bool:
    leaders = {h.call('GET', '/v1/cluster/status')[1]['leader'] for h in hosts}
    found[:] = [host for host in hosts if leaders == {host.name}]
    return bool(found)
  wait('one leader', agreed)
  return found[-1]


class Writer(threading.Thread):
  """Writes through each host in turn, and records the longest outage."""

  def __init__(self, hosts: Sequence[Host], name: str = 'w') -> None:
    super().__init__(name=name)
    self.hosts, self.longest = hosts, 0.0
    self.written: list[str] = []
    self._over = threading.Event()

  def run(self) -> None:
    last, number = time.monotonic(), 0
    while not self._over.wait(0.01):
      number += 1
      name = f'{self.name}-{number}'
      with contextlib.suppress(OSError):
        if self.hosts[number % len(self.hosts)].issue(name)[0] == 200:
          self.written.append(name)
          self.longest = max(self.longest, time.monotonic() - last)
          last = time.monotonic()
    self.longest = max(self.longest, time.monotonic() - last)

  def stop(self) -> None:
    self._over.set()
    self.join()
