"""Fills a cluster, and saves its servers' directories and archives."""

import glob
import json
import os
import subprocess
import tarfile
import threading
from typing import Any

from e2e_released import (
    Json, answers_of, ask, close_with_tasks, data_settings, deploy, encode,
    etcd, etcd_url, history_of, job_of, keys_of, kv, leases_of, put,
    resources_of)
from harness.probe import TASK_USER
from harness.server import Host, UnixConnection
from harness.wait import Failure, wait

# A server writes a snapshot after this many log entries.
ENTRIES, CLIENTS = 8192, 16
PASSPHRASE = 'correct horse battery staple'
# The lifetime of leases, in seconds.
CENTURY = 100 * 365 * 24 * 3600
POLICY = '''namespace "default" {
  capabilities = ["list-jobs", "read-job"]
  variables {
    path "shop/*" { capabilities = ["read"] }
  }
}
node { policy = "read" }
'''


def write(path: str, text: str) -> str:
  with open(path, 'w') as f:
    f.write(text)
  os.chmod(path, 0o600)
  return path


def pack(host: Host, path: str) -> None:
  """Archives a data directory. Preallocated zeros compress well."""
  def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = ''
    return member

  if not glob.glob(os.path.join(host.data, 'keys', '**', '*.sst'),
                   recursive=True):
    raise Failure(f'the key store of {host.name} has no table file')
  with tarfile.TarFile.xzopen(path, 'w', preset=9) as tar:
    tar.add(host.data, '.', filter=anonymous)


