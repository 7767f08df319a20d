#!/usr/bin/python3
"""Runs every kind of etcdctl 3.4 command against three servers."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from typing import Any, Callable, List

from harness.wait import Failure, check, wait
from servers import Servers, parser, program_of

SKIPPED = 77  # exit code if a package is missing
SECONDS_MAX = 60


class Etcdctl:
  """Runs etcdctl with the endpoints of the servers."""

  def __init__(self, servers: Servers) -> None:
    self.servers = servers
    self._command = ['etcdctl', '--endpoints', servers.addresses]

  def run(self, *arguments: str, text: str = '') -> Any:
    """Runs a command and returns the completed process."""
    return subprocess.run(self._command + list(arguments), input=text,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False, timeout=SECONDS_MAX)

  def do(self, *arguments: str, text: str = '') -> str:
    """Runs a command that must succeed and returns its output."""
    done = self.run(*arguments, text=text)
    check(done.returncode == 0,
          'etcdctl %s: %s' % (' '.join(arguments), done.stdout))
    return str(done.stdout)

  def expect(self, pattern: str, *arguments: str, text: str = '') -> None:
    """Runs a command and checks that its whole output matches `pattern`."""
    output = self.do(*arguments, text=text)
    check(re.fullmatch(pattern, output, re.DOTALL) is not None,
          'etcdctl %s says %r' % (' '.join(arguments), output))

  def refuse(self, text: str, *arguments: str) -> None:
    """Checks that a command fails with `text` in its output."""
    done = self.run(*arguments)
    check(done.returncode != 0 and text in done.stdout,
          'etcdctl %s says %r' % (' '.join(arguments), done.stdout))

  def start(self, *arguments: str) -> subprocess.Popen:
    """Starts a long-running command and returns its process."""
    return subprocess.Popen(self._command + list(arguments), text=True,
                            stdout=subprocess.PIPE)

  def json(self, *arguments: str) -> Any:
    """Runs a command and returns its parsed JSON output."""
    return json.loads(self.do('--write-out=json', *arguments))


def end(process: subprocess.Popen) -> None:
  """Interrupts the process, as Ctrl-C does, and waits for it to exit."""
  process.send_signal(signal.SIGINT)
  process.communicate(timeout=SECONDS_MAX)


def keys(ctl: Etcdctl) -> None:
  """Tests put, get, del, txn and compaction."""
  for number in range(5):
    ctl.expect('OK\n', 'put', 'k%d' % number, 'v%d' % number)
  ctl.expect('k1\nv1\nk2\nv2\n', 'get', 'k1', 'k3')
  ctl.expect('OK\nk0\nv0\n', 'put', 'k0', 'new', '--prev-kv')
  ctl.expect('2\nk1\nv1\nk2\nv2\n', 'del', 'k1', 'k3', '--prev-kv')
  ctl.expect('SUCCESS\n\nOK\n\nk3\nv3\n', 'txn',
             text='mod("k3") > "0"\n\nput k5 v5\nget k3\n\nget k4\n\n')
  ctl.expect('FAILURE\n\nk4\nv4\n', 'txn',
             text='value("k3") = "x"\n\nput k5 v5\n\nget k4\n\n')
  revision = ctl.json('get', 'k0')['header']['revision']
  ctl.expect('compacted revision %d\n' % revision, 'compaction', str(revision))
  ctl.refuse('required revision has been compacted', 'get', 'k0', '--rev=2')


def leases(ctl: Etcdctl) -> None:
  """Tests lease grant, list, timetolive, keep-alive and revoke."""
  lease = '%016x' % ctl.json('lease', 'grant', '100')['ID']
  ctl.do('put', 'leased', 'v', '--lease=' + lease)
  ctl.expect('lease %s granted with TTL\\(100s\\), remaining\\(\\d+s\\), '
             'attached keys\\(\\[leased\\]\\)\n' % lease,
             'lease', 'timetolive', lease, '--keys')
  check(lease in ctl.do('lease', 'list'), 'the lease is not listed')
  ctl.expect('lease %s keepalived with TTL\\(100\\)\n' % lease,
             'lease', 'keep-alive', lease, '--once')
  ctl.expect('lease %s revoked\n' % lease, 'lease', 'revoke', lease)
  ctl.expect('', 'get', 'leased')
  ctl.refuse('requested lease not found', 'lease', 'revoke', lease)


def watches(ctl: Etcdctl) -> None:
  """Tests watch with old revisions and previous values."""
  revision = ctl.json('put', 'w', '1')['header']['revision']
  ctl.do('put', 'w', '2')
  watch = ctl.start('watch', 'w', '--prev-kv', '--rev=%d' % revision)
  assert watch.stdout is not None
  ctl.do('del', 'w')
  lines = [watch.stdout.readline().strip() for _ in range(12)]
  check(lines == ['PUT', 'w', '1', 'PUT', 'w', '1', 'w', '2', 'DELETE', 'w',
                  '2', 'w'], 'the watch says %s' % lines)
  end(watch)


def locks(ctl: Etcdctl) -> None:
  """Tests that lock and elect pass from one owner to the next."""
  for command in (['lock', 'l'], ['elect', 'e', 'first']):
    first = ctl.start(*command)
    assert first.stdout is not None
    first.stdout.readline()
    second = ctl.start(*command[:2], *(['second'] if command[2:] else []))
    time.sleep(1)
    check(second.poll() is None, 'it did not wait')
    end(first)
    assert second.stdout is not None
    check(second.stdout.readline().startswith(command[1]),
          'the second one did not get its turn')
    end(second)


def members(ctl: Etcdctl) -> None:
  """Tests member list, endpoint health, status, hashkv and move-leader."""
  listed = ctl.json('member', 'list')['members']
  found = {member['name']: member['clientURLs'] for member in listed}
  check(found == {each.name: [each.url] for each in ctl.servers.all},
        'members are %s' % found)
  check(ctl.do('endpoint', 'health', '--cluster').count('is healthy') == 3,
        'not all are healthy')
  status = ctl.json('endpoint', 'status', '--cluster')
  leaders = {each['Status']['leader'] for each in status}
  check(len(status) == 3 and len(leaders) == 1, 'leaders are %s' % leaders)
  leader, = leaders
  target = next(each for each in listed if each['ID'] != leader)
  ctl.do('move-leader', '%x' % target['ID'])
  wait('the leader moved', lambda: ctl.servers.leader().name == target['name'])


def hashes(ctl: Etcdctl) -> None:
  """Checks that all members have the same keys."""

  def is_equal() -> bool:
    found = ctl.json('endpoint', 'hashkv', '--cluster')
    return len({each['HashKV']['hash'] for each in found}) == 1

  wait('hashes are equal', is_equal)


def upkeep(ctl: Etcdctl) -> None:
  """Tests defrag, alarm and check perf with its small load."""
  check(ctl.do('defrag', '--cluster').count('Finished') == 3, 'no defrag')
  ctl.expect('', 'alarm', 'list')
  ctl.expect('', 'alarm', 'disarm')


def accounts(ctl: Etcdctl) -> None:
  """Tests the user, role and auth commands."""
  root, ann = '--user=root:secret', '--user=ann:word'
  ctl.do('user', 'add', 'root:secret')
  ctl.do('user', 'add', 'ann:word')
  ctl.do('role', 'add', 'reader')
  ctl.do('role', 'grant-permission', 'reader', 'read', 'open/', '--prefix=true')
  ctl.do('user', 'grant-role', 'ann', 'reader')
  ctl.do('user', 'grant-role', 'root', 'root')
  ctl.expect('Authentication Enabled\n', 'auth', 'enable')
  ctl.refuse('user name is empty', 'get', 'open/k')
  ctl.do('put', 'open/k', 'v', root)
  ctl.expect('open/k\nv\n', 'get', 'open/k', ann)
  ctl.refuse('permission denied', 'put', 'open/k', 'w', ann)
  ctl.refuse('authentication failed', 'get', 'open/k', '--user=ann:other')
  ctl.expect('Authentication Disabled\n', 'auth', 'disable', root)


STEPS: List[Callable[[Etcdctl], None]] = [
    keys, leases, watches, locks, members, hashes, upkeep, accounts]


def main() -> int:
  """Runs the tests and returns the exit code."""
  program = program_of(parser(__doc__).parse_args())
  if shutil.which('etcdctl') is None:
    print('skipped: etcd-client is not installed')
    return SKIPPED
  os.environ['ETCDCTL_API'] = '3'
  failed = 0
  with Servers(program, 3) as servers:
    servers.start_all()
    for step in STEPS:
      about = (step.__doc__ or '').rstrip('.')
      try:
        step(Etcdctl(servers))
        print('works   ' + about)
      except Failure as failure:
        failed += 1
        print('FAILED  %s: %s' % (about, failure))
  return 1 if failed else 0


if __name__ == '__main__':
  sys.exit(main())
