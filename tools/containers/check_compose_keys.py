#!/usr/bin/env python3
"""Runs the Compose keys and defaults that the tutorial does not use.

Needs root, and the groups `test` and `containers` of tools/install-deps.
"""

import time
from http.client import HTTPConnection
from pathlib import Path

from check_stack import require, require_no_loss
from harness.wait import expect
from lab import option_parser
from stack import internet
from stack.hosts import Host, open_hosts
from stack.load import fetch, load, port_connection
from stack.tutorial import Tutorial

APPLY = 'TOKEN=t VERSION={} timeout 240 jaco apply --wait'


def inside(hosts: list[Host], service: str, script: str) -> str:
  """Runs a script in the service's container."""
  container, = (
      one for host in hosts for one in host.containers('keys', service)
      if f'NOMAD_TASK_NAME={service}' in one.shell('cat /proc/1/environ'))
  return container.shell(script)


def deploy(hosts: list[Host]) -> None:
  for host in hosts:
    host.shell('echo "agent_allow_host_paths: true" >>/etc/jaco/jacod.yaml')
  Tutorial(hosts).follow('Create the cluster')
  hosts[0].shell('''cat >compose.yaml; mkdir html db
      echo 1 >html/index.html; echo seed >db/rows; chown -R 1000 db
      jaco var put nomad/jobs/keys outer-key=o''',
                 stdin=(Path(__file__).parent / 'stack/keys.yaml').read_text())
  hosts[0].shell(APPLY.format(1))


def check_files_and_names(hosts: list[Host]) -> None:
  for script, wanted in (
      ('cat /text', '{{{ x }} ${NOMAD_DC}'),
      ('cat /run/secrets/token /run/secrets/outer-key', 'to'),
      ('stat -c %u:%a /run/secrets/token /scratch', '1000:400\n1000:700'),
      ('stat -c %u /var/lib/db/rows /state /state/setup', '1000\n1000\n1000'),
      ('ls /none', '')):
    require(script, inside(hosts, 'store', script), wanted)
  for name in ('store', 'old_name', 'box', 'alias'):
    require(f'{name} leads to the service in the same namespace',
            inside(hosts, 'client', f'wget -qO- {name}:9000/setup/runs'), 'ran')


def check_update(hosts: list[Host]) -> None:
  inside(hosts, 'store', 'echo new >>/var/lib/db/rows')
  inside(hosts, 'client', 'echo a >/anonymous/a; echo b >/node/b')
  with load(hosts) as requests:
    hosts[0].shell('echo 2 >html/index.html; ' + APPLY.format(2))
    time.sleep(8)  # The old replica stops after its delay.
  require_no_loss('the update of a single replica',
                  [one for one in requests if one.client.endswith('port')])
  require('the page is new', fetch(port_connection(hosts[1]), '/'), '2')
  require('volumes keep their data, and the setup runs again',
          inside(hosts, 'store', 'cat /var/lib/db/rows /state/setup/runs'),
          'seed\nnew\nran\nran')
  require('so do anonymous volumes and host paths',
          inside(hosts, 'client', 'cat /anonymous/a /node/b'), 'a\nb')
  require('the same files change nothing',
          'No changes' in hosts[0].shell(APPLY.format(2)), True)


def check_move_to_mesh(hosts: list[Host]) -> None:
  hosts[0].shell('mkdir old; cat >old/compose.yaml', stdin='''services:
      web:
        image: busybox:1.36
        command: sh -c 'cd /local; echo up >index.html; httpd -f -p 8081'
        ports: ["8081:8081"]''')
  for overlay, count in (('network: host', 1), ('{}', 1), ('network: mesh', 3)):
    hosts[0].shell('cd old; cat >jaco.yaml; timeout 240 jaco apply --wait',
                   stdin=overlay)
    expect(f'with the overlay "{overlay}", {count} of 3 nodes serve the port',
           lambda: sum(fetch(HTTPConnection(host.address, 8081, 5)) == 'up'
                       for host in hosts), count)


def check_node_loss(hosts: list[Host]) -> None:
  lost = next(host for host in hosts if host.containers('keys', 'web'))
  lost.power_off()
  other = next(host for host in hosts if host is not lost)
  expect('the only replica moves from a lost node',
         lambda: fetch(port_connection(other), '/'), '2')


def main() -> None:
  options = option_parser(__doc__).parse_args()
  with open_hosts(options.programs) as (work, hosts):
    internet.push_busybox(work / 'images')
    for step in (deploy, check_files_and_names, check_update,
                 check_move_to_mesh, check_node_loss):
      step(hosts)


if __name__ == '__main__':
  main()
