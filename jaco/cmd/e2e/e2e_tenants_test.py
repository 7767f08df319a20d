#!/usr/bin/env python3
"""Tests namespaces, pools, volumes, and the limits of each role.

    e2e_tenants_test.py JACOD JACO
"""

import json
import os
import pathlib
import subprocess
import unittest.mock
from typing import Any, Dict

from harness import cases
from harness.cases import ClusterTest
from harness.jobs import QUICK, JobsTest, job, task
from harness.main import main
from harness.network import free_port
from harness.wait import wait


def container(name: str, **config: Any) -> Dict[str, Any]:
  """Returns the request for a docker job, which no agent runs."""
  request = cases.job(name, '')
  request['Job']['TaskGroups'][0]['Tasks'][0].update(
      Driver='docker', Config={'image': 'registry.invalid/app', **config})
  return request


class RoleLimitsTest(ClusterTest):
  """Each test ends with the setting that restores the earlier access."""

  def setUp(self) -> None:
    self.node, = self.cluster(1)
    self.jobs = self.node.token('ci', '--role', 'jobs')
    self.root = self.node.token('root', '--role', 'privileged')

  def restart(self, **settings: Any) -> None:
    self.node.stop()
    self.node.configure(**settings)
    self.node.start()
    self.node.identities()

  def submit(self, token: str, request: Any, refusal: str = '') -> None:
    answer = self.node.ask(token, 'PUT', '/v1/jobs', request)
    self.assertEqual(answer.status, 403 if refusal else 200, answer.body)
    self.assertIn(refusal, str(answer.body))

  def status(self, token: str, method: str, target: str, **body: Any) -> int:
    return self.node.ask(token, method, target, body or None).status

  def test_raw_exec_needs_its_own_role(self) -> None:
    raw = cases.job('a', ':')
    self.submit(self.jobs, raw, 'raw-exec')
    self.submit(self.operator, raw)
    self.submit(self.node.token('raw', '--role', 'jobs,raw-exec'), raw)
    self.submit(self.jobs, container('a'))
    for change in ('revert', 'stable'):
      self.assertEqual(self.status(self.jobs, 'PUT', '/v1/job/a/' + change,
                                   JobVersion=0, Stable=True), 403)
    self.restart(allow_jobs_raw_exec='true')
    self.submit(self.jobs, raw)

  def test_an_open_etcd_port_keeps_limited_tokens_from_running_jobs(
      self) -> None:
    self.restart(etcd_listen=f'[unix://{self.node.root}/etcd.sock]')
    self.submit(self.jobs, container('a'))
    self.assertEqual(os.stat(self.node.root + '/etcd.sock').st_mode & 7, 0)
    url = f'http://127.0.0.1:{free_port()}'
    self.restart(etcd_listen=f'[{url}]')
    self.submit(self.jobs, container('a'), 'etcd')
    self.submit(self.operator, container('a'))

    def etcdctl(words: str) -> None:
      subprocess.run(['etcdctl', '--endpoints', url, *words.split()],
                     check=True, capture_output=True, timeout=60)
    etcdctl('user add root:secret')
    etcdctl('auth enable')
    self.submit(self.jobs, container('a'))
    etcdctl('--user root:secret auth disable')
    self.restart(allow_jobs_open_etcd='true')
    self.submit(self.jobs, container('a'))

  def test_privileged_jobs_need_and_keep_a_privileged_token(self) -> None:
    self.submit(self.jobs, container('a', volumes=['local/a:/a', 'data:/b']))
    for request in (container('a', volumes=['/srv:/srv']),
                    container('a', devices=[{'host_path': '/dev/fuse'}]),
                    container('a', cap_add=['sys_admin']),
                    container('a', pid_mode='host'),
                    container('a', privileged=True)):
      self.submit(self.operator, request, 'privileged')
      self.submit(self.root, request)
      self.submit(self.jobs, container('a'), 'privileged')
    self.assertEqual(
        [self.status(self.jobs, 'PUT', '/v1/jobs/images', **container(name))
         for name in 'ab'], [403, 200])
    self.assertEqual([self.status(token, 'DELETE', '/v1/job/a' + query)
                      for token in (self.jobs, self.operator)
                      for query in ('?purge=true', '')], [403, 403, 403, 200])
    self.restart(allow_privileged_overwrite='true')
    self.submit(self.jobs, container('a'))

  def test_only_privileged_tokens_admit_servers(self) -> None:
    def statuses(token: str) -> Any:
      return [self.status(token, 'POST', '/v1/node/issue-join-token',
                          node_name='node-2'),
              self.status(token, 'PUT', '/v1/user/ann', password='secret')]
    self.assertEqual(statuses(self.operator), [403, 403])
    self.assertEqual(statuses(self.root), [200, 200])
    self.restart(allow_operator_join='true')
    self.assertEqual(statuses(self.operator), [200, 200])

  def test_read_only_does_not_include_secrets(self) -> None:
    self.node.command('var', 'put', 'db', 'password=secret')
    viewer = self.node.token('viewer', '--read-only')
    reader = self.node.token('reader', '--role', 'variables,read-only')
    self.assertEqual(len(self.node.ask(viewer, 'GET', '/v1/vars').body), 1)
    self.assertEqual(self.status(viewer, 'GET', '/v1/var/db'), 403)
    self.assertEqual(self.status(reader, 'GET', '/v1/var/db'), 200)
    self.restart(allow_read_only_secrets='true')
    self.assertEqual(self.status(viewer, 'GET', '/v1/var/db'), 200)


