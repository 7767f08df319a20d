#!/usr/bin/env python3
"""Prints files as initialisers of C++, each with its name and its text.

    embed.py FILE...
"""

import pathlib
import sys
from typing import List

_DELIMITER = 'page-file'


def initialiser(path: pathlib.Path) -> str:
  """The file as `{"name", R"(text)"},`."""
  text = path.read_text(encoding='utf-8')
  if f'){_DELIMITER}"' in text:
    raise ValueError(f'{path} has the delimiter {_DELIMITER}')
  return f'{{"{path.name}", R"{_DELIMITER}({text}){_DELIMITER}"}},'


def main(names: List[str]) -> int:
  """Prints them in the order of `names`; the exit code."""
  for name in names:
    print(initialiser(pathlib.Path(name)))
  return 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
