#!/usr/bin/python3
"""Tests jaco-sim --system. Usage: system_command_test.py JACO_SIM"""

import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.append(os.path.join(sys.path[0], '../../../../tools'))
from harness.main import main  # noqa: E402

SIM = os.path.abspath(sys.argv.pop(1))
EXAMPLES = os.path.abspath('examples/systems')
TESTING = os.path.abspath('jaco/cmd/sim/system/testing')
PYTHON = ['/usr/bin/python3', '-S']
IDLE = ['sleep', 'infinity']
PASS = """echo '{"type":"always","name":"runs","condition":true}'"""
WAIT = PASS + '; until [ -e /run/jaco-sim/healed ]; do sleep 1; done; sleep 2'
CALM = 'seed: 1 system: true options { servers: 1 fault_time_us: 3000000 }\n'
# Prints what it reads from the processor, and then does what its argument says.
PROBE = r"""
#include <immintrin.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>
void crash_here(void) { *(volatile int*)0 = 1; }
volatile int flag;
void* set_flag(void* unused) { usleep(5000); flag = 1; return 0; }
int main(int argc, char** argv) {
  pthread_t thread;
  unsigned long long number = 0;
  while (!_rdrand64_step(&number)) {}
  printf("random %llu %llu\n", number, __rdtsc());
  fflush(stdout);
  if (argv[1][0] == 's') for (;;) {}
  if (argv[1][0] == 'w') {
    pthread_create(&thread, 0, set_flag, 0);
    for (int turn = 0; !flag;) turn ^= 1;
    dprintf(1, "the flag is set\n");
  }
  if (argv[1][0] == 'a') {
    static int left = 200000000;
    while (__sync_sub_and_fetch(&left, 1)) {}
    dprintf(1, "the count is done\n");
  }
  if (argv[1][0] == 'c') crash_here();
  if (argv[1][0] == 'u') syscall(SYS_swapoff, "");
  pause();
}
"""


def shell(script):
  return ['sh', '-c', script]


def has_user_namespaces():
  return subprocess.call(
      ['unshare', '--map-root-user', '--net', '--pid', '--fork', '--mount-proc',
       'true'], stderr=subprocess.DEVNULL) == 0


