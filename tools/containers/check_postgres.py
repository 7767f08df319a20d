#!/usr/bin/env python3
"""Moves, backs up and restores PostgreSQL under pgbench, through faults.

Needs root, and the groups `test` and `containers` of tools/install-deps.
"""

import contextlib
import fnmatch
import os
import re
import secrets
import signal
import subprocess
import time
from functools import partial
from pathlib import Path
from typing import Callable

from data import faults
from data.bank import VOLUME, Bank
from data.cluster import Cluster, call
from data.faults import Minio
from harness import commands
from harness.wait import Failure, check, expect, wait
from lab import option_parser
from stack import internet
from stack.hosts import ENVIRONMENT, Host, open_hosts

PHASES = ('copying', 'stopping', 'finishing', 'switching')
LOCK_SECONDS = 30 * 60  # Until restic takes a lock for stale.
NO_SPACE = 'no space|disk space|is full|free drive'


class Command:
  """A `jaco volume` command that runs in the background."""

  def __init__(self, host: Host, arguments: str, variables: str = '') -> None:
    print(f'{host.name}# jaco volume {arguments}', flush=True)
    self._log = host.home / 'command.log'
    self._log.write_text('')
    self.process = commands.start(
        self._log, *host.enter, *ENVIRONMENT, *variables.split(), 'jaco',
        'volume', *arguments.split())

  def succeeds(self, error: str) -> bool:
    """Waits for the exit. The text of a failure must match `error`."""
    with contextlib.suppress(subprocess.TimeoutExpired):
      self.process.wait(400)
    self.output = self._log.read_text()
    ending = '\n  '.join(self.output.splitlines()[-4:])
    print(f'  {ending}', flush=True)
    check(self.process.poll() is not None, 'the command hangs')
    check(self.process.returncode == 0 or re.search(
        f'(?is)error.*({error})', self.output), f'no error says "{error}"')
    return self.process.returncode == 0

  def require_success(self) -> str:
    check(self.succeeds(''), 'the command has failed')
    return self.output

  def require_error(self, error: str) -> None:
    check(not self.succeeds(error), 'the command has not failed')


