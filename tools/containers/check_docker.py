#!/usr/bin/env python3
"""Takes random Compose projects through the same steps on Docker and on jaco.

Whatever Docker keeps, jaco must keep. Needs root, and the groups `test` and
`hosts` of tools/install-deps.
"""

import argparse
import contextlib
import os
import random
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable

from data.cluster import Cluster
from data.commands import LONG, QUICK, compare_commands
from data.comparison import Comparison
from data.images import Images, registry_outage
from data.projects import FILES, KINDS, Project, Service
from data.runtimes import Docker, Jaco, Runtime, docker_host
from harness import probe
from harness.commands import succeeds
from harness.docker import DockerHost
from harness.wait import Failure, check, wait
from lab import option_parser
from stack.hosts import open_hosts

# The methods of Trial that a seed chooses from.
STEPS = ('up', 'edit_variable', 'edit_files', 'add_mount', 'list_volumes',
         'mistype_tag', 'push', 'pull', 'crash', 'stop', 'reboot', 'outage',
         'silence', 'down', 'down_volumes', 'stop_one', 'restart', 'up_one')
COMMANDS = {'none': (), 'quick': QUICK, 'all': QUICK + LONG}


class Trial:
  """One project on both runtimes."""

  def __init__(self, project: Project, rng: random.Random, images: Images,
               runtimes: tuple[Docker, Jaco]) -> None:
    self._project, self._rng, self._images = project, rng, images
    self._runtimes = runtimes
    self._number = 0  # Of the current step.
    self.comparisons = {
        (service.name, index): Comparison(service)
        for service in project.services for index in range(service.replicas)}

  def _both(self, action: Callable[[Runtime], object]) -> None:
    with ThreadPoolExecutor() as pool:
      list(pool.map(action, self._runtimes))

  def _some_service(self) -> Service:
    service = self._rng.choice(self._project.services)
    print(f'  of {service.name}')
    return service

  def _up_after(self, action: Callable[[Runtime], None]) -> None:
    self._both(action)
    self._both(lambda one: wait('all replicas stop', lambda: not one.running()))
    self.up()

  def _recover_from(self, fault: Callable[[Runtime], None]) -> None:
    with registry_outage():
      self._both(fault)
      self._both(Runtime.replicas)

  def up(self) -> None:
    self._both(Runtime.up)

  def edit_variable(self) -> None:
    self._some_service().variable = self._number
    self.up()

  def edit_files(self) -> None:
    """Changes files in the project's directory that no service has written."""
    for mount in self._project.mounts('setting', 'ro-file', 'directory',
                                      'ro-directory'):
      for runtime in self._runtimes:
        source = runtime.directory / mount.source
        for path in [source] if mount.kind in FILES else [
            source / 'setting', source / f'added-{self._number}']:
          path.write_text(f'from step {self._number}\n')
        if mount.kind == 'directory':
          # jaco deliberately gives a new file the owner of its directory.
          os.chown(path, source.stat().st_uid, source.stat().st_gid)
    docker, jaco = (runtime.replicas() for runtime in self._runtimes)
    self.up()
    # jaco may restart a replica to deliver files. Docker then does the same.
    for replica, process in self._runtimes[1].replicas().items():
      if process.pid != jaco[replica].pid:
        docker[replica].kill()

  def add_mount(self) -> None:
    kind = self._rng.choice([kind for kind in KINDS if kind != 'image'])
    mount = self._project.add_mount(kind, self._some_service())
    print(f'  {kind}: {mount.kind} {mount}')
    self.up()

  def list_volumes(self) -> None:
    """Adds the images' volumes to the Compose file, or removes them again."""
    for mount in self._project.mounts('image'):
      mount.is_listed = not mount.is_listed
    self.up()

  def mistype_tag(self) -> None:
    def fail_to_deploy(runtime: Runtime) -> None:
      try:
        runtime.up()
      except Failure as error:
        check('-typo' in str(error), f'the error lacks the tag: {error}')
      else:
        raise Failure(f'{type(runtime).__name__} accepted a missing image')

    service = self._some_service()
    service.image += '-typo'
    self._both(fail_to_deploy)
    service.image = service.image.removesuffix('-typo')

  def push(self) -> None:
    for service in self._project.services:
      self._images.push(service.image, self._number, service.targets('image'),
                        self._project.filled)

  def pull(self) -> None:
    self._both(lambda one: one.up('--pull always'))

  def crash(self) -> None:
    def kill(runtime: Runtime) -> None:
      for process in runtime.replicas().values():
        process.kill()
    self._recover_from(kill)

  def stop(self) -> None:
    self._up_after(lambda one: one.compose('stop'))

  def stop_one(self) -> None:
    name = self._some_service().name
    self._both(lambda one: one.compose(f'stop {name}'))
    self._both(lambda one: one.compose(f'start {name}'))

  def restart(self) -> None:
    self._both(lambda one: one.compose('restart'))

  def up_one(self) -> None:
    """Changes all services in the file, but deploys only one."""
    for service in self._project.services:
      service.variable = self._number
    name = self._some_service().name
    self._both(lambda one: one.up(name))

  def reboot(self) -> None:
    self._recover_from(lambda one: one.reboot())

  def outage(self) -> None:
    replica = self._some_service().name, 0
    self._recover_from(lambda one: one.outage(replica))

  def silence(self) -> None:
    replica = self._some_service().name, 0
    self._recover_from(lambda one: one.silence(replica))

  def down(self) -> None:
    self._up_after(lambda one: one.down(''))

  def down_volumes(self) -> None:
    self._up_after(lambda one: one.down('--volumes'))

  def _compare_and_write(self) -> list[str]:
    docker, jaco = (runtime.replicas() for runtime in self._runtimes)
    found = [f'{replica[0]}[{replica[1]}]: {text}'
             for replica, comparison in self.comparisons.items()
             for text in comparison.compare(docker[replica], jaco[replica])]
    for text in found:
      print(f'  DIFFERENT: {text}')
    for (name, index), comparison in self.comparisons.items():
      for side in docker, jaco:
        comparison.write(side[name, index], f'step{self._number}-{name}{index}')
    return found

  def run(self, steps: list[str]) -> int:
    """Returns the number of differences."""
    self.push()
    differences = 0
    # From the second step on, the tags name other images than those that run.
    for self._number, step in enumerate(['up', 'push', *steps], 1):
      print(f'{time.strftime("%T")} step {self._number}: {step}', flush=True)
      getattr(self, step)()
      differences += len(self._compare_and_write())
    return differences


