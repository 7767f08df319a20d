#!/usr/bin/env python3
"""Tests jaco-sim's exit codes and output streams under adverse conditions.

    console_test.py JACO_SIM
"""

import fcntl
import json
import os
import pathlib
import pty
import re
import resource
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import time
import unittest
from typing import Dict, List, Optional, Tuple

from harness.main import main

JACO_SIM = os.path.abspath(sys.argv[1])
# An injected bug that is available in every build: syncs that do nothing.
LYING = ['--lying-disk', '1', '--seconds', '5']
BUG = ['--seed', '3', *LYING]
SHORT = ['--seed', '1', '--seconds', '1']
WAIT_SECONDS_MAX = 60


def run(*arguments: str, variables: Optional[Dict[str, str]] = None
        ) -> Tuple[int, str, str]:
  """Returns jaco-sim's exit code, standard output and standard error."""
  done = subprocess.run([JACO_SIM, *arguments], capture_output=True, text=True,
                        check=False,
                        env={**os.environ, **(variables or {})})
  return done.returncode, done.stdout, done.stderr


def watch(kind: str, columns: int, arguments: List[str]) -> str:
  """Returns the output sent to a terminal of this type and width."""
  ours, theirs = pty.openpty()
  fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack('4H', 24, columns, 0, 0))
  with subprocess.Popen([JACO_SIM, *arguments], stdout=subprocess.DEVNULL,
                        stderr=theirs,
                        env={**os.environ, 'TERM': kind}) as process:
    os.close(theirs)
    shown = b''
    while True:
      try:
        part = os.read(ours, 4096)
      except OSError:  # Linux reports the end of a pty as an error.
        break
      if not part:
        break
      shown += part
    process.wait(WAIT_SECONDS_MAX)
  os.close(ours)
  return shown.decode()


