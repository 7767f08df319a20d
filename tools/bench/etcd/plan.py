"""Schedules the benchmarks.

Each round runs every system once, so that noise from the machine affects all
systems alike.
"""

import dataclasses
import pathlib
import typing

from etcd_cluster import Cluster, Setup, System
from results import Results


@dataclasses.dataclass(frozen=True)
class Plan:
  """The settings that all benchmarks share."""
  systems: typing.Sequence[System]  # jaco first
  programs: pathlib.Path  # build output of tools/bench
  directory: pathlib.Path
  rounds: int
  time_ms: int
  clients: typing.Sequence[int]
  keys: int  # number of keys for the benchmarks that fill the store

  def alone(self) -> 'Plan':
    """Returns a copy of this plan that measures only jaco."""
    return dataclasses.replace(self, systems=self.systems[:1])

  def turns(self, setup: Setup = Setup()) -> typing.Iterator[Cluster]:
    """Yields a new cluster per system and round, rotating their order."""
    load = str(self.programs / 'etcd/etcd_load')
    for number in range(self.rounds):
      place = number % len(self.systems)
      for system in [*self.systems[place:], *self.systems[:place]]:
        with Cluster(system, self.directory, load, setup) as cluster:
          yield cluster


Part = typing.Callable[[Plan, Results], None]


def counted(number: int, thing: str) -> str:
  """Returns text such as "1 client" or "1,000 clients"."""
  return '{:,} {}{}'.format(number, thing, 's'[:number != 1])
