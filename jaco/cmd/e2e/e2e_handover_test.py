#!/usr/bin/env python3
"""Tests that two services do not overlap on data that passes between them.

    e2e_handover_test.py JACOD JACO
"""

import itertools
import os
import tempfile

from harness.containers import ContainersTest
from harness.main import main
from harness.probe import require_programs

# Appends its name to a log, and goes on for a second after SIGTERM.
WRITER = ("trap 'left=10' TERM; left=-1; until [ $$left = 0 ]; do "
          'echo %s >>/data/log; sleep 0.1; left=$$((left - 1)); done')
IDLE = 'trap exit TERM; while sleep 0.1; do :; done'


class HandoverTest(ContainersTest):

  def service(self, name: str, script: str, more: str) -> str:
    return f'''
  {name}:
    image: {self.registry.address}/busybox:1
    entrypoint: [sh, -c, "{script}"]
    deploy: {{update_config: {{monitor: 100ms}}}}
    {more}'''

  def apply(self, stack: str, services: str) -> None:
    (self.files / 'compose.yaml').write_text(
        f'name: {stack}\nvolumes: {{data: {{}}}}\nservices:{services}')
    self.jaco('apply', '--project-directory', str(self.files), '--wait')

  def test_a_waiting_service_stops_before_its_successor_writes(self) -> None:
    require_programs('wg', 'dnsmasq')
    # A path inside the project would become a volume. This one is made before
    # the node, so that it is removed after its writer has stopped.
    path = self.enterContext(tempfile.TemporaryDirectory())
    self.begin(agent_allow_host_paths='true')
    os.mkdir(f'{path}/inner')
    for stack, before, after in (
        ('named', 'data:/data', 'data:/data'),
        ('path', f'{path}/inner:/data', f'{path}/:/outer')):
      self.apply(stack,
                 self.service('app', WRITER % 'app', f'volumes: ["{before}"]'))
      writer = '[ -e /data ] || ln -s /outer/inner /data; ' + WRITER % 'db'
      self.apply(stack, self.service('app', IDLE, 'depends_on: [db]') +
                 self.service('db', writer, f'volumes: ["{after}"]'))
      log = self.jaco('exec', f'{stack}/db', 'sh', '-c',
                      'cat /data/log').split()
      self.assertEqual([name for name, _ in itertools.groupby(log)],
                       ['app', 'db'], stack)

  def test_services_that_share_a_path_do_not_wait_for_each_other(self) -> None:
    require_programs('wg', 'dnsmasq')
    self.begin(agent_allow_host_paths='true')
    path = self.enterContext(tempfile.TemporaryDirectory())
    mount = f'volumes: ["{path}:/data"]\n    stop_grace_period: 10m'

    def stack(version: int) -> str:
      # The old worker exits only after the new server has started.
      worker = (f"trap 'until [ -e /data/{version + 1} ]; do sleep 0.1; done; "
                "exit' TERM; while sleep 0.1; do :; done")
      return (self.service('web', f'touch /data/{version}; {IDLE}', mount) +
              self.service('worker', worker, mount))

    self.apply('shared', stack(1))
    self.apply('shared', stack(2))
    self.assertEqual(sorted(os.listdir(path)), ['1', '2'])


if __name__ == '__main__':
  main('mount', 'net')
