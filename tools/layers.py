#!/usr/bin/env python3
"""Checks that the sources keep to the layers of the architecture.

    layers.py FILE...       the include lines and the words of these files
    layers.py --graph FILE  the edges of a `bazel query --output=xml`

Prints one line a breach and exits with 1 when there are any. The tables below
are the whole rule: what a folder does not list, it may not use.
"""

import functools
import os
import re
import sys
import xml.etree.ElementTree

# In patterns `*` stays within a folder and `**` does not; of a table's rows the
# first that matches decides.

# What a file may include of this repository, besides its own folder.
_RAFT_TYPES = ['jaco/raft/types.h', 'jaco/raft/message.h', 'jaco/raft/ready.h',
               'jaco/raft/snapshot.h']
_RAFT_CODEC = ['jaco/raft/codec.h']
_ENV = ['jaco/env/*.h']  # The interfaces, not env/posix.
_SERVER_API = [
    'jaco/server/etcd/*.h', 'jaco/server/keys/keys.h',
    'jaco/server/jobs/jobs.h', 'jaco/server/rights.h', 'jaco/server/wait.h',
    'jaco/server/api.h', 'jaco/server/audit_api.h',
    'jaco/server/operator_api.h', 'jaco/server/redis/bootstrap_api.h',
    'jaco/server/server.h', 'jaco/server/user_api.h'
]
# The parts of net that do no I/O: a server and the simulator may use them.
_NET_WITHOUT_IO = ['jaco/net/sansio/**']

# A resource is a folder with a part for each layer.
_STATE = 'jaco/resources/**state*'
_SERVICE = 'jaco/resources/**service*'
_FORMAT = 'jaco/resources/*/*_format*'
_ROUTES = 'jaco/resources/**route*'
_JSON = 'jaco/resources/*/*_json*'
_COMMANDS = 'jaco/resources/**command*'
# Jobs without their state: messages, limits, words.
_JOBS = ['jaco/jobs/*']

LAYERS = [
    ('jaco/base/**', []),
    ('jaco/env/posix/**', ['jaco/base/**', 'jaco/env/**']),
    ('jaco/env/*', ['jaco/base/**']),
    ('jaco/raft/**', ['jaco/base/**']),
    # The state machine is fsm and the states of all resources.
    ('jaco/fsm/cluster_state*', ['jaco/base/**', _STATE] + _RAFT_TYPES),
    ('jaco/fsm/**', ['jaco/base/**'] + _RAFT_TYPES),
    (_STATE, ['jaco/base/**', 'jaco/fsm/**', 'jaco/jobs/state/*'] + _JOBS +
     _RAFT_TYPES),
    (_COMMANDS, ['jaco/base/**', 'jaco/cmd/**', 'jaco/env/**',
                 'jaco/etcd/**', 'jaco/jobs/**', 'jaco/server/**'] +
     _NET_WITHOUT_IO),
    (_ROUTES, ['jaco/base/**', 'jaco/jobs/**',
               'jaco/server/security/password_join*'] +
     _SERVER_API + _NET_WITHOUT_IO),
    (_JSON, ['jaco/base/**', 'jaco/jobs/**'] + _SERVER_API + _NET_WITHOUT_IO),
    ('jaco/resources/**', ['jaco/base/**', 'jaco/raft/**', 'jaco/storage/**',
                          'jaco/fsm/**', 'jaco/jobs/**', 'jaco/server/**',
                          'jaco/etcd/proto/*'] +
     _ENV + _NET_WITHOUT_IO),
    # Jobs: their files, their state and the scheduler; and what runs them.
    ('jaco/jobs/state/**', ['jaco/base/**', 'jaco/fsm/**'] + _RAFT_TYPES),
    ('jaco/jobs/**', ['jaco/base/**']),
    ('jaco/agent/**', ['jaco/base/**', 'jaco/storage/atomic_file.h',
                       'jaco/jobs/testing/*'] + _JOBS + _ENV),
    ('jaco/storage/**', ['jaco/base/**'] + _ENV + _RAFT_TYPES + _RAFT_CODEC),
    # The key store: its machine, and where its rows are.
    ('jaco/kv/**', ['jaco/base/**', 'jaco/storage/**', 'jaco/etcd/error*',
                   'jaco/etcd/proto/**'] + _ENV + _RAFT_TYPES),
    # The API of etcd: its messages, methods and JSON.
    ('jaco/etcd/**', ['jaco/base/**'] + _NET_WITHOUT_IO),
    ('jaco/server/**', ['jaco/base/**', 'jaco/raft/**', 'jaco/storage/**',
                       'jaco/fsm/**', 'jaco/kv/**', 'jaco/etcd/**',
                       'jaco/jobs/**', _STATE, _SERVICE, _FORMAT] + _ENV +
     _NET_WITHOUT_IO),
    ('jaco/net/**', ['jaco/base/**', 'jaco/etcd/**', _ROUTES, _JSON] + _ENV +
     _SERVER_API +
     ['jaco/server/etcd/testing/*', 'jaco/server/membership/join_peer.h',
      'jaco/agent/servers.h', 'jaco/jobs/*',
      'jaco/server/formation/bootstrap_peer.h',
      'jaco/server/formation/bootstrap.pb.h',
      'jaco/server/formation/bootstrap_proto_cc',
      'jaco/server/security/password_join.pb.h',
      'jaco/server/security/password_join_proto_cc']),
    ('jaco/sim/**', ['jaco/base/**', 'jaco/raft/**', 'jaco/fsm/**',
                    'jaco/storage/**', 'jaco/server/**', 'jaco/kv/**',
                    'jaco/etcd/**', 'jaco/jobs/**', 'jaco/agent/**',
                    'jaco/resources/event/events*',
                    'jaco/resources/variable/variables*',
                    _STATE, _SERVICE, _FORMAT] + _ENV +
     _NET_WITHOUT_IO),
    # A server with all that answers its clients, and recordings of one.
    ('jaco/front/**', ['jaco/base/**', 'jaco/server/**', _SERVICE] + _ENV +
     _NET_WITHOUT_IO),
    ('jaco/record/**', ['jaco/base/**', 'jaco/etcd/**', 'jaco/front/**',
                        'jaco/server/**'] + _ENV + _NET_WITHOUT_IO),
    ('jaco/cmd/**', ['jaco/**']),
]

