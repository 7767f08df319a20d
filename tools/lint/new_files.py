#!/usr/bin/env python3
"""Prints the tracked files that are not in old_files.bzl.

    new_files.py SUFFIX...    for example .cc .h
"""

import ast
import pathlib
import subprocess
import sys
from typing import FrozenSet, List

_OLD_FILES = pathlib.Path(__file__).with_name('old_files.bzl')


def old_files(text: str) -> FrozenSet[str]:
  """Returns the paths that the text of old_files.bzl lists."""
  for statement in ast.parse(text).body:
    if isinstance(statement, ast.Assign):
      return frozenset(ast.literal_eval(statement.value))
  raise ValueError('there is no list')


def main(suffixes: List[str]) -> int:
  """Prints one path per line. Returns the exit code."""
  old = old_files(_OLD_FILES.read_text(encoding='utf-8'))
  tracked = subprocess.run(['git', 'ls-files'], check=True, text=True,
                           stdout=subprocess.PIPE).stdout.splitlines()
  for file in map(pathlib.Path, tracked):
    if file.suffix in suffixes and str(file) not in old and file.exists():
      print(file)
  return 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
