#!/usr/bin/env python3
"""Starts servers and a client from Nomad's agent files.

    e2e_nomad_agent_files_test.py JACOD JACO
"""

import json
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from harness import jobs
from harness.cases import JACO, JACOD
from harness.commands import start
from harness.machine import Machine
from harness.main import main
from harness.network import Switch
from harness.probe import TASK_USER, require_namespaces
from harness.wait import wait

SERVER = '''
server {
  enabled          = true
  bootstrap_expect = 3
  retry_join       = ["10.77.0.1:4648"]
}
'''
SECRET = 'server { encrypt = "MDEyMzQ1Njc4OWFiY2RlZg==" }'
CLIENT = '''
client {
  enabled = true
  servers = ["10.77.0.1:4647"]
}
'''
WORKER = '''
client {
  network_interface = "{{ GetPrivateInterfaces | attr \\"name\\" }}"
  memory_total_mb   = 1000
  reserved { memory = 300 }
  meta { rack = "r1" }
}
plugin "raw_exec" {
  config { enabled = true }
}
'''


def jacod(*arguments):
  return subprocess.run([JACOD, *arguments], capture_output=True, text=True,
                        timeout=60)


class AgentFilesTest(unittest.TestCase):

  def setUp(self):
    self.root = Path(tempfile.mkdtemp(prefix='jaco-hcl-'))
    self.addCleanup(shutil.rmtree, self.root)
    self.root.chmod(0o755)

  def configure(self, number, **files):
    """Writes a configuration directory, and returns its path."""
    directory = self.root / f'nomad.d-{number}'
    directory.mkdir()
    files['base'] = (f'name = "node-{number}"\n'
                     f'data_dir = "{self.root}/data-{number}"\n')
    for name, text in files.items():
      (directory / f'{name}.hcl').write_text(text)
      (directory / f'{name}.hcl').chmod(0o600)
    return directory

  def boot(self, number, directory):
    machine = Machine(self.switch, number, 'mount', 'pid')
    machine.boot()
    process = start(self.root / f'{number}.log', *machine.enter, JACOD,
                    '--config', directory,
                    '--socket', self.root / f'{number}.sock')
    self.addCleanup(process.wait)
    self.addCleanup(machine.power_off)
    return machine

  def jaco(self, *arguments):
    done = subprocess.run([JACO, '--socket', self.root / '1.sock', *arguments],
                          capture_output=True, text=True, timeout=60)
    return done.stdout if done.returncode == 0 else ''

  def issue(self, name, flag):
    return json.loads(self.jaco('token', 'issue', '--name', name, flag,
                                '-o', 'json'))['token']

  def get(self, path, number=2, token=None):
    request = urllib.request.Request(
        f'https://10.77.0.{number}:4646{path}',
        headers={'X-Nomad-Token': self.token if token is None else token})
    context = ssl.create_default_context(cafile=self.ca)
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}),
        urllib.request.HTTPSHandler(context=context))
    with opener.open(request, timeout=30) as response:
      return json.load(response)

  def start_servers(self):
    require_namespaces('mount', 'net')
    self.switch = Switch()
    self.switch.create()
    self.addCleanup(self.switch.close)
    extras = ['', 'bind_addr = "{{ GetInterfaceIP \\"eth0\\" }}"',
              'ports { rpc = 5647 }\nclient { enabled = true }']
    self.servers = [
        self.boot(n, self.configure(n, server=SERVER, secret=SECRET, x=extra))
        for n, extra in enumerate(extras, 1)]
    wait('three voters', lambda: 3 == self.jaco(
        'operator', 'raft', 'list-peers').count('true'))
    self.ca = self.root / 'data-1/jaco/node/ca.crt'
    self.token = self.issue('admin', '--allow-privileged')

  def start_client(self):
    directory = self.configure(4, client=CLIENT, worker=WORKER)
    self.assertIn('jaco token issue', jacod('--config', directory).stderr)
    (self.root / 'token').write_text(self.issue('clients', '--agent'))
    (self.root / 'token').chmod(0o600)
    (directory / 'jacod.yaml').write_text(
        f'agent_token_file: {self.root}/token\nagent_ca_file: {self.ca}\n'
        f'agent_task_user: {TASK_USER}\n')
    self.boot(4, directory)
    doctor = subprocess.run([JACO, 'doctor', '--config', directory],
                            capture_output=True, text=True, timeout=60)
    self.assertEqual(doctor.returncode, 0, doctor.stdout)
    self.assertIn('this host runs no server', doctor.stdout)
    wait('two nodes', lambda: [('node-3', 'ready'), ('node-4', 'ready')] ==
         sorted((n['Name'], n['Status']) for n in self.get('/v1/nodes')))

  def test_three_servers_and_a_client_run_a_job(self):
    self.start_servers()
    self.assertEqual(sorted(self.get('/v1/status/peers')),
                     ['10.77.0.1:4647', '10.77.0.2:4647', '10.77.0.3:5647'])
    with self.assertRaisesRegex(urllib.error.HTTPError, '40[13]'):
      self.get('/v1/jobs', number=1, token='')
    self.assertEqual('[]', self.servers[0].run(
        'curl', '-sS', '--noproxy', '*', '-H', f'X-Nomad-Token: {self.token}',
        'http://127.0.0.1:4646/v1/jobs').strip())

    self.start_client()
    listed = next(n for n in self.get('/v1/nodes') if n['Name'] == 'node-4')
    node = self.get(f'/v1/node/{listed["ID"]}')
    self.assertEqual((listed['Address'], node['Meta']['rack'],
                      node['NodeResources']['Memory']['MemoryMB']),
                     ('10.77.0.4', 'r1', 700))

    # As in Nomad, node-3 has no raw_exec driver.
    (self.root / 'job.nomad').write_text(
        jobs.job('sleep', 'count = 2\n' + jobs.task('exec sleep 600')))
    self.assertTrue(
        self.jaco('job', 'run', '--detach', self.root / 'job.nomad'))
    wait('the tasks', lambda: [('node-4', 'running')] * 2 == [
        (a['NodeName'], a['ClientStatus'])
        for a in self.get('/v1/job/sleep/allocations')])

  def test_validation_explains_and_creates_nothing(self):
    directory = self.configure(1, server=SERVER)
    refused = jacod('--config', directory, '--explain')
    self.assertEqual(refused.returncode, 1)
    self.assertIn('server.hcl:3: server.enabled: servers need a shared secret',
                  refused.stderr)

    secret = self.root / 'secret.hcl'
    secret.write_text(SECRET)
    secret.chmod(0o644)
    both = ['--config', directory, '--config', secret]
    explained = jacod(*both, '--explain')
    self.assertEqual(explained.returncode, 0, explained.stderr)
    self.assertIn('secret.hcl:1: server.encrypt: applied', explained.stdout)
    self.assertIn(f'chmod o= {secret}', jacod(*both, '--check').stderr)
    secret.chmod(0o600)
    self.assertIn('node-1 are valid', jacod(*both, '--check').stdout)
    self.assertFalse((self.root / 'data-1').exists())

  def test_nomads_command_line_gets_a_hint(self):
    self.assertIn('run `jacod --config PATH`',
                  jacod('agent', '-config', self.root).stderr)


if __name__ == '__main__':
  main('mount', 'net')
