"""The main function of every Python test, which follows Bazel's protocol."""

import fnmatch
import os
import re
import sys
import time
import unittest
from pathlib import Path
from typing import Any, Iterable, Iterator, NoReturn
from xml.etree import ElementTree

from harness import namespaces


class _Result(unittest.TextTestResult):
  """Also records the duration of each case that has started."""

  def __init__(self, *arguments: Any, **options: Any) -> None:
    super().__init__(*arguments, **options)
    self.seconds: dict[str, float] = {}

  def startTest(self, test: unittest.TestCase) -> None:
    super().startTest(test)
    self._begun = time.monotonic()

  def stopTest(self, test: unittest.TestCase) -> None:
    super().stopTest(test)
    self.seconds[_name(test)] = time.monotonic() - getattr(
        self, '_begun', time.monotonic())


def _name(test: unittest.TestCase) -> str:
  """Returns Class.method. A subtest has the name of its case."""
  return getattr(test, 'test_case', test).id().replace('__main__.', '')


def _cases(suite: Iterable[Any]) -> Iterator[unittest.TestCase]:
  for test in suite:
    yield from [test] if isinstance(test, unittest.TestCase) else _cases(test)


def _matches(test: unittest.TestCase, patterns: list[str]) -> bool:
  names = [_name(test), *_name(test).split('.')]
  return any(fnmatch.filter(names, pattern) for pattern in patterns)


def _select(names: list[str]) -> list[unittest.TestCase]:
  """Returns this shard's cases that match `names` and --test_filter."""
  tests = list(_cases(
      unittest.defaultTestLoader.loadTestsFromModule(sys.modules['__main__'])))
  for name in names:
    if not any(_matches(test, [name]) for test in tests):
      sys.exit(f'no test matches {name}')
  wanted, _, unwanted = os.getenv('TESTBRIDGE_TEST_ONLY', '').partition('-')
  tests = [test for test in tests if _matches(test, names)
           and _matches(test, (wanted or '*').split(':'))
           and not _matches(test, unwanted.split(':'))]
  if status := os.getenv('TEST_SHARD_STATUS_FILE'):
    Path(status).touch()
  first = int(os.getenv('TEST_SHARD_INDEX', '0'))
  return tests[first::int(os.getenv('TEST_TOTAL_SHARDS', '1'))]


def _report(names: list[str], result: Any) -> bytes:
  """Returns JUnit XML. The outcome of a fixture applies to all of its cases."""
  outcomes: dict[str, list[tuple[str, str]]] = {name: [] for name in names}
  for kind, entries in (('failure', result.failures + result.errors),
                        ('skipped', result.skipped + result.expectedFailures)):
    for test, text in entries:
      affected = []
      if fixture := re.match(r'setUpModule |setUpClass \((.*)\)', _name(test)):
        affected = [name for name in names if name not in result.seconds
                    and fixture[1] in (None, name.rpartition('.')[0])]
      for name in affected or [_name(test)]:
        outcomes.setdefault(name, []).append((kind, text))
  suite = ElementTree.Element('testsuite', name=Path(sys.argv[0]).stem)
  for name, found in outcomes.items():
    group, _, method = name.rpartition('.')
    case = ElementTree.SubElement(suite, 'testcase', {
        'classname': group, 'name': method,
        'time': f'{result.seconds.get(name, 0):.3f}'})
    for kind, text in found:
      # XML cannot represent most control characters.
      ElementTree.SubElement(case, kind, message=re.sub('[^\n -~]', '?', text))
  return ElementTree.tostring(suite)


def main(*kinds: str, names: list[str] | None = None) -> NoReturn:
  """Runs the tests of __main__, in namespaces of these `kinds` if permitted.

  `names` selects tests. It defaults to the arguments that are not paths.
  """
  namespaces.enter(*kinds)
  if names is None:
    names = [word for word in sys.argv[1:]
             if '/' not in word and not os.path.exists(word)]
  tests = _select(names or ['*'])
  # Tests may change the environment and the working directory.
  report = Path(os.getenv('XML_OUTPUT_FILE', os.devnull)).absolute()
  suite, selected = unittest.TestSuite(tests), list(map(_name, tests))
  del tests  # Frees each case, and its sockets, as soon as it has run.
  result = unittest.TextTestRunner(verbosity=2, resultclass=_Result).run(suite)
  report.write_bytes(_report(selected, result))
  if 'XML_OUTPUT_FILE' not in os.environ:
    for test, reason in result.skipped:
      print(f'SKIPPED: {_name(test)}: {reason}')
  sys.exit(0 if result.wasSuccessful() else 1)
