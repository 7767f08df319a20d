"""PostgreSQL under pgbench, with a record of the acknowledged transactions."""

import collections
import contextlib
import os
import secrets
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

from data.cluster import Cluster
from harness.commands import run, succeeds
from harness.wait import check, wait
from stack.hosts import Container, Host

VOLUME = 'bank_rows'
DATA = '/var/lib/postgresql/data'
COMPOSE = '''name: bank
services:
  db:
    image: postgres:15-alpine
    restart: always
    environment: {POSTGRES_PASSWORD: "%s"}
    ports: [{target: 5432, published: 5432, mode: host}]
    volumes: ["rows:%s"]
    deploy: {update_config: {monitor: 1s}}
volumes: {rows: {}}
'''
# pgbench's own transaction, which also records its session.
TRANSACTION = r'''\set aid random(1, 100000)
\set delta random(-5000, 5000)
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;
UPDATE pgbench_branches SET bbalance = bbalance + :delta;
INSERT INTO pgbench_history (tid, bid, aid, delta)
  VALUES (:run, :client_id, :aid, :delta);
END;
'''
IS_CONSISTENT = '''SELECT count(*) = 100000
    AND bool_and(abalance = coalesce(total, 0))
    AND sum(abalance) = (SELECT bbalance FROM pgbench_branches)
  FROM pgbench_accounts LEFT JOIN
    (SELECT aid, sum(delta) AS total FROM pgbench_history GROUP BY aid) AS sums
    USING (aid)'''


class Bank:
  """The stack `bank`. Its clients try every host of `cluster`."""

  def __init__(self, work: Path, cluster: Cluster) -> None:
    self.cluster, self._work = cluster, work
    self._programs = max(Path('/usr/lib/postgresql').iterdir()) / 'bin'
    self._runs = 0
    # The session and the Unix time of each acknowledged transaction.
    self._acknowledged: list[tuple[str, float]] = []
    os.environ['PGPASSWORD'] = secrets.token_hex(16)
    (work / 'transaction.sql').write_text(TRANSACTION)
    self.apply()
    self._await_service()
    run(self._programs / 'pgbench', '--initialize', self._connection())
    self.change_ballast()

  def _connection(self) -> str:
    hosts = ','.join(host.address for host in self.cluster.hosts if host.is_on)
    return (f'host={hosts} user=postgres connect_timeout=5 keepalives_idle=1 '
            'keepalives_interval=1 tcp_user_timeout=5000')

  def _query(self, sql: str) -> str:
    return run(self._programs / 'psql', '-XAt', self._connection(), '-c',
               sql).strip()

  def _await_service(self) -> None:
    wait('PostgreSQL accepts connections', lambda: succeeds(
        self._programs / 'pg_isready', '-d', self._connection()), 180, 0.3)

  def apply(self, flags: str = '--wait') -> None:
    self.cluster.shell(f'cat >compose.yaml; timeout 240 jaco apply {flags}',
                       COMPOSE % (os.environ['PGPASSWORD'], DATA))

  def containers(self) -> list[Container]:
    """PostgreSQL overwrites its environment, so this looks for its name."""
    return [Container(host, int(pid)) for host in self.cluster.hosts
            if host.is_on for pid in host.shell(
                'pgrep -f "^postgres -c listen" -P "$(pgrep -vxd, postgres)"'
                '|| true').split()]

  @property
  def host(self) -> Host:
    return self.containers()[0].host

  def change_ballast(self) -> None:
    """Gives the next copy data that it can neither skip nor compress."""
    self._ballast = self.containers()[0].shell(
        f'head -c 30000000 /dev/urandom | tee {DATA}/ballast | md5sum')

  def _run_pgbench(self) -> None:
    self._runs += 1
    subprocess.run(
        [str(self._programs / 'pgbench'), '--no-vacuum', '--client=2',
         '--time=2', '--rate=100', '--log', '--file=transaction.sql',
         f'--define=run={self._runs}', self._connection()],
        cwd=self._work, capture_output=True, timeout=300)
    for log in self._work.glob('pgbench_log.*'):
      self._acknowledged += [
          (f'{self._runs}|{words[0]}', int(words[4]) + int(words[5]) / 1e6)
          for words in map(str.split, log.read_text().splitlines())
          if words[2].isdigit()]
      log.unlink()

  def await_transactions(self) -> None:
    self._await_service()
    count = len(self._acknowledged)
    wait('pgbench commits', lambda: len(self._acknowledged) > count)

  @contextlib.contextmanager
  def load(self) -> Iterator[None]:
    """Runs pgbench, which must commit both before and after the block."""
    over = threading.Event()

    def repeat() -> None:
      while not over.wait(0.05):
        self._run_pgbench()

    with ThreadPoolExecutor() as pool:
      running = pool.submit(repeat)
      try:
        self.await_transactions()
        yield
        self.await_transactions()
      finally:
        over.set()
        running.result()

  def accept_loss(self, since: float) -> None:
    self._acknowledged = [one for one in self._acknowledged if one[1] < since]

  def verify(self) -> None:
    self._await_service()
    containers = self.containers()
    check(len(containers) == 1, f'{len(containers)} databases run')
    lost = collections.Counter(session for session, _ in self._acknowledged)
    lost -= collections.Counter(
        self._query('SELECT tid, bid FROM pgbench_history').split())
    check(not lost, f'acknowledged transactions are lost, by session: {lost}')
    check(self._query(IS_CONSISTENT) == 't', 'the balances are inconsistent')
    check(containers[0].shell(f'md5sum <{DATA}/ballast') == self._ballast,
          'a file of the volume has changed')
    print(f'ok: {self.host.name} has all {len(self._acknowledged)} '
          'acknowledged transactions', flush=True)
