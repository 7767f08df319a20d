#!/usr/bin/python3
"""Tests jaco-sim --exec. Usage: exec_command_test.py JACO_SIM"""

import os
import pathlib
import re
import select
import shlex
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(sys.path[0], '../../../../tools'))
from harness.main import main  # noqa: E402

SIM = os.path.abspath(sys.argv.pop(1))
EXAMPLE = os.path.abspath('examples/exec/python')
SCRIPTED = os.path.abspath('jaco/cmd/sim/exec/testing/scripted_node.py')
REGISTER = shlex.join([sys.executable, '-S', EXAMPLE + '/register.py'])
OPERATIONS = 'kv-write kv-cas kv-read log-send log-send log-poll'.split()
SCENARIO = 'seed: 1 exec: true options { servers: 1 }\n' + ''.join(
    f'operation {{ at_us: {1000 * i} what: "{what}" }}\n'
    for i, what in enumerate(OPERATIONS))
STUCK_REPLICA = """
from jaco_node import Node, send, serve
class Stuck(Node):
  def __init__(self, init):
    super().__init__(init)
    entries = [[1, 1]] * (self.id == 'n1')
    send('sim', 'raft_state', role='follower', term=1, commit=len(entries),
         log_from=1, entries=entries)
  def on_read(self, src, body):
    send(src, 'error', in_reply_to=body['msg_id'], code=20)
  def on_write(self, src, body):
    send(src, 'write_ok', in_reply_to=body['msg_id'])
  on_cas = on_read
serve(Stuck, workloads=['kv'])
"""
NUMBERED_MESSAGES = """
from jaco_node import Node, send, serve
class Numbered(Node):
  sent, last = 0, None
  def __init__(self, init):
    super().__init__(init)
    self.on_timer('sim', {})
  def on_timer(self, src, body):
    self.sent += 1
    send('n2' if self.id == 'n1' else 'n1', 'part', n=self.sent)
    send('sim', 'set_timer', name='next', after_us=20000)
  def on_part(self, src, body):
    assert self.last in (None, body['n'] - 1), 'a gap'
    self.last = body['n']
  def on_disconnected(self, src, body):
    self.last = None
  def on_read(self, src, body):
    send(src, body['type'] + '_ok', in_reply_to=body['msg_id'])
  on_write = on_read
serve(Numbered, workloads=['register'], features=['reset', 'streams'])
"""


def scripted(code):
  return shlex.join([sys.executable, '-S', SCRIPTED,
                     'import os, time\n' + code]).replace('\n', ';')


