"""Hosts that run jaco with the paths, users and defaults of its package."""

import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator

import machines
from harness import commands
from harness.commands import run
from harness.wait import Failure, expect
from lab import REPOSITORY
from machines import REGISTRY, BareMachine
from shop_images import Layer
from stack import internet

PRIVATE_DIRECTORIES = ('root', 'usr/local/bin', 'usr/share/doc', 'var/lib',
                       'var/cache', 'var/tmp')
ENVIRONMENT = ('env', '-i', 'HOME=/root',
               'PATH=/usr/local/bin:/usr/sbin:/usr/bin')

# What systemd does for the packaged units, apart from their sandbox.
UNITS = {
    'jacod': '''install -d -o jaco -g jaco -m 700 /var/lib/jaco
        install -d -o jaco -g jaco /run/jaco
        export JACO_AGENT=false; umask 077
        exec setpriv --reuid jaco --regid jaco --clear-groups jacod''',
    'jaco-agent': '''export STATE_DIRECTORY=/var/lib/jaco-agent
        install -d -m 711 $STATE_DIRECTORY
        exec env -u HOME jacod --agent''',
}

FOOTPRINT = '''ip -brief link | sed 's,[@ ].*,,'; ip -4 route show table all
    ip rule; nft list ruleset; findmnt --raw --noheadings --output TARGET
    ss --no-header --listening --tcp --udp --numeric | awk '{print $1, $5}'
    ps -e -o comm='''


