#!/usr/bin/python3
"""Runs etcd's own end-to-end tests against jaco-etcd.

The tests are compiled unchanged from Debian's etcd sources, and the `etcd`
that they start is a symbolic link to jaco-etcd. Each test has its own network
and PID namespace, because the tests use fixed ports and leave servers behind
when they fail. `tools/install-deps etcd_e2e` installs the packages.

Exits with 1 if a result differs from docs/manual/etcd/differences.md.
"""

import argparse
import concurrent.futures
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MANUAL_PAGE = ROOT / 'docs/manual/etcd/differences.md'
GOPATH = Path('/usr/share/gocode')
SOURCES = GOPATH / 'src/go.etcd.io/etcd'


def patterns_under(heading: str) -> list[str]:
  """Returns the test names in a section of the manual page, as regexes."""
  text = MANUAL_PAGE.read_text(encoding='utf-8')
  section = text.split(f'\n## {heading}\n')[1].split('\n## ')[0]
  return [name.replace('*', '.*')
          for name in re.findall(r'`(Test[\w*]+)`', section)]


def matches(test: str, patterns: list[str]) -> bool:
  return any(re.fullmatch(pattern, test) for pattern in patterns)


class Suite:
  """The compiled tests and the programs that they start."""

  def __init__(self, work: Path, server: Path, timeout_seconds: int) -> None:
    self._work = work
    self._timeout_seconds = timeout_seconds
    self._program = work / 'e2e.test'
    self._sample_config = Path(subprocess.check_output(
        ROOT / 'tools/etcd_e2e/fetch-sample-config', text=True).strip())
    (work / 'bin').mkdir()
    (work / 'bin/etcd').symlink_to(server.resolve())
    (work / 'bin/etcdctl').symlink_to('/usr/bin/etcdctl')
    subprocess.run(
        ['/usr/bin/go', 'test', '-vet=off', '-c', '-o', self._program],
        cwd=SOURCES / 'tests/e2e', check=True,
        env={**os.environ, 'GO111MODULE': 'off', 'GOPATH': str(GOPATH)})

  def names(self, pattern: str) -> list[str]:
    return subprocess.check_output(
        [self._program, '-test.list', pattern], text=True).split()

  def run(self, test: str, log: Path) -> str:
    """Runs one test. Returns 'passed', 'skipped' or 'failed'."""
    user = ['--map-root-user'] if os.geteuid() else []
    with tempfile.TemporaryDirectory(dir=self._work) as top, \
         log.open('w') as output:
      # The tests write to the working directory, and find their input files by
      # relative paths.
      directory = Path(top, 'tests/e2e')
      directory.mkdir(parents=True)
      for path in (SOURCES / 'integration', self._sample_config):
        Path(top, path.name).symlink_to(path)
      status = subprocess.call(
          ['unshare', *user, '--net', '--pid', '--kill-child', '--mount-proc',
           'sh', '-c', 'ip link set lo up && "$@"', 'sh', str(self._program),
           f'-bin-dir={self._work}/bin', '-test.v', f'-test.run=^{test}$',
           f'-test.timeout={self._timeout_seconds}s'],
          cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
          env={'PATH': '/usr/bin:/usr/sbin', 'TMPDIR': top,
               'EXPECT_DEBUG': '1'})
    if status != 0:
      return 'failed'
    passed = f'--- PASS: {test} '.encode() in log.read_bytes()
    return 'passed' if passed else 'skipped'


def parse_options() -> argparse.Namespace:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('--programs', type=Path, metavar='DIR',
                      default=ROOT / 'bazel-bin/jaco/cmd',
                      help='the directory with jaco-etcd and jacod')
  parser.add_argument('--etcd', type=Path, metavar='PROGRAM',
                      help='test this etcd instead, and expect no failures')
  parser.add_argument('--run', default='.', metavar='REGEX',
                      help='run only the matching tests')
  parser.add_argument('--jobs', type=int, default=2,
                      help='how many tests run at a time')
  parser.add_argument('--timeout', type=int, default=90, metavar='SECONDS',
                      help='the time limit of one test')
  return parser.parse_args()


def main() -> int:
  options = parse_options()
  server = options.etcd or options.programs / 'jaco-etcd'
  if not server.exists():
    sys.exit(f'{server} does not exist; build it or set --programs')
  if not SOURCES.exists():
    sys.exit("etcd's sources are missing; run tools/install-deps etcd_e2e")
  excluded = patterns_under('Tests that are not run')
  failing = [] if options.etcd else patterns_under('Tests that fail')
  counts: Counter[str] = Counter()
  with tempfile.TemporaryDirectory() as work, \
       concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
    suite = Suite(Path(work), server, options.timeout)
    tests = [test for test in suite.names(options.run)
             if not matches(test, excluded)]
    if not tests:
      sys.exit(f'no test matches {options.run}')
    logs = Path(tempfile.mkdtemp(prefix='etcd-e2e-'))
    results = pool.map(lambda test: suite.run(test, logs / test), tests)
    for test, result in zip(tests, results):
      counts[result] += 1
      if result != ('failed' if matches(test, failing) else 'passed'):
        counts['unexpected'] += 1
        print(f'{test} {result} unexpectedly; see {logs / test}', flush=True)
      elif result == 'failed':
        print(f'{test} failed as expected', flush=True)
  print(f'{counts["passed"]} of {len(tests)} tests passed, '
        f'{counts["unexpected"]} results were unexpected')
  if counts['unexpected']:
    return 1
  shutil.rmtree(logs)
  return 0


if __name__ == '__main__':
  sys.exit(main())
