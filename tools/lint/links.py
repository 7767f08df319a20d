#!/usr/bin/env python3
"""Checks the links in Markdown files, and the pages that other files name.

    links.py    run it in the root of the repository

A relative link must lead to a tracked file or folder, and its anchor to a
heading. The same holds for the path of a page below docs/ in any other tracked
text file outside testdata. Links to other sites are not checked.
"""

import itertools
import os
import pathlib
import posixpath
import re
import subprocess
import sys
from typing import Dict, Iterator, List, Mapping, Optional, Set, Tuple
import urllib.parse

# The text of a link or path, after its offset in the file.
Reference = Tuple[int, str]

_CODE_BLOCK_OR_COMMENT = re.compile(
    r'^ *(`{3,}|~{3,})[^`\n]*\n.*?^ *\1[`~]* *$|^<!--.*?-->', re.M | re.S)
_CODE_SPAN = re.compile(r'(?<!`)(`+)(?!`)(?:(?!\n\n).)+?(?<!`)\1(?!`)', re.S)
_HEADING = re.compile(r'^#{1,6} +(.*?)(?: +#*)?$', re.M)
_EXPLICIT_ANCHOR = re.compile(r'<a (?:id|name)="([^"]+)"')
# Matches an inline link, or the definition of a reference link.
_LINK = re.compile(
    r'\]\(([^)\s]+)(?:\s+"[^"]*")?\)|^\[[^\]^\n]+\]: +(\S+)', re.M)
_OTHER_SITE = re.compile(r'[a-z][a-z0-9+.-]*:|//')
# URLs are matched too, so that the paths within them are skipped.
_URL_OR_PAGE = re.compile(
    r'://\S+|(?<![\w-])(docs/[\w./-]+\.md\b(?:#[\w-]+)?)')


def _blank(pattern: re.Pattern[str], text: str) -> str:
  """Replaces matches with spaces, which keeps offsets and line numbers."""
  return pattern.sub(lambda match: re.sub('.', ' ', match[0]), text)


def anchors_of(page: str) -> Set[str]:
  """Returns the explicit anchors, and GitHub's anchors for the headings."""
  prose = _blank(_CODE_BLOCK_OR_COMMENT, page)
  anchors: Set[str] = set()
  for heading in _HEADING.findall(prose):
    words = re.sub(r'[^\w -]', '', _LINK.sub('', heading).lower())
    anchor = first = words.replace(' ', '-')
    repeats = itertools.count(1)
    while anchor in anchors:
      anchor = f'{first}-{next(repeats)}'
    anchors.add(anchor)
  return anchors | set(_EXPLICIT_ANCHOR.findall(prose))


def _links(page: str) -> Iterator[Reference]:
  prose = _blank(_CODE_SPAN, _blank(_CODE_BLOCK_OR_COMMENT, page))
  for match in _LINK.finditer(prose):
    link = match[1] or match[2]
    if not _OTHER_SITE.match(link):
      yield match.start(), link


def _named_pages(text: str) -> Iterator[Reference]:
  if 'docs/' in text:  # Most files name no page, and this test is faster.
    for match in _URL_OR_PAGE.finditer(text):
      if match[1]:
        yield match.start(), match[1]


class Tree:
  """The text of each file, by its path from the root."""

  def __init__(self, files: Mapping[str, str]) -> None:
    self._files = files
    self._paths = set(files) | {
        str(folder) for path in files
        for folder in pathlib.PurePosixPath(path).parents}
    self._anchors = {path: anchors_of(text) for path, text in files.items()
                     if path.endswith('.md')}

  def errors(self) -> List[str]:
    """Returns a message for each reference that leads nowhere."""
    errors = []
    for path, text in sorted(self._files.items()):
      if path.endswith('.md'):
        origin, references = path, _links(text)
      elif 'testdata' not in path.split('/'):
        origin, references = '', _named_pages(text)
      else:
        continue
      for offset, link in references:
        if error := self._check(origin, link):
          line = text.count('\n', 0, offset) + 1
          errors.append(f'{path}:{line}: {link}: {error}')
    return errors

  def _check(self, origin: str, link: str) -> Optional[str]:
    """Returns what is wrong with a link relative to the file `origin`."""
    path, _, anchor = map(urllib.parse.unquote, link.partition('#'))
    target = origin
    if path:
      target = posixpath.normpath(
          posixpath.join(posixpath.dirname(origin), path))
    if target not in self._paths:
      return 'no such tracked file'
    anchors = self._anchors.get(target)
    if anchor and anchors is not None and anchor not in anchors:
      return 'no such anchor'
    return None


def _tracked_files() -> Dict[str, str]:
  """Returns the text of each tracked file, which is empty if it is binary."""
  names = subprocess.check_output(['git', 'ls-files', '-z']).split(b'\0')
  files = {}
  for path in filter(os.path.isfile, map(os.fsdecode, names)):
    data = pathlib.Path(path).read_bytes()
    files[path] = '' if b'\0' in data else data.decode(errors='replace')
  return files


def main() -> int:
  """Prints one error per line. Returns the exit code."""
  errors = Tree(_tracked_files()).errors()
  for error in errors:
    print(error)
  return 1 if errors else 0


if __name__ == '__main__':
  sys.exit(main())
