#!/usr/bin/env python3
"""Tests the commands that back up, move and recover volumes.

    e2e_volumes_test.py JACOD JACO
"""

import json
import pathlib
import shutil
import unittest
from typing import Any

from harness.cases import Server
from harness.cluster import agreed_leader
from harness.containers import ContainersTest
from harness.jobs import QUICK, job
from harness.main import main
from harness.wait import wait

MOUNTS = ''.join(
    f'mount {{\ntype = "volume"\nsource = "{name}"\ntarget = "/{name}"\n}}\n'
    for name in ('rows', 'wal'))
HOOK = ('action "pre-backup" {\ncommand = "sh"\n'
        'args = ["-c", "cp /rows/text /rows/dump"]\n}')
SHOW = 'echo "saw $(cat /rows/text) $(cat /wal/text)."; exec sleep 600'
SPECIFICATION = ('type = "host"\nname = "files"\ncapacity_max = "4MiB"\n'
                 'parameters {\nmode = "0750"\n}\n')


@unittest.skipUnless(all(map(shutil.which, ['restic', 'rsync'])),
                     'needs restic and rsync')
class VolumesTest(ContainersTest):
  """The job "db" has two volumes, and prints their contents when it starts."""

  def volume(self, *arguments: str, code: int = 0) -> str:
    return self.jaco('volume', *arguments, code=code)

  def copies(self, state: str, name: str = 'rows') -> list[Any]:
    return [one for one in self.get(f'/v1/volumes/copies?name={name}')
            if one['Copy'] == state]

  def path(self, name: str = 'rows') -> pathlib.Path:
    copy, = self.copies('current', name)
    return pathlib.Path(copy['HostPath'])

  def write(self, text: str) -> None:
    for name in 'rows', 'wal':
      (self.path(name) / 'text').write_text(text)

  def submit(self) -> None:
    self.run_job(job('db', f'update {{\n{QUICK}}}\n' + self.container(
        't', SHOW, MOUNTS, HOOK)), '--detach')

  def await_start(self, text: str) -> str:
    """Waits for a task that has started with `text`; returns its node."""
    node = self.copies('current')[0]['NodeName'] if text else ''
    wait(f'a start with {text!r}', lambda: any(
        node in one['NodeName'] and one['DesiredStatus'] == 'run' and
        f'saw {text} {text}.' in self.node.jaco(
            'alloc', 'logs', one['ID']).stdout for one in self.running('db')))
    return str(self.copies('current')[0]['NodeName'])

  def stop_job(self) -> None:
    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))

  def await_reason(self, text: str) -> None:
    wait(text, lambda: text in self.node.jaco('job', 'status', 'db').stdout)
    self.assertEqual(self.running('db'), [])

  def add_repository(self, location: str, *flags: str, code: int = 0) -> str:
    """Uses a wrong passphrase if the command is to fail."""
    key = self.files / 'passphrase'
    key.write_text(f'a passphrase for exit code {code}\n')
    return self.volume('repository', 'add', 'main', location,
                       f'--passphrase-file={key}', *flags, code=code)

  def await_down(self) -> None:
    wait('the node to be down', lambda: any(
        one['Status'] == 'down' for one in self.get('/v1/nodes?prefix=')))

  def test_moves_and_failures_of_nodes(self) -> None:
    servers = self.begin(3, heartbeat_ttl='2s', heartbeat_grace='3s')
    self.submit()
    start = self.await_start('')
    first, second, third = sorted(servers, key=lambda one: one.name != start)
    self.node = third
    self.check_move(second, agreed_leader(servers))
    self.check_backup(third)
    self.check_failover(second, first)
    self.check_drain(first, second, third)

  def check_move(self, target: Server, leader: Server) -> None:
    self.write('moved')
    move = ('move', 'rows', '--node', target.name)
    started = json.loads(
        self.node.command('volume', *move, '--detach', '-o', 'json'))
    self.assertEqual([one['Name'] for one in started['Operations'][0]['Items']],
                     ['rows', 'wal'])
    leader.command('operator', 'raft', 'transfer-leadership')
    self.volume(*move)
    self.assertEqual(self.await_start('moved'), target.name)
    self.assertIn('already on node', self.volume(*move))
    self.assertRegex(self.volume('status', 'rows'), '(?s)retired.*Moved from')
    self.assertEqual([one['NodeName'] for one in self.get('/v1/volumes')],
                     [target.name] * 2)

  def check_backup(self, store: Server) -> None:
    self.add_repository(f'node:{store.name}', '--every=0')
    self.add_repository(f'node:{store.name}', '--every=1h', code=1)
    self.assertRegex(self.volume('repository', 'list'), 'Schedule: +none')
    self.write('saved')
    self.volume('backup', 'wal')
    self.assertEqual((self.path() / 'dump').read_text(), 'saved')

  def check_failover(self, lost: Server, standby: Server) -> None:
    self.write('copied')
    self.volume('standby', 'rows', '--node', standby.name, '--every=1h')
    self.write('latest')
    latest, = self.copies('current')
    lost.kill_with_tasks()
    self.await_down()
    self.assertRegex(self.node.jaco('doctor').stdout, 'missed heartbeats\n')
    self.assertRegex(
        self.volume('restore', 'rows', code=1),
        r'(?s)--accept-loss.*\ds old.*really be off.*standby .* is newer')
    self.assertRegex(self.volume('promote', 'rows', code=1), r'\ds old')
    self.volume('promote', 'rows', '--accept-loss')
    self.assertEqual(self.await_start('copied'), standby.name)
    lost.start()
    self.volume('restore', 'rows', '--accept-loss')
    self.assertEqual(self.await_start('saved'), standby.name)
    wait('the return', lambda: (latest['ID'], 'ready') in [
        (one['ID'], one['State']) for one in self.copies('retired')])
    self.assertEqual(pathlib.Path(latest['HostPath'], 'text').read_text(),
                     'latest')

  def check_drain(self, home: Server, standby: Server, store: Server) -> None:
    for server, data in (standby, 'standby of'), (store, 'repository main'):
      text = self.jaco('node', 'drain', server.name)
      self.assertIn(data, text)
      self.assertNotIn('Drained', text)
      self.assertIn(f'node {server.name} is drained, but still holds',
                    self.node.jaco('doctor').stdout)
    self.volume('standby', 'rows', '--off')
    drain = ('node', 'drain', home.name, '--move-volumes')
    self.assertIn('no other node is', self.jaco(*drain, '--dry-run'))
    self.jaco('node', 'eligibility', standby.name, '--enable')
    self.write('drained')
    self.assertIn('Drained node', self.jaco(*drain))
    self.assertEqual(self.await_start('drained'), standby.name)
    self.stop_job()
    for command in 'drain', 'remove', 'purge':
      self.assertIn('volume "wal"', self.jaco('node', command, standby.name))

  def test_recovery_from_disks_and_onto_a_new_cluster(self) -> None:
    self.begin(heartbeat_ttl='1s', heartbeat_grace='2s',
               agent_volume_dir=self.files / 'disk')
    self.check_snapshot_restore()
    self.check_undelete()
    self.check_reinstallation()
    self.check_new_cluster()

  def check_snapshot_restore(self) -> None:
    snapshot = str(self.files / 'state.snap')
    self.jaco('operator', 'snapshot', 'save', snapshot)
    self.submit()
    self.await_start('')
    self.write('found')
    self.jaco('operator', 'snapshot', 'restore', snapshot)
    wait('the data', lambda: self.copies('found'))
    self.submit()
    self.await_reason('jaco volume adopt')
    self.assertRegex(self.volume('status'), r'rows .* found')
    self.volume('delete', 'rows', '--purge', code=1)
    self.volume('adopt', '--all')
    self.await_start('found')
    self.assertIn('already in use', self.volume('adopt', 'rows'))
    self.assertIn('nodes that joined after the backup',
                  self.node.jaco('doctor').stdout)
    self.stop_job()

  def check_undelete(self) -> None:
    self.assertIn('seven days', self.volume('delete', 'rows'))
    self.assertIn('deleted', self.volume('status', 'rows', code=1))
    self.volume('undelete', 'rows')
    self.assertEqual((self.path() / 'text').read_text(), 'found')

  def check_reinstallation(self) -> None:
    self.write('reinstalled')
    self.node.kill_with_tasks()
    self.node.configure(agent_dir=f'{self.node.root}/new-agent')
    self.node.start()
    self.await_down()
    self.assertIn('the servers were restored, so it may have newer data',
                  self.node.jaco('doctor').stdout)
    self.submit()
    self.await_reason('former node')
    self.volume('adopt', 'rows')
    self.volume('adopt', 'wal')
    self.await_start('reinstalled')

  def check_new_cluster(self) -> None:
    directory = str(self.files / 'backups')
    pathlib.Path(directory).mkdir()
    self.jaco('namespace', 'apply', 'shop')
    self.jaco('volume', 'create', '-', '--namespace=shop', given=SPECIFICATION)
    self.add_repository(directory)
    wait('the scheduled backups', lambda: 'never' not in self.node.command(
        'volume', 'status', '--namespace=*'))
    self.assertRegex(self.volume('backups', 'wal'), r'^ID.*\n\w{8} +wal .*\n$')
    self.stop_job()
    self.node.kill_with_tasks()

    self.begin()
    self.add_repository(directory, code=1)
    self.assertEqual(self.get('/v1/volumes/repositories'), [])
    self.assertIn('shop/files', self.add_repository(directory, '--every=0'))
    self.submit()
    self.await_reason('jaco volume restore')
    self.volume('restore', '--all', '--namespace=*')
    self.await_start('reinstalled')
    files, = self.get('/v1/volumes?namespace=shop')
    self.assertEqual(
        (files['Named'], files['Parameters'],
         files['RequestedCapacityMaxBytes']),
        (False, {'mode': '0750'}, 4 << 20))
    self.stop_job()


if __name__ == '__main__':
  main('mount', 'net')
