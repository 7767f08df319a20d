#!/usr/bin/env python3
"""Tests that copies of volumes are exact and consistent, and that pauses end.

    e2e_volume_copies_test.py JACOD JACO
"""

import contextlib
import json
import mmap
import os
import shutil
import signal
import socket
import sqlite3
import threading
import time
from pathlib import Path

from e2e_volume_tools import MOUNTS, VolumeCopyCase, descendants, describe
from harness.commands import run, shell, succeeds
from harness.disk import ACL, Filler
from harness.jobs import job, task
from harness.main import main
from harness.probe import require
from harness.server import agent_in
from harness.wait import wait

# At every instant, wal/log is as long as rows/log, or one byte longer.
WRITER = 'while :; do echo >>/wal/log; echo >>/rows/log; usleep 5000; done'
CLEAN_STOP = "trap ': >/wal/stopped; exit' TERM INT; "
SLOW_STOP = ("trap 'touch /wal/stopping; until [ -e /wal/go ]; do usleep 50000;"
             " done; exit' TERM INT; sleep 600 & wait")
STRICT_CHECK = '''service {
  name = "db"
  check {
    type     = "script"
    command  = "sh"
    args     = ["-c", "true"]
    interval = "500ms"
    timeout  = "20s"
    check_restart { limit = 1 }
  }
}'''
FILES = '''
  mkdir one two empty; echo 1 >one/f; echo 2 >two/f; touch -r one/f two/f
  for name in same mode gone linked; do echo old >$name; done
  ln linked twin; ln linked one/third; ln -s /etc/passwd link; mkfifo fifo
  head -c 300000 /dev/urandom >mapped; cp mapped sparse; truncate -s 9M sparse
  echo odd >"$(printf 'a\\n\\377*')"; mknod null c 1 3
  chown -h 999:998 . one link mode; chmod 2750 . one; chmod 4755 mode
  truncate -s 64K linked; setcap cap_net_raw+p linked'''


