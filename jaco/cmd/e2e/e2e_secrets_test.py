#!/usr/bin/env python3
"""Tests variables in templates and namespaces, workload identities, and the
certificates of routes.

    e2e_secrets_test.py JACOD JACO [TEST...]
"""

import base64
import json
import pathlib
import socket
import ssl
import subprocess
import tempfile
from typing import Any, List

from harness.jobs import JobsTest, check, job, task
from harness.main import main
from harness.wait import wait


def printing(template: str) -> str:
  """Returns a task that prints the template's output at each start."""
  return task('cat secrets/out; echo; exec sleep 600',
              'template {\ndestination = "secrets/out"\nsplay = "0s"\n'
              f'data = {json.dumps(template)}\n}}')


def decoded(jwt: str, part: int) -> Any:
  return json.loads(base64.urlsafe_b64decode(jwt.split('.')[part] + '=='))


class SecretsTest(JobsTest):

  def setUp(self) -> None:
    self.begin()

  def wait_for_status(self, name: str, text: str) -> None:
    wait(text, lambda: text in self.node.jaco('job', 'status', name).stdout)

  def key_ids(self) -> List[str]:
    keys = self.node.ask(None, 'GET', '/.well-known/jwks.json').body['keys']
    return [key['kid'] for key in keys]

  def test_an_operator_stores_a_certificate(self) -> None:
    chain, key = self.node.root + '/chain.pem', self.node.root + '/key.pem'

    def put(domain: str, bits: int, code: int = 0) -> str:
      subprocess.run(
          ['openssl', 'req', '-x509', '-newkey', f'rsa:{bits}', '-nodes',
           '-subj', '/CN=*.shop.test', '-out', chain, '-keyout', key],
          check=True, capture_output=True)
      return self.jaco('ingress', 'cert', 'put', domain, chain, key, code=code)

    self.assertIn('not a domain', put('a b', 1024, code=1))
    self.assertIn('not valid for shop.test', put('shop.test', 1024, code=1))
    self.assertIn('weak', put('*.shop.test', 1024, code=1))
    put('*.Shop.test', 2048)
    self.assertRegex(self.jaco('ingress', 'status'),
                     r'\*.shop.test +valid +operator +2')
    self.assertIn('stored for *.shop.test',
                  self.jaco('ingress', 'cert', 'renew', 'a.shop.test', code=1))
    stored = b''.join(
        path.read_bytes() for path in pathlib.Path(self.node.root).rglob('*')
        if path.is_file() and str(path) not in (chain, key))
    self.assertTrue(pathlib.Path(chain).read_bytes() in stored)
    self.assertFalse(b'RSA PRIVATE KEY' in stored)
    limited = self.node.token('ci', '--role', 'jobs')
    target = '/v1/ingress/certificate/*.shop.test'
    self.assertEqual(self.node.ask(limited, 'DELETE', target).status, 403)
    self.jaco('ingress', 'cert', 'delete', '*.shop.test')
    self.assertNotIn('shop.test', self.jaco('ingress', 'status'))

  def test_a_task_reads_only_its_own_variables(self) -> None:
    reader = printing('{{ (nomadVar "nomad/jobs/db/g").pw }}')
    for name in 'db', 'other', 'db/g':
      self.run_job(job(name, reader), '--detach')
    self.wait_for_status('db', 'Missing: variable nomad/jobs/db/g')
    self.jaco('var', 'put', 'nomad/jobs/db/g', 'pw=one')
    wait('the start', lambda: self.log_of('db') == ['one'])
    self.jaco('var', 'put', 'nomad/jobs/db/g', 'pw=two')
    wait('the restart', lambda: self.log_of('db') == ['one', 'two'])
    for name in 'other', 'db/g':
      self.wait_for_status(name, 'nomad/jobs/db/g: permission denied')

  def test_a_child_reads_its_parents_variable_and_computed_keys(self) -> None:
    self.jaco('var', 'put', 'nomad/jobs/report', 'key=a')
    self.jaco('kv', 'put', 'app/a', 'found')
    self.run_job(job('report', printing(
        '{{ range nomadVarList }}{{ key (print "app/" (nomadVar .Path).key) }}'
        '{{ end }} {{ range nodes }}{{ .Node }}{{ end }}'),
        'type = "batch"\nparameterized {}'))
    child = self.node.ask(self.operator, 'PUT', '/v1/job/report/dispatch',
                          {}).body['DispatchedJobID']
    wait('the output', lambda: self.log_of(child) == ['found node-1'])

  def test_a_check_sees_the_variables_of_templates(self) -> None:
    self.jaco('var', 'put', 'nomad/jobs/db', 'pw=one')
    script = check('script', 'command = "sh"\n'
                   'args = ["-c", "echo $0 >>local/seen", "${PW}"]')
    self.run_job(job('db', task(
        'touch local/seen; exec tail -n +1 -f local/seen',
        f'env {{ PW = "default" }}\nservice {{\n{script}\n}}\n'
        'template {\ndestination = "secrets/env"\nenv = true\n'
        'data = "PW={{ (nomadVar `nomad/jobs/db`).pw }}"\n}')), '--detach')
    wait('a check', lambda: self.log_of('db'))
    before = len(self.log_of('db'))
    self.node.kill_agent()
    wait('checks by the next agent',
         lambda: len(self.log_of('db')) > before + 10)
    self.assertEqual(set(self.log_of('db')), {'one'})

  def test_namespaces_have_separate_variables(self) -> None:
    path, team = 'nomad/jobs/db', '--namespace=team'
    self.assertIn('does not exist',
                  self.node.jaco('var', 'put', team, path, 'pw=x').stderr)
    self.jaco('namespace', 'apply', 'team')
    self.jaco('var', 'put', team, path, 'pw=inside')
    self.assertEqual(self.get('/v1/vars'), [])
    self.jaco('var', 'put', path, 'pw=outside')
    self.assertEqual(self.jaco('var', 'get', team, path, '--item=pw'), 'inside')
    self.assertEqual(self.node.ask(self.operator, 'GET',
                                   f'/v1/var/team%1F{path}').status, 400)
    page, spaces = '', []
    while page is not None:
      answer = self.node.ask(
          self.operator, 'GET',
          f'/v1/vars?namespace=*&prefix=nomad&per_page=1&next_token={page}')
      spaces += [one['Namespace'] for one in answer.body]
      page = answer.headers['X-Nomad-NextToken']
    self.assertEqual(spaces, ['default', 'team'])
    self.run_job(job('db', printing(f'{{{{ (nomadVar "{path}").pw }}}}'),
                     'namespace = "team"'), '--detach')
    wait('the output', lambda: 'inside' in self.node.jaco(
        'job', 'logs', team, 'db').stdout)

  def test_an_identity_is_renewed_and_follows_rotations(self) -> None:
    discovery, issuer = '/.well-known/openid-configuration', 'https://j.example'
    self.assertEqual(self.node.ask(None, 'GET', discovery).status, 404)
    self.jaco('var', 'issuer', issuer)
    self.assertEqual(self.node.ask(None, 'GET', discovery).body['jwks_uri'],
                     issuer + '/.well-known/jwks.json')
    self.run_job(job('web', task(
        'echo $NOMAD_TOKEN_s3 $(cat secrets/nomad_s3.jwt); exec sleep 600',
        'identity {\nname = "s3"\naud = ["store"]\nttl = "4s"\nenv = true\n'
        'file = true\nchange_mode = "restart"\n}')), '--detach')
    wait('a renewal', lambda: len(set(self.log_of('web'))) > 1)
    token, in_file = self.log_of('web')[0].split()
    self.assertEqual(token, in_file)
    claims = decoded(token, 1)
    self.assertEqual(claims, claims | {
        'aud': 'store', 'iss': issuer, 'sub': 'global:default:web:g:t:s3',
        'nomad_job_id': 'web', 'nomad_task': 't', 'exp': claims['iat'] + 4})
    for is_published in True, False:
      self.jaco('var', 'rotate-key')
      self.assertEqual(decoded(token, 0)['kid'] in self.key_ids(), is_published)
    wait('the new key', lambda: decoded(self.log_of('web')[-1], 0)['kid'] ==
         self.key_ids()[-1])


class VaultTlsTest(JobsTest):

  def test_the_agent_logs_in_over_tls_1_2(self) -> None:
    directory = self.enterContext(tempfile.TemporaryDirectory())
    certificate, key = directory + '/crt', directory + '/key'
    subprocess.run(
        ['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj',
         '/CN=vault', '-addext', 'subjectAltName=IP:127.0.0.1',
         '-out', certificate, '-keyout', key], check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.load_cert_chain(certificate, key)
    vault = self.enterContext(tls.wrap_socket(
        socket.create_server(('127.0.0.1', 0)), server_side=True))
    vault.settimeout(60)
    self.begin(vault_address=f'https://127.0.0.1:{vault.getsockname()[1]}',
               vault_ca_file=certificate)
    self.run_job(job('web', task('true', 'vault {}')), '--detach')
    with vault.accept()[0] as connection:
      self.assertIn(b'/v1/auth/jwt-nomad/login', connection.recv(4096))


if __name__ == '__main__':
  main()
