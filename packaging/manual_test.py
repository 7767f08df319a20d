#!/usr/bin/env python3
"""Types the manual's commands as printed, on hosts that run systemd.

    manual_test.py SYSTEM [TEST...]

SYSTEM is the root directory of a system with the packages. install_test.sh
builds it, and runs this test.
"""

import pathlib
import re
import shutil
import sys
import unittest

from harness.main import main
from harness.network import Switch
from harness.systemd import SystemdHost
from manual_commands import commands_of

SYSTEM = sys.argv[1]
MANUAL = pathlib.Path(SYSTEM, 'usr/share/doc/jaco/manual')


def commands(page: str, heading: str = '') -> list[str]:
  """Returns the commands of an installed page, or of one of its sections."""
  text = (MANUAL / page).read_text()
  if heading:
    text = text.split(f'\n## {heading}\n')[1].split('\n## ')[0]
  found = commands_of(text)
  assert found, f'{page} has no commands under {heading!r}'
  return found


class ManualTest(unittest.TestCase):

  def setUp(self) -> None:
    self.switch = Switch('10.0.0')
    self.switch.create()
    self.addCleanup(self.switch.close)

  def host(self, number: int = 1) -> SystemdHost:
    host = SystemdHost(self.switch, number, SYSTEM)
    self.addCleanup(host.close)
    shutil.rmtree(host.path('/var/lib/jaco'), ignore_errors=True)
    host.boot()
    host.expect('systemctl is-active jacod', 'active')
    return host

  def cluster(self, size: int) -> list[SystemdHost]:
    """Returns voters with leave_on_terminate and the key `color`."""
    hosts = [self.host(number + 1) for number in range(size)]
    for host in hosts:
      host.configure('leave_on_terminate: true')
    first = hosts[0]
    first.run('jaco cluster init; jaco kv put color blue')
    first.run('jaco operator autopilot set-config '
              '--server-stabilization-time=0s --last-contact-threshold=5s')
    for host in hosts[1:]:
      issued = first.run('jaco node issue-join-token')
      host.run(re.findall('jaco node join .*', issued)[0])
    for host in hosts:
      host.expect('jaco operator raft list-peers --stale | grep -c true',
                  str(size))
    return hosts

  def follow(self, host: SystemdHost, page: str, heading: str) -> None:
    for command in commands(page, heading):
      host.run(command)

  def test_runbook(self) -> None:
    survivor, *lost = self.cluster(3)
    for host in lost:
      host.power_off()
    self.assertNotEqual(survivor.attempt('jaco kv put a b').returncode, 0)
    recover, expired, inspect = sections = [
        commands('operate/recover.md', heading) for heading in (
            'Recover from a lost quorum', 'Expired certificates',
            'Inspect a stopped server')]
    self.assertEqual(sum(sections, []), commands('operate/recover.md'))
    for command in recover:
      survivor.run(command)
    survivor.expect('jaco kv put a b')
    rotate, retire = expired
    survivor.run(rotate)
    survivor.expect(retire)
    survivor.run('systemctl stop jacod')
    for command in inspect:
      survivor.run(command)
    self.assertEqual(survivor.run('find /var/lib/jaco ! -user jaco'), '')
    # The runbook of earlier releases left the file to root.
    survivor.run('install -m 0644 peers.json /var/lib/jaco/raft/peers.json')
    survivor.run('systemctl start jacod')
    survivor.expect('jaco kv get color', 'blue')

  def test_only_sigterm_leaves_the_cluster(self) -> None:
    first, _, last = self.cluster(3)
    last.run('systemctl restart jacod')
    last.expect('jaco kv get color', 'blue')
    last.reboot()
    last.expect('jaco kv get color', 'blue')
    self.assertIn(last.name, first.run('jaco node list'))
    self.follow(last, 'operate/install.md', 'Leave the cluster')
    last.expect('journalctl -u jacod', 'left the cluster')
    first.expect('jaco node list | grep -c node-', '2')

  def test_moved_data_directory(self) -> None:
    host, = self.cluster(1)
    host.run('install -d -m 0700 /srv/jaco/lost+found')
    self.follow(host, 'operate/install.md', 'Move the data directory')
    host.reboot()
    host.expect('jaco kv get color', 'blue')
    host.expect('jaco node status', 'ready')
    host.run('systemctl stop jacod')
    self.assertIn(host.name, host.run(
        'JACO_DATA_DIR=/srv/jaco jaco operator raft info'))
    # The sandbox is active, and the error says how to open it.
    host.run('systemctl revert jacod')
    self.assertNotEqual(host.attempt('systemctl restart jacod').returncode, 0)
    host.expect('journalctl -u jacod', 'ReadWritePaths=/srv/jaco')

  def test_seal_key(self) -> None:
    host, = self.cluster(1)
    self.follow(host, 'operate/security.md', 'Secrets on the disk')
    host.reboot()
    host.expect('jaco kv get color', 'blue')
    host.expect('jaco node status', 'ready')
    host.run('systemctl revert jacod')
    self.assertNotEqual(host.attempt('systemctl restart jacod').returncode, 0)

  def test_scheduled_backup_restores(self) -> None:
    host, = self.cluster(1)
    self.follow(host, 'operate/backup.md', 'Enable scheduled backups')
    host.expect('stat -c %U:%a /var/backups/jaco/*.backup', 'jaco:600')
    self.follow(host, 'operate/backup.md', 'Check a backup')
    host.run('systemctl reload jacod')
    host.expect('journalctl -u jacod', 'jacod: reloaded')
    host.power_off()
    spare = self.host(2)
    backup, = host.root.glob('var/backups/jaco/*')
    spare.run('mkdir /backup')
    shutil.copy(backup, spare.root / 'backup/demo-2026-11-21')
    shutil.copy(host.root / 'etc/jaco/backup-passphrase', spare.home / 'key')
    self.follow(spare, 'operate/backup.md', 'Restore a backup')
    spare.expect('jaco kv get color', 'blue')

  def test_resolver_sends_only_its_domain_to_jaco(self) -> None:
    host, = self.cluster(1)
    host.configure('dns_listen: [127.0.0.1:8600]')
    self.follow(host, 'jobs/services.md', 'Configure the system resolver')
    host.reboot()
    # udev does this to a new interface, but test hosts have no udev.
    host.expect('ip link set jaco-dns address 02:00:00:00:00:53')
    for _ in range(2):
      host.expect('getent hosts 0a000005.addr.jaco', '10.0.0.5')
      # jaco, the only DNS server here, would respond with REFUSED.
      self.assertIn('No appropriate name servers',
                    host.attempt('resolvectl query other.test').stdout)
      # Debian 12's systemd-resolved sometimes fails to start, with ENOBUFS.
      host.expect('systemctl restart systemd-resolved')

  def tutorial(self, page: str) -> None:
    """Checks the output that the page shows, or else the exit code."""
    host = self.host()
    text = (MANUAL / page).read_text()
    host.run('touch .variables')
    for command in commands(page):
      text = text.split(command + '\n', 1)[1]
      shown = text.splitlines()[0]
      if shown.startswith(('#', '$', '```')):
        host.run(f'set -a; . .variables\n{command}\nexport -p >.variables')
      else:
        host.expect(f'. .variables; {command} || true', shown.strip('. '))

  def test_etcd_tutorial(self) -> None:
    self.tutorial('etcd/start.md')

  def test_jobs_tutorial(self) -> None:
    self.tutorial('jobs/start.md')

  def test_simulator_tutorial(self) -> None:
    self.tutorial('simulator/start.md')


if __name__ == '__main__':
  main('mount', 'net')