class VolumeCopiesTest(VolumeCopyCase):

  def fill(self):
    """Returns a function for changes that sizes and mtimes do not show."""
    root = self.path()
    shell(f'cd {root}; find . -mindepth 1 -delete; {FILES}')
    os.setxattr(root / 'one', 'user.note', b'\0')
    with open(root / 'mapped', 'r+b') as file:
      pages = self.enterContext(mmap.mmap(file.fileno(), 0))
    pages[:3] = b'old'
    time.sleep(2.1)  # Younger files always count as changed.

    def change():
      pages[:100000] = bytes(100000)
      pages[-10000:] = bytes(10000)
      shell(f'''cd {root}; touch -r same gone; echo new >same
            touch -r gone same; rm gone twin; cp -a linked twin; chmod 600 mode
            mv one three; mv two one; mv three two; rmdir empty; >empty''')
    return change

  def assert_consistent(self, rows, wal):
    size = (rows / 'log').stat().st_size
    self.assertGreater(size, 0)
    self.assertIn((wal / 'log').stat().st_size, (size, size + 1))

  def assert_backup_is_consistent(self, repository):
    target = self.files / 'restored'
    shutil.rmtree(target, ignore_errors=True)
    self.restic(repository, 'restore', 'latest', '--tag=volume=default/rows',
                '--target', target)
    self.assert_consistent(target / self.path().name,
                           target / self.path('wal').name)

  def await_standby(self, node):
    self.volume('standby', 'rows', '--node', node.name, '--every=1h')
    return self.path(state='standby')

  def test_exact_copies(self):
    first, second = self.submit(self.begin(2), self.container(
        't', SLOW_STOP, MOUNTS).replace('"100ms"', '"30s"'))
    self.check_full_target(second)
    self.check_move(first, second)
    self.check_standby(first)
    self.check_backup(first)
    self.check_lost_attributes()

  def check_full_target(self, target):
    disk = Path(target.data + '-volumes')
    self.mount(disk, '-t', 'tmpfs', '-o', 'size=2m', 'none')
    (self.path() / 'large').write_bytes(os.urandom(3 << 20))
    self.assertIn(f'not enough disk space on node {target.name}',
                  self.volume('move', 'rows', '--node', target.name, code=1))
    wait('the cleanup', lambda: len(self.get('/v1/volumes/copies')) == 2)
    run('umount', '-l', disk)
    self.assertIn(f'the disk of {disk} is not mounted',
                  self.volume('move', 'rows', '--node', target.name, code=1))
    wait('the cleanup', lambda: len(self.get('/v1/volumes/copies')) == 2)
    self.assertIn('is not mounted',
                  self.add_repository(f'node:{target.name}', code=1))
    self.await_disk_problem(True)
    Path(target.agent_dir, 'volumes-mount').unlink()
    self.await_disk_problem(False)

  def await_disk_problem(self, exists):
    wait('the doctor', lambda: exists == (
        'lacks its volume disk' in self.node.jaco('doctor').stdout))

  def check_move(self, source, target):
    change, rows, wal = self.fill(), self.path(), self.path('wal')
    # Nothing listens without a grant, and the agent does without its port.
    with socket.create_server(('127.0.0.1', 7002)):
      move = self.operate('move', 'rows', '--node', target.name)
      wait('the stop', (wal / 'stopping').exists)
    change()
    source.kill_agent()
    target.kill_agent()
    (wal / 'go').touch()
    self.assertEqual(self.outcome(move)['Error'], '')
    self.assertNotEqual(self.path(), rows)
    self.assertEqual(describe(self.path()), describe(rows))
    self.assertLess((self.path() / 'sparse').stat().st_blocks, 2048)

  def check_standby(self, node):
    change, twin = self.fill(), self.files / 'twin'
    before = describe(self.path())
    run('cp', '-al', self.await_standby(node), twin)
    change()
    standby = self.await_standby(node)
    self.assertEqual(describe(standby), describe(self.path()))
    self.assertEqual(describe(twin), before)
    self.assertTrue((twin / 'sparse').samefile(standby / 'sparse'))

  def check_backup(self, node):
    change = self.fill()
    self.add_quick_repository(node)
    idle = self.outcome(self.operate('backup', 'rows'))
    self.assertEqual((idle['Error'], idle['Warning'], idle['Pause']),
                     ('', '', 0))
    change()
    self.volume('backup', 'rows')
    rows, wal = self.path(), self.path('wal')
    # A power failure can leave an empty index.
    Path(f'{node.data}-volumes/repositories/main/index', 'a' * 64).touch()
    os.setxattr(rows.parent, 'system.posix_acl_default', ACL)
    self.assertNotIn('Warning', self.volume('restore', 'rows', '--accept-loss'))
    self.assertNotEqual(self.path(), rows)
    os.removexattr(rows.parent, 'system.posix_acl_default')
    self.assertEqual(describe(self.path()), describe(rows))
    self.assertLess((self.path() / 'sparse').stat().st_blocks, 2048)
    self.volume('adopt', rows.name, '--accept-loss')
    self.assertEqual((self.path(), self.path('wal')), (rows, wal))

  def check_lost_attributes(self):
    os.setxattr(self.path() / 'same', b'user.\xff', b'1')
    self.assertIn('such as user.? of /same', self.volume('backup', 'rows'))
    self.assertIn('ACLs of volume rows differ',
                  self.volume('restore', 'rows', '--accept-loss'))
    os.setxattr(self.path() / 'link', 'trusted.a', b'1', follow_symlinks=False)
    self.assertIn('on a symlink', self.volume('backup', 'rows'))
    self.assertIn('on a symlink', self.node.jaco('doctor').stdout)
    output = self.volume('restore', 'rows', '--accept-loss')
    # restic 0.18 keeps this attribute, and 0.14 does not.
    kept = os.listxattr(self.path() / 'link', follow_symlinks=False)
    self.assertEqual('are incomplete: 1 of ' in output, not kept, output)

  def test_pauses(self):
    first, second = self.submit(
        self.begin(2, agent_pause_limit='8s'),
        self.container('db', CLEAN_STOP + WRITER, MOUNTS,
                       STRICT_CHECK).replace('"100ms"', '"2s"') +
        task('echo $$ >local/pid; exec sleep 600'))
    self.assert_consistent(self.await_standby(second),
                           self.path('wal', 'standby'))
    repository = self.add_quick_repository(self.files / 'repository',
                                           '--keep-last=1')

    backup, _ = self.stall_backup(first)
    self.await_writes()
    self.assertIn('agent_pause_limit', self.outcome(backup)['Error'])
    self.assertFalse(json.loads(
        self.restic(repository, 'snapshots', '--json', '--tag=jaco-volume')))
    for kills_guard in False, True:
      backup, helpers = self.stall_backup(first)
      for pid in helpers if kills_guard else []:
        os.kill(pid, signal.SIGSTOP)
      first.kill_agent()
      for pid in helpers if kills_guard else []:
        os.kill(pid, signal.SIGKILL)
      self.await_writes()
      outcome = self.outcome(backup)
      self.assertGreater(outcome['Pause'], 0, (kills_guard, outcome))
    self.assert_backup_is_consistent(repository)
    self.assertEqual(self.running('db')[0]['TaskStates']['db']['Restarts'], 0)

    self.volume('repository', 'check', 'main')
    self.assertEqual(len(os.listdir(repository / 'snapshots')), 1)
    self.check_stop_in_pause(first)
    for pack in repository.glob('data/*/*'):
      pack.write_bytes(pack.read_bytes()[::-1])
    # No lock can be written now, and the verification needs none.
    shutil.rmtree(repository / 'locks')
    (repository / 'locks').touch()
    self.assertIn('contains errors',
                  self.volume('repository', 'check', 'main', code=1))

  def check_stop_in_pause(self, node):
    """The task shuts down, although the pause outlasts its kill_timeout."""
    backup, _ = self.stall_backup(node)
    self.jaco('job', 'stop', '--detach', 'db')
    wait('the shutdown', (self.path('wal') / 'stopped').exists)
    self.resume_restic()
    self.outcome(backup)

  def stall_backup(self, node):
    """Stops restic in a pause. Returns the operation, guard and worker."""
    volumes, agent = self.path().parent, agent_in(node.agent_dir)
    backup = self.operate('backup', 'rows')
    gate = volumes / f'.copy-{backup}' / 'gate'
    wait('the gate', gate.exists, pause=0.001)
    # restic reads this FIFO to its end, so it cannot finish before the signal.
    with gate.open('wb'):
      wait('the guard', lambda: descendants(agent, 'jaco-pause'), pause=0.001)
      self.stalled = os.pidfd_open(descendants(agent, 'restic')[0])
      signal.pidfd_send_signal(self.stalled, signal.SIGSTOP)
    pid = next(Path(node.agent_dir).glob('alloc/*/t/local/pid')).read_text()
    self.raw_task = Path(f'/proc/{int(pid)}/status')
    wait('the pause', lambda: 'stopped' in self.raw_task.read_text())
    return backup, (descendants(agent, 'jaco-pause') +
                    descendants(agent, 'jaco-copy'))

  def await_writes(self):
    log = self.path() / 'log'
    size = log.stat().st_size
    wait('the thaw', lambda: log.stat().st_size > size + 2 and
         'stopped' not in self.raw_task.read_text())
    self.resume_restic()

  def resume_restic(self):
    with contextlib.suppress(ProcessLookupError):
      signal.pidfd_send_signal(self.stalled, signal.SIGCONT)
    os.close(self.stalled)

  def test_a_mount_point_is_not_its_volume(self):
    first, second = self.submit(self.begin(2),
                                self.container('t', 'sleep 600', MOUNTS))
    rows, disk = self.path(), self.files / 'disk'
    self.mount(disk, '-t', 'tmpfs', 'none')
    self.mount(rows, '--bind', disk)
    (rows / 'text').write_text('kept')
    wait('the note', (rows.parent / f'.mount-{rows.name}').exists)
    standby = self.await_standby(second)
    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))
    run('umount', rows)
    self.assertRegex(
        self.volume('standby', 'rows', '--node', second.name, code=1),
        'is not mounted|is missing')
    first.kill_agent()
    wait('the report', lambda: 'missing' in self.volume('status'))
    self.assertEqual((standby / 'text').read_text(), 'kept')
    self.run_job(job('db', self.container(
        't', 'touch /rows/started; sleep 600', MOUNTS)), '--detach')
    wait('the refusal', lambda: 'is not mounted' in json.dumps(
        self.get('/v1/job/db/allocations')))
    self.assertEqual(os.listdir(rows), [])
    run('mount', '--bind', disk, rows)
    wait('the report', lambda: 'missing' not in self.volume('status'))

  def test_a_repository_on_a_node_fills_up(self):
    _, second = self.submit(self.begin(2),
                            self.container('t', 'sleep 600', MOUNTS))
    disk = Path(second.data + '-volumes')
    self.mount(disk, '-t', 'tmpfs', '-o', 'size=16m', 'none')
    self.add_quick_repository(second)
    locks = 'repositories/main/locks/' + '?' * 64
    backup = self.operate('backup', 'rows')
    wait('the lock', lambda: list(disk.glob(locks)), pause=0.001)
    Filler(disk).fill()
    self.assertIn(f'not enough disk space on node {second.name}',
                  self.outcome(backup)['Error'])
    self.assertEqual(list(disk.glob(locks)), [])

  def test_a_node_without_its_disk_can_read_other_repositories(self):
    self.begin()
    disk, repository = Path(self.node.data + '-volumes'), self.files / 'r'
    self.mount(disk, '-t', 'tmpfs', 'none')
    wait('the note', Path(self.node.agent_dir, 'volumes-mount').exists)
    run('umount', disk)
    self.assertIn('is not mounted', self.add_repository('node:node-1', code=1))
    self.add_quick_repository(repository)

  def test_a_new_volume_waits_for_the_disk(self):
    self.begin()
    disk = Path(self.node.data + '-volumes')
    self.mount(disk, '-t', 'tmpfs', 'none')
    wait('the note', Path(self.node.agent_dir, 'volumes-mount').exists)
    run('umount', disk)
    self.await_disk_problem(True)
    self.run_job(job('db', self.container('t', 'sleep 600', MOUNTS)),
                 '--detach')
    wait('the reason', lambda: 'is not mounted' in json.dumps(
        self.get('/v1/job/db/evaluations')))
    self.assertEqual(self.get('/v1/volumes/copies'), [])
    run('mount', '-t', 'tmpfs', 'none', disk)
    wait('the start', lambda: self.running('db'))

  def test_an_sqlite_file_without_its_directory(self):
    _, second = self.submit(self.begin(2),
                            self.container('t', 'sleep 600', MOUNTS))
    self.add_quick_repository(second)
    # This is how a bind mount of one file is stored.
    (self.path() / '.jaco-project').mkdir()
    database = self.enterContext(contextlib.closing(
        sqlite3.connect(self.path() / 'content', isolation_level=None,
                        check_same_thread=False)))
    database.executescript('CREATE TABLE t(x); PRAGMA journal_mode=WAL')
    for command in ['backup'], ['move', '--node', second.name]:
      self.assertIn('in WAL mode', self.volume(*command, 'rows', code=1))
    database.executescript('PRAGMA journal_mode=DELETE; BEGIN EXCLUSIVE')
    time.sleep(2.1)  # The volume looks idle from now on.
    for command in ['backup'], ['standby', '--node', second.name]:
      self.assertIn('middle of a commit', self.volume(*command, 'rows', code=1))
    ending = threading.Timer(5, database.execute, ['COMMIT'])
    ending.start()
    self.volume('backup', 'rows')
    ending.join()
    (self.path() / 'content').write_bytes(bytes(8) + b'DUCK' + bytes(99))
    self.assertIn('in WAL mode', self.volume('backup', 'rows', code=1))

  def test_an_sqlite_file_of_a_directory(self):
    _, second = self.submit(self.begin(2),
                            self.container('t', 'sleep 600', MOUNTS))
    self.add_quick_repository(second)
    file, move = self.path() / 'db', ('move', 'rows', '--node', second.name)

    def execute(script):
      with contextlib.closing(sqlite3.connect(file)) as database:
        database.executescript(script)

    def mount_at(target, script='sleep 600', more=''):
      self.submit([], 'durable = true\n' + self.container(
          'app', script, MOUNTS + more + 'mount {\ntype = "volume"\n'
          f'source = "rows"\ntarget = "{target}"\n'
          'volume_options {\nsubpath = "db"\n}\n}\n'))

    execute('CREATE TABLE t(x)')
    mount_at('/run/db', more='mount {\ntype = "tmpfs"\ntarget = "/run"\n}\n')
    self.assertIn('in another mount', self.volume('backup', 'rows', code=1))
    execute('PRAGMA journal_mode=WAL')
    mount_at('/wal/db')  # The log is in a volume too.
    self.volume('backup', 'rows')
    mount_at('/db')
    self.assertRegex(self.volume('backup', 'rows', code=1),
                     'file /db of app .* in WAL mode')
    with contextlib.closing(sqlite3.connect(file)) as database:
      database.executescript('PRAGMA journal_mode=DELETE; PRAGMA synchronous=0;'
                             'BEGIN EXCLUSIVE; INSERT INTO t VALUES (1)')
      time.sleep(2.1)  # The volume looks idle from now on.
      self.assertIn('middle of a commit', self.volume('backup', 'rows', code=1))
      shutil.copy(f'{file}-journal', self.path('wal') / 'journal')

    # A service that is killed in that commit leaves this file.
    self.execute_in_app('cp /wal/journal /db-journal')
    self.assertIn('unfinished commit', self.volume(*move, code=1))
    self.execute_in_app('[ -e /db-journal ]')
    mount_at('/db', 'sleep 601')  # The new container gets the journal.
    self.execute_in_app('cmp /wal/journal /db-journal')
    with contextlib.closing(sqlite3.connect(file)) as database:
      database.execute('BEGIN IMMEDIATE')  # The journal now counts as in use.
      self.volume('backup', 'rows')
    # The journal must meet only the copy that it belongs to.
    self.volume('restore', 'rows', '--accept-loss')
    self.execute_in_app('[ ! -e /db-journal ]')
    mount_at('/db', 'sleep 602')
    self.volume('adopt', file.parent.name, '--accept-loss')
    self.execute_in_app('rm /db-journal')
    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))
    execute('PRAGMA journal_mode=WAL')
    self.assertIn('in WAL mode', self.volume('backup', 'rows', code=1))
    execute('PRAGMA journal_mode=DELETE')
    self.volume(*move)

  def execute_in_app(self, script):
    wait('the start', lambda: self.running('db'))
    self.jaco('alloc', 'exec', self.running('db')[0]['ID'], 'sh', '-c', script)

  def test_reflinks(self):
    image, disk = self.files / 'image', self.files / 'disk'
    disk.mkdir()
    require(succeeds('sh', '-ec', f'truncate -s 400M {image}; mkfs.btrfs '
                     f'{image}; mount -o loop {image} {disk}'), 'btrfs')
    self.addCleanup(run, 'umount', '-l', disk)
    self.submit(self.begin(agent_volume_dir=str(disk)), self.container(
        't', 'truncate -s 33M /wal/log /rows/log; ' + WRITER, MOUNTS))
    repository = self.add_quick_repository(self.node)
    self.volume('backup', 'rows')
    self.assertIn('/clone/', self.restic(repository, 'snapshots'))
    self.assert_backup_is_consistent(repository)
    self.check_purge_of_protected_files(disk)

  def check_purge_of_protected_files(self, disk):
    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))
    rows = self.path()
    shell(f'''cd {rows}; mkdir d; touch d/f ../other; ln -s ../other link
          ln ../other d/outer; ln d/f inner
          chattr +a log d; chattr +i d/f . ../other''')
    self.volume('delete', 'rows', '--purge')
    wait('the purge', lambda: not list(disk.glob('*' + rows.name)))
    self.assertRaises(PermissionError, (disk / 'other').unlink)

  def test_a_backup_waits_for_a_task_with_a_hook(self):
    hook = ('action "pre-backup" {\ncommand = "sh"\n'
            'args = ["-c", "touch /rows/dump"]\n}')
    self.begin()
    self.add_quick_repository(self.node)
    self.run_job(job('db', self.container('db', 'sleep 600', MOUNTS, hook) +
                     self.container('first', 'until [ -e /wal/go ]; do '
                                    'usleep 50000; done', MOUNTS,
                                    'lifecycle {\nhook = "prestart"\n}')),
                 '--detach')
    wait('the volumes', lambda: ['ready'] * 2 == [
        one['State'] for one in self.get('/v1/volumes/copies')])
    backup = self.operate('backup', 'rows')
    time.sleep(1)  # The agent receives the order meanwhile.
    (self.path('wal') / 'go').touch()
    self.assertEqual(self.outcome(backup)['Error'], '')
    self.assertTrue((self.path() / 'dump').exists())

  def test_the_next_agent_runs_the_second_hook(self):
    hooks = ''.join(
        f'action "{name}-backup" {{\ncommand = "sh"\n'
        f'args = ["-c", "echo {name} >>/rows/hooks"]\n}}\n'
        for name in ('pre', 'post'))
    self.submit(self.begin(), self.container('db', 'sleep 600', MOUNTS, hooks))
    self.add_quick_repository(self.node)
    log = self.path() / 'hooks'
    backup = self.operate('backup', 'rows')
    agent = agent_in(self.node.agent_dir)
    wait('the copy', lambda: descendants(agent, 'restic'), pause=0.001)
    os.kill(agent, signal.SIGSTOP)
    self.volume('cancel', 'rows')
    self.assertEqual(self.outcome(backup)['Error'], 'cancelled')
    self.assertEqual(log.read_text(), 'pre\n')
    self.node.kill_agent()
    wait('the second hook', lambda: log.read_text() == 'pre\npost\n')
    self.volume('backup', 'rows')
    self.node.kill_agent()
    self.volume('backup', 'rows')
    self.assertEqual(log.read_text(), 'pre\npost\n' * 3)

  def test_a_backup_names_the_restore_before_it(self):
    self.begin_with_repository()
    for _ in range(2):
      self.volume('backup', 'rows')
    newer, older = (one['ID'][:8] for one in json.loads(
        self.node.command('volume', 'backups', 'rows', '-o', 'json')))
    self.volume('restore', 'rows', '--backup', older, '--accept-loss')
    self.assertIn('none since restore', self.volume('status'))
    self.assertIn(f'from backup {older}', self.volume('status', 'rows'))
    self.volume('backup', 'rows')
    self.assertRegex(self.volume('backups', 'rows'),
                     rf'RESTORED FROM\n\w+ +rows .* {older} ')
    note = f'lacks the writes in backup {newer}'
    self.assertIn(note, self.volume('restore', 'rows', '--accept-loss'))
    self.volume('backup', 'rows')
    self.assertIn(note, self.volume('restore', 'rows', code=1))

  def test_a_purge_that_fails_is_repeated(self):
    self.submit(self.begin(), self.container('t', 'sleep 600', MOUNTS))
    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))
    rows = self.path()
    self.mount(rows / 'inner', '-t', 'tmpfs', 'none')
    self.volume('delete', 'rows', '--purge')
    half_erased = rows.parent / f'.deleted-{rows.name}'
    self.addCleanup(succeeds, 'umount', '-l', half_erased / 'inner')
    wait('the attempt', half_erased.exists)
    self.node.kill_agent()
    self.volume('delete', 'wal', '--purge')
    wait('the other purge',
         lambda: not self.get('/v1/volumes/copies?name=wal'))
    self.assertRegex(self.volume('status'), 'rows .* erasing')
    run('umount', half_erased / 'inner')
    wait('the purge', lambda: not self.get('/v1/volumes/copies'))
    self.assertEqual(list(rows.parent.glob('*' + rows.name)), [])

  def test_directory_and_cluster_backup(self):
    self.submit(self.begin(), self.container('t', 'sleep 600', MOUNTS))
    rows, disk = self.path(), self.files / 'disk'
    (rows / 'text').write_text('kept')
    self.assertIn('create or mount it', self.add_repository(disk, code=1))
    self.mount(disk, '-t', 'tmpfs', '-o', 'size=16m', 'none')
    self.volume('repository', 'add', 'main', str(disk), '--cluster',
                '--volumes=none', f'--passphrase-file={self.key}')
    wait('the backup', lambda: any(
        'cluster' in one['Kind'] and one['Phase'] == 'done'
        for one in self.get('/v1/volumes/operations')))
    self.restic(disk, 'restore', 'latest', '--tag=jaco-cluster', '--target',
                self.files)
    (disk / 'snapshots' / ('a' * 64)).write_text('corrupt')
    self.assertIn('cannot list all backups', self.add_repository(disk, code=1))
    Filler(disk).fill()
    self.assertIn('disk space', self.volume('backup', 'rows', code=1))
    run('umount', '-l', disk)
    self.assertIn('is mounted', self.volume('backup', 'rows', code=1))

    self.jaco('job', 'stop', 'db')
    wait('the stop', lambda: not self.running('db'))
    self.node.kill_with_tasks()
    shutil.rmtree(self.node.data)
    self.node.start()
    self.jaco('restore', str(self.files / 'cluster.backup'),
              f'--passphrase-file={self.key}')
    wait('the volume', lambda: self.path(state='found') == rows)
    self.assertEqual((rows / 'text').read_text(), 'kept')


if __name__ == '__main__':
  os.environ['PATH'] += ':/usr/sbin:/sbin'
  main('mount', 'net')
