"""Moves this program into namespaces, whose contents vanish when it exits."""

import os
import sys

from harness.commands import run, succeeds

_VARIABLE = 'JACO_NAMESPACES'
FLAGS = {'mount': ['--mount'], 'net': ['--net'], 'uts': ['--uts'],
         'pid': ['--pid', '--kill-child', '--mount-proc']}
_PROBES = {
    'mount': 'mount -t tmpfs -o size=1m none /mnt',
    'net': 'ip link add type veth && ip link add type bridge',
}


def enter(*wanted: str) -> None:
  """Restarts this program in the `wanted` namespaces, or else in one or none.

  JACO_OUTER_PID then has the ID by which the host knows the program.
  """
  if _VARIABLE in os.environ or not wanted:
    if have('net'):
      run('ip', 'link', 'set', 'lo', 'up')
    return
  for kinds in [wanted, *((kind,) for kind in wanted)]:
    flags = [flag for kind in kinds for flag in FLAGS[kind]]
    probe = ' && '.join(_PROBES.get(kind, 'true') for kind in kinds)
    for command in ['unshare', *flags], ['unshare', '--map-root-user', *flags]:
      if succeeds(*command, 'sh', '-c', probe):
        os.environ[_VARIABLE] = ','.join(kinds)
        os.environ['JACO_OUTER_PID'] = str(os.getpid())
        os.execvp('unshare', [*command, sys.executable, *sys.argv])


def have(*kinds: str) -> bool:
  """Returns whether enter() has created all of these namespaces."""
  return set(kinds) <= set(os.environ.get(_VARIABLE, '').split(','))


def isolate(path: str) -> None:
  """Enters all namespaces or exits. Of the environment, only PATH remains."""
  if _VARIABLE not in os.environ:
    os.environ.clear()
    os.environ['PATH'] = path
  enter(*FLAGS)
  if not have(*FLAGS):
    sys.exit('namespaces are not permitted here; run this program as root')
