#!/usr/bin/env python3
"""Writes man pages from the programs' help texts and from the manual.

    man_pages.py --version V --output DIR [--manual DIR] [PROGRAM...]

A program's page has the help texts of the program and of all its commands. A
page of the manual, FOLDER/NAME.md, becomes jaco-FOLDER-NAME(7).
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
from typing import Iterator, List, Tuple

# jacod is a daemon, so its man page belongs in section 8.
_SECTIONS = {'jacod': 8}


def _roff(text: str) -> str:
  """Escapes `text` so that troff prints it literally."""
  quoted = text.replace('\\', '\\e').replace('-', '\\-').replace("'", '\\(aq')
  return re.sub(r'^\.', r'\\&.', quoted, flags=re.MULTILINE)


def _header(name: str, section: int, version: str, summary: str) -> str:
  return '.TH "%s" "%d" "" "jaco %s"\n.SH NAME\n%s \\- %s\n' % (
      name.upper(), section, version, _roff(name), _roff(summary))


def commands_in(text: str) -> List[str]:
  """Returns the names of the commands that a help text lists."""
  names, listing = [], False
  for line in text.splitlines():
    if line and not line.startswith(' '):
      listing = line.endswith(':') and not re.match(
          r'(Options|Positionals|Examples?|Environment)\b', line)
    match = re.match(r' {2,4}([a-z][a-z0-9-]*)(?: {2}|$)', line)
    if listing and match:
      names.append(match.group(1))
  return names


def _help_texts(program: pathlib.Path,
                words: Tuple[str, ...] = ()) -> Iterator[Tuple[str, str]]:
  """Yields (command, help text) of a program and all its commands."""
  text = subprocess.run([program.resolve(), *words, '--help'], check=True,
                        stdout=subprocess.PIPE, text=True).stdout.strip('\n')
  text = text.replace(str(program.resolve()), program.name)
  yield ' '.join((program.name,) + words), text
  for name in commands_in(text):
    yield from _help_texts(program, words + (name,))


def program_page(program: pathlib.Path, version: str) -> str:
  """Returns the man page of one program."""
  texts = list(_help_texts(program))
  summary = texts[0][1].split('\n', 1)[0].rstrip('.')
  page = _header(program.name, _SECTIONS.get(program.name, 1), version, summary)
  page += '.SH DESCRIPTION\n'
  for number, (command, text) in enumerate(texts):
    if number == 1:
      page += '.SH COMMANDS\n'
    if number > 0:
      page += '.SS %s\n' % _roff(command)
    page += '.nf\n%s\n.fi\n' % _roff(text)
  return page + '.SH SEE ALSO\n.BR jaco\\-manual (7)\n'


def _cells(row: str) -> List[str]:
  return [cell.strip() for cell in re.split(r'(?<!\\)\|', row.strip()[1:-1])]


def _definitions(table: 're.Match[str]') -> str:
  """Converts a table to a list, as a terminal is too narrow for columns."""
  rows = [_cells(row) for row in table.group(0).strip().splitlines()]
  text = ''
  for term, *rest in rows[2:]:
    text += '\n%s\n' % term
    for header, cell in zip(rows[0][1:-1], rest[:-1]):
      if cell:
        text += ': %s: %s\n' % (header, cell)
    text += ': %s\n' % (rest[-1] if rest and rest[-1] else '-')
  return text + '\n'


def without_tables(markdown: str) -> str:
  """Replaces tables by lists of definitions, except in blocks of code."""
  parts = re.split(r'(^```.*?^```$)', markdown, flags=re.MULTILINE | re.DOTALL)
  parts[::2] = [
      re.sub(r'(?:^\|.*\|\n?){3,}', _definitions, part, flags=re.MULTILINE)
      for part in parts[::2]
  ]
  return ''.join(parts)


def _manual_name(manual: pathlib.Path, source: pathlib.Path) -> str:
  parts = source.relative_to(manual).with_suffix('').parts
  return 'jaco-' + '-'.join(parts).replace('README', 'manual')


def _with_page_names(manual: pathlib.Path, source: pathlib.Path,
                     markdown: str) -> str:
  """Rewrites links so that they refer to man pages instead of files."""

  def name(link: 're.Match[str]') -> str:
    text, file = link.groups()
    if not file:
      return text
    target = pathlib.Path(os.path.normpath(source.parent / file))
    if manual not in target.parents:
      return text
    return '%s (%s(7))' % (text, _manual_name(manual, target))

  return re.sub(r'\[([^\]]+)\]\((?!http)([^)#]*)(?:#[^)]*)?\)', name, markdown)


def manual_page(manual: pathlib.Path, source: pathlib.Path,
                version: str) -> str:
  """Converts one page of the manual to a man page."""
  name = _manual_name(manual, source)
  text = source.read_text(encoding='utf-8')
  # Errors say `man jaco-runbook`, so a stub shows the first page that it names.
  if stub := re.match(r'# Moved\n.*?\]\(([^)#]+)', text):
    source = source.parent / stub[1]
    text = source.read_text(encoding='utf-8')
  title, text = re.sub(r'<!--.*-->\n', '', text).split('\n', 1)
  text = without_tables(_with_page_names(manual, source, text))
  roff = subprocess.run(['lowdown', '-Tman'], input=text, check=True,
                        stdout=subprocess.PIPE, text=True).stdout
  return (_header(name, 7, version, title.lstrip('# ')) + '.SH DESCRIPTION\n' +
          re.sub(r'^\.SS$', '.SH', roff, flags=re.MULTILINE))


def main() -> int:
  """Writes all pages and returns the exit code."""
  parser = argparse.ArgumentParser()
  parser.add_argument('--version', required=True)
  parser.add_argument('--output', type=pathlib.Path, required=True)
  parser.add_argument('--manual', type=pathlib.Path)
  parser.add_argument('programs', type=pathlib.Path, nargs='*')
  arguments = parser.parse_args()

  pages = {}
  for program in arguments.programs:
    section = _SECTIONS.get(program.name, 1)
    pages[program.name, section] = program_page(program, arguments.version)
  if arguments.manual:
    for source in sorted(arguments.manual.rglob('*.md')):
      name = _manual_name(arguments.manual, source)
      pages[name, 7] = manual_page(arguments.manual, source,
                                   arguments.version)
  for (name, section), page in pages.items():
    directory = arguments.output / ('man%d' % section)
    directory.mkdir(parents=True, exist_ok=True)
    (directory / ('%s.%d' % (name, section))).write_text(page, encoding='utf-8')
  return 0


if __name__ == '__main__':
  sys.exit(main())
