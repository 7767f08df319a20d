#!/usr/bin/env python3
"""Tests the packaged units under real systemd, and a host with Docker.

    hosts_test.py JACOD JACO [TEST...]

Needs root, and the packages systemd-container, dbus and docker.io. It fails
without them, because it runs only on request.
"""

import re
import unittest
from pathlib import Path

from harness.cases import JACO, JACOD
from harness.docker import DockerHost
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.network import Switch
from harness.systemd import SystemdHost

MANUAL = Path(__file__).resolve().parents[1] / 'docs/manual'
AGENT_PID = 'systemctl show -P MainPID jaco-agent'
TASK_PID = 'pgrep -xf "sleep 4321"'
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

  def test_one_restart_applies_the_settings_to_server_and_agent(self) -> None:
    host = self.server(1)
    host.run('jaco cluster init')
    host.expect('jaco node status', 'ready')
    host.write('/root/job.hcl', job(
        'idle', f'update {{\n{QUICK}}}' +
        task('exec sleep 4321').replace('raw_exec', 'exec')))
    host.run('timeout 60 jaco job run job.hcl')
    agent, running = host.run(AGENT_PID), host.run(TASK_PID)

    # Without a change, the agent does not depend on its server.
    host.configure('# Only a comment.')
    host.run('systemctl stop jacod; systemctl start jacod')
    self.assertEqual(host.run(AGENT_PID), agent)

    host.run("echo 'node_class: blue' >>/etc/jaco/jacod.yaml")
    for process in 'server', 'agent':
      self.assertRegex(host.attempt('jaco doctor').stdout,
                       f'WARNING +the {process} .*jacod.yaml: node_class\n')
    host.run('systemctl restart jacod')
    self.assertNotEqual(host.run(AGENT_PID), agent)
    host.expect('jaco node status node-1', 'blue')
    host.expect('jaco doctor', 'the agent runs with the current settings')

    host.configure('agent: false')
    host.expect('! systemctl is-active jaco-agent')
    host.run("sed -i '$d' /etc/jaco/jacod.yaml; systemctl restart jacod")
    host.expect('jacod --check-agent')
    self.assertEqual(host.run(TASK_PID), running)

    # An agent that the operator has disabled stays off.
    host.run('systemctl disable --now jaco-agent')
    host.configure('datacenter: east')
    host.run('! systemctl is-active jaco-agent')

  def test_the_doctor_and_a_restore_use_the_settings_of_the_unit(self) -> None:
    host = self.server(1)
    host.run('jaco cluster init; jaco kv put color blue')
    host.run('echo a long passphrase >/run/passphrase; jaco backup '
             '--output /run/backup --passphrase-file /run/passphrase')
    host.write('/etc/jaco/my drill.yaml', 'data_dir: /var/lib/jaco/drill\n')
    host.write('/etc/systemd/system/jacod.service.d/drill.conf',
               '[Service]\n'
               'Environment="JACO_CONFIG=/etc/jaco/my drill.yaml"\n')
    host.run('systemctl daemon-reload; systemctl stop jacod; '
             'chown jaco /run/backup /run/passphrase')
    self.assertIn('the settings in /etc/jaco/my drill.yaml are valid',
                  host.attempt('jaco doctor').stdout)
    self.assertIn('the cluster is in /var/lib/jaco/drill', host.run(
        'setpriv --reuid jaco --regid jaco --init-groups '
        'jaco restore /run/backup --passphrase-file /run/passphrase'))
    host.run('systemctl start jacod')
    host.expect('jaco kv get color', 'blue')

  def test_the_seal_key_of_the_manual_satisfies_the_doctor(self) -> None:
    host = self.server(1)
    host.run('jaco cluster init')
    host.expect('jaco doctor', 'has no seal key')
    section = (MANUAL / 'operate/security.md').read_text().split(
        '## Secrets on the disk')[1]
    host.run(section.split('```sh')[1].split('```')[0])
    host.expect('jaco doctor', 'Production checklist')
    self.assertNotIn('seal key', host.run('jaco doctor'))
    agent = host.run(AGENT_PID)
    host.run('systemctl restart jacod')
    self.assertEqual(host.run(AGENT_PID), agent)
    host.reboot()
    host.expect('jaco kv put color blue')
    host.run('test ! -e /run/jaco-seal-key')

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
