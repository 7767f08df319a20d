"""Runs Nomad's CLI against one server, and records the results of checks."""

import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import time
from typing import Any, Callable, Iterator

import dev_servers

_TIMEOUT_SECONDS = 60
IDLE = 'exec sleep 600'


def job(name: str, *, top: str = '', group: str = '', task: str = '',
        script: str = IDLE, resources: str = '') -> str:
  """Returns a job file with the group "g" and the task "t"."""
  return f'''job "{name}" {{
  {top}
  group "g" {{
    {group}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args = ["-c", {json.dumps(script)}]
      }}
      resources {{
        cpu = 20
        memory = 32
        {resources}
      }}
      {task}
    }}
  }}
}}
'''


def block(head: str, **values: Any) -> str:
  lines = [f'{key} = {json.dumps(value)}\n' for key, value in values.items()]
  return f'{head} {{\n{"".join(lines)}}}\n'


def update(**values: Any) -> str:
  return block('update', min_healthy_time='100ms', **values)


class Session:
  """The state of one group of checks."""

  def __init__(self, group: str, nomad: str, api: dev_servers.Api,
               directory: pathlib.Path) -> None:
    self.api = api
    self.directory = directory
    self.results: dict[str, bool] = {}
    self.node: str = api.wait_for(
        '/v1/nodes', lambda nodes: nodes[0]['Status'] == 'ready')[0]['ID']
    self._group = group
    self._nomad = nomad

  @contextlib.contextmanager
  def check(self, name: str) -> Iterator[None]:
    """Counts any exception as a failure, even if an earlier check caused it."""
    name = f'{self._group}: {name}'
    assert name not in self.results, name
    self.results[name] = False
    try:
      yield
    except Exception as error:
      print(f'FAIL {name}: {type(error).__name__}: {error}', flush=True)
    else:
      self.results[name] = True
      print(f'ok   {name}', flush=True)

  def _environment(self, token: str = '') -> dict[str, str]:
    return {'PATH': os.defpath, 'HOME': str(self.directory),
            'NOMAD_ADDR': f'http://127.0.0.1:{self.api.port}',
            'NOMAD_TOKEN': token or self.api.token,
            'NOMAD_CLI_NO_COLOR': '1', 'NOMAD_CLI_SHOW_HINTS': 'false'}

  def run(self, command: str, *patterns: str, lacks: str = '', code: int = 0,
          given: str = '', token: str = '') -> str:
    """Checks the exit code and the output. Returns the standard output."""
    done = subprocess.run(
        [self._nomad, *shlex.split(command)], input=given, text=True,
        capture_output=True, cwd=self.directory, timeout=_TIMEOUT_SECONDS,
        env=self._environment(token), check=False)
    output = done.stdout + done.stderr
    shown = f'from `nomad {command}`:\n{output[:2000]}'
    assert done.returncode == code, f'exit code {done.returncode} {shown}'
    for pattern in patterns:
      assert re.search(pattern, output, re.M), f'no {pattern!r} {shown}'
    assert not (lacks and re.search(lacks, output, re.M)), f'{lacks!r} {shown}'
    return done.stdout

  def json(self, command: str) -> Any:
    return json.loads(self.run(command))

  def prints(self, command: str, *patterns: str, lacks: str = '',
             code: int = 0) -> None:
    """Runs a check that consists of one command and is named after it."""
    with self.check(command):
      self.run(command, *patterns, lacks=lacks, code=code)

  @contextlib.contextmanager
  def running(self, command: str,
              terminal: int | None = None) -> Iterator[Callable[[], str]]:
    """Starts a command. Yields a function that returns its output so far."""
    path = self.directory / 'output'
    with path.open('w') as output, subprocess.Popen(
        [self._nomad, *shlex.split(command)], env=self._environment(),
        stdin=terminal or subprocess.DEVNULL, stdout=terminal or output,
        stderr=output) as process:
      try:
        yield path.read_text
      finally:
        process.kill()

  def until(self, condition: Callable[[], Any]) -> Any:
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + _TIMEOUT_SECONDS
    while time.monotonic() < deadline:
      with contextlib.suppress(ConnectionError):
        if result := condition():
          return result
      time.sleep(0.2)
    raise TimeoutError(f'waiting for {condition.__code__}')

  def get(self, path: str) -> Any:
    return self.api.call('/v1/' + path)

  def write(self, name: str, text: str) -> None:
    (self.directory / name).write_text(text)

  def submit(self, text: str) -> None:
    self.run('job run -detach -', 'registration successful', given=text)

  def allocations(self, name: str, status: str = 'running') -> list[str]:
    return [one['ID'] for one in self.get('allocations?namespace=*')
            if (one['JobID'], one['ClientStatus']) == (name, status)]

  def allocation(self, name: str, status: str = 'running') -> str:
    """Waits for an allocation of the job with this status. Returns its ID."""
    return str(self.until(lambda: self.allocations(name, status))[0])

  def await_log(self, allocation: str, text: str) -> None:
    self.until(lambda: text in self.api.text(
        f'/v1/client/fs/logs/{allocation}?task=t&type=stdout&plain=true'))

  def deployment(self, name: str, status: str) -> str:
    """Waits for the deployment of the job's current version. Returns its ID."""
    def find() -> Any:
      one = self.get(f'job/{name}/deployment')
      wanted = self.get(f'job/{name}')['Version'], status
      return one and (one['JobVersion'], one['Status']) == wanted and one['ID']
    return str(self.until(find))
