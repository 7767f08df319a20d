"""A server that writes files once, and checks them after each restart.

A file is made in a different way for each of the names in DURABLE.
"""

import ctypes
import mmap
import os
import sys
import time

from jaco_client import always, sometimes

DATA = b'x' * 5000
DURABLE = ('synced', 'dsync', 'mapped', 'protected', 'linked',
           'directory/renamed', 'symlink')


def create(name: str, flags: int = 0) -> int:
  fd = os.open(name, os.O_RDWR | os.O_CREAT | flags, 0o640)
  os.write(fd, DATA)
  return fd


def create_mapped(name: str) -> mmap.mmap:
  fd = os.open(name, os.O_RDWR | os.O_CREAT, 0o640)
  os.ftruncate(fd, len(DATA))
  memory = mmap.mmap(fd, len(DATA))
  memory[:] = DATA
  return memory


def write_after_mprotect(name: str) -> None:
  fd = os.open(name, os.O_RDWR | os.O_CREAT, 0o640)
  os.ftruncate(fd, len(DATA))
  libc = ctypes.CDLL(None)
  libc.mmap.restype = ctypes.c_void_p
  memory = ctypes.c_void_p(
      libc.mmap(None, len(DATA), mmap.PROT_READ, mmap.MAP_SHARED, fd, 0))
  libc.mprotect(memory, len(DATA), mmap.PROT_READ | mmap.PROT_WRITE)
  ctypes.memmove(memory, DATA, len(DATA))
  os.fsync(fd)


def write_files() -> None:
  unlinked = os.open('first', os.O_RDWR | os.O_CREAT, 0o640)
  os.link('first', 'linked')
  os.unlink('first')
  os.write(unlinked, DATA)
  os.fsync(unlinked)
  os.mkdir('old')
  os.fsync(create('old/file'))
  os.rename('old/file', 'old/renamed')
  os.rename('old', 'directory')
  os.symlink('synced', 'symlink')
  create('dsync', os.O_DSYNC)
  create_mapped('mapped').flush()
  write_after_mprotect('protected')
  create('first name')
  os.link('first name', 'second name')
  os.fsync(create('synced'))
  create('unsynced')
  create_mapped('unflushed')


def is_whole(name: str) -> bool:
  if not os.path.exists(name):
    return False
  with open(name, 'rb') as file:
    return file.read() == DATA and os.stat(name).st_mode & 0o777 == 0o640


def main(loses_power: bool) -> None:
  if not os.path.exists('started'):
    create('started')
    time.sleep(1)
    return write_files()
  for name in DURABLE:
    always(name + ' survives', is_whole(name))
  for name in 'unsynced', 'unflushed', 'second name':
    always('a kill loses nothing', loses_power or is_whole(name))
    sometimes(name + ' is lost', not loses_power or not is_whole(name))


if __name__ == '__main__':
  main(sys.argv[1] == 'power')
  time.sleep(1e6)
