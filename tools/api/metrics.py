#!/usr/bin/python3
"""Generates the manual's table of metrics from their definitions in the code.

    metrics.py ROOT

ROOT is the root of the repository. The sources are read because no single
server exports every metric. api_test.py compares the page with a real server.
"""

import pathlib
import re
import sys
from typing import Dict

_HEAD = '| Metric | Description |\n|---|---|\n'
# Matches a metric's name, followed by the string literals of its help text.
_DEFINITION = re.compile(r'"((?:jaco|nomad|process)_\w+)",\s*(?:\.help =\s*)?'
                         r'((?:"[^"]*"\s*)*"[^"]*\.")')


def read_metrics(root: pathlib.Path) -> Dict[str, str]:
  """Returns the help text of each metric, by name."""
  metrics = {}
  for path in sorted((root / 'jaco').rglob('*.cc')):
    if path.stem.endswith('_test') or 'sim' in path.relative_to(root).parts:
      continue
    for name, literals in _DEFINITION.findall(path.read_text(encoding='utf-8')):
      metrics[name] = ''.join(re.findall(r'"([^"]*)"', literals))
  return metrics


def rewrite_page(root: pathlib.Path) -> None:
  """Replaces the rows of the table, and keeps the rest of the page."""
  page = root / 'docs/manual/reference/metrics.md'
  before, rest = page.read_text(encoding='utf-8').split(_HEAD)
  rows = ''.join(f'| `{name}` | {text} |\n'
                 for name, text in sorted(read_metrics(root).items()))
  after = re.sub(r'\A(?:\|.*\n)*', '', rest)
  page.write_text(before + _HEAD + rows + after, encoding='utf-8')


if __name__ == '__main__':
  rewrite_page(pathlib.Path(sys.argv[1]))
