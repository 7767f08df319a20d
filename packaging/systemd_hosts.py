"""Boots copies of a Debian system as containers, each with its own systemd.

The caller must be root, in mount and network namespaces of its own.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from e2e_host import wait

_BRIDGE = 'hosts'
_NETWORK = '[Match]\nName=host0\n[Network]\nAddress={}/24\n'


def create_network() -> None:
  """Creates the hosts' bridge, and a private /run for systemd-nspawn."""
  subprocess.run(['mount', '-t', 'tmpfs', 'run', '/run'], check=True)
  subprocess.run(['ip', 'link', 'add', _BRIDGE, 'up', 'type', 'bridge'],
                 check=True)


def _own_cgroups() -> list[pathlib.Path]:
  """Returns this process's cgroups in the hierarchies that systemd manages."""
  top = pathlib.Path('/sys/fs/cgroup')
  mounts = ({'': top} if (top / 'cgroup.procs').exists() else
            {'': top / 'unified', 'name=systemd': top / 'systemd'})
  lines = pathlib.Path('/proc/self/cgroup').read_text().splitlines()
  return [mounts[kind] / path[1:]
          for _, kind, path in (line.split(':', 2) for line in lines)
          if kind in mounts and mounts[kind].exists()]


class SystemdHost:
  """The host node-NUMBER at 10.0.0.NUMBER, on an overlay of `system`."""

  def __init__(self, system: str, number: int):
    self.name = f'node-{number}'
    self.address = f'10.0.0.{number}'
    self._work = work = pathlib.Path(tempfile.mkdtemp(prefix='jaco-host-'))
    self.root = work / 'root'
    self.home = self.root / 'root'
    for name in ('root', 'upper', 'work'):
      (work / name).mkdir()
    subprocess.run(
        ['mount', '-t', 'overlay', 'overlay', self.root, '-o',
         f'lowerdir={system},upperdir={work}/upper,workdir={work}/work'],
        check=True)
    shutil.rmtree(self.root / 'var/lib/jaco', ignore_errors=True)
    (self.root / 'etc/hostname').write_text(self.name)
    (self.root / 'etc/hosts').write_text('127.0.0.1 localhost\n')
    (self.root / 'etc/machine-id').write_text(f'{number:032}\n')
    (self.root / 'etc/systemd/network/10-host.network').write_text(
        _NETWORK.format(self.address))
    self._cgroups = [parent / work.name for parent in _own_cgroups()]
    self._nspawn: subprocess.Popen[bytes] | None = None

  def boot(self) -> None:
    script = ''
    for cgroup in self._cgroups:
      cgroup.mkdir()
      script += f'echo $$ >{cgroup}/cgroup.procs; '
    # The interface of the previous boot may still exist.
    machine = os.urandom(4).hex()
    self._nspawn = subprocess.Popen(
        ['sh', '-ec', script + 'exec "$@"', '-', 'systemd-nspawn', '--quiet',
         '--boot', '--register=no', '--keep-unit', '--console=passive',
         '--link-journal=no', '--resolv-conf=off', f'--machine={machine}',
         f'--network-bridge={_BRIDGE}', f'--directory={self.root}',
         'systemd.wants=systemd-networkd.service'],
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    wait('systemd starts', self._init)
    self.expect('systemctl is-active jacod', 'active')
    self.expect('ip address', self.address)

  def _init(self) -> int:
    """Returns the PID of the container's systemd, or 0 if it does not run."""
    if self._nspawn is None:
      return 0
    found = subprocess.run(['pgrep', '-xP', str(self._nspawn.pid), 'systemd'],
                           capture_output=True, check=False)
    return int(found.stdout or 0)

  def attempt(self, command: str) -> subprocess.CompletedProcess[str]:
    """Runs `command` as root, in root's home directory."""
    init = self._init()
    assert init, f'{self.name} is not running'
    return subprocess.run(
        ['nsenter', '--all', f'--target={init}', 'bash', '-ec',
         'cd; ' + command], text=True, timeout=600, check=False,
        env={'PATH': '/usr/sbin:/usr/bin:/sbin:/bin', 'HOME': '/root'},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT)

  def run(self, command: str) -> str:
    """Returns the output of a command that must succeed."""
    done = self.attempt(command)
    assert done.returncode == 0, (
        f'{self.name}# {command}\n{done.stdout}' +
        self.attempt('journalctl -n 30').stdout)
    return done.stdout

  def expect(self, command: str, text: str = '') -> None:
    """Repeats `command` until it succeeds and prints `text`."""
    def is_done() -> bool:
      done = self.attempt(f'{command} || {{ sleep 0.5; false; }}')
      return done.returncode == 0 and text in done.stdout
    try:
      wait(f'{command} prints {text!r}', is_done)
    except AssertionError as error:
      raise AssertionError(self.run(command)) from error

  def configure(self, setting: str) -> None:
    self.run(f"echo '{setting}' >>/etc/jaco/jacod.yaml")
    self.run('systemctl restart jacod')

  def reboot(self) -> None:
    # This signal starts systemd's reboot.target.
    self.power_off(signal.SIGRTMIN + 5)
    self.boot()

  def power_off(self, signum: int = signal.SIGKILL) -> None:
    if self._nspawn is None:
      return
    if init := self._init():
      os.kill(init, signum)
    self._nspawn.wait(180)
    self._nspawn = None
    for cgroup in self._cgroups:
      for directory, _, _ in os.walk(cgroup, topdown=False):
        os.rmdir(directory)

  def close(self) -> None:
    self.power_off()
    subprocess.run(['umount', self.root], check=True)
    shutil.rmtree(self._work)
