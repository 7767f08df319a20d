#!/usr/bin/python3
"""Tests that the CLI and the web UI show a stack in the same terms.

    e2e_page_stack_test.py JACOD JACO [TEST...]
"""

import json

from e2e_browser import BrowserTest
from harness.containers import ContainersTest
from harness.images import Image
from harness.main import main

COMPOSE = '''name: shop
# The old password was hunter2.
x-usual: &usual
  command: [sh, -c, exec sleep 600]
  network_mode: host
  stop_signal: SIGKILL
  deploy: {update_config: {monitor: 100ms}}
services:
  db:
    <<: *usual
    image: ${REGISTRY}/db:1
    environment: {PASSWORD: "${PASSWORD}"}
  web:
    <<: *usual
    image: ${REGISTRY}/web:${TAG}
    healthcheck: {test: [CMD, sh, -c, test -e /works], interval: 1s, retries: 1}
'''


class PageStackTest(BrowserTest, ContainersTest):

  def apply(self, tag, files, *flags):
    self.registry.image = Image(files)
    (self.files / 'compose.yaml').write_text(COMPOSE)
    (self.files / '.env').write_text(
        f'REGISTRY={self.registry.address}\nPASSWORD=sesame\nTAG={tag}\n')
    return self.jaco('apply', '--project-directory', str(self.files), *flags)

  def check_start_after_a_stop_in_steps(self):
    job, step = self.get('/v1/job/shop'), self.get('/v1/job/shop')
    source = self.get('/v1/job/shop/submission')
    step['TaskGroups'][1]['Count'] = 0
    for one in step, {**job, 'Stop': True}:
      body = {'Job': one, 'Submission': source}
      self.assertEqual(
          self.node.ask(self.operator, 'PUT', '/v1/jobs', body).status, 200)
    self.click('Start')
    self.confirm('Start')
    self.see('Starting shop')
    started = self.get('/v1/job/shop')
    self.assertFalse(started['Stop'])
    self.assertEqual(started['TaskGroups'], job['TaskGroups'])
    self.assertEqual(self.get('/v1/job/shop/submission')['Source'], COMPOSE)

  def test_a_broken_update_and_its_rollback(self):
    ContainersTest.setUp(self)
    self.begin()
    progress = self.apply(1, {'works': ''}, '--wait')
    for text in ('shop-web-0 (', ' of revision 1 is successful',
                 'Service "web": 1 of 1', 'Stack "shop" is healthy.'):
      self.assertIn(text, progress)
    self.assertNotRegex(progress, r'Job|Group|version|shop\.web')

    reader = self.node.token('reader', '--role', 'read-only')
    source = '/v1/job/shop/submission'
    self.assertEqual(self.get(source)['Source'], COMPOSE)
    self.assertNotIn('sesame', json.dumps(self.get(source)))
    self.assertEqual(self.node.ask(reader, 'GET', source).status, 404)

    self.apply(2, {})
    self.open(self.node, self.operator, 'jobs/shop@default')
    # The check counts after 30 s, long before the deployment gives up.
    self.see('stack shop: ', 'shop-web-0 on ', within='#problems')
    self.assertEqual(self.run_script(
        '[...document.querySelectorAll("[data-name=Unhealthy]")]'
        '.map(cell => cell.textContent)'), ['0', '1'])
    self.assertNotRegex(self.text('#view'), r'shop\.web|[Vv]ersion|Group')
    self.see('Stacks', within='#sidebar [aria-current]')
    self.picture('stack-failing')
    self.assertRegex(self.jaco('doctor', code=1),
                     r'stack shop: .*\n +shop-web-0 .*\n +Next: `jaco status ')

    self.click('Definition')
    self.see('Definition of revision 2', 'image: ${REGISTRY}/web:${TAG}')
    self.picture('stack-definition')
    self.click('Revisions')
    self.see('web:2) of revision 2')
    self.picture('stack-revisions')

    change = f'web: the image ({self.registry.address}/web:1) of revision 1'
    self.assertIn(f'{change}\nThe rest is unchanged.\n',
                  self.jaco('rollback', 'shop', '--dry-run'))
    self.click('Roll back')
    self.see(change, 'The rest is unchanged.', within='dialog')
    self.assertNotRegex(self.text('dialog'), 'lost|sha256|db')
    self.picture('stack-rollback')
    self.confirm('Roll back')
    self.see('revision 3', within='[data-key=Current]')
    self.check_start_after_a_stop_in_steps()
    self.assert_no_script_errors()

    self.sign_out()
    self.open(self.node, reader, 'jobs/shop@default/definition')
    self.see('Only those who may deploy this stack')
    self.assertNotIn('hunter2', self.text())


if __name__ == '__main__':
  main('mount', 'net')
