#!/usr/bin/env python3
"""Generates the C++ Unicode tables that jaco/base/unicode.cc needs.

    unicode_tables.py > unicode_tables.inc

Hangul syllables are omitted because they follow a formula.
"""

import sys
import unicodedata


def composites():
  """Yields each decomposable character and its parts, except Hangul."""
  for code in range(sys.maxunicode + 1):
    if 0xD800 <= code < 0xE000 or 0xAC00 <= code < 0xD7A4:
      continue
    parts = unicodedata.normalize('NFD', chr(code))
    if parts != chr(code):
      yield code, [ord(part) for part in parts]


def pairs():
  """Yields (first, second, composed) for each pair that composes."""
  for code, _ in composites():
    parts = unicodedata.decomposition(chr(code)).split()
    if len(parts) != 2:
      continue
    first, second = (int(part, 16) for part in parts)
    if unicodedata.normalize('NFC', chr(first) + chr(second)) == chr(code):
      yield first, second, code


def table(declaration: str, rows) -> None:
  print('constexpr %s = {' % declaration)
  for row in rows:
    print('    {%s},' % ', '.join(row))
  print('};')


def main() -> None:
  table('Decomposition kDecompositions[]',
        (['0x%x' % code, '{%s}' % ', '.join('0x%x' % part for part in parts)]
         for code, parts in composites()))
  table('Composition kCompositions[]',
        (['0x%x' % code for code in row] for row in sorted(pairs())))
  table('CombiningClass kCombiningClasses[]',
        (['0x%x' % code, str(unicodedata.combining(chr(code)))]
         for code in range(sys.maxunicode + 1)
         if unicodedata.combining(chr(code))))


if __name__ == '__main__':
  main()
