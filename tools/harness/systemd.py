"""Boots Debian systems as containers, each with its own systemd.

The caller must be root, in mount and network namespaces of its own.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import uuid
from pathlib import Path

from harness import namespaces
from harness.cgroups import Cgroups
from harness.commands import SYSTEM_PATH, is_system_library, libraries_of, run
from harness.machine import Machine
from harness.network import Switch
from harness.wait import Failure, check, wait

_PACKAGING = Path(__file__).resolve().parents[2] / 'packaging'
# Completes a system that has only /usr. It has no enabled services.
_SKELETON = '''cd "$0"
mkdir -p etc root var/lib usr/local/bin
cp -a /bin /sbin /lib* .
cp -a /etc/alternatives /etc/ld.so.cache /etc/os-release etc
if [ -d /etc/containers ]; then cp -a /etc/containers etc; fi
cp usr/share/base-passwd/passwd.master etc/passwd
cp usr/share/base-passwd/group.master etc/group
systemd-sysusers --root "$0"'''
# Waits until it has been moved to its cgroups. nspawn keeps its state in /run.
_LAUNCH = 'read -r _; mount -t tmpfs run /run; exec "$@"'
# Container runtimes write to the controllers, which nspawn mounts read-only.
# Debian 13's systemd must be told to accept a kernel with cgroups v1.
_INIT = '''findmnt -nlt cgroup -o TARGET | xargs -rn1 mount -o remount,bind,rw
exec /lib/systemd/systemd systemd.wants=systemd-networkd.service \\
  SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 $([ -e /sys/fs/cgroup/cgroup.procs ] ||
    echo systemd.unified_cgroup_hierarchy=0)'''


class SystemdHost:
  """The host node-NUMBER. Its files are in `root`, and survive a reboot."""

  def __init__(self, switch: Switch, number: int, system: str = '') -> None:
    """Starts from the directory `system`, or else from only our /usr.

    Only /usr is an overlay, because containers cannot keep their layers on one.
    """
    check(namespaces.have('mount'), 'a host needs a private mount namespace')
    self._machine = Machine(switch, number)
    self.name, self.address = f'node-{number}', self._machine.address
    self._work = work = Path(tempfile.mkdtemp(prefix='jaco-host-'))
    self.root = work / 'root'
    self.home = self.root / 'root'
    self._overlay = self.root / 'usr'
    for directory in self._overlay, work / 'upper', work / 'work':
      directory.mkdir(parents=True)
    if not system:
      (work / 'upper/local').mkdir()
      os.setxattr(work / 'upper/local', 'trusted.overlay.opaque', b'y')
    run('mount', '-t', 'overlay', 'overlay', self._overlay, '-o',
        f'lowerdir={system}/usr,upperdir={work}/upper,'
        f'workdir={work}/work')
    if system:
      run('cp', '-a', '--target-directory', self.root,
          *(path for path in Path(system).iterdir() if path.name != 'usr'))
    else:
      run('sh', '-ec', _SKELETON, self.root)
    self.write('/etc/hostname', self.name)
    self.write('/etc/hosts', '127.0.0.1 localhost\n')
    self.write('/etc/machine-id', uuid.uuid4().hex + '\n')
    self.write('/etc/systemd/network/10-host.network',
               f'[Match]\nName=eth0\n[Network]\nAddress={self.address}/24\n'
               'KeepConfiguration=yes\n')

  def path(self, path: str) -> Path:
    """Returns where a file of this host is. Absolute links lead outside."""
    root = Path(f'/proc/{self._pid}/root') if self._machine.is_on else self.root
    return root / path.lstrip('/')

  def write(self, path: str, text: str) -> None:
    self.path(path).parent.mkdir(parents=True, exist_ok=True)
    self.path(path).write_text(text)

  def copy(self, source: str | Path, path: str) -> None:
    """Copies a file or a directory to `path` on this host."""
    self.path(path).parent.mkdir(parents=True, exist_ok=True)
    run('cp', '-RHT', source, self.path(path))

  def boot(self) -> None:
    """Returns when systemd has started the enabled units."""
    self._cgroups = Cgroups(self._work.name)
    self._machine.boot()
    self._pid = 0
    self._nspawn = subprocess.Popen(
        ['unshare', '--mount', 'sh', '-ec', _LAUNCH, '-', 'systemd-nspawn',
         '--quiet', '--register=no', '--keep-unit', '--console=passive',
         '--link-journal=no', '--resolv-conf=off', '--timezone=off',
         '--system-call-filter=@keyring bpf', '--kill-signal=SIGKILL',
         f'--network-namespace-path=/proc/{self._machine.pid}/ns/net',
         f'--machine={self.name}', f'--directory={self.root}',
         '--capability=CAP_NET_ADMIN', '/bin/sh', '-ec', _INIT],
        env={'PATH': SYSTEM_PATH, 'SYSTEMD_NSPAWN_API_VFS_WRITABLE': 'network'},
        stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    assert self._nspawn.stdin
    with self._nspawn.stdin as gate:
      self._cgroups.adopt(self._nspawn.pid)
      gate.write(b'\n')
    wait('systemd starts', self._find_init)
    self.expect('systemctl is-active multi-user.target')

  def _find_init(self) -> int:
    check(self._nspawn.poll() is None, 'systemd-nspawn has exited')
    with contextlib.suppress(Failure):
      self._pid = int(run('pgrep', '-xP', str(self._nspawn.pid), 'systemd'))
    return self._pid

  def attempt(self, command: str) -> subprocess.CompletedProcess[str]:
    """Runs `command` as root, in root's home directory."""
    check(self._machine.is_on, f'{self.name} is not running')
    return subprocess.run(
        ['nsenter', '--all', f'--target={self._pid}', 'bash', '-ec',
         'cd; ' + command], text=True, timeout=600, check=False,
        env={'PATH': f'{SYSTEM_PATH}:/usr/local/bin', 'HOME': '/root'},
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT)

  def run(self, command: str) -> str:
    """Returns the output of a command that must succeed."""
    done = self.attempt(command)
    if done.returncode != 0:
      raise Failure(f'{self.name}# {command}\n{done.stdout}' +
                    self.attempt('journalctl -n 30').stdout)
    return done.stdout

  def expect(self, command: str, text: str = '') -> None:
    """Repeats `command` until it succeeds and prints `text`."""
    def is_done() -> bool:
      done = self.attempt(command)
      return done.returncode == 0 and text in done.stdout
    try:
      wait(f'{command} prints {text!r}', is_done, pause=0.2)
    except Failure as error:
      raise Failure(self.run(command)) from error

  def install_jaco(self, jacod: str, jaco: str) -> None:
    """Starts these programs with the package's units, user and settings."""
    self.copy(jacod, '/usr/local/bin/jacod')
    self.copy(jaco, '/usr/local/bin/jaco')
    for library in libraries_of(jacod):
      if not is_system_library(library):
        self.copy(library, f'/usr/local/lib/{library.name}')
    self.run('ldconfig /usr/local/lib')
    self.copy(_PACKAGING / 'jacod.yaml', '/etc/jaco/jacod.yaml')
    self.copy(_PACKAGING / 'jaco.sysusers', '/etc/sysusers.d/jaco.conf')
    for unit in 'jacod.service', 'jaco-agent.service':
      self.copy(_PACKAGING / unit, f'/etc/systemd/system/{unit}')
    self.run('systemd-sysusers; systemctl enable --now jacod jaco-agent')

  def configure(self, setting: str) -> None:
    self.run(f"echo '{setting}' >>/etc/jaco/jacod.yaml")
    self.run('systemctl restart jacod')

  def reboot(self) -> None:
    # This signal starts systemd's reboot.target.
    self.power_off(signal.SIGRTMIN + 5)
    self.boot()

  def power_off(self, signum: int = signal.SIGKILL) -> None:
    """Kills all processes. Unsynced writes survive."""
    if not self._machine.is_on:
      return
    if self._nspawn.poll() is None:
      os.kill(self._pid or self._nspawn.pid, signum)
    self._nspawn.wait(180)
    self._machine.power_off()
    wait('the removal of the cgroups', self._cgroups.remove)

  def close(self) -> None:
    self.power_off()
    run('umount', self._overlay)
    shutil.rmtree(self._work)
