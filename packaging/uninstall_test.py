#!/usr/bin/env python3
"""Removes and purges the package on hosts that still run a Compose stack.

    uninstall_test.py PACKAGE [TEST...]

Needs root, and the group `system` of tools/install-deps.
"""

import sys
import unittest

from harness import debian
from harness.images import Image
from harness.main import main
from harness.network import Switch
from harness.systemd import SystemdHost

PACKAGE = sys.argv[1]
COMPOSE = '''name: shop
services:
  web:
    image: oci:box
    command: [sh, -c, 'exec -a sleep /programs/sh 4321']
    ports: ['8080:80']
'''
TASK = 'pgrep -xf "sleep 4321"'
# Prints what jaco and its tasks have on a host.
TRACES = '''{ ip -o link | cut -d" " -f2; findmnt -nlo TARGET; nft list tables
  ps -eo comm=; ls -d /var/lib/jaco* /usr/lib/jaco*; } 2>/dev/null |
  grep -E "jaco|veth|dnsmasq|wireguard" || true'''


class UninstallTest(unittest.TestCase):

  def host_with_stack(self, release: int) -> SystemdHost:
    switch = Switch()
    switch.create()
    self.addCleanup(switch.close)
    host = SystemdHost(switch, 1, SYSTEMS[release])
    self.addCleanup(host.close)
    host.boot()
    host.copy(PACKAGE, '/root/jaco.deb')
    host.run('apt-get update; apt-get install --yes ./jaco.deb')
    host.run('jaco cluster init')
    host.expect('jaco node status', 'ready')
    Image({}).write_layout(host.path('/var/lib/jaco-agent/images/box'))
    host.write('/root/compose.yaml', COMPOSE)
    host.run('timeout 120 jaco apply -f compose.yaml')
    host.expect(TASK)
    for trace in 'dnsmasq', 'jacom', 'table ip jaco':
      self.assertIn(trace, host.run(TRACES))
    return host

  def assert_nothing_is_left(self, host: SystemdHost) -> None:
    host.expect(f'! {TASK} && ! pgrep -x jaco-task')
    self.assertEqual(host.run(TRACES), '')

  def test_purge_on_debian_12(self) -> None:
    host = self.host_with_stack(12)
    host.run('apt-mark manual nftables; apt-get purge --yes --autoremove jaco')
    self.assert_nothing_is_left(host)

  def test_remove_and_later_purge_on_debian_13(self) -> None:
    host = self.host_with_stack(13)
    task = host.run(TASK)
    host.run('apt-get remove --yes jaco')
    self.assertEqual(host.run(TASK), task)
    self.assertIn('jacom', host.run(TRACES))
    host.run('apt-get purge --yes jaco')
    self.assert_nothing_is_left(host)


if __name__ == '__main__':
  # Making a system needs the network, which main() leaves.
  SYSTEMS = {release: str(debian.system(release)) for release in (12, 13)}
  main('mount', 'net')
