"""Runs one jacod in a temporary directory, and calls it."""

import contextlib
import fcntl
import http.client
import json
import os
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import IO, Any, Iterator

from harness.network import free_port
from harness.wait import Failure, check, wait

# A server may respond and close before it has received the whole request.
_CLOSED_EARLY = (BrokenPipeError, ConnectionResetError)


class UnixConnection(http.client.HTTPConnection):

  def __init__(self, path: str, timeout: float = 60) -> None:
    super().__init__('localhost', timeout=timeout)
    self._path = path

  def connect(self) -> None:
    self.sock = socket.socket(socket.AF_UNIX)
    self.sock.settimeout(self.timeout)
    self.sock.connect(self._path)

  def call(self, method: str, target: str, body: Any = None) -> tuple[int, Any]:
    with contextlib.suppress(*_CLOSED_EARLY):
      self.request(method, target, body)
    response = self.getresponse()
    return response.status, json.loads(response.read())


def open_private(path: str, mode: str = 'w') -> IO[Any]:
  """Opens a file that only its owner may read, as jacod requires for keys."""
  file = open(path, mode)
  os.chmod(path, 0o600)
  return file


def agent_in(directory: str) -> int | None:
  """Returns the PID of the agent that has locked `directory`."""
  form = 'hhqqi4x'  # struct flock
  try:
    with open(os.path.join(directory, 'LOCK'), 'rb') as file:
      asked = struct.pack(form, fcntl.F_WRLCK, os.SEEK_SET, 0, 1, 0)
      lock = struct.unpack(form, fcntl.fcntl(file, fcntl.F_GETLK, asked))
  except OSError:
    return None
  return None if lock[0] == fcntl.F_UNLCK else lock[-1]


