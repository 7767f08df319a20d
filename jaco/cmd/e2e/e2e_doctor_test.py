#!/usr/bin/env python3
"""Tests `jaco doctor` and `jaco api` with running and stopped servers.

    e2e_doctor_test.py JACOD JACO
"""

import json
import os
import pathlib
import signal
import socket
import subprocess

from harness.cases import JACO, ClusterTest, job
from harness.cluster import agreed_leader
from harness.main import main
from harness.wait import wait


def doctor(node):
  """Returns the exit code and the problems that are not machine-specific."""
  done = subprocess.run([JACO, 'doctor', '--config', node.config, '-o', 'json'],
                        capture_output=True, text=True, timeout=60)
  local = ('clock_free', 'slow_disk', 'disk', 'volatile_disk', 'not_checked')
  return done.returncode, {
      problem['code']: problem['what'] + ' ' + problem['next']
      for problem in json.loads(done.stdout)['problems']
      if problem['code'] not in local}


class DoctorTest(ClusterTest):

  def test_a_cluster_that_loses_its_members(self):
    nodes = self.cluster(3)
    leader = agreed_leader(nodes)
    one, other = (node for node in nodes if node is not leader)
    wait('health', lambda: doctor(one) == (0, {}))
    leader.ask(self.operator, 'PUT', '/v1/jobs', job('web', ':'))
    other.kill()
    wait('it is missed', lambda: set(doctor(one)[1]) == {
        'member_down', 'no_reserve', 'unreachable', 'job_blocked'})
    code, problems = doctor(one)
    self.assertEqual(code, 1)
    self.assertIn('jaco node remove ' + other.name, problems['member_down'])
    self.assertIn('jaco job status web', problems['job_blocked'])
    self.assertEqual(list(doctor(other)[1]), ['not_running'])
    leader.kill()
    wait('no leader', lambda: 'no_leader' in doctor(one)[1])

  def test_a_server_that_will_not_start(self):
    node, = self.cluster(1)
    node.process.send_signal(signal.SIGSTOP)
    self.assertEqual(list(doctor(node)[1]), ['no_answer'])
    node.kill()
    segment = max(pathlib.Path(node.data, 'raft').rglob('*'),
                  key=lambda path: path.stat().st_size)
    with segment.open('r+b') as file:
      file.seek(100)
      file.write(b'damage')
    os.chmod(node.data, 0o755)
    with socket.create_server(('127.0.0.1', node.port)):
      problems = doctor(node)[1]
    self.assertEqual(set(problems),
                     {'not_running', 'address', 'damage', 'permissions'})
    self.assertIn(segment.name, problems['damage'])
    pathlib.Path(node.data, 'raft/peers.json').write_text('[{')
    pathlib.Path(node.data, 'identity').unlink()
    problems = doctor(node)[1]
    self.assertIn('is missing identity', problems['damage'])
    self.assertIn('peers_file', problems)
    node.configure(seal_key_file='/no/such/file')
    self.assertIn('/no/such/file', doctor(node)[1]['settings'])
    node.configure(data_dri='/')
    self.assertIn('data_dri', doctor(node)[1]['settings'])

  def test_a_task_that_fails_again_and_again(self):
    node = self.server('node-1')
    node.has_agent = True
    self.form([node])
    node.ask(self.operator, 'PUT', '/v1/jobs', job('bad', 'exit 1'))
    wait('it is named', lambda: 'job_failing' in doctor(node)[1], seconds=25)

  def test_the_checklist_has_only_notes(self):
    node, = self.cluster(1)
    done = subprocess.run(
        [JACO, 'doctor', '--config', node.config, '-o', 'json'],
        capture_output=True, text=True, timeout=60, check=True)
    notes = json.loads(done.stdout)['checklist']
    self.assertEqual(
        [(note['severity'], note['code']) for note in notes],
        [('note', code) for code in (
            'token_without_expiry', 'no_backups', 'no_seal_key', 'no_alerts')])

  def test_settings_that_have_changed_since_the_start(self):
    node, = self.cluster(1)
    node.configure(datacenter='east')
    code, problems = doctor(node)
    self.assertEqual(code, 0)
    self.assertRegex(problems['settings_changed'], 'the server .*: datacenter ')
    node.kill()
    node.start()
    self.assertNotIn('settings_changed', doctor(node)[1])

  def test_api(self):
    node, = self.cluster(1)
    file = pathlib.Path(node.root, 'body.json')
    file.write_text('{"Items": {"a": "ü"}}', encoding='utf-16')
    made = node.command('api', 'put', 'v1/var/a', '--data', f'@{file}')
    self.assertEqual(json.loads(made)['Items'], {'a': 'ü'})
    conflict = node.jaco('api', 'PUT', '/v1/var/a?cas=0', '-d', f'@{file}')
    self.assertEqual((conflict.returncode, conflict.stdout), (1, made))
    missing = node.jaco('api', 'GET', '/v1/job/a b\r\n')
    self.assertEqual((missing.returncode, missing.stdout), (1, ''))
    self.assertIn('not_found: job not found', missing.stderr)


if __name__ == '__main__':
  main()
