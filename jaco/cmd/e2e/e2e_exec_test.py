#!/usr/bin/python3
"""Tests commands and actions in tasks, by `jaco` and over a WebSocket.

    [NOMAD=PROGRAM] e2e_exec_test.py JACOD JACO [TEST...]

With $NOMAD, Nomad's CLI must pass the tests of streams and terminals too.
"""

import base64
import json
import os
import pathlib
import select
import subprocess
import termios
import time
import urllib.parse
from typing import Any

import websocket  # type: ignore

from harness.cases import JACO, Server
from harness.cluster import agreed_leader
from harness.containers import ContainersTest
from harness.jobs import job, task
from harness.main import main
from harness.wait import wait

NOMAD = os.environ.get('NOMAD')
ACTION = '''action "greet" {
  command = "sh"
  args    = ["-c", "echo hello from $NOMAD_TASK_NAME; exit 4"]
}'''
# Prints what a command must have in common with its task.
FACTS = ('id; pwd; echo $NOMAD_ALLOC_ID; cat /proc/self/cgroup; '
         'grep -E "^(Cap|Seccomp:|NoNewPrivs)" /proc/self/status; '
         'for n in pid net ipc; do readlink /proc/self/ns/$n; done; echo end')
IDLE = FACTS + '; exec sleep 600'
SLEEP = f'sleep {10_000 + os.getpid()}'


def sleepers() -> int:
  """Returns the number of processes that run SLEEP."""
  return int(subprocess.run(['pgrep', '-cfx', SLEEP], capture_output=True,
                            check=False).stdout)


class Session:
  """A session that authenticates as a browser does."""

  def __init__(self, server: Server, token: str, path: str, **query: str):
    self.socket = websocket.create_connection(
        f'ws://127.0.0.1:{server.port}{path}?ws_handshake=true&' +
        urllib.parse.urlencode(query), timeout=60,
        http_no_proxy=['127.0.0.1'])
    self.output = b''
    self.send(version=1, auth_token=token)

  def send(self, **message: Any) -> None:
    self.socket.send(json.dumps(message))

  def read(self, until: bytes | None = None) -> Any:
    """Returns the exit code or error, or None once `until` was printed."""
    deadline = time.monotonic() + 60
    while until is None or until not in self.output:
      assert time.monotonic() < deadline, self.output
      message = json.loads(self.socket.recv())
      self.output += base64.b64decode(message.get('stdout', {}).get('data', ''))
      if 'error' in message or 'exited' in message:
        return message.get('error') or message['result']['exit_code']
    return None

  def echo(self, line: bytes) -> Any:
    self.send(stdin={'data': base64.b64encode(line).decode()})
    return self.read(line)