class Drill:
  """Each scenario leaves three ready nodes, one of which runs the database."""

  def __init__(self, work: Path, hosts: list[Host], minio: Minio) -> None:
    self._work, self._all_hosts, self._minio = work, hosts, minio
    self._locked_until = 0.0
    self._passphrase = secrets.token_hex(16)
    internet.push_images(work / 'images')
    self.bank = Bank(work, self._form_cluster(list(hosts)))
    self.assign_roles()
    self._add_repository('s3', self._passphrase).require_success()

  def _form_cluster(self, hosts: list[Host]) -> Cluster:
    for host in hosts:
      faults.add_agent_disk(host)
    self.cluster = Cluster(hosts)
    return self.cluster

  def assign_roles(self) -> None:
    hosts = self.cluster.hosts
    first = hosts.index(self.bank.host)
    self.source, self.target, self.client = hosts[first:] + hosts[:first]

  def _add_repository(self, name: str, passphrase: str) -> Command:
    self.client.shell('umask 077; cat >passphrase', passphrase)
    return Command(
        self.client, f'repository add {name} s3:http://{Minio.ADDRESS}/backups '
        '--passphrase-file /root/passphrase --every 0', self._minio.keys)

  def _start(self, kind: str) -> Command:
    node = f'--node {self.target.name}'
    flags = {'backup': '', 'move': node, 'restore': f'{node} --accept-loss'}
    return Command(self.client, f'{kind} {VOLUME} {flags[kind]}')

  def _back_up(self) -> float:
    """Returns the time before which the backup has every transaction."""
    with self.bank.load():
      begun = time.time()
      self._start('backup').require_success()
    return begun

  def _require_database_on(self, host: Host) -> None:
    self.bank.verify()
    check(self.bank.host is host, f'the database is not on {host.name}')

  def _attempt(self, kind: str, carry_out: Callable[[], bool]) -> None:
    """Checks that an operation had the outcome that `carry_out` returns."""
    self.bank.change_ballast()
    backup_time = self._back_up() if kind == 'restore' else None
    with self.bank.load():
      is_done = carry_out()
    if is_done and backup_time:
      self.bank.accept_loss(backup_time)
    self._require_database_on(
        self.target if is_done and kind != 'backup' else self.source)
    if kind == 'backup':
      self._check_repository()

  def _check_repository(self) -> None:
    """The lock of a killed backup may block the pruning, but not the check."""
    command = Command(self.client, 'repository check s3')
    if time.monotonic() < self._locked_until:
      command.succeeds('the backups are intact.*has locked')
    else:
      command.require_success()

  def _note_kill(self, kind: str) -> None:
    if kind == 'backup':
      self._locked_until = time.monotonic() + LOCK_SECONDS

  def plain(self, kind: str) -> None:
    self._attempt(kind, lambda: bool(self._start(kind).require_success()))

  def _phase(self) -> str:
    operations = call(self.client, '/v1/volumes/operations?stale')
    return next((one['Phase'] for one in operations
                 if one['Kind'] == 'move' and one['Phase'] in PHASES), '')

  def _start_until(self, kind: str, phase: str) -> Command:
    """Returns as soon as the operation is in the middle of `phase`."""
    if phase == 'copying':
      worker = self.source if kind == 'backup' else self.target
      with faults.slow_link(worker) as is_copying:
        command = self._start(kind)
        wait('the copy begins', is_copying, 120)
      return command
    command = self._start(kind)
    while (seen := self._phase()) != phase:
      if command.process.poll() is not None:
        command.require_success()
        raise Failure(f'the phase "{phase}" was too short to be seen')
      time.sleep(0.02 if seen in ('', 'copying') else 0.001)
    return command

  def kill(self, kind: str, phase: str, side: str, what: str) -> None:
    """A host stays off until it is down. An agent restarts at once."""
    host: Host = getattr(self, side)
    agent = commands.child_of(host.units['jaco-agent'])

    def carry_out() -> bool:
      command = self._start_until(kind, phase)
      if (phase, what) == ('copying', 'host'):
        host.switch.isolate(host.number)  # The other side gets no reset.
      os.kill(agent, signal.SIGKILL)  # A phase may be over in milliseconds.
      host.units['jaco-agent'].wait()
      self._note_kill(kind)
      if what == 'host':
        host.power_off()
        self.cluster.await_nodes('down', host)
      else:
        host.start('jaco-agent')
      is_done = command.succeeds(host.name)
      self.cluster.boot()
      return is_done
    self._attempt(kind, carry_out)

  def kill_minio(self, kind: str) -> None:
    def carry_out() -> bool:
      command = self._start_until(kind, 'copying')
      self._minio.kill()
      self._note_kill(kind)
      try:
        command.require_error(f'{Minio.ADDRESS}|repository')
      finally:
        self._minio.start()
      return False
    self._attempt(kind, carry_out)

  def kill_client(self) -> None:
    def carry_out() -> bool:
      process = self._start_until('move', 'stopping').process
      os.kill(commands.child_of(process), signal.SIGKILL)
      process.wait()
      expect('the move goes on', self._phase, '')
      return True
    self._attempt('move', carry_out)

  def _receiving_disk(self, kind: str) -> Path:
    return (self._minio.disk if kind == 'backup'
            else faults.agent_disk(self.target))

  def filling_disk(self, kind: str) -> None:
    def carry_out() -> bool:
      command = self._start_until(kind, 'copying')
      with faults.full(self._receiving_disk(kind), 0):
        return command.succeeds(NO_SPACE)
    self._attempt(kind, carry_out)

  def full_disk(self, kind: str) -> None:
    def carry_out() -> bool:
      with faults.full(self._receiving_disk(kind), 10_000_000):
        self._start(kind).require_error(NO_SPACE)
      return False
    self._attempt(kind, carry_out)
    self.plain(kind)

  def wrong_passphrase(self) -> None:
    for name in 'other', 's3':
      self._add_repository(name, 'not the passphrase').require_error(
          'passphrase')
    self.plain('restore')

  def lost_host(self) -> None:
    backup_time = self._back_up()
    self.source.power_off()
    self.cluster.await_nodes('down', self.source)
    Command(self.client, f'restore {VOLUME}').require_error('--accept-loss')
    output = Command(self.client,
                     f'restore {VOLUME} --accept-loss').require_success()
    check(re.search(r'\d.* (old|ago)', output), 'the copy has no age')
    self.bank.accept_loss(backup_time)
    self.bank.verify()
    # If the host returns after all, its copy must not be served.
    host = self.bank.host
    with self.bank.load():
      self.cluster.boot()
      time.sleep(5)
    self._require_database_on(host)

  def new_cluster(self) -> None:
    self.bank.accept_loss(self._back_up())
    hosts = [Host(old.number + 3, self._work, old.programs)
             for old in self.cluster.hosts]
    self._all_hosts += hosts
    for old, new in zip(self.cluster.hosts, hosts):
      old.power_off()
      new.boot()
    self.bank.cluster = self._form_cluster(hosts)
    self.client = hosts[0]
    self._add_repository('s3', 'not the passphrase').require_error('passphrase')
    self._add_repository('s3', self._passphrase).require_success()
    self.bank.apply(flags='')
    time.sleep(15)
    check(not self.bank.containers(), 'the database runs on an empty volume')
    Command(self.client, 'restore --all').require_success()
    self.bank.verify()


