#!/usr/bin/env python3
"""Tests health checks, and templates that use services and keys.

    e2e_services_test.py JACOD JACO [TEST...]
"""

import pathlib
from typing import Any, List

from harness.jobs import HTTPD, QUICK, JobsTest, check, job, served, task, web
from harness.main import main
from harness.wait import wait

UPDATE = f'update {{\n{QUICK}}}\n'
CONFIG = '''
  template {
    destination = "local/conf"
    splay       = "0s"
    %s
    data = <<-EOF
      {{ key "app/conf" }}:{{ range nomadService "web" }} \
{{ .Address }}:{{ .Port }}{{ end }}
    EOF
  }'''


class ServicesTest(JobsTest):

  def setUp(self) -> None:
    self.begin()

  def local(self, name: str) -> pathlib.Path:
    """Returns the local/ directory of the job's only task."""
    return pathlib.Path(self.node.agent_dir, 'alloc',
                        self.running(name)[0]['ID'], 't', 'local')

  def task_of(self, name: str) -> Any:
    return self.get(f'/v1/job/{name}/allocations')[0]['TaskStates']['t']

  def addresses(self) -> List[str]:
    return sorted(f'{one["Address"]}:{one["Port"]}'
                  for one in self.passing('web'))

  def test_a_tcp_check_waits_for_the_port(self) -> None:
    self.run_job(job('late', UPDATE + served('late', check('tcp')) + task(
        'until [ -e local/go ]; do sleep 0.05; done; ' + HTTPD)), '--detach')
    wait('a failure', lambda: 'check "alive" fails' in self.node.jaco(
        'service', 'info', 'late').stdout)
    self.assertEqual(self.passing('late'), [])
    self.jaco('service', 'info', 'late', '--passing', code=1)
    self.assertIn('check "alive" fails', self.jaco('job', 'status', 'late'))
    (self.local('late') / 'go').touch()
    wait('it passes', lambda: self.passing('late'))
    self.assertIn('passing', self.jaco('service', 'info', 'late', '--passing'))
    self.jaco('job', 'stop', 'late')
    self.assertIn('No services', self.jaco('service', 'list'))

  def test_a_script_check_has_its_say(self) -> None:
    script = check('script', 'task = "t"\ncommand = "/bin/sh"\n'
                   'args = ["-c", "! cat local/ill 2>/dev/null"]')
    self.run_job(job('db', UPDATE + served('db', script) + task(HTTPD)))
    self.assertEqual(len(self.passing('db')), 1)
    (self.local('db') / 'ill').write_text('the disk is slow', 'ascii')
    wait('it fails', lambda: not self.passing('db'))
    self.assertRegex(self.jaco('alloc', 'status', self.running('db')[0]['ID']),
                     'alive +failing .*the disk is slow')
    (self.local('db') / 'ill').unlink()
    wait('it passes', lambda: self.passing('db'))
    self.assertEqual(self.task_of('db')['Restarts'], 0)

  def test_a_failing_check_restarts_its_task(self) -> None:
    http = check('http', 'path = "/version"\n'
                 'check_restart {\nlimit = 2\ngrace = "2s"\n}')
    self.run_job(job('web', UPDATE + 'restart { delay = "100ms" }\n' +
                     served('web', http) + task(HTTPD)))
    (self.local('web') / 'version').unlink()
    wait('a restart', lambda: self.task_of('web')['Restarts'] > 0)
    wait('it passes', lambda: self.passing('web'))
    self.assertIn('alive',
                  self.jaco('alloc', 'status', self.running('web')[0]['ID']))

  def test_templates_follow_keys_and_services(self) -> None:
    self.run_job(web('a', count=1))
    show = 'cat local/conf; '
    idle = 'while :; do sleep 1 & wait $!; done'
    self.run_job(job('restarted', task(show + idle, CONFIG % '')), '--detach')
    self.run_job(job('signalled', task(
        f'trap "{show}" HUP; {show}{idle}',
        CONFIG % 'change_mode = "signal"\nchange_signal = "SIGHUP"')),
        '--detach')
    wait('the key is missed', lambda: 'app/conf' in self.node.jaco(
        'job', 'status', 'restarted').stdout)

    def expect(value: str) -> None:
      for name in ('restarted', 'signalled'):
        wait(f'{value} in {name}', lambda: [
            sorted(line.split()) for line in self.log_of(name)[-1:]
        ] == [self.addresses() + [value + ':']])
    self.jaco('kv', 'put', 'app/conf', 'one')
    expect('one')
    self.jaco('kv', 'put', 'app/conf', 'two')
    expect('two')
    self.jaco('job', 'scale', 'web', '2')
    expect('two')
    self.assertGreaterEqual(self.task_of('restarted')['Restarts'], 2)
    self.assertEqual(self.task_of('signalled')['Restarts'], 0)

  def test_a_variable_has_the_address_of_a_service(self) -> None:
    self.run_job(job('client', task(
        'busybox wget -q -O - "http://$WEB/version"',
        'env { WEB = "${service.web}" }'), 'type = "batch"'), '--detach')
    self.run_job(web('a', count=1))
    wait('its answer', lambda: self.log_of('client') == ['a'])


if __name__ == '__main__':
  main()
