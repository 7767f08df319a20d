#!/usr/bin/env python3
"""Checks that the sources keep to the layers of docs/internals/architecture.md.

    layers.py FILE...       checks the includes and identifiers of these files
    layers.py --graph FILE  checks the edges of a `bazel query --output=xml`

Prints one line per violation, and exits with 1 if there are any. Tests and test
support may include anything.
"""

import functools
import os
import re
import sys
import xml.etree.ElementTree
from typing import Iterator, Optional, Sequence

# The folders below jaco/, from the top down. A folder may include only folders
# on later lines.
LAYERS = [
    ['cmd'],
    ['sim'],
    ['app'],
    ['ops'],
    ['agent', 'compose', 'regions'],
    ['jobs'],
    ['kv'],
    ['auth', 'cluster', 'variables'],
    ['cli'],
    ['net'],
    ['server'],
    ['storage', 'fsm'],
    ['raft', 'env', 'hcl'],
    ['base'],
]

# The layers of the subfolders of one feature, also from the top down.
# Subfolders that are not listed are at the bottom.
SUBFOLDERS = [['cli'], ['http', 'etcd', 'transport'], ['service']]
FEATURES = [
    'ops', 'compose', 'regions', 'jobs', 'kv', 'auth', 'cluster', 'variables',
]

# The folders below jaco/sim/cluster, from the top down. The rest of jaco/sim is
# the framework, which may include neither these nor a layer above `server`.
SIM_CLUSTER = [
    ['run'],
    ['regions'],
    ['api', 'lifecycle'],
    ['kv', 'jobs'],
    ['members', 'wire'],
    ['world'],
]
# The public headers that forward to jaco/sim/cluster, and their library.
SIM_FORWARDING = [
    'jaco/sim/sim_node.h', 'jaco/sim/simulation.h', 'jaco/sim/world.h',
    'jaco/sim/:sim', 'jaco/sim/:simulation', 'jaco/sim/:world',
]

# In the patterns below, `*` stays within a folder and `**` does not. The first
# row of a table that matches a file applies to it.

# Folders that may use files, sockets, threads, clocks and random devices. All
# other code is replayed by the simulator and must use those facilities through
# jaco/env, so it may not include these folders either.
IMPURE = [
    'jaco/app/record/recorder.*', 'jaco/cli/**', 'jaco/*/cli/**', 'jaco/cmd/**',
    'jaco/**/transport/**', 'jaco/env/posix/**', 'jaco/jobs/client/**',
    'jaco/agent/checks/**', 'jaco/agent/container/**', 'jaco/agent/host/**',
    'jaco/agent/images/**', 'jaco/agent/ingress/**', 'jaco/agent/inspect/**',
    'jaco/agent/network/**', 'jaco/agent/supervisor/**', 'jaco/agent/task/**',
    'jaco/agent/copier/**', 'jaco/agent/volumes/**', 'jaco/net/*',
    'jaco/net/http/**', 'jaco/net/peer/**', 'jaco/net/pki/**',
    'jaco/net/tls/**', 'jaco/jobs/files/**',
]

# Headers of jaco/raft that storage and fsm may use: they know the types of the
# protocol, but not its implementation.
RAFT_TYPES = [
    'jaco/raft/codec.h', 'jaco/raft/message.h', 'jaco/raft/ready.h',
    'jaco/raft/snapshot.h', 'jaco/raft/types.h',
]

