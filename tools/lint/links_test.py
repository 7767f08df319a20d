#!/usr/bin/env python3
"""Tests the check of links."""

import sys
from typing import List
import unittest

sys.path[:0] = ['tools/lint', 'tools']
sys.dont_write_bytecode = True

import links  # noqa: E402
from harness.main import main  # noqa: E402

# Paths are assembled, so that the check does not report this file.
DOCS = 'docs'


def errors(text: str, path: str = 'src/README.md') -> List[str]:
  """Returns the errors of a small tree in which `path` contains `text`."""
  return links.Tree(
      {f'{DOCS}/a.md': '# Title\n', 'src/a b.cc': '', path: text}).errors()


class AnchorsTest(unittest.TestCase):

  def test_drops_punctuation_and_link_targets(self) -> None:
    self.assertEqual(
        links.anchors_of('# `GET /v1/a_b`, C++\n## A [link](a.md) ##\n'),
        {'get-v1a_b-c', 'a-link'})

  def test_numbers_repeated_headings(self) -> None:
    self.assertEqual(links.anchors_of('# A\n# A\n# A\n'), {'a', 'a-1', 'a-2'})

  def test_finds_explicit_anchors_but_not_shell_comments(self) -> None:
    self.assertEqual(
        links.anchors_of('```sh\n# no\n```\n<a id="yes"></a>\n'), {'yes'})


class LinksTest(unittest.TestCase):

  def test_accepts_pages_folders_and_other_sites(self) -> None:
    self.assertEqual(errors(
        f'# Top\n[a](../{DOCS}/a.md#title) [b](../{DOCS}/) [c](#top) [d](..)\n'
        '[e](a%20b.cc#L3) [f](https://example.test/x.md)'), [])

  def test_reports_a_missing_file_in_each_form_of_link(self) -> None:
    for link in ('[a](x)', '![a](x)', '[`a`](x "Title")', '[a]: x'):
      with self.subTest(link=link):
        self.assertEqual(errors(f'```\ncode\n```\n{link}\n```\ncode\n```\n'),
                         ['src/README.md:4: x: no such tracked file'])

  def test_reports_a_missing_anchor(self) -> None:
    for link in ('#title', f'../{DOCS}/a.md#other'):
      with self.subTest(link=link):
        self.assertEqual(errors(f'[a]({link})'),
                         [f'src/README.md:1: {link}: no such anchor'])

  def test_ignores_code_and_comments(self) -> None:
    self.assertEqual(errors(
        '`f[0](x)`\n  ~~~\n  [&](x)\n  ~~~\n<!-- [a](x) -->\n'), [])

  def test_a_stray_backtick_hides_no_later_paragraph(self) -> None:
    self.assertEqual(len(errors('`\n\n[a](x) `b`')), 1)


class NamedPagesTest(unittest.TestCase):

  def test_resolves_paths_from_the_root(self) -> None:
    self.assertEqual(
        errors(f'// See {DOCS}/a.md#title.\n"{DOCS}/a.md#x", {DOCS}/b.md.',
               'src/b.cc'),
        [f'src/b.cc:2: {DOCS}/a.md#x: no such anchor',
         f'src/b.cc:2: {DOCS}/b.md: no such tracked file'])

  def test_ignores_testdata_and_urls(self) -> None:
    self.assertEqual(errors(f'{DOCS}/b.md', 'tools/testdata/a.txt'), [])
    self.assertEqual(errors(f'https://example.test/{DOCS}/b.md', 'a.cc'), [])


if __name__ == '__main__':
  main()
