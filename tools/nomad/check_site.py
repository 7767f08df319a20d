#!/usr/bin/env python3
"""Moves a site with two regions from Nomad to jaco, as the manual describes.

    check_site.py NOMAD JACOD JACO

Each region is one machine, on which jacod reads the agent files of the Nomad
beside it. Needs root, for private namespaces.
"""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
from typing import Any

import dev_servers
from harness import namespaces
from harness.commands import start
from harness.machine import Machine
from harness.network import Switch
from harness.probe import TASK_USER
from harness.wait import check, expect

_NOMAD_TOKEN = '11111111-1111-4111-8111-111111111111'
_AGENT = '''
name     = "%(region)s-1"
region   = "%(region)s"
data_dir = "%(root)s/data"
advertise {
  http = "%(address)s"
  rpc  = "%(address)s"
  serf = "%(address)s"
}
server {
  enabled              = true
  bootstrap_expect     = 1
  authoritative_region = "east"
  encrypt              = "MDEyMzQ1Njc4OWFiY2RlZg=="
  server_join {
    retry_join     = ["10.77.0.1:4648", "10.77.0.2:4648"]
    retry_interval = "1s"
  }
}
client {
  enabled           = true
  network_interface = "eth0"
}
acl {
  enabled           = true
  replication_token = "%(token)s"
}
plugin "raw_exec" {
  config { enabled = true }
}
'''
# docs/manual/jobs/agent-files.md has these settings.
_OTHER_PORTS = '''
listen_addr: 0.0.0.0:7000
cluster_addr: 0.0.0.0:7000
retry_join: [%(address)s:7000]
'''
_NO_NOMAD_PORTS = 'api_listeners: []\n'
_POLICY = '''
namespace "team" {
  policy = "read"
  capabilities = ["read-logs"]
  variables {
    path "*" { capabilities = ["read"] }
  }
}
'''
_JOB = '''
job "api" {
  region    = "%s"
  namespace = "team"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo $NOMAD_REGION $(cat local/v); exec sleep 600"]
      }
      template {
        data = "{{ with nomadVar \\"nomad/jobs/api\\" }}{{ .v }}{{ end }}"
        destination = "local/v"
      }
      resources {
        cpu    = 10
        memory = 32
      }
    }
  }
}
'''


class Region:
  """One machine, with a Nomad agent and then jacod."""

  def __init__(self, programs: argparse.Namespace, name: str, machine: Machine,
               root: pathlib.Path) -> None:
    self.name = name
    self._programs, self._machine, self._root = programs, machine, root
    self._config = root / 'nomad.d'
    self._config.mkdir(parents=True)
    self._values = {'region': name, 'root': root, 'address': machine.address,
                    'token': _NOMAD_TOKEN}
    (self._config / 'base.hcl').write_text(dev_servers.NOMAD_CONFIG)
    (self._config / 'site.hcl').write_text(_AGENT % self._values)
    (self._config / 'site.hcl').chmod(0o600)

  def start_nomad(self) -> None:
    self._start('nomad', self._programs.nomad, 'agent',
                f'-config={self._config}')

  def start_jacod(self, settings: str) -> None:
    (self._config / 'jacod.yaml').write_text(
        f'agent_task_user: {TASK_USER}\nunix_socket: {self._root}/jaco.sock\n' +
        settings % self._values)
    self._start('jacod', self._programs.jacod, '--config', str(self._config))

  def _start(self, name: str, *command: str) -> None:
    start(self._root / f'{name}.log', *self._machine.enter, *command)

  def reboot(self) -> None:
    self._machine.power_off()
    self._machine.boot()

  def _run(self, command: list[str], text: str, code: int, **env: str) -> str:
    done = subprocess.run([*self._machine.enter, *command], input=text, env={
        **os.environ, **env}, capture_output=True, text=True, timeout=120,
                          check=False)
    check(done.returncode == code,
          f'{self.name}: {command}:\n{done.stdout}{done.stderr}')
    return (done.stderr if code else done.stdout).strip()

  def nomad(self, words: str, text: str = '', token: str = _NOMAD_TOKEN,
            code: int = 0) -> str:
    return self._run([self._programs.nomad, *words.split()], text, code,
                     NOMAD_TOKEN=token)

  def jaco(self, words: str, text: str = '', token: str = '',
           code: int = 0) -> str:
    return self._run([self._programs.jaco, *words.split()], text, code,
                     JACO_SOCKET=f'{self._root}/jaco.sock', JACO_TOKEN=token,
                     NOMAD_TOKEN=_NOMAD_TOKEN)

  def json(self, words: str, token: str = '') -> Any:
    return json.loads(self.jaco(f'{words} -o json', token=token))


