"""The containers of a mixed cluster, which new agents must take over."""

import contextlib
import difflib
from pathlib import Path
from typing import Any

from e2e_released import Json, ask, missing
from harness.commands import run
from harness.images import BUSYBOX, Image, Registry
from harness.server import Host
from harness.wait import Failure, check, expect, wait

HERE = Path(__file__).parent
TASKS = ('confined', 'trusted', 'sandboxed')


class Allocation:
  """The allocation of options.nomad on one node."""

  def __init__(self, host: Host) -> None:
    self.host = host

    def running() -> list[str]:
      return [one['ID'] for one in ask(host, '/v1/job/options/allocations') if
              (one['NodeName'], one['ClientStatus']) == (host.name, 'running')]
    wait('containers on ' + host.name, running, pause=0.2)
    self.id = running()[0]
    # The lines that each task must have logged, and its number of restarts.
    self._logs: dict[str, list[str]] = {task: [] for task in TASKS}
    self._restarts = 0
    self.expect_logged('started')
    self._expect_running()
    self.execute('confined', f'echo {self.id} | tee /data/kept /secrets/kept')
    self._runs = self._read_runs()

  def _expect(self, what: str, observe: Any, wanted: object) -> None:
    with contextlib.redirect_stdout(None):
      expect(f'{what} on {self.host.name}', observe, wanted)

  def _alloc(self, verb: str, *arguments: str) -> str:
    return self.host.command('alloc', verb, self.id, *arguments)

  def _states(self) -> Json:
    return dict(ask(self.host, '/v1/allocation/' + self.id)['TaskStates'])

  def _read(self, task: str, name: str) -> str:
    return Path(self.host.agent_dir, 'alloc', self.id, task, 'local',
                name).read_text()

  def _read_runs(self) -> list[str]:
    """Returns the random IDs that the tasks generate at each start."""
    return [self._read(task, 'run') for task in TASKS]

  def _expect_running(self) -> None:
    self._expect('the states and restarts', lambda: {
        (state['State'], state['Restarts'])
        for state in self._states().values()}, {('running', self._restarts)})

  def _expect_checks(self, status: str) -> None:
    self._expect('the checks', lambda: [one['Status'] for one in ask(
        self.host, f'/v1/client/allocation/{self.id}/checks').values()],
        [status] * 2)

  def _fetch(self, path: str) -> str:
    """Requests a file of the volume through the published port."""
    for one in ask(self.host, '/v1/service/options'):
      if one['AllocID'] == self.id:
        return run(BUSYBOX, 'wget', '-Y', 'off', '-qO-',
                   f'{one["Address"]}:{one["Port"]}/{path}', seconds=20)
    raise Failure('the service is not registered')

  def effects(self) -> list[str]:
    """Returns what the tasks saw of their options when they started."""
    return [f'{task}: {line}' for task in TASKS
            for line in self._read(task, 'effects').splitlines()]

  def execute(self, task: str, script: str, stdin: str = '') -> str:
    return run(self.host.programs[1], '--socket', self.host.socket, 'alloc',
               'exec', '--task', task, self.id, 'sh', '-ec', script,
               stdin=stdin, seconds=60)

  def expect_logged(self, *lines: str, tasks: tuple[str, ...] = TASKS) -> None:
    """Waits until the logs have grown by exactly `lines`."""
    for task in tasks:
      self._logs[task] += lines
      self._expect('the log of ' + task,
                   lambda: self._alloc('logs', task).split(), self._logs[task])

  def check_undisturbed(self) -> None:
    """Checks that the same processes still serve the volume's data."""
    self.expect_logged()  # Also waits until the agent responds.
    self._expect_checks('success')
    check(self._read_runs() == self._runs,
          f'a container on {self.host.name} has restarted: {self._states()}')
    self._expect_running()
    self._expect('the volume', lambda: self._fetch('kept'), self.id + '\n')

  def operate(self, motto: str) -> None:
    """Uses the tasks without restarting them, after a change of the motto."""
    self.expect_logged('HUP', tasks=('confined',))
    self._expect('the templates and secrets', lambda: self.execute(
        'confined', 'cat /motto /secrets/motto /secrets/kept; id -u; echo $PIN'
    ), f'{motto}{motto}{self.id}\n1234\n4711\n')
    for task in TASKS:
      output = self.execute(task, 'cat; echo $NOMAD_TASK_NAME', stdin='in ')
      check(output == f'in {task}\n', f'exec in {task} printed {output!r}')
    self._alloc('signal', '-s', 'USR1')
    self.expect_logged('USR1')
    self.execute('confined', 'rm /data/healthy')
    self._expect_checks('failure')
    self.execute('confined', 'touch /data/healthy')
    self.check_undisturbed()

  def _expect_restart(self, *hooks: str) -> None:
    self._restarts += 1
    self._runs = self._read_runs()
    self.check_undisturbed()
    self._expect('the hooks and secrets', lambda: self.execute(
        'confined', 'cat /data/hooks /secrets/kept').split(), [*hooks, self.id])

  def restart(self) -> None:
    self._alloc('restart')
    self.expect_logged('stopped', 'started')
    self._expect_restart('post_start', 'pre_stop', 'post_start')

  def crash(self) -> None:
    """Makes the tasks exit with 7, so that their restart policy applies."""
    self._alloc('signal', '-s', 'ALRM')
    self.expect_logged('started')
    self._expect_restart('post_start', 'post_start')
    for task, state in self._states().items():
      check(any(event.get('ExitCode') == 7 for event in state['Events']),
            f'the exit code of {task} on {self.host.name} is lost: {state}')

  def expect_stopped(self) -> None:
    self.expect_logged('stopped')
    self._expect('the final states', lambda: {
        (state['State'], state['Failed'])
        for state in self._states().values()}, {('dead', False)})
    hooks, = Path(self.host.agent_dir).glob('volumes/**/hooks')
    check(hooks.read_text().endswith('pre_stop\n'),
          f'pre_stop did not run on {self.host.name}')