def fill(host: Host) -> None:
  """Writes entries that change nothing until the server takes a snapshot."""
  def work() -> None:
    connection = UnixConnection(host.socket)
    for _ in range(ENTRIES // CLIENTS):
      connection.call('DELETE', '/v1/token/nobody')
    connection.close()
  clients = [threading.Thread(target=work) for _ in range(CLIENTS)]
  for client in clients:
    client.start()
  for client in clients:
    client.join()
  wait('a snapshot', lambda: os.path.isdir(
      os.path.join(host.data, 'snapshots')))


def issue(host: Host, name: str, *flags: str) -> str:
  """Issues a token and returns its secret."""
  output = host.command('token', 'issue', '--name', name, *flags)
  return str(output.split('): ')[1].split()[0])


def store_cluster(host: Host, member: Host) -> str:
  """Stores tokens, a user, a second CA and a former member.

  Returns an operator token.
  """
  token = issue(host, 'alice')
  issue(host, 'bob')
  host.command('token', 'revoke', 'bob')
  password = write(os.path.join(host.root, 'password'), PASSPHRASE)
  host.command('user', 'set-password', 'carol', '--password-file', password)
  host.command('operator', 'autopilot', 'set-config',
               '--last-contact-threshold=5s')
  host.new_join_token()
  member.join(host)
  host.command('cluster', 'rotate-ca')
  wait('the renewal of all certificates', lambda: host.jaco(
      'cluster', 'retire-ca').returncode == 0)
  wait('the removal of ' + member.name, lambda: host.jaco(
      'node', 'remove', member.name).returncode == 0)
  return token


def flush(host: Host) -> None:
  """Writes the keys to a table file, which otherwise takes 64 MiB of writes."""
  kv(host, 'maintenance/defragment')


def store_keys(host: Host) -> int:
  """Stores keys with history and leases. Returns the compacted revision."""
  for number in range(20):
    put(host, f'shop/{number:02}', f'item {number} ' * 100)
  put(host, 'large', '0123456789' * 7_000)
  put(host, 'empty', '')
  put(host, 'binary/\x00\xff', ''.join(map(chr, range(256))))
  put(host, 'recreated', 'first')
  kv(host, 'kv/deleterange', key=encode('shop/00'))
  put(host, 'counter', '1')
  compacted = put(host, 'counter', '2')
  flush(host)
  put(host, 'counter', '3')
  kv(host, 'kv/compaction', revision=compacted, physical=True)
  kv(host, 'kv/deleterange', key=encode('shop/15'), range_end=encode('shop/18'))
  kv(host, 'kv/txn', success=[
      {'request_put': {'key': encode('counter'), 'value': encode('4')}},
      {'request_delete_range': {'key': encode('recreated')}}])
  put(host, 'recreated', 'second')
  for lease, keys in ((1, 'ab'), (2, 'c'), (3, '')):
    kv(host, 'lease/grant', ID=lease, TTL=CENTURY + lease)
    for key in keys:
      put(host, 'leased/' + key, key, lease=lease)
  kv(host, 'lease/revoke', ID=2)
  flush(host)
  return compacted


def store_etcd_users(host: Host) -> None:
  """Enables etcd authentication, with a user who may use only "shop/"."""
  def call(method: str, **request: Any) -> None:
    status, response = etcd(host, 'auth/' + method, **request)
    if status != 200:
      raise Failure(f'auth/{method}: {status} {response}')

  for user, role in (('root', 'root'), ('frank', 'shop')):
    call('role/add', name=role)
    call('user/add', name=user, password=PASSPHRASE)
    call('user/grant', user=user, role=role)
  call('role/grant', name='shop', perm={
      'permType': 'READWRITE', 'key': encode('shop/'),
      'range_end': encode('shop0')})
  call('enable')


def store_variables(host: Host) -> str:
  """Stores variables and an ACL policy. Returns a token with that policy."""
  host.command('var', 'put', 'shop/db', 'user=shop', 'password=first')
  host.command('var', 'put', 'payroll', 'password=pässword')
  host.command('var', 'put', 'deleted', 'a=b')
  host.command('api', 'DELETE', '/v1/var/deleted')
  host.command('var', 'rotate-key')
  wait('the re-encryption', lambda: len(
      ask(host, '/v1/operator/keyring/keys')) == 1)
  host.command('var', 'put', 'shop/mail', 'password=second')
  host.command('api', 'PUT', '/v1/acl/policy/shop', '-d', json.dumps(
      {'Name': 'shop', 'Description': 'Reads the shop', 'Rules': POLICY}))
  return issue(host, 'grace', '--policy', 'shop', '--role', 'keys:shop')


def store_jobs(host: Host) -> None:
  """Runs a service in two versions, a periodic job and a batch job."""
  wait('the agent', lambda: ask(host, '/v1/nodes?prefix='))
  for version in '12':
    web = job_of('web', 'service', 'exec sleep 3600', Meta={'version': version})
    web['TaskGroups'][0].update(
        Networks=[{'DynamicPorts': [{'Label': 'http'}]}],
        Services=[{'Name': 'web', 'PortLabel': 'http', 'Provider': 'nomad'}])
    deploy(host, web)
  # 2099 is the last year that a cron expression can name.
  schedule = {'Enabled': True, 'SpecType': 'cron', 'Spec': '0 0 31 12 * 2099'}
  for job in (job_of('report', 'batch', 'true', Periodic=schedule),
              job_of('once', 'batch', 'true')):
    ask(host, '/v1/jobs', 'PUT', {'Job': job})
  ask(host, '/v1/job/report/periodic/force', 'PUT')
  wait('the batch jobs', lambda: sorted(
      one['ClientStatus'] for one in ask(host, '/v1/allocations')
  ) == ['complete'] * 3 + ['running'])
  wait('the evaluations', lambda: all(
      one['Status'] != 'pending' for one in ask(host, '/v1/evaluations')))


def contents_of(host: Host, compacted: int = 0) -> Json:
  """Returns the keys and resources, and the history if `compacted` is given."""
  contents = {'keys': keys_of(host), 'leases': leases_of(host),
              'resources': resources_of(host)}
  if compacted:
    contents['history'] = history_of(host, compacted)
  return contents


def keep(target: str, host: Host, member: Host, other: Host) -> None:
  host.has_agent = True
  for one in (host, member):
    one.start()
  host.command('cluster', 'init', '--name', 'kept')
  said: Json = {'token': store_cluster(host, member)}
  compacted = store_keys(host)
  store_etcd_users(host)
  said['policy_token'] = store_variables(host)
  store_jobs(host)

  said['backup'] = answers_of(host)
  contents = {'backup': contents_of(host)}
  backup = os.path.join(target, 'backup')
  passphrase = write(os.path.join(target, 'passphrase'), PASSPHRASE + '\n')
  host.command('backup', '--output', backup, '--passphrase-file', passphrase)
  host.command('operator', 'snapshot', 'save', os.path.join(target, 'snapshot'))
  subprocess.run(
      ['etcdctl', '--endpoints', etcd_url(host), '--user', 'root:' + PASSPHRASE,
       'snapshot', 'save', os.path.join(target, 'etcd-snapshot')],
      env=dict(os.environ, ETCDCTL_API='3'), check=True, timeout=60)

  # The writes after the snapshot are only in the log when the server is killed.
  fill(host)
  flush(host)
  issue(host, 'dave')
  host.command('var', 'put', 'late', 'written=after the backup')
  ask(host, '/v1/jobs', 'PUT', {'Job': job_of(
      'late', 'batch', 'true', ParameterizedJob={'Payload': 'optional'})})
  put(host, 'counter', '5')
  put(host, 'leased/late', 'late', lease=3)
  kv(host, 'kv/deleterange', key=encode('shop/01'))
  said['founded'] = answers_of(host)
  contents['founded'] = contents_of(host, compacted)
  host.kill()
  pack(host, os.path.join(target, 'founded.tar.xz'))

  other.start()
  other.command('restore', backup, '--passphrase-file', passphrase)
  issue(other, 'erin')
  # A restore compacts all revisions before its own.
  compacted = put(other, 'counter', 'restored') - 1
  said['restored'] = answers_of(other)
  contents['restored'] = contents_of(other, compacted)
  other.stop()
  pack(other, os.path.join(target, 'restored.tar.xz'))

  for name, value in (('said.json', said), ('contents.json', contents)):
    with open(os.path.join(target, name), 'w') as f:
      json.dump(value, f, indent=1, sort_keys=True)
      f.write('\n')


def keep_servers(target: str, jacod: str, jaco: str) -> None:
  hosts = [Host(jacod, jaco, node_name=node,
                agent_task_user=TASK_USER, agent_exec='false',
                agent_cpu_mhz=1000, agent_memory_mb=1024, agent_disk_mb=1024,
                agent_dir='/run/' + node, **data_settings())
           for node in ('node-1', 'node-2', 'node-3')]
  try:
    keep(target, *hosts)
  finally:
    for host in hosts:
      close_with_tasks(host)
