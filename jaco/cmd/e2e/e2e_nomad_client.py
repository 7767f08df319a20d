"""A client for Nomad's API, for tests."""

import json

from harness.wait import wait


def job_of(name, script, kind='service', count=1, memory=16):
  """Returns a job as Nomad's CLI sends it, with null for unset fields."""
  task = {'Name': 't', 'Driver': 'raw_exec', 'User': '', 'Env': None,
          'Config': {'command': '/bin/sh', 'args': ['-c', script]},
          'Resources': {'CPU': 10, 'MemoryMB': memory, 'Cores': None}}
  group = {'Name': 'g', 'Count': count, 'Tasks': [task], 'Networks': None,
           'EphemeralDisk': {'SizeMB': 110}}
  return {'ID': name, 'Name': name, 'Type': kind, 'Region': None,
          'Namespace': None, 'Stop': None, 'TaskGroups': [group]}


class Client:
  """Calls one server as Nomad's Go client does.

  Requests use TLS and a token, and have no Accept header.
  """

  def __init__(self, host, token):
    self.host, self.token = host, token

  def open(self, method, target, body=None):
    return self.host.https(method, target, {'X-Nomad-Token': self.token},
                           body and json.dumps(body))

  def raw(self, method, target, body=None):
    with self.open(method, target, body) as response:
      return response.status, response.read().decode(), response.headers

  def call(self, method, target, body=None):
    status, text, _ = self.raw(method, target, body)
    assert status == 200, (method, target, status, text)
    return json.loads(text) if text else None

  def get(self, target):
    return self.call('GET', target)

  def monitor(self, evaluation_id):
    """Waits for an evaluation to complete; returns it and its allocations."""
    target = '/v1/evaluation/' + evaluation_id
    wait('the evaluation', lambda: self.get(target)['Status'] == 'complete')
    return self.get(target), self.get(target + '/allocations')

  def run(self, job, **more):
    answer = self.call('PUT', '/v1/jobs', {'Job': job, **more})
    return self.monitor(answer['EvalID'])

  def allocations(self, job_id, status):
    return [a for a in self.get('/v1/job/%s/allocations' % job_id)
            if a['ClientStatus'] == status]

  def running(self, job_id, count):
    wait('%d of %s' % (count, job_id),
         lambda: len(self.allocations(job_id, 'running')) == count)
    return self.allocations(job_id, 'running')

  def purge_all(self):
    for job in self.get('/v1/jobs'):
      self.call('DELETE', '/v1/job/%s?purge=true' % job['ID'])
    wait('the end of all tasks', lambda: not any(
        a['ClientStatus'] in ('pending', 'running')
        for a in self.get('/v1/allocations')))
