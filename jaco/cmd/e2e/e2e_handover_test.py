#!/usr/bin/env python3
"""Tests that two services do not overlap on data that passes between them.

    e2e_handover_test.py JACOD JACO
"""

import itertools
import os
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

  def group(self, name: str, place: str, update: str = '') -> str:
    """Returns a group that writes to a path or a static volume, if any."""
    config = block = mount = ''
    if place.startswith('/'):
      config = f'volumes = ["{place}:/data"]'
    elif place:
      block = f'volume "v" {{\ntype = "host"\nsource = "{place}"\n}}\n'
      mount = 'volume_mount {\nvolume = "v"\ndestination = "/data"\n}'
    script = (WRITER % name if place else IDLE).replace('$$', '$')
    task = self.container('t', script, config, mount).replace('100ms', '5s')
    return (f'group "{name}" {{\n{block}update {{\n{QUICK}{update}\n}}\n'
            f'{task}\n}}\n')

  def test_a_path_is_handed_over_under_another_name(self) -> None:
    data, link = self.files / 'data', self.files / 'link'
    data.mkdir()
    link.symlink_to('data')
    log = data / 'log'
    log.touch()
    self.begin(agent_allow_host_paths='true',
               agent_host_volumes=f'[static={data}]')

    def run(*groups: str) -> None:
      self.run_job(f'job "a" {{\n{"".join(groups)}}}', '--detach')

    def expect_writers(*names: str) -> None:
      wait(f'{names[-1]} writes', lambda: log.read_text().count(names[-1]) > 3)
      self.assertEqual(tuple(name for name, _ in itertools.groupby(
          log.read_text().split())), names)

    run(self.group('one', 'static'))
    expect_writers('one')
    run(self.group('two', str(link)))
    expect_writers('one', 'two')
    wait('the update has ended', lambda: self.get(
        '/v1/job/a/deployment')['Status'] == 'successful')
    # The servers let "two" run until its canary is promoted.
    run(self.group('two', '', 'canary = 1'), self.group('three', str(data)))
    wait('"three" waits or writes', lambda: 'three' in log.read_text() or
         'symbolic link' in str(self.get('/v1/job/a/allocations')))
    self.assertNotIn('three', log.read_text())
    wait('the canary is healthy', lambda: self.get('/v1/job/a/deployment')
         ['TaskGroups']['two']['HealthyAllocs'])
    self.jaco('job', 'promote', 'a', '--detach')
    expect_writers('one', 'two', 'three')
    # Groups that share the directory on purpose do not wait for each other.
    run(self.group('three', str(data)), self.group('four', str(link)))
    wait('"four" writes', lambda: 'four' in log.read_text())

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