# What a folder must not reach within itself.
WITHIN = [
    (_STATE, [_SERVICE, _ROUTES, _JSON, _COMMANDS]),
    (_SERVICE, [_ROUTES, _JSON, _COMMANDS]),
    (_ROUTES, [_COMMANDS]),
    ('jaco/env/*', ['jaco/env/posix/**']),
]

# Libraries, by the first part of the include path. Tests may use any.
_PROTOBUF = ['google/protobuf/**', '**.pb.h']
_SECRETS = ['openssl/*', 'sodium.h', 'sodium/*']
LIBRARIES = [
    ('jaco/base/**', ['absl/**', 'isa-l/*', 'isa-l.h']),
    ('jaco/env/posix/**', ['**']),
    ('jaco/env/*', ['absl/**']),
    ('jaco/raft/codec*', ['absl/**'] + _PROTOBUF),
    ('jaco/raft/**', ['absl/**']),
    ('jaco/fsm/rocksdb_store*', ['absl/**', 'rocksdb/**'] + _PROTOBUF),
    ('jaco/fsm/**', ['absl/**'] + _PROTOBUF),
    (_COMMANDS, ['**']),
    (_JSON, ['absl/**', 'boost/json.hpp']),
    ('jaco/resources/**', ['absl/**'] + _PROTOBUF),
    ('jaco/jobs/file/**', ['absl/**', 'boost/json**', 'yaml-cpp/*'] +
     _PROTOBUF),
    ('jaco/jobs/constraint.cc', ['absl/**', 're2/re2.h'] + _PROTOBUF),
    ('jaco/jobs/**', ['absl/**'] + _PROTOBUF),
    ('jaco/agent/**', ['absl/**'] + _PROTOBUF),
    ('jaco/storage/**', ['absl/**', 'rocksdb/**']),
    ('jaco/kv/disk_rows*', ['absl/**', 'rocksdb/**']),
    ('jaco/kv/**', ['absl/**'] + _PROTOBUF),
    ('jaco/server/security/archive.cc',
     ['absl/**', 'zlib.h'] + _SECRETS),
    ('jaco/server/security**', ['absl/**'] + _PROTOBUF + _SECRETS),
    ('jaco/server/**', ['absl/**'] + _PROTOBUF),
    ('jaco/sim/**', ['absl/**', 'rocksdb/**'] + _PROTOBUF),
    ('jaco/etcd/**', ['absl/**', 'boost/json/*'] + _PROTOBUF),
    ('jaco/front/**', ['absl/**']),
    ('jaco/record/**', ['absl/**', 'boost/pfr/*'] + _PROTOBUF + _SECRETS),
    ('jaco/net/**', ['**']),
    ('jaco/cmd/**', ['**']),
]

# Folders that know no thread, clock, file, socket or chance but what
# jaco/env hands them; tests excepted.
PURE = ['jaco/base/**', 'jaco/env/*', 'jaco/raft/**', 'jaco/fsm/**',
        'jaco/storage/**', 'jaco/kv/**', 'jaco/server/**', 'jaco/sim/**',
        'jaco/etcd/**', 'jaco/jobs/**', 'jaco/agent/**', 'jaco/front/**',
        'jaco/net/sansio/grpc/**', _STATE, _SERVICE, _FORMAT]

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
# Comments and literals, which are not code.
_NOT_CODE = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9A-Fa-f])'(?:\\.|[^'\\\n])+'", re.DOTALL)


