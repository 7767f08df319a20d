#!/usr/bin/env python3
"""Tests `logs`, `exec`, `cp` and `port-forward` with a project and with jobs.

    e2e_sessions_test.py JACOD JACO [TEST...]
"""

import concurrent.futures
import contextlib
import io
import json
import os
import pathlib
import signal
import socket
import subprocess
import tarfile
import tempfile

from harness.cases import JACO
from harness.containers import ContainersTest
from harness.jobs import job, task
from harness.main import main
from harness.wait import expect, wait

TALK = ('echo one; sleep 0.3; echo two >&2; sleep 0.3; echo three; '
        'exec nc -ll -p 7000 -e cat')
ODD_NAME = '-a &\\,b;'


class SessionsTest(ContainersTest):

  def deploy(self, **more):
    self.begin()
    self.enterContext(contextlib.chdir(self.files))
    pathlib.Path('compose.yaml').write_text(json.dumps({
        'name': 'shop', 'services': {'web': {
            'image': f'{self.registry.address}/busybox:1', 'user': '70',
            'command': ['sh', '-c', TALK], 'stop_signal': 'SIGKILL',
            'volumes': ['/data'], 'scale': 2, **more}}}))
    self.jaco('apply')
    wait('the output', lambda: self.jaco('logs').count('three') == 2)

  def raw(self, *arguments, given=b'', token=None):
    way = ['--socket', self.node.socket] if token is None else [
        '--server', f'https://{self.node.api}',
        '--ca-cert', f'{self.node.data}/node/ca.crt']
    return subprocess.run(
        [JACO, *way, *arguments], input=given, capture_output=True, timeout=120,
        env=os.environ | {'JACO_TOKEN': token or ''}, check=False)

  def inside(self, script, *flags):
    return self.jaco('compose', 'exec', *flags, 'web', 'sh', '-ec', script)

  def spawn(self, *arguments):
    process = self.enterContext(subprocess.Popen(
        [JACO, '--socket', self.node.socket, *arguments], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE))
    self.addCleanup(process.kill)
    return process

  def forward(self, *arguments):
    """Returns the process and the address that it listens on."""
    process = self.spawn(*arguments)
    line = process.stdout.readline()
    self.assertRegex(line, r'^Forwarding from 127\.0\.0\.1:')
    return process, ('127.0.0.1', int(line.split()[2].split(':')[1]))

  def connect(self, address):
    """Returns a connection that nc, whose backlog is tiny, has accepted."""
    client = self.enterContext(socket.create_connection(address, 60))
    client.sendall(b'!')
    self.assertEqual(client.recv(1), b'!')
    return client

  def check_echo(self, client, size):
    data = os.urandom(size)
    with (client.makefile('rb') as reader,
          concurrent.futures.ThreadPoolExecutor() as pool):
      received = pool.submit(reader.read)
      client.sendall(data)
      client.shutdown(socket.SHUT_WR)
      self.assertTrue(received.result() == data)

  def check_logs(self):
    logs = 'compose', 'logs', '--index', '2', 'web'
    self.assertEqual(self.jaco(*logs),
                     'web-2  | one\nweb-2  | two\nweb-2  | three\n')
    lines = self.jaco('compose', 'logs', '-t', '--no-log-prefix').splitlines()
    self.assertEqual((len(lines), lines), (6, sorted(lines)))
    middle = self.jaco(*logs, '-t').splitlines()[1].split()[2]
    self.assertEqual(self.jaco(*logs, '--since', middle, '--until', middle),
                     'web-2  | two\n')
    self.assertCountEqual(
        self.jaco('logs', 'web', '--tail', '1').splitlines(),
        [f'[shop-web-{slot}@node-1] three' for slot in (0, 1)])
    self.assertIn('neither', self.jaco(*logs, '--since', 'noon', code=1))
    follower = self.spawn(*logs, '-f', '--tail', '1')
    self.assertEqual(follower.stdout.readline(), 'web-2  | three\n')
    self.node.kill_agent()
    wait('the agent', lambda: self.raw(
        'exec', '--index', '1', 'web', 'sh', '-c',
        'echo four >/proc/1/fd/2').returncode == 0)
    self.assertEqual(follower.stdout.readline(), 'web-2  | four\n')
    self.assertIn(f'{middle} two', self.jaco(*logs, '-t'))

  def check_exec(self):
    self.assertEqual(
        self.inside('echo $(id -u):$(id -g) $PWD $A $NOMAD_ALLOC_INDEX', '-T',
                    '-u', '5:6', '-w', '/data', '-e', 'A=b=c', '--index', '2'),
        '5:6 /data b=c 1\n')
    self.jaco('compose', 'exec', 'web', 'sh', '-c', 'exit 7', code=7)
    self.jaco('compose', 'exec', 'web', 'missing', code=127)
    self.assertIn('"ann"', self.jaco('exec', '-u', 'ann', 'web', code=1))
    self.inside('(sleep 0.5; seq 100000; touch /done) &', '-d', '-u', '0')
    wait('the detached command', lambda: 'done' in self.inside('ls /'))
    user = self.node.token('ann', '--role', 'exec')
    for words in (['exec', '-u', '0', 'web', 'id'], ['cp', 'web:/done', '-']):
      self.assertIn(b'submit the job',
                    self.raw('compose', *words, token=user).stderr)
    self.assertEqual(
        self.raw('compose', 'exec', '-e', 'PIN=sesame', 'web', 'sh',
                 given=b'id -u', token=user).stdout, b'70\n')
    owner = self.node.token('bob', '--role', 'exec', '--role', 'jobs')
    self.assertEqual(self.raw('exec', '-u', '0', 'web', 'sh', given=b'id -u',
                              token=owner).stdout, b'0\n')

  def check_forward(self):
    process, address = self.forward('compose', 'port-forward', 'web', ':7000')
    clients = [self.connect(address) for _ in range(20)]
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
      list(pool.map(self.check_echo, clients, [1 << 20] + [1000] * 19))
    process.send_signal(signal.SIGINT)
    self.assertEqual(process.wait(60), 0)
    # The node's own ports are not in the task's network namespace.
    process, address = self.forward('port-forward', 'shop/web',
                                    f':{self.node.port}')
    with (socket.create_connection(address, 60) as client,
          self.assertRaises(ConnectionResetError)):
      client.recv(1)
    self.assertIn('Connection refused', process.stderr.readline())
    self.inside('exec sleep 600', '-d')
    self.jaco('delete', 'shop', '--wait')
    self.assertEqual(process.wait(60), 1)

  def test_logs_exec_and_port_forward(self):
    self.deploy()
    self.check_logs()
    self.check_exec()
    self.check_forward()
    audit = self.jaco('audit', '--type', 'task_exec')
    for detail in 'user=5:6', 'env=PIN', 'ports=7000':
      self.assertIn(detail, audit)
    self.assertNotIn('sesame', audit)

  def test_copy_with_a_user_namespace(self):
    self.deploy(userns_mode='auto')
    tree = pathlib.Path('tree')
    (tree / 'sub').mkdir(parents=True)
    (tree / 'sub/big').write_bytes(os.urandom(1 << 20))
    (tree / 'sub/big').chmod(0o640)
    os.chown(tree / 'sub/big', 12, 34)
    (tree / 'hard').hardlink_to(tree / 'sub/big')
    (tree / 'link').symlink_to('sub/big')
    copy = 'compose', 'cp'
    self.jaco(*copy, 'tree', 'web:/data')
    self.jaco(*copy, '-a', '--index', '2', 'tree', f'web:/data/{ODD_NAME}')
    self.jaco(*copy, 'tree/.', 'web:/data')
    self.jaco(*copy, '-L', 'tree/link', 'web:/data/plain')
    self.assertEqual(
        self.inside("cd /data; stat -c '%u %a %h' tree/sub/big ./-a*/hard plain"
                    '; readlink link', '--index', '2'),
        '0 640 2\n12 640 2\n0 640 1\nsub/big\n')
    self.jaco(*copy, '-a', '--index', '2', f'web:/data/{ODD_NAME}', 'back')
    subprocess.run(['diff', '-r', '--no-dereference', 'tree', 'back'],
                   check=True)
    self.assertEqual(os.stat('back/hard').st_uid, 12)
    for source, target, error in [
        ('tree', 'web:/data/plain', 'cannot replace a file'),
        ('tree/hard', 'web:/data/missing/', 'does not exist'),
        ('web:/proc/meminfo', '.', 'would be empty'),
        ('web:/missing', '.', 'No such file'), ('a', 'b', 'SERVICE:PATH')]:
      self.assertIn(error, self.jaco(*copy, source, target, code=1))
    for name in 'plain', 'link':
      (tree / 'more' / name).mkdir(parents=True)
      self.assertIn(f'{name}: a directory cannot replace', self.jaco(
          *copy, 'tree/more/.', 'web:/data', code=1))
      (tree / 'more' / name).rmdir()
    self.inside('test -f /data/plain -a -L /data/link')
    self.inside('ln -s /data/app.db /app.db', '-u', '0')
    self.jaco(*copy, '--all', 'compose.yaml', 'web:/app.db')
    self.inside('test -s /data/app.db -a -L /app.db')

    # Links and ".." mean what they mean in the container, which has no shell.
    outside = self.enterContext(tempfile.TemporaryDirectory())
    pathlib.Path(outside, 'secret').write_text('node')
    self.inside(f'ln -s {outside} /data/out; ln -s ../../.. /data/up; '
                'rm -r /programs', '-u', '0')
    self.jaco(*copy, 'web:/data/out/secret', '.', code=1)
    self.jaco(*copy, '--index', '1', 'compose.yaml', 'web:/data/up/top')
    with tarfile.open(fileobj=io.BytesIO(
        self.raw(*copy, 'web:/top', '-').stdout)) as archive:
      self.assertEqual(archive.getnames(), ['top'])
    for name in 'out/planted', f'../../../../../..{outside}/planted':
      packed = io.BytesIO()
      with tarfile.open(fileobj=packed, mode='w') as archive:
        archive.addfile(tarfile.TarInfo(name))
      self.assertEqual(self.raw(*copy, '--index', '1', '-', 'web:/data',
                                given=packed.getvalue()).returncode, 1)
    self.jaco(*copy, 'web:/data/.', 'all')
    self.assertEqual(os.readlink('all/out'), outside)
    self.assertEqual(os.listdir(outside), ['secret'])
    self.assertEqual(sorted(os.listdir()),
                     ['all', 'back', 'compose.yaml', 'tree'])

  def test_copy_of_special_files(self):
    self.deploy()

    def copy(members, *options):
      packed = io.BytesIO()
      with tarfile.open(fileobj=packed, mode='w') as archive:
        for name, kind, link in members:
          member = tarfile.TarInfo(name)
          member.type, member.linkname = kind, link
          member.uid, member.mode, member.devmajor = 12, 0o4755, 1
          archive.addfile(member)
      return self.raw('compose', 'cp', *options, '--index', '1', '-',
                      'web:/data', given=packed.getvalue())

    done = copy([('null', tarfile.CHRTYPE, ''), ('a', tarfile.REGTYPE, ''),
                 ('same', tarfile.LNKTYPE, 'null')])
    self.assertEqual((done.returncode, done.stderr),
                     (0, b'Warning: device files were left out\n'))
    copy([('b', tarfile.REGTYPE, '')], '-a')
    self.assertEqual(self.inside("cd /data; stat -c '%n %u %a' *", '--index',
                                 '1'), 'a 0 755\nb 12 4755\n')
    self.assertIn(b" hard: Cannot hard link to 'd/missing'",
                  copy([('hard', tarfile.LNKTYPE, 'd/missing')]).stderr)
    self.assertIn(b' ../up: ', copy([('../up', tarfile.REGTYPE, '')]).stderr)

  def test_an_interrupted_copy_keeps_the_old_files(self):
    self.deploy(read_only=True, volumes=['/data', '/data/inner'])
    copy = 'compose', 'cp', '--index', '1'
    for name in 'data/a', 'data/inner/b':
      pathlib.Path(name).parent.mkdir()
      pathlib.Path(name).write_text('old')
    self.jaco(*copy, 'data', 'web:/')
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode='w') as archive:
      for name, size in ('a', 3), ('inner/b', 1 << 20):
        member = tarfile.TarInfo(name)
        member.size = size
        archive.addfile(member, io.BytesIO(b'n' * size))
    half = packed.getvalue()[:1 << 19]

    def state():
      return self.inside('cd /data; find . | sort; head -c 9 a inner/b',
                         '-u', '0', '--index', '1')

    before = state()
    with subprocess.Popen([JACO, '--socket', self.node.socket, *copy, '-',
                           'web:/data'], stdin=subprocess.PIPE) as client:
      client.stdin.write(half)
      client.stdin.flush()
      wait('a part of the file', lambda: self.inside(
          'find /data -type f -size +100k', '-u', '0', '--index', '1'))
      client.kill()
    expect('the old files', state, before)
    self.assertEqual(self.raw(*copy, '-', 'web:/data', given=half).returncode,
                     1)
    self.assertEqual(state(), before)
    self.raw(*copy, '-', 'web:/data', given=packed.getvalue())
    self.assertEqual(state(), before.replace('old', 'nnn') + 'n' * 6)

  def test_job_on_the_network_of_its_node(self):
    self.begin()
    self.run_job(job('echo', 'network {\nport "echo" {}\n}\n' + task(
        'echo out; sleep 0.1; echo err >&2; '
        'exec busybox nc -ll -p $NOMAD_PORT_echo -e cat')), '--detach')
    wait('the output', lambda: self.raw(
        'logs', 'echo', '--no-log-prefix').stdout == b'out\nerr\n')
    self.assertEqual(self.jaco('job', 'logs', 'echo', '--since', '1h'),
                     '[echo.g[0]@node-1] out\n')
    self.assertEqual(
        self.jaco('exec', '-e', 'A=b', '-w', '/', 'echo', 'sh', '-c',
                  'echo $A $PWD'), 'b /\n')
    self.assertIn('only in a container',
                  self.jaco('exec', '-u', 'root', 'echo', 'id', code=1))
    _, address = self.forward('port-forward', 'echo', ':echo')
    self.check_echo(self.connect(address), 1000)
    self.assertIn("not one of its allocation's ports", self.jaco(
        'port-forward', 'echo', f':{self.node.port}', code=1))


if __name__ == '__main__':
  main('mount', 'net')
