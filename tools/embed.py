#!/usr/bin/env python3
"""Prints a C++ initialiser with the name and the text of each file.

    embed.py FILE...
"""

import pathlib
import sys
from typing import List

_DELIMITER = 'page-file'


def initialiser(path: pathlib.Path) -> str:
  """Returns the C++ initialiser `{"name", R"(text)"},` for a file."""
  text = path.read_text(encoding='utf-8')
  if f'){_DELIMITER}"' in text:
    raise ValueError(f'{path} has the delimiter {_DELIMITER}')
  return f'{{"{path.name}", R"{_DELIMITER}({text}){_DELIMITER}"}},'


def main(names: List[str]) -> int:
  """Prints an initialiser for each file, in order. Returns the exit code."""
  for name in names:
    print(initialiser(pathlib.Path(name)))
  return 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
