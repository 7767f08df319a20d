"""A replicated counter on PySyncObj, with its own sockets, thread and journal.

    pysyncobj_server.py [--keep-term] SERVER...

A UDP datagram to port 7000 adds one, and gets the new value as its response.
With --keep-term, the term and the vote survive a restart, as Raft requires.
"""

import json
import os
import socket
import sys
from typing import Any

from pysyncobj import (  # type: ignore
    SyncObj, SyncObjConf, SyncObjException, replicated)

ROLES = ('follower', 'candidate', 'leader')
# The library's private fields for the term and the vote.
VOTE_FIELDS = ('_SyncObj__raftCurrentTerm', '_SyncObj__votedForNodeId')


class Counter(SyncObj):

  def __init__(self, servers: list[str]) -> None:
    own = socket.gethostname()
    super().__init__(
        f'{own}:4321', [f'{name}:4321' for name in servers if name != own],
        SyncObjConf(journalFile='journal', fullDumpFile='dump', autoTick=False,
                    onStateChanged=self.print_role))
    self.value = 0

  def print_role(self, _: int, role: int) -> None:
    print(ROLES[role], 'in term', self.raftCurrentTerm, flush=True)

  @replicated
  def add(self) -> int:
    self.value += 1
    return self.value


class CounterThatKeepsItsTerm(Counter):

  def __init__(self, servers: list[str]) -> None:
    super().__init__(servers)
    if os.path.exists('vote'):
      with open('vote', encoding='utf-8') as file:
        self.__dict__.update(json.load(file))

  def __setattr__(self, name: str, value: Any) -> None:
    super().__setattr__(name, value)
    if name in VOTE_FIELDS and hasattr(self, 'value'):
      with open('vote.new', 'w', encoding='utf-8') as file:
        json.dump({field: getattr(self, field) for field in VOTE_FIELDS}, file)
      os.rename('vote.new', 'vote')


def main(arguments: list[str]) -> None:
  keeps_term = arguments[0] == '--keep-term'
  counter = (CounterThatKeepsItsTerm if keeps_term else Counter)(
      arguments[keeps_term:])
  requests = socket.socket(type=socket.SOCK_DGRAM)
  requests.bind(('', 7000))
  requests.setblocking(False)
  while True:
    counter.doTick(0.05)
    try:
      client = requests.recvfrom(1)[1]
      counter.add(callback=lambda value, error, client=client: error == 0 and
                  requests.sendto(str(value).encode(), client))
    except (BlockingIOError, SyncObjException):
      pass


if __name__ == '__main__':
  main(sys.argv[1:])
