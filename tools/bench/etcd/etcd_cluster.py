"""Clusters that answer etcd's clients, on this host, and what they use."""

import dataclasses
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import typing

LIMIT_SECONDS = 60
# A server may need more ports than it is told.
PORTS_EACH = 4


class Failure(Exception):
  """A cluster did not do what a measurement needs."""


@dataclasses.dataclass(frozen=True)
class System:
  """A program that takes etcd's flags."""
  name: str
  program: str


class Member:
  """One server: its process, ports and directory."""

  def __init__(self, system: System, number: int, directory: pathlib.Path,
               port: int, cluster: str, disk_delay_us: int) -> None:
    self.name = 'n%d' % number
    self.port = port
    self.directory = directory / self.name
    self._command = [
        system.program, '--name', self.name, '--data-dir', str(self.directory),
        '--listen-client-urls', 'http://127.0.0.1:%d' % port,
        '--advertise-client-urls', 'http://127.0.0.1:%d' % port,
        '--listen-peer-urls', 'http://127.0.0.1:%d' % (port + 1),
        '--initial-advertise-peer-urls', 'http://127.0.0.1:%d' % (port + 1),
        '--initial-cluster', cluster, '--initial-cluster-state', 'new',
        '--quota-backend-bytes', str(8 << 30)]
    self._delayed = disk_delay_us > 0
    if self._delayed:
      self._command = [
          'strace', '-f', '--seccomp-bpf', '-qq', '-o', '/dev/null',
          '-e', 'trace=fdatasync,fsync',
          '-e', 'inject=fdatasync,fsync:delay_exit=%d' % disk_delay_us,
      ] + self._command
    self._process: typing.Optional[subprocess.Popen[bytes]] = None

  def start(self) -> None:
    """Starts the server, on what it has."""
    self.directory.parent.mkdir(parents=True, exist_ok=True)
    with open('%s.log' % self.directory, 'ab') as log:
      self._process = subprocess.Popen(
          self._command, stdout=log, stderr=log, cwd=self.directory.parent)

  @property
  def running(self) -> bool:
    """Whether it was started and has not ended."""
    return self._process is not None and self._process.poll() is None

  def pid(self) -> int:
    """Of the server itself, not of who delays its disk."""
    assert self._process is not None
    pid = self._process.pid
    end = time.monotonic() + 5
    while self._delayed and time.monotonic() < end:
      children = pathlib.Path('/proc/%d/task/%d/children' % (pid, pid))
      found = children.read_text(encoding='ascii').split()
      if found:
        return int(found[0])
      time.sleep(0.01)
    return pid

  def stop(self, number: signal.Signals = signal.SIGTERM) -> None:
    """Sends the signal, and waits for the end."""
    if self._process is None:
      return
    if self.running:
      os.kill(self.pid(), number)
    try:
      self._process.wait(20)
    except subprocess.TimeoutExpired:
      self._process.kill()
      self._process.wait()
    self._process = None

  def cpu_seconds(self) -> float:
    """Of all its threads, so far."""
    text = pathlib.Path('/proc/%d/stat' % self.pid()).read_text(
        encoding='ascii')
    fields = text.rsplit(')', 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')

  def resident_mb(self) -> float:
    """Memory that it has now."""
    text = pathlib.Path('/proc/%d/status' % self.pid()).read_text(
        encoding='ascii')
    line = next(line for line in text.splitlines() if line.startswith('VmRSS'))
    return int(line.split()[1]) / 1024

  def disk_mb(self) -> float:
    """Room that its files take."""
    return sum(path.stat().st_blocks * 512 for path in
               self.directory.rglob('*') if path.is_file()) / 1e6


class Cluster:
  """Servers of one system; those that this starts are ended with it."""

  def __init__(self, system: System, directory: pathlib.Path, load: str,
               servers: int = 3, port: int = 24_000,
               disk_delay_us: int = 0) -> None:
    self.system = system
    self._directory = directory / system.name
    self._load = load
    peers = ','.join('n%d=http://127.0.0.1:%d' %
                     (i + 1, port + PORTS_EACH * i + 1)
                     for i in range(servers))
    self.members = [
        Member(system, i + 1, self._directory, port + PORTS_EACH * i, peers,
               disk_delay_us) for i in range(servers)]

  def __enter__(self) -> 'Cluster':
    shutil.rmtree(self._directory, ignore_errors=True)
    return self

  def __exit__(self, *_: object) -> None:
    self.stop(signal.SIGKILL)
    shutil.rmtree(self._directory, ignore_errors=True)

  def start(self) -> float:
    """Returns the seconds until the first write went through."""
    begun = time.monotonic()
    for member in self.members:
      member.start()
    while not self._takes_a_write():
      if time.monotonic() - begun > LIMIT_SECONDS:
        raise Failure('%s takes no write' % self.system.name)
    took = time.monotonic() - begun
    self._wait_for_voters()
    return took

  def stop(self, number: signal.Signals = signal.SIGTERM) -> None:
    """Stops all that run, at once."""
    for member in self.members:
      if member.running:
        os.kill(member.pid(), number)
    for member in self.members:
      member.stop(number)

  def _takes_a_write(self) -> bool:
    for member in self.members:
      done = subprocess.run(
          [self._load, '--port', str(member.port), '--calls', '1', '--keys',
           '1', '--warm-up-ms', '0', '--time-ms', '500'],
          capture_output=True, text=True, check=False)
      if done.returncode == 0 and json.loads(done.stdout)['all_calls'] > 0:
        return True
    return False

  # A write that one server decides alone is no replicated write.
  def _wait_for_voters(self) -> None:
    end = time.monotonic() + LIMIT_SECONDS
    while time.monotonic() < end:
      try:
        listed = self._ask('member', 'list')['members']
      except (ValueError, KeyError):
        listed = []
      voters = [member for member in listed if not member.get('isLearner')]
      if len(voters) == len(self.members):
        return
      time.sleep(0.1)
    raise Failure('%s: not all servers vote' % self.system.name)

  def _ask(self, *arguments: str) -> typing.Any:
    ports = [member.port for member in self.members if member.running]
    done = subprocess.run(
        ['etcdctl', '--endpoints',
         ','.join('127.0.0.1:%d' % port for port in ports), *arguments,
         '--write-out', 'json'],
        capture_output=True, text=True, check=False,
        env=dict(os.environ, ETCDCTL_API='3'))
    return json.loads(done.stdout)

  def leader(self) -> Member:
    """Who leads now."""
    for answer in self._ask('endpoint', 'status'):
      status = answer['Status']
      if status['leader'] == status['header']['member_id']:
        port = int(answer['Endpoint'].rsplit(':', 1)[1])
        return next(m for m in self.members if m.port == port)
    raise Failure('%s: nobody leads' % self.system.name)

  def revision(self, member: Member) -> int:
    """The writes that this server knows of; 0 while it does not answer."""
    try:
      answers = self._ask('endpoint', 'status')
    except ValueError:
      return 0
    return max([int(answer['Status']['header']['revision'])
                for answer in answers
                if answer['Endpoint'].endswith(':%d' % member.port)] + [0])

  def load(self, ports: typing.Sequence[int], program: str = '',
           **options: typing.Any) -> typing.Dict[str, float]:
    """Runs etcd_load, or `program`, and adds what the servers used meanwhile, a
    call."""
    leader = self.leader()
    running = [member for member in self.members if member.running]
    before = {member.name: member.cpu_seconds() for member in running}
    done = subprocess.run(
        [program or self._load, *load_arguments(ports, options)],
        capture_output=True, text=True, check=False)
    if done.returncode != 0:
      raise Failure(done.stderr.strip())
    result: typing.Dict[str, float] = json.loads(done.stdout)
    used = {member.name: member.cpu_seconds() - before[member.name]
            for member in running}
    calls = max(1, result['all_calls'])
    result['cluster_cpu_us'] = 1e6 * sum(used.values()) / calls
    result['leader_cpu_us'] = 1e6 * used[leader.name] / calls
    result['client_cpu_us'] = 1e6 * result['cpu_s'] / calls
    return result


def load_arguments(ports: typing.Sequence[int],
                   options: typing.Mapping[str, typing.Any]
                   ) -> typing.List[str]:
  """Options of etcd_load, as time_ms=500; a flag is True."""
  arguments = ['--port', ','.join(map(str, ports))]
  for name, value in options.items():
    arguments.append('--' + name.replace('_', '-'))
    if value is not True:
      arguments.append(str(value))
  return arguments
