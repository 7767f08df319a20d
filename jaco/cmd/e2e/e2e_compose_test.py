#!/usr/bin/env python3
"""Tests a compose file on the host's network, from `apply` to `delete`.

    e2e_compose_test.py JACOD JACO [TEST...]
"""

import pathlib
import shutil
import unittest

from harness.images import BUSYBOX, Image
from harness.jobs import JobsTest, fetch
from harness.main import main
from harness.network import free_port
from harness.probe import require_containers
from harness.wait import wait

COMPOSE = '''
x-usual: &usual
  image: oci:box
  mem_limit: 32m
  stop_signal: SIGKILL
  deploy:
    update_config: {monitor: 100ms, parallelism: 0}
services:
  web:
    <<: *usual
    command:
      - echo $$MOTTO >/local/version;
        exec httpd -f -p 127.0.0.1:${PORT} -h /local
    environment: [MOTTO]
    ports: ["${PORT}:${PORT}"]
    healthcheck:
      test: [CMD, sh, -c, "wget -O - 127.0.0.1:${PORT}/version"]
      interval: 200ms
      start_period: 1m
  worker:
    <<: *usual
    entrypoint: sh -c 'echo "at $$WEB"; echo oops >&2; exec sleep 600'
    environment:
      WEB: $${service.web}
'''


@unittest.skipUnless(all(map(shutil.which, ['skopeo', 'umoci', BUSYBOX])),
                     'needs skopeo, umoci and busybox-static')
class ComposeTest(JobsTest):

  def setUp(self) -> None:
    super().setUp()
    require_containers()
    self.begin()
    self.assert_isolates()
    Image({}, Entrypoint=['sh', '-c']).write_layout(
        pathlib.Path(self.node.agent_dir, 'images/box'))
    self.port = free_port()
    self.folder = pathlib.Path(self.node.root, 'shop')
    self.folder.mkdir()
    (self.folder / 'compose.yml').write_text(COMPOSE)

  def apply(self, motto: str, entry: str, *flags: str) -> str:
    (self.folder / '.env').write_text(f'MOTTO={motto}\nPORT={self.port}\n')
    overlay = self.folder / 'jaco.yaml'
    overlay.write_text(
        f'deployment: shop\nnetwork: host\nservices: [{entry}]\n')
    return self.jaco('apply', str(overlay), *flags)

  def motto(self) -> str:
    wait('a healthy replica', lambda: bool(self.passing('web')))
    return fetch(self.passing('web')[0])

  def test_apply_update_roll_back_and_delete(self) -> None:
    two = '{name: worker, replicas: 2, placement: spread}'
    self.assertIn('worker', self.apply('open', two, '--dry-run'))
    self.assertEqual(self.jaco('status'), 'No deployments\n')
    self.assertIn('Applied revision: 1\n', self.apply('open', two, '--wait'))
    self.assertEqual(self.motto(), 'open')
    self.assertEqual(self.apply('open', two), 'No changes\n')
    self.assertEqual(self.apply('open', two, '--dry-run'), 'No changes\n')
    self.assertRegex(self.jaco('status', 'shop/worker'),
                     r'(?s)shop +1 +active.*shop-worker-1 +\w+ +node-1 +1 ')
    web = self.passing('web')[0]
    for line in (f'at {web["Address"]}:{self.port}', 'oops'):
      wait(line, lambda: f'[shop-worker-1@node-1] {line}\n' in
           self.jaco('logs', 'shop/worker'))

    pinned = '{name: web, placement: hosts, hosts: [node-1]}'
    self.assertIn('Applied revision: 2\n', self.apply('shut', pinned, '--wait'))
    self.assertEqual(self.motto(), 'shut')
    self.assertIn('Rolled back to revision: 1\n',
                  self.jaco('rollback', 'shop', '--wait'))
    self.assertEqual(self.motto(), 'open')

    self.assertIn('Deleted deployment: shop\n',
                  self.jaco('delete', 'shop', '--wait'))
    self.assertRaises(OSError, fetch, web)
    self.assertIn('not_found', self.jaco('status', 'shop', code=1))

  def test_status_shows_a_check_that_begins_to_fail(self) -> None:
    (self.folder / 'compose.yml').write_text(
        COMPOSE.replace('parallelism: 0', 'parallelism: 1'))
    self.apply('open', '', '--wait')
    for page in pathlib.Path(self.node.agent_dir).glob('*/*/web/local/version'):
      page.unlink()
    wait('a failure', lambda: 'degraded' in self.node.command('status'))
    self.assertRegex(self.jaco('status'), r'shop-web-0 .* failing ')

  def test_problems_name_the_revision(self) -> None:
    (self.folder / 'compose.yml').write_text(COMPOSE.replace(
        '100ms, parallelism: 0', '2m, parallelism: 1'))
    self.apply('open', '')
    wait('a deployment', lambda: bool(self.get('/v1/deployments')))
    self.jaco('deployment', 'fail', self.get('/v1/deployments')[0]['ID'])
    status = self.jaco('status')
    self.assertIn('the deployment of revision 1 has failed', status)
    self.assertNotIn('of version', status)

  def test_global_services_run_on_every_node(self) -> None:
    self.apply('open', '{name: web, placement: global}, '
               '{name: worker, placement: global}')
    self.assertEqual(self.motto(), 'open')
    self.assertIn('shop-web-node-1', self.jaco('status'))
    self.jaco('delete', 'shop', '--wait')


if __name__ == '__main__':
  main()
