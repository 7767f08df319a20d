#!/usr/bin/env python3
"""Copies documentation into a package, and keeps its links working.

    install_docs.py [--strip FOLDER] ROOT DESTINATION PATH...

Each PATH is a file or a folder below ROOT, and keeps that path below
DESTINATION, without a leading FOLDER. A link to a file that is not installed
becomes text that names the file.
"""

import argparse
import os
import pathlib
import posixpath
import re
import shutil
from typing import Iterable, Iterator, Mapping

# Code comes first, so that what looks like a link in it is skipped.
_CODE_OR_LINK = re.compile(
    r'^ *```.*?^ *```|`[^`\n]*`|'
    r'(?P<image>!?)\[(?P<text>(?:[^\[\]`]|`[^`\n]*`)*)\]'
    r'\((?![a-z]+:)(?P<file>[^)#\s]+)(?P<anchor>#[^)\s]*)?\)',
    re.MULTILINE | re.DOTALL)


def _files(root: pathlib.Path, paths: Iterable[str]) -> Iterator[str]:
  for path in paths:
    start = root / path
    for file in start.rglob('*') if start.is_dir() else [start]:
      if not file.is_dir() and file.name != 'BUILD.bazel':
        yield str(file.relative_to(root))


def relink(page: str, text: str, installed: Mapping[str, str]) -> str:
  """Rewrites the links of `page`. `installed` maps old paths to new ones."""

  def replace(link: re.Match[str]) -> str:
    if not link['file']:
      return link[0]
    target = posixpath.normpath(
        posixpath.join(posixpath.dirname(page), link['file']))
    if target not in installed:
      return f'{link["text"]} (`{target}` in the source code)'
    file = posixpath.relpath(installed[target],
                             posixpath.dirname(installed[page]) or '.')
    return f'{link["image"]}[{link["text"]}]({file}{link["anchor"] or ""})'

  return _CODE_OR_LINK.sub(replace, text)


def main() -> None:
  parser = argparse.ArgumentParser()
  parser.add_argument('--strip', default='')
  parser.add_argument('root', type=pathlib.Path)
  parser.add_argument('destination', type=pathlib.Path)
  parser.add_argument('paths', nargs='+')
  arguments = parser.parse_args()

  files = list(_files(arguments.root, arguments.paths))
  folders = [str(folder) for file in files
             for folder in pathlib.PurePosixPath(file).parents]
  installed = {path: path.removeprefix(f'{arguments.strip}/')
               for path in files + folders}
  for file in files:
    source = arguments.root / file
    copy = arguments.destination / installed[file]
    copy.parent.mkdir(parents=True, exist_ok=True)
    if file.endswith('.md'):
      text = relink(file, source.read_text('utf-8'), installed)
      copy.write_text(text, 'utf-8')
    else:
      shutil.copyfile(source, copy)
    os.chmod(copy, 0o644)


if __name__ == '__main__':
  main()
