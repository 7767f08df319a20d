#!/usr/bin/env python3
"""Tests backups to repositories that are damaged, locked or unreachable.

    e2e_volume_repositories_test.py JACOD JACO
"""

import base64
import contextlib
import os
import shutil
import signal
import socket
import stat
import subprocess
import time
import uuid
from unittest import mock

from e2e_volume_tools import VolumeCopyCase, descendants, describe
from harness.commands import run, succeeds
from harness.main import main
from harness.restic import make_repository
from harness.server import agent_in
from harness.wait import wait


def packs_by_size(repository):
  return sorted(repository.glob('data/*/*'), key=lambda one: one.stat().st_size)


def corrupt(pack, offset, data=b'corrupt'):
  with pack.open('r+b') as file:
    file.seek(offset)
    file.write(data)


def label_tag(name, directory, per_node=False, size=4):
  """Returns the tag with which a backup describes a volume."""
  label = b''.join(
      key + bytes([len(text)]) + text.encode()  # The fields of jobs.Volume.
      for key, text in ((b'\x12', name), (b'\x1a', 'default'),
                        (b'\x82\x01', directory), (b'\x8a\x01', directory)))
  if per_node:
    label += b'\xa8\x01\x01'
  return f'--tag=label={size}:{base64.urlsafe_b64encode(label).decode()}'


