"""Machines that consist of namespaces, and share the host's files."""

import subprocess
from pathlib import Path

from harness.commands import child_of, run
from harness.namespaces import FLAGS
from harness.network import Switch
from harness.wait import check


class Machine:
  """A machine on a switch. `enter` is the prefix of commands that run there."""

  def __init__(self, switch: Switch, number: int, *kinds: str) -> None:
    """Takes the `kinds` of namespaces that it has besides the network's."""
    self.switch, self.number = switch, number
    self.address = switch.address(number)
    self._kinds = ['net', *kinds]
    self.is_on = False

  def boot(self) -> None:
    flags = [flag for kind in self._kinds for flag in FLAGS[kind]]
    # The shell reaps orphans. It exits when this program closes the pipe.
    self._init = subprocess.Popen(
        ['unshare', *flags, 'bash', '-c', 'echo; read'],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    check(self._init.stdout and self._init.stdout.readline(),
          'cannot create namespaces')
    self.pid = child_of(self._init) if 'pid' in self._kinds else self._init.pid
    self.enter = ['nsenter', f'--target={self.pid}',
                  *(f'--{kind}' for kind in self._kinds)]
    self.is_on = True
    self.switch.plug(self.number, self.pid)

  def power_off(self) -> None:
    """Kills all processes of its PID namespace. Unsynced writes survive."""
    if self.is_on:
      self.is_on = False
      self.switch.unplug(self.number)
      self._init.communicate()

  def run(self, *command: str | Path) -> str:
    return run(*self.enter, *command)

  def bind(self, home: Path, *directories: str) -> None:
    """Replaces each directory by the one of the same path below `home`."""
    assert 'mount' in self._kinds
    for directory in directories:
      (home / directory).mkdir(parents=True, exist_ok=True)
      self.run('mount', '--bind', home / directory, f'/{directory}')
