#!/usr/bin/env python3
"""Tests that a container that cannot start says why and leaves nothing behind.

    e2e_start_failures_test.py JACOD JACO
"""

import os
import re
import socket
import subprocess

from harness.cases import JACO
from harness.commands import shell
from harness.containers import ContainersTest
from harness.disk import Filler
from harness.images import Image
from harness.jobs import job
from harness.main import main
from harness.wait import wait

PORT = 8080
GROUP = f'''
  network {{
    port "http" {{
      static = {PORT}
      to     = 80
    }}
  }}'''


class StartFailuresTest(ContainersTest):

  def leftovers(self) -> str:
    """Returns the interfaces, rules, mounts and large files of tasks."""
    directory = self.node.agent_dir
    return shell(f'''ip -o link show type veth
        rules="$(/usr/sbin/nft list ruleset)"
        echo "$rules" | grep -w {PORT} || true
        grep {directory}/ /proc/mounts || true
        for namespace in /run/jaco-networks/*/*; do
          grep "^nsfs $namespace " /proc/mounts || true
        done
        find {directory} -type f -size +500k ! -name filler || true''')

  def run_until(self, cause: str, text: str) -> None:
    """Waits for `job run` to print `cause` while it follows the deployment."""
    source, output = self.files / 'job.hcl', self.files / 'output'
    source.write_text(text)
    with output.open('w') as file, subprocess.Popen(
        [JACO, 'job', 'run', source, '--socket', self.node.socket],
        stdout=file, stderr=file) as command:
      try:
        wait(cause, lambda: re.search(cause, output.read_text()))
      finally:
        command.terminate()
        print(output.read_text())

  def expect_failure(self, cause: str, more: str = '') -> None:
    text = job('bad', GROUP + self.container(
        't', 'exec sleep 600', 'ports = ["http"]', more))
    self.run_until(cause, text)
    self.assertRegex(self.jaco('job', 'status', 'bad'), cause)
    self.jaco('job', 'stop', 'bad')
    try:
      wait('the cleanup', lambda: not self.leftovers())
    finally:
      print(self.leftovers())

  def test_a_missing_image(self) -> None:
    self.registry.missing = True
    self.begin()
    self.expect_failure('no such image or tag.*busybox:1.*manifest unknown')

  def test_a_taken_port(self) -> None:
    self.begin()
    with socket.create_server(('', PORT)):
      self.expect_failure(f'{PORT}.* in use')

  def test_a_bad_checksum(self) -> None:
    (self.files / 'big').write_bytes(bytes(1 << 20))
    self.begin()
    self.expect_failure('/big: checksum mismatch', f'''artifact {{
      source = "{self.url}/big?checksum=md5:{'0' * 32}"
    }}''')

  def begin_on_small_disk(self) -> None:
    disk = self.files / 'disk'
    disk.mkdir()
    shell(f'mount -t tmpfs -o size=4m,mode=755 none {disk}')
    self.addCleanup(shell, f'umount --lazy {disk}')
    self.begin(agent_dir=str(disk), agent_disk_mb=1000)

  def test_an_image_that_fills_the_disk(self) -> None:
    self.registry.image = Image({'big': os.urandom(4 << 20).hex()})
    self.begin_on_small_disk()
    self.expect_failure('[Nn]o space left on device')

  def test_a_disk_that_is_already_full(self) -> None:
    self.begin_on_small_disk()
    Filler(self.node.agent_dir).fill()
    self.expect_failure('[Nn]o space left on device')


if __name__ == '__main__':
  main('mount', 'net')