# The libraries that replayed code may use besides Abseil.
_PROTOBUF = ['google/protobuf/**', '**.pb.h']
_JSON = ['boost/json**']
LIBRARIES: list[tuple[str, list[str]]] = [
    ('jaco/base/**', ['isa-l/*', 'isa-l.h']),
    ('jaco/env/*', []),
    ('jaco/raft/codec*', _PROTOBUF),
    ('jaco/raft/**', []),
    ('jaco/hcl/**', [
        'arpa/inet.h', 'openssl/bn.h', 'openssl/evp.h', 're2/re2.h',
        'yaml-cpp/*',
    ] + _JSON),
    ('jaco/storage/**', ['rocksdb/**']),
    ('jaco/fsm/**', _PROTOBUF),
    ('jaco/server/crypto/**', ['crypt.h', 'sodium.h', 'zlib.h'] + _PROTOBUF),
    ('jaco/net/grpc/**', ['nghttp2/*', 'zlib.h'] + _PROTOBUF),
    ('jaco/net/http1/**', [
        'boost/beast/core/flat_buffer.hpp', 'boost/beast/http/*',
        'boost/system/*', 'openssl/sha.h', 'wslay/*',
    ]),
    ('jaco/kv/rocksdb/**', ['rocksdb/**'] + _PROTOBUF),
    ('jaco/regions/**', ['sodium.h'] + _PROTOBUF + _JSON),
    ('jaco/variables/**', ['sodium.h'] + _PROTOBUF + _JSON),
    ('jaco/jobs/certificates/**', ['openssl/*'] + _PROTOBUF),
    ('jaco/jobs/dns/**', ['arpa/*']),
    ('jaco/sim/cluster/jobs/dns/**', ['arpa/*'] + _PROTOBUF),
    ('jaco/sim/cluster/*/etcd/**',
     ['nghttp2/*', 'zlib.h'] + _PROTOBUF + _JSON),
    ('jaco/jobs/template/**',
     ['openssl/evp.h', 'openssl/hmac.h', 're2/re2.h'] + _PROTOBUF),
    ('jaco/jobs/model/**', ['re2/re2.h'] + _PROTOBUF),
    ('jaco/jobs/file/routers/**', ['re2/re2.h'] + _PROTOBUF),
    ('jaco/ops/redis/**', ['arpa/inet.h'] + _PROTOBUF + _JSON),
    ('jaco/net/filter/**', ['re2/re2.h'] + _JSON),
    ('jaco/net/api/**', ['arpa/inet.h'] + _PROTOBUF + _JSON),
    ('jaco/app/config/**', ['re2/re2.h', 'yaml-cpp/*'] + _PROTOBUF),
    ('jaco/app/record/**', ['boost/pfr/*', 'sodium.h'] + _PROTOBUF),
    ('jaco/sim/**', ['rocksdb/**'] + _PROTOBUF + _JSON),
    ('jaco/**', _PROTOBUF + _JSON),
]

FORBIDDEN_HEADERS = [
    'absl/random/*', 'absl/synchronization/*', 'absl/time/clock.h',
    'chrono', 'condition_variable', 'coroutine', 'ctime', 'fcntl.h',
    'filesystem', 'fstream', 'future', 'mutex', 'netinet/*', 'poll.h',
    'pthread.h', 'random', 'semaphore', 'shared_mutex', 'string_view',
    'sys/epoll.h', 'sys/socket.h', 'sys/stat.h', 'sys/time.h', 'thread',
    'time.h', 'unistd.h',
]

FORBIDDEN_WORDS = [
    r'\babsl::BitGen\b', r'\babsl::InsecureBitGen\b', r'\babsl::Now\(',
    r'\bclock_gettime\(', r'\bco_await\b', r'\bco_return\b', r'\bco_yield\b',
    r'\bgetenv\(', r'\bgettimeofday\(', r'\bstd::chrono::\w*_clock\b',
    r'\bstd::random_device\b', r'\bstd::string_view\b',
    r'\bstd::this_thread\b', r'\bstd::thread\b',
    r'\bstd::uniform_(?:int|real)_distribution\b',
]

_INCLUDE = re.compile(r'^\s*#\s*include\s*(?:<([^>]+)>|"([^"]+)")')
_WORDS = re.compile('|'.join(FORBIDDEN_WORDS))
# Matches C++ comments, string literals and character literals.
_NOT_CODE = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9A-Fa-f])'(?:\\.|[^'\\\n])+'", re.DOTALL)


@functools.lru_cache(maxsize=None)
def _compiled(pattern: str) -> re.Pattern[str]:
  parts = re.split(r'(\*\*|\*)', pattern)
  wild = {'**': '.*', '*': '[^/]*'}
  return re.compile(''.join(wild.get(p, re.escape(p)) for p in parts))


def _matches(path: str, patterns: Sequence[str]) -> bool:
  return any(_compiled(pattern).fullmatch(path) for pattern in patterns)


def _line_of(order: list[list[str]], folder: str) -> Optional[int]:
  return next((i for i, line in enumerate(order) if folder in line), None)


def _subfolder_line(path: str) -> int:
  line = _line_of(SUBFOLDERS, path.split('/')[2])
  return len(SUBFOLDERS) if line is None else line


def is_test(path: str) -> bool:
  """Returns true if the file is only compiled into tests and benchmarks."""
  stem = os.path.splitext(os.path.basename(path))[0]
  return ('/testing/' in path or '/testdata/' in path or stem == 'testing' or
          stem.endswith(('_test', '_benchmark', '_fuzz')))