class PolicyTest(ClusterTest):

  def test_a_policy_names_namespaces_and_volumes(self) -> None:
    node, = self.cluster(1)
    for name in ('dev', 'prod'):
      node.command('namespace', 'apply', name)
    node.ask(self.operator, 'PUT', '/v1/acl/policy/dev', {
        'Name': 'dev', 'Rules': 'namespace "dev" { policy = "write" }\n'
                                'host_volume "certs" { policy = "read" }'})
    token = node.token('dev', '--policy', 'dev')
    listed = node.ask(token, 'GET', '/v1/namespaces').body
    self.assertEqual([one['Name'] for one in listed], ['default', 'dev'])
    request = container('a')
    for namespace, source, read_only, status in (
        ('dev', 'certs', True, 200), ('prod', 'certs', True, 403),
        ('dev', 'certs', False, 403), ('dev', 'db', True, 403)):
      request['Job']['Namespace'] = namespace
      request['Job']['TaskGroups'][0]['Volumes'] = {
          'v': {'Type': 'host', 'Source': source, 'ReadOnly': read_only}}
      answer = node.ask(token, 'PUT', '/v1/jobs', request)
      self.assertEqual(answer.status, status, answer.body)


def greeter(more: str = '', group: str = '') -> str:
  return job('web', f'update {{\n{QUICK}}}\n{group}\n' +
             task('echo in $NOMAD_NAMESPACE; exec sleep 600'), more)


class CommandsTest(JobsTest):

  def test_two_namespaces_have_a_job_with_one_name(self) -> None:
    self.begin()
    self.assertIn('"dev"', self.run_job(greeter(), '--namespace=dev', code=1))
    self.jaco('namespace', 'apply', 'dev', '--description', 'Tests')
    self.jaco('namespace', 'apply', 'dev', '--meta', 'a=b')
    self.assertRegex(self.jaco('namespace', 'list'), 'dev +Tests +a=b')
    self.run_job(greeter('namespace = "dev"\nregion = "eu"'))
    self.assertIn('No jobs in this namespace', self.jaco('job', 'status'))
    self.assertIn('in dev', self.jaco('job', 'logs', 'web', '--namespace=*'))
    self.run_job(greeter())
    self.assertIn('several namespaces',
                  self.jaco('job', 'stop', 'web', '--namespace=*', code=1))
    self.assertIn('job="web",namespace="dev"',
                  self.node.ask(self.operator, 'GET', '/metrics').body)
    self.assertRegex(self.jaco('node', 'status'), 'eligible +2 ')
    self.jaco('namespace', 'delete', 'dev', code=1)
    with unittest.mock.patch.dict(os.environ, NOMAD_NAMESPACE='dev'):
      self.assertIn('`jaco job status --namespace dev`',
                    self.jaco('job', 'status', 'other', code=1))
      self.jaco('job', 'stop', 'web', '--purge')
      self.jaco('var', 'put', 'a', 'b=c')
      self.assertIn('variables',
                    self.jaco('namespace', 'delete', 'dev', code=1))
      self.jaco('var', 'purge', 'a')
    wait('the namespace is unused', lambda: self.node.jaco(
        'namespace', 'delete', 'dev').returncode == 0)
    self.assertEqual(len(self.running('web')), 1)

  def test_pools_volumes_and_warnings_about_data(self) -> None:
    self.begin()
    wait('the agent', lambda: self.get('/v1/nodes?prefix='))
    self.jaco('node', 'pool', 'apply', 'edge')
    self.assertIn('No node is in the node pool "edge"', self.jaco(
        'job', 'plan', '-', given=greeter('node_pool = "edge"'), code=1))
    self.jaco('node', 'pool', 'delete', 'edge')
    volume = json.loads(self.jaco(
        'volume', 'create', '-', '-o', 'json',
        given='name = "data"\nparameters = { mode = "0750" }'))
    path = pathlib.Path(volume['HostPath'])
    self.assertEqual(path.stat().st_mode & 0o777, 0o750)
    self.run_job(greeter(
        group='volume "v" {\ntype = "host"\nsource = "data"\nsticky = true\n}'))
    self.assertIn('web.g[0]', self.jaco('volume', 'status', 'data'))
    self.assertIn(str(path), self.jaco('node', 'status', 'node-1'))
    self.assertRegex(self.jaco('node', 'drain', 'node-1', '--dry-run'),
                     'Warning: .*"data"')
    self.assertRegex(self.jaco('job', 'plan', '-', given=greeter(), code=1),
                     'Warning: .*"data"')
    self.jaco('volume', 'delete', 'data', '--force', code=1)
    self.jaco('job', 'stop', 'web')
    claim = self.jaco('volume', 'claim', 'list').splitlines()[1].split()[0]
    self.jaco('volume', 'claim', 'delete', claim)
    self.assertTrue(path.exists())
    self.assertIn('seven days', self.jaco('volume', 'delete', 'data'))
    self.assertTrue(path.exists())
    self.jaco('volume', 'delete', 'data', '--purge')
    wait('the purge', lambda: self.jaco('volume', 'status') == 'No volumes.\n')
    self.assertFalse(path.exists())


if __name__ == '__main__':
  main()