class ExecCommandTest(unittest.TestCase):

  def setUp(self):
    os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
    pathlib.Path('one').write_text(SCENARIO)

  def sim(self, code, words, *more):
    run = subprocess.run([SIM, *shlex.split(words), *more], text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    self.assertEqual(run.returncode, code, run.stdout[-3000:])
    return run.stdout

  def fails(self, code, pattern, exit_code=3, flags=''):
    output = self.sim(exit_code, f'run --scenario one {flags} --exec',
                      scripted(code))
    self.assertRegex(output, '(?s)' + pattern)

  def replay(self, output):
    line, = (x for x in output.splitlines() if x.startswith('  jaco-sim '))
    return self.sim(3, line.removeprefix('  jaco-sim '))

  def test_example_passes(self):
    self.sim(0, 'hunt --seeds 1..12 --seconds 4 --exec', REGISTER)

  def test_example_mistakes_are_found(self):
    # docs/manual/simulator/start.md relies on seed 86.
    for option, seeds, text in (
        ('skip_write_back', '86..86', 'explains 3 responses'),
        ('skip_fsync', '3..200', 'the register file is corrupt')):
      output = self.sim(3, f'hunt --seeds {seeds} --set {option}=1 --exec',
                        REGISTER)
      self.assertIn(text, self.replay(output))

  def test_workloads_and_services(self):
    self.fails('', 'passed', 0)
    self.fails('self.use_services()', 'code 1: all services work')
    self.fails('self.data.pop(1, 0)', 'linearizability')
    self.fails('self.data["a"] = []', 'log_history')
    self.fails('body["offsets"] = {}', 'acknowledged message', 4)
    error = 'send(src, "error", in_reply_to=body["msg_id"], code=%d)'
    self.fails(error % 13, 'liveness', 4)
    # The first compare-and-set takes effect in spite of the error.
    self.fails('body["msg_id"] == 2 and ' + error % 13, 'passed', 0)
    self.fails('body["msg_id"] == 2 and ' + error % 11, 'linearizability')

  def test_analysis_commands(self):
    pathlib.Path('one').write_text(
        SCENARIO + 'custom { key: "needed" value: 1 }'
        'custom { key: "needless" value: 5 }')
    server = '--exec=' + scripted('assert not self.options["needed"], "oh"')
    self.replay(self.sim(0, 'shrink --scenario one --out bug', server))
    self.assertNotIn('needless', pathlib.Path('bug').read_text())
    self.assertIn('needed', self.sim(0, 'bisect --scenario bug', server))
    self.assertIn('stderr: AssertionError: oh',
                  self.sim(0, 'explain --scenario bug', server))
    self.assertIn('server_failed',
                  self.sim(0, 'report --scenario bug --out page', server))
    self.assertIn('with --exec', self.sim(1, 'run --scenario bug'))
    self.assertIn('from 0 to 9',
                  self.sim(1, 'run --seed 1 --set needless=10', server))

  def test_explains_what_a_power_loss_destroyed(self):
    pathlib.Path('one').write_text(
        SCENARIO + 'fault { at_us: 9000 kind: "crash" node: 1 }')
    server = '--exec=' + scripted('disk("append", path="j", data=bytes(9000))')
    self.assertRegex(self.sim(0, 'explain --scenario one', server),
                     'Meanwhile.*\n.*loses power\n.*/data/j .*synced')
    plain, traced = (
        re.findall(r'hash \w+',
                   self.sim(3, 'run --scenario one' + flag, server))
        for flag in ('', ' --trace'))
    self.assertEqual(plain, traced)

  def test_explains_why_a_client_waits(self):
    server = scripted('send(src, "error", in_reply_to=body["msg_id"], code=11,'
                      'text="no leader")')
    self.assertRegex(self.sim(0, 'explain --scenario one --exec', server),
                     'History:\n.*client 1 .*no leader')

  def test_trace_shows_timers_and_disk_errors(self):
    self.fails('self.use_services()', r'timer[ \d]+moved', flags='--trace')
    self.assertRegex(
        self.sim(0, 'run --seed 1 --seconds 1 --set disk-error=100ms/10ms '
                 '--trace --kind log --exec', REGISTER), r'fault: \w+ fails: ')

  def test_shell_syntax(self):
    server = scripted('assert os.environ["A"] == "1"')
    for prefix in 'A=1 ', 'cd "/" && env A=1 ', 'export A=1; ', 'exec env A=1 ':
      self.sim(0, 'run --scenario one --exec', prefix + server)

  def test_request_can_be_forwarded_with_its_envelope(self):
    pathlib.Path('one').write_text(SCENARIO.replace('servers: 1', 'servers: 2'))
    self.fails('import json\n'
               'assert self.id == "n1", f"from {src}, {self.now_us != 7}"\n'
               'print(json.dumps(dict(src=src, dest="n2", now_us=7, wall_us=7,'
               'body={**body, "hops": 1})))',
               'node 2 exited[^\n]*from c1, True[^\n]*hops=1')

  def test_server_that_ignores_hello(self):
    self.assertRegex(
        self.sim(1, 'run --seed 1 --exec-timeout 1s --exec',
                 'echo no handler >&2; sleep 60'),
        'on stderr: no handler.*hello_ok')

  def test_option_without_effect(self):
    self.assertIn('snapshot_entries has no effect', self.sim(
        1, 'run --seed 1 --set snapshot_entries=777 --exec', REGISTER))

  def test_unknown_option_lists_only_those_with_an_effect(self):
    output = self.sim(1, 'run --seed 1 --set x=1 --exec', REGISTER)
    self.assertRegex(output, 'skip_fsync.* loss_ppm .* partition ')
    self.assertNotRegex(output, 'snapshot_entries|ambush')

  def test_server_that_cannot_start(self):
    for server, text in (('./missing', 'not found'), ('', 'must name'),
                         ('one', 'Permission denied'), ('echo hi', 'JSON')):
      self.assertIn(text, self.sim(1, 'run --seed 1 --exec', server))
    self.assertIn('has not read its input', self.sim(
        1, 'run --seed 1 --exec-timeout 100ms --exec "sleep 60"'))

  def test_misbehaving_nodes(self):
    self.fails('sys.stdin.readline()', 'node_hung.*flushes stdout',
               flags='--exec-timeout 2s')
    self.fails('os.kill(os.getpid(), 9)', 'server_failed.*signal 9')
    self.fails('print("hi")', 'node_protocol.*stderr.*hi')
    self.fails('send("n2", "x")', 'node_protocol.*last node is n1')
    self.fails('send("sim", "done")', 'node_protocol.*already ended')
    self.fails('os.write(1, bytes(20 << 20))', 'node_flood.*stdout')
    self.fails('os.write(2, bytes(20 << 20))', 'node_flood.*stderr')
    self.fails('[send("sim", "init_ok") for _ in range(200000)]',
               'node_flood.*100,000 lines')
    self.fails('send("sim", "init_ok", at=time.time())', 'not deterministic')
    self.fails('send("sim", "raft_state", role="leader", term=9 - len(body))',
               'monotonicity')

  def test_a_disk_error_does_not_excuse_a_memory_error(self):
    pathlib.Path('one').write_text(
        SCENARIO + 'fault { kind: "no-room" node: 1 length_us: 1500 }')
    fill = ('import jaco_node\n'
            'jaco_node.send("disk", "append", path="a", data="AA==")\n'
            'sys.stdout.flush()\n"code" in sys.stdin.readline() and ')
    self.fails(fill + 'sys.exit(1)', 'passed', 0)
    self.fails(fill + 'os.kill(os.getpid(), 11)', 'server_failed.*signal 11')

  def test_a_replica_must_catch_up(self):
    pathlib.Path('one').write_text(
        'seed: 1 exec: true ignore: "linearizability" options { servers: 2 }')
    pathlib.Path('stuck.py').write_text(STUCK_REPLICA)
    output = self.sim(4, 'run --scenario one --exec',
                      f'{sys.executable} -S stuck.py')
    self.assertRegex(
        output, r'(?s)node 1: follower term=1 last=1 commit=1 .*settle')

  def test_streams_have_no_silent_gaps(self):
    pathlib.Path('gaps.py').write_text(NUMBERED_MESSAGES)
    hunt = ('hunt --seeds 1..10 --servers 2 --clients 1 --seconds 3 --ignore '
            'linearizability --set partition=1s/200ms --set reset=500ms/1ms')
    server = f'--exec={sys.executable} -S gaps.py'
    self.sim(0, hunt, server)
    self.assertIn('a gap', self.sim(3, hunt + ' --set peer_streams=0', server))

  def test_clients_see_network_faults(self):
    trace = self.sim(0, 'run --seed 1 --seconds 4 --clients 4 --trace '
                     '--kind log --set loss_ppm=200000 --exec', REGISTER)
    self.assertRegex(trace, 'a request of client [24] is lost')
    self.assertRegex(trace, 'a response to client [24] is lost')

  def test_kills_without_power_losses(self):
    self.sim(0, 'hunt --seeds 3..12 --seconds 4 --set skip_fsync=1 '
             '--set power_loss=0 --set disk-error=off --exec', REGISTER)

  def test_killed_simulator_leaves_no_process(self):
    # The node and its child hold the FIFO open for as long as they live.
    os.mkfifo('fifo')
    server = scripted('fd = os.open("fifo", os.O_WRONLY)\n'
                      'os.fork() or os.write(fd, b"x")\ntime.sleep(100)')
    with subprocess.Popen([SIM, 'hunt', '--seeds', '1..', '--exec', server],
                          stdout=subprocess.DEVNULL) as sim:
      with open('fifo', 'rb', buffering=0) as fifo:
        self.assertEqual(fifo.read(1), b'x')
        sim.kill()
        self.assertTrue(select.select([fifo], [], [], 30)[0])
        self.assertEqual(fifo.read(1), b'')


if __name__ == '__main__':
  os.environ.update(PYTHONPATH=EXAMPLE, PYTHONDONTWRITEBYTECODE='1')
  os.environ.pop('PYTHONUNBUFFERED', None)
  main()
