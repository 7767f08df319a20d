"""The five cases in which jaco's federation differs from Nomad's on purpose.

Each function starts with only east running, and returns what has happened.
"""

import time
from typing import Callable, NamedTuple

from cli_checks.session import job
from dev_regions import JacoRegion
from harness.wait import check, wait
from region_commands import Cli

_POLICY = '/v1/acl/policy/precious'
# Nomad shows each of these faults within a few seconds.
_QUIET_SECONDS = 10


def _happens(condition: Callable[[], bool]) -> bool:
  deadline = time.monotonic() + _QUIET_SECONDS
  while not condition():
    if time.monotonic() > deadline:
      return False
    time.sleep(0.2)
  return True


def _add_policy(cli: Cli, region_name: str, token: str | None = None) -> None:
  cli.must(getattr(cli.regions, region_name), 'acl policy apply precious -',
           'node { policy = "read" }', token)


def _local_manager(cli: Cli, token: str | None = None) -> str:
  """Returns a management token of west that no replication touches."""
  return cli.must(cli.regions.west, 'acl token create -type management '
                  '-t "{{.SecretID}}"', token=token).strip()


def _fate_of_policy(cli: Cli, manager: str) -> str:
  """Has west follow east, which lacks the policy."""
  east, west, _ = cli.regions
  error = west.follow(east)
  check(not error, error)
  if isinstance(west, JacoRegion):
    west.api(manager).wait_for('/v1/federation/sync',
                               lambda sync: sync['state'] == 'held')
  west.api(manager).wait_for('/v1/acl/policies', lambda _: True)
  lost = _happens(lambda: not cli.has(west, _POLICY, manager))
  return 'west loses its policy' if lost else 'west keeps its policy'


def join_with_own_policy(cli: Cli) -> str:
  west = cli.regions.west
  west.start(authority='west')
  manager = _local_manager(cli, west.bootstrap())
  _add_policy(cli, 'west', manager)
  west.kill()
  return _fate_of_policy(cli, manager)


def rebuilt_authority(cli: Cli) -> str:
  east, west, _ = cli.regions
  cli.regions.join()
  manager = _local_manager(cli)
  _add_policy(cli, 'east')
  cli.await_copy(_POLICY)
  west.kill()
  east.wipe()
  east.start()
  east.bootstrap()
  if isinstance(west, JacoRegion):
    # Otherwise west would not even talk to the new cluster.
    west.start()
    west.host.call('POST', '/v1/federation/leave', '{}')
    west.kill()
  return _fate_of_policy(cli, manager)


def revocation_without_authority(cli: Cli) -> str:
  east, west, _ = cli.regions
  cli.regions.join()
  leaked = cli.new_token(east, '-global -type management')
  cli.await_copy('/v1/acl/token/' + leaked['AccessorID'])
  east.kill()
  cli.run(west, 'acl token delete ' + leaked['AccessorID'])
  refused = _happens(lambda: not cli.has(west, '/v1/jobs', leaked['SecretID']))
  return 'west refuses the token' if refused else 'the token still works'


def _lose_west(cli: Cli) -> None:
  east, west, token = cli.regions
  west.kill()
  wait('west has failed', lambda: east.api(token).call('/v1/regions') ==
       ['east'], seconds=120, pause=0.5)


def namespace_of_lost_region(cli: Cli) -> str:
  east, west, _ = cli.regions
  cli.regions.join()
  cli.must(east, 'namespace apply team')
  cli.await_copy('/v1/namespace/team')
  cli.must(west, 'job run -detach -namespace team -', job('member'))
  _lose_west(cli)
  code, output = cli.run(east, 'namespace delete team')
  check(code == 0 or 'west' in output, 'another refusal: ' + output)
  kept = cli.has(east, '/v1/namespace/team')
  return 'the namespace stays' if kept else 'the namespace is deleted'


def removed_region_returns(cli: Cli) -> str:
  east, west, _ = cli.regions
  cli.regions.join()
  _lose_west(cli)
  advice = cli.run(east, 'server force-leave -prune west-1.west')[1]
  if isinstance(east, JacoRegion) and 'jaco region remove west' in advice:
    east.host.command('region', 'remove', 'west')
  west.start()
  is_back = _happens(lambda: cli.has(east, '/v1/jobs?region=west'))
  return 'west is back' if is_back else 'west stays out'


class Trap(NamedTuple):
  title: str
  run: Callable[[Cli], str]
  nomad: str
  jaco: str


TRAPS = [
    Trap('A region with a policy of its own joins', join_with_own_policy,
         'west loses its policy', 'west keeps its policy'),
    Trap('The authoritative region is rebuilt empty', rebuilt_authority,
         'west loses its policy', 'west keeps its policy'),
    Trap('A global token is deleted while the authority is down',
         revocation_without_authority,
         'the token still works', 'west refuses the token'),
    Trap('A namespace is deleted while the region with its job is down',
         namespace_of_lost_region,
         'the namespace is deleted', 'the namespace stays'),
    Trap('A lost region is removed, and starts again', removed_region_returns,
         'west is back', 'west stays out'),
]
