#!/usr/bin/env python3
"""Tests lifecycle hooks, change scripts and the deletion of task files.

    e2e_lifecycle_test.py JACOD JACO [TEST...]
"""

import pathlib
import socket
from typing import List

from harness.jobs import HTTPD, QUICK, JobsTest, job, task
from harness.main import main
from harness.wait import wait

NOTE = 'note() { echo "$1" >>"$NOMAD_ALLOC_DIR/data/notes"; }; '
SERVE = (NOTE + 'trap "note $NOMAD_TASK_NAME-stops; exit" TERM; '
         'note $NOMAD_TASK_NAME; sleep 600 & wait')
ONCE = 'restart { attempts = 0 }\nreschedule { attempts = 0 }\n'
UPDATE = f'update {{\n{QUICK}}}\n'


def hook(name: str, when: str, script: str, sidecar: str = 'false') -> str:
  block = f'lifecycle {{\nhook = "{when}"\nsidecar = {sidecar}\n}}'
  return task(script, block).replace('task "t"', f'task "{name}"')


class LifecycleTest(JobsTest):

  def notes(self) -> List[str]:
    """Returns the lines that the tasks have written with `note`."""
    paths = pathlib.Path(self.node.agent_dir).glob('alloc/*/alloc/data/notes')
    return [line for path in paths for line in path.read_text('utf-8').split()]

  def test_hooks_run_in_order_and_their_files_are_collected(self) -> None:
    self.begin()
    init = (NOTE + 'until grep -qs side "$NOMAD_ALLOC_DIR/data/notes"; '
            'do sleep 0.1; done; note init')
    self.run_job(job('app', UPDATE + task(SERVE) +
                     hook('init', 'prestart', init) +
                     hook('side', 'prestart', SERVE, sidecar='true') +
                     hook('last', 'poststop', NOTE + 'note last')))
    wait('the main task', lambda: 't' in self.notes())
    self.jaco('job', 'stop', 'app')
    wait('the poststop task', lambda: 'last' in self.notes())
    self.assertEqual(self.notes(),
                     ['side', 'init', 't', 't-stops', 'side-stops', 'last'])
    wait('the end', lambda: self.get('/v1/job/app')['Status'] == 'dead')
    self.jaco('system', 'gc')
    files = pathlib.Path(self.node.agent_dir, 'alloc')
    wait('the deletion', lambda: not any(files.iterdir()))

  def test_a_failed_prestart_task_is_named(self) -> None:
    self.begin()
    said = self.run_job(job(
        'app', ONCE + task(SERVE) + hook('init', 'prestart', 'exit 7'),
        'type = "batch"'), '--wait', code=1)
    self.assertRegex(said, 'init.*7')
    self.assertEqual(self.notes(), [])

  def test_a_taken_port_is_named(self) -> None:
    self.begin()
    with socket.create_server(('127.0.0.1', 0)) as other:
      port = other.getsockname()[1]
      network = f'network {{\nport "http" {{ static = {port} }}\n}}'
      said = self.run_job(job('app', ONCE + network + task(HTTPD),
                              'type = "batch"'), '--wait', code=1)
    self.assertIn(f':{port}) was already in use', said)

  def test_a_change_script_sees_the_new_file(self) -> None:
    self.begin()
    self.run_job(job('app', UPDATE + task(SERVE, '''
      template {
        data        = "{{ keyOrDefault `color` `none` }}"
        destination = "${NOMAD_ALLOC_DIR}/color"
        splay       = "0s"
        change_mode = "script"
        change_script {
          command = "/bin/sh"
          args    = ["-c", "cd ${NOMAD_ALLOC_DIR}; cat color >>data/notes"]
        }
      }''')))
    wait('the task', self.notes)
    self.jaco('kv', 'put', 'color', 'red')
    wait('the script', lambda: self.notes() == ['t', 'red'])


if __name__ == '__main__':
  main()