class VolumeRepositoriesTest(VolumeCopyCase):

  def begin_with_large_file(self):
    """The file's pack will be the largest of the returned repository."""
    repository = self.begin_with_repository()
    (self.path() / 'large').write_bytes(os.urandom(1 << 20))
    return repository

  def begin_with_backups(self, *backups):
    """Each backup is a list of names. Those with an m are on every node."""
    self.begin()
    directory = str(uuid.uuid4())
    (self.files / directory).mkdir()
    (self.files / directory / 'text').write_text('kept')
    repository = self.files / 'repository'
    make_repository(repository, self.key.read_text().strip())
    for names in backups:
      tags = [label_tag(one, directory, per_node='m' in one) for one in names]
      with contextlib.chdir(self.files):
        self.restic(repository, 'backup', directory, '--tag=jaco-volume', *tags)
    self.add_repository(repository)

  def test_restoring_all_of_more_volumes_than_a_listing_has(self):
    # A restore skips the volumes that are on every node, which saves time.
    self.begin_with_backups(['a', *(f'm{i}' for i in range(600)), 'z'])
    output = self.volume('restore', '--all', '--namespace=*')
    self.assertEqual(output.count('Skipped volume'), 600)
    for name in 'a', 'z':
      self.assertEqual((self.path(name) / 'text').read_text(), 'kept')

  def test_restoring_connected_volumes_at_the_end_of_a_listing(self):
    self.begin_with_backups(['a', 'y', 'z'], [f'm{i}' for i in range(498)])
    self.volume('restore', 'a')
    for name in 'a', 'y', 'z':
      self.assertEqual((self.path(name) / 'text').read_text(), 'kept')

  def test_the_client_gets_the_library_path_of_the_server(self):
    self.begin()
    jacod, jaco = self.node.programs
    # The cluster's backup runs the client that is beside jacod.
    client = self.files / 'jaco'
    path = f'{self.files}:{os.environ.get("LD_LIBRARY_PATH", "/lib")}'
    client.write_text(f'#!/bin/sh\n[ "$LD_LIBRARY_PATH" = "{path}" ] && '
                      f'exec {os.path.abspath(jaco)} "$@"\n')
    client.chmod(0o755)
    self.node.kill_with_tasks()
    self.node.use(shutil.copy(jacod, self.files), jaco)
    with mock.patch.dict(os.environ, LD_LIBRARY_PATH=path):
      self.node.start()
    repository = self.files / 'repository'
    repository.mkdir()
    wait('the leader', lambda: self.node.call('GET', '/v1/nodes')[0] == 200)
    self.volume('repository', 'add', 'main', str(repository), '--cluster',
                '--volumes=none', f'--passphrase-file={self.key}')

    def backups():
      return [one['ID'] for one in self.get('/v1/volumes/operations')
              if 'cluster' in one['Kind']]

    wait('the backup', backups)
    backup = self.outcome(backups()[0])
    self.assertEqual(backup['Phase'], 'done', backup)

  def test_a_faulty_pack_of_another_backup(self):
    repository = self.begin_with_large_file()
    first = self.outcome(self.operate('backup', 'rows'))['Backups'][0]['ID']
    pack = packs_by_size(repository)[-1]
    contents = pack.read_bytes()
    pack.write_bytes(contents + bytes(4096))
    self.assertIn('unexpected file size', self.volume('backup', 'rows'))
    pack.unlink()
    for name in 'large', 'text':
      (self.path() / name).unlink()
    self.assertIn('this backup is complete', self.volume('backup', 'rows'))
    pack.write_bytes(contents)
    self.volume('restore', 'rows', '--backup', first, '--accept-loss')
    self.volume('backup', 'rows')
    wait('the warning',
         lambda: 'may be lost' in self.node.jaco('doctor').stdout)
    self.volume('repository', 'check', 'main')
    wait('its end',
         lambda: 'may be lost' not in self.node.jaco('doctor').stdout)

  def test_a_backup_does_without_a_lost_parent(self):
    repository = self.begin_with_large_file()
    time.sleep(2.1)  # The volume looks idle from now on.
    self.volume('backup', 'rows')
    # Otherwise the next backup would store the lost tree again.
    (self.path() / 'text').write_text('changed')
    time.sleep(2.1)
    packs_by_size(repository)[0].unlink()
    self.restic(repository, 'rebuild-index')
    self.assertIn('missing or corrupt', self.volume('backup', 'rows'))
    wait('the warning',
         lambda: 'may be lost' in self.node.jaco('doctor').stdout)
    self.volume('restore', 'rows', '--accept-loss')

  def test_damage_that_a_restore_finds_is_remembered(self):
    self.check_restore_of_damage(1000, b'corrupt')

  def test_zeros_that_a_restore_finds_are_remembered(self):
    self.check_restore_of_damage(0, bytes(4096))

  def check_restore_of_damage(self, offset, data):
    repository = self.begin_with_large_file()
    self.volume('backup', 'rows')
    corrupt(packs_by_size(repository)[-1], offset, data)
    self.volume('restore', 'rows', '--accept-loss', code=1)
    wait('the warning',
         lambda: 'may be lost' in self.node.jaco('doctor').stdout)
    self.assertIn('Repair it', self.volume('repository', 'remove', 'main'))

  def test_a_check_names_a_corrupt_pack_of_trees(self):
    repository = self.begin_with_large_file()
    self.volume('backup', 'rows')
    trees = packs_by_size(repository)[0]
    corrupt(trees, 20)
    self.assertIn(trees.name[:8],
                  self.volume('repository', 'check', 'main', code=1))
    self.assertIn('(may be lost)', self.volume('status'))
    self.assertIn('missing or corrupt', self.volume('status', 'rows'))
    wait('the warning', lambda: 'has backups that may be lost' in
         self.node.jaco('doctor').stdout)

  def test_a_requested_check_reads_all_of_a_large_repository(self):
    self.begin()
    repository = self.files / 'repository'
    make_repository(repository, self.key.read_text().strip())
    large = self.files / 'large'
    large.write_bytes(os.urandom(1 << 16))
    self.restic(repository, 'backup', large, '--tag=jaco-volume',
                label_tag('large', str(uuid.uuid4()), size=11 << 30))
    pack = packs_by_size(repository)[-1]
    added = self.add_repository(repository)
    self.volume('repository', 'check', 'main')
    checked = self.volume('repository', 'list')
    corrupt(pack, 1000)
    self.assertIn(pack.name[:8],
                  self.volume('repository', 'check', 'main', code=1))
    self.assertRegex(added, 'All data read: +never')
    self.assertRegex(checked, r'All data read: +\S+ ago')

  def test_a_corrupt_index_counts_as_damage(self):
    repository = self.begin_with_repository()
    self.volume('backup', 'rows')
    corrupt(next(repository.glob('index/*')), 20)
    self.volume('repository', 'check', 'main', code=1)
    self.assertIn('(may be lost)', self.volume('status'))

  def test_no_backup_uses_a_pack_that_a_check_has_found_corrupt(self):
    repository = self.begin_with_large_file()
    self.volume('backup', 'rows')
    pack = packs_by_size(repository)[-1]
    corrupt(pack, 1000)
    self.volume('repository', 'check', 'main', code=1)
    snapshots = set(os.listdir(repository / 'snapshots'))
    (self.path() / 'text').write_text('two drafts')
    self.assertIn('discarded',
                  self.outcome(self.operate('backup', 'rows'))['Error'])
    self.assertEqual(set(os.listdir(repository / 'snapshots')), snapshots)
    pack.unlink()
    self.restic(repository, 'rebuild-index')
    self.volume('backup', 'rows')
    self.volume('restore', 'rows', '--accept-loss')

  def test_a_store_that_does_not_respond(self):
    self.begin()
    store = self.enterContext(socket.create_server(('127.0.0.1', 0)))
    self.enterContext(mock.patch.dict(
        os.environ, AWS_ACCESS_KEY_ID='id', AWS_SECRET_ACCESS_KEY='secret'))
    opening = self.operate(
        'repository', 'add', 'main',
        f's3:http://127.0.0.1:{store.getsockname()[1]}/bucket',
        f'--passphrase-file={self.key}')
    self.assertIn('within a minute', self.outcome(opening)['Error'])

  def test_a_server_without_restic_cannot_open_a_repository(self):
    self.begin()
    token = self.files / 'token'
    token.touch(0o600)
    token.write_text(self.node.token('store', '--agent'))
    self.with_agent(
        'store', agent_servers=f'[{self.node.api}]', agent_token_file=token,
        agent_ca_file=f'{self.node.data}/node/ca.crt').launch('--agent')
    wait('the node', lambda: len(self.get('/v1/nodes?prefix=')) == 2)
    restic = shutil.which('restic')
    run('mount', '--bind', '/dev/null', restic)
    self.addCleanup(succeeds, 'umount', '-l', restic)
    self.assertIn('--open-on-any-node',
                  self.add_repository('node:store', code=1))

  def test_lost_locks_and_backups(self):
    repository = self.begin_with_repository()
    backup = self.back_up_without_lock(repository)
    self.assertRegex(self.outcome(backup)['Error'], 'lost its lock.*clocks$')
    self.assertEqual(os.listdir(repository / 'snapshots'), [])
    self.volume('backup', 'rows')
    self.assertRegex(self.volume('backups', 'rows'), r'rows .* 4 B\n')
    self.check_lost_backup(repository)
    for snapshot in repository.glob('snapshots/*'):
      snapshot.unlink()
    self.assertIn('has lost all backups of volume default/',
                  self.volume('repository', 'check', 'main', code=1))
    self.assertIn('never', self.volume('status'))

  def back_up_without_lock(self, repository):
    """Removes the lock once it is read-only; before, restic would rewrite it.

    restic holds a new lock for 200 ms before it does anything else.
    """
    backup = self.operate('backup', 'rows')
    wait('the lock', lambda: any(
        not lock.stat().st_mode & stat.S_IWUSR
        for lock in repository.glob('locks/' + '?' * 64)), pause=0.001)
    next(repository.glob('locks/*')).unlink()
    return backup

  def check_lost_backup(self, repository):
    """A newer backup does not hide the loss, and the data stays for restic."""
    check = 'repository', 'check', 'main'
    self.volume(*check)
    older, = repository.glob('snapshots/*')
    (self.path() / 'text').unlink()
    self.volume('backup', 'rows')
    older.write_bytes(b'')
    self.assertIn(f'{older} is empty', self.volume(*check, code=1))
    older.unlink()
    packs = set(repository.glob('data/*/*'))
    for _ in range(2):
      self.assertIn(f'has lost 1 of its backups ({older.name[:8]})',
                    self.volume(*check, code=1))
    self.assertEqual(set(repository.glob('data/*/*')), packs)
    self.volume(*check, '--accept-loss')
    self.assertNotEqual(set(repository.glob('data/*/*')), packs)

  def test_a_backup_of_pruned_data_fails(self):
    repository = self.begin_with_repository()

    def remove_data():
      packs_by_size(repository)[-1].unlink()

    def check_next_backup():
      self.volume('backup', 'rows')
      rows = self.path()
      self.volume('restore', 'rows', '--accept-loss')
      self.assertEqual(describe(self.path()), describe(rows))

    # A backup that has lost its lock leaves an index with pruned packs.
    (self.path() / 'large').write_bytes(os.urandom(1 << 20))
    self.restic(repository, 'backup', self.path() / 'large')
    remove_data()
    self.assertIn('`restic rebuild-index`',
                  self.outcome(self.operate('backup', 'rows'))['Error'])
    self.assertIn('No backups', self.volume('backups', 'rows'))
    self.restic(repository, 'rebuild-index')
    check_next_backup()

    # On S3, restic does not notice that a pruning has removed its lock.
    (self.path() / 'large').write_bytes(os.urandom(2 << 20))
    time.sleep(2.1)  # The volume looks idle from now on.
    backup = self.operate('backup', 'rows')
    wait('the lock', lambda: os.listdir(repository / 'locks'), pause=0.001)
    worker = descendants(agent_in(self.node.agent_dir), 'jaco-copy')[0]
    os.kill(worker, signal.SIGSTOP)
    wait('the draft', lambda: not os.listdir(repository / 'locks'))
    remove_data()
    self.restic(repository, 'rebuild-index')
    os.kill(worker, signal.SIGCONT)
    self.assertIn('missing or corrupt', self.outcome(backup)['Error'])
    check_next_backup()

  def test_a_backup_outlasts_another_one(self):
    repository = self.begin_with_repository()
    other = self.enterContext(subprocess.Popen(
        ['restic', '--no-cache', '-r', repository, '-p', self.key, 'backup',
         '--stdin'], stdin=subprocess.PIPE))
    wait('the lock', lambda: os.listdir(repository / 'locks'))
    backup = self.operate('backup', 'rows')
    # Only restic 0.17 and later wait, and other commands give up after 30 s.
    end = time.monotonic() + 50
    wait('the backup or the time', lambda: time.monotonic() > end or self.get(
        f'/v1/volumes/operation/{backup}')['Phase'] in ('done', 'failed'),
         seconds=90, pause=0.2)
    other.communicate(b'other')
    self.assertEqual(self.outcome(backup)['Phase'], 'done')


if __name__ == '__main__':
  os.environ['PATH'] += ':/usr/sbin:/sbin'
  main('mount', 'net')
