"""Collects the API responses that must stay the same in later versions.

e2e_released_test.py, tools/keep-release and tools/mixed share these helpers.
"""

import base64
import contextlib
import hashlib
import http.client
import json
import os
import tarfile
import urllib.parse
from typing import Any, Dict, List, Tuple

from harness.network import free_port
from harness.server import Host, UnixConnection
from harness.wait import Failure, wait

Json = Dict[str, Any]

# The range of all keys, in etcd's JSON encoding.
ALL_KEYS: Json = {'key': 'AA==', 'range_end': 'AA=='}


def encode(text: str) -> str:
  """Returns `text` in base64. Each character stands for one byte."""
  return base64.b64encode(text.encode('latin-1')).decode()


def decode(text: str) -> str:
  """Reverses encode()."""
  return base64.b64decode(text).decode('latin-1')


def ask(host: Host, target: str, method: str = 'GET', body: Any = None) -> Any:
  """Returns the response to a request that must succeed."""
  with contextlib.closing(UnixConnection(host.socket)) as connection:
    connection.request(method, target,
                       None if body is None else json.dumps(body))
    response = connection.getresponse()
    text = response.read().decode()
  # Nomad's endpoints report errors in plain text.
  if response.status != 200:
    raise Failure(f'{host.name}: {method} {target}: {response.status} {text}')
  return json.loads(text)


def kv(host: Host, method: str, **request: Any) -> Any:
  """Calls a key store method, such as "kv/put", over the Unix socket."""
  return ask(host, '/v1/etcd/' + method, 'POST', request)


def put(host: Host, key: str, value: str, **more: Any) -> int:
  """Writes a key and returns the new revision."""
  response = kv(host, 'kv/put', key=encode(key), value=encode(value), **more)
  return int(response['header']['revision'])


def data_settings() -> Json:
  """Returns the settings of a server whose keys and jobs are compared."""
  return {
      'etcd_listen': f'[http://127.0.0.1:{free_port()}]',
      # The history is not compacted, whatever its age.
      'keys_history_seconds': 0,
      # A node without an agent stays up, so its allocations are not replaced.
      'heartbeat_ttl': '1h',
  }


def etcd_url(host: Host) -> str:
  """Returns the etcd client URL of a server that has data_settings()."""
  return str(host.settings['etcd_listen']).strip('[]')


def etcd(host: Host, method: str, token: str = '',
         **request: Any) -> Tuple[int, Any]:
  """Calls a method on the etcd client port. Returns the status and body."""
  address = urllib.parse.urlsplit(etcd_url(host)).netloc
  with contextlib.closing(
      http.client.HTTPConnection(address, timeout=60)) as connection:
    connection.request('POST', '/v3/' + method, json.dumps(request),
                       {'Authorization': token} if token else {})
    response = connection.getresponse()
    return response.status, json.loads(response.read())


def job_of(name: str, kind: str, script: str, **more: Any) -> Json:
  """Returns a job whose only task, "t" in group "g", runs a shell script."""
  task = {'Name': 't', 'Driver': 'raw_exec',
          'Config': {'command': '/bin/sh', 'args': ['-c', script]},
          'Resources': {'CPU': 10, 'MemoryMB': 16}}
  group = {'Name': 'g', 'Tasks': [task], 'EphemeralDisk': {'SizeMB': 150}}
  return {'ID': name, 'Name': name, 'Type': kind, 'Datacenters': ['dc1'],
          'TaskGroups': [group], **more}


def deploy(host: Host, job: Json) -> None:
  """Registers a service job and waits until its deployment has succeeded."""
  job['TaskGroups'][0]['Update'] = {'MinHealthyTime': 100_000_000}
  ask(host, '/v1/jobs', 'PUT', {'Job': job})
  target = '/v1/job/' + job['ID']
  version = ask(host, target)['Version']
  wait(f'the deployment of {job["ID"]}', lambda: any(
      (one['JobVersion'], one['Status']) == (version, 'successful')
      for one in ask(host, target + '/deployments')))


def close_with_tasks(host: Host) -> None:
  """Stops a server, its agent and the tasks that run in its directory."""
  host.kill_with_tasks()
  host.close()


def _row(entry: Json) -> Json:
  """Returns an etcd KeyValue without its key. A long value is hashed."""
  value = decode(entry.get('value', ''))
  if len(value) > 64:
    value = 'sha256:' + hashlib.sha256(value.encode('latin-1')).hexdigest()
  row: Json = {'value': value}
  for name in ('create_revision', 'mod_revision', 'version', 'lease'):
    row[name] = int(entry.get(name, 0))
  return row


def keys_of(host: Host, **options: Any) -> Dict[str, Json]:
  """Returns all keys. `options` are fields of etcd's RangeRequest."""
  entries = kv(host, 'kv/range', **ALL_KEYS, **options).get('kvs', [])
  return {decode(entry['key']): _row(entry) for entry in entries}


