"""Empty Debian hosts with systemd and sshd, and a laptop that can log in."""

import contextlib
import os
import shutil
import signal
import subprocess
import threading
from pathlib import Path
from typing import Iterator

from harness.systemd import SystemdHost
from harness.wait import check
from machines import REGISTRY, SWITCH
from shop_images import Layer
from stack import internet
from stack.hosts import Host

_HOME = '/var/tmp/ann'
_USERS = '''ssh-keygen -A
for user in admin guest; do
  useradd --create-home --shell /bin/bash --password '*' $user
  install -d -o $user /home/$user/.ssh
  install -o $user /root/key.pub /home/$user/.ssh/authorized_keys
done
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
update-ca-certificates
systemctl reset-failed
systemctl restart ssh'''


class Laptop(Host):
  """A machine on which commands run as the unprivileged user ann."""

  def __init__(self, work: Path, archive: Path) -> None:
    super().__init__(9, work, work)
    self.name = 'laptop'
    self.path = '/usr/bin'
    self.user_home = self.home / _HOME.lstrip('/')
    self._user: list[str] = []
    self.boot()
    self.shell(f'useradd --create-home --home-dir {_HOME} ann')
    shutil.copy(archive, self.user_home)
    self._user = ['setpriv', '--reuid=ann', '--regid=ann', '--clear-groups']
    self.directory = _HOME
    self.shell("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519")

  def _start(self, script: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [*self.enter, *self._user, 'env', '-i', f'HOME={_HOME}', 'USER=ann',
         f'PATH={self.path}', 'bash', '-ec', f'cd {self.directory}; {script}'],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        text=True, start_new_session=True)

  def attempt(self, script: str, stdin: str = '') -> tuple[int, str]:
    """Returns the exit code, and the output together with the errors."""
    process = self._start(script)
    output = process.communicate(stdin, timeout=1200)[0].strip()
    return process.returncode, output

  def shell(self, script: str, stdin: str = '') -> str:
    if not self._user:
      return super().shell(script, stdin)
    code, output = self.attempt(script, stdin)
    check(code == 0, f'{script} failed:\n{output}')
    return output

  def interrupt(self, script: str, line: str, seconds: float) -> None:
    """Kills the command and its ssh, `seconds` after it has printed `line`."""
    with self._start(script) as process:
      assert process.stdout
      output = ''
      while line not in output:
        more = process.stdout.readline()
        check(more, f'{script} did not print {line!r}:\n{output}')
        output += more
      with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(seconds)
      check(process.poll() is None, f'{script} has already finished')
      os.killpg(process.pid, signal.SIGKILL)
    # nsenter's child is now ours. Its zombie would keep the laptop running.
    with contextlib.suppress(ChildProcessError):
      os.waitpid(-process.pid, 0)

  def trust(self, host: 'DebianHost', name: str = '') -> None:
    """Records the host's key, as a first login does."""
    key = host.run('cat /etc/ssh/ssh_host_ed25519_key.pub')
    self.shell('cat >>~/.ssh/known_hosts', f'{name or host.address} {key}')

  def add_name(self, name: str, address: str) -> None:
    self.run('sh', '-c', f'echo {address} {name} >>/etc/hosts')

  def power_off(self) -> None:
    self._user, self.directory = [], '/'
    super().power_off()


class DebianHost(SystemdHost):
  """A host with the users admin, who may use sudo, and guest, who may not.

  It differs from a fresh installation only in what points it to the stand-ins
  for the registry, the DNS and the ACME CA.
  """

  def __init__(self, number: int, system: Path, work: Path,
               laptop: Laptop) -> None:
    super().__init__(SWITCH, number, str(system))
    self.home = work / self.name
    self.destination = f'admin@{self.address}'
    files = Layer(self.root)
    files.write('/etc/systemd/network/10-host.network.d/gateway.conf',
                f'[Network]\nGateway={internet.GATEWAY}\n')
    files.write('/etc/hosts', f'127.0.0.1 localhost\n127.0.1.1 {self.name}\n')
    files.write('/etc/resolv.conf', f'nameserver {internet.GATEWAY}\n')
    files.write('/usr/local/share/ca-certificates/acme.crt',
                (work / 'pebble.crt').read_text())
    files.write('/etc/containers/registries.conf.d/mirror.conf',
                '[[registry]]\nprefix = "docker.io"\n'
                f'location = "{REGISTRY}"\ninsecure = true\n')
    files.write('/etc/jaco/jacod.yaml', f'acme_ca: {internet.ACME_DIRECTORY}\n')
    files.write('/root/key.pub', laptop.shell('cat ~/.ssh/id_ed25519.pub'))

  def start(self) -> None:
    self.boot()
    self.run(_USERS)

  def files(self) -> set[str]:
    """Lists, with their times, the files that an installation would change."""
    return set(self.run(
        'find /etc /usr/bin /var/cache /var/lib/apt /var/lib/dpkg /var/tmp '
        "/tmp ! -type d -printf '%p %T@\\n'").splitlines())

  def version(self) -> str:
    """Returns the version of the installed package."""
    return self.run("dpkg-query -W -f '${Version}' jaco")

  def containers(self) -> set[str]:
    """Returns the ID and start time of each container's first process."""
    return set(self.run(r'''for process in /proc/[0-9]*; do
      grep -qsP '^NSpid:\t\d+\t1$' $process/status || continue
      cut -d' ' -f1,2,22 $process/stat || true
    done''').splitlines())


@contextlib.contextmanager
def command_lines() -> Iterator[set[str]]:
  """Samples the command lines of all machines. It may miss brief processes."""
  lines: set[str] = set()
  done = threading.Event()

  def sample() -> None:
    while not done.wait(0.1):
      for process in filter(str.isdigit, os.listdir('/proc')):
        with contextlib.suppress(OSError):
          lines.add(Path('/proc', process, 'cmdline').read_text('latin-1'))

  thread = threading.Thread(target=sample)
  thread.start()
  try:
    yield lines
  finally:
    done.set()
    thread.join()