class Containers:
  """Runs options.nomad, and compares every node with the first, old one."""

  def __init__(self) -> None:
    self._registry = Registry(
        Image({'task.sh': (HERE / 'task.sh').read_text()}))
    self._allocations: dict[Host, Allocation] = {}
    self._effects: list[str] = []
    self._groups: list[Json] = []

  def settings(self, number: int) -> Json:
    """Returns the settings of the agent with this number."""
    return {'agent_insecure_registries': f'[{self._registry.address}]',
            'agent_bridge_subnet': f'172.26.{number}.0/24',
            'agent_allow_host_paths': 'true', 'agent_allow_privileged': 'true'}

  def _submit(self, host: Host) -> None:
    host.command('job', 'run', '--detach', str(HERE / 'options.nomad'),
                 '--var', f'image={self._registry.address}/task:1')

  @staticmethod
  def _set_motto(host: Host, motto: str) -> None:
    ask(host, '/v1/var/nomad/jobs/options', 'PUT',
        {'Items': {'motto': motto, 'pin': '4711'}})

  def begin(self, host: Host) -> None:
    self._set_motto(host, 'first')
    self._submit(host)
    self.await_tasks(host)
    self._effects = self._allocations[host].effects()
    self._groups = ask(host, '/v1/job/options')['TaskGroups']

  def await_tasks(self, host: Host) -> None:
    self._allocations[host] = Allocation(host)

  def check(self, members: list[Host]) -> None:
    for host in members:
      allocation = self._allocations[host]
      allocation.check_undisturbed()
      changes = '\n'.join(difflib.unified_diff(
          self._effects, allocation.effects(), 'old', host.name, lineterm=''))
      check(not changes, 'the options have different effects:\n' + changes)
      job = ask(host, '/v1/job/options?stale')
      check(job['Version'] == 0, 'the same file has created a new job version')
      gaps = missing(self._groups, job['TaskGroups'])
      check(not gaps, f'{host.name} reports a different job: {gaps}')

  def take_over(self, members: list[Host], upgraded: list[Host]) -> None:
    """Controls the old supervisors on `upgraded`, and then stops the job."""
    self._submit(upgraded[0])
    self._set_motto(upgraded[0], 'second')
    for host in members:
      self._allocations[host].operate('second')
    # A supervisor exits with its task, so each kind of exit needs its own node.
    restarted, crashed, stopped = upgraded
    self._allocations[restarted].restart()
    self._allocations[crashed].crash()
    self.check(members)
    stopped.command('job', 'stop', '--detach', 'options')
    for host in members:
      self._allocations[host].expect_stopped()
