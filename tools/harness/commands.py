"""Runs programs."""

import re
import subprocess
from pathlib import Path

from harness.wait import Failure, check

SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin'


def run(*command: str | Path, stdin: str = '', seconds: float = 600) -> str:
  """Returns the standard output of a command that must succeed."""
  text = ' '.join(map(str, command))
  try:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True,
                          timeout=seconds)
  except subprocess.TimeoutExpired as error:
    raise Failure(f'{text} timed out:\n{error.stderr!r}') from None
  check(done.returncode == 0, f'{text} failed:\n{done.stdout}{done.stderr}')
  return done.stdout


def shell(script: str) -> str:
  return run('sh', '-ec', script)


def succeeds(*command: str | Path, seconds: float = 600) -> bool:
  try:
    run(*command, seconds=seconds)
  except (Failure, OSError):
    return False
  return True


def start(log: Path, *command: str | Path) -> subprocess.Popen[bytes]:
  """Starts a program in the background. Its output is appended to `log`."""
  with log.open('ab') as file:
    return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file,
                            stderr=file)


def libraries_of(program: str | Path) -> list[Path]:
  """Returns the shared libraries of a program, and its loader."""
  # ldd fails for a static program, which has none.
  listing = subprocess.run(['ldd', program], capture_output=True, text=True)
  return [Path(path) for path in re.findall(r'/\S+', listing.stdout)]


def is_system_library(library: Path) -> bool:
  """Whether it is in the loader's default directories."""
  return str(library).startswith(('/lib', '/usr/lib'))


def child_of(process: subprocess.Popen[bytes]) -> int:
  return int(run('pgrep', '--parent', str(process.pid)))
