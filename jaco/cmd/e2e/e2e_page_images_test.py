#!/usr/bin/python3
"""Tests that a stack from the web UI has exact images and keeps their volumes.

    e2e_page_images_test.py JACOD JACO [TEST...]
"""

import json

from e2e_browser import BrowserTest
from harness.containers import ContainersTest
from harness.images import Image
from harness.main import main
from harness.wait import wait

SCRIPT = 'cat /version >>/v/log; echo "saw $(cat /v/log)."; exec sleep 600'


class PageImagesTest(BrowserTest, ContainersTest):

  def push(self, version):
    self.registry.image = Image({'version': version}, Cmd=['sh', '-c', SCRIPT],
                                StopSignal='SIGKILL', Volumes={'/v': {}})

  def plan(self, **keys):
    self.paste('[name=source]', json.dumps({'services': {'db': {
        'image': f'{self.registry.address}/db', 'network_mode': 'host',
        **keys}}}))
    self.click('Plan')

  def deploy(self, log, **keys):
    self.plan(**keys)
    self.confirm('Run')
    wait(log, lambda: f'saw {log}.' in self.node.jaco('logs', 'shop').stdout)
    self.click('Edit')

  def test_an_edit_keeps_the_image_and_its_volume(self):
    ContainersTest.setUp(self)
    self.begin()
    self.open(self.node, self.operator, 'stacks')
    self.click('Run a stack')
    self.paste('[name=project]', 'shop')
    self.push('1')
    self.deploy('1')
    self.push('2')
    self.deploy('11', environment={'A': 'b'})
    self.deploy('112', pull_policy='always')
    self.registry.missing = True
    self.plan(image=f'{self.registry.address}/db:typo')
    self.see('Cannot get the image', within='main')
    self.assert_no_script_errors()

    # Other clients of the route get a job that older agents can run.
    _, parsed = self.node.call('PUT', '/v1/compose/parse', json.dumps(
        {'Name': 'old', 'Compose': 'services: {db: {image: db}}'}))
    self.assertFalse(parsed['Job']['TaskGroups'][0].get('Durable'))
    self.assertTrue(self.get('/v1/job/shop')['TaskGroups'][0]['Durable'])


if __name__ == '__main__':
  main('mount', 'net')
