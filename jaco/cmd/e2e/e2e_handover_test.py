#!/usr/bin/env python3
"""Tests that two services do not overlap on data that passes between them.

    e2e_handover_test.py JACOD JACO
"""

import itertools
import tempfile

from harness.containers import ContainersTest
from harness.jobs import QUICK
from harness.main import main
from harness.probe import require_programs
from harness.wait import wait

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
    self.begin(agent_allow_host_paths='true')
    # A path inside the project would become a volume.
    path = self.enterContext(tempfile.TemporaryDirectory())
    for stack, source in ('named', 'data'), ('path', path):
      mount = f'volumes: ["{source}:/data"]'
      self.apply(stack, self.service('app', WRITER % 'app', mount))
      self.apply(stack, self.service('app', IDLE, 'depends_on: [db]') +
                 self.service('db', WRITER % 'db', mount))
      log = self.jaco('exec', f'{stack}/db', 'sh', '-c',
                      'cat /data/log').split()
      self.assertEqual([name for name, _ in itertools.groupby(log)],
                       ['app', 'db'], stack)

  def test_a_group_with_a_canary_hands_over_a_volume_block(self) -> None:
    def group(name: str, writes: bool) -> str:
      script = (WRITER % name if writes else IDLE).replace('$$', '$')
      task = self.container('t', script, more=(
          'volume_mount {\nvolume = "v"\ndestination = "/data"\n}' * writes))
      volume = 'volume "v" {\ntype = "host"\nsource = "data"\n}\n' * writes
      return (f'group "{name}" {{\n{volume}update {{\n{QUICK}canary = 1\n}}\n'
              f'{task.replace("100ms", "5s")}\n}}\n')

    self.begin(agent_host_volumes=f'[data={self.files}]')
    self.run_job(f'job "a" {{\n{group("app", True)}}}')
    self.run_job(f'job "a" {{\n{group("app", False)}{group("db", True)}}}',
                 '--detach')
    log = self.files / 'log'
    wait('the successor writes', lambda: log.read_text().count('db') > 5)
    self.assertEqual(
        [name for name, _ in itertools.groupby(log.read_text().split())],
        ['app', 'db'])


if __name__ == '__main__':
  main('mount', 'net')