class ConsoleTest(unittest.TestCase):

  def setUp(self) -> None:
    directory = tempfile.TemporaryDirectory()
    self.addCleanup(directory.cleanup)
    self.directory = pathlib.Path(directory.name)

  def test_git_stops_at_a_wrong_command(self) -> None:
    def bisect(*arguments: str, **more) -> int:
      code, _, errors = run('bisect', '--exit-code', *arguments, **more)
      self.assertIn('Error: ', errors)
      return code

    scenario = self.directory / 'a.scenario'
    given = ['--scenario', str(scenario)]
    self.assertEqual(bisect(*given), 128)
    for text, code in [
        ('seed: 1 violates: "a" options { later: 1 }', 125),
        ('seed: 1 violates: "a" fault { at_us: 1 kind: "later" }', 125),
        ('seed: 1 violates: "a" operation { at_us: 1 what: "later" }', 125),
        ('seed: 1 violates: "a" options {', 128),
        ('seed: 1 violates: "a" fault { at_us: -1 kind: "crash" }', 128),
        ('violates: "a"', 128),
        ('seed: 1', 128)]:
      scenario.write_text(text)
      self.assertEqual(bisect(*given), code, text)
    for wrong in [['--violate', 'a'], ['--jobs', '0'], ['--seed', '1'],
                  ['--for', 'ever']]:
      self.assertEqual(bisect(*given, *wrong), 128, wrong)
    self.assertEqual(
        bisect(*given, variables={'BUILD_WORKING_DIRECTORY': '/no/such'}), 128)
    self.assertEqual(run('bisect', '--exit-cod', *given)[0], 128)
    # Older versions lack --exit-code, so scripts look for it in the help.
    self.assertIn('exit-code', run('bisect', '--exit-code', '--help')[1])

  def test_an_unknown_command_has_no_help(self) -> None:
    code, said, errors = run('bisct', '--help')
    self.assertEqual((code, said), (1, ''))
    self.assertIn('unknown command "bisct"; valid commands: run hunt', errors)

  def test_the_last_value_of_an_option_counts(self) -> None:
    code, said, errors = run('run', *SHORT, '--servers', '3', '--servers', '5')
    self.assertEqual(code, 0, errors)
    self.assertIn('options servers=5 ', said)

  def test_the_seed_of_a_walk_takes_any_number_of_servers(self) -> None:
    for option in (['--servers', '3'], ['--set', 'servers=3']):
      code, said, _ = run('run', '--seed', '24', '--seconds', '1', *option)
      self.assertEqual(code, 0, said)
      self.assertIn('options servers=3 ', said)

  def test_an_option_turns_off_what_it_excludes(self) -> None:
    for seed, chosen, excluded in (('1197', 'job_files', 'upgrade_from'),
                                   ('9', 'containers', 'http_api'),
                                   ('21', 'http_api', 'containers')):
      world = ['run', '--seed', seed, '--seconds', '1', '--set', chosen + '=1']
      code, said, _ = run(*world)
      self.assertEqual(code, 0, said)
      self.assertNotIn(excluded, said)
      code, _, errors = run(*world, '--set', excluded + '=1')
      self.assertEqual(code, 1)
      self.assertIn('cannot be combined with', errors)

  def test_an_interrupted_hunt_says_so(self) -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
      with subprocess.Popen(
          [JACO_SIM, 'hunt', '--seeds', '1..', '-o', 'json'], text=True,
          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        process.stderr.readline()  # Wait until the command starts.
        time.sleep(0.2)
        # Signal twice, as `timeout` does for the process and then its group.
        process.send_signal(number)
        time.sleep(0.01)
        process.send_signal(number)
        said, _ = process.communicate(timeout=WAIT_SECONDS_MAX)
      self.assertEqual(process.returncode, 128 + number)
      self.assertFalse(json.loads(said)['finished'])
    code, said, _ = run('hunt', '--seeds', '1..1', '--seconds', '1', '-o',
                        'json')
    self.assertEqual(code, 0)
    self.assertTrue(json.loads(said)['finished'])

  def test_output_that_gets_lost_is_an_error(self) -> None:
    hunt = ['hunt', '--seeds', '1..1', '--seconds', '1']
    for arguments in (['run', *SHORT], ['run', *SHORT, '-o', 'json'], hunt,
                      [*hunt, '-o', 'json'], ['--help']):
      with open('/dev/full', 'w', encoding='utf-8') as full:
        done = subprocess.run([JACO_SIM, *arguments], stdout=full, text=True,
                              stderr=subprocess.PIPE, check=False)
      self.assertEqual(done.returncode, 1, arguments)
      self.assertIn('cannot write to standard output', done.stderr)

  def test_standard_output_gets_one_scenario(self) -> None:
    notes = self.directory / 'notes'
    for path in ('-', '/dev/stdout'):
      for arguments in (['run', *SHORT, '--save', path],
                        ['shrink', *BUG, '--out', path]):
        notes.write_text('# mine\n')
        with open(notes, 'a', encoding='utf-8') as out:
          done = subprocess.run([JACO_SIM, *arguments], stdout=out, text=True,
                                stderr=subprocess.PIPE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        text = notes.read_text()
        self.assertTrue(text.startswith('# mine\n'))
        self.assertEqual(len(re.findall('^seed: ', text, re.M)), 1)
        self.assertIn(run('run', '--scenario', str(notes))[0], (0, 2, 3))
        self.assertNotEqual(done.stderr, '')

  def test_guided_runs_a_plain_hunt(self) -> None:
    hunt = ['hunt', '--seeds', '1..2', '--seconds', '1', '-o', 'json']
    code, said, errors = run(*hunt, '--guided')
    self.assertEqual(code, 0)
    self.assertIn('running a plain hunt', errors)
    self.assertEqual(json.loads(said)['events'],
                     json.loads(run(*hunt)[1])['events'])

  def test_hunts_share_a_directory(self) -> None:
    hunt = ['hunt', '--save', str(self.directory), '-o', 'json', *LYING]

    def found() -> Tuple[str, str]:
      _, said, errors = run(*hunt, '--seeds', '1..20')
      command = json.loads(said)['failures'][0]['reproduce']
      path = command.split()[-1]
      self.assertTrue(os.path.exists(path), errors)
      return path, pathlib.Path(path).read_text()

    path, text = found()
    name = pathlib.Path(path).name
    # A second hunt fails at the same seed, but must not overwrite the
    # file that the first hunt saved.
    pathlib.Path(path).write_text('# earlier\n')
    other, again = found()
    self.assertEqual(pathlib.Path(path).read_text(), '# earlier\n')
    self.assertEqual(pathlib.Path(other).name, name.replace('.', '-2.'))
    self.assertEqual(again, text)

  def test_a_failure_that_cannot_be_saved_names_its_seed(self) -> None:
    # Exceeding the file size limit raises SIGXFSZ. Python ignores that signal
    # and the child inherits this, so the write fails without killing jaco-sim.
    done = subprocess.run(
        [JACO_SIM, 'hunt', '--seeds', '1..50',
         '--save', str(self.directory), '-o', 'json', *LYING],
        capture_output=True, text=True, check=False, restore_signals=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0)))
    self.assertNotIn(done.returncode, (0, 1))
    self.assertIn(' run --seed ',
                  json.loads(done.stdout)['failures'][0]['reproduce'])
    self.assertIn('cannot be written: File too large', done.stderr)
    self.assertEqual(list(self.directory.iterdir()), [])

  def test_printed_commands_can_be_pasted(self) -> None:
    odd = self.directory / "it's here"
    odd.mkdir()
    _, said, _ = run('hunt', '--seeds', '3..9', *LYING, '--save', str(odd),
                     '--for', '50', '--jobs', '2')
    again = re.search('^  (jaco-sim run .*)$', said, re.M).group(1)
    go_on = re.search('^to continue: (.*)$', said, re.M).group(1)
    self.assertIn(' --for 50 --jobs 2 --save ', go_on)
    done = subprocess.run(
        ['bash', '-c', f'jaco-sim() {{ "{JACO_SIM}" "$@"; }}; {again}'],
        capture_output=True, text=True, check=False)
    self.assertIn('FAILED', done.stdout, done.stderr)

  def test_what_cannot_be_done_is_refused(self) -> None:
    for arguments, cause in (
        (['run', *SHORT, '--servers', '09', '--set', 'spares=3'], 'exceed 9'),
        (['explain', *SHORT, '--servers', '3', '--set', 'spares=0', '--node',
          '4'], 'nodes are 1 to 3'),
        (['shrink', *BUG, '--out', ''], 'a path is empty'),
        (['bisect', '--exit-code', *BUG, '--for', '1'], 'used with --for')):
      code, _, said = run(*arguments)
      self.assertIn(code, (1, 128))
      self.assertIn(cause, said)

  def test_a_lack_of_files_blames_no_commit(self) -> None:
    done = subprocess.run(
        [JACO_SIM, 'bisect', '--exit-code', *SHORT, '--violates', 'repair'],
        capture_output=True, check=False,
        # LeakSanitizer would fail too, because it opens files at exit.
        env={**os.environ, 'ASAN_OPTIONS': 'detect_leaks=0'},
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (5, 5)))
    self.assertEqual(done.returncode, 128)

  def test_an_impossible_world_is_warned_of_in_a_file_too(self) -> None:
    path = str(self.directory / 'far.scenario')
    for source in ([*SHORT, '--set', 'link_delay_us=2000000', '--save', path],
                   ['--scenario', path]):
      _, said, warned = run('run', *source)
      self.assertIn('even correct servers may fail', warned)
    self.assertIn('FAILED ' + path, said)

  def test_a_hunt_waits_for_a_run_that_outlasts_its_time(self) -> None:
    _, said, _ = run('hunt', '--for', '0.01', '--seconds', '200', '-o', 'json')
    self.assertGreater(json.loads(said)['seeds'], 0)

  def test_killed_run_is_retried(self) -> None:
    for command in ['hunt', '--seeds', '1..1'], ['run', '--seed', '1']:
      with subprocess.Popen(
          [JACO_SIM, *command, '--seconds', '100', '-o', 'json'],
          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
          preexec_fn=lambda: signal.signal(signal.SIGCHLD, signal.SIG_IGN)
      ) as process:
        children = pathlib.Path(
            f'/proc/{process.pid}/task/{process.pid}/children')
        while not children.read_text():
          self.assertIsNone(process.poll())
        os.kill(int(children.read_text()), signal.SIGKILL)
      self.assertEqual(process.returncode, 0)

  def test_a_report_goes_where_it_is_meant_to(self) -> None:
    scenario, link = self.directory / 'a.scenario', self.directory / 'link'
    run('run', *SHORT, '--save', str(scenario))
    report = ['report', '--scenario', str(scenario), '--from', '0.25', '--out']
    code, _, errors = run(*report, str(scenario))
    self.assertEqual(code, 1)
    self.assertIn('would overwrite the scenario', errors)
    link.symlink_to('new.html')
    self.assertEqual(run(*report, str(link))[0], 0)
    self.assertTrue((self.directory / 'new.html').is_file())
    self.assertIn('<script', run(*report, '/dev/stderr')[2])

  def test_an_event_behind_the_end_is_named(self) -> None:
    scenario = self.directory / 'a.scenario'
    scenario.write_text('seed: 1 options { fault_time_us: 1000 } '
                        'fault { at_us: 5000 kind: "crash" node: 1 }')
    self.assertIn('the fault with at_us 5000 never happens',
                  run('run', '--scenario', str(scenario))[2])

  def test_an_event_of_another_kind_of_world_is_named(self) -> None:
    scenario = self.directory / 'a.scenario'
    scenario.write_bytes(b'# by hand\rseed: 1 options { fault_time_us: 1000 } '
                         b'operation { at_us: 5 what: "put" }\r')
    self.assertIn('put never happens: it needs the option keys',
                  run('run', '--scenario', str(scenario))[2])
    self.assertIn('wipe never happens: it needs a walk',
                  run('run', *SHORT, '--set', 'wipe=100ms/1s')[2])
    self.assertEqual(run('run', *SHORT)[2], '')

  def test_progress_stays_in_its_row(self) -> None:
    hunt = ['hunt', '--seeds', '1..', '--for', '1.5']
    shown = watch('xterm', 40, hunt)
    self.assertIn('\x1b[K', shown)
    for line in shown.replace('\r\x1b[K', '\n').split('\n'):
      self.assertLess(len(line), 40)
    self.assertNotIn('\x1b', watch('dumb', 80, hunt))


if __name__ == '__main__':
  main()
