#!/usr/bin/env python3
"""Tests that the revisions of a stack name exact images, and keep them.

    e2e_compose_images_test.py JACOD JACO [TEST...]
"""

import base64
import json
import os
import pathlib
import time
from typing import Any

from harness.commands import shell
from harness.containers import ContainersTest
from harness.images import Image, RegistryHandler
from harness.main import main
from harness.wait import wait

# Each start appends the version of its image to the file $LOG.
SCRIPT = 'cat /version >>$LOG; echo "saw $(cat $LOG)."; exec sleep 600'


class TokenHandler(RegistryHandler):
  """Also serves HEAD, for which it demands a token as Docker Hub does."""

  def handle(self) -> None:
    if self.rfile.peek(1)[:1] == b'H':  # type: ignore[attr-defined]
      self.handle_one_request()
    else:
      super().handle()

  def do_GET(self) -> None:
    if not self.path.startswith('/token?service=s&scope=repository'):
      return super().do_GET()
    self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"token": "t"}')

  def do_HEAD(self) -> None:
    image = self.server.image
    if image is None or self.server.missing or self.server.credentials:
      return self.send_error(503)
    self.send_response(
        200 if self.headers['Authorization'] == 'Bearer t' else 401)
    self.send_header('Docker-Content-Digest', image.manifest['digest'])
    self.send_header(
        'WWW-Authenticate',
        f'Bearer realm="http://{self.server.address}/token",service="s"')
    self.end_headers()