def _is_above(order: list[list[str]], source: str, target: str) -> bool:
  source_line, target_line = _line_of(order, source), _line_of(order, target)
  return (source_line is not None and target_line is not None and
          source_line < target_line)


def _sim_points_down(path: str, included: str) -> bool:
  """Returns true if `path`, which is in jaco/sim, may include `included`."""
  if path in SIM_FORWARDING or included in SIM_FORWARDING:
    return path in SIM_FORWARDING
  source, target = path.split('/'), included.split('/')
  in_cluster = source[2] == 'cluster'
  if target[1] != 'sim':
    return _is_above(LAYERS, 'sim' if in_cluster else 'net', target[1])
  if target[2] != 'cluster':
    return True
  return in_cluster and (source[3] == target[3] or
                         _is_above(SIM_CLUSTER, source[3], target[3]))


def points_down(path: str, included: str) -> bool:
  """Returns true if the order of folders lets `path` include `included`."""
  source, target = path.split('/')[1], included.split('/')[1]
  if source == 'sim':
    return _sim_points_down(path, included)
  if source == target:
    return (source not in FEATURES or
            _subfolder_line(path) <= _subfolder_line(included))
  return _is_above(LAYERS, source, target)


def _check_project_include(path: str, included: str) -> Optional[str]:
  if not points_down(path, included):
    return 'must not include "%s": it is not in a lower layer' % included
  if _matches(included, IMPURE) and not _matches(path, IMPURE):
    return 'must not include "%s": it is not replayed' % included
  if (_matches(path, ['jaco/storage/**', 'jaco/fsm/**']) and
      included.startswith('jaco/raft/') and included not in RAFT_TYPES):
    return 'must not include "%s": only the types of Raft' % included
  return None


def _check_include(path: str, included: str, quoted: bool) -> Optional[str]:
  """Returns what is wrong with one include line, or None."""
  if included.startswith('jaco/'):
    wrong = _check_project_include(path, included)
    if wrong or not included.endswith('.pb.h'):
      return wrong
  if _matches(path, IMPURE):
    return None
  if _matches(included, FORBIDDEN_HEADERS):
    return 'must not include <%s>: use jaco/env' % included
  allowed = next(libraries for pattern, libraries in LIBRARIES
                 if _matches(path, [pattern]))
  is_library = (quoted or '/' in included or
                included in ('crypt.h', 'sodium.h', 'zlib.h'))
  if is_library and not _matches(included, ['absl/**', 'sys/*'] + allowed):
    return 'must not use the library of <%s>' % included
  return None


def check_file(path: str, text: str) -> Iterator[tuple[int, str]]:
  """Yields the line and the description of each violation in a source."""
  if _line_of(LAYERS, path.split('/')[1]) is None:
    yield 1, 'is in a folder that tools/layers.py does not list'
    return
  if is_test(path):
    return
  for number, line in enumerate(text.splitlines(), 1):
    match = _INCLUDE.match(line)
    wrong = match and _check_include(path, match[1] or match[2], bool(match[2]))
    if wrong:
      yield number, wrong
  if _matches(path, IMPURE):
    return
  code = _NOT_CODE.sub(lambda match: re.sub(r'[^\n]', ' ', match[0]), text)
  for number, line in enumerate(code.splitlines(), 1):
    for word in _WORDS.finditer(line):
      yield number, 'must not use %s' % word[0]


def check_files(paths: Sequence[str]) -> list[str]:
  """Returns the violations in these files."""
  violations = []
  for path in sorted(paths):
    with open(path, encoding='utf-8') as source:
      for line, wrong in check_file(path, source.read()):
        violations.append('%s:%d: %s' % (path, line, wrong))
  return violations


def check_graph(root: xml.etree.ElementTree.Element) -> list[str]:
  """Returns the violations among the dependencies of non-test targets."""
  violations = set()
  for rule in root.iter('rule'):
    if rule.find('boolean[@name="testonly"][@value="true"]') is not None:
      continue
    source = rule.get('name', '')
    for label in rule.iterfind('list[@name="deps"]/label'):
      target = label.get('value', '')
      paths = [name[2:].replace(':', '/:') for name in (source, target)]
      if target.startswith('//jaco/') and not points_down(*paths):
        violations.add('%s: must not depend on %s' % (source, target))
  return sorted(violations)


def main(arguments: list[str]) -> int:
  if arguments[:1] == ['--graph']:
    tree = xml.etree.ElementTree.parse(arguments[1])
    violations = check_graph(tree.getroot())
  else:
    violations = check_files(arguments)
  for violation in violations:
    print(violation)
  return 1 if violations else 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
