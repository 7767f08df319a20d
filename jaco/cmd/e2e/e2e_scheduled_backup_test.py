#!/usr/bin/env python3
"""Restores a cluster from the backups that jacod writes by itself.

    e2e_scheduled_backup_test.py JACOD JACO
"""

import os
import pathlib

from harness.main import main
from harness.wait import wait
from manual_servers import PageTest


class ScheduledBackupTest(PageTest):

  def test_fails_recovers_prunes_and_restores(self) -> None:
    # A file is in the directory's place, and an editor has added a BOM.
    directory = pathlib.Path(self.write('backups', ''))
    key = self.write('key', '\ufeffcorrect horse\r\n')
    host = self.host(1, backup_dir=str(directory), backup_passphrase_file=key,
                     backup_interval='1s', backup_retain='1')
    host.init()
    value = os.urandom(400_000).hex()
    for name in 'abc':
      host.command('kv', 'put', name, '@' + self.write('value', value))

    def is_failing() -> bool:
      return '\njaco_backup_failing 1' in host.command('api', 'GET', '/metrics')
    wait('the failure', is_failing)
    self.assertIn(str(directory), host.jaco('doctor').stdout)

    directory.unlink()
    wait('a backup', lambda: not is_failing())
    first = min(directory.glob('*.backup'))
    wait('its replacement', lambda: not first.exists())
    wait('a partial file', lambda: list(directory.glob('.*.partial')))
    host.kill()

    spare = self.host(2)
    spare.command('restore', str(max(directory.glob('*.backup'))),
                  '--passphrase-file', key)
    self.assertEqual(
        spare.command('kv', 'get', 'c', '--print-value-only').strip(), value)


if __name__ == '__main__':
  main()
