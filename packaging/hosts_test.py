#!/usr/bin/env python3
"""Tests the packaged units under real systemd, and a host with Docker.

    hosts_test.py JACOD JACO [TEST...]

Needs root, and the packages systemd-container, dbus and docker.io. It fails
without them, because it runs only on request.
"""

import re
import unittest

from harness.cases import JACO, JACOD
from harness.docker import DockerHost
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.network import Switch
from harness.systemd import SystemdHost

BOOT_ID = 'cat /proc/sys/kernel/random/boot_id'


class HostsTest(unittest.TestCase):

  def setUp(self) -> None:
    self.switch = Switch()
    self.switch.create()
    self.addCleanup(self.switch.close)

  def server(self, number: int) -> SystemdHost:
    host = SystemdHost(self.switch, number)
    self.addCleanup(host.close)
    host.boot()
    host.install_jaco(JACOD, JACO)
    return host

  def test_a_cluster_survives_a_reboot_and_a_power_failure(self) -> None:
    first, second = self.server(1), self.server(2)
    first.run('jaco cluster init; jaco kv put color blue')
    first.expect('jaco node status', 'ready')
    first.write('/root/job.hcl', job(
        'idle', f'update {{\n{QUICK}}}' +
        task('exec sleep 4321').replace('raw_exec', 'exec')))
    first.run('timeout 60 jaco job run job.hcl')
    issued = first.run('jaco node issue-join-token')
    second.run(re.findall('jaco node join .*', issued)[0])

    before = first.run(BOOT_ID)
    first.reboot()
    self.assertNotEqual(first.run(BOOT_ID), before)
    self.assertEqual(first.run(
        'ps -o user= $(systemctl show -P MainPID jacod)').strip(), 'jaco')
    second.expect('jaco kv get color', 'blue')
    first.expect('pgrep -xf "sleep 4321"')

    second.run('jaco kv put color green')
    first.power_off()
    first.boot()
    first.expect('jaco kv get color', 'green')

  def test_docker_keeps_a_volume_across_a_reboot(self) -> None:
    host = DockerHost(self.switch, 1)
    self.addCleanup(host.close)
    host.boot()
    self.assertEqual(host.run('ip route show default; docker images -q'), '')
    host.import_image('box', {'greeting': 'hello'})
    in_container = 'docker run --rm -v kept:/data box sh -c '
    host.run(in_container + '"cp /greeting /data/copy"')
    host.reboot()
    self.assertEqual(host.run(in_container + '"cat /data/copy"'), 'hello')
    self.assertTrue(
        (host.root / 'var/lib/docker/volumes/kept/_data/copy').exists())


if __name__ == '__main__':
  main('mount', 'net', 'pid')
