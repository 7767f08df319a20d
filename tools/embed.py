#!/usr/bin/env python3
"""Prints a C++ initialiser with the name and the text of each file.

    embed.py [--root DIRECTORY] FILE...

Files are named by their base names. With --root, they are named by their paths
in that directory, and those outside it are named vendor/BASENAME.
"""

import argparse
import pathlib
import sys
from typing import List, Optional

_DELIMITER = 'page-file'


def name_of(path: pathlib.Path, root: Optional[pathlib.Path]) -> str:
  """Returns the name under which a file is embedded."""
  if root is None:
    return path.name
  if root in path.parents:
    return str(path.relative_to(root))
  return f'vendor/{path.name}'


def initialiser(path: pathlib.Path, name: str) -> str:
  """Returns the C++ initialiser `{"name", R"(text)"},` for a file."""
  text = path.read_text(encoding='utf-8')
  if f'){_DELIMITER}"' in text:
    raise ValueError(f'{path} has the delimiter {_DELIMITER}')
  return f'{{"{name}", R"{_DELIMITER}({text}){_DELIMITER}"}},'


def main(arguments: List[str]) -> int:
  """Prints an initialiser for each file, in order. Returns the exit code."""
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('--root', type=pathlib.Path)
  parser.add_argument('files', type=pathlib.Path, nargs='+')
  options = parser.parse_args(arguments)
  for path in options.files:
    print(initialiser(path, name_of(path, options.root)))
  return 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
