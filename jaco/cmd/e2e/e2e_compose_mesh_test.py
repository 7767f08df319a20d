#!/usr/bin/env python3
"""Tests the compose commands with secrets, files, volumes and private images.

    e2e_compose_mesh_test.py JACOD JACO
"""

import base64
import json
import os
import re
import shutil
import subprocess
import unittest

from harness.commands import shell
from harness.containers import ContainersTest
from harness.main import main
from harness.wait import wait

COMPOSE = '''
name: shop
x-usual: &usual
  image: ${REGISTRY}/busybox:1
  entrypoint: [sh, -ec]
  stop_signal: SIGKILL
  secrets: [pin]
  volumes: [data:/data, ./motto:/motto:ro]
  deploy: {update_config: {monitor: 100ms}}
services:
  migrate:
    <<: *usual
    command: [cat /motto /run/secrets/pin >>/data/history]
  web:
    <<: *usual
    command:
      - env; grep -rs . /secrets || true; echo "saw $$(cat /data/history)";
        exec sleep 600
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: {}}
secrets: {pin: {file: pin}}
'''
HABITS = '''
name: shop
x-usual: &usual
  image: ${REGISTRY}/busybox:1
  entrypoint: [sh, -ec]
  stop_signal: SIGKILL
  volumes: [data:/data]
  deploy: {update_config: {monitor: 100ms}}
services:
  migrate: {<<: *usual, command: [echo -n m >>/data/history]}
  worker: {<<: *usual, command: [exec sleep 600], scale: 2}
  web:
    <<: *usual
    command: ['echo -n "$$TEXT" >>/data/history; exec busybox httpd -fh /data']
    environment: {TEXT: '%s'}
    ports: ['8080:80']
    healthcheck: %s
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: {}}
'''


@unittest.skipUnless(all(map(shutil.which, ['wg', '/usr/sbin/dnsmasq'])),
                     'needs wireguard-tools and dnsmasq-base')