def scenarios() -> dict[str, Callable[[Drill], None]]:
  found: dict[str, Callable[[Drill], None]] = {}
  for kind, phases, sides in (('move', PHASES, ['source', 'target']),
                              ('backup', PHASES[:1], ['source']),
                              ('restore', PHASES[:1], ['target'])):
    found[kind] = partial(Drill.plain, kind=kind)
    found |= {
        f'{kind}-{phase}-kill-{side}-{what}':
        partial(Drill.kill, kind=kind, phase=phase, side=side, what=what)
        for phase in phases for side in sides for what in ('agent', 'host')}
    if kind != 'move':
      found[f'{kind}-kill-minio'] = partial(Drill.kill_minio, kind=kind)
    found[f'{kind}-full-disk'] = partial(Drill.full_disk, kind=kind)
    found[f'{kind}-filling-disk'] = partial(Drill.filling_disk, kind=kind)
  return found | {'move-kill-client': Drill.kill_client,
                  'wrong-passphrase': Drill.wrong_passphrase,
                  'lost-host': Drill.lost_host,
                  'new-cluster': Drill.new_cluster}


def passes(name: str, drill: Drill) -> bool:
  """Raises Failure if the database is not fit for further scenarios."""
  print(f'\n{time.strftime("%T")} {name}', flush=True)
  try:
    drill.assign_roles()
    scenarios()[name](drill)
    return True
  except (Failure, OSError) as error:
    print(f'FAILED: {error}\n{drill.cluster.describe("bank")}', flush=True)
  drill.cluster.boot()
  drill.bank.verify()
  return False


def main() -> None:
  parser = option_parser(__doc__)
  parser.add_argument('--minio', type=Path, required=True,
                      help='the program, as printed by tools/fetch-program')
  parser.add_argument('patterns', nargs='*', default=['*'], metavar='PATTERN',
                      help='run only these of: ' + ', '.join(scenarios()))
  options = parser.parse_args()
  names = []
  for pattern in options.patterns:
    names += (fnmatch.filter(scenarios(), pattern) or
              parser.error(f'no scenario matches {pattern}'))
  with (open_hosts(options.programs) as (work, hosts),
        contextlib.closing(Minio(work, options.minio)) as minio):
    drill = Drill(work, hosts, minio)
    failed = [name for name in names if not passes(name, drill)]
    check(not failed, ' '.join(failed))


if __name__ == '__main__':
  main()