class ComposeImagesTest(ContainersTest):

  def setUp(self) -> None:
    super().setUp()
    self.registry.RequestHandlerClass = TokenHandler
    self.name = f'{self.registry.address}/db'
    os.environ['DOCKER_CONFIG'] = str(self.files)

  def push(self, version: str, padding: int = 0, **config: Any) -> str:
    self.registry.image = Image(
        {'version': version, 'padding': 'x' * padding},
        Cmd=['sh', '-ec', SCRIPT], StopSignal='SIGKILL', **config)
    return str(self.registry.image.manifest['digest'])

  def apply(self, *flags: str, code: int = 0, node: int = 1,
            log: str = '/log', **keys: Any) -> str:
    service = {
        'image': self.name, 'network_mode': 'host', 'restart': 'always',
        'environment': {'LOG': log},
        'deploy': {'update_config': {'monitor': '100ms'}}} | keys
    (self.files / 'compose.yaml').write_text(
        json.dumps({'name': 'shop', 'services': {'db': service}}))
    (self.files / 'jaco.yaml').write_text(
        'network: mesh\n'
        f'services: [{{name: db, placement: hosts, hosts: [node-{node}]}}]')
    return self.jaco('apply', '--project-directory', str(self.files), *flags,
                     code=code)

  def ask(self, job: Any, step: str) -> Any:
    body = json.dumps(
        {'Job': job, 'Images': [{'Group': 'db', 'Task': 'db', 'Step': step}]})

    def result() -> Any:
      return self.node.call('PUT', '/v1/jobs/images', body)[1][0]

    wait(step, lambda: not result()['Pending'])
    return result()

  def await_log(self, text: str) -> None:
    wait(text, lambda: f'saw {text}.' in self.node.jaco('logs', 'shop').stdout)

  def test_an_image_and_its_data_stay_until_a_pull(self) -> None:
    def apply(*flags: str, **keys: Any) -> str:
      return self.apply(*flags, log='/data/log', **keys)

    self.begin(agent_image_cache_mb=1)
    digest = self.push('a', Volumes={'/data': {}})
    self.assertIn('does not pull', apply('--dry-run'))
    self.assertIn('policy is never', apply('--pull', 'never', code=1))
    self.assertEqual(self.registry.asked, [])
    apply('--wait')
    self.assertIn(digest, self.jaco('status', 'shop'))
    self.registry.asked.clear()
    self.assertIn('No changes', apply(pull_policy='always'))
    self.assertNotIn('manifests', str(self.registry.asked))

    self.registry.missing = True
    self.assertIn('db:typo', apply(image=self.name + ':typo', code=1))
    self.registry.missing = False
    self.push('b', Volumes={'/data': {}}, Healthcheck={
        'Test': ['CMD', 'sh', '-c', 'echo ailing; false'],
        'Interval': 200_000_000, 'Retries': 1})
    self.assertIn('No changes', apply(pull_policy='daily'))
    apply('--wait', volumes=['/data'], working_dir='/data')
    self.await_log('aa')
    time.sleep(1.1)  # The last pull must be older than the policy allows.
    apply(pull_policy='every_1s')
    self.await_log('aab')
    wait('the check', lambda: 'ailing' in self.node.command('status'))

    self.registry.asked.clear()
    self.jaco('rollback', 'shop', '--wait')
    self.await_log('aaba')
    self.jaco('alloc', 'restart', self.running('shop')[0]['ID'])
    self.await_log('aabaa')
    self.jaco('delete', 'shop', '--wait')
    apply()
    self.await_log('aabaaa')
    self.assertEqual(self.registry.asked, [])

  def test_a_private_image_moves_without_its_registry(self) -> None:
    self.begin(2, agent_mesh='false')
    self.registry.credentials = base64.b64encode(b'me:a"b').decode()
    (self.files / 'config.json').write_text(json.dumps({'auths': {
        self.registry.address: {'auth': self.registry.credentials}}}))
    self.push('a')
    self.assertIn('--with-registry-auth', self.apply(code=1))
    self.apply('--with-registry-auth', '--wait', volumes=['/v'])
    digest = self.push('b')
    (self.files / 'config.json').unlink()
    self.apply('--pull', 'always', volumes=['/v'])
    self.await_log('b')

    # Pairing the digest with another name does not make it that name's image.
    job = self.get('/v1/job/shop')
    job['TaskGroups'][0]['Tasks'][0]['Config']['image'] = self.name + ':2'
    self.assertEqual(self.ask(job, 'fetch')['Error'], '')
    self.assertEqual(self.ask(job, 'find')['Digest'], '')
    self.apply('-p', 'other', code=1)
    self.jaco('namespace', 'apply', 'team')
    job = self.get('/v1/job/shop') | {'Namespace': 'team'}
    job['TaskGroups'][0]['Tasks'][0]['Templates'] = []
    self.assertIn(digest, str(job))
    self.run_job(json.dumps({'Job': job}), '--detach')
    wait('a refusal', lambda: 'no other node has the image' in str(
        self.get('/v1/job/shop/allocations?namespace=team')))

    self.registry.image = None
    self.apply('--wait', node=2)
    wait('the move', lambda: '@node-2] saw b.' in self.jaco('logs', 'shop'))

  def test_a_full_disk_evicts_only_what_no_revision_names(self) -> None:
    disk = self.files / 'disk'
    disk.mkdir()
    shell(f'mount -t tmpfs -o size=32m,mode=755 none {disk}')
    self.addCleanup(shell, f'umount --lazy {disk}')
    self.begin(agent_dir=str(disk), agent_disk_mb=10000)
    for version in 'ab':
      self.push(version, padding=(version == 'a') * (9 << 20))
      self.apply('--pull', 'always', scale=0)
    self.push('c', padding=9 << 20)
    self.assertIn('no space left', self.apply('--pull', 'always', code=1))
    # The agent does this an hour after the last revision with it has gone.
    min(disk.glob('image-store/held/*'),
        key=lambda link: link.lstat().st_mtime).unlink()
    self.apply('--pull', 'always', scale=0)
    self.assertCountEqual(
        map(pathlib.Path.read_text, disk.glob('image-store/*/*/diff/version')),
        'bc')

  def test_a_volume_inside_another_keeps_its_place(self) -> None:
    self.begin()
    self.push('a', Volumes={'/outer/data': {}})
    self.apply('--wait', log='/outer/data/log', volumes=['/outer'])
    self.apply('--recreate', 'db', log='/outer/data/log',
               volumes=['/outer', '/outer/data'])
    self.await_log('aa')
    logs = pathlib.Path(self.node.agent_dir).glob('volumes/*/data/log')
    self.assertEqual([log.read_text() for log in logs], ['aa'])


if __name__ == '__main__':
  main('mount', 'net')