@functools.lru_cache(maxsize=None)
def _compiled(pattern):
  parts = re.split(r'(\*\*|\*)', pattern)
  wild = {'**': '.*', '*': '[^/]*'}
  return re.compile(''.join(wild.get(p, re.escape(p)) for p in parts))


def _match(path, pattern):
  return _compiled(pattern).fullmatch(path) is not None


def _matches(path, patterns):
  return any(_match(path, pattern) for pattern in patterns)


def _first(table, path):
  """The entry of the first row whose pattern matches, or None."""
  for pattern, entry in table:
    if _match(path, pattern):
      return entry
  return None


def _folder(path):
  """jaco/env of jaco/env/clock.h; layers are folders of that depth."""
  return '/'.join(path.split('/')[:2])


def is_test(path):
  """Whether a file is compiled into tests and measurements only."""
  stem = os.path.splitext(os.path.basename(path))[0]
  return ('/testing/' in path or '/testdata/' in path or
          stem.endswith(('_test', '_benchmark', '_fuzzer')))


def may_include(path, included):
  """Whether `path` may include `included`, both from the root."""
  if _matches(included, _first(WITHIN, path) or []):
    return False
  if _folder(included) == _folder(path):
    return True
  return _matches(included, _first(LAYERS, path) or [])


def _check_include(path, included, quoted):
  """Says what is wrong with one include line, or None."""
  if included.startswith('jaco/'):
    if not may_include(path, included):
      return 'must not include "%s"' % included
    if included.endswith('.pb.h') and not is_test(path) and not _matches(
        included, _first(LIBRARIES, path) or []):
      return 'must not include generated protocol buffers: "%s"' % included
    return None
  if _matches(path, PURE) and not is_test(path) and _matches(
      included, FORBIDDEN_HEADERS):
    return 'must not include <%s>: jaco/env is the only outside' % included
  is_library = quoted or '/' in included or included in _SECRETS
  if is_library and not included.startswith('sys/') and not is_test(
      path) and not _matches(included, _first(LIBRARIES, path) or []):
    return 'must not use the library of <%s>' % included
  return None


def _blank(match):
  """Takes the text away, leaves the lines."""
  return re.sub(r'[^\n]', ' ', match.group(0))


def check_file(path, text):
  """Yields (line, what is wrong) for one source file."""
  if _first(LAYERS, path) is None:
    yield 1, 'is in no layer that tools/layers.py knows'
    return
  lines = text.splitlines()
  for number, line in enumerate(lines, 1):
    match = _INCLUDE.match(line)
    if match:
      wrong = _check_include(path, match.group(1) or match.group(2),
                             match.group(2) is not None)
      if wrong:
        yield number, wrong
  if not _matches(path, PURE) or is_test(path):
    return
  for number, line in enumerate(_NOT_CODE.sub(_blank, text).splitlines(), 1):
    for match in _WORDS.finditer(line):
      yield number, 'must not use %s' % match.group(0)


def check_files(paths, root='.'):
  """Returns the breaches in these files as lines of text."""
  breaches = []
  for path in sorted(paths):
    with open(os.path.join(root, path), encoding='utf-8') as source:
      for line, wrong in check_file(path, source.read()):
        breaches.append('%s:%d: %s' % (path, line, wrong))
  return breaches


def _path_of(label):
  """jaco/raft/raft.h of //jaco/raft:raft.h."""
  return label[2:].replace(':', '/', 1)


def check_graph(root):
  """Returns the breaches among the edges of a query's XML tree."""
  headers = {}
  edges = []
  for rule in root.iter('rule'):
    name = rule.get('name')
    for attribute in rule.iter('list'):
      labels = [label.get('value') for label in attribute.iter('label')]
      if attribute.get('name') == 'hdrs':
        headers[name] = labels
      if attribute.get('name') in ('deps', 'implementation_deps'):
        edges += [(name, label) for label in labels]
  breaches = set()
  for source, target in edges:
    if not (source.startswith('//jaco/') and target.startswith('//jaco/')):
      continue
    # A target without headers (a proto's C++ code, say) counts by its name.
    for header in headers.get(target) or [target]:
      if not may_include(_path_of(source), _path_of(header)):
        breaches.add('%s: must not depend on %s' % (source, target))
  return sorted(breaches)


def main(arguments):
  if arguments[:1] == ['--graph']:
    tree = xml.etree.ElementTree.parse(arguments[1])
    breaches = check_graph(tree.getroot())
  else:
    breaches = check_files(arguments)
  for breach in breaches:
    print(breach)
  return 1 if breaches else 0


if __name__ == '__main__':
  sys.exit(main(sys.argv[1:]))
