"""Test helpers for etcd clients and for servers started with etcd's flags."""

import base64
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Optional

from harness.commands import run, start
from harness.network import free_port
from harness.wait import wait

SECONDS_MAX = 60


def encode(text: str) -> str:
  """Returns `text` in base64, as the JSON gateway expects bytes."""
  return base64.b64encode(text.encode()).decode()


class Client:
  """Runs etcd clients against the given local ports."""

  def __init__(self, *ports: int) -> None:
    self.urls = ['http://127.0.0.1:%d' % port for port in ports]
    self.command = ['etcdctl', '--endpoints', ','.join(self.urls)]

  def run(self, *arguments: str, text: str = '') -> subprocess.CompletedProcess:
    """Runs etcdctl and returns the completed process."""
    return subprocess.run(self.command + list(arguments), input=text,
                          capture_output=True, text=True, check=False,
                          timeout=SECONDS_MAX)

  def do(self, *arguments: str, text: str = '') -> str:
    """Runs an etcdctl command that must succeed; returns its output."""
    return run(*self.command, *arguments, stdin=text, seconds=SECONDS_MAX)

  def get(self, key: str) -> str:
    """Returns the value of `key`."""
    return self.do('get', key, '--print-value-only').strip()

  def works(self) -> bool:
    """Returns True if a key can be written."""
    return self.run('put', 'does-it-work', 'yes').returncode == 0

  def post(self, path: str, request: object) -> dict:
    """Posts `request` to the JSON gateway and returns the response."""
    return json.loads(run('curl', '-sS', '--max-time', '20',
                          self.urls[0] + path, '-d', json.dumps(request)))


class Member:
  """A server that is started with etcd's flags."""

  def __init__(self, program: str, name: str, root: str) -> None:
    self.program, self.name = program, name
    self.client_port, self.peer_port = free_port(), free_port()
    self.data = os.path.join(root, name)
    self._log = Path(root, name + '.log')
    self.process: Optional[subprocess.Popen] = None

  @property
  def url(self) -> str:
    return f'http://127.0.0.1:{self.client_port}'

  @property
  def peer_url(self) -> str:
    return f'http://127.0.0.1:{self.peer_port}'

  def start(self, *flags: str, scheme: str = 'http', peer_scheme: str = 'http',
            program: str = '') -> None:
    """Starts the server with the additional `flags`."""
    client = self.url.replace('http', scheme)
    peer = self.peer_url.replace('http', peer_scheme)
    self.process = start(
        self._log, program or self.program, '--name', self.name,
        '--data-dir=' + self.data, '--listen-client-urls', client,
        '--advertise-client-urls', client, '--listen-peer-urls', peer,
        '--initial-advertise-peer-urls', peer, *flags)

  def log(self) -> str:
    """Returns everything that the server has logged."""
    return self._log.read_text('utf-8')

  def wait_until_published(self) -> None:
    """Waits until the server logs that it is serving clients."""
    try:
      wait('it serves', lambda: 'published' in self.log())
    except AssertionError as failure:
      raise AssertionError(self.log()) from failure

  def stop(self, signum: int = signal.SIGTERM) -> int:
    """Stops the server and returns its exit code."""
    assert self.process is not None
    self.process.send_signal(signum)
    return self.process.wait(20)