def leases_of(host: Host) -> Dict[str, Json]:
  """Returns the granted TTL and the keys of each lease."""
  leases = {}
  for lease in kv(host, 'lease/leases').get('leases', []):
    found = kv(host, 'lease/timetolive', ID=lease['ID'], keys=True)
    leases[str(lease['ID'])] = {
        'ttl': int(found['grantedTTL']),
        'keys': sorted(map(decode, found.get('keys', [])))}
  return leases


def history_of(host: Host, compacted: int) -> Json:
  """Returns the keys at revision `compacted` and every later change."""
  revision = int(kv(host, 'kv/range', key='AA==')['header']['revision'])
  request = {'create_request': dict(ALL_KEYS, start_revision=compacted + 1)}
  events: List[Json] = []
  with contextlib.closing(UnixConnection(host.socket)) as connection:
    connection.request('POST', '/v1/etcd/watch', json.dumps(request))
    for line in filter(bytes.strip, connection.getresponse()):
      result = json.loads(line)['result']
      events += [{'type': event.get('type', 'PUT'),
                  'key': decode(event['kv']['key']), **_row(event['kv'])}
                 for event in result.get('events', [])]
      if result.get('canceled') or (
          events and events[-1]['mod_revision'] >= revision):
        break
  return {'compacted': compacted, 'revision': revision, 'events': events,
          'oldest': keys_of(host, revision=compacted)}


def _job(host: Host, name: str) -> Json:
  target = '/v1/job/' + urllib.parse.quote(name, safe='')
  versions = ask(host, target + '/versions')['Versions']
  return {
      'versions': versions,
      'status': ask(host, target)['Status'],
      'summary': ask(host, target + '/summary')['Summary'],
      **{part: ask(host, f'{target}/{part}') for part in
         ('allocations', 'deployments', 'evaluations', 'services')},
  }


def _without_unset(value: Any) -> Any:
  """Drops null fields, which a later version may fill in or omit."""
  if isinstance(value, dict):
    return {key: _without_unset(field) for key, field in value.items()
            if field is not None}
  if isinstance(value, list):
    return [_without_unset(element) for element in value]
  return value


def resources_of(host: Host) -> Dict[str, Json]:
  """Returns the variables, policies, key roles, jobs and nodes, by name."""
  return dict(_without_unset({
      'variables': {one['Path']: ask(host, '/v1/var/' + one['Path'])
                    for one in ask(host, '/v1/vars')},
      'policies': {one['Name']: ask(host, '/v1/acl/policy/' + one['Name'])
                   for one in ask(host, '/v1/acl/policies')},
      'roles': {role: kv(host, 'auth/role/get', role=role).get('perm', [])
                for role in kv(host, 'auth/role/list')['roles']},
      'jobs': {one['ID']: _job(host, one['ID'])
               for one in ask(host, '/v1/jobs')},
      'nodes': {one['Name']: {field: one[field] for field in (
          'ID', 'Datacenter', 'NodeClass', 'SchedulingEligibility')}
          for one in ask(host, '/v1/nodes?prefix=')},
  }))


def answers_of(host: Host) -> Json:
  """Waits for a leader, then queries the endpoints that all releases have."""
  host.identities()
  status = ask(host, '/v1/cluster/status')
  return {
      'cluster': [status['cluster_id'], status['cluster_name']],
      # The other node fields depend on the running server or on the time.
      'nodes': [node['hostname'] for node in status['nodes']],
      'tokens': ask(host, '/v1/tokens')['tokens'],
      'users': ask(host, '/v1/users')['users'],
      'audit': ask(host, '/v1/audit?limit=1000')['events'],
      'autopilot': ask(host, '/v1/operator/autopilot/configuration'),
  }


def missing(recorded: Any, said: Any, at: str = '') -> List[str]:
  """Returns the parts of `recorded` that are missing or different in `said`.

  Later versions may add fields and list elements.
  """
  if isinstance(recorded, dict) and isinstance(said, dict):
    return [gap for key, value in recorded.items()
            for gap in (missing(value, said[key], at + '/' + key)
                        if key in said else ['%s/%s: nothing' % (at, key)])]
  if isinstance(recorded, list) and isinstance(said, list):
    return ['%s/%d: %s' % (at, i, json.dumps(value))
            for i, value in enumerate(recorded)
            if all(missing(value, other) for other in said)]
  return [] if recorded == said else ['%s: %r, not %r' % (at, said, recorded)]


def unpack(archive: str, directory: str) -> None:
  """Extracts a data directory with the private modes that jacod uses."""
  with tarfile.open(archive) as tar:
    tar.extractall(directory)
  for root, _, names in os.walk(directory):
    os.chmod(root, 0o700)
    for name in names:
      os.chmod(os.path.join(root, name), 0o600)
