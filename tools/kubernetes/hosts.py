"""Hosts that consist of namespaces, on a network with no route out."""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable, Iterator

ROOT = Path(__file__).resolve().parents[2]
# Only a failing run waits this long.
TIMEOUT_SECONDS = 120
SYSTEM_PATH = '/usr/sbin:/usr/bin'
_SUBNET = '10.77.0'


class Failure(Exception):
  """An expectation of the check was not met."""


def expect(condition: object, message: str) -> None:
  if not condition:
    raise Failure(message)


def wait_until(description: str, condition: Callable[[], object]) -> None:
  deadline = time.monotonic() + TIMEOUT_SECONDS
  while not condition():
    expect(time.monotonic() < deadline,
           f'timed out waiting until {description}')
    time.sleep(0.1)


def run(*command: str | Path) -> str:
  """Runs a command that must succeed. Returns its standard output."""
  text = ' '.join(map(str, command))
  try:
    result = subprocess.run(command, stdin=subprocess.DEVNULL, text=True,
                            capture_output=True, timeout=TIMEOUT_SECONDS)
  except subprocess.TimeoutExpired as error:
    raise Failure(f'{text} timed out:\n{error.stderr!r}') from None
  expect(result.returncode == 0,
         f'{text} failed:\n{result.stdout}{result.stderr}')
  return result.stdout


@contextlib.contextmanager
def sandbox() -> Iterator[Path]:
  """Runs this program again in new namespaces, and yields a work directory.

  The kernel removes all processes, mounts and links when the program exits.
  After a Failure, the program exits with 1 and keeps the directory.
  """
  if 'JACO_KUBERNETES_SANDBOX' not in os.environ:
    user = ['--map-root-user'] if os.geteuid() else []
    # The empty environment hides the user's KUBECONFIG, ETCD_* and proxies.
    os.execve('/usr/bin/unshare',
              ['unshare', *user, '--net', '--pid', '--kill-child',
               '--mount-proc', sys.executable, *sys.argv],
              {'JACO_KUBERNETES_SANDBOX': '1', 'PATH': SYSTEM_PATH})
  work = Path(tempfile.mkdtemp(prefix='jaco-kubernetes-'))
  os.environ['HOME'] = str(work)
  (work / 'logs').mkdir()
  try:
    run('ip', 'link', 'add', 'switch', 'up', 'address', '02:00:00:00:00:01',
        'type', 'bridge')
    run('ip', 'address', 'add', f'{_SUBNET}.254/24', 'dev', 'switch')
    # An overlay adds a mount point to /etc and hides the real name servers.
    (work / 'etc/kubernetes').mkdir(parents=True)
    (work / 'etc/resolv.conf').touch()
    (work / 'etc/hosts').write_text('127.0.0.1 localhost\n')
    run('mount', '-t', 'overlay', '-o', f'lowerdir={work}/etc:/etc', 'etc',
        '/etc')
    yield work
  except Failure as failure:
    for log in sorted((work / 'logs').iterdir()):
      lines = log.read_text(errors='replace').splitlines()[-8:]
      print(f'--- {log.name}', *(line[:240] for line in lines), sep='\n')
    print(f'FAILED: {failure}\nThe logs are in {work}/logs.')
    sys.exit(1)
  shutil.rmtree(work)


class Process:
  """A program that runs in the background and appends to a log."""

  def __init__(self, command: list[str | Path], log: Path) -> None:
    self._log = log
    with log.open('ab') as output:
      self._log_offset = output.tell()
      self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output)

  def cpu_seconds(self) -> float:
    """Returns the user and system time of all threads so far."""
    stat = Path(f'/proc/{self._process.pid}/stat').read_text()
    user, system = stat.rpartition(')')[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf('SC_CLK_TCK')

  def expect_running(self) -> None:
    status = self._process.poll()
    expect(status is None, f'{self._log.stem} exited with status {status}')

  def wait_until(self, description: str,
                 condition: Callable[[], object]) -> None:
    """Waits for a condition, but fails at once if the program exits."""
    def holds() -> object:
      self.expect_running()
      return condition()
    wait_until(description, holds)

  def wait_for_output(self, text: str) -> None:
    self.wait_until(
        f'{self._log.stem} prints "{text}"',
        lambda: text.encode() in self._log.read_bytes()[self._log_offset:])

  def wait_for_exit(self) -> int:
    try:
      return self._process.wait(TIMEOUT_SECONDS)
    except subprocess.TimeoutExpired:
      raise Failure(f'{self._log.stem} did not exit') from None

  def wait_for_success(self) -> None:
    expect(self.wait_for_exit() == 0, f'{self._log.stem} failed')

  def terminate(self) -> None:
    self._process.terminate()
    self.wait_for_exit()

  def kill(self) -> None:
    self._process.kill()
    self.wait_for_exit()


class Host:
  """A machine with its own name, address and directories for Kubernetes."""

  def __init__(self, work: Path, number: int) -> None:
    self.name = f'cp{number}'
    self.address = f'{_SUBNET}.{number}'
    self._work = work
    self._holder = subprocess.Popen(
        ['unshare', '--net', '--mount', '--uts', 'sh', '-c',
         'echo; exec sleep infinity'], stdout=subprocess.PIPE)
    expect(self._holder.stdout and self._holder.stdout.readline(),
           'cannot create namespaces')
    pid = str(self._holder.pid)
    self._enter = ['nsenter', '--target', pid, '--net', '--mount', '--uts']
    run('ip', 'link', 'add', self.name, 'up', 'master', 'switch', 'type',
        'veth', 'peer', 'name', 'eth0', 'netns', pid)
    self.run('hostname', self.name)
    self.run('ip', 'address', 'add', f'{self.address}/24', 'dev', 'eth0')
    for link in ('lo', 'eth0'):
      self.run('ip', 'link', 'set', link, 'up')
    # kubeadm needs a default route. This one ends at the bridge.
    self.run('ip', 'route', 'add', 'default', 'dev', 'eth0')
    for directory in ('/etc/kubernetes', '/var/lib', '/var/log', '/run'):
      self.path(directory).mkdir(parents=True)
      self.run('mount', '--bind', self.path(directory), directory)

  def path(self, path: str) -> Path:
    """Returns where a file of this host is visible from outside."""
    return self._work / self.name / path.lstrip('/')

  def url(self, port: int) -> str:
    return f'https://{self.address}:{port}'

  def run(self, *command: str | Path) -> str:
    return run(*self._enter, *command)

  def succeeds(self, *command: str | Path) -> bool:
    try:
      self.run(*command)
    except Failure:
      return False
    return True

  def start(self, name: str, *command: str | Path) -> Process:
    return Process([*self._enter, *command],
                   self._work / 'logs' / f'{self.name}-{name}.log')
