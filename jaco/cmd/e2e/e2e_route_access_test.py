#!/usr/bin/env python3
"""Calls every route with every kind of credential.

ROUTES is the server's route table, which server_routes_test.cc keeps current.
ACCESS says independently who may call each route.

    e2e_route_access_test.py JACOD JACO ROUTES ACCESS
"""

import contextlib
import http.client
import itertools
import pathlib
import re
import sys
from typing import Dict, List, Set, Tuple

from harness.jobs import JobsTest, job, task
from harness.main import main
from harness.wait import wait

Route = Tuple[str, str]

ROLES = ('metrics jobs raw-exec exec node-exec files variables keys:root '
         'read-only operator privileged agent acl:web acl:other '
         'jobs,node-exec,read-only').split()
INVALID = ['none', 'expired', 'revoked', 'one-time', 'signed-out']
# Requests must be valid enough to reach the checks in their handlers.
QUERIES = {
    '/exec': 'task=t&command=%5B%22true%22%5D',
    '/action': 'task=t&action=hello&allocID={alloc}',
    '/fs/logs/': 'task=t&type=stdout&follow=true',
    '/fs/ls/': 'path=t',
    '/fs/': 'path=t/local/file&offset=0&limit=1',
    '/event/stream': 'topic=Job',
}
# These routes must also succeed. 426 asks for a WebSocket.
WORKING = re.compile('/exec$|/action$|/fs/|/event/stream')


def server_routes() -> List[Route]:
  lines = pathlib.Path(sys.argv[3]).read_text('utf-8').splitlines()[1:]
  return [(line.split()[1], re.sub('{.*}', '{}', line.split()[0]))
          for line in lines]


def expectations() -> Dict[Route, Set[str]]:
  """Returns the credentials that may call each route."""
  groups = {'anybody': {*ROLES, *INVALID}, 'tokens': set(ROLES) - {'agent'},
            'operators': {'operator', 'privileged'}}
  groups['writers'] = {one for one in groups['tokens']
                       if 'read-only' not in one}
  table = {}
  allowed: Set[str] = set()
  for line in pathlib.Path(sys.argv[4]).read_text('utf-8').splitlines():
    words = line.split('#')[0].split()
    if words[:1] == ['allow']:
      allowed = {one for word in words[1:] for one in groups.get(word, {word})}
      assert allowed <= groups['anybody'], line
    elif words:
      for method in words[0].split(','):
        assert (method, words[1]) not in table, line
        table[method, words[1]] = allowed
  return table


class RouteAccessTest(JobsTest):

  sources = itertools.count(256)

  def credentials(self) -> Dict[str, str]:
    tokens = {'none': '', 'expired': self.node.token(
        'expired', '--role=privileged', '--expires=5s')}
    for name in ('web', 'other'):
      self.jaco('acl', 'policy', 'apply', name, '--job', name,
                '--allow=write,alloc-node-exec')
      self.jaco('acl', 'role', 'apply', name, '--policy', name)
    for number, role in enumerate(ROLES):
      tokens[role] = self.node.token(f't{number}', '--role', role)
    tokens['revoked'] = self.node.token('revoked', '--role=privileged')
    self.jaco('token', 'revoke', 'revoked')
    tokens['one-time'] = self.node.one_time_token(self.operator)
    tokens['signed-out'] = self.node.sign_in(self.operator)
    self.node.ask(tokens['signed-out'], 'DELETE', '/v1/acl/session')
    return tokens

  def status(self, token: str, method: str, target: str, body: str = '') -> int:
    # Failed authentication is rate-limited by address.
    source = '127.0.%d.%d' % divmod(next(self.sources), 256)
    with contextlib.closing(http.client.HTTPConnection(
        '127.0.0.1', self.node.port, 60, (source, 0))) as connection:
      connection.request(method, target, body,
                         {'X-Nomad-Token': token} if token else {})
      with connection.getresponse() as response:
        if not response.chunked or re.search('snapshot|backup', target):
          response.read()
        return response.status

  def objects(self) -> Dict[str, str]:
    """Returns the IDs of the job's objects, by a part of their paths."""
    alloc = self.running('web')[0]
    return {'/v1/job/{}/tag': 'web/versions/a', '/v1/job/': 'web',
            '/v1/deployment/': self.get('/v1/deployments')[0]['ID'],
            '/v1/evaluation/': alloc['EvalID'],
            '/allocation/': alloc['ID'], '/fs/': alloc['ID']}

  def test_every_route_has_an_expectation(self) -> None:
    self.assertEqual(set(server_routes()), set(expectations()))

  def test_every_route_with_every_credential(self) -> None:
    self.begin()
    tokens = self.credentials()
    self.run_job(job('web', task(
        'echo a >local/file; echo up; exec sleep 600',
        'action "hello" { command = "true" }')), '--detach')
    wait('the task', lambda: self.running('web') and self.log_of('web'))
    wait('the expiry', lambda: self.status(
        tokens['expired'], 'GET', '/v1/version') == 401)
    objects, expected, wrong = self.objects(), expectations(), []
    # Writes have malformed bodies, but those that need none take effect.
    for method, path in sorted(server_routes(), key=lambda route: (
        '/system/' in route[1], route[0] == 'DELETE', route[0] != 'GET')):
      name = next((objects[part] for part in objects if part in path), 'x')
      query = next((QUERIES[part] for part in QUERIES if part in path), '')
      target = path.format(name) + '?' + query.format(alloc=objects['/fs/'])
      body = '' if method == 'GET' else '{'
      if body and path in ('/v1/jobs', '/v1/job/{}', '/v1/job/{}/plan',
                           '/v1/validate/job', '/v1/jobs/images'):
        body = '{"Job": {"ID": "web"}}'
      for role, token in tokens.items():
        status = self.status(token, method, target, body)
        if role not in expected[method, path]:
          correct = status in (401, 403)
        elif WORKING.search(path):
          correct = status in (200, 426)
        else:
          correct = status not in (401, 403)
        if not correct:
          wrong.append(f'{method} {path} as {role}: {status}')
    self.assertFalse(wrong, '\n' + '\n'.join(wrong))


if __name__ == '__main__':
  main()
