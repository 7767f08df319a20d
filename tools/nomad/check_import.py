#!/usr/bin/env python3
"""Checks `jaco job import` against a real Nomad, with ACLs and with TLS.

    check_import.py NOMAD JACOD JACO [--objects N]

Run it as root in a new network namespace. The checks run in order, and each
builds on the state that the earlier ones left.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import pty
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from typing import Any, Iterator

import dev_servers

_NOMAD = 'http://127.0.0.1:4646'
_TOKEN = '11111111-1111-4111-8111-111111111111'
_SECRET = 'hunter2 "é"\n'
_READ = 'namespace "default" { policy = "read" }'
_TLS_CONFIG = '''
disable_update_check = true
region = "east"
bind_addr = "127.0.0.1"
advertise {
  http = "127.0.0.1"
  rpc = "127.0.0.1"
  serf = "127.0.0.1"
}
server {
  enabled = true
  bootstrap_expect = 1
}
consul {
  auto_advertise = false
  server_auto_join = false
}
tls {
  http = true
  verify_https_client = true
  ca_file = "nomad-agent-ca.pem"
  cert_file = "east-server-nomad.pem"
  key_file = "east-server-nomad-key.pem"
}
'''


def _job(name: str, job: str = '', group: str = '', sleep: int = 600,
         driver: str = 'raw_exec') -> str:
  config = ('jar_path = "a.jar"' if driver == 'java' else
            f'command = "/bin/sleep"\nargs = ["{sleep}"]')
  return (f'job "{name}" {{\n{job}\ngroup "g" {{\n{group}\ntask "t" {{\n'
          f'driver = "{driver}"\nconfig {{\n{config}\n}}\n'
          'resources {\ncpu = 10\nmemory = 16\n}\n}\n}\n}\n')


_JOBS = [
    _job('web', 'update {\nmax_parallel = 0\n}',
         # For a Consul service, Nomad adds a constraint on Consul's version.
         'scaling {\nmin = 1\nmax = 5\n}\nservice {\nname = "web"\n}'),
    _job('api', 'namespace = "team"\nnode_pool = "gpu"',
         'service {\nname = "api"\nprovider = "nomad"\n}'),
    _job('cron', 'type = "batch"\nperiodic {\ncrons = ["* * * * *"]\n}', '', 0),
    _job('done', 'type = "batch"', '', 0),
    _job('db', '', 'volume "v" {\ntype = "host"\nsource = "pg"\n}'),
    _job('off'),
    _job('jar', 'namespace = "team"', driver='java'),
    _job('inside', 'namespace = "locked"'),
]


@dataclasses.dataclass
class Site:
  """The programs, and clients of both clusters."""
  nomad_program: str
  jaco_program: str
  nomad: dev_servers.Api
  jaco: dev_servers.Api

  def environment(self, **more: str) -> dict[str, str]:
    return {'JACO_SERVER': f'http://127.0.0.1:{self.jaco.port}',
            'JACO_TOKEN': self.jaco.token, 'NOMAD_TOKEN': _TOKEN, **more}

  def run_nomad(self, words: str, text: str = '', **env: str) -> None:
    subprocess.run([self.nomad_program, *words.split()], input=text, text=True,
                   env=self.environment(**env), check=True,
                   capture_output=True)

  def run(self, words: str, code: int = 0, stdin: Any = subprocess.DEVNULL,
          **env: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([self.jaco_program, *words.split()], stdin=stdin,
                          env=self.environment(**env), capture_output=True,
                          text=True, check=False)
    said = done.stdout + done.stderr
    assert done.returncode == code, f'{words}: {done.returncode}\n{said}'
    assert 'hunter' not in said and _TOKEN not in said, said
    return done

  def actions(self, words: str, code: int, **env: str) -> dict[str, str]:
    """Imports, and returns the action for each object's name."""
    plan = json.loads(self.run(f'job import -o json {words}', code,
                               **env).stdout)
    return {item['name']: item['action'] for item in plan['items']}

  def stopped(self) -> dict[str, bool]:
    return {job['ID']: job['Stop']
            for job in self.jaco.call('/v1/jobs?namespace=*')
            if not job['ParentID']}


def _names(actions: dict[str, str], action: str) -> set[str]:
  return {name for name, value in actions.items() if value == action}


