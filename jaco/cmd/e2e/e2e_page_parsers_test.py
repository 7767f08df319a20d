#!/usr/bin/python3
"""Tests and fuzzes the web UI's parsers of logs and terminal output.

    e2e_page_parsers_test.py JACOD JACO
"""

import pathlib
from typing import Any

from e2e_browser import BrowserTest
from harness.main import main

SCRIPT = pathlib.Path(__file__).with_name('page_parsers_fuzz.js')
ROUNDS = 500


class PageParsersTest(BrowserTest):

  def evaluate(self, name: str, *arguments: Any) -> Any:
    return self.browser.execute_script(
        f'return parsers.{name}(...arguments)', *arguments)

  def test_parsers(self) -> None:
    node, = self.cluster(1)
    self.browser.get(f'http://127.0.0.1:{node.port}/ui/')
    self.see('Sign in')
    self.browser.set_script_timeout(100)
    self.run_script(f'(async () => {{{SCRIPT.read_text("utf-8")}}})()'
                    '.then((all) => { window.parsers = all; })')
    self.check_styles()
    self.check_long_lines()
    self.assertIsNone(self.evaluate('fuzzLogs', ROUNDS))
    self.check_screens()
    self.assertIsNone(self.evaluate('fuzzTerminal', ROUNDS))

  def check_styles(self) -> None:
    rgb = {'color': 'rgb(1,2,3)'}
    for codes, style in (('38;2;1;2;3', rgb), ('38:2:1:2:3', rgb),
                         ('38:2::1:2:3', rgb), ('38:2:0:1:2:3', rgb),
                         ('4:3', {'textDecoration': 'underline'}),
                         ('58;5;1', {}), ('>4;2', {})):
      with self.subTest(codes):
        line, = self.evaluate('lines', f'\x1b[{codes}mx')
        self.assertEqual(line['runs'][-1]['style'], style)

  def check_long_lines(self) -> None:
    for first, second, ends in (('x\r', '\na', ['', 'a']),
                                ('\x1b[31m', 'a', ['', 'a'])):
      with self.subTest(repr(first)):
        lines = self.evaluate('lines', 'x' * 16383 + first, second)
        self.assertEqual([one['text'].lstrip('x') for one in lines], ends)

  def check_screens(self) -> None:
    for output, screen in (('a\x1b[3bz', 'aaaaz||||'),
                           ('a\r\nb\x1b[2Tz', '| z|a|b|'),
                           ('a\x1b[?uz', 'az||||'),
                           ('a\x1b[9;2rz', 'az||||'),
                           ('a\x1b[99999999999Sz', ' z||||')):
      with self.subTest(repr(output)):
        self.assertEqual(self.evaluate('screenAfter', '\x1bc' + output), screen)


if __name__ == '__main__':
  main()
