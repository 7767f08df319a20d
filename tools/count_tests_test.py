#!/usr/bin/env python3
"""Tests count-tests, and the reports that the harness's main() writes."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from harness.main import main

TOOLS = Path(__file__).resolve().parent
SUITE = '''
import os, unittest
from harness.main import main
from harness.probe import require

def setUpModule():
  require('NO_MODULE' not in os.environ, 'a module')

class Plain(unittest.TestCase):
  def test_passes(self): os.environ.clear()
  def test_skips(self): require(False, 'luck')
  def test_fails(self):
    for number in 1, 2:
      with self.subTest(number): self.fail('\\x1b')

class Fixture(unittest.TestCase):
  @classmethod
  def setUpClass(cls): require(False, 'a fixture')
  def test_one(self): pass
  def test_two(self): pass

main('net')
'''


class CountTest(unittest.TestCase):

  def setUp(self) -> None:
    self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
    self.events: list[str] = []

  def add_shard(self, report: str, passed: bool = True) -> None:
    path = self.work / f'{len(self.events)}.xml'
    path.write_text(report)
    self.events.append(json.dumps({
        'id': {'testResult': {'label': '//t', 'shard': len(self.events)}},
        'testResult': {
            'status': 'PASSED' if passed else 'FAILED',
            'testActionOutput': [{'name': 'test.xml', 'uri': path.as_uri()}]}}))

  def run_suite(self, *names: str, **variables: str) -> None:
    (self.work / 'suite.py').write_text(SUITE)
    (self.work / 'report').write_text('')
    done = subprocess.run(
        [sys.executable, '-B', 'suite.py', *names], cwd=self.work,
        capture_output=True, env={'PYTHONPATH': str(TOOLS),
                                  'XML_OUTPUT_FILE': 'report', **variables})
    self.add_shard((self.work / 'report').read_text(), done.returncode == 0)

  def count(self, allowed: str | None = None, status: int = 0) -> list[str]:
    (self.work / 'events').write_text('\n'.join(self.events))
    (self.work / 'allowed').write_text(allowed or '')
    flags = [] if allowed is None else ['--allowed-skips', 'allowed']
    done = subprocess.run(
        [TOOLS / 'count-tests', f'--bazel-status={status}', *flags, 'events'],
        cwd=self.work, capture_output=True, text=True)
    self.assertEqual(done.returncode, int(' 0 failed' not in done.stdout))
    return (done.stdout + done.stderr).splitlines()

  def test_every_case_is_reported_once(self) -> None:
    for index in '012':
      self.run_suite(TEST_TOTAL_SHARDS='3', TEST_SHARD_INDEX=index,
                     TEST_SHARD_STATUS_FILE='sharded')
    self.assertTrue((self.work / 'sharded').exists())
    lines = self.count()
    self.assertEqual(lines[-2], '  | AssertionError: ?')
    self.assertEqual([line for line in lines if '  | ' not in line], [
        'skipped: //t Fixture.test_one: needs a fixture',
        'skipped: //t Fixture.test_two: needs a fixture',
        'skipped: //t Plain.test_skips: needs luck',
        'failed: //t Plain.test_fails', '1 passed, 1 failed, 3 skipped'])

  def test_a_skipped_module_skips_each_case(self) -> None:
    self.run_suite(NO_MODULE='')
    self.assertEqual(self.count()[-1], '0 passed, 0 failed, 5 skipped')

  def test_filters(self) -> None:
    self.run_suite(TESTBRIDGE_TEST_ONLY='Plain:*one-*fails')
    self.run_suite(TESTBRIDGE_TEST_ONLY='OfAnotherTarget')
    self.assertEqual(self.count()[-1], '1 passed, 0 failed, 2 skipped')

  def test_an_unknown_name_fails(self) -> None:
    self.run_suite('Plain.test_typo')
    self.assertEqual(self.count()[-1], '0 passed, 1 failed, 0 skipped')

  def test_an_unlisted_skip_fails(self) -> None:
    self.run_suite('Fixture', 'test_skips')
    self.assertEqual(self.count('# Text.\n\n//t *fixture # Why.')[-2:], [
        'failed: //t Plain.test_skips: needs luck (a skip that allowed lacks)',
        '0 passed, 1 failed, 2 skipped'])
    self.assertEqual(self.count('')[-1], '0 passed, 3 failed, 0 skipped')
    self.assertIn('expected PATTERN # REASON', self.count('*')[-1])

  def test_skips_of_googletest_and_of_scripts(self) -> None:
    self.add_shard('<a><testcase classname="A" name="B">'
                   '<skipped message="a.cc:7&#x0A;needs root"/></testcase></a>')
    self.add_shard('<a><testcase name="script"/><system-out>Log:\n'
                   'SKIPPED: no disk\nSKIPPED: no disk\n</system-out></a>')
    self.assertEqual(self.count(), [
        'skipped: //t A.B: needs root', 'skipped: //t script: no disk',
        '0 passed, 0 failed, 2 skipped'])

  def test_a_failed_build_fails(self) -> None:
    self.assertEqual(self.count(status=1)[-1], '0 passed, 1 failed, 0 skipped')


if __name__ == '__main__':
  main()
