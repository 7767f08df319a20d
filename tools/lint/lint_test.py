#!/usr/bin/env python3
"""Tests the list of files that the linters exempt."""

import sys
import unittest

sys.path[:0] = ['tools/lint', 'tools']
sys.dont_write_bytecode = True

import new_files  # noqa: E402
from harness.main import main  # noqa: E402


class NewFilesTest(unittest.TestCase):

  def test_reads_the_list(self) -> None:
    self.assertEqual(
        new_files.old_files('"""Words."""\n\nOLD_FILES = [\n    "a.cc",\n]\n'),
        {'a.cc'})


if __name__ == '__main__':
  main()
