#!/usr/bin/python3
"""Runs the test suites that come with Debian's etcd client packages.

The tests use one server of a three-server cluster. Some tests also fail against
etcd and are listed as known failures. Any other failure is an error.
"""

import importlib.util
import os
import re
import subprocess
import sys
from typing import Dict, List, NamedTuple, Set

from servers import Server, Servers, parser, program_of

SKIPPED = 77  # exit code if a package is missing
SECONDS_MAX = 900
# The etcd3gw tests expect etcd's default port and a URL path that etcd itself
# does not serve, so this script redirects them.
REDIRECT = '''
import functools, importlib, sys, unittest.mock
import pytest
module = importlib.import_module('etcd3gw.client')
module.Etcd3Client = functools.partial(
    module.Etcd3Client, port=%d, api_path='/v3/')
with unittest.mock.patch('urllib3.PoolManager.request'):
  importlib.import_module('etcd3gw.tests.test_etcd3gw')
sys.exit(pytest.main(sys.argv[1:]))
'''


class Suite(NamedTuple):
  """The test suite of one package."""
  package: str
  needs: List[str]  # required modules
  tests: str  # module that contains the tests
  failures: Set[str]  # tests that also fail against etcd


SUITES = [
    Suite('python3-tooz', ['tooz', 'etcd3', 'testtools'],
          'tooz.tests.test_coordination',
          # Waiting for a lock fails with Debian's version of the tenacity
          # library.
          {'test_get_lock_concurrency_locking_same_lock'}),
    Suite('python3-etcd3gw', ['etcd3gw', 'oslotest'],
          'etcd3gw.tests.test_etcd3gw', set()),
]


def is_there(module: str) -> bool:
  """Returns whether `module` is installed."""
  return importlib.util.find_spec(module) is not None


def run(suite: Suite, server: Server) -> str:
  """Runs the suite and returns the output of pytest."""
  spec = importlib.util.find_spec(suite.tests)
  assert spec is not None and spec.origin is not None
  pytest = ['-m', 'pytest']
  if suite.package == 'python3-etcd3gw':
    pytest = ['-c', REDIRECT % server.client_port]
  environment: Dict[str, str] = dict(
      os.environ, TOOZ_TEST_URL='etcd3://127.0.0.1:%d' % server.client_port)
  return subprocess.run(
      [sys.executable] + pytest + ['-q', '-rf', '-p', 'no:cacheprovider',
                                   spec.origin],
      env=environment, stdout=subprocess.PIPE, text=True, check=False,
      stderr=subprocess.STDOUT, timeout=SECONDS_MAX).stdout


def judge(suite: Suite, output: str) -> bool:
  """Returns whether all failures are known failures."""
  failed = set(re.findall(r'^(?:FAILED|ERROR) \S+::(\w+)', output, re.M))
  result = output.strip().splitlines()[-1]
  is_fine = failed <= suite.failures and ' passed' in result
  print('%-16s %s: %s' % (suite.package, 'works' if is_fine else 'FAILED',
                          result))
  for name in sorted(failed):
    always = ', as with every server' if name in suite.failures else ''
    print('%-16s   %s failed%s' % ('', name, always))
  if not is_fine:
    print(output)
  return is_fine


def main() -> int:
  """Runs the suites and returns the exit code."""
  program = program_of(parser(__doc__).parse_args())
  fine = []
  with Servers(program, 3) as servers:
    servers.start_all()
    for suite in SUITES:
      missing = [each for each in ['pytest'] + suite.needs
                 if not is_there(each)]
      if missing:
        print('%-16s skipped: there is no %s' % (suite.package,
                                                 ', '.join(missing)))
      else:
        fine.append(judge(suite, run(suite, servers.all[0])))
  return SKIPPED if not fine else 0 if all(fine) else 1


if __name__ == '__main__':
  sys.exit(main())
