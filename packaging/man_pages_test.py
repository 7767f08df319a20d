#!/usr/bin/env python3
"""Tests man_pages.py with sample texts."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, 'packaging')
sys.dont_write_bytecode = True

import man_pages  # noqa: E402
from harness.main import main  # noqa: E402


class ManPagesTest(unittest.TestCase):

  def test_finds_the_commands_of_a_help_text(self) -> None:
    self.assertEqual(
        man_pages.commands_in(
            'Operate.\n'
            'Options:\n'
            '  -h,--help   Print\n'
            '\n'
            'Positionals:\n'
            '  file        Which\n'
            '\n'
            'Subcommands:\n'
            '  init        Initialize\n'
            '              a cluster\n'
            '  rotate-ca   Rotate\n'
            '\n'
            'Examples:\n'
            '  jaco init\n'), ['init', 'rotate-ca'])

  def test_tables_become_definitions(self) -> None:
    self.assertEqual(
        man_pages.without_tables(
            'Before.\n'
            '\n'
            '| key | default | meaning |\n'
            '|---|---|---|\n'
            '| `a` | 1 | This \\| that |\n'
            '| `b` | | Another |\n'
            '\n'
            '```\n'
            '| x | y |\n'
            '| x | y |\n'
            '| x | y |\n'
            '```\n').split('\n\n'), [
                'Before.', '\n`a`\n: default: 1\n: This \\| that',
                '`b`\n: Another',
                '\n```\n| x | y |\n| x | y |\n| x | y |\n```\n'
            ])

  def test_a_stub_shows_the_page_that_it_names(self) -> None:
    with tempfile.TemporaryDirectory() as directory:
      manual = pathlib.Path(directory)
      (manual / 'old.md').write_text('# Moved\nSee [New](new.md#steps).\n')
      (manual / 'new.md').write_text('<!-- Generated. -->\n# New\n\nSteps.\n')
      page = man_pages.manual_page(manual, manual / 'old.md', '1.0')
    self.assertIn('jaco\\-old \\- New\n', page)
    self.assertIn('Steps.', page)

  def test_a_program_is_described_by_its_help(self) -> None:
    with tempfile.TemporaryDirectory() as directory:
      program = pathlib.Path(directory) / 'tool'
      program.write_text('#!/bin/sh\n'
                         'case "$1" in\n'
                         '  --help) printf "Do it.\\nSubcommands:\\n'
                         '  go  Go on\\n" ;;\n'
                         '  go) echo "Go on. Really: $2" ;;\n'
                         'esac\n')
      program.chmod(0o755)
      page = man_pages.program_page(program, '1.0')
    self.assertIn('tool \\- Do it\n', page)
    self.assertIn('.SS tool go\n.nf\nGo on. Really: \\-\\-help\n', page)


if __name__ == '__main__':
  main()
