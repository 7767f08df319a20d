"""Checks from within a simulated node that it behaves like Linux.

`server` echoes TCP and UDP on port 7. `client` runs each function of CASES.
"""

import ctypes
import errno
import fcntl
import mmap
import os
import random
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from typing import Any, Callable

from jaco_client import always

LIBC = ctypes.CDLL(None, use_errno=True)
ECHO = ('server', 7)
CASES: list[Callable[[], None]] = []


def case(function: Callable[[], None]) -> None:
  CASES.append(function)


def error_of(action: Callable[..., Any], *arguments: Any) -> int:
  try:
    action(*arguments)
  except OSError as error:
    return error.errno
  return 0


def in_child(action: Callable[[], Any]) -> int:
  pid = os.fork()
  if pid == 0:
    action()
    os._exit(0)
  return pid


def serve() -> None:
  def echo(connection: socket.socket) -> None:
    with connection:
      while data := connection.recv(65536):
        connection.sendall(data)

  listener = socket.create_server(('', 7))
  datagrams = socket.socket(type=socket.SOCK_DGRAM)
  datagrams.bind(('', 7))
  while True:
    if listener in select.select([listener, datagrams], [], [])[0]:
      threading.Thread(target=echo, args=listener.accept()[:1]).start()
    else:
      datagrams.sendto(*datagrams.recvfrom(100))


@case
def a_day_passes_at_once() -> None:
  start = time.monotonic(), time.time()
  assert not threading.Event().wait(43_200)
  time.sleep(43_200)
  assert 86_400 <= time.monotonic() - start[0] < 86_401
  assert 86_400 <= time.time() - start[1] < 86_401


@case
def a_loop_that_polls_lets_time_pass() -> None:
  end = time.monotonic() + 2
  while time.monotonic() < end:
    select.select([], [], [], 0)


@case
def signals_interrupt_waits() -> None:
  def interrupt(*_: Any) -> None:
    raise TimeoutError(errno.EINTR, '')

  signal.signal(signal.SIGALRM, interrupt)
  reader, _ = os.pipe()
  waits: list[Callable[[], Any]] = [
      signal.pause, lambda: time.sleep(9), lambda: os.read(reader, 1),
      select.epoll().poll, threading.Event().wait]
  for wait in waits:
    start = time.monotonic()
    signal.setitimer(signal.ITIMER_REAL, 0.5)
    assert error_of(wait) == errno.EINTR
    assert 0.5 <= time.monotonic() - start < 0.6


@case
def signalfd_and_timerfd_work_with_epoll() -> None:
  signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
  signals = LIBC.signalfd(-1, struct.pack('Q120x', 1 << signal.SIGUSR1 - 1), 0)
  timer = LIBC.timerfd_create(time.CLOCK_MONOTONIC, 0)
  LIBC.timerfd_settime(timer, 0, struct.pack('4q', 2, 0, 2, 0), None)
  epoll = select.epoll()
  for fd in signals, timer:
    epoll.register(fd, select.EPOLLIN)

  def signal_later() -> None:
    time.sleep(1)
    os.kill(os.getppid(), signal.SIGUSR1)

  pid = in_child(signal_later)
  assert epoll.poll() == [(signals, select.EPOLLIN)]
  assert struct.unpack_from('IiiI', os.read(signals, 128))[::3] == (10, pid)
  assert epoll.poll() == [(timer, select.EPOLLIN)]
  time.sleep(5)
  assert os.read(timer, 8) == struct.pack('Q', 3)
  assert signal.sigtimedwait([signal.SIGUSR1], 1) is None
  os.close(timer)


@case
def children_run_and_can_be_killed() -> None:
  large = bytes(1 << 20)
  assert subprocess.check_output('cat | cat', shell=True, input=large) == large
  for number in signal.SIGTERM, signal.SIGKILL:
    with subprocess.Popen(['sleep', '100']) as child:
      time.sleep(1)
      child.send_signal(number)
      assert child.wait() == -number
  assert subprocess.call('timeout 1 sleep 9; yes | head -c0', shell=True) == 0

  def exec_from_a_thread() -> None:
    threading.Thread(target=os.execvp, args=('false', ['false'])).start()
    signal.pause()

  assert os.waitpid(in_child(exec_from_a_thread), 0)[1] == 1 << 8


@case
def tcp_carries_more_than_its_window() -> None:
  data = random.randbytes(5 << 20)
  with socket.create_connection(ECHO) as connection:
    assert connection.getpeername() == ('10.0.0.1', 7)
    sender = threading.Thread(target=connection.sendall, args=(data,))
    sender.start()
    assert connection.recv(len(data), socket.MSG_WAITALL) == data
    sender.join()
    connection.shutdown(socket.SHUT_WR)
    assert connection.recv(1) == b''
    assert error_of(connection.send, b'x') == errno.EPIPE


