#!/usr/bin/python3
"""Tests PostgreSQL failover under Patroni while processes are killed.

Three servers and two Patroni nodes run on loopback while a client inserts rows.
The test kills the primary, then the Raft leader, then the new primary. Every
acknowledged row must exist at the end. If started as root, the test switches to
the user postgres, because PostgreSQL refuses to run as root.
"""

import importlib
import importlib.util
import os
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Dict, List, Optional, Tuple

from harness.network import free_port
from harness.wait import Failure, check, wait
from servers import Servers, call, parser, program_of

POSTGRES = '/usr/lib/postgresql/15/bin'
SKIPPED = 77  # exit code if a package is missing
# The TTL of the primary's lease. This is the minimum that Patroni accepts.
LEASE_SECONDS = 20
FAILOVER_SECONDS_MAX = 180  # allows for slow machines
WATCHED_SECONDS = 15
SETTINGS = '''
scope: demo
name: {name}
restapi:
  listen: 127.0.0.1:{api_port}
  connect_address: 127.0.0.1:{api_port}
etcd3:
  hosts: {servers}
bootstrap:
  dcs:
    ttl: {lease}
    loop_wait: 5
    retry_timeout: 5
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
  initdb: [encoding: UTF8, data-checksums]
postgresql:
  listen: 127.0.0.1:{port}
  connect_address: 127.0.0.1:{port}
  data_dir: {root}/{name}
  bin_dir: {postgres}
  pgpass: {root}/{name}.pgpass
  authentication:
    superuser: {{username: postgres, password: secret}}
    replication: {{username: replicator, password: secret}}
  parameters:
    unix_socket_directories: {root}
  pg_hba:
  - host all all 127.0.0.1/32 md5
  - host replication replicator 127.0.0.1/32 md5
'''


class Node:
  """One Patroni process and its PostgreSQL server."""

  def __init__(self, name: str, root: str, servers: str) -> None:
    self.name = name
    self.port, api_port = free_port(), free_port()
    self.url = 'http://127.0.0.1:%d' % api_port
    self._data = os.path.join(root, name)
    self._log = os.path.join(root, name + '.log')
    self._settings = os.path.join(root, name + '.yaml')
    self._process: Optional[subprocess.Popen] = None
    with open(self._settings, 'w', encoding='utf-8') as settings:
      settings.write(SETTINGS.format(
          name=name, root=root, servers=servers, lease=LEASE_SECONDS,
          port=self.port, api_port=api_port, postgres=POSTGRES))

  def start(self) -> None:
    """Starts Patroni, which in turn starts PostgreSQL."""
    with open(self._log, 'ab') as log:
      self._process = subprocess.Popen(['patroni', self._settings],
                                       stdout=log, stderr=log)

  def kill(self) -> None:
    """Kills the node, as a power failure would."""
    if self._process is not None and self._process.poll() is None:
      self._process.kill()
      self._process.wait()
    try:
      with open(os.path.join(self._data, 'postmaster.pid'),
                encoding='utf-8') as file:
        os.kill(int(file.readline()), signal.SIGKILL)
    except (FileNotFoundError, ProcessLookupError):
      pass

  def has_role(self, role: str) -> bool:
    """Returns whether Patroni reports `role`, which is primary or sync."""
    try:
      call(self.url, '/' + role)
      return True
    except OSError:  # includes HTTP errors
      return False


class Writer(threading.Thread):
  """Inserts rows one at a time on the current primary."""

  def __init__(self, nodes: List[Node]) -> None:
    super().__init__(daemon=True)
    self._postgres: Any = importlib.import_module('psycopg2')
    self._target = {
        'host': ','.join('127.0.0.1' for _ in nodes),
        'port': ','.join(str(node.port) for node in nodes),
        'user': 'postgres', 'password': 'secret', 'dbname': 'postgres',
        'connect_timeout': 2, 'target_session_attrs': 'read-write',
        'options': '-c statement_timeout=3000',
    }
    self.acknowledged: List[int] = []  # row numbers
    self.times: List[float] = []  # time of each acknowledgement
    self._ended = threading.Event()

  def connect(self) -> Any:
    """Returns a connection to the primary."""
    connection = self._postgres.connect(**self._target)
    connection.autocommit = True
    return connection

  def run(self) -> None:
    number = 0
    while not self._ended.is_set():
      try:
        with self.connect().cursor() as cursor:
          while not self._ended.is_set():
            number += 1  # never reuse a number whose outcome is unknown
            cursor.execute('INSERT INTO rows VALUES (%s)', (number,))
            self.acknowledged.append(number)
            self.times.append(time.monotonic())
            time.sleep(0.005)
      except self._postgres.Error:
        time.sleep(0.05)

  def end(self) -> None:
    """Stops the writer and waits for its last insert."""
    self._ended.set()
    self.join(30)

  def pause_after(self, moment: float) -> float:
    """Returns the longest gap between acknowledgements since `moment`."""
    times = [moment] + [each for each in self.times if each > moment]
    times.append(time.monotonic())
    return max(after - before for before, after in zip(times, times[1:]))

  def missing(self) -> int:
    """Returns the number of acknowledged rows that are missing."""
    with self.connect().cursor() as cursor:
      cursor.execute('SELECT number FROM rows')
      there = {row for row, in cursor.fetchall()}
    return len(set(self.acknowledged) - there)