def _fill_nomad(s: Site) -> None:
  put = s.nomad.text
  put('/v1/namespace', {'Name': 'team', 'Description': 'A', 'Meta': {'a': 'b'}})
  put('/v1/namespace', {'Name': 'locked',
                        'Capabilities': {'DisabledTaskDrivers': ['exec']}})
  put('/v1/node/pools', {'Name': 'gpu', 'NodeIdentityTTL': '1h'})
  for name in 'read', 'anonymous':
    put(f'/v1/acl/policy/{name}', {'Name': name, 'Rules': _READ})
  put('/v1/acl/policy/bound', {
      'Name': 'bound', 'Rules': _READ,
      'JobACL': {'Namespace': 'team', 'JobID': 'api', 'Group': 'g'}})
  put('/v1/acl/role', {'Name': 'readers', 'Policies': [{'Name': 'read'}]})
  put('/v1/var/nomad/jobs/api?namespace=team', {'Items': {'a': _SECRET}})
  put('/v1/var/held?lock-acquire', {'Items': {'a': _SECRET},
                                    'Lock': {'TTL': '1h'}})
  put('/v1/var/lock?lock-acquire', {'Lock': {'TTL': '1h'}})
  for text in _JOBS:
    s.run_nomad('job run -detach -', text)
  s.run_nomad('job stop -detach off')
  s.run_nomad('job scale -detach web 2')
  s.run_nomad('job periodic force -detach cron')
  s.nomad.wait_for('/v1/job/done', lambda job: job['Status'] == 'dead')


@contextlib.contextmanager
def _relay(sent: bytearray) -> Iterator[str]:
  """Relays one connection to Nomad, and records what the client sends."""

  def copy(source: socket.socket, target: socket.socket,
           record: bytearray) -> None:
    with contextlib.suppress(OSError):
      while data := source.recv(65536):
        record += data
        target.sendall(data)

  def serve() -> None:
    with listener.accept()[0] as client, socket.create_connection(
        ('127.0.0.1', 4646)) as server:
      threading.Thread(target=copy, args=(server, client, bytearray()),
                       daemon=True).start()
      copy(client, server, sent)

  with socket.create_server(('127.0.0.1', 0)) as listener:
    threading.Thread(target=serve, daemon=True).start()
    yield f'http://127.0.0.1:{listener.getsockname()[1]}'


def check_refusals(s: Site) -> None:
  own = {'NOMAD_ADDR': f'http://127.0.0.1:{s.jaco.port}',
         'NOMAD_TOKEN': s.jaco.token}
  assert 'cluster itself' in s.run('job import --yes', 1, **own).stderr
  for token in '', _TOKEN.replace('1', '2'):
    assert 'missing or invalid' in s.run('job import', 1,
                                         NOMAD_TOKEN=token).stderr
  assert 'No path to region' in s.run('job import --nomad-region x', 1).stderr
  weak = s.nomad.call('/v1/acl/token', {'Type': 'client', 'Policies': ['read']})
  assert 'not a management token' in s.run(
      'job import --dry-run --only variables', 2,
      NOMAD_TOKEN=weak['SecretID']).stdout


def _answer_prompt(s: Site, answer: bytes) -> int:
  ours, theirs = pty.openpty()
  os.write(ours, answer)
  code = subprocess.run(
      [s.jaco_program, 'job', 'import', '--only', 'pools'], stdin=theirs,
      stdout=theirs, stderr=theirs, env=s.environment(), check=False).returncode
  assert b'Import 1 object? [y/N]' in os.read(ours, 65536)
  os.close(ours)
  os.close(theirs)
  return code


def check_nothing_changes_until_confirmed(s: Site) -> None:
  plan = s.run('job import --dry-run', 2).stdout
  for text in ('"java"', 'Capabilities', 'the volume pg', 'has been scaled',
               'its lock is not copied', 'child job', 'ACL tokens'):
    assert text in plan, text
  assert 'pass --yes' in s.run('job import', 1).stderr
  assert _answer_prompt(s, b'\n') == 1
  assert not s.stopped() and not s.jaco.call('/v1/vars?namespace=*')
  assert len(s.jaco.call('/v1/node/pools')) == 2
  assert _answer_prompt(s, b'y\n') == 0
  assert s.jaco.call('/v1/node/pool/gpu')['NodeIdentityTTL'] == 3600 * 10**9


