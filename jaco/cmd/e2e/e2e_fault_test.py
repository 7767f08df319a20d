#!/usr/bin/env python3
"""jacod on disks that are full, read-only or damaged.

    e2e_fault_test.py JACOD JACO

Small disks are mounts in a name space of our own. Where that is not permitted
the tests that need one are skipped, and say so.
"""

import contextlib
import os
import re
import selectors
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from harness.cases import JACOD, HostTest
from harness.disk import Filler
from harness.main import main
from harness.probe import require_namespaces
from harness.wait import wait

SEGMENT_BYTES = 16 << 20
# What a sync mark takes at the end of a log.
MARK_BYTES = 24


class FaultTest(HostTest):

  def mount(self, *options):
    """A small disk. Gone with the name space, so nothing is left behind."""
    require_namespaces('mount')
    path = tempfile.mkdtemp(prefix='jaco-e2e-disk-', dir='/tmp')
    self.addCleanup(os.rmdir, path)
    subprocess.run(['mount', '-t', 'tmpfs', *options, 'none', path], check=True)
    self.addCleanup(subprocess.run, ['umount', '--lazy', path], check=True)
    return path

  def mount_btrfs(self, megabytes):
    """It keeps no room that was reserved."""
    folder = tempfile.mkdtemp(prefix='jaco-e2e-btrfs-', dir='/tmp')
    self.addCleanup(shutil.rmtree, folder)
    image, path = os.path.join(folder, 'image'), os.path.join(folder, 'disk')
    os.mkdir(path)
    with open(image, 'wb') as f:
      f.truncate(megabytes << 20)
    for command in (['mkfs.btrfs', '--quiet', '--mixed', image],
                    ['mount', '-o', 'loop', image, path]):
      try:
        subprocess.run(command, check=True, capture_output=True,
                       env=dict(os.environ, PATH=os.environ['PATH'] + ':/sbin'))
      except (OSError, subprocess.CalledProcessError):
        self.skipTest('no btrfs here')
    self.addCleanup(subprocess.run, ['umount', path], check=True)
    return path

  def assertCode(self, answer, status, code):
    self.assertEqual((answer[0], answer[1].get('code')), (status, code), answer)

  # ---- Full disks.

  def test_init_on_a_full_disk(self):
    disk = self.mount('-o', 'size=24m')
    filler = Filler(disk)
    # None; for the log, but not for the state store; for nearly all.
    for leave in (0, SEGMENT_BYTES + 4096, SEGMENT_BYTES + 16384):
      with self.subTest(leave=leave):
        host = self.new_host(data_dir=os.path.join(disk, 'data'))
        host.start()
        filler.fill(leave)
        refused = host.jaco('cluster', 'init')
        self.assertEqual(refused.returncode, 1, refused.stdout)
        self.assertRegex(refused.stderr,
                         r'\AError: disk_full: .*%s.*No space' % disk)
        self.assertIn('uninitialized', host.jaco('cluster', 'status').stdout)
        filler.free()
        init = host.jaco('cluster', 'init')
        self.assertEqual(init.returncode, 0, init.stderr)
        self.assertEqual(host.identities(), {'bootstrap'})
        host.stop(signal.SIGKILL)
        shutil.rmtree(host.data)

  def test_a_disk_that_fills_up(self):
    disk = self.mount('-o', 'size=40m')
    filler = Filler(disk)
    host = self.new_host(data_dir=os.path.join(disk, 'data'))
    host.start()
    self.assertEqual(host.jaco('cluster', 'init').returncode, 0)
    host.command('kv', 'put', 'a', '1')
    filler.fill(leave=4 << 20)  # some for the state store
    acknowledged = self.issue_until_refused(host)
    begun = time.monotonic()
    self.assertCode(host.issue('late'), 507, 'disk_full')
    cli = host.jaco('token', 'issue', '--name', 'late')
    self.assertRegex(cli.stderr, r'\AError: disk_full: the disk that holds the Raft '
                     r'log is full')
    # Nothing waits for the room that is not there, and what needs none works.
    self.assertEqual(host.call('GET', '/v1/health')[0], 200)
    self.assertIn('Leader:     node-1', host.jaco('cluster', 'status').stdout)
    self.assertLess(time.monotonic() - begun, 5)
    self.assertLessEqual(acknowledged, host.identities())
    # On a slow machine, the key store runs out of space before the log does.
    reason = ('database space exceeded'
              if 'NOSPACE' in host.jaco('alarm', 'list').stdout
              else 'the disk that holds the Raft log is full')
    self.assertRegex(host.jaco('kv', 'put', 'a', '2').stderr,
                     r'\AError: disk_full: ' + reason)
    # Said once, however often it is tried.
    self.assertEqual(
        len(re.findall(r'/raft/.*No space left', host.read_log())), 1)
    filler.free()
    self.wait_for_room(host)
    host.stop(signal.SIGKILL)
    host.start()
    self.assertLessEqual(acknowledged | {'after'}, host.identities())
    self.assertEqual(host.stop(), 0)

  def test_a_disk_full_of_keys(self):
    host = self.new_host(
        data_dir=os.path.join(self.mount('-o', 'size=128m'), 'd'))
    host.start()
    host.init()
    value = os.path.join(host.root, 'value')
    with open(value, 'wb') as f:
      f.write(os.urandom(1_000_000))
    written = 0
    while host.jaco('kv', 'put', 'k%d' % written, '@' + value).returncode == 0:
      written += 1
      self.assertLess(written, 128)
    self.assertGreater(written, 30)
    host.command('kv', 'del', 'k', '--prefix')
    # The deletion needs room until it is compacted, and the server some seconds
    # to see that there is enough.
    for _ in range(6):
      if host.jaco('kv', 'compact').returncode == 0:
        break
      time.sleep(5)
    host.command('kv', 'compact')

    # The alarm comes back as long as the space is not free.
    def takes_values():
      host.command('alarm', 'disarm')
      return host.jaco('kv', 'put', 'k', '@' + value).returncode == 0
    wait('it takes values again', takes_values)
    host.kill()
    host.start()
    wait('it takes values after a restart', takes_values)

  def test_a_start_on_a_full_disk(self):
    disk = self.mount('-o', 'size=40m')
    filler = Filler(disk)
    host = self.new_host(data_dir=os.path.join(disk, 'data'))
    host.start()
    self.assertEqual(host.jaco('cluster', 'init').returncode, 0)
    host.stop()
    filler.fill()
    host.start()
    self.assertEqual(host.identities(), {'bootstrap'})
    # The log has its room; the mirror of the state has none, and is not needed.
    self.assertEqual(host.issue('meanwhile')[0], 200)
    mirror = os.path.join(host.data, 'state', 'CURRENT')
    wait('the mirror gives way', lambda: not os.path.exists(mirror))
    filler.free()
    wait('the mirror is back', lambda: os.path.exists(mirror))
    host.kill()
    host.start()
    self.assertEqual(host.identities(), {'bootstrap', 'meanwhile'})

  def test_a_disk_that_copies_on_write(self):
    disk = self.mount_btrfs(megabytes=120)
    host = self.new_host(data_dir=os.path.join(disk, 'data'))
    host.start()
    self.assertEqual(host.jaco('cluster', 'init').returncode, 0)
    junk = os.path.join(disk, 'junk')
    with open(junk, 'ab', buffering=0) as f:
      for size in (1 << 20, 4096):
        with contextlib.suppress(OSError):
          while f.write(os.urandom(size)):
            pass
    acknowledged = {'bootstrap'}
    begun = time.monotonic()
    refused = 0
    while time.monotonic() < begun + 5:
      name = 'full-%d' % len(acknowledged)
      answer = host.issue(name)
      if answer[0] == 200:
        acknowledged.add(name)
      else:
        self.assertCode(answer, 507, 'disk_full')
        refused += 1
        time.sleep(0.1)
    self.assertGreater(refused, 0)
    os.remove(junk)
    self.wait_for_room(host)
    host.kill()
    host.start()
    self.assertLessEqual(acknowledged | {'after'}, host.identities())

  def test_a_socket_on_a_full_disk(self):
    disk = self.mount('-o', 'size=1m,nr_inodes=2')
    os.mkdir(os.path.join(disk, 'one'))
    last = self.new_host(
        unix_socket=os.path.join(disk, 'two', 'jaco.sock')).refuse_to_start()
    self.assertRegex(last, r'\AError: disk_full: .*%s.*No space' % disk)

  def wait_for_room(self, host):
    deadline = time.monotonic() + 20
    while (answer := host.issue('after'))[0] != 200:
      self.assertCode(answer, 507, 'disk_full')
      self.assertLess(time.monotonic(), deadline)
      time.sleep(0.05)

  def issue_until_refused(self, host):
    """Fills a segment of the log; the identities that were acknowledged."""
    clients = [PipeliningClient(host.socket, n) for n in range(64)]
    selector = selectors.DefaultSelector()
    for client in clients:
      selector.register(client.socket, selectors.EVENT_READ, client)
      client.begin()
    deadline = time.monotonic() + 240
    while not all(client.refused for client in clients):
      self.assertLess(time.monotonic(), deadline)
      for key, _ in selector.select(1):
        key.data.on_readable()
        if key.data.refused:
          selector.unregister(key.fileobj)
    for client in clients:
      client.socket.close()
      self.assertIn(b'"disk_full"', client.refused)
    return set().union(*(client.acknowledged() for client in clients))

  # ---- Disks that cannot be written.

  def test_a_read_only_disk(self):
    disk = self.mount('-o', 'size=1m')
    os.mkdir(os.path.join(disk, 'data'))
    subprocess.run(['mount', '-o', 'remount,ro', disk], check=True)
    for name in ('data', 'new', 'new/below'):
      path = os.path.join(disk, name)
      last = self.new_host(data_dir=path).refuse_to_start()
      self.assertRegex(
          last, r'\AError: permission_denied: .*%s.*Read-only file' % disk)

  def test_a_directory_without_write_permission(self):
    # Root may write everywhere, unless it gives that right up.
    user = ['setpriv', '--bounding-set=-all', '--inh-caps=-all']
    if os.geteuid() != 0:
      user = []
    elif subprocess.run(user + ['true'], capture_output=True).returncode != 0:
      self.skipTest('cannot give up rights here')
    host = self.new_host()
    os.mkdir(host.data, 0o555)
    for path in (host.data, os.path.join(host.data, 'new')):
      refused = subprocess.run(
          user + [JACOD, '--config', host.config, '--data-dir', path],
          capture_output=True, text=True, timeout=60)
      self.assertEqual(refused.returncode, 1)
      self.assertRegex(
          refused.stderr,
          r'\AError: permission_denied: .*%s.*Permission denied\nNext: .*\n\Z' % path)

  # ---- Damage.

  def member(self, stop):
    """A server with three tokens that was ended by `stop`; its log's path."""
    host = self.new_host()
    host.start()
    self.assertEqual(host.jaco('cluster', 'init').returncode, 0)
    for identity in ('token-a', 'token-b', 'token-c'):
      self.assertEqual(host.issue(identity)[0], 200)
    host.stop(stop)
    directory = os.path.join(host.data, 'raft')
    (name,) = [n for n in os.listdir(directory) if n.endswith('.log')]
    return host, os.path.join(directory, name)

  def assertDataLoss(self, host, path, where=r'offset \d+'):
    with open(path, 'rb') as f:
      before = f.read()
    for _ in range(2):
      self.assertRegex(host.refuse_to_start(),
                       r'\AError: data_loss: .*%s.*%s' % (path, where))
    with open(path, 'rb') as f:
      self.assertTrue(f.read() == before, path + ' was changed')

  def test_a_flipped_byte(self):
    for stop in (signal.SIGTERM, signal.SIGKILL):
      host, path = self.member(stop)
      with open(path, 'rb') as f:
        log = f.read()
      end = (len(log.rstrip(b'\0')) + 7) // 8 * 8
      places = {
          'header': 3,
          'hard state': 90,
          'founding': log.index(b'node-1'),
          'middle': log.index(b'token-b'),
          'last entry': log.index(b'token-c'),
          'last byte of it': end - MARK_BYTES - 9,
      }
      for name, offset in places.items():
        with self.subTest(stop=stop, place=name, offset=offset):
          self.flip(path, offset)
          self.assertDataLoss(host, path)
          self.flip(path, offset)
      # The last mark vouches for others; itself it holds nothing.
      self.flip(path, end - 1 - 8)
      host.start()
      self.assertEqual(host.identities(),
                       {'bootstrap', 'token-a', 'token-b', 'token-c'})
      self.assertEqual(host.stop(), 0)

  @staticmethod
  def flip(path, offset):
    with open(path, 'r+b') as f:
      f.seek(offset)
      byte = f.read(1)[0]
      f.seek(offset)
      f.write(bytes([byte ^ 0x20]))

  def test_a_segment_that_was_cut_short(self):
    host, path = self.member(signal.SIGTERM)
    with open(path, 'rb') as f:
      log = f.read()
    used = len(log.rstrip(b'\0'))
    for left in (1 << 20, used + 1, used - MARK_BYTES, log.index(b'token-b')):
      os.truncate(path, left)
      with self.subTest(left=left):
        self.assertDataLoss(host, path)
    with open(path, 'wb') as f:
      f.write(log)
    host.start()
    self.assertIn('token-c', host.identities())

  def test_an_identity_that_is_missing(self):
    host, path = self.member(signal.SIGTERM)
    identity = os.path.join(host.data, 'identity')
    os.rename(identity, identity + '.away')
    with open(path, 'rb') as f:
      before = f.read()
    self.assertRegex(host.refuse_to_start(),
                     r'\AError: data_loss: %s is missing' % identity)
    with open(path, 'rb') as f:
      self.assertTrue(f.read() == before)
    os.rename(identity + '.away', identity)
    host.start()
    self.assertIn('token-c', host.identities())


