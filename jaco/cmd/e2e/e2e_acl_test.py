#!/usr/bin/env python3
"""Tests permissions per job, ACL roles, sessions and cross-site requests.

    e2e_acl_test.py JACOD JACO
"""

import base64
import contextlib
import http.client
import json
import subprocess
from typing import Dict, List

from harness.jobs import JobsTest, job, served, task
from harness.main import main
from harness.network import free_port
from harness.server import UnixConnection
from harness.wait import wait

SHARED = """namespace "default" {
  variables {
    path "shared/*" { capabilities = ["read"] }
  }
}"""
TEMPLATE = """template {
  destination = "local/a"
  data = <<EOT
{{ range nomadVarList }}{{ .Path }} {{ end -}}
{{ with nomadVar "shared/db" }}{{ .password }}{{ end }}
EOT
}"""


def status_of(connection: http.client.HTTPConnection, request: str,
              headers: Dict[str, str], body: str = '') -> int:
  method, target = request.split()
  with contextlib.closing(connection):
    connection.request(method, target, body, headers)
    return connection.getresponse().status


class AclTest(JobsTest):

  def cli(self, words: str, given: str = '', code: int = 0) -> str:
    return self.jaco(*words.split(), given=given, code=code)

  def may(self, token: str, query: str = '') -> List[str]:
    answer = self.node.ask(token, 'GET', '/v1/acl/permissions?' + query)
    return list(answer.body['Capabilities']) if answer.status == 200 else []

  def test_lists_and_streams_show_only_permitted_jobs(self) -> None:
    self.begin()
    self.cli('acl policy apply p --job web* --allow read,read-logs')
    self.cli('acl policy apply nodes -', 'node { policy = "read" }')
    token = self.node.token('ann', '--policy=p,nodes')
    events = self.enterContext(self.node.send(token, 'GET', '/v1/event/stream'))
    for name in ('payroll', 'web-a'):
      self.run_job(job(name, served(name, '') + task(
          'while echo line; do sleep 0.1; done')), '--detach')
    wait('both run', lambda: self.passing('payroll') and self.passing('web-a'))
    alloc = self.running('web-a')[0]
    for path in ('jobs', 'allocations', 'evaluations', 'deployments',
                 'services', 'catalog/services', 'health/state/any',
                 'jobs/health', 'node/pool/default/jobs',
                 f'node/{alloc["NodeID"]}/allocations'):
      for query in ('', '?namespace=*'):
        shown = str(self.node.ask(token, 'GET', f'/v1/{path}{query}').body)
        self.assertIn('web-a', shown, path)
        self.assertNotIn('payroll', shown, path)
    found = self.node.ask(token, 'PUT', '/v1/search', {'Context': 'jobs'})
    self.assertEqual(found.body['Matches']['jobs'], ['web-a'])

    target = f'/v1/client/fs/logs/{alloc["ID"]}?task=t&type=stdout&plain=true'
    self.assertEqual(self.node.ask(token, 'GET', target).status, 200)
    seen = b''
    while b'ServiceRegistration' not in seen:
      seen += events.readline()
    with self.node.send(token, 'GET', target + '&follow=true') as log:
      self.assertEqual(log.readline(), b'line\n')
      self.cli('acl policy apply p --job later --allow read,read-logs')
      wait('the log ends', lambda: not log.read1())
    for name in ('web-b', 'later'):
      self.run_job(job(name, 'count = 0' + task(':')), '--detach')
    while b'"later"' not in seen:
      seen += events.readline()
    self.assertNotRegex(seen, b'payroll|web-b')
    read, = self.get('/v1/audit?type=task_read')['events']
    self.assertEqual((read['identity'], read['payload']), ('ann', {
        'read': 'logs', 'namespace': 'default', 'job': 'web-a', 'task': 't',
        'allocation': alloc['ID']}))

  def test_a_filter_sees_only_what_the_token_may_read(self) -> None:
    self.node, = self.cluster(1)
    self.cli('acl policy apply p --allow list-jobs')
    token = self.node.token('ann', '--policy=p')
    self.run_job(job('web', task('echo private')), '--detach')
    path = '/v1/jobs?filter='
    definition = path + 'TaskGroups+is+not+empty'
    self.assertEqual(len(self.get(definition)), 1)
    self.assertEqual(self.node.ask(token, 'GET', definition).status, 400)
    for expression, count in (('Periodic+is+nil', 1), ('eb+in+Name', 1),
                              ('ParameterizedJob+is+not+nil', 0)):
      self.assertEqual(
          len(self.node.ask(token, 'GET', path + expression).body), count)

  def test_a_plan_hides_the_jobs_that_it_would_preempt(self) -> None:
    self.begin()
    self.node.call('PUT', '/v1/operator/scheduler/configuration', json.dumps(
        {'PreemptionConfig': {'ServiceSchedulerEnabled': True}}))
    node, = self.get('/v1/nodes?resources=true')
    memory = node['NodeResources']['Memory']['MemoryMB'] * 3 // 5
    self.run_job(job('payroll', task('sleep 600', memory=memory)), '--detach')
    wait('the task', lambda: self.running('payroll'))
    web = self.get('/v1/job/payroll') | {'ID': 'web', 'Name': 'web',
                                         'Priority': 90}
    token = self.node.token('ann', '--policy=p', '--allow-missing')
    for scope, is_shown in ('', True), ('--job web', False):
      self.cli(f'acl policy apply p {scope} --allow plan-job,alloc-node-exec')
      plan = self.node.ask(token, 'PUT', '/v1/job/web/plan', {'Job': web})
      self.assertEqual((plan.status, 'payroll' in str(plan.body)),
                       (200, is_shown), plan.body)

  def test_a_policy_that_is_attached_to_a_job(self) -> None:
    self.begin()
    self.cli('var put shared/db password=secret')
    self.cli('var put private password=other')
    self.cli('acl policy apply db - --attach other', SHARED)
    self.run_job(job('web', task('cat local/a; exec sleep 600', TEMPLATE)),
                 '--detach')
    wait('the refusal',
         lambda: 'permission denied' in str(self.get('/v1/allocations')))
    self.cli('acl policy apply db - --attach web', SHARED)
    self.assertIn('default/web', self.cli('acl policy list'))
    wait('the secret', lambda: self.log_of('web') == ['shared/db secret'])

  def test_roles_and_mistyped_names(self) -> None:
    self.node, = self.cluster(1)
    self.cli('acl policy apply debug --job web --allow run-action')
    self.cli('acl policy apply shop --namespace shop --allow read-usage')
    self.assertIn('job "web"', self.cli('acl policy show debug'))
    self.cli('acl role apply team --policy debug')
    for words, error in (
        ('token issue --name a --policy debgu', 'did you mean "debug"'),
        ('token issue --name a --role acl:taem', 'unknown role'),
        ('token issue --name a --role keys:shop', 'unknown key role'),
        ('acl role apply a --policy debgu', 'unknown policy'),
        ('acl role apply a', '1 to 64 policies'),
        ('acl role delete taem', 'unknown ACL role'),
        ('acl policy delete debgu', 'unknown policy'),
        ('acl policy apply a - --job web', 'either a file'),
        ('acl policy apply a --allow read-log', 'did you mean')):
      self.assertIn(error, self.cli(words, code=1))
    self.cli('token issue --name a --policy later --allow-missing')
    token = self.node.token('ann', '--role=acl:team')
    self.assertRegex(self.cli('token list'), 'acl:team\nbootstrap .* operator')
    self.assertEqual([self.may(token, 'job=' + name) for name in (
        'web', 'web/periodic-1', 'web2', '', 'web&namespace=shop')],
        [['run-action'], ['run-action'], [], [], []])
    self.cli('acl role apply team --policy shop')
    self.assertRegex(self.cli('acl role list'), 'team +shop')
    self.assertEqual(self.may(token, 'namespace=shop'), ['read-usage'])
    self.cli('acl role delete team')
    self.cli('acl role apply team --policy shop')
    self.assertEqual(self.may(token, 'namespace=*'), [])
    self.assertRegex(self.cli('acl whoami'), 'Identity: +local')

  def test_sessions_follow_their_creator(self) -> None:
    self.node, = self.cluster(1)
    token = self.node.token('ann', '--role=jobs,read-only')
    one_time = self.node.one_time_token(token)
    session = self.node.exchange(one_time).body['Token']['SecretID']
    self.node.kill()
    self.node.start()
    self.node.identities()
    self.assertEqual(self.node.exchange(one_time).status, 403)
    self.assertEqual(self.may(session), self.may(token))
    self.assertEqual(
        self.node.ask(session, 'PUT', '/v1/acl/token/onetime').status, 403)
    self.cli('token rotate ann')
    self.assertEqual(self.may(session), [])

    self.node.call('PUT', '/v1/user/bob', json.dumps({'password': 'first'}))
    session = self.node.sign_in(
        'Basic ' + base64.b64encode(b'bob:first').decode())
    self.assertIn('alloc-exec', self.may(session))
    self.node.call('PUT', '/v1/user/bob', json.dumps({'password': 'second'}))
    self.assertEqual(self.may(session), [])

    local = self.node.call('PUT', '/v1/acl/token/onetime')[1]['OneTimeToken']
    session = self.node.exchange(
        local['OneTimeSecretID']).body['Token']['SecretID']
    self.assertIn('alloc-exec', self.may(session))
    self.assertEqual(
        self.node.ask(session, 'POST', '/v1/cluster/init').status, 403)
    self.assertIn('signed_in=local:ui', self.cli('audit'))

  def test_cross_site_requests_to_the_socket(self) -> None:
    self.node, = self.cluster(1)
    write, read = 'POST /v1/acl/token/onetime', 'GET /v1/tokens'
    other = 'http://a.test'
    for request, headers, status in (
        (write, {'Origin': 'http://localhost'}, 200),
        (write, {'Origin': 'http://[::1]:80', 'Host': '[::1]:80'}, 200),
        (write, {'Origin': other, 'X-Forwarded-Host': 'a.test'}, 200),
        (write, {'Host': 'jaco.test'}, 200),
        (write, {'Origin': other}, 403),
        (write, {'Origin': 'null'}, 403),
        (write, {'Origin': 'http://localhost:81'}, 403),
        (write, {'Sec-Fetch-Site': 'same-site'}, 403),
        (write, {'Origin': other, 'Host': 'a.test'}, 403),
        (read, {'Host': 'a.test', 'User-Agent': 'Mozilla/5.0'}, 403),
        (read, {'Host': 'a.test', 'Connection': 'keep-alive'}, 403),
        (read, {'Sec-Fetch-Site': 'cross-site'}, 403),
        ('GET /ui/', {'Sec-Fetch-Site': 'cross-site'}, 200),
        ('GET /v1/client/allocation/x/exec?ws_handshake=true',
         {'Origin': other, 'Connection': 'Upgrade', 'Upgrade': 'websocket'},
         403)):
      self.assertEqual(status_of(UnixConnection(self.node.socket), request,
                                 headers, '{}'), status, (request, headers))

  def test_an_etcd_port_without_credentials(self) -> None:
    address = f'127.0.0.1:{free_port()}'
    self.node, = self.cluster(1, etcd_listen=f'[http://{address}]',
                              etcd_cors_origins='[http://b.test]')
    for headers, status in (({'Accept': '*/*'}, 200),
                            ({'Origin': 'http://b.test'}, 200),
                            ({'Origin': 'http://a.test'}, 403)):
      self.assertEqual(status_of(
          http.client.HTTPConnection(address), 'POST /v3/kv/put', headers,
          '{"key": "YQ=="}'), status)
    subprocess.run(
        ['etcdctl', '--endpoints', address, 'member', 'add', 'b', '--learner',
         f'--peer-urls=http://127.0.0.1:{free_port()}'],
        check=True, capture_output=True, timeout=60)
    self.assertEqual(self.get('/v1/audit')['events'][-1]['identity'], 'etcd')


if __name__ == '__main__':
  main()