def check_import(s: Site) -> None:
  planned = s.actions('--dry-run', 2)
  sent = bytearray()
  with _relay(sent) as address:
    assert s.actions(f'--yes {address}', 2) == planned
  requests = sent.decode().split('\r\n\r\n')[:-1]
  assert requests and all(one.startswith('GET ') for one in requests)
  assert s.jaco.token not in sent.decode()
  assert _names(planned, 'refused') == {'locked', 'inside', 'anonymous', 'jar'}
  assert _names(planned, 'skipped') == {'lock'}

  s.run('system gc')
  assert s.stopped() == dict.fromkeys(
      ['web', 'api', 'cron', 'done', 'db', 'off'], True)
  assert not s.jaco.call('/v1/allocations?namespace=*')
  for path, keys in {
      'namespace/team': ['Description', 'Meta'],
      'acl/policy/bound': ['Rules', 'JobACL'],
      'acl/role/name/readers': ['Policies'],
      'var/nomad/jobs/api?namespace=team': ['Items'],
      'var/held': ['Items'],
      'job/api/submission?namespace=team&version=0': ['Source', 'Format'],
  }.items():
    ours, theirs = s.jaco.call(f'/v1/{path}'), s.nomad.call(f'/v1/{path}')
    assert all(ours[key] == theirs[key] for key in keys), (ours, theirs)
  assert 'Lock' not in s.jaco.call('/v1/var/held')
  assert s.jaco.call('/v1/job/web')['TaskGroups'][0]['Count'] == 2
  assert _names(s.actions('', 2), 'unchanged') == (
      _names(planned, 'create') | {'gpu'})


def check_start(s: Site) -> None:
  s.run('job start --detach --namespace team api')
  s.run('job stop --detach --namespace team api')
  assert _names(s.actions('--yes --start', 2), 'start') == {'web', 'cron'}
  assert {job for job, stop in s.stopped().items() if not stop} == {
      'web', 'cron'}
  s.jaco.wait_for('/v1/job/web/allocations', lambda all_: [
      one['ClientStatus'] for one in all_] == ['running'] * 2)
  s.run('job start done')
  assert s.jaco.call('/v1/job/done/submission?version=1')['Source'] == _JOBS[3]
  client = s.jaco.call('/v1/acl/token', {'Type': 'management'})['SecretID']
  s.run_nomad('job start -detach off', NOMAD_TOKEN=client,
              NOMAD_ADDR=f'http://127.0.0.1:{s.jaco.port}')
  assert not s.stopped()['off']


def check_changes_are_kept(s: Site) -> None:
  s.run('job run --detach -', stdin=_file(_JOBS[0].replace('600', '700')))
  s.jaco.text('/v1/var/held', {'Items': {'a': 'hunter3'}})
  s.jaco.text('/v1/acl/policy/read',
              {'Name': 'read', 'Rules': 'node { policy = "read" }'})
  s.nomad.text('/v1/acl/role/' + s.nomad.call('/v1/acl/roles')[0]['ID'], {
      **s.nomad.call('/v1/acl/roles')[0], 'Description': 'new'})
  changed = {'web', 'held', 'read', 'readers'}
  assert _names(s.actions('--yes', 2), 'differs') == changed
  assert s.jaco.call('/v1/var/held')['Items'] == {'a': 'hunter3'}
  before = s.stopped()
  assert _names(s.actions('--yes --overwrite', 2), 'update') == changed
  assert s.stopped() == before
  assert changed < _names(s.actions('', 2), 'unchanged')
  s.run('namespace apply locked')
  assert s.actions('--yes --namespace locked --only namespaces,jobs', 0) == {
      'locked': 'unchanged', 'inside': 'create'}


def _file(text: str) -> int:
  reader, writer = os.pipe()
  os.write(writer, text.encode())
  os.close(writer)
  return reader