class PipeliningClient:
  """Asks for tokens, many requests at a time, until it is refused."""

  _WINDOW = 64

  def __init__(self, path, number):
    self.socket = socket.socket(socket.AF_UNIX)
    self.socket.connect(path)
    self.refused = b''  # the first answer that is no 200
    self._number = number
    self._asked = 0
    self._answered = 0
    self._in = b''

  def acknowledged(self):
    return {self._identity(i) for i in range(self._answered)}

  def begin(self):
    self._ask()

  def on_readable(self):
    self._in += self.socket.recv(1 << 18)
    self._take_answers()
    if self._asked < self._answered + self._WINDOW // 2:
      self._ask()

  def _identity(self, i):
    return ('c%d-%d-' % (self._number, i)).ljust(128, 'x')

  def _ask(self):
    out = b''
    while self._asked < self._answered + self._WINDOW:
      body = '{"identity":"%s"}' % self._identity(self._asked)
      out += ('POST /v1/token HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s' %
              (len(body), body)).encode()
      self._asked += 1
    self.socket.sendall(out)  # fits into the socket's buffer

  def _take_answers(self):
    while not self.refused:
      head = self._in.find(b'\r\n\r\n')
      if head < 0:
        return
      length = int(re.search(rb'Content-Length: (\d+)', self._in).group(1))
      if len(self._in) < head + 4 + length:
        return
      answer, self._in = (self._in[:head + 4 + length],
                          self._in[head + 4 + length:])
      if answer.startswith(b'HTTP/1.1 200'):
        self._answered += 1
      else:
        self.refused = answer


if __name__ == '__main__':
  main('mount', 'net')