class Trial:
  """Runs the nodes and records the failover times."""

  def __init__(self, servers: Servers) -> None:
    self._servers = servers
    self._nodes = [Node('pg%d' % (i + 1), servers.root, servers.addresses)
                   for i in range(2)]
    self._writer = Writer(self._nodes)
    self._times: Dict[str, str] = {}

  def close(self) -> None:
    """Kills the nodes."""
    for node in self._nodes:
      node.kill()

  def _note(self, what: str, result: object) -> None:
    text = '%.1f s' % result if isinstance(result, float) else str(result)
    print('%-58s %s' % (what, text), flush=True)
    self._times[what] = text

  def _roles(self) -> Tuple[Node, Node]:
    """Waits for a primary and a synchronous standby, and returns both."""
    found: List[Node] = []

    def look() -> bool:
      found[:] = [node for role in ('primary', 'sync') for node in self._nodes
                  if node.has_role(role)]
      return len(found) == 2 and found[0] is not found[1]

    wait('a primary and a synchronous copy', look, FAILOVER_SECONDS_MAX)
    return found[0], found[1]

  def _lose_primary(self, what: str) -> None:
    primary, copy = self._roles()
    killed = time.monotonic()
    rows = len(self._writer.times)
    primary.kill()
    wait('the copy becomes the primary', lambda: copy.has_role('primary'),
         FAILOVER_SECONDS_MAX)
    self._note(what + ': the copy leads after', time.monotonic() - killed)
    wait('rows are written again', lambda: len(self._writer.times) > rows + 10)
    self._note(what + ': no row was written for',
               self._writer.pause_after(killed))
    begun = time.monotonic()
    primary.start()
    self._roles()
    self._note('it is back as a synchronous copy after',
               time.monotonic() - begun)

  def _lose_leader(self) -> None:
    primary, _ = self._roles()
    leader = self._servers.leader()
    killed = time.monotonic()
    leader.stop()
    self._servers.leader()
    self._note('leader of the servers killed: another leads after',
               time.monotonic() - killed)
    time.sleep(WATCHED_SECONDS)
    after, _ = self._roles()
    self._note('the primary', 'is the same' if after is primary
               else 'changed to ' + after.name)
    self._note('the longest time without a row', self._writer.pause_after(
        killed))
    self._servers.start(leader)

  def run(self) -> None:
    """Runs the test. Raises an exception if a check fails."""
    self._note('three servers answer after', self._servers.start_all())
    begun = time.monotonic()
    for node in self._nodes:
      node.start()
    self._roles()
    self._note('a primary and a synchronous copy run after',
               time.monotonic() - begun)
    with self._writer.connect().cursor() as cursor:
      cursor.execute('CREATE TABLE rows (number int)')
    self._writer.start()
    self._lose_primary('first primary killed')
    self._lose_leader()
    self._lose_primary('second primary killed')
    self._writer.end()
    missing = self._writer.missing()
    self._note('acknowledged rows', len(self._writer.acknowledged))
    self._note('of these missing', missing)
    check(missing == 0, 'acknowledged rows are missing')


def become_ordinary(program: str) -> str:
  """Drops root privileges. Returns a path to `program` that stays usable."""
  if os.geteuid() != 0:
    return program
  user = pwd.getpwnam('postgres')
  place = tempfile.mkdtemp(prefix='etcd-clients-bin-', dir='/tmp')
  os.chmod(place, 0o755)
  for name in {os.path.basename(program), 'jacod'}:
    beside = os.path.join(os.path.dirname(program), name)
    if os.path.exists(beside):
      shutil.copy(beside, place)
  os.chown(place, user.pw_uid, user.pw_gid)
  os.setgroups([])
  os.setgid(user.pw_gid)
  os.setuid(user.pw_uid)
  os.environ['HOME'] = place
  os.chdir(place)
  return os.path.join(place, os.path.basename(program))


def main() -> int:
  """Runs the test and returns the exit code."""
  program = program_of(parser(__doc__).parse_args())
  if (shutil.which('patroni') is None or not os.path.exists(POSTGRES)
      or importlib.util.find_spec('psycopg2') is None):
    print('skipped: patroni or postgresql-15 is not installed')
    return SKIPPED
  usable = become_ordinary(program)
  try:
    with Servers(usable, 3) as servers:
      trial = Trial(servers)
      try:
        trial.run()
      finally:
        trial.close()
  except Failure as failure:
    print('FAILED: %s' % failure)
    return 1
  finally:
    if usable != program:
      shutil.rmtree(os.path.dirname(usable))
  return 0


if __name__ == '__main__':
  sys.exit(main())