def check_interruption(s: Site, count: int) -> None:
  s.nomad.text('/v1/namespace', {'Name': 'many'})
  job = s.nomad.call('/v1/jobs/parse', {'JobHCL': _job(
      'j', 'namespace = "many"\ntype = "batch"\nparameterized {}')})
  for i in range(count // 2):
    s.nomad.text(f'/v1/var/v{i}?namespace=many', {'Items': {'a': _SECRET}})
    s.nomad.text('/v1/jobs', {'Job': {**job, 'ID': f'j{i}'}})
  words = '--yes --namespace many --only namespaces,variables,jobs'
  with subprocess.Popen([s.jaco_program, 'job', 'import', *words.split()],
                        env=s.environment(), stdout=subprocess.DEVNULL) as run:
    while run.poll() is None and not s.jaco.call('/v1/vars?namespace=many'):
      time.sleep(0.01)
    run.terminate()
  assert run.returncode == 128 + signal.SIGTERM, run.returncode
  begun = time.monotonic()
  assert set(s.actions(words, 0).values()) == {'unchanged', 'create'}
  print(f'{count} objects: {time.monotonic() - begun:.1f} s')
  for kind in 'vars', 'jobs':
    assert len(s.jaco.call(f'/v1/{kind}?namespace=many')) == count // 2


def _server_name_sent(s: Site, directory: str) -> list[Any]:
  names: list[Any] = []
  context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
  context.load_cert_chain(f'{directory}/east-server-nomad.pem',
                          f'{directory}/east-server-nomad-key.pem')
  context.sni_callback = lambda _, name, __: names.append(name)

  def serve() -> None:
    with contextlib.suppress(OSError):
      context.wrap_socket(listener.accept()[0], server_side=True).close()

  with socket.create_server(('127.0.0.1', 0)) as listener:
    threading.Thread(target=serve, daemon=True).start()
    s.run(f'job import https://localhost:{listener.getsockname()[1]}', 1)
  return names


def check_tls_without_acls(s: Site, directory: str) -> None:
  for words in ('ca create', 'cert create -server -region east',
                'cert create -cli -region east'):
    subprocess.run([s.nomad_program, 'tls', *words.split()], cwd=directory,
                   check=True, stdout=subprocess.DEVNULL)
  pathlib.Path(directory, 'agent.hcl').write_text(_TLS_CONFIG)
  env = {'NOMAD_ADDR': _NOMAD.replace('http', 'https'),
         'NOMAD_CACERT': f'{directory}/nomad-agent-ca.pem',
         'NOMAD_CLIENT_CERT': f'{directory}/east-cli-nomad.pem',
         'NOMAD_CLIENT_KEY': f'{directory}/east-cli-nomad-key.pem',
         'NOMAD_TLS_SERVER_NAME': 'server.east.nomad', 'NOMAD_TOKEN': ''}
  with subprocess.Popen(
      [s.nomad_program, 'agent', '-config=agent.hcl',
       f'-data-dir={directory}/data'],
      cwd=directory, stdout=subprocess.DEVNULL) as agent:
    try:
      for _ in range(120):
        with contextlib.suppress(subprocess.CalledProcessError):
          s.run_nomad('job run -detach -', _job('far'), **env)
          break
        time.sleep(0.5)
      for wrong, advice in (
          ({'NOMAD_TLS_SERVER_NAME': 'other'}, '--nomad-tls-server-name'),
          ({'NOMAD_CACERT': ''}, '--nomad-ca-cert'),
          ({'NOMAD_CLIENT_CERT': '', 'NOMAD_CLIENT_KEY': ''}, '--nomad-cert')):
        said = s.run('job import', 1, **{**env, **wrong}).stderr
        assert advice in said, said
      assert s.actions('--yes --nomad-region east', 0, **env) == {
          'far': 'create'}
    finally:
      agent.terminate()
  assert _server_name_sent(s, directory) == ['localhost']


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  for program in 'nomad', 'jacod', 'jaco':
    parser.add_argument(program, type=lambda path: str(os.path.abspath(path)))
  parser.add_argument('--objects', type=int, default=400)
  args = parser.parse_args()
  dev_servers.require_own_network()
  with dev_servers.jaco_server(args.jacod) as jaco:
    site = Site(args.nomad, args.jaco, dev_servers.Api(token=_TOKEN), jaco)
    with dev_servers.nomad_agent(args.nomad, _TOKEN):
      _fill_nomad(site)
      for check in (check_refusals, check_nothing_changes_until_confirmed,
                    check_import, check_start, check_changes_are_kept):
        check(site)
        print('passed:', check.__name__)
      check_interruption(site, args.objects)
      print('passed: check_interruption')
    with tempfile.TemporaryDirectory() as directory:
      check_tls_without_acls(site, directory)
      print('passed: check_tls_without_acls')


if __name__ == '__main__':
  main()