class Host:
  """A directory with a configuration, and the jacod that uses it."""

  def __init__(self, jacod: str, jaco: str, **settings: Any) -> None:
    self.use(jacod, jaco)
    self.root = tempfile.mkdtemp(prefix='jaco-e2e-', dir='/tmp')
    self.config = os.path.join(self.root, 'jacod.yaml')
    self.socket = os.path.join(self.root, 'jaco.sock')
    self.data = settings.get('data_dir', os.path.join(self.root, 'data'))
    # The server shares the file's offset, so readers must not move it.
    self.log = open(os.path.join(self.root, 'log'), 'a+b')
    self.process: Any = None
    self.prefix: list[str] = []  # A command that runs jacod.
    # Without an agent, only the test writes to the cluster.
    self.has_agent = False
    self.settings = {'node_name': 'node-1', 'data_dir': self.data,
                     'unix_socket': self.socket,
                     'listen_addr': f'127.0.0.1:{free_port()}',
                     'cluster_addr': f'127.0.0.1:{free_port()}'}
    self.configure(**settings)

  @property
  def name(self) -> str:
    return self.settings['node_name']

  @property
  def api(self) -> str:
    return self.settings['listen_addr']

  @property
  def agent_dir(self) -> str:
    return self.settings.get('agent_dir') or os.path.join(self.data, 'agent')

  def configure(self, **settings: Any) -> None:
    """Changes settings. None removes one, and lists are written as YAML."""
    self.settings.update(settings)
    secret = self.settings.get('bootstrap_key') is not None
    with open_private(self.config) if secret else open(self.config, 'w') as out:
      for key, value in self.settings.items():
        if value is not None:
          form = '%s: %s\n' if str(value).startswith('[') else '%s: "%s"\n'
          out.write(form % (key, value))

  def use(self, jacod: str, jaco: str) -> None:
    """Selects the programs for the next start."""
    self.programs = self._jacod, self._jaco = [jacod, jaco]

  def launch(self, *flags: str) -> None:
    # Older releases ignore the variable, but would reject the key in a file.
    self.process = subprocess.Popen(
        [*self.prefix, self._jacod, '--config', self.config, *flags],
        stderr=self.log,
        env=dict(os.environ, JACO_AGENT=str(self.has_agent).lower()))

  def start(self, *flags: str) -> None:
    self.launch(*flags)
    self.wait_until_up()

  def wait_until_up(self) -> None:
    def is_up() -> bool:
      check(self.process.poll() is None, 'jacod has exited')
      with contextlib.suppress(OSError):
        return self.call('GET', '/v1/health')[1]['lifecycle'] != 'starting'
      return False

    try:
      wait('jacod responds', is_up)
    except Failure as failure:
      raise Failure(f'{failure}:\n{self.read_log()}') from None

  def refuse_to_start(self) -> str:
    """Starts jacod, which must exit with 1. Returns its error."""
    self.launch()
    code = self.process.wait(60)
    check(code == 1, f'exit code {code}:\n{self.read_log()}')
    return [line for line in self.read_log().splitlines()
            if not line.startswith('Next: ')][-1]

  def stop(self, signum: int = signal.SIGTERM) -> int:
    self.process.send_signal(signum)
    return self.process.wait(20)

  def kill(self) -> None:
    if self.process:
      self.process.kill()
      self.process.wait()

  def kill_agent(self) -> None:
    if pid := agent_in(self.agent_dir):
      with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)
      wait('the agent exits', lambda: agent_in(self.agent_dir) != pid)

  def kill_with_tasks(self) -> None:
    """Kills the server, its agent and the tasks that run in its directory."""
    self.kill()
    self.kill_agent()
    for process in Path('/proc').glob('[0-9]*'):
      with contextlib.suppress(OSError):
        if os.readlink(process / 'cwd').startswith(self.root + '/'):
          os.kill(int(process.name), signal.SIGKILL)

  def close(self) -> None:
    self.kill()
    self.log.close()

    # An agent that has just started has no lock yet, but creates files.
    def is_removed() -> bool:
      self.kill_agent()
      shutil.rmtree(self.root, ignore_errors=True)
      return not os.path.exists(self.root)
    wait('the removal of ' + self.root, is_removed)

  def read_log(self) -> str:
    file = self.log.fileno()
    return os.pread(file, os.fstat(file).st_size, 0).decode()

  def print_logs(self) -> None:
    for log in Path(self.root, 'log'), Path(self.agent_dir, 'agent.log'):
      with contextlib.suppress(OSError):
        print(f'--- {self.name}: {log.name}', log.read_text(errors='replace'),
              sep='\n', file=sys.stderr)

  def call(self, method: str, target: str, body: Any = None,
           timeout: float = 60) -> tuple[int, Any]:
    """Calls the Unix socket. Returns the status and the parsed JSON."""
    with contextlib.closing(UnixConnection(self.socket, timeout)) as connection:
      return connection.call(method, target, body)

  @contextlib.contextmanager
  def https(self, method: str, target: str, headers: dict[str, str],
            body: Any = None, context: ssl.SSLContext | None = None
            ) -> Iterator[http.client.HTTPResponse]:
    """Calls the API over TLS. By default, trusts only the cluster's CA."""
    context = context or ssl.create_default_context(
        cafile=os.path.join(self.data, 'node', 'ca.crt'))
    with contextlib.closing(http.client.HTTPSConnection(
        self.api, context=context, timeout=60)) as connection:
      connection.request(method, target, body, headers)
      yield connection.getresponse()

  def raw(self, data: bytes, seconds: float = 60) -> bytes:
    """Sends bytes. Returns all that the server sends before it closes."""
    response = b''
    with socket.socket(socket.AF_UNIX) as connection:
      connection.settimeout(seconds)
      connection.connect(self.socket)
      with contextlib.suppress(*_CLOSED_EARLY):
        connection.sendall(data)
      with contextlib.suppress(ConnectionResetError):
        while chunk := connection.recv(65536):
          response += chunk
    return response

  def issue(self, identity: str) -> tuple[int, Any]:
    return self.call('POST', '/v1/token', json.dumps({'identity': identity}))

  def identities(self) -> set[str]:
    """Waits for a leader, and returns the identities that have tokens."""
    body: Any = None

    def is_listed() -> bool:
      nonlocal body
      status, body = self.call('GET', '/v1/tokens')
      return status == 200
    wait('a list of tokens', is_listed)
    return {token['identity'] for token in body['tokens']}

  def jaco(self, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([self._jaco, *arguments, '--socket', self.socket],
                          capture_output=True, text=True, timeout=60)

  def command(self, *arguments: str) -> str:
    """Returns the output of a jaco command that must succeed."""
    done = self.jaco(*arguments)
    check(done.returncode == 0, f'jaco {arguments[:2]}: {done.stderr}')
    return done.stdout

  def init(self, *flags: str) -> str:
    """Bootstraps a cluster. Returns the operator token."""
    output = self.command('cluster', 'init', *flags)
    # On a busy CPU, servers exceed the default of 200 ms and never get a vote.
    self.set_autopilot(LastContactThreshold='5s')
    return output.split('operator_token:')[1].split()[0]

  def set_autopilot(self, **fields: str) -> None:
    target = '/v1/operator/autopilot/configuration'

    def is_set() -> bool:
      status, old = self.call('GET', target)
      return status == 200 and self.call(
          'PUT', target, json.dumps(old | fields))[0] == 200
    wait(f'autopilot accepts {fields}', is_set)

  def new_join_token(self, *arguments: str) -> str:
    issued = self.command('node', 'issue-join-token', *arguments)
    return issued.split('--token=')[1].split()[0]

  def join(self, member: 'Host') -> str:
    return self.command('node', 'join', '--peer', member.api, '--token',
                        member.new_join_token())
