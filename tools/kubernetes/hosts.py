"""Hosts that consist of namespaces, on a network with no route out."""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Callable, Iterator

from harness import namespaces
from harness.commands import SYSTEM_PATH, run, start, succeeds
from harness.machine import Machine
from harness.network import Switch
from harness.wait import Failure, check, wait

ROOT = Path(__file__).resolve().parents[2]
# Only a failing run waits this long.
TIMEOUT_SECONDS = 120
_SWITCH = Switch()


def wait_until(description: str, condition: Callable[[], object]) -> None:
  wait(description, condition, TIMEOUT_SECONDS, pause=0.1)


@contextlib.contextmanager
def sandbox() -> Iterator[Path]:
  """Runs this program again in new namespaces, and yields a work directory.

  The kernel removes all processes, mounts and links when the program exits.
  After a Failure, the program exits with 1 and keeps the directory.
  """
  # This also hides the user's KUBECONFIG, ETCD_* and proxies.
  namespaces.isolate(SYSTEM_PATH)
  work = Path(tempfile.mkdtemp(prefix='jaco-kubernetes-'))
  os.environ['HOME'] = str(work)
  (work / 'logs').mkdir()
  try:
    _SWITCH.create()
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
    self._log_offset = log.stat().st_size if log.exists() else 0
    self._process = start(log, *command)

  def cpu_seconds(self) -> float:
    """Returns the user and system time of all threads so far."""
    stat = Path(f'/proc/{self._process.pid}/stat').read_text()
    user, system = stat.rpartition(')')[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf('SC_CLK_TCK')

  def expect_running(self) -> None:
    status = self._process.poll()
    check(status is None, f'{self._log.stem} exited with status {status}')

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
    check(self.wait_for_exit() == 0, f'{self._log.stem} failed')

  def terminate(self) -> None:
    self._process.terminate()
    self.wait_for_exit()

  def kill(self) -> None:
    self._process.kill()
    self.wait_for_exit()


class Host(Machine):
  """A machine with its own name, address and directories for Kubernetes."""

  def __init__(self, work: Path, number: int) -> None:
    super().__init__(_SWITCH, number, 'mount', 'uts')
    self.name = f'cp{number}'
    self._work = work
    self.boot()
    self.run('hostname', self.name)
    # kubeadm needs a default route. This one ends at the bridge.
    self.run('ip', 'route', 'add', 'default', 'dev', 'eth0')
    self.bind(self.path('/'), 'etc/kubernetes', 'var/lib', 'var/log', 'run')

  def path(self, path: str) -> Path:
    """Returns where a file of this host is visible from outside."""
    return self._work / self.name / path.lstrip('/')

  def url(self, port: int) -> str:
    return f'https://{self.address}:{port}'

  def run(self, *command: str | Path) -> str:
    return run(*self.enter, *command, seconds=TIMEOUT_SECONDS)

  def succeeds(self, *command: str | Path) -> bool:
    return succeeds(*self.enter, *command, seconds=TIMEOUT_SECONDS)

  def start(self, name: str, *command: str | Path) -> Process:
    return Process([*self.enter, *command],
                   self._work / 'logs' / f'{self.name}-{name}.log')
