#!/usr/bin/env python3
"""Tests that the doctor, the CLI, the API and the metrics agree on an outage.

    e2e_health_test.py JACOD JACO
"""

import pathlib

from harness.jobs import (HTTPD, QUICK, JobsTest, check, fetch, job, served,
                          task, web)
from harness.main import main
from harness.network import free_port
from harness.wait import wait


class HealthTest(JobsTest):

  def await_problems(self, name, *codes):
    target = f'/v1/jobs/health?job={name}'
    wait(f'{name} has {codes}', lambda: codes == tuple(
        one['code'] for one in self.get(target)['jobs'][0]['problems']))

  def token_with(self, name, rules):
    self.assertEqual(self.node.ask(
        self.operator, 'PUT', f'/v1/acl/policy/{name}',
        {'Name': name, 'Rules': rules}).status, 200)
    return self.node.token(name, '--policy', name)

  def check_permissions(self):
    outsider = self.token_with('outsider', 'operator { policy = "read" }')
    lister = self.token_with(
        'lister', 'namespace "default" { capabilities = ["list-jobs"] }')
    target = '/v1/jobs/health?namespace=*&replicas'
    self.assertEqual(self.node.ask(outsider, 'GET', target).body, {'jobs': []})
    listed, = self.node.ask(lister, 'GET', target).body['jobs']
    self.assertEqual((listed['health'], listed['problems'], listed['replicas']),
                     ('failing', [], []))
    overview = self.node.ask(outsider, 'GET', '/v1/cluster/overview').body
    self.assertIn('hidden_problems', str(overview))
    self.assertNotIn('web', str(overview))

  def test_every_view_reports_failing_checks(self):
    etcd = {'Address': '127.0.0.1', 'Port': free_port()}
    self.begin(etcd_metrics_listen=f'[http://127.0.0.1:{etcd["Port"]}]')
    self.run_job(web('1'))
    self.assertIn('healthy (2/2)', self.jaco('job', 'status'))
    pages = list(pathlib.Path(self.node.agent_dir).glob('**/local/version'))
    pages[0].unlink()
    self.await_problems('web', 'job_failing')
    self.assertIn('degraded (1/2)', self.jaco('job', 'status'))

    pages[1].unlink()
    self.await_problems('web', 'service_down')
    self.assertRegex(
        self.jaco('doctor', code=1),
        r'BROKEN +job web: no instance of service web is healthy\n'
        r' +web.g\[0\] \(\w+\) on node-1: check "alive" fails: .*404')
    self.assertRegex(self.jaco('service', 'list'), r'web +live +0/2')
    for command in ('job status web', 'alloc status', 'node status node-1'):
      self.assertRegex(self.jaco(*command.split()), 'running +failing')
    self.assertRegex(self.jaco('alloc', 'status', self.running('web')[0]['ID']),
                     r'Health: +failing \(check')
    metrics = self.node.ask(self.operator, 'GET', '/metrics').body
    self.assertRegex(metrics, r'jaco_service_instances_healthy{.*"web"} 0\n')
    self.assertRegex(metrics, r'"service_down".*"/ui/jobs/web@default"} 1\n')
    self.assertNotIn('"web"', fetch(etcd, '/metrics'))
    self.check_permissions()

    for page in pages:
      page.write_text('1')
    self.await_problems('web')

  def test_a_success_ends_the_start_period(self):
    self.begin()
    self.run_job(job('web', f'update {{\n{QUICK}}}\n' + served('web', check(
        'http', 'path = "/version"\nstart_period = "10m"')) + task(HTTPD)))
    self.jaco('job', 'restart', 'web')
    page, = pathlib.Path(self.node.agent_dir).glob('**/local/version')
    page.unlink()
    self.await_problems('web', 'service_down')

  def test_crash_loops_and_failed_runs(self):
    self.begin()
    self.run_job(job('loop', 'update { max_parallel = 0 }\n'
                     'restart {\nattempts = 9999\ndelay = "10ms"\n}' +
                     task('sleep 0.3; exit 3')), '--detach')
    self.run_job(job(
        'cron', 'restart { attempts = 0 }\nreschedule { attempts = 0 }' +
        task('exit 7'), 'type = "batch"\nperiodic { crons = ["@yearly"] }'))
    self.node.call('PUT', '/v1/job/cron/periodic/force')
    self.await_problems('loop', 'crash_loop')
    self.await_problems('cron', 'run_failed')
    self.assertRegex(self.jaco('job', 'status', 'cron'),
                     r'(?s)Exit Code: 7.*Health: +failing')
    self.assertRegex(self.jaco('doctor', code=1),
                     r'keeps crashing.*\n.*exited: Exit Code: 3')
    self.node.ask(self.operator, 'PUT', '/v1/system/gc')
    self.await_problems('cron')


if __name__ == '__main__':
  main()