@unittest.skipUnless(has_user_namespaces(), 'user namespaces are not permitted')
class SystemCommandTest(unittest.TestCase):

  def setUp(self):
    os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
    os.mkdir('host')
    pathlib.Path('calm').write_text(CALM)

  def describe(self, server, client=shell(WAIT), keys=None, **section):
    volumes = ['./host:/host', EXAMPLES + '/jaco_client.py:/jaco_client.py']
    volumes += [f'{TESTING}/{name}:/{name}' for name in os.listdir(TESTING)]
    services = {
        name: {'command': [word.replace('$', '$$') for word in command],
               'volumes': volumes}
        for name, command in (('server', server), ('client', client))}
    services['server'].update(keys or {})
    pathlib.Path('system.yaml').write_text(json.dumps(
        {'services': services, 'x-sim': {'clients': ['client'], **section}}))

  def sim(self, code, words, system='system.yaml'):
    run = subprocess.run(
        [SIM, *shlex.split(words), '--system', system], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    self.assertEqual(run.returncode, code, run.stdout[-3000:])
    return run.stdout

  def fails(self, pattern, code=3, flags='--scenario calm'):
    self.assertRegex(self.sim(code, 'run ' + flags), '(?s)' + pattern)

  def log(self, seed):
    return self.sim(0, f'run --seed {seed} --trace --kind log')

  def build_probe(self):
    subprocess.run(
        ['gcc', '-static', '-mrdrnd', '-o', 'host/probe', '-xc', '-'],
        input=PROBE, text=True, check=True)

  def test_a_node_behaves_like_linux(self):
    os.mkfifo('host/fifo')
    self.enterContext(
        socket.create_server('host/socket', family=socket.AF_UNIX))
    cases = PYTHON + ['/linux_cases.py']
    self.describe(cases + ['server'], cases + ['client'], faults=[],
                  start_time='48h', recovery_time='48h')
    self.sim(0, 'hunt --seeds 1..3 --repeat-every 1 --set loss_ppm=0')

  def test_the_disk_keeps_only_what_was_synced(self):
    for kind, option in ('kill', 'false'), ('power', 'true'):
      self.describe(PYTHON + ['/disk_cases.py', kind])
      lost = set()
      for seed in range(1, 7):
        pathlib.Path('crash').write_text(
            CALM.replace('seed: 1', f'seed: {seed}')
            .replace('servers', f'power_loss: {option} servers') +
            'fault { at_us: 2000000 kind: "crash" node: 1 draw: 2 }')
        result = json.loads(
            self.sim(0, 'run --scenario crash -o json').splitlines()[-1])
        lost |= {name for name, runs in result['sometimes'].items() if runs}
      self.assertEqual(lost, {'unsynced is lost', 'unflushed is lost',
                              'second name is lost'})

  def test_the_seed_decides_the_order_of_processes(self):
    self.describe(shell('for i in 1 2 3 4; do echo "is $i" & done; sleep 999'),
                  faults=[])
    orders = [re.findall(r'is \d', self.log(seed)) for seed in (1, 1, 2, 3, 4)]
    self.assertEqual(orders[0], orders[1])
    self.assertGreater(len(set(map(tuple, orders))), 1)

  def test_a_static_program_reads_the_processor(self):
    self.build_probe()
    self.describe(['/host/probe', 'pause'], faults=[])
    first, again, other = (
        re.findall(r'random \d+ \d+', self.log(seed)) for seed in (1, 1, 2))
    self.assertEqual(first, again)
    self.assertNotEqual(first, other)

  def test_a_thread_may_spin_until_another_sets_a_flag(self):
    self.build_probe()
    self.describe(['/host/probe', 'wait'], faults=[])
    self.assertIn('the flag is set', self.log(1))

  def test_a_long_computation_is_no_spin(self):
    self.build_probe()
    self.describe(['/host/probe', 'atomic'], faults=[])
    self.assertRegex(self.log(1), r' 0\.00\d+ .*the count is done')

  def test_a_false_assertion_is_never_overlooked(self):
    false = PASS.replace('true', 'false')
    for script, pattern in ((false + ' >&2', 'client_protocol'),
                            ('printf loading; ' + false, 'client_protocol'),
                            (false.replace('echo', 'printf'), 'assertion')):
      self.describe(shell(script + '; sleep 999'))
      self.fails(f'safety: {pattern} ')

  def test_what_cannot_be_simulated_fails(self):
    self.build_probe()
    self.describe(['/host/probe', 'unsupported'])
    self.fails(r'unsupported_call.*\(server\): probe calls swapoff')
    self.describe(['/host/probe', 'spin'])
    self.fails('program_hung.*probe never yields.*after write',
               flags='--scenario calm --hang-timeout 300ms')
    self.describe(shell('cat /.host/proc/self/stat; sleep 99'))
    self.fails(r'nondeterministic.*first differ at cat\[\d\] write')
    self.assertIn('cannot be ignored',
                  self.sim(1, 'run --seed 1 --ignore nondeterministic'))

  def test_servers_may_exit_only_for_a_reason(self):
    self.build_probe()
    self.describe(['missing'])
    self.fails('server_failed.*cannot run missing')
    for script in ('echo >>starts; [ $(wc -l <starts) = 6 ] && sleep 999',
                   'sleep 1'):
      self.describe(shell(script), keys={'restart': 'always'})
      self.fails('passed', 0)
    self.describe(shell('sleep 7; echo fatal: bad log; exit 1'),
                  keys={'restart': 'always'})
    self.fails('server_failed.*keeps exiting.*bad log')
    for script in 'kill -ABRT $$', 'echo panic: oh; exit 2':
      self.describe(shell(script), keys={'restart': 'always'})
      self.fails('server_failed')
    self.describe(shell('sh -c "kill -ABRT \\$\\$"; sleep 999'))
    self.fails('server_failed.*signal 6')
    self.describe(shell(PASS.replace('true', 'NaN') + '; sleep 999'))
    self.fails(r'client_protocol.*\(server\)')
    pathlib.Path('full').write_text(
        CALM + 'fault { kind: "no-room" node: 1 length_us: 1500000 }')
    write = 'sleep 1; echo >>file && sleep 999 || '
    self.describe(shell(write + 'exit 1'))
    self.fails('passed', 0, '--scenario full')
    self.describe(shell('sleep 1; [ $(stat -fc %a .) = 0 ] && exit 1; sleep 9'))
    self.fails('passed', 0, '--scenario full')
    self.describe(shell(write + '/host/probe crash'))
    self.fails('server_failed.*probe crashed with signal 11',
               flags='--scenario full')

  def test_an_export_does_not_excuse_a_missing_read(self):
    self.describe(IDLE, shell('true'), checker='set')
    self.fails('nothing_checked', flags='--scenario calm --history edn')
    self.describe(IDLE, shell('true'))
    self.sim(0, 'run --scenario calm --history edn')

  def test_verdicts_on_clients(self):
    for script, pattern, code in (
        ('true', 'nothing_checked', 3),
        (PASS + '; echo oh no; exit 2', 'client_failed.*code 2.*oh no', 3),
        (PASS.replace('true', 'false'), 'assertion.*"runs" does not hold', 3),
        ("echo '" '{"type":"invoke","f":"x"}\n{"type":"ok"}' "'",
         'client_protocol.*flush stdout', 3),
        ('echo {', 'client_protocol.*JSON', 3),
        ('sleep 9999', 'liveness.*did not become ready', 4),
        (PASS + '; sleep 9999', 'liveness.*did not finish', 4)):
      self.describe(IDLE, shell(script))
      self.fails(pattern, code)
    self.describe(IDLE, shell(PASS.replace('true', 'false')))
    self.fails('passed', 0, '--seed 1 --ignore assertion')

  def test_a_hunt_fails_if_no_run_reaches_a_goal(self):
    goal = PASS.replace('always', 'sometimes')
    self.describe(IDLE, shell(goal), faults=[])
    self.assertIn('2 of 2 runs reached "runs"',
                  self.sim(0, 'hunt --seeds 1..2'))
    self.describe(IDLE, shell(goal.replace('true', 'false')), faults=[])
    self.assertIn('no run reached "runs"', self.sim(4, 'hunt --seeds 1..2'))

  def test_gdb_reads_the_core_files(self):
    self.build_probe()
    for argument, flags, frame in (('crash', '', 'crash_here'),
                                   ('pause', '--at 30', 'pause')):
      self.describe(['/host/probe', argument])
      output = self.sim(0, f'explain --scenario calm --core cores {flags}')
      command, = re.findall(r'^gdb .*/probe .*', output, re.MULTILINE)
      stack = subprocess.check_output(
          command + ' -batch -ex bt', shell=True, text=True)
      self.assertRegex(stack, f'(?s){frame} .* main ')

  def test_redis_loses_writes_in_a_partition(self):
    shutil.copytree(EXAMPLES, 'example')
    redis = 'example/redis.yaml'
    output = self.sim(3, 'hunt --seeds 1..30', redis)
    self.assertIn('set_missing', output)
    seed = re.search(r'FAILED seed (\d+)', output)[1]
    self.sim(0, f'shrink --seed {seed} --jobs 2 --for 20s --out bug', redis)
    self.assertRegex(self.sim(0, 'explain --scenario bug --history edn', redis),
                     r'(?s)Evidence.*add \d+ -> ok.*without')
    self.assertIn(':type :ok, :process 0, :f :add, :value 1}',
                  pathlib.Path('edn').read_text())
    self.sim(0, 'report --scenario bug --out page', redis)
    self.assertIn('"sentinel1"', pathlib.Path('page').read_text())
    self.assertIn('the system file has 6 servers',
                  self.sim(1, 'run --scenario calm', redis))


if __name__ == '__main__':
  main()