class ExecTest(ContainersTest):

  def start(self, name: str, tasks: str, more: str = '') -> str:
    """Runs a job, and returns its allocation's ID once all tasks run."""
    self.run_job(job(name, tasks, more), '--detach')
    wait('the tasks', lambda: any(
        {state['State'] for state in one['TaskStates'].values()} == {'running'}
        for one in self.running(name)))
    return str(self.running(name)[0]['ID'])

  def session(self, allocation: str, script: str, token: str = '',
              name: str = 't') -> Session:
    session = Session(self.node, token or self.operator,
                      f'/v1/client/allocation/{allocation}/exec', task=name,
                      command=json.dumps(['sh', '-c', script]))
    self.addCleanup(session.socket.shutdown)
    return session

  def remote(self, program: str, *arguments: str) -> list[str]:
    """Returns a command line that reaches `self.node` over TLS."""
    authority = f'{self.node.data}/node/ca.crt'
    return ['env', f'JACO_SERVER=https://{self.node.api}',
            f'NOMAD_ADDR=https://{self.node.api}',
            f'JACO_TOKEN={self.operator}', f'NOMAD_TOKEN={self.operator}',
            f'JACO_CA_CERT={authority}', f'NOMAD_CACERT={authority}',
            program, *arguments]

  def spawn(self, command: list[str], **streams: Any) -> Any:
    process = self.enterContext(subprocess.Popen(command, **streams))
    self.addCleanup(process.kill)
    return process

  def check_pipes(self, client: list[str]) -> None:
    data = os.urandom(2 << 20)
    done = subprocess.run(
        client + ['sh', '-c', 'cat /dev/stdin; echo bad >/dev/stderr; exit 7'],
        input=data, capture_output=True, timeout=120, check=False)
    self.assertEqual((done.returncode, done.stderr), (7, b'bad\n'))
    self.assertTrue(done.stdout == data)

  def check_terminal(self, client: list[str], leave: str, code: int) -> None:
    master, slave = os.openpty()
    self.addCleanup(os.close, master)
    self.addCleanup(os.close, slave)
    termios.tcsetwinsize(master, (31, 101))
    mode = termios.tcgetattr(slave)
    process = self.spawn(
        ['setsid', '--ctty', *client, 'sh', '-c', 'stty size; PS1=: exec sh'],
        stdin=slave, stdout=slave, stderr=slave)

    def expect(keys: str, text: str) -> None:
      os.write(master, keys.encode())
      seen = b''
      while text.encode() not in seen:
        self.assertTrue(select.select([master], [], [], 60)[0], seen)
        seen += os.read(master, 4096)

    expect('', '31 101\r\n')
    termios.tcsetwinsize(master, (40, 120))
    expect('until stty size | grep ^40; do sleep 0.1; done\r', '40 120')
    expect(f'echo $TERM $(tty); {SLEEP}\r', 'xterm /dev/pts/')
    wait('the command', lambda: sleepers() == 1)
    expect('\x03', ':')
    wait('the interrupt', lambda: sleepers() == 0)
    expect(leave, '')
    self.assertEqual(process.wait(60), code)
    self.assertEqual(termios.tcgetattr(slave), mode)

  def test_every_driver(self) -> None:
    self.begin()
    isolated = task(IDLE, memory=32).replace('raw_exec', 'exec')
    allocation = self.start('web', (
        task(IDLE) + isolated.replace('"t"', '"isolated"') +
        self.container('box', IDLE, more=ACTION)).replace(
            'cpu    = 10\n', 'cpu    = 100\n'))
    for name in 't', 'isolated', 'box':
      with self.subTest(name):
        words = 'alloc', 'exec', '--task', name, allocation[:8]
        logs = 'alloc', 'logs', allocation, name
        wait('the facts', lambda: self.jaco(*logs).endswith('end\n'))
        self.assertEqual(self.jaco(*words, 'sh', '-c', FACTS), self.jaco(*logs))
        self.assertIn('"missing"', self.jaco(*words, 'missing', code=1))
        # Each reader of a terminal sees the end of the input, and no output is
        # lost after the terminal was closed.
        self.assertEqual(self.jaco(
            *words[:2], '-t', *words[2:], 'sh', '-c', 'cat; cat; '
            'exec <&- >&- 2>&-; sleep 0.2; seq 2000 >/dev/tty').split(),
            [str(number + 1) for number in range(2000)])
        for program in filter(None, [JACO, NOMAD]):
          self.check_pipes(self.remote(program, *words))
          self.check_terminal(self.remote(program, *words), 'exit 9\r', 9)
        session = self.session(allocation, f'(setsid {SLEEP} &); {SLEEP}',
                               name=name)
        wait('both processes', lambda: sleepers() == 2)
        session.socket.shutdown()
        wait('the kill', lambda: sleepers() == 0)
    self.check_terminal(self.remote(JACO, *words), '\r~.', 129)
    self.assertIn('--task', self.jaco('alloc', 'exec', allocation, code=1))
    self.assertRegex(self.jaco('job', 'action', 'web'), 'greet +g +box +sh -c')
    self.assertEqual(self.jaco('job', 'action', 'web', 'greet', code=4),
                     'hello from box\n')
    if NOMAD:
      process = self.spawn(
          self.remote(NOMAD, 'action', '-job=web', '-group=g', '-task=box',
                      'greet'), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
      self.assertEqual(process.communicate(timeout=60)[0], b'hello from box\n')
      self.assertEqual(process.returncode, 4)

    # A client that reads nothing must not keep a container from stopping.
    self.session(allocation, 'yes', name='box').read(b'y')
    self.jaco('job', 'stop', 'web')
    wait('the stop', lambda: not self.running('web'))
    self.assertIn('is not running', self.jaco(*words, 'true', code=1))

  def test_compose_service(self) -> None:
    self.begin()
    pathlib.Path(self.files, 'compose.yaml').write_text(json.dumps({
        'name': 'shop', 'services': {'db': {
            'image': f'{self.registry.address}/busybox:1',
            'command': ['sh', '-c', 'sleep 600'], 'network_mode': 'none',
            'user': '70', 'mem_limit': '32m', 'environment': ['MOTTO=hi'],
            'stop_signal': 'SIGKILL', 'deploy': {'replicas': 2}}}}))
    self.jaco('apply', '-f', f'{self.files}/compose.yaml')
    wait('the replicas', lambda: len(self.running('shop')) == 2)
    self.assertEqual(
        self.jaco('exec', '--index', '1', 'shop/db', 'sh',
                  given='echo $MOTTO $(id -u) $NOMAD_ALLOC_INDEX'), 'hi 70 1\n')
    self.assertIn('are: db', self.jaco('exec', 'shop/web', code=1))

  def test_permissions_audit_and_limits(self) -> None:
    self.begin()
    web = self.start('web', task(IDLE) +
                     self.container('box', IDLE, more=ACTION))
    admin = self.start('admin', task(IDLE, 'user = "root"') +
                       self.container('box', IDLE, more=ACTION))
    user = self.node.token('ann', '--role', 'exec')
    for token, allocation, name, refusal in [
        ('wrong', web, 'box', '(?i)token|denied'),
        (self.node.token('reader', '--read-only'), web, 'box', 'may not'),
        (user, web, 't', 'alloc-node-exec'),
        (self.node.token('operator'), admin, 'box', 'privileged'),
        (user, web, 'other', 'unknown task')]:
      self.assertRegex(self.session(allocation, 'true', token, name).read(),
                       refusal)

    self.node.ask(self.operator, 'PUT', '/v1/acl/policy/act', {
        'Name': 'act',
        'Rules': 'namespace "default" { capabilities = ["run-action"] }'})
    actor = self.node.token('actor', '--policy', 'act')
    self.assertIn('exec', self.session(web, 'true', actor, 'box').read())
    for allocation, result in [(web, 4),
                               (admin, f'Unknown allocation "{admin}"')]:
      session = Session(self.node, actor, '/v1/job/web/action', task='box',
                        action='greet', allocID=allocation, command='["id"]')
      self.assertEqual(session.read(), result)
      session.socket.shutdown()

    path = f'/v1/client/allocation/{web}/exec?task=box&command=["id"]'
    self.assertEqual(self.node.ask(user, 'GET', path).status, 426)
    with self.assertRaisesRegex(websocket.WebSocketBadStatusException, '403'):
      websocket.create_connection(
          f'ws://127.0.0.1:{self.node.port}{path}&ws_handshake=true',
          origin='https://other.test', http_no_proxy=['127.0.0.1'])

    session = self.session(web, SLEEP, user, 'box')
    wait('the command', lambda: sleepers() == 1)
    self.jaco('token', 'revoke', 'ann')
    self.assertIn('revoked', session.read())
    wait('the kill', lambda: sleepers() == 0)
    audit = 'audit', '--type', 'task_exec'
    wait('the audit', lambda: self.jaco(*audit).count('event=end') == 2)
    self.assertEqual(self.jaco(*audit).count('event=start'), 2)
    self.assertRegex(self.jaco(*audit),
                     f'(?s)actor.*exit_code=4.*ann.*{SLEEP}.*revoked')
    brief = self.node.token('brief', '--expires', '2s')
    self.assertRegex(self.session(web, 'cat', brief).read(), 'expired|denied')

    sessions = [self.session(web, 'cat') for _ in range(16)]
    for session in sessions:
      self.assertIsNone(session.echo(b'open'))
    self.assertIn('16 per identity', self.session(web, 'true').read())
    sessions[0].send(stdin=1)
    self.assertIn('invalid message', sessions[0].read())
    self.assertEqual(self.session(web, 'kill -9 $$').read(), 137)
    self.jaco('alloc', 'restart', web, 't')
    self.assertIn(sessions[1].read(),
                  [137, 'the command was killed, because its task stopped'])

  def test_failures_of_servers_and_agents(self) -> None:
    servers = self.begin(3)
    leader = agreed_leader(servers)
    self.node, worker = [one for one in servers if one is not leader]
    allocation = self.start('web', task(IDLE), (
        'constraint {\nattribute = "${node.unique.name}"\n'
        f'value = "{worker.name}"\n}}'))
    session = self.session(allocation, f'{SLEEP} & cat')
    self.assertIsNone(session.echo(b'before'))
    counter = self.spawn(
        self.remote(JACO, 'alloc', 'exec', '-n', '--job', 'web', 'seq',
                    '3000000'), stdout=subprocess.PIPE, bufsize=0)
    first = counter.stdout.read(1)
    leader.kill()
    self.assertIsNone(session.echo(b' after'))
    self.assertEqual(session.output, b'before after')
    self.assertTrue(first + counter.communicate(timeout=120)[0] ==
                    subprocess.check_output(['seq', '3000000']))

    worker.kill_agent()
    wait('the kill', lambda: sleepers() == 0)
    self.assertIn('agent restarted', session.read())
    session = self.session(allocation, 'cat')
    self.assertIsNone(session.echo(b'again'))
    self.assertEqual(self.node.stop(), 0)
    self.assertEqual(session.read(), 'the server is stopping')


if __name__ == '__main__':
  main('mount', 'net')
