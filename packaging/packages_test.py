#!/usr/bin/env python3
"""Makes the packages, unpacks them and runs the programs from there.

Installing them on a fresh system is tested by install_test.sh.
"""

import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from typing import Dict, List

from harness.commands import libraries_of, succeeds
from harness.main import main

_PROGRAMS = pathlib.Path('jaco/cmd')


def _output(*command: object, **options: object) -> str:
  return subprocess.run([str(word) for word in command], check=True,
                        stdout=subprocess.PIPE, text=True,
                        **options).stdout  # type: ignore[call-overload]


def _free_ports(count: int) -> List[int]:
  sockets = [socket.socket() for _ in range(count)]
  for one in sockets:
    one.bind(('127.0.0.1', 0))
  ports = [one.getsockname()[1] for one in sockets]
  for one in sockets:
    one.close()
  return ports


class PackagesTest(unittest.TestCase):
  """Builds the packages once and shares them among all tests."""

  packages: Dict[str, pathlib.Path]
  archive: pathlib.Path
  root: pathlib.Path  # directory that holds the unpacked files

  @classmethod
  def setUpClass(cls) -> None:
    scratch = tempfile.TemporaryDirectory()
    cls.addClassCleanup(scratch.cleanup)
    directory = pathlib.Path(scratch.name)
    # xz would take minutes for programs that are not optimised.
    os.environ['DPKG_DEB_COMPRESSOR_TYPE'] = 'none'
    os.environ['DPKG_DEB_COMPRESSOR_LEVEL'] = '1'
    paths = _output('packaging/make-packages', '.', _PROGRAMS, directory)
    cls.packages = {
        pathlib.Path(path).name.split('_')[0]: pathlib.Path(path)
        for path in paths.splitlines()
    }
    cls.archive, = directory.glob('*.tar.gz')
    cls.root = directory / 'root'
    for name in 'jaco', 'jaco-sim':
      _output('dpkg-deb', '-x', cls.packages[name], cls.root)

  def test_files_are_where_debian_wants_them(self) -> None:
    for path in [
        'etc/jaco/jacod.yaml',
        'lib/systemd/system/jaco-agent.service',
        'lib/systemd/system/jacod.service',
        'usr/bin/jaco',
        'usr/bin/jaco-etcd',
        'usr/bin/jaco-sim',
        'usr/bin/jacod',
        'usr/lib/sysusers.d/jaco.conf',
        'usr/share/bash-completion/completions/jaco',
        'usr/share/doc/jaco/copyright',
        'usr/share/doc/jaco/examples/stack/compose.yaml',
        'usr/share/doc/jaco/examples/stack/web/Dockerfile',
        'usr/share/doc/jaco/manual/runbook.md',
        'usr/share/fish/vendor_completions.d/jaco.fish',
        'usr/share/man/man1/jaco-sim.1.gz',
        'usr/share/man/man1/jaco.1.gz',
        'usr/share/man/man7/jaco-runbook.7.gz',
        'usr/share/man/man8/jacod.8.gz',
        'usr/share/zsh/vendor-completions/_jaco',
    ]:
      with self.subTest(path):
        self.assertGreater((self.root / path).stat().st_size, 0)

  def test_settings_survive_an_upgrade(self) -> None:
    self.assertEqual(
        _output('dpkg-deb', '-I', self.packages['jaco'], 'conffiles').split(),
        ['/etc/jaco/jacod.yaml'])

  def test_needs_libraries_but_nothing_to_build(self) -> None:
    for name in 'jaco', 'jaco-sim':
      depends = _output('dpkg-deb', '-f', self.packages[name], 'Depends')
      self.assertRegex(depends, r'libprotobuf32(t64)? \(>= ')
      self.assertNotIn('-dev', depends)
      # Debian 13 does not have these.
      self.assertNotRegex(depends, 'absl|fmt|re2|rocksdb|spdlog|yaml|zydis')

  def libraries_from_host(self, program: pathlib.Path,
                          tree: pathlib.Path) -> List[str]:
    loaded = re.findall(r'(\S+)\.so\S* => (\S+)', _output('ldd', program))
    self.assertTrue(loaded)
    return [name for name, path in loaded if not path.startswith(f'{tree}/')]

  def test_package_uses_its_rocksdb_and_the_openssl_of_the_host(self) -> None:
    from_host = self.libraries_from_host(self.root / 'usr/bin/jacod', self.root)
    self.assertIn('libssl', from_host)
    self.assertNotIn('librocksdb', from_host)
    self.assertIn('rocksdb (= ', _output(
        'dpkg-deb', '-f', self.packages['jaco'], 'Static-Built-Using'))

  def test_package_has_the_runtime_of_another_gcc(self) -> None:
    runtime, = (library.resolve()
                for library in libraries_of(_PROGRAMS / 'jacod')
                if library.name.startswith('libstdc++'))
    is_from_debian = succeeds('dpkg-query', '--search', runtime)
    from_host = self.libraries_from_host(self.root / 'usr/bin/jacod', self.root)
    self.assertEqual('libstdc++' in from_host, is_from_debian)
    sources = _output('dpkg-deb', '-f', self.packages['jaco'],
                      'Static-Built-Using')
    self.assertEqual('gcc-' in sources, not is_from_debian)
    origin = self.root / 'usr/share/doc/jaco/licenses/libstdc++.so.6.origin'
    self.assertEqual(origin.exists(), not is_from_debian)

  def test_a_runtime_that_is_too_old_for_debian_13_is_refused(self) -> None:
    directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
    library = directory / 'libstdc++.so.6'
    _output('as', '-o', library, input='.ident "GCC: (other) 13.2.0"\n')
    done = subprocess.run(
        ['bash', '-ec', '. packaging/libraries.sh; copy_gcc_runtime "$@"', '-',
         library, directory / 'lib', directory], capture_output=True, text=True)
    self.assertEqual(done.returncode, 1)
    self.assertIn('is from GCC 13.2.0', done.stderr)

  def test_gdb_can_find_the_debug_symbols(self) -> None:
    for name, program in ('jaco', 'jacod'), ('jaco-sim', 'jaco-sim'):
      notes = _output('readelf', '--notes', self.root / 'usr/bin' / program)
      self.assertIn('Build ID: ', notes)
      build_id = notes.split('Build ID: ')[1].split()[0]
      self.assertIn(
          f'/usr/lib/debug/.build-id/{build_id[:2]}/{build_id[2:]}.debug',
          _output('dpkg-deb', '--contents', self.packages[f'{name}-dbgsym']))

  def test_client_package_starts_nothing(self) -> None:
    package = self.packages['jaco-client']
    files = _output('dpkg-deb', '--contents', package)
    self.assertEqual(re.findall(r'/usr/bin/(.+)', files), ['jaco'])
    self.assertNotIn('/systemd/', files)
    self.assertNotRegex(_output('dpkg-deb', '--info', package), 'postinst')

  def test_archive_needs_only_the_c_library(self) -> None:
    directory = self.archive.parent
    _output('sha256sum', '--check', 'SHA256SUMS', cwd=directory)
    _output('tar', '-xf', self.archive, cwd=directory)
    tree = directory / self.archive.name.split('-linux-')[0]
    listed = _output('sha256sum', '--check', 'SHA256SUMS', cwd=tree)
    self.assertIn(f'packages/{self.packages["jaco"].name}: OK', listed)
    self.assertIn('licenses/librocksdb', listed)
    for name in 'jaco', 'jacod', 'jaco-etcd', 'jaco-sim':
      self.assertLessEqual(
          set(self.libraries_from_host(tree / 'bin' / name, tree)),
          {'libc', 'libdl', 'libm', 'libpthread', 'libresolv'})
    (directory / 'link').symlink_to(tree / 'bin/jacod')
    self.assertEqual(f'jaco-{_output(directory / "link", "--version")}',
                     f'{tree.name}\n')

  def test_installed_pages_have_no_dead_links(self) -> None:
    documents = self.root / 'usr/share/doc'
    for page in documents.rglob('*.md'):
      for link in re.findall(r'\]\(([\w./-]+)[#)]', page.read_text('utf-8')):
        self.assertTrue((page.parent / link).exists(), f'{page}: {link}')
    tutorial = (documents / 'jaco/manual/compose/start.md').read_text('utf-8')
    self.assertIn('](../../examples/stack', tutorial)

  def test_version_is_that_of_the_program(self) -> None:
    version = _output(self.root / 'usr/bin/jacod', '--version').strip()
    self.assertEqual(
        _output('dpkg-deb', '-f', self.packages['jaco'], 'Version').strip(),
        version.replace('-', '~', 1))

  def test_unit_starts_the_installed_program(self) -> None:
    unit = (self.root / 'lib/systemd/system/jacod.service').read_text()
    self.assertIn('ExecStart=/usr/bin/jacod\n', unit)
    self.assertNotIn('/usr/local', unit)

  def test_agent_is_installed_and_enabled(self) -> None:
    unit = (self.root / 'lib/systemd/system/jaco-agent.service').read_text()
    self.assertIn('ExecStart=/usr/bin/jacod --agent\n', unit)
    self.assertIn("deb-systemd-helper enable 'jaco-agent.service'",
                  _output('dpkg-deb', '-I', self.packages['jaco'], 'postinst'))

  def test_manual_pages_are_well_formed_and_complete(self) -> None:
    pages = self.root / 'usr/share/man'
    for page in sorted(pages.rglob('*.gz')):
      with self.subTest(page.name):
        troff = subprocess.run(
            ['man', '--warnings=mac,escape,syntax,font,reg', '-E', 'UTF-8',
             '-l', str(page)], check=True,
            env={**os.environ, 'MANWIDTH': '100', 'LC_ALL': 'C.UTF-8'},
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.assertEqual(troff.stderr, '')
        self.assertIn('NAME', troff.stdout)
    commands = _output('zcat', pages / 'man1/jaco.1.gz').replace('\\-', '-')
    self.assertIn('.SS jaco cluster init\n', commands)
    self.assertIn('--name', commands)

  def test_completion_is_a_script(self) -> None:
    _output('bash', '-n',
            self.root / 'usr/share/bash-completion/completions/jaco')

  def test_forms_a_cluster(self) -> None:
    scratch = tempfile.TemporaryDirectory(dir='/tmp')
    self.addCleanup(scratch.cleanup)
    directory = pathlib.Path(scratch.name)
    api, peer = _free_ports(2)
    # Use the package's settings, but override the locations and disable the
    # agent.
    settings = (self.root / 'etc/jaco/jacod.yaml').read_text()
    (directory / 'jacod.yaml').write_text(
        '%s\nagent: false\ndata_dir: %s/data\nunix_socket: %s/jaco.sock\n'
        'listen_addr: 127.0.0.1:%d\ncluster_addr: 127.0.0.1:%d\n' %
        (settings, directory, directory, api, peer))
    environment = {**os.environ, 'JACO_SOCKET': '%s/jaco.sock' % directory}

    def jaco(*words: str) -> str:
      return _output(self.root / 'usr/bin/jaco', *words, env=environment)

    jacod = self.root / 'usr/bin/jacod'
    with subprocess.Popen([jacod, '--config',
                           directory / 'jacod.yaml']) as server:
      self.addCleanup(server.kill)
      deadline = time.monotonic() + 30
      while not (directory / 'jaco.sock').exists():
        self.assertIsNone(server.poll())
        self.assertLess(time.monotonic(), deadline)
        time.sleep(0.02)
      self.assertIn('uninitialized', jaco('cluster', 'status'))
      self.assertIn('operator_token:', jaco('cluster', 'init'))
      server.send_signal(signal.SIGTERM)
      self.assertEqual(server.wait(timeout=30), 0)

  def test_simulates(self) -> None:
    self.assertIn('passed', _output(self.root / 'usr/bin/jaco-sim', 'run',
                                    '--seed', '1', '--seconds', '1'))

  def test_simulates_the_installed_example(self) -> None:
    examples = self.root / 'usr/share/doc/jaco-sim/examples/exec'
    self.assertIn('passed', _output(self.root / 'usr/bin/jaco-sim', 'run',
                                    '--exec', examples / 'python/register.py',
                                    '--seed', '1', '--seconds', '1'))

  def test_the_tutorial_finds_a_lost_write_in_redis(self) -> None:
    system = self.root / 'usr/share/doc/jaco-sim/examples/systems/redis.yaml'
    hunt = subprocess.run([self.root / 'usr/bin/jaco-sim', 'hunt', '--system',
                           system, '--seeds', '1..100'],
                          capture_output=True, text=True, check=False)
    self.assertIn('set_missing', hunt.stdout, hunt.stderr)


if __name__ == '__main__':
  os.environ.setdefault('HOME', '/tmp')
  main()
