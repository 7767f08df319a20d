#!/usr/bin/env python3
"""Tests how local files and built images reach a node.

    e2e_uploads_test.py JACOD JACO [TEST...]
"""

import hashlib
import json
import os
import pathlib
import re
import shutil
import unittest
from unittest import mock

from harness.containers import ContainersTest
from harness.images import BUSYBOX
from harness.main import main
from harness.wait import wait

COMPOSE = '''
name: shop
services:
  web:
    build:
      context: app
      network: host
      args: {GREETING: "hello, you"}
      secrets: [word]
      # buildah 1.39 would raise these, which a test's host may forbid.
      ulimits: {nofile: 1024, nproc: 4096}
    network_mode: none
    stop_signal: SIGKILL
    user: "1234"
    volumes: ["./site:/site:ro"]
    deploy:
      update_config: {monitor: 100ms}
secrets:
  word: {environment: WORD}
'''

DOCKERFILE = '''
FROM scratch
COPY sh /bin/sh
ARG GREETING
RUN --mount=type=secret,id=word echo $GREETING $(wc -c </run/secrets/word) >/a
COPY version /b
CMD echo $(cat /a /b /site/link); exec sleep 600
'''


@unittest.skipUnless(shutil.which('buildah'), 'needs buildah')
class UploadsTest(ContainersTest):

  def write(self, name: str, text: str) -> None:
    (self.files / name).parent.mkdir(exist_ok=True)
    (self.files / name).write_text(text)

  def create_project(self) -> None:
    self.write('storage.conf', f'''[storage]
        driver = "vfs"
        graphroot = "{self.files}/graph"
        runroot = "{self.files}/run"''')
    (self.files / 'tmp').mkdir()
    self.enterContext(mock.patch.dict(
        os.environ, CONTAINERS_STORAGE_CONF=f'{self.files}/storage.conf',
        TMPDIR=f'{self.files}/tmp'))
    self.write('compose.yaml', COMPOSE)
    self.write('.env', 'WORD=four')
    self.write('app/Dockerfile', DOCKERFILE)
    self.write('app/version', 'v1\n')
    self.write('site/page', 'open')
    (self.files / 'site/page').chmod(0o600)
    (self.files / 'site/link').symlink_to('/site/page')
    shutil.copy(BUSYBOX, self.files / 'app/sh')

  def apply(self, code: int = 0) -> str:
    return self.jaco('apply', '-f', f'{self.files}/compose.yaml', code=code)

  def expect_output(self, text: str) -> None:
    wait(text, lambda: f'hello, you 4 {text}' in self.log_of('shop'))

  def chunks(self) -> list[str]:
    return self.node.jaco('kv', 'get', '--prefix', '--keys-only',
                          '~jaco/uploads/').stdout.split()

  def test_build_update_restore_and_collect(self) -> None:
    self.begin()
    self.create_project()
    self.assertIn('Uploading layer 1 ', self.apply())
    self.expect_output('v1 open')
    (self.files / 'site/page').touch()
    again = self.apply()
    self.assertIn('No changes', again)
    self.assertNotIn('Uploading', again)
    snapshot = f'{self.files}/snapshot'
    self.jaco('operator', 'snapshot', 'save', snapshot)

    self.write('app/version', 'v2\n')
    self.write('site/page', 'shut')
    self.assertEqual(re.findall(r'Uploading layer (\d)', self.apply()), ['3'])
    self.expect_output('v2 shut')
    chunks = self.chunks()
    self.jaco('kv', 'del', chunks[-1])
    self.assertEqual(self.apply().count('Uploading'), 1)
    self.assertEqual(self.chunks(), chunks)

    self.write('app/Dockerfile', 'FROM scratch\nCOPY missing /')
    self.assertIn('cannot build service "web"', self.apply(code=1))
    self.assertEqual(list(self.files.glob('tmp/jaco-*')), [])

    self.jaco('delete', 'shop', '--wait')
    wait('no chunks',
         lambda: bool(self.jaco('system', 'gc')) and not self.chunks())
    cache = pathlib.Path(self.node.agent_dir, 'blobs')
    shutil.rmtree(cache)
    self.jaco('operator', 'snapshot', 'restore', snapshot)
    wait('new downloads', lambda: len(list(cache.glob('*'))) == 6)
    self.expect_output('v1 open')
    self.jaco('delete', 'shop', '--wait')

  def test_up_deploys_the_image_that_was_built(self) -> None:
    self.begin()
    self.create_project()
    self.enterContext(mock.patch.dict(os.environ,
                                      XDG_CACHE_HOME=f'{self.files}/cache'))
    compose = 'compose', '-f', f'{self.files}/compose.yaml'
    self.assertIn('there is no image',
                  self.jaco(*compose, 'up', '-d', '--no-build', code=1))
    for built, edited in ('v1', 'v2'), ('v2', 'v3'):
      self.jaco(*compose, 'build')
      self.write('app/version', edited + '\n')
      self.jaco(*compose, 'up', '-d', '--no-build')
      self.expect_output(built + ' open')
    for flags in ['--build'], []:
      self.assertIn('v3', self.jaco(*compose, 'run', *flags, '--entrypoint=',
                                    'web', 'sh', '-c', 'echo $(cat /b)'))
    self.jaco('delete', 'shop', '--wait')

  def test_up_deploys_no_other_or_older_build(self) -> None:
    self.begin()
    self.create_project()
    self.enterContext(mock.patch.dict(os.environ,
                                      XDG_CACHE_HOME=f'{self.files}/cache'))
    compose = 'compose', '-f', f'{self.files}/compose.yaml'
    self.write('dev.yaml', 'services: {web: {build: {dockerfile: Dev}}}')
    self.write('app/Dev', (self.files / 'app/Dockerfile').read_text())
    self.jaco(*compose, '-f', f'{self.files}/dev.yaml', 'build')
    self.assertIn('there is no image',
                  self.jaco(*compose, 'up', '-d', '--no-build', code=1))
    self.write('dev.yaml', 'services: {web: {build: {args: {GREETING: hi}}}}')
    self.jaco(*compose, '-f', f'{self.files}/dev.yaml', 'build')
    self.assertIn('other arguments', self.jaco(*compose, 'up', '-d'))
    self.write('app/version', 'v2\n')
    self.jaco('apply', '--wait', *compose[1:])
    self.jaco(*compose, 'down')
    self.jaco(*compose, 'up', '-d')
    self.expect_output('v2 open')
    self.jaco('delete', 'shop', '--wait')

  def test_a_changed_bind_mount_is_built_again(self) -> None:
    self.begin()
    self.create_project()
    self.write('app/Dockerfile', DOCKERFILE.replace(
        'COPY version /b', 'RUN --mount=type=bind,target=/c cp /c/version /b'))
    for version in ('v1', 'v2'):
      self.write('app/version', version + '\n')
      self.apply()
      self.expect_output(version + ' open')
    self.jaco('delete', 'shop', '--wait')

  def test_a_token_uploads_only_to_its_namespace(self) -> None:
    self.node = self.cluster(1)[0]
    self.jaco('namespace', 'apply', 'team')
    self.node.ask(self.operator, 'PUT', '/v1/acl/policy/team', {
        'Name': 'team', 'Rules': 'namespace "team" { policy = "write" }'})
    token = self.node.token('team', '--policy', 'team')
    path = '/v1/upload/sha256:' + hashlib.sha256(
        json.dumps('data').encode()).hexdigest()
    for rest, status in [('?size=6', 403), ('/chunk?number=0', 403),
                         ('?size=6&namespace=*', 403),
                         ('/chunk?number=0&namespace=team', 404),
                         ('?namespace=team', 400),
                         ('0?size=6&namespace=team', 400),
                         ('?size=3000000000&namespace=team', 413),
                         ('?size=6&namespace=team', 200),
                         ('/chunk?number=1&namespace=team', 400),
                         ('/chunk?number=0&namespace=team', 200)]:
      answer = self.node.ask(token, 'PUT', path + rest, 'data')
      self.assertEqual(answer.status, status, (rest, answer))
    for namespace, missing in [('team', []), ('default', [0])]:
      self.assertEqual(
          self.node.call('PUT', f'{path}?size=6&namespace={namespace}')[1],
          {'Complete': not missing, 'ChunkSize': 524288, 'Missing': missing})


if __name__ == '__main__':
  main('mount', 'net')
