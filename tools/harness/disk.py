"""Fills a disk, and has an ACL for its files."""

import errno
import os
import struct

# user::rw-, user:7:r--, group::r--, mask::r--, other::---
ACL = struct.pack('<I' + 'HHi' * 5, 2, 1, 6, -1, 2, 4, 7, 4, 4, -1, 16, 4, -1,
                  32, 0, -1)


class Filler:
  """A file that takes the free space of the disk that holds `directory`."""

  def __init__(self, directory: str | os.PathLike[str]) -> None:
    self._path = os.path.join(directory, 'filler')

  def fill(self, leave: int = 0) -> None:
    with open(self._path, 'ab') as file:
      while True:
        disk = os.statvfs(self._path)
        size = os.path.getsize(self._path) + disk.f_bavail * disk.f_frsize
        try:
          if size > leave:
            os.posix_fallocate(file.fileno(), 0, size - leave)
          return
        except OSError as error:
          # After ENOSPC, the server has taken some of the space. Try again.
          if error.errno != errno.ENOSPC:
            raise

  def free(self) -> None:
    os.truncate(self._path, 0)
