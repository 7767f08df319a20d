"""Each part of a measurement runs every system once in every round, so that a
busy moment of the machine hits all of them alike."""

import dataclasses
import pathlib
import typing

from etcd_cluster import Cluster, Setup, System
from results import Results


@dataclasses.dataclass(frozen=True)
class Plan:
  """All parts have to know this."""
  systems: typing.Sequence[System]  # jaco first
  programs: pathlib.Path  # what was built of tools/bench
  directory: pathlib.Path
  rounds: int
  time_ms: int
  clients: typing.Sequence[int]
  keys: int  # of the parts that fill the servers

  def alone(self) -> 'Plan':
    """The same for jaco only."""
    return dataclasses.replace(self, systems=self.systems[:1])

  def turns(self, setup: Setup = Setup()) -> typing.Iterator[Cluster]:
    """A new cluster of each system, each time another one first."""
    load = str(self.programs / 'etcd/etcd_load')
    for number in range(self.rounds):
      place = number % len(self.systems)
      for system in [*self.systems[place:], *self.systems[:place]]:
        with Cluster(system, self.directory, load, setup) as cluster:
          yield cluster


Part = typing.Callable[[Plan, Results], None]


def counted(number: int, thing: str) -> str:
  """As in "1 client" and "1,000 clients"."""
  return '{:,} {}{}'.format(number, thing, 's'[:number != 1])