class Host(BareMachine):
  """A machine with its own /etc and /var/lib, and without jaco at first."""

  def __init__(self, number: int, work: Path, programs: Path) -> None:
    super().__init__(number, work)
    self.name = self.home.name
    self.programs = programs
    self.directory = '/root'
    self.units: dict[str, subprocess.Popen[bytes]] = {}
    for name in (*PRIVATE_DIRECTORIES, 'overlay'):
      (self.home / name).mkdir(parents=True)
    (self.home / 'var/tmp').chmod(0o1777)
    files = Layer(self.home)
    files.write('/etc/fstab', '')
    files.write('/etc/hosts', '127.0.0.1 localhost\n')
    files.write('/etc/resolv.conf', f'nameserver {internet.GATEWAY}\n')
    files.write('/etc/ssl/certs/ca-certificates.crt',
                (work / 'roots.pem').read_text())
    files.write('/etc/containers/registries.conf',
                '[[registry]]\nprefix = "docker.io"\n'
                f'location = "{REGISTRY}"\ninsecure = true\n')
    files.write('/etc/jaco/jacod.yaml',
                f'acme_ca: {internet.ACME_DIRECTORY}\n')

  def boot(self) -> None:
    super().boot()
    run(*self.enter, 'mount', '-t', 'overlay', 'etc', '/etc', '-o',
        f'lowerdir=/etc,upperdir={self.home}/etc,workdir={self.home}/overlay')
    self.bind(self.home, *PRIVATE_DIRECTORIES)
    self.shell(f'mount --all; hostname {self.name}\n'
               f'ip route add default via {internet.GATEWAY}')
    # systemd sets up the mounts in this way.
    self.shell('mount -o remount,noexec,nosuid,nodev /run\n'
               'mount --make-rshared /')
    self.write_enter_script()
    self.start(*self.units)

  def power_off(self) -> None:
    """Also removes the cgroups of its tasks, which outlast the namespaces."""
    names = re.findall(r':/(jaco\S*task\S*)',
                       self.shell('cat /proc/[0-9]*/cgroup || true'))
    super().power_off()
    root = Path('/sys/fs/cgroup')
    for name in set(names):
      for group in (root / name, *root.glob(f'*/{name}')):
        with contextlib.suppress(OSError):
          group.rmdir()

  def write_enter_script(self) -> None:
    """Lets a developer run commands here from outside the test."""
    outer = f'/proc/{os.environ["JACO_OUTER_PID"]}/ns'
    command = ['nsenter', f'--mount={outer}/mnt',
               f'--pid={outer}/pid_for_children', *self.enter, *ENVIRONMENT]
    Layer(self.home).write(
        '/enter', f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')

  def shell(self, script: str, stdin: str = '') -> str:
    return run(*self.enter, *ENVIRONMENT, 'bash', '-ec',
               f'cd {self.directory}; {script}', stdin=stdin).strip()

  def install(self) -> None:
    """Stands in for the installation of the Debian package."""
    for name in ('jacod', 'jaco'):
      shutil.copy(self.programs / name, self.home / 'usr/local/bin')
    shutil.copytree(REPOSITORY / 'examples/stack',
                    self.home / 'usr/share/doc/jaco/examples/stack')
    self.shell('id jaco || useradd --system --no-log-init --user-group jaco')
    self.start(*UNITS)
    expect(f'{self.name} has jaco',
           lambda: 'uninitialized' in self.shell('jaco cluster status'), True)

  def upgrade(self, programs: Path) -> None:
    self.programs = programs
    self.kill(*UNITS)
    run('install', programs / 'jacod', programs / 'jaco',
        self.home / 'usr/local/bin')
    self.start(*UNITS)

  def start(self, *units: str) -> None:
    for unit in units:
      self.units[unit] = commands.start(
          self.home / f'{unit}.log', *self.enter, *ENVIRONMENT, 'sh', '-ec',
          UNITS[unit])

  def kill(self, *units: str) -> None:
    for unit in units:
      os.kill(commands.child_of(self.units[unit]), signal.SIGKILL)
      self.units[unit].wait()

  def footprint(self) -> set[str]:
    """Lists interfaces, routes, rules, mounts, listeners and programs."""
    return set(self.shell(FOOTPRINT).splitlines())

  def nftables(self) -> set[str]:
    return set(self.shell('nft list tables').splitlines())

  def containers(self, deployment: str, service: str) -> list['Container']:
    """Finds running containers without asking jaco."""
    wanted = {f'NOMAD_JOB_ID={deployment}', f'NOMAD_GROUP_NAME={service}'}
    found = []
    for process in Path(f'/proc/{self.pid}/root/proc').glob('[0-9]*'):
      with contextlib.suppress(OSError):
        if (f'NSpid:\t{process.name}\t1\n' in (process / 'status').read_text()
            and wanted <= set(
                (process / 'environ').read_text('latin-1').split('\0'))):
          found.append(Container(self, int(process.name)))
    return found


class Container:
  """A running container, known by the ID of its first process on its host."""

  def __init__(self, host: Host, pid: int) -> None:
    self.host = host
    self.enter = [*host.enter, 'nsenter', '--target', str(pid), '--net']

  def shell(self, script: str) -> str:
    return run(*self.enter, '--mount', '--pid', '/bin/sh', '-ec',
               f'export PATH=/bin; {script}').strip()

  def address(self) -> str:
    words = run(*self.enter, 'ip', '-4', '-o', 'address', 'show', 'scope',
                'global').split()
    return words[words.index('inet') + 1].split('/')[0]

  def resolve(self, name: str) -> set[str]:
    answer = self.shell(f'nslookup -type=a {name}.')
    return set(re.findall(r'^Address: ([\d.]+)$', answer, re.MULTILINE))

  def reaches(self, name: str, port: int) -> bool:
    return self.shell(f'nc -w 2 {name} {port} -e true || echo no') != 'no'


@contextlib.contextmanager
def open_hosts(programs: Path) -> Iterator[tuple[Path, list[Host]]]:
  """Yields a work directory and three hosts. Exits after a failure."""
  machines.enter_private_network()
  os.umask(0o022)
  work = Path(tempfile.mkdtemp(prefix='jaco-stack-'))
  print(f'The logs and the files of the hosts are in {work}.', flush=True)
  hosts = []
  try:
    internet.start(work)
    for number in (1, 2, 3):
      host = Host(number, work, programs.resolve())
      host.boot()
      hosts.append(host)
    yield work, hosts
  except (Failure, OSError) as error:
    sys.exit(f'FAILED: {error}')
  finally:
    for host in hosts:
      if host.is_on:
        host.power_off()
  shutil.rmtree(work)