@case
def a_listener_that_is_shut_down_refuses() -> None:
  listener = socket.create_server(('', 8))
  listener.shutdown(socket.SHUT_RDWR)
  assert error_of(socket.create_connection,
                  ('127.0.0.1', 8)) == errno.ECONNREFUSED
  assert error_of(listener.accept) == errno.EINVAL


@case
def a_process_can_read_its_size() -> None:
  with open('/proc/self/stat') as file:
    fields = file.read().split()
  assert len(fields) == 52 and int(fields[0]) == os.getpid()


@case
def udp_keeps_the_bounds_of_datagrams() -> None:
  with socket.socket(type=socket.SOCK_DGRAM) as connection:
    connection.sendto(b'datagram', ECHO)
    assert connection.recvfrom(4) == (b'data', ('10.0.0.1', 7))
    assert error_of(connection.recv, 9, socket.MSG_DONTWAIT) == errno.EAGAIN


@case
def there_is_no_way_out() -> None:
  connect = socket.create_connection
  assert error_of(connect, ('server', 8), 1) == errno.ECONNREFUSED
  assert error_of(connect, ('192.0.2.1', 80)) == errno.ENETUNREACH
  for path in '/host/new', '/usr/new', '/jaco_client.py':
    assert error_of(open, path, 'a') == errno.EROFS, path
  assert error_of(socket.socket(socket.AF_UNIX).connect, '/host/socket') != 0
  fifo = os.open('/host/fifo', os.O_RDWR)
  assert error_of(os.write, fifo, b'x') == errno.EROFS
  assert error_of(os.read, fifo, 1) == errno.EACCES


@case
def locks_and_mappings_are_shared_between_processes() -> None:
  with open('shared', 'w+b') as file:
    file.truncate(10)
    memory = mmap.mmap(file.fileno(), 10)
    fcntl.flock(file, fcntl.LOCK_EX)

    def write_when_locked() -> None:
      fcntl.flock(os.open('shared', os.O_RDONLY), fcntl.LOCK_EX)
      memory[0] = 7

    pid = in_child(write_when_locked)
    time.sleep(1)
    assert memory[0] == 0
    fcntl.flock(file, fcntl.LOCK_UN)
    os.waitpid(pid, 0)
    assert memory[0] == 7


@case
def unix_sockets_may_block() -> None:
  with socket.socket(socket.AF_UNIX) as listener:
    listener.bind('/tmp/socket')
    listener.listen(0)

    def connect_and_send() -> None:
      with socket.socket(socket.AF_UNIX) as connection:
        connection.connect('/tmp/socket')
        for _ in range(2):
          connection.send(b'ab')
          time.sleep(2)

    for _ in range(3):
      in_child(connect_and_send)
    for _ in range(3):
      time.sleep(1)
      assert listener.accept()[0].recv(4, socket.MSG_WAITALL) == b'abab'


@case
def a_robust_mutex_survives_its_owner() -> None:
  memory = mmap.mmap(-1, 128)
  mutex = ctypes.byref(ctypes.c_char.from_buffer(memory))
  attributes = ctypes.create_string_buffer(64)
  LIBC.pthread_mutexattr_setpshared(attributes, 1)
  LIBC.pthread_mutexattr_setrobust(attributes, 1)
  LIBC.pthread_mutex_init(mutex, attributes)

  def exit_with_the_lock() -> None:
    LIBC.pthread_mutex_lock(mutex)
    time.sleep(2)

  in_child(exit_with_the_lock)
  time.sleep(1)
  assert LIBC.pthread_mutex_lock(mutex) == errno.EOWNERDEAD


@case
def nothing_varies_between_runs() -> None:
  with open('/dev/urandom', 'rb') as device, open('/tmp/new', 'w') as file:
    print(device.read(8), os.urandom(8), hash('a'), id(device), os.times(),
          os.getpid(), os.stat('/tmp'), os.fstat(file.fileno()), os.fstat(1),
          os.fstat(socket.socket().detach()), os.statvfs('/data'),
          os.cpu_count(), os.listdir('/proc'), socket.gethostname(),
          open('/proc/self/maps').read(), error_of(open, '/proc//self/stat'))
    assert abs(os.stat('/tmp/new').st_mtime - time.time()) < 1


if __name__ == '__main__':
  if sys.argv[1] == 'server':
    serve()
  for run in CASES:
    run()
    always(run.__name__, True)
