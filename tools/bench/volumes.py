#!/usr/bin/env python3
"""Measures backups and moves of a volume beside plain restic and rsync.

  tools/bench/volumes.py JACOD JACO [MEGABYTES]

Two nodes run on this machine, which needs root, socat and three times the size
in /tmp. The volume has random data in files of 16 MiB; the default is 1024 MiB.
Plain rsync is measured over TLS, as a move is encrypted, and as a local copy.
Both include the time to make the copy durable.
"""

import json
import os
import re
import shutil
import sys
import time
from pathlib import Path
from typing import Any, Callable

from harness import namespaces
from harness.commands import run, start
from harness.containers import ContainersTest
from harness.jobs import QUICK, job
from harness.network import free_port
from harness.server import agent_in
from harness.wait import wait

FILE_MEGABYTES = 16
MOUNT = 'mount {\ntype = "volume"\nsource = "data"\ntarget = "/data"\n}'
# The task prints the machine's uptime when it starts and when it stops.
SERVICE = ('now() { read time rest </proc/uptime; echo $time; }; now; '
           "trap 'now; exit' TERM INT; while :; do [ ! -e /data/busy ] || "
           'echo >>/data/0; sleep 0.1 & wait; done')


def timed(work: Callable[[], object]) -> float:
  os.sync()
  begin = time.monotonic()
  work()
  return time.monotonic() - begin


def compare(what: str, seconds: float, other: str, baseline: float) -> None:
  print(f'{what}: {seconds:.2f} s; {other}: {baseline:.2f} s; '
        f'ratio {seconds / baseline:.2f}', flush=True)


class Bench(ContainersTest):

  def operate(self, *arguments: str) -> Any:
    started = self.node.command('volume', *arguments, '--detach', '-o', 'json')
    target = ('/v1/volumes/operation/' +
              json.loads(started)['Operations'][0]['ID'])
    wait('the operation', lambda: self.get(target)['Phase'] in (
        'done', 'failed'), seconds=7200, pause=0.05)
    self.assertEqual(self.get(target)['Error'], '')
    return self.get(target)

  def print_memory(self, when: str) -> None:
    peaks = [re.findall(r'VmHWM:\s*(\d+)', Path(
        f'/proc/{agent_in(one.agent_dir)}/status').read_text())[0]
        for one in self.servers]
    print(f'peak memory of the agents {when}:', ' and '.join(peaks), 'KiB')

  def last_stop(self, starts: int) -> float:
    """Returns how long the service was stopped before this start."""
    def times() -> list[float]:
      return sorted(
          float(line) for one in self.servers
          for log in Path(one.agent_dir).glob('alloc/*/alloc/logs/t.stdout.*')
          for line in log.read_text().split())
    wait('the start', lambda: len(times()) == 2 * starts - 1)
    return times()[-1] - times()[-2]

  def measure_backup(self, data: Path) -> None:
    key, ours, plain = (self.files / name for name in ('key', 'ours', 'plain'))
    key.write_text('a long passphrase')
    ours.mkdir()
    self.jaco('volume', 'repository', 'add', 'main', str(ours), '--every=0',
              f'--passphrase-file={key}')
    shutil.copytree(ours, plain)
    baseline = timed(lambda: run(
        'restic', '-r', plain, '-p', key, '--cache-dir', plain / 'cache',
        'backup', data, seconds=7200))
    shutil.rmtree(plain)
    compare('backup', timed(lambda: self.operate('backup', 'data')), 'restic',
            baseline)
    for state in 'idle', f'writing to one file of {FILE_MEGABYTES} MiB':
      pause = self.operate('backup', 'data')['Pause'] / 1e9
      print(f'pause of a backup while {state}: {pause:.2f} s')
      (data / 'busy').touch()
    (data / 'busy').unlink()
    shutil.rmtree(ours)

  def remote_shell(self) -> str:
    """Starts a TLS server for one command. Returns rsync's option for it."""
    pem, command = self.files / 'pem', self.files / 'command'
    run('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj',
        '/CN=127.0.0.1', '-keyout', pem, '-out', pem)
    port, tls = free_port(), f'cert={pem},cafile={pem}'
    server = start(self.files / 'socat.log', 'socat', '-b262144',
                   f'OPENSSL-LISTEN:{port},bind=127.0.0.1,{tls}',
                   f'EXEC:sh {command}')
    self.addCleanup(server.kill)
    wait('socat', lambda: run('ss', '-Hltn', f'sport = {port}'))
    return (f"--rsh=sh -c 'echo $@ >{command}; "
            f"exec socat -b262144 - OPENSSL:127.0.0.1:{port},{tls}'")

  def time_rsync(self, *source: str) -> float:
    copy = self.files / 'copy'
    seconds = timed(lambda: (
        run('rsync', '-aHAXS', '--numeric-ids', *source, copy, seconds=7200),
        run('sync', '-f', copy)))
    shutil.rmtree(copy)
    return seconds

  def measure_move(self, data: Path) -> None:
    self.jaco('alloc', 'restart', self.running('db')[0]['ID'])
    restart = self.last_stop(2)
    wait('the report of the restart', lambda: [
        one for one in self.running('db')
        if one['TaskStates']['t']['Restarts']])
    self.jaco('alloc', 'stop', self.running('db')[0]['ID'])
    replacement = self.last_stop(3)
    local = self.time_rsync(f'{data}/')
    remote = self.time_rsync('--blocking-io', self.remote_shell(),
                             f'peer:{data}/')
    time.sleep(2)
    move = timed(lambda: self.operate('move', 'data'))
    compare('move', move, 'rsync over TLS', remote)
    compare('move', move, 'local rsync', local)
    stop = self.last_stop(4)
    compare('stop for the move', stop, 'restart in place', restart)
    compare('stop for the move', stop, 'new allocation', replacement)

  def measure(self, megabytes: int) -> None:
    # The copies may fill most of the disk, and last_stop needs the old logs.
    self.servers = self.begin(2, agent_gc_disk_percent=100)
    task = self.container('t', SERVICE, MOUNT).replace('"100ms"', '"5s"')
    # The other node gets the image, so that the move does not include a pull.
    self.run_job(job('image', self.container('pull', 'true'),
                     'type = "sysbatch"'))
    self.run_job(job('db', f'update {{\n{QUICK}}}\n{task}'))
    data = Path(self.get('/v1/volumes/copies')[0]['HostPath'])
    for number in range(max(1, megabytes // FILE_MEGABYTES)):
      (data / str(number)).write_bytes(os.urandom(FILE_MEGABYTES << 20))
    time.sleep(2)  # Younger files would be copied twice.
    self.print_memory('before')
    self.measure_backup(data)
    self.measure_move(data)
    self.print_memory('after')


def main() -> None:
  namespaces.enter('mount', 'net')
  bench = Bench()
  try:
    bench.setUpClass()
    bench.setUp()
    bench.measure(int(sys.argv[3]) if sys.argv[3:] else 1024)
  finally:
    bench.doCleanups()


if __name__ == '__main__':
  main()
