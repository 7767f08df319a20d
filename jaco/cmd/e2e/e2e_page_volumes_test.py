#!/usr/bin/python3
"""Tests the web UI's operations on volumes, and the health of their jobs.

    e2e_page_volumes_test.py JACOD JACO
"""

import pathlib
import shutil
import unittest

from e2e_browser import BrowserTest
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.wait import wait

JOB = job('db', f'update {{\n{QUICK}}}\n'
          'volume "v" {\ntype = "host"\nsource = "data"\n}' +
          task('exec sleep 600'))


@unittest.skipUnless(all(map(shutil.which, ['restic', 'rsync'])),
                     'needs restic and rsync')
class VolumesPageTest(BrowserTest):

  def current(self):
    return next(iter(self.get('/v1/volumes')), {})

  def file(self):
    return pathlib.Path(self.current()['HostPath'], 'rows')

  def switch(self, verb, rows):
    """Confirms the dialog, and waits for another copy with `rows`."""
    before = self.current().get('ID')
    self.confirm(verb)
    self.until(verb, lambda: self.current().get('ID', before) != before)
    self.assertEqual(self.file().read_text(), rows)
    self.see('Current copy ' + self.current()['ID'][:8])

  def replace(self, verb, rows):
    self.click(verb, 'dialog')
    self.see('Replace the data', 's old (', within='dialog')
    self.picture('volume-' + verb.lower())
    self.switch('Accept the loss', rows)

  def test_operations(self):
    self.begin(2)
    self.jaco('volume', 'create', '-', given='name = "data"')
    self.run_job(JOB, '--wait')
    self.file().write_text('1')
    other, = {'node-1', 'node-2'} - {self.current()['NodeName']}
    self.assertRegex(self.node.jaco('doctor').stdout, 'NOTE.*node: data')
    passphrase = pathlib.Path(self.node.root, 'passphrase')
    passphrase.touch(0o600)
    passphrase.write_text('a long passphrase')
    self.jaco('volume', 'repository', 'add', 'safe', f'node:{other}',
              '--every=0', f'--passphrase-file={passphrase}')

    self.open(self.node, self.operator, 'volumes')
    self.see('without a recent backup', f'node:{other}')
    self.picture('volumes')
    self.click('data')
    self.click('Back up')
    self.confirm('Back up')
    self.see(' in safe', 'done')
    self.assertNotIn('without a recent', self.node.jaco('doctor').stdout)

    self.file().write_text('22')
    self.click('Restore')
    self.click('List backups', 'dialog')
    backup = self.node.command('volume', 'backups').splitlines()[1].split()[0]
    self.see(backup, within='dialog')
    self.replace('Restore', '1')
    self.click('Adopt')
    self.replace('Adopt', '22')
    self.click('Move')
    self.switch('Move', '22')
    self.assertEqual(self.current()['NodeName'], other)
    self.click('Set standby')
    self.confirm('Set standby')
    self.see('Promote', 'Moved from node')
    self.picture('volume-phone', 390, 'dark')
    self.picture('volume')

    wait('the job', lambda: self.running('db'))
    shutil.rmtree(self.file().parent)
    wait('the loss', lambda: 'or run `jaco volume promote data`' in
         self.node.jaco('job', 'status', 'db').stdout)
    self.assertIn('"db" is failing', self.run_job(JOB, '--wait', code=1))
    self.click('Promote')
    self.see('lacks all later writes', within='dialog')
    self.replace('Promote', '22')

    self.jaco('job', 'stop', 'db')
    wait('the job stops', lambda: not self.running('db'))
    row = f'[data-key="{self.current()["ID"][:8]}"]'
    self.jaco('volume', 'delete', 'data', '--force')
    self.click('Undelete', row)
    self.switch('Undelete', '22')

    self.sign_out()
    self.open(self.node, self.node.token('reader', '--read-only'),
              'volumes/data@default')
    self.see('Current copy')
    self.assertNotIn('Back up', self.text())
    self.assert_no_script_errors()


if __name__ == '__main__':
  main('net')