class ComposeMeshTest(ContainersTest):

  def setUp(self) -> None:
    super().setUp()
    self.begin()
    self.registry.credentials = base64.b64encode(b'me:sesame #"$\\').decode()
    (self.files / 'config.json').write_text(json.dumps({'auths': {
        self.registry.address: {'auth': self.registry.credentials}}}))
    (self.files / 'compose.yaml').write_text(COMPOSE)
    os.environ.update(DOCKER_CONFIG=str(self.files),
                      REGISTRY=self.registry.address)

  def apply(self, motto: str, pin: str, *flags: str) -> str:
    (self.files / 'motto').write_text(motto)
    (self.files / 'pin').write_text(pin)
    return self.jaco('apply', '--project-directory', str(self.files), *flags)

  def await_history(self, text: str) -> None:
    wait(text, lambda: f'] saw {text}\n' in self.jaco('logs', 'shop/web'))

  def test_apply_update_roll_back_and_delete(self) -> None:
    self.assertIn('web', self.apply('a', '1', '--dry-run'))
    self.assertEqual(self.get('/v1/vars'), [])
    self.apply('a', '1', '--with-registry-auth', '--wait')
    self.await_history('a1')
    self.assertRegex(self.jaco('status'),
                     r'migrate-0 .* complete .*\n.*web-0 .* 10\.248\.')
    self.assertNotIn('sesame', self.jaco('logs', 'shop'))
    self.assertEqual(subprocess.run(
        ['grep', '-rls', '-D', 'skip', 'sesame', self.node.root],
        stdout=subprocess.PIPE, check=False).stdout, b'')
    self.assertIn('No changes\n', self.apply('a', '1', '--wait'))
    self.assertIn('pin_2', self.apply('a', '2', '--dry-run'))

    self.apply('b', '2', '--wait')
    self.await_history('a1b2')
    self.jaco('rollback', 'shop', '--wait')
    self.await_history('a1b2a1')

    self.assertIn('Kept volume', self.jaco('delete', 'shop', '--wait'))
    self.assertEqual(self.get('/v1/vars'), [])
    self.apply('c', '3', '--with-registry-auth', '--wait')
    self.await_history('a1b2a1c3')
    self.assertIn('Deleted volume', self.jaco('delete', 'shop', '--volumes'))
    self.assertEqual(self.get('/v1/volumes'), [])

  @unittest.skipUnless(shutil.which('/usr/sbin/haproxy'), 'needs haproxy')
  def test_what_projects_expect_from_docker(self) -> None:
    def update(text: str, check: str, history: str, *flags: str) -> None:
      (self.files / 'compose.yaml').write_text(HABITS % (text, check))
      self.apply('a', '1', '--with-registry-auth', *flags)
      wait(history, lambda: history == shell(
          'curl -sm 2 --noproxy "*" 127.0.0.1:8080/history || true'))

    def addresses(name: str) -> list[str]:
      return sorted(re.findall(r'10\.248\.\S+', self.jaco(
          'exec', 'shop/web', '--', 'sh', '-c', 'nslookup -type=a ' + name)))

    update('$${service.name}', '{disable: true}', 'm${service.name}', '--wait')
    (first,), (second,) = map(addresses, ['shop-worker-1', 'shop-worker-2'])
    self.assertEqual(addresses('worker.shop_default'), sorted([first, second]))
    update('2', '{test: no-curl, retries: 1}', 'm${service.name}m2')
    self.assertNotRegex(self.jaco('status'), r'web-0 .* healthy')

  @unittest.skipUnless(shutil.which('/usr/sbin/haproxy'), 'needs haproxy')
  def test_a_former_proxy_does_not_drop_a_served_route(self) -> None:
    def apply(other: str, host: str = 'VIRTUAL_HOST', code: int = 0) -> str:
      (self.files / 'compose.yaml').write_text(
          'name: shop\nservices:\n'
          '  web: {image: "${REGISTRY}/busybox:1", scale: 0,\n'
          f'    environment: [{host}=a.test]}}\n'
          f'  z: {{{other}, volumes: ["./pin:/etc/nginx/htpasswd:ro"]}}')
      return self.jaco('apply', '--project-directory', str(self.files),
                       code=code)

    def is_served() -> bool:
      return any(group.get('Routes')
                 for group in self.get('/v1/job/shop')['TaskGroups'])

    (self.files / 'pin').write_text('1')
    proxy = 'image: nginx-proxy, profiles: [old]'
    self.assertIn('is not served', apply(proxy))
    self.assertFalse(is_served())
    other = 'image: "${REGISTRY}/busybox:1", scale: 0'
    opening = 'make a.test reachable without'
    guarded = 'NETWORK_ACCESS=internal, VIRTUAL_HOST'
    self.assertNotIn(opening, apply(other, guarded))
    self.assertTrue(is_served())
    self.assertIn(opening, apply(other))
    self.assertNotIn(opening, apply(other))
    self.assertIn('would stop serving a.test', apply(proxy, code=1))
    self.assertTrue(is_served())
    self.jaco('job', 'stop', 'shop')
    self.assertIn('would stop serving a.test', apply(proxy, code=1))
    apply(proxy, host='FORMER_HOST')
    self.assertFalse(is_served())

  @unittest.skipUnless(shutil.which('/usr/sbin/haproxy'), 'needs haproxy')
  def test_a_disabled_agent_removes_the_proxy_and_the_mesh(self) -> None:
    (self.files / 'compose.yaml').write_text(
        'name: shop\nservices: {web: {image: "${REGISTRY}/busybox:1", '
        'ports: ["8080:80"], deploy: {replicas: 0}}}')

    def leftovers() -> list[bool]:
      text = shell('ss -Hltn; ip link; ip rule; /usr/sbin/nft list tables')
      return [word in text for word in (':8080 ', 'jacom', 'blackhole')]

    def disable() -> None:
      subprocess.run(
          [self.node.programs[0], '--agent', '--config', self.node.config],
          env=dict(os.environ, JACO_AGENT='false'), check=True)

    self.apply('a', '1')
    wait('the ingress', lambda: all(leftovers()))
    disable()  # Another agent has the directory.
    self.node.kill()
    self.node.kill_agent()
    self.assertEqual(leftovers(), [True] * 3)
    disable()
    self.assertEqual(leftovers(), [False] * 3)


if __name__ == '__main__':
  main('mount', 'net')