def expect_jobs(caller: Region, token: str) -> None:
  """Each region's task must have seen its own name and its own variable."""
  expect(f'both jobs, seen from {caller.name}', lambda: [
      caller.nomad(f'alloc logs -region {name} -namespace team -job api',
                   token=token).rpartition('\n')[2]
      for name in ('east', 'west')], ['east of-east', 'west of-west'])


def fill_nomad(east: Region, west: Region) -> None:
  east.start_nomad()
  expect('the first token', lambda: _NOMAD_TOKEN in east.nomad(
      'acl bootstrap -', _NOMAD_TOKEN), True)
  east.nomad('namespace apply team')
  east.nomad('node pool apply -', 'node_pool "gpu" {}')
  east.nomad('acl policy apply dev -', _POLICY)
  east.nomad('acl role create -name devs -policy dev')
  west.start_nomad()
  expect('the copy in Nomad', lambda: 'devs' in west.nomad('acl role list') and
         'team' in west.nomad('namespace list'), True)
  for name in 'east', 'west':
    east.nomad(
        f'var put -region {name} -namespace team nomad/jobs/api v=of-{name}')
    east.nomad('job run -detach -', _JOB % name)
  expect_jobs(east, _NOMAD_TOKEN)


def federate(east: Region, west: Region) -> str:
  """Starts jacod beside Nomad, and returns a global token."""
  for region in east, west:
    region.start_jacod(_OTHER_PORTS + _NO_NOMAD_PORTS)
  expect('both agents', lambda: all(
      'ready' in region.jaco('node status') for region in (east, west)), True)
  west.jaco('region join --file -', east.jaco('region token'))
  token = east.json(
      'token issue --name global-admin --global --allow-privileged')['token']
  expect('the copy', lambda: west.json('region sync')['state'], 'in_sync')
  return str(token)


def import_both(east: Region, token: str) -> None:
  for half in '--region west', '--nomad-region west':
    check("into jaco's region" in east.jaco(
        f'job import --dry-run {half}', token=token, code=1), half)
  for name, shared in ('east', 'create'), ('west', 'unchanged'):
    words = f'job import --yes --nomad-region {name} --region {name}'
    actions = {item['name']: item['action']
               for item in east.json(words, token)['items']}
    actions.pop('default', None)
    wanted = {**dict.fromkeys(['team', 'gpu', 'dev', 'devs'], shared),
              'nomad/jobs/api': 'create', 'api': 'create'}
    check(actions == wanted, f'{name}: {actions}')
    east.nomad(f'job stop -detach -region {name} -namespace team api')
    east.jaco(f'job start --detach --region {name} --namespace team api',
              token=token)


def work_in_both(east: Region, west: Region, admin: str) -> None:
  """Gives Nomad's ports to jacod, and uses Nomad's CLI as before."""
  for region in east, west:
    region.reboot()
    region.start_jacod(_OTHER_PORTS)
  expect_jobs(west, admin)
  token = json.loads(west.nomad(
      'acl token create -json -global -name alice -role-name devs',
      token=admin))
  secret = token['SecretID']
  for region in east, west:
    expect_jobs(region, secret)
    check('403' in region.nomad('job stop -region west -namespace team api',
                                token=secret, code=1), 'a reader stops a job')
  west.nomad(f'acl token delete {token["AccessorID"]}', token=admin)
  expect('the revocation', lambda: all(
      '403' in region.nomad('job status -namespace team', token=secret, code=1)
      for region in (east, west)), True)


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  for program in 'nomad', 'jacod', 'jaco':
    parser.add_argument(program, type=lambda path: os.path.abspath(str(path)))
  programs = parser.parse_args()
  namespaces.isolate(os.environ['PATH'])
  switch = Switch()
  switch.create()
  with tempfile.TemporaryDirectory() as directory, \
      contextlib.ExitStack() as stack:
    root = pathlib.Path(directory)
    root.chmod(0o755)
    regions = []
    for number, name in enumerate(['east', 'west'], 1):
      machine = Machine(switch, number, 'mount', 'pid')
      machine.boot()
      stack.callback(machine.power_off)
      regions.append(Region(programs, name, machine, root / name))
    east, west = regions
    try:
      fill_nomad(east, west)
      token = federate(east, west)
      import_both(east, token)
      work_in_both(east, west, token)
    except AssertionError:
      for log in sorted(root.glob('*/*.log')):
        print(log, *log.read_text().splitlines()[-20:], sep='\n')
      raise


if __name__ == '__main__':
  main()