def passes(seed: int, options: argparse.Namespace, images: Images,
           docker: DockerHost, cluster: Cluster) -> bool:
  rng = random.Random(seed)
  # Few mounts let services spread over the nodes, so even seeds have only some.
  kinds = list(KINDS) if seed % 2 else rng.choices(KINDS, k=6)
  project = Project(f'seed{seed}', rng, options.mounts or kinds)
  steps = [*STEPS, *rng.choices(STEPS, k=options.more_steps)]
  rng.shuffle(steps)
  steps = options.steps or steps
  print(f'\nseed {seed}: {" ".join(steps)}\n{project}', flush=True)
  runtimes = Docker(project, docker), Jaco(project, cluster)
  trial = Trial(project, rng, images, runtimes)
  try:
    differences = trial.run(steps)
  except (Failure, OSError) as error:
    cluster.boot()
    print(f'FAILED: {error}\n{cluster.describe(project.name)}', flush=True)
    return False
  finally:
    for runtime in runtimes:
      with contextlib.suppress(Failure):
        runtime.down('')
  facts = sum(one.facts for one in trial.comparisons.values())
  print(f'seed {seed}: {differences} differences in {facts} facts', flush=True)
  return differences == 0


def parse() -> argparse.Namespace:
  parser = option_parser(__doc__)
  parser.add_argument('--compose', type=Path, required=True,
                      help='the program, as printed by tools/fetch-program')
  parser.add_argument('--seeds', type=int, nargs='*', default=[1])
  parser.add_argument('--commands', choices=COMMANDS, default='none',
                      help='also compare these daily commands')
  parser.add_argument('--more-steps', type=int, default=0, metavar='N',
                      help='add N random steps to one of each kind')
  parser.add_argument('--steps', nargs='+', choices=STEPS, metavar='STEP',
                      help='take only these steps: %(choices)s')
  parser.add_argument('--mounts', nargs='+', choices=KINDS, metavar='KIND',
                      help='start with only these mounts: %(choices)s')
  return parser.parse_args()


def main() -> None:
  options = parse()
  try:
    probe.require_containers()
    probe.require(succeeds('unshare', '--net', 'sh', '-ec',
                           'ip link add type veth; nft add table ip probe'),
                  'network namespaces with nftables')
  except unittest.SkipTest as reason:
    print(f'SKIPPED: {reason}')
    return
  with (open_hosts(options.programs) as (work, hosts),
        docker_host(options.compose) as docker):
    images, cluster = Images(work / 'images'), Cluster(hosts)
    scripts = COMMANDS[options.commands]
    differences = scripts and compare_commands(docker.run, cluster.shell,
                                               images, scripts)
    failed = [seed for seed in options.seeds
              if not passes(seed, options, images, docker, cluster)]
    check(not failed, f'seeds {failed}')
    check(not differences, 'the commands differ')


if __name__ == '__main__':
  main()
