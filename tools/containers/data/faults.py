"""Disks that can fill up, slow links, and an S3 server that can be killed."""

import contextlib
import os
import secrets
from pathlib import Path
from typing import Callable, Iterator

from harness import commands
from harness.commands import run, succeeds
from harness.disk import Filler
from harness.wait import wait
from stack.hosts import Host
from stack.internet import GATEWAY

AGENT_DIRECTORY = '/var/lib/jaco-agent'


def _new_disk(image: Path) -> Path:
  run('mkfs.ext4', '-q', '-m', '0', image, '6G')
  return image


def add_agent_disk(host: Host) -> None:
  image = _new_disk(host.home / 'agent.ext4')
  host.shell(f'mkdir {AGENT_DIRECTORY}; cat >>/etc/fstab; mount --all',
             f'{image} {AGENT_DIRECTORY} ext4 loop,noinit_itable\n')


def agent_disk(host: Host) -> Path:
  return Path(f'/proc/{host.pid}/root{AGENT_DIRECTORY}')


@contextlib.contextmanager
def full(disk: Path, free_bytes: int) -> Iterator[None]:
  filler = Filler(disk)
  filler.fill(leave=free_bytes)
  try:
    yield
  finally:
    filler.free()


def _traffic(host: Host) -> int:
  counts = Path(f'/proc/{host.pid}/net/dev').read_text().split('eth0:')[1]
  return int(counts.split()[0]) + int(counts.split()[8])


@contextlib.contextmanager
def slow_link(host: Host) -> Iterator[Callable[[], bool]]:
  """Yields a function that says whether a copy is in progress on the link."""
  ends = (['env'], f'port{host.number}'), (host.enter, 'eth0')
  for enter, link in ends:
    run(*enter, 'tc', 'qdisc', 'add', 'dev', link, 'root', 'tbf',
        'rate', '80mbit', 'burst', '128k', 'latency', '50ms')
  before = _traffic(host)
  try:
    yield lambda: _traffic(host) > before + 8_000_000
  finally:
    for enter, link in ends:
      run(*enter, 'tc', 'qdisc', 'delete', 'dev', link, 'root')


class Minio:
  """An S3 server on the hosts' switch."""

  ADDRESS = f'{GATEWAY}:9000'

  def __init__(self, work: Path, program: Path) -> None:
    self._work, self._program = work, program
    self.disk = work / 'minio'
    self.disk.mkdir()
    run('mount', '-o', 'loop,noinit_itable', _new_disk(work / 'minio.ext4'),
        self.disk)
    user, password = 'backups', secrets.token_hex(16)
    self.keys = f'AWS_ACCESS_KEY_ID={user} AWS_SECRET_ACCESS_KEY={password}'
    os.environ.update(MINIO_ROOT_USER=user, MINIO_ROOT_PASSWORD=password,
                      MINIO_UPDATE='off', MINIO_BROWSER='off')
    self.start()

  def start(self) -> None:
    self._process = commands.start(
        self._work / 'minio.log', 'env', f'HOME={self._work}', self._program,
        'server', '--address', self.ADDRESS, self.disk / 'objects')
    wait('MinIO starts', lambda: succeeds(
        'curl', '--fail', f'http://{self.ADDRESS}/minio/health/cluster'))

  def kill(self) -> None:
    self._process.kill()
    self._process.wait()

  def close(self) -> None:
    self.kill()
    run('umount', self.disk)
