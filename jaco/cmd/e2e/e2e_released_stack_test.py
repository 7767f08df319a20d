#!/usr/bin/env python3
"""Tests that this build runs the Compose stacks that released versions left.

    e2e_released_stack_test.py JACOD JACO FILE...

Each FILE is under testdata/released; README.md there describes them.
"""

import json
import os
import shutil
import stat
import sys
import unittest
from pathlib import Path
from typing import Iterator

from e2e_released import Json, ask, missing
from e2e_released_stack import (HOME, TAR, execute, identity_of, replicas_of,
                                stack_node)
from harness import probe
from harness.commands import run
from harness.images import BUSYBOX
from harness.main import main
from harness.server import Host
from harness.wait import expect, wait

JACOD, JACO = map(os.path.abspath, sys.argv[1:3])
RELEASES = sorted(Path(file).absolute().parent for file in sys.argv[3:]
                  if file.endswith('/stack.json'))


class ReleasedStackTest(unittest.TestCase):

  maxDiff = None

  def each(self) -> Iterator[tuple[Path, Json, Host]]:
    """Yields each release's directory, responses and stopped node."""
    probe.require_containers()
    probe.require_namespaces('mount', 'net')
    probe.require_programs(BUSYBOX, 'dnsmasq', 'haproxy', 'nft', 'skopeo',
                           'umoci', 'wg')
    self.assertTrue(RELEASES)
    for release in RELEASES:
      recorded = json.loads((release / 'stack.json').read_text())
      host = self.enterContext(stack_node(JACOD, JACO))
      self.addCleanup(host.print_logs)
      run(*TAR, '-xf', release / 'stack.tar.xz')
      for socket in recorded['sockets']:
        os.mknod(HOME / socket, stat.S_IFSOCK | 0o600)
      yield release, recorded, host
      self.doCleanups()

  def expect_stack(self, recorded: Json, host: Host, *services: str) -> None:
    for service in services:
      script, output = recorded['reads'][service]
      expect('the files of ' + service,
             lambda: execute(host, service, script), output)
    expect('the published port', lambda: run(
        BUSYBOX, 'wget', '-Y', 'off', '-qO-', '127.0.0.1:8080', seconds=20),
        'welcome\n')
    self.assertEqual(identity_of(host), recorded['identity'])
    self.assertEqual(missing(recorded['job'], ask(host, '/v1/job/shop')), [])

  def replace_web(self, recorded: Json, host: Host) -> None:
    """Has a new allocation download the uploads and mount the old volume."""
    old = recorded['replicas']['web']
    shutil.rmtree(HOME / 'agent/blobs', ignore_errors=True)
    host.command('alloc', 'stop', old, '--detach')
    wait('a new replica', lambda: replicas_of(host).get('web', old) != old)
    self.expect_stack(recorded, host, 'web')
    self.assertTrue(os.listdir(HOME / 'agent/blobs'))

  def test_the_stack_runs_again(self) -> None:
    for _, recorded, host in self.each():
      host.start()
      # The worker's registry is gone, so its image must come from the store.
      self.expect_stack(recorded, host, 'db', 'web', 'worker')
      expect('the same allocations', lambda: replicas_of(host),
             recorded['replicas'])
      self.assertEqual(
          host.command('alloc', 'logs', recorded['replicas']['db']),
          'started\n' * 2)
      self.replace_web(recorded, host)

  def test_a_backup_restores_the_uploads(self) -> None:
    for release, recorded, host in self.each():
      for lost in 'data', 'agent/blobs', 'agent/image-store':
        shutil.rmtree(HOME / lost)
      host.start()
      host.command('restore', f'{release}/stack-backup',
                   '--passphrase-file', f'{release}/passphrase')
      self.expect_stack(recorded, host, 'db', 'web')
      self.replace_web(recorded, host)


if __name__ == '__main__':
  main('mount', 'net')
