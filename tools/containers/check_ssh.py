#!/usr/bin/env python3
"""Sets up and upgrades real Debian hosts over SSH, from an unprivileged client.

`tutorial` follows docs/manual/compose/start.md on Debian 12 and 13. `faults`
has unsuitable hosts and interrupted commands. `upgrade` starts from the package
of a release, which tools/package-release makes.

Needs root, the groups `test`, `containers` and `hosts` of tools/install-deps,
and Debian's mirror for its first run. The hosts have no route out.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import machines
from check_stack import passes, require, require_no_loss
from harness import debian
from harness.commands import run
from harness.wait import Failure, expect
from stack import internet
from stack.load import SiteConnection, fetch, load
from stack.ssh_hosts import DebianHost, Laptop, command_lines
from stack.tutorial import Reader

COMMANDS_MAX = 5
JOIN_TOKEN = re.compile(r'[0-9a-f]{64}\.[0-9a-f]{64}')
# Cuts the server off from its peers as soon as it restarts.
ISOLATION = '''[Service]
ExecStartPre=+/usr/sbin/nft 'add table inet cut; \
add chain inet cut in { type filter hook input priority 0; }; \
add rule inet cut in tcp dport 7001 drop; \
add rule inet cut in tcp sport 7001 drop'
'''


class Scenario:
  """A laptop with the archive. `stack` closes its machines."""

  def __init__(self, options: argparse.Namespace, work: Path,
               stack: contextlib.ExitStack) -> None:
    self.options, self.work, self.stack = options, work, stack
    self.laptop = Laptop(work, options.archive)
    stack.callback(shutil.rmtree, self.laptop.home)
    stack.callback(self.laptop.power_off)

  def host(self, number: int, release: int, known: bool = True) -> DebianHost:
    host = DebianHost(number, debian.system(release), self.work, self.laptop)
    self.stack.callback(host.close)
    host.start()
    if known:
      self.laptop.trust(host)
    return host

  def unpack(self) -> None:
    self.laptop.path += ':' + self.laptop.shell(
        'tar xf jaco-*.tar.gz; realpath jaco-*/bin')

  def jaco(self, arguments: str) -> str:
    print(f'laptop$ jaco {arguments}', flush=True)
    output = self.laptop.shell(f'jaco {arguments}')
    print(output, flush=True)
    return output

  def refused(self, arguments: str, *texts: str) -> None:
    code, output = self.laptop.attempt(f'jaco {arguments}')
    print(f'laptop$ jaco {arguments}\n{output}', flush=True)
    require('it fails and says why',
            (code, [text for text in texts if text not in output]), (1, []))

  def query(self, arguments: str) -> Any:
    return json.loads(self.laptop.shell(f'jaco {arguments} -o json'))

  def context(self, name: str) -> Any:
    file = self.laptop.user_home / '.config/jaco/contexts.json'
    return json.loads(file.read_text())['contexts'][name]

  def await_voters(self) -> None:
    # On a busy CPU, servers exceed the default of 200 ms.
    self.jaco('operator autopilot set-config --last-contact-threshold 5s')
    expect('the cluster tolerates a failure',
           lambda: self.query('operator autopilot health')['FailureTolerance'],
           1)

  def await_shop(self, hosts: list[DebianHost]) -> None:
    expect('every host serves the shop over HTTPS',
           lambda: {fetch(SiteConnection(host)) for host in hosts},
           {'The shop is open.'})

  def require_no_secret(self, lines: set[str], hosts: list[DebianHost]) -> None:
    """Also reads the journals, where sudo logs every command line."""
    text = '\n'.join([*lines, *(host.run('journalctl') for host in hosts)])
    require('the samples have the remote commands', 'head -c' in text, True)
    require('no command line has a token',
            (self.context('demo')['token'] in text, JOIN_TOKEN.findall(text)),
            (False, []))


class LaptopReader(Reader):
  laptop: Laptop

  def do(self, command: str, output: str) -> None:
    if command.startswith('PATH='):
      self.laptop.path = self.shell(f'{command}; echo "$PATH"')
    else:
      super().do(command, output)


def check_tutorial(scene: Scenario) -> None:
  hosts = [scene.host(1, 12), scene.host(2, 13), scene.host(3, 13)]
  # As under Vagrant, two hosts have the same private address.
  for host in hosts[:2]:
    host.run('ip link add name nat0 type veth peer name nat1\n'
             'ip address add 10.0.2.15/24 dev nat0\n'
             'ip link set nat0 up; ip link set nat1 up')
  reader = LaptopReader(scene.laptop)
  with command_lines() as lines:
    reader.follow('Create the cluster')
  reader.follow('Deploy the stack')
  scene.await_shop(hosts)
  require(f'that took {len(reader.commands)} commands, none of them a list',
          len(reader.commands) <= COMMANDS_MAX
          and not re.search('[;&]', ''.join(reader.commands)), True)
  scene.require_no_secret(lines, hosts)
  for heading in 'Use it', 'Update it', 'If a host fails':
    reader.follow(heading)
  scene.await_voters()
  hosts[0].power_off()
  expect('the context works without its first server',
         lambda: 'Put a' in scene.laptop.shell('jaco kv put a b'), True)
  hosts[0].boot()
  reader.follow('Delete it')
  require('the whole tutorial ran', list(reader.sections_left), [])


def make_foreign_package(laptop: Laptop) -> None:
  laptop.shell('mkdir -p foreign/DEBIAN; cat >foreign/DEBIAN/control\n'
               'dpkg-deb --build foreign',
               'Package: jaco\nVersion: 9\nArchitecture: s390x\n'
               'Maintainer: nobody <nobody@localhost>\nDescription: empty\n')


def check_faults(scene: Scenario) -> None:
  first, second = scene.host(1, 13), scene.host(2, 12, known=False)
  laptop = scene.laptop
  scene.unpack()
  make_foreign_package(laptop)
  init = f'cluster init --name demo {first.destination}'
  before = first.files(), second.files()
  unchanged = 'No host was changed.'
  scene.refused(f'{init} {second.destination}', unchanged,
                'Host key verification failed')
  laptop.trust(second)
  scene.refused(f'{init} admin@{machines.NETWORK}.77', unchanged,
                '.77: cannot connect with ssh')
  scene.refused(f'{init} guest@{second.address}', unchanged,
                'cannot use sudo without a password')
  scene.refused(f'{init} --package foreign.deb', unchanged, 'is for s390x')
  scene.refused(f'{init} {first.destination}:22', unchanged, 'is also called')
  require('no file has changed', (first.files(), second.files()), before)

  with command_lines() as lines:
    for line, seconds in (('installing', 5), ('creating the cluster', 0.05),
                          ('ready', 0.15)):
      laptop.interrupt(f'jaco {init}', line, seconds)
    scene.jaco(init)
    tokens = scene.query('token list')['tokens']
    require('the interruptions have left no further token',
            {token['identity'] for token in tokens},
            {'bootstrap', scene.context('demo')['identity']})
    process = first.run('systemctl show -P MainPID jacod')
    scene.jaco(init)
    require('a repetition restarts nothing',
            first.run('systemctl show -P MainPID jacod'), process)

    # The host does not know this name, as behind NAT.
    laptop.add_name('second.example.net', second.address)
    laptop.trust(second, 'second.example.net')
    named = 'admin@second.example.net'
    scene.jaco(f'cluster init --name other {named}')
    require('the context uses the name',
            scene.context('other')['servers'][0]['address'],
            'second.example.net:7000')
    before = first.files(), second.files()
    scene.refused(f'node add --context demo {named}', unchanged,
                  'belongs to another cluster, "other"')
    scene.refused(f'cluster init --name third {named}', unchanged,
                  'belongs to another cluster, "other"')
    scene.refused(f'cluster upgrade {first.destination}', unchanged,
                  'belongs to another cluster, "demo"')
    require('no file has changed', (first.files(), second.files()), before)

    second.run('apt-get -qy purge jaco')
    scene.jaco('context use demo')
    laptop.interrupt(f'jaco node add {named}', 'joining the cluster', 0.5)
    scene.jaco(f'node add {named}')
  require('both hosts are ready members',
          [node['status'] for node in scene.query('node list')['nodes']],
          ['ready', 'ready'])
  scene.require_no_secret(lines, [first, second])

  scene.jaco(f'token revoke {scene.context("demo")["identity"]}')
  scene.refused('token list', 'jaco context add demo')
  scene.jaco(f'context add demo {first.destination}')
  scene.jaco(f'context add backup {named} --allow-privileged')
  require('one server leads to all', len(re.findall(
      ':7000', scene.jaco('context show backup'))), 2)
  scene.jaco('--context backup node issue-join-token >/dev/null')


def add_agent(scene: Scenario, host: DebianHost, server: DebianHost) -> None:
  """Adds a node without a server from old.deb, as the manual describes."""
  token = json.loads(
      server.run('jaco token issue --name workers --agent -o json'))['token']
  host.write('/etc/jaco/agent_token', token)
  host.write('/etc/jaco/ca.crt', scene.context('demo')['ca_cert'])
  scene.laptop.shell(
      f'ssh {host.destination} "cat >/var/tmp/old.deb" <~/old.deb')
  host.run(f'''chmod 600 /etc/jaco/agent_token; apt-get -q update
      apt-get -qy -o Dpkg::Options::=--force-confold --install-recommends \\
        install /var/tmp/old.deb
      printf '%s\\n' 'agent_servers: [{server.address}]' \\
        'agent_token_file: /etc/jaco/agent_token' \\
        'agent_ca_file: /etc/jaco/ca.crt' >>/etc/jaco/jacod.yaml
      systemctl disable --now jacod; systemctl restart jaco-agent''')
  expect('the node without a server is ready',
         lambda: re.search(f'{host.name} .* ready', server.run(
             'jaco node status')) is not None, True)


def check_upgrade(scene: Scenario) -> None:
  hosts = [scene.host(number, 12) for number in (1, 2, 3)]
  destinations = ' '.join(host.destination for host in hosts)
  agent = scene.host(4, 12)
  nodes = [*hosts, agent]
  shutil.copy(scene.options.old_package, scene.laptop.user_home / 'old.deb')
  scene.unpack()
  scene.jaco(f'cluster init --name demo --package old.deb {destinations}')
  scene.await_voters()
  add_agent(scene, agent, hosts[0])
  context = scene.context('demo')
  (scene.laptop.user_home / 'ca.crt').write_text(context['ca_cert'])
  scene.laptop.shell(
      f'''dpkg-deb --extract old.deb old
      cd old/usr/share/doc/jaco/examples/stack
      echo secret >db_password
      ~/old/usr/bin/jaco apply --wait --server {hosts[0].address} \\
        --ca-cert ~/ca.crt --token-file -''', context['token'])
  scene.await_shop(nodes)
  old, containers = hosts[0].version(), [host.containers() for host in nodes]
  require('the shop has its containers, also on the node without a server',
          (sum(map(len, containers)), bool(containers[-1])), (8, True))
  status = scene.query('cluster status')
  first = next(host for host in hosts if host.name != status['leader'])

  with load(nodes) as requests:
    scene.jaco(f'cluster upgrade {agent.destination}')
    first.write('/etc/systemd/system/jacod.service.d/cut.conf', ISOLATION)
    for _ in range(2):
      scene.refused(
          f'cluster upgrade --context local --timeout 5 {destinations}',
          'The upgrade has stopped at')
      require('only the unhealthy host is upgraded',
              [host.name for host in hosts if host.version() != old],
              [first.name])
    first.run('rm /etc/systemd/system/jacod.service.d/cut.conf\n'
              'systemctl daemon-reload; nft delete table inet cut')
    output = scene.jaco('cluster upgrade')
    require('the node without a server is named', output.splitlines()[-1],
            f'Not part of this upgrade: {agent.name}')
    time.sleep(20)
  require_no_loss('the upgrade', requests)
  require('no task has restarted', [host.containers() for host in nodes],
          containers)
  require('the leader came last',
          re.findall(r'(\S+): installing', output)[-1], status['leader'])
  require('all hosts are upgraded, and the feature level has risen',
          (old in [host.version() for host in nodes],
           scene.query('cluster status')['feature_level']
           > status['feature_level']), (False, True))
  require('that node still has no server',
          agent.run('systemctl show -P MainPID jacod').strip(), '0')
  require('a repetition installs nothing', 'installing' in scene.jaco(
      f'cluster upgrade {agent.destination} {destinations}'), False)
  scene.refused('cluster upgrade --package old.deb', 'which is newer than')


SCENARIOS = {'tutorial': check_tutorial, 'faults': check_faults,
             'upgrade': check_upgrade}


def parse() -> argparse.Namespace:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('--archive', type=Path, required=True,
                      help='the archive that tools/package has made')
  parser.add_argument('--old-package', type=Path,
                      help='the jaco package of a release, for `upgrade`')
  parser.add_argument('--only', choices=SCENARIOS, action='append')
  parser.add_argument('--pause', action='store_true',
                      help='keep the hosts running after a failure. Only the '
                      'laptop, node-9, has an `enter` script.')
  options = parser.parse_args()
  options.only = options.only or list(SCENARIOS)
  if 'upgrade' in options.only and not options.old_package:
    parser.error('the scenario `upgrade` needs --old-package')
  return options


def main() -> None:
  options = parse()
  for release in 12, 13:
    debian.system(release)  # Needs the real network the first time.
  machines.enter_private_network()
  os.umask(0o022)
  work = Path(tempfile.mkdtemp(prefix='jaco-ssh-check-'))
  print(f'The logs are in {work}.', flush=True)
  internet.start(work)
  if options.only != ['faults']:
    internet.push_images(work / 'images')
  for name in options.only:
    with contextlib.ExitStack() as stack:
      def scenario() -> None:
        SCENARIOS[name](Scenario(options, work, stack))
      scenario.__name__ = name
      if not passes(scenario, work / 'paused' if options.pause else None):
        raise Failure(name)
  run('rm', '-rf', work)


if __name__ == '__main__':
  try:
    main()
  except Failure as error:
    sys.exit(f'FAILED: {error}')
