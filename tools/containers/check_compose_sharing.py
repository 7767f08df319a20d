#!/usr/bin/env python3
"""Runs fixed addresses, hooks, shared namespaces and a global service.

Needs root, and the groups `test` and `containers` of tools/install-deps.
"""

from pathlib import Path

from check_stack import require
from harness.wait import expect
from lab import option_parser
from stack import internet
from stack.hosts import Container, Host, open_hosts
from stack.load import fetch, port_connection
from stack.tutorial import Tutorial

APPLY = 'VERSION={} PORT={} timeout 240 jaco apply --wait -p {}'
WHO = 'timeout 5 wget -qO- 172.20.0.5:8000/cgi-bin/who'


def agents(hosts: list[Host], name: str = 'one') -> list[Container]:
  return [one for host in hosts for one in host.containers(name, 'agent')]


def expect_version(hosts: list[Host], name: str, version: str) -> None:
  expect(f'on every node, the fixed address of "{name}" leads to {version}',
         lambda: [one.shell(WHO).split()[0] for one in agents(hosts, name)],
         [version] * 3)


def deploy(hosts: list[Host]) -> None:
  Tutorial(hosts).follow('Create the cluster')
  project = Path(__file__).parent / 'stack/sharing.yaml'
  hosts[0].shell('cat >compose.yaml', stdin=project.read_text())
  hosts[0].shell(APPLY.format('a', 8080, 'one'))
  hosts[0].shell(APPLY.format('b', 8081, 'two'))


def check_addresses(hosts: list[Host]) -> None:
  expect_version(hosts, 'one', 'a')
  expect_version(hosts, 'two', 'b')
  server, = (one for host in hosts for one in host.containers('one', 'server'))
  source = agents(hosts)[0].shell(WHO).split()[1]
  require('a client has an address of ip_range',
          source in ('172.20.0.2', '172.20.0.3'), True)
  require('its name resolves to that', server.resolve('agent'), {source})
  require('which leads to a replica', server.reaches(source, 7000), True)
  require('a published port keeps the address of its client',
          {fetch(port_connection(host), '/cgi-bin/who') for host in hosts},
          {f'a {internet.GATEWAY}'})


def check_hooks_and_namespaces(hosts: list[Host]) -> None:
  client = agents(hosts)[0]
  require('the hooks ran in order, and /dev/shm is shared',
          client.shell('wget -qO- side:9000/hooks'), '0 /bin inner\n1000')
  require('processes are shared',
          client.shell('wget -qO- side:9000/pid') != '', True)
  hosts[0].shell(
      'timeout 20 jaco apply -p bad -f /dev/stdin || true',
      stdin="""services:
        web: {image: 'busybox:1.36', command: sleep 9999, restart: 'no',
              post_start: [{command: 'false'}]}""")
  expect('a failed hook is named',
         lambda: 'post_start hook' in hosts[0].shell('jaco job status bad'),
         True)


def check_update(hosts: list[Host]) -> None:
  server, = (one for host in hosts for one in host.containers('one', 'server'))
  old = server.shell(
      r"tr '\0' '\n' </proc/1/environ | sed -n s/^NOMAD_ALLOC_ID=//p")
  hosts[0].shell(APPLY.format('c', 8080, 'one'))
  expect_version(hosts, 'one', 'c')
  expect('pre_stop ran while the server was up',
         lambda: hosts[0].shell(f'jaco alloc logs --stderr {old} server'),
         'a 172.20.0.5')
  expect('a hook that hangs does not withhold the stop signal',
         lambda: 'Exit Code: 143' in hosts[0].shell(f'jaco alloc status {old}'),
         True)


def check_drain(hosts: list[Host]) -> None:
  host = next(host for host in hosts if host.containers('one', 'server'))
  hosts[0].shell(f'timeout 240 jaco node drain {host.name}')
  expect('a drain stops the global replica, and the address follows the server',
         lambda: [one.shell(WHO)[0] for one in agents(hosts)], ['c', 'c'])


def main() -> None:
  options = option_parser(__doc__).parse_args()
  with open_hosts(options.programs) as (work, hosts):
    internet.push_busybox(work / 'images')
    for step in (deploy, check_addresses, check_hooks_and_namespaces,
                 check_update, check_drain):
      step(hosts)


if __name__ == '__main__':
  main()
