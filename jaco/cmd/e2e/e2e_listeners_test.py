#!/usr/bin/env python3
"""Tests the health of services whose ports the proxy cannot check.

    e2e_listeners_test.py JACOD JACO
"""

from harness.containers import ContainersTest
from harness.main import main
from harness.probe import require_programs
from harness.wait import wait

# Starts a server on UDP port 67 when a file appears.
SERVER = ('until [ -e /repaired ]; do sleep 0.1; done; '
          'touch /config; exec udhcpd -f /config')


class ListenersTest(ContainersTest):

  def test_a_udp_port_without_a_listener_is_not_healthy(self) -> None:
    require_programs('wg', 'dnsmasq', 'haproxy')
    self.begin()
    (self.files / 'compose.yaml').write_text(f'''
name: lan
services:
  dhcp:
    image: {self.registry.address}/busybox:1
    entrypoint: [sh, -c, "{SERVER}"]
    ports: ["6700:67/udp"]
    stop_grace_period: 100ms
    deploy: {{update_config: {{monitor: 100ms}}}}''')
    apply = 'apply', '--project-directory', str(self.files), '--wait'
    self.jaco(*apply)

    def status() -> str:
      return self.node.jaco('status', 'lan').stdout

    wait('the problem', lambda: 'publishes its UDP port 67' in status())
    self.assertIn('degraded', status())
    self.assertIn('is degraded', self.jaco(*apply))
    self.jaco('exec', 'lan/dhcp', 'sh', '-c', 'touch /repaired')
    wait('the repair', lambda: 'degraded' not in status())
    self.assertIn('healthy', status())


if __name__ == '__main__':
  main('mount', 'net')
