#!/usr/bin/env python3
"""Checks the results in jaco/hcl/testdata/expressions.txt against Nomad.

    check_expressions.py NOMAD            prints the cases with another result
    check_expressions.py --rewrite NOMAD  stores Nomad's results

NOMAD is the path of the program. It only parses files and needs no server.
"""

import argparse
import json
import pathlib
import re
import subprocess
import sys

DATA = pathlib.Path(__file__).parents[2] / 'jaco/hcl/testdata/expressions.txt'
# An expression of one or more lines, and then "=> " and its result.
CASE = re.compile(r'^([^#\n].*?)\n=> ([^\n]*)$', re.MULTILINE | re.DOTALL)


def evaluate(nomad: str, expressions: list[str]) -> dict[str, str]:
  """Returns the JSON of each expression that Nomad accepts."""
  members = [f'c{i} = jsonencode({e}\n)\n' for i, e in enumerate(expressions)]
  run = subprocess.run(
      [nomad, 'job', 'run', '-output', '-'], capture_output=True, text=True,
      input='job "j" {\nmeta {\n' + ''.join(members) + '}\n}\n', check=False)
  if run.returncode == 0:
    meta = json.loads(run.stdout)['Job']['Meta']
    return {e: meta[f'c{i}'] for i, e in enumerate(expressions)}
  # Drop the expressions whose lines have errors, and try the others again.
  owners = dict(enumerate(
      (e for e, member in zip(expressions, members)
       for _ in range(member.count('\n'))), start=3))
  failed = {owners.get(int(n)) for n in re.findall(r':(\d+),\d+-', run.stderr)}
  others = [e for e in expressions if e not in failed]
  if others == expressions:
    sys.exit(run.stderr)
  return evaluate(nomad, others)


def main() -> int:
  parser = argparse.ArgumentParser(usage=__doc__)
  parser.add_argument('--rewrite', action='store_true')
  parser.add_argument('nomad')
  options = parser.parse_args()
  text = DATA.read_text(encoding='utf-8')
  stored: dict[str, str] = dict(CASE.findall(text))
  results = dict.fromkeys(stored, 'error')
  results |= evaluate(options.nomad, list(stored))
  if options.rewrite:
    DATA.write_text(CASE.sub(lambda m: f'{m[1]}\n=> {results[m[1]]}', text),
                    encoding='utf-8')
    return 0
  wrong = [e for e in stored if stored[e] != results[e]]
  for e in wrong:
    print(f'{e}\n  stored: {stored[e]}\n  Nomad:  {results[e]}')
  print(f'{len(stored) - len(wrong)} of {len(stored)} cases agree')
  return 1 if wrong else 0


if __name__ == '__main__':
  sys.exit(main())
