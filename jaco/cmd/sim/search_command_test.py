#!/usr/bin/env python3
"""Tests jaco-sim's `shrink` and `bisect` as users and git call them.

    search_command_test.py JACO_SIM
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from typing import List, Tuple

from harness.main import main

JACO_SIM = os.path.abspath(sys.argv[1])
# An injected bug that is available in every build: syncs that do nothing.
BUG = ['--seed', '3', '--lying-disk', '1', '--seconds', '5']
WAIT_SECONDS_MAX = 60


def run(*arguments: str) -> Tuple[int, str, str]:
  """Returns jaco-sim's exit code, standard output and standard error."""
  done = subprocess.run([JACO_SIM, *arguments], capture_output=True, text=True,
                        check=False)
  return done.returncode, done.stdout, done.stderr


class SearchCommandTest(unittest.TestCase):

  def setUp(self) -> None:
    directory = tempfile.TemporaryDirectory()
    self.addCleanup(directory.cleanup)
    self.directory = pathlib.Path(directory.name)
    self.out = self.directory / 'out.scenario'

  def shrink(self, *arguments: str) -> dict:
    code, said, errors = run('shrink', *arguments, '--out', str(self.out),
                             '-o', 'json')
    self.assertEqual(code, 0, errors)
    return json.loads(said)

  def assert_refused(self, arguments: List[str], error: str) -> None:
    code, _, errors = run(*arguments)
    self.assertEqual(code, 1)
    self.assertIn(error, errors)

  def test_shrink(self) -> None:
    result = self.shrink(*BUG, '--jobs', '1')
    self.assertTrue(result['minimal'])
    self.assertGreater(result['events_before'], 100)
    self.assertLessEqual(result['events_after'], 3)
    text = self.out.read_text()
    self.assertTrue(text.startswith('# Violates ' + result['cause'] + '\n'))
    self.assertEqual(text.count('# without it: '), result['events_after'])
    code, said, _ = run('run', '--scenario', str(self.out))
    self.assertIn(code, (2, 3))
    self.assertIn('FAILED', said)
    # More processes give the same result, and shrinking again removes nothing.
    self.shrink(*BUG, '--jobs', '3')
    self.assertEqual(self.out.read_text(), text)
    again = self.shrink('--scenario', str(self.out))
    self.assertEqual(again['events_after'], result['events_after'])

  def test_interruption_keeps_the_best(self) -> None:
    with subprocess.Popen(
        [JACO_SIM, 'shrink', '--seed', '2', '--lying-disk', '1', '--out',
         str(self.out)], stdout=subprocess.PIPE, text=True) as process:
      deadline = time.monotonic() + WAIT_SECONDS_MAX
      while not self.out.exists() and time.monotonic() < deadline:
        time.sleep(0.001)
      process.send_signal(signal.SIGINT)
      said, _ = process.communicate(timeout=WAIT_SECONDS_MAX)
    self.assertEqual(process.returncode, 128 + signal.SIGINT)
    self.assertIn('stopped before the end', said)
    self.assertIn('# May not be minimal', self.out.read_text())
    self.assertTrue(self.shrink('--scenario', str(self.out))['minimal'])

  def test_bad_input(self) -> None:
    out = ['--out', str(self.out)]
    self.assert_refused(['shrink', *BUG], '--out')
    self.assert_refused(['shrink', *out], '--seed or --scenario is required')
    self.assert_refused(['shrink', *BUG, '--out', '/no/such/file'],
                        '/no/such/file: cannot be written')
    self.assert_refused(['shrink', *BUG, *out, '--for', 'ever'],
                        '--for ever: invalid duration')
    self.assert_refused(['shrink', *BUG, *out, '--set', 'loss_ppm=-1'],
                        'loss_ppm=-1: not a number from 0 to 1000000')
    self.assert_refused(['shrink', '--seed', '1', '--seconds', '1', *out],
                        'seed 1 passes: there is no failure')
    broken = self.directory / 'broken'
    broken.write_text('seed: 1\nfault {\n')
    self.assert_refused(['shrink', '--scenario', str(broken), *out],
                        str(broken) + ': line 3')

  def test_another_bug_than_the_named_one(self) -> None:
    cause = self.shrink(*BUG)['cause']
    text = self.out.read_text()
    other = self.directory / 'other'
    other.write_text(text.replace(f'violates: "{cause}"', 'violates: "lease"'))
    self.assertNotEqual(other.read_text(), text)
    given = ['--scenario', str(other)]
    for command in ['shrink', '--out', str(self.out)], ['bisect']:
      ended, _, errors = run(*command, *given)
      self.assertEqual(ended, 1)
      self.assertIn(f'{other} violates {cause}, not lease', errors)
    self.assertEqual(self.shrink(*given, '--violates', cause)['cause'], cause)
    self.assertIn('names another violation: lease', run('run', *given)[2])
    self.assertNotIn('Warning', run('run', '--scenario', str(self.out))[2])

  def test_a_file_stays_until_there_is_something_better(self) -> None:
    self.out.write_text('# mine\n')
    for limit in ('0.001', '0.1', '5'):
      code, said, errors = run('shrink', '--seed', '3', '--lying-disk', '1',
                               '--for', limit, '--out', str(self.out), '-o',
                               'json')
      # A failure means that time ran out before the first run finished.
      if code == 0:
        break
    self.assertEqual(code, 0, errors)
    result = json.loads(said)
    if result['events_after'] == result['events_before']:
      self.assertEqual(self.out.read_text(), '# mine\n')
      self.assertIn('run --seed 3', result['command'])
    else:
      self.assertIn('seed: ', self.out.read_text())

  def test_bisect_names_what_is_needed(self) -> None:
    code, said, errors = run('bisect', *BUG, '-o', 'json')
    self.assertEqual(code, 0, errors)
    needed = {item['name']: item['needed']
              for item in json.loads(said)['ingredients']}
    self.assertTrue(needed['lying_disk_one_in'])
    self.assertFalse(needed['client_pause_us'])
    code, said, errors = run('bisect', *BUG)
    self.assertEqual(code, 0, errors)
    self.assertRegex(said, r'\nneeded +option +lying_disk_one_in\n')
    self.assertRegex(said, r'\nnot needed +option +client_pause_us\n')

  def test_bisect_for_git(self) -> None:
    self.shrink(*BUG)
    text = self.out.read_text()

    def exit_code(*arguments: str) -> int:
      return run('bisect', '--exit-code', '--scenario', str(self.out),
                 *arguments)[0]

    self.assertEqual(exit_code(), 1)
    self.assertEqual(exit_code('--violates', 'lease'), 125)
    self.out.write_text(text.replace('lying_disk_one_in: 1', ''))
    self.assertEqual(exit_code(), 0)
    # Simulate a scenario from a later version, with an unknown option.
    self.out.write_text(text.replace('options {', 'options { later: 1'))
    self.assertEqual(exit_code(), 125)
    self.out.unlink()
    self.assertEqual(exit_code(), 128)


if __name__ == '__main__':
  main()
