#!/usr/bin/env python3
"""Tests `jaco compose up`, `down`, `ps`, `run`, `stop` and their relatives.

    e2e_compose_commands_test.py JACOD JACO [TEST...]
"""

import contextlib
import functools
import json
import os
import select
import signal
import socket
import subprocess
from typing import Any
from unittest import mock

from harness.cases import JACO
from harness.containers import ContainersTest
from harness.images import Image
from harness.main import main
from harness.probe import require_programs
from harness.wait import expect, wait

# Each start of `db` appends a letter to a file of its container and its volume.
COMPOSE = '''
name: shop
x-service: &service
  image: $REGISTRY/busybox:1
  entrypoint: [sh, -ec]
  stop_signal: SIGKILL
  deploy: {update_config: {monitor: 100ms}}
services:
  db:
    <<: *service
    command: ["printf x >>/own; printf x >>/data/starts; echo up; sleep 600"]
    volumes: [data:/data]
    secrets: [key]
  tool:
    <<: *service
    command: ["cat /run/secrets/key >>/data/ticks; echo ran; exit $${CODE:-0}"]
    environment: [CODE]
    profiles: [tools]
    depends_on: [db]
    volumes: [data:/data]
    secrets: [key]
secrets: {key: {file: key}}
volumes: {data: {}}
'''
WITH_TEST = COMPOSE.replace('secrets: {key:', """  test:
    <<: *service
    command: ["wc -c </data/ticks"]
    profiles: [tools]
    volumes: [data:/data]
    depends_on: {tool: {condition: service_completed_successfully}}
secrets: {key:""")


