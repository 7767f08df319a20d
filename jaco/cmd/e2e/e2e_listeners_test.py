#!/usr/bin/env python3
"""Tests the health of services that do not listen on a published port.

    e2e_listeners_test.py JACOD JACO
"""

import pathlib

from harness.containers import ContainersTest
from harness.main import main
from harness.probe import require_programs
from harness.wait import wait

# Starts a server on UDP port 67 when a file appears.
SERVER = ('until [ -e /repaired ]; do sleep 0.1; done; '
          'touch /config; exec udhcpd -f /config')
TWO_SERVERS = ('httpd -p 80; httpd -f -p 90 & '
               'until [ -e /close ]; do sleep 0.1; done; kill $$!; sleep 600')


class ListenersTest(ContainersTest):

  def deploy(self, stack: str, service: str, script: str, ports: str) -> None:
    require_programs('wg', 'dnsmasq', 'haproxy')
    self.begin()
    (self.files / 'compose.yaml').write_text(f'''
name: {stack}
services:
  {service}:
    image: {self.registry.address}/busybox:1
    entrypoint: [sh, -c, "{script}"]
    ports: [{ports}]
    stop_grace_period: 100ms
    deploy: {{update_config: {{monitor: 100ms}}}}''')
    self.apply()

  def apply(self) -> str:
    return self.jaco('apply', '--project-directory', str(self.files), '--wait')

  def test_a_udp_port_without_a_listener_is_not_healthy(self) -> None:
    self.deploy('lan', 'dhcp', SERVER, '"6700:67/udp"')

    def status() -> str:
      return self.node.jaco('status', 'lan').stdout

    wait('the problem', lambda: 'publishes its UDP port 67' in status())
    self.assertIn('degraded', status())
    self.assertIn('is degraded', self.apply())
    self.jaco('exec', 'lan/dhcp', 'sh', '-c', 'touch /repaired')
    wait('the repair', lambda: 'degraded' not in status())
    self.assertIn('healthy', status())

  def test_a_restarted_agent_knows_that_a_port_was_open(self) -> None:
    self.deploy('site', 'web', TWO_SERVERS, '"8080:80", "8090:90"')
    wait('the agent has seen the port', lambda: any(
        '8090' in file.read_text()
        for file in pathlib.Path('/run').glob('*/*/worked')))
    self.jaco('exec', 'site/web', 'sh', '-c', 'touch /close')
    wait('the port closes', lambda: ':005A ' not in self.jaco(
        'exec', 'site/web', 'sh', '-c', 'grep " 0A " /proc/net/tcp*'))
    self.node.kill_agent()
    wait('the problem', lambda: 'published port 8090' in
         self.node.jaco('status', 'site').stdout)


if __name__ == '__main__':
  main('mount', 'net')
