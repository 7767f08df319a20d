#!/usr/bin/env python3
"""Tests access control: roles, policies and token rotation.

    e2e_access_test.py JACOD JACO ROUTES
"""

import base64
import concurrent.futures
import json
import re
import sys
import urllib.request

from harness.cases import ClusterTest, job
from harness.main import main
from harness.wait import wait

RULES = """
namespace "*" { policy = "write" }
namespace "default" {
  policy = "read"
  variables {
    path "shop/*" { capabilities = ["read", "write"] }
    path "shop/root" { capabilities = ["deny"] }
  }
}
operator { policy = "read" }
"""


def key(text):
  return base64.b64encode(text.encode()).decode()


class AccessTest(ClusterTest):

  def setUp(self):
    self.node, = self.cluster(1)

  def status(self, token, method, target, body=None):
    return self.node.ask(token, method, target, body).status

  def client(self, *policies):
    return self.node.ask(self.operator, 'PUT', '/v1/acl/token', {
        'Name': 'my app', 'Type': 'client', 'Policies': policies}).body

  def policy(self, name, rules):
    return self.node.ask(self.operator, 'PUT', '/v1/acl/policy/' + name,
                         {'Name': name, 'Rules': rules})

  def test_token_without_permissions_gets_only_common_routes(self):
    token = self.node.token('scraper', '--role', 'metrics')
    with open(sys.argv[3], encoding='utf-8') as routes:
      lines = routes.read().splitlines()[1:]
    for line in lines:
      path, method, rest = line.split(maxsplit=2)
      who = rest.split('  ')[0]
      if who in ('anybody', 'per resource'):
        continue
      status = self.status(token, method, re.sub('{.*}', 'x', path))
      self.assertEqual(status == 403, who != 'any token', line)
    self.node.command('var', 'put', 'a', 'b=c')
    self.assertEqual(self.node.ask(token, 'GET', '/v1/vars').body, [])
    for method, target in (('GET', '/v1/var/a'), ('PUT', '/v1/var/a'),
                           ('DELETE', '/v1/var/a'), ('POST', '/v1/etcd/watch'),
                           ('POST', '/v1/etcd/lease/grant'),
                           ('GET', '/v1/event/stream?topic=Audit')):
      self.assertEqual(self.status(token, method, target, {}), 403, target)

  def test_the_role_jobs(self):
    token = self.node.token('ci', '--role', 'jobs,raw-exec')
    self.assertEqual(self.status(token, 'PUT', '/v1/jobs', job('a', ':')), 200)
    self.assertEqual(self.status(token, 'POST', '/v1/token', {}), 403)
    reader = self.node.token('board', '--role', 'jobs,read-only')
    self.assertEqual(self.status(reader, 'GET', '/v1/job/a'), 200)
    self.assertEqual(self.status(reader, 'DELETE', '/v1/job/a'), 403)
    for roles in ('job', 'jobs,operator', 'jobs,privileged', 'keys:',
                  'operator,read-only'):
      refused = self.node.jaco('token', 'issue', '--name=x', '--role', roles)
      self.assertIn('validation_failed', refused.stderr, roles)

  def test_roles_of_the_key_store(self):
    self.node.command('role', 'grant', 'shop', 'readwrite', 'shop/', '--prefix')
    self.node.command('role', 'grant', 'shop', 'read', 'common')
    token = self.node.token('shop', '--role', 'keys:shop')

    def use(verb, name, **more):
      return self.status(token, 'POST', '/v1/etcd/kv/' + verb,
                         {'key': key(name), **more})
    self.assertEqual([use('put', 'shop/a'), use('range', 'common'),
                      use('put', 'common'), use('range', 'other'),
                      use('range', 'shop/', range_end=key('\0'))],
                     [200, 200, 403, 403, 403])
    self.assertEqual(self.status(token, 'POST', '/v1/etcd/kv/txn', {
        'failure': [{'request_put': {'key': key('other')}}]}), 403)
    with self.node.send(token, 'POST', '/v1/etcd/watch',
                        {'create_request': {'key': key('other')}}) as watch:
      self.assertIn(b'permission denied', watch.readline())
    self.node.command('role', 'revoke', 'shop', 'shop/', '--prefix')
    self.assertEqual(use('put', 'shop/a'), 403)
    self.assertRegex(self.node.command('audit'), r'key_access_change .* local')

  def test_policies(self):
    self.assertEqual(self.policy('shop', RULES).status, 200)
    self.assertIn('rules:1:', self.policy('bad', 'node { policy = 1 }').body)
    made = self.client('shop', 'later')
    token, items = made['SecretID'], {'Items': {'a': 'b'}}
    self.node.command('var', 'put', 'shop/root', 'a=b')
    for method, target, status in (
        ('GET', '/v1/jobs', 200), ('PUT', '/v1/jobs', 403),
        ('PUT', '/v1/var/shop/db', 200), ('DELETE', '/v1/var/shop/db', 403),
        ('GET', '/v1/var/shop/root', 403), ('GET', '/v1/cluster/overview', 200),
        ('GET', '/v1/acl/policy/shop', 200), ('GET', '/v1/acl/tokens', 403)):
      self.assertEqual(self.status(token, method, target, items), status,
                       target)
    listed = self.node.ask(token, 'GET', '/v1/vars').body
    self.assertEqual([one['Path'] for one in listed], ['shop/db'])
    own = self.node.ask(token, 'GET', '/v1/acl/token/self').body
    self.assertEqual(own, dict(made, SecretID=''))
    self.policy('scale', 'namespace "default" { policy = "scale" }')
    self.policy('later', 'namespace "default" { policy = "deny" }')
    for policies, status in ((['scale'], 404), (['scale', 'later'], 403)):
      self.assertEqual(self.status(self.client(*policies)['SecretID'], 'GET',
                                   '/v1/job/a/scale'), status)
    self.assertEqual(self.status(token, 'GET', '/v1/jobs'), 403)
    self.assertEqual(self.status(token, 'GET', '/v1/var/shop/db'), 403)

  def test_a_denial_counts_from_a_namespace_that_is_farther(self):
    rule = 'namespace "%s" {\nvariables {\npath "%s" {\n%s\n}\n}\n}'
    self.policy('a', rule % ('*', 'vault/prod/db*', 'capabilities = ["deny"]'))
    self.policy('b', rule % ('default', '*', 'capabilities = ["read"]'))
    token = self.client('a', 'b')['SecretID']
    self.assertEqual([self.status(token, 'GET', '/v1/var/' + path)
                      for path in ('vault/prod/db', 'shop')], [403, 404])

  def test_a_watch_does_not_outlast_its_token(self):
    self.node.command('role', 'grant', 'shop', 'read', 'a')
    token = self.node.token('shop', '--role', 'keys:shop')
    with self.node.send(token, 'POST', '/v1/etcd/watch',
                        {'create_request': {'key': key('a')}}) as watch:
      self.assertIn(b'created', watch.readline())
      self.node.command('token', 'revoke', 'shop')
      self.node.command('kv', 'put', 'a', 'secret')
      self.assertEqual(watch.read().strip(), b'')

  def test_the_headers_of_tokens(self):
    for header in ('X-Nomad-Token', 'X-Consul-Token'):
      with urllib.request.urlopen(urllib.request.Request(
          f'http://127.0.0.1:{self.node.port}/v1/operator/raft/configuration',
          headers={header: self.operator})) as response:
        self.assertIn('Servers', json.load(response))

  def test_token_routes_do_not_escalate_privileges(self):
    self.assertIn('already done',
                  self.node.ask(None, 'PUT', '/v1/acl/bootstrap').body)
    status, first = self.node.call('PUT', '/v1/acl/bootstrap')
    self.assertEqual((status, first['Type']), (200, 'management'))
    self.assertIn('already done',
                  self.node.jaco('api', 'PUT', '/v1/acl/bootstrap').stderr)
    path = '/v1/acl/token/' + first['AccessorID']
    self.assertEqual(self.status(self.operator, 'DELETE', path), 403)
    self.assertEqual(self.status(self.operator, 'POST',
                                 '/v1/token/acl-bootstrap/rotate'), 403)
    made = self.node.ask(self.operator, 'PUT', '/v1/acl/token',
                         {'Type': 'management'}).body['SecretID']
    self.assertEqual(self.status(made, 'GET', '/v1/cluster/backup'), 403)
    self.assertIn('missing policies', self.client())
    client = self.client('a')
    self.assertIn('missing policies', self.node.ask(
        self.operator, 'PUT', '/v1/acl/token/' + client['AccessorID'],
        dict(client, Policies=[])).body)

  def test_rotation(self):
    def rotate(*flags):
      return json.loads(self.node.command('token', 'rotate', 'ci', '-o', 'json',
                                          *flags))['token']

    def opens(*tokens):
      return [self.status(one, 'GET', '/v1/jobs') == 200 for one in tokens]
    first = self.node.token('ci', '--role', 'jobs', '--expires', '30d')
    second = rotate('--grace', '1h')
    self.node.kill()
    self.node.start()
    self.assertEqual(opens(first, second), [True, True])
    third = rotate()
    self.assertEqual(opens(first, second, third), [False, False, True])
    fourth = rotate('--grace', '1s')
    wait('the end of the grace', lambda: opens(third, fourth) == [False, True])
    self.assertRegex(self.node.command('token', 'list'), r'ci .*Z +jobs')
    fifth = rotate('--grace', '1h')
    self.node.command('token', 'revoke', 'ci')
    self.assertEqual(opens(fourth, fifth), [False, False])

  def test_waits_and_streams_do_not_outlast_their_token(self):
    token = self.node.token('app', '--role', 'variables')
    self.node.command('var', 'put', 'a', 'secret=old')
    with concurrent.futures.ThreadPoolExecutor() as pool, self.node.send(
        token, 'GET', '/v1/event/stream') as stream:
      index = self.node.ask(token, 'GET', '/v1/var/a').body['ModifyIndex']
      waiting = pool.submit(self.status, token, 'GET',
                            f'/v1/var/a?index={index}')
      wait('it waits', lambda: 'jaco_variable_waiters 1' in
           self.node.command('api', 'GET', '/metrics'))
      self.node.command('token', 'revoke', 'app')
      self.node.command('var', 'put', 'a', 'secret=new')
      self.assertEqual(waiting.result(), 403)
      self.assertEqual(set(stream.read().split()), {b'{}'})


if __name__ == '__main__':
  main()