class ComposeCommandsTest(ContainersTest):

  def setUp(self) -> None:
    require_programs('wg', 'dnsmasq')
    super().setUp()
    self.registry.image = Image({})
    self.begin()
    (self.files / 'compose.yaml').write_text(COMPOSE)
    (self.files / 'key').write_text('k')
    (self.files / '.env').write_text(f'REGISTRY={self.registry.address}')
    self.addCleanup(os.chdir, os.getcwd())
    os.chdir(self.files)

  def compose(self, words: str, *more: str, **keys: Any) -> str:
    return self.jaco('compose', *words.split(), *more, **keys)

  def spawn(self, *words: str) -> 'subprocess.Popen[str]':
    client = self.enterContext(subprocess.Popen(
        [JACO, '--socket', self.node.socket, 'compose', *words], text=True,
        stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    self.addCleanup(client.kill)
    return client

  @functools.cached_property
  def deployer_token(self) -> str:
    return self.node.token('ci', '--role', 'jobs,variables')

  def as_deployer(self, words: str, code: int = 0) -> str:
    done = subprocess.run(
        [JACO, '--server', f'https://{self.node.api}', '--ca-cert',
         f'{self.node.data}/node/ca.crt', 'compose', '-p', 'shop',
         *words.split()], env={**os.environ, 'JACO_TOKEN': self.deployer_token},
        capture_output=True, text=True, timeout=60, check=False)
    self.assertEqual(done.returncode, code, done.stderr)
    return done.stderr

  def states(self) -> list[str]:
    return [f'{one["Service"]} {one["State"]}' for one in map(
        json.loads, self.compose('ps -a --format json').splitlines())]

  def expect_files(self, names: str, text: str) -> None:
    expect(names, lambda: self.spawn(
        'exec', '-T', 'db', 'sh', '-c', f'cat {names}').communicate()[0], text)

  def interrupt_at_first_revision(self, words: str,
                                  stalls: bool = False) -> None:
    """Relays a command's requests, and sends it SIGINT when it submits.

    With `stalls`, drops that request and sends a second SIGINT.
    """
    listener = self.enterContext(socket.socket(socket.AF_UNIX))
    path = str(self.files / f'{words.split()[0]}.sock')
    listener.bind(path)
    listener.listen()
    client = self.enterContext(
        subprocess.Popen([JACO, '--socket', path, 'compose', *words.split()]))
    self.addCleanup(client.kill)
    peers: dict[socket.socket, socket.socket] = {}
    is_interrupted = False
    while client.poll() is None:
      for one in select.select([listener, *peers], [], [], 0.1)[0]:
        if one is listener:
          near = self.enterContext(listener.accept()[0])
          far = self.enterContext(socket.socket(socket.AF_UNIX))
          far.connect(self.node.socket)
          peers |= {near: far, far: near}
          continue
        with contextlib.suppress(ConnectionError):
          data = one.recv(1 << 20)
          if b'"EnforceIndex"' in data and not is_interrupted:
            is_interrupted = True
            client.send_signal(signal.SIGINT)
            if stalls:
              self.assertRaises(subprocess.TimeoutExpired, client.wait, 0.5)
              client.send_signal(signal.SIGINT)
              client.wait(5)
              break
          peers[one].sendall(data)
          if not data:
            peers.pop(one).shutdown(socket.SHUT_WR)
    self.assertEqual(client.returncode, -signal.SIGINT)

  def test_an_interrupted_command_still_runs_a_service_again(self) -> None:
    self.compose('up -d tool')
    for words, ticks in ('start tool', 'kk'), ('up -d tool', 'kkk'):
      expect('the exit', self.states, ['db running', 'tool exited'])
      self.interrupt_at_first_revision(words)
      self.assertNotIn('jaco.stopped', json.dumps(self.get('/v1/job/shop')))
      self.expect_files('/data/ticks', ticks)

  def test_a_second_interruption_does_not_wait_for_the_server(self) -> None:
    self.compose('up -d tool')
    expect('the exit', self.states, ['db running', 'tool exited'])
    self.interrupt_at_first_revision('up -d tool', stalls=True)

  def test_the_edits_of_a_run_survive_a_restart(self) -> None:
    (self.files / 'compose.yaml').write_text(
        COMPOSE.replace('[data:/data]', '[data:/data, ./app:/app]'))
    (self.files / 'app').mkdir()
    page = self.files / 'app/page'
    page.write_text('old')
    self.compose('up --wait')
    page.write_text('edited')
    self.compose('run --rm tool')
    self.compose('restart db')
    self.expect_files('/own /app/page', 'xxedited')
    page.write_text('old')
    self.compose('up --wait')
    self.expect_files('/own /app/page', 'xxxold')
    self.compose('up --wait')
    self.expect_files('/own /app/page', 'xxxold')

  def test_undoing_the_edits_of_a_run_loses_no_write(self) -> None:
    text = COMPOSE.replace('[data:/data]', '[data:/data, ./app:/app]')
    (self.files / 'compose.yaml').write_text(text)
    (self.files / 'app').mkdir()
    page = self.files / 'app/page'
    page.write_text('old')
    self.compose('up --wait')
    page.write_text('edited')
    (self.files / 'app/new').mkdir()
    (self.files / 'app/new/file').write_text('added')
    self.compose('run --rm tool', 'printf made >/app/new/made')
    # This revision never replaces the replica.
    (self.files / 'compose.yaml').write_text(text.replace(
        '{monitor: 100ms}', '{order: start-first}, placement: '
        '{constraints: [node.hostname == missing]}'))
    self.jaco('apply')
    update = self.get('/v1/job/shop/deployment')
    self.jaco('deployment', 'fail', '--detach', update['ID'])
    self.compose('restart db')
    self.expect_files('/app/page /app/new/*', 'oldmade')
    (self.files / 'compose.yaml').write_text(text)
    self.jaco('apply')
    self.expect_files('/app/page /app/new/*', 'editedaddedmade')

  def test_services_keep_their_data(self) -> None:
    attached = self.spawn('up')
    assert attached.stdout is not None
    self.assertIn('up', attached.stdout.readline())
    attached.send_signal(signal.SIGINT)
    self.assertEqual(attached.wait(60), 130)
    self.assertEqual(self.states(), ['db exited'])
    self.compose('start')
    self.expect_files('/own', 'xx')
    expect('both runs', lambda: self.compose('logs db'), 'db-1  | up\n' * 2)
    self.compose('restart db')
    self.expect_files('/own', 'xxx')

    self.compose('up --exit-code-from tool tool')
    self.compose('start tool')
    self.expect_files('/own /data/ticks', 'xxxkk')
    os.environ['CODE'] = '7'
    self.compose('up --exit-code-from tool tool', code=7)
    del os.environ['CODE']
    self.compose('stop db')
    self.assertEqual(self.states(), ['db exited', 'tool exited'])
    self.assertEqual(self.get('/v1/jobs/health')['jobs'][0]['problems'], [])
    self.assertIn('db       stopped', self.jaco('status', 'shop'))
    self.compose('up --wait')
    self.expect_files('/own', 'xxxx')

    self.assertIn('nothing was stopped', self.as_deployer('down -v', code=1))
    self.assertIn('"tool" stays', self.compose('down -v'))
    self.compose('up -d')
    self.expect_files('/data/starts', 'xxxxx')
    self.compose('-p shop down')
    (self.files / 'compose.yaml').write_text(
        COMPOSE.replace('{data: {}}', '{data: {name: shop_data}}'))
    self.assertNotIn('Deleted', self.compose('-p other down -v'))
    self.assertIn('Deleted volume: shop_data', self.compose('down -v'))

  def test_a_failed_migration_keeps_its_dependents_waiting(self) -> None:
    (self.files / 'compose.yaml').write_text(COMPOSE.replace(
        '    profiles: [tools]\n    depends_on: [db]\n', '').replace(
            'exit $${CODE:-0}', 'exit 1').replace('  db:\n', """  db:
    depends_on: {tool: {condition: service_completed_successfully}}
"""))
    self.compose('up -d', code=1)
    self.assertIn('"db" waits for "tool"', self.compose('stop tool', code=1))
    self.compose('up -d tool')
    self.assertEqual(self.compose(
        'run --no-deps tool', 'until [ $(cat /data/ticks) = kk ]; do sleep .1; '
        'done; ls /data').split()[-1], 'ticks')
    self.assertNotIn('db', [
        one['TaskGroup'] for one in self.get('/v1/job/shop/allocations')])

  def test_a_completed_dependency_runs_again(self) -> None:
    (self.files / 'compose.yaml').write_text(WITH_TEST)
    self.assertEqual(self.compose('config --services'), 'db\n')
    self.assertIn('not deployed', self.compose('--ansi never logs'))
    for count in 1, 2:
      self.assertIn(f'| {count}\n',
                    self.compose('up --exit-code-from test test'))
    self.compose('up -d db')
    version = self.get('/v1/job/shop')['Version']
    self.assertIn('3', self.compose('run test').split())
    self.assertEqual(self.get('/v1/job/shop')['Version'], version)
    os.environ['CODE'] = '1'
    self.addCleanup(os.environ.pop, 'CODE')
    self.assertIn('dependency "tool" has failed',
                  self.compose('run test', code=1))
    self.assertEqual(self.compose('ps --format {{.Service}}={{.State}}'),
                     'db=running\n')
    (self.files / 'compose.yaml').write_text(COMPOSE.replace(
        'exit $${CODE:-0}', 'sleep 600'))
    self.compose('up -d --remove-orphans tool')
    self.assertRegex(self.compose('-p shop down'),
                     '(?s)tool-1 has stopped.*db-1 has stopped')

  def test_dependents_stop_first_unless_revisions_are_refused(self) -> None:
    # While it shuts down, the tool waits for a sign of life from the database.
    (self.files / 'compose.yaml').write_text(COMPOSE.replace(
        'sleep 600', 'while sleep .1; do : >/data/alive; done').replace(
            'cat /run/secrets/key >>/data/ticks; echo ran; exit $${CODE:-0}"]',
            "trap 'sleep .5; rm /data/alive; until [ -e /data/alive ]; do "
            "sleep .1; done; printf f >>/data/ticks; exit' TERM; "
            'printf k >>/data/ticks; sleep 600 & wait"]\n'
            '    stop_signal: SIGTERM'))
    self.compose('up -d tool')
    self.expect_files('/data/ticks', 'k')
    self.compose('stop -t 20')
    # The longer timeout and each of the two services take a revision.
    self.assertEqual(self.get('/v1/job/shop')['Version'], 3)
    self.assertEqual(self.states(), ['db exited', 'tool exited'])
    # A rollback must not return to a step of the stop.
    versions = self.get('/v1/job/shop/versions')['Versions']
    self.assertEqual([one['Stable'] for one in versions[:3]], [False] * 3)
    self.assertEqual(versions[0]['TaskGroups'], versions[3]['TaskGroups'])
    self.jaco('job', 'start', 'shop')
    self.expect_files('/own /data/ticks', 'xxkfk')

    # This token can stop the job, but not submit it to the default pool.
    self.jaco('node', 'pool', 'apply', 'edge')
    self.jaco('namespace', 'apply', 'default', '--node-pools', 'edge')
    self.assertIn('not granted', self.as_deployer('down tool', code=1))
    self.assertIn('remaining services at once', self.as_deployer('down -t 0'))
    self.assertEqual(self.get('/v1/jobs'), [])

  def test_an_automatic_rollback_does_not_repeat_a_stop(self) -> None:
    text = COMPOSE.replace('exit $${CODE:-0}', 'sleep 600').replace(
        'monitor: 100ms', 'monitor: 100ms, failure_action: rollback')
    (self.files / 'compose.yaml').write_text(text)
    self.compose('up -d --wait tool')
    self.compose('stop tool')
    wait('a stable revision', lambda: self.get('/v1/job/shop')['Stable'])
    (self.files / 'compose.yaml').write_text(
        text.replace('100ms', '2m').replace('echo ran', 'echo changed'))
    self.jaco('apply', '--profile', 'tools')
    update = self.get('/v1/job/shop/deployment')
    self.jaco('deployment', 'fail', '--detach', update['ID'])
    wait('a stable revision', lambda: self.get('/v1/job/shop')['Stable'])
    self.assertNotIn('echo changed', json.dumps(self.get('/v1/job/shop')))
    self.assertEqual(self.states(), ['db running', 'tool running'])

  def test_an_automatic_rollback_does_not_undo_a_down(self) -> None:
    text = COMPOSE.replace('exit $${CODE:-0}', 'sleep 600').replace(
        'monitor: 100ms', 'monitor: 100ms, failure_action: rollback')
    (self.files / 'compose.yaml').write_text(text)
    self.compose('up -d --wait tool')
    wait('a stable revision', lambda: self.get('/v1/job/shop')['Stable'])
    (self.files / 'compose.yaml').write_text(
        text.replace('100ms', '2m').replace('echo up', 'echo changed'))
    self.compose('up -d db')
    self.compose('down -t 30 tool')
    update = self.get('/v1/job/shop/deployment')
    self.jaco('deployment', 'fail', '--detach', update['ID'])
    wait('a stable revision', lambda: self.get('/v1/job/shop')['Stable'])
    stack = self.get('/v1/job/shop')
    self.assertNotIn('echo changed', json.dumps(stack))
    self.assertEqual([one['Name'] for one in stack['TaskGroups']], ['db'])

  def test_a_refused_up_submits_no_revision(self) -> None:
    # Secrets would make the client check the job early for another reason.
    text = COMPOSE.replace('    secrets: [key]\n', '').replace(
        'secrets: {key: {file: key}}\n', '').replace(
            'cat /run/secrets/key', ':')
    (self.files / 'compose.yaml').write_text(text)
    self.compose('up -d tool')
    expect('the exit', self.states, ['db running', 'tool exited'])
    (self.files / 'compose.yaml').write_text(
        text.replace('  db:\n', '  db:\n    ports: ["8080:80"]\n'))
    self.compose('-p other up -d db')
    self.assertIn('belongs to job "other"', self.compose('up -d tool', code=1))
    self.assertEqual(self.get('/v1/job/shop')['Version'], 0)

  def test_a_repeated_migration_waits_for_its_database(self) -> None:
    (self.files / 'compose.yaml').write_text(WITH_TEST.replace(
        'depends_on: [db]', 'depends_on: {db: {condition: service_healthy}}'
    ).replace('  db:\n', '''  db:
    healthcheck: {test: [CMD, sh, -c, ':'], interval: 200ms}
'''))
    self.compose('run test')
    self.compose('stop db')
    self.assertIn('db-1 is healthy\nRunning tool again',
                  self.compose('run test'))

  def test_a_stopped_dependency_has_not_completed(self) -> None:
    (self.files / 'compose.yaml').write_text(WITH_TEST.replace(
        'exit $${CODE:-0}', 'sleep $${CODE:-0}'))
    self.compose('run test')
    self.enterContext(mock.patch.dict(os.environ, CODE='600'))
    run = self.spawn('run', 'test')
    self.expect_files('/data/ticks', 'kk')
    self.jaco('job', 'stop', self.get('/v1/jobs?prefix=shop/run-tool')[0]['ID'])
    self.assertEqual((run.communicate(timeout=60)[0], run.returncode), ('', 1))

  def test_down_retries_no_failed_migration(self) -> None:
    (self.files / 'compose.yaml').write_text(WITH_TEST.replace(
        'exit $${CODE:-0}', 'exit 1'))
    self.compose('--profile tools up -d', code=1)
    self.assertNotIn('tool-1', self.compose('-p shop down'))
    self.assertEqual(self.compose('run --no-deps test').split()[-1], '1')

  def test_runs_and_schedules(self) -> None:
    self.assertIn('in k ${NOMAD_DC} /data', self.compose(
        'run --rm -e A=${NOMAD_DC} -w /data tool',
        'echo $(cat) $(cat /run/secrets/key) $A $PWD; exit 3', given='in',
        code=3))
    self.assertIn('not found',
                  self.compose('run --entrypoint nothing tool', code=127))
    self.assertIn('\n-d --version', '\n' + self.compose(
        'run --entrypoint sh -- tool -c', 'echo $0 $1', '-d', '--version'))
    self.assertIn('--volume is not supported',
                  self.compose('run -v a:/b tool', code=1))
    self.assertEqual([job['ID'] for job in self.get('/v1/jobs')], ['shop'])

    client = self.spawn('run', 'tool', 'cat /data/starts; echo; sleep 600')
    assert client.stdout is not None
    self.assertEqual(client.stdout.readline(), 'x\n')
    self.assertEqual(self.states(), ['db running', 'tool running'])
    client.kill()

    for zone, code in ('Asia/Nowhere', 1), ('Asia/Tokyo', 0):
      self.assertEqual(self.get('/v1/job/shop')['Version'], 0)
      (self.files / 'jaco.yaml').write_text(
          "services: [{name: tool, schedule: '*/2 * * * * * *', "
          f'time_zone: {zone}}}]')
      self.compose('up -d tool', code=code)
    wait('a scheduled run', lambda: 'last: Exited (0)' in self.compose('ps'))
    self.assertIn('tool-1  | ran\n', self.compose('logs tool'))
    (self.files / '.env').write_text(
        f'REGISTRY={self.registry.address}\nCODE=1')
    self.compose('up -d tool')
    wait('the failure', lambda: 'the runs of service tool fail' in self.jaco(
        'status', 'shop'))
    self.jaco('job', 'stop', '--purge', 'shop/schedule-tool')
    self.assertIn('tool is not run at its times', self.jaco('status', 'shop'))
    self.compose('start tool')
    self.assertNotIn('at its times', self.jaco('status', 'shop'))
    self.compose('stop tool')
    expect('only the database', lambda: self.compose('ps --services'), 'db\n')
    # A revert leaves the schedule to the next `up`.
    self.compose('start tool')
    self.jaco('job', 'revert', 'shop', '0', '--detach')
    (self.files / 'jaco.yaml').unlink()
    self.compose('up -d')
    self.assertFalse([job for job in self.get('/v1/jobs') if job['Periodic']])
    self.expect_files('/own /data/ticks | head -c 2', 'xk')
    self.compose('--profile tools down')
    self.assertEqual(self.get('/v1/jobs'), [])
    self.assertEqual(self.get('/v1/vars'), [])

  def test_a_job_acts_as_a_stack_only_with_permission(self) -> None:
    self.compose('run -d --no-deps tool')
    job = self.get('/v1/job/' + self.get('/v1/jobs')[0]['ID'])
    del job['TaskGroups'][0]['Tasks'][0]['Config']['mount']
    for pattern, status in ('shop/*', 403), ('shop*', 200):
      self.jaco('acl', 'policy', 'apply', f'p{status}', '-', given=(
          f'namespace "default" {{ job "{pattern}" {{ policy = "write" }} }}'))
      token = self.node.token(f't{status}', '--policy', f'p{status}')
      self.assertEqual(self.node.ask(
          token, 'PUT', '/v1/jobs', {'Job': job}).status, status)


if __name__ == '__main__':
  main('mount', 'net')
