#!/usr/bin/env python3
"""Fetches artifacts from a mock server, in a network without a route out.

    fetch_test.py FETCH_ARTIFACT
"""

import bz2
import gzip
import hashlib
import http.server
import io
import lzma
import os
import pathlib
import ssl
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import zipfile
from typing import Any

sys.path.append(os.path.join(sys.path[0], '../../../../tools'))
from harness.main import main  # noqa: E402
from harness.probe import require_namespaces, require_root  # noqa: E402

PROGRAM = os.path.abspath(sys.argv[1])
LINK_LOCAL = '169.254.7.7'  # An address of the mock server.
URL = 'http://files.test'


def shell(script: str, directory: pathlib.Path) -> str:
    return subprocess.run(
        ['sh', '-ec', script], cwd=directory, check=True, text=True,
        stdout=subprocess.PIPE).stdout.strip()


def tar(*entries: dict[str, Any], compression: str = '') -> bytes:
    """Returns an archive whose entries have these TarInfo attributes."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode='w:' + compression) as archive:
        for attributes in entries:
            entry = tarfile.TarInfo()
            for name, value in attributes.items():
                setattr(entry, name, value)
            archive.addfile(entry, io.BytesIO(b'x' * entry.size))
    return packed.getvalue()


def symlink(name: str, target: str) -> dict[str, Any]:
    return {'name': name, 'type': tarfile.SYMTYPE, 'linkname': target}


class Server(http.server.ThreadingHTTPServer):
    """Serves `files`, git repositories, and redirects from /to/HOST/PATH."""

    def __init__(self, port: int, repositories: pathlib.Path) -> None:
        super().__init__(('', port), Handler)
        self.repositories = repositories
        self.files: dict[str, bytes] = {}
        self.requests: list[Any] = []
        self.client_uids: set[int] = set()

    def handle_error(self, *_: Any) -> None:
        """Ignores errors, because some clients are killed."""


class Handler(http.server.BaseHTTPRequestHandler):
    server: Server

    def do_GET(self) -> None:
        self.server.requests.append(self.headers)
        self.record_client()
        path, _, query = self.path.partition('?')
        if path.startswith('/to/'):
            self.redirect('http://' + self.path[4:])
        elif path in ('/loop', '/to-file'):
            self.redirect(path if path == '/loop' else 'file://' + PROGRAM)
        elif path == '/stall':
            self.rfile.read()
        elif path == '/encoded':
            self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Encoding: gzip\r\n'
                             b'\r\n' + gzip.compress(b'text'))
        elif '.git/' in path:
            self.serve_git(path, query)
        elif path in self.server.files:
            body = self.server.files[path]
            # Python ends TLS abruptly, which newer curl takes for a cut.
            length = b'Content-Length: %d\r\n' % len(body) * isinstance(
                self.connection, ssl.SSLSocket)
            self.wfile.write(b'HTTP/1.0 200 OK\r\n' + length + b'\r\n' + body)
        else:
            self.send_error(404)

    do_POST = do_GET

    def record_client(self) -> None:
        for line in pathlib.Path('/proc/net/tcp').read_text().splitlines():
            fields = line.split()
            is_established = fields[3] == '01'
            if is_established and fields[1].endswith(
                    f':{self.client_address[1]:04X}'):
                self.server.client_uids.add(int(fields[7]))

    def redirect(self, location: str) -> None:
        self.send_response(301)
        self.send_header('Location', location)
        self.end_headers()
        self.wfile.write(b'moved')

    def serve_git(self, path: str, query: str) -> None:
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.wfile.write(b'HTTP/1.0 200 OK\r\n' + subprocess.check_output(
            ['git', 'http-backend'], input=body, env={
                'GIT_PROJECT_ROOT': str(self.server.repositories),
                'GIT_HTTP_EXPORT_ALL': '1', 'PATH_INFO': path,
                'GIT_PROTOCOL': self.headers.get('Git-Protocol', ''),
                'QUERY_STRING': query, 'REQUEST_METHOD': self.command,
                'CONTENT_TYPE': self.headers.get('Content-Type', '')}))

    def log_message(self, *_: Any) -> None:
        pass


class FetchTest(unittest.TestCase):

    def setUp(self) -> None:
        self.top = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.top / 'root'
        self.root.mkdir()
        self.local = self.root / 'a/t/local'
        self.server = self.serve(Server(80, self.top))
        self.files = self.server.files

    def serve(self, server: Server) -> Server:
        server.files['/f'] = b'text'
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def attempt(self, source: str, destination: str = '', mode: str = '',
                seconds: int = 60, insecure: bool = False,
                **variables: str) -> str:
        """Returns the error of a fetch, or an empty string."""
        error = subprocess.check_output(
            [PROGRAM, str(self.root), source, destination, mode, str(seconds)]
            + ['insecure'] * insecure, text=True, env=variables)
        self.assertFalse((self.root / 'staging').exists())
        return error

    def fetch(self, *arguments: Any, **options: Any) -> None:
        self.assertEqual(self.attempt(*arguments, **options), '')

    def refuse(self, reason: str, *arguments: Any, **options: Any) -> None:
        self.assertIn(reason, self.attempt(*arguments, **options))
        self.assertEqual(os.listdir(self.root), [])

    def listing(self) -> list[str]:
        return sorted(shell(
            r"find . -name .git -prune -o ! -type d -printf '%P %m %U\n'",
            self.local).splitlines())

    def commit(self, repository: str, script: str) -> str:
        return shell(
            f'git -c init.defaultBranch=main init -q {repository};'
            f'cd {repository}; {script};'
            'git add --ignore-removal .;'
            'git -c user.name=t -c user.email=t@test commit -qm change;'
            'git rev-parse HEAD', self.top)

    def add_submodule(self, url: str) -> None:
        head = self.commit('sub.git', 'echo 1 >>inner')
        self.commit('r.git', f'''
            git config -f .gitmodules submodule.s.path s
            git config -f .gitmodules submodule.s.url {url}
            git update-index --add --cacheinfo 160000,{head},s''')

    def test_files(self) -> None:
        self.files |= {'/run': b'#!/bin/sh', '/z.gz': gzip.compress(b'z'),
                       '/empty': b''}
        for name in 'f', 'run', 'z.gz', 'to/files.test/empty':
            self.fetch(f'{URL}/{name}')
        self.fetch(f'{URL}/f', '/local/a/b', 'file')
        self.fetch(f'{URL}/f', '../alloc/data')
        self.assertEqual(self.listing(), [
            'a/b 644 0', 'empty 644 0', 'f 644 0', 'run 755 0', 'z 644 0'])
        self.assertEqual(
            shell('cat empty z ../../alloc/data/f', self.local), 'ztext')
        self.assertEqual(self.server.client_uids, {65529})

    def test_encodings_and_compressions_are_removed(self) -> None:
        self.files |= {'/b.bz2': bz2.compress(b'b'),
                       '/x.xz': lzma.compress(b'x')}
        for name in 'b.bz2', 'encoded', 'x.xz':
            self.fetch(f'{URL}/{name}')
        self.assertEqual(shell('cat *', self.local), 'btextx')

    def test_what_cannot_be_unpacked_is_refused(self) -> None:
        shell('echo 1 >f; bsdtar --options zip:encryption --passphrase p '
              '-acf p.zip f', self.top)
        self.files |= {'/page.gz': b'<html>', '/empty.tgz': b'',
                       '/p.zip': (self.top / 'p.zip').read_bytes()}
        self.refuse('is not compressed', f'{URL}/page.gz')
        self.refuse('is empty', f'{URL}/empty.tgz')
        self.refuse('bsdtar: f: ', f'{URL}/p.zip')

    def test_archives_are_merged_into_the_destination(self) -> None:
        self.files['/a.tar.xz'] = tar(
            {'name': 'v1/bin/a', 'mode': 0o4777, 'uid': 7},
            symlink('v1/bin/b', '../bin/a'), compression='xz')
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, 'w') as archive:
            archive.writestr('ä', 'c')
        self.files['/c.zip'] = packed.getvalue()
        self.fetch(f'{URL}/c.zip', 'local/bin')
        self.fetch(f'{URL}/c.zip', 'local/d', 'file')
        self.fetch(f'{URL}/a.tar.xz//v*')
        self.assertEqual(self.listing(), [
            'bin/a 755 0', 'bin/b 777 0', 'bin/ä 600 0', 'd 600 0'])

    def test_what_an_earlier_version_left_is_set_aside(self) -> None:
        for mode in 'any', 'file', 'any':
            self.fetch(f'{URL}/f', 'local/a', mode)
        self.files['/a.tar'] = tar(symlink('a', 'b'))
        self.fetch(f'{URL}/a.tar')
        self.files['/a.tar'] = tar({'name': 'local'})
        self.assertIn('Is a directory', self.attempt(f'{URL}/a.tar', '/'))
        self.assertEqual(self.listing(), [
            'a 777 0', 'a.replaced-1/f 644 0', 'a.replaced-2 644 0',
            'a.replaced-3/f 644 0'])

    def test_archives_cannot_escape(self) -> None:
        cases: list[tuple[str, list[dict[str, Any]]]] = [
            ("'..'", [{'name': 'good'}, {'name': '../../bad'}]),
            ('through symlink', [symlink('l', '..'), {'name': 'l/bad'}]),
            ('leads out', [symlink('l', str(self.top))]),
            ('leads out', [symlink('l', '../../u')]),
            ('leads out', [symlink('up', '..'), symlink('l', 'up/..')]),
            ('bsdtar', [symlink('l', PROGRAM) | {'type': tarfile.LNKTYPE}]),
            ('not a file', [{'name': 'p', 'type': tarfile.FIFOTYPE}])]
        for reason, entries in cases:
            self.files['/a.tar'] = tar(*entries)
            self.refuse(reason, f'{URL}/a.tar')

    def test_an_mtree_archive_cannot_copy_a_local_file(self) -> None:
        self.files['/a.tar'] = (
            b'#mtree\n./f type=file size=6 contents=../download\n')
        self.attempt(f'{URL}/a.tar')
        self.assertEqual(shell('grep -r mtree . || true', self.root), '')

    def test_the_destination_cannot_escape(self) -> None:
        self.refuse('is outside', f'{URL}/f', '../u')
        self.local.mkdir(parents=True)
        (self.local / 'link').symlink_to(self.top)
        self.assertIn('is a link', self.attempt(f'{URL}/f', 'local/link'))
        self.files['/a.tar'] = tar({'name': 'link/f'})
        self.fetch(f'{URL}/a.tar')
        self.assertEqual(os.listdir(self.top), ['root'])

    def test_checksums(self) -> None:
        self.files['/sums'] = b'0' * 64 + b'  f\n'
        self.refuse('checksum mismatch', f'{URL}/f?checksum=file:{URL}/sums')
        self.refuse('got ' + hashlib.md5(b'text').hexdigest(),
                    f'{URL}/f?checksum=md5:{"0" * 32}')
        for name in 'md5', 'sha1', 'sha256', 'sha512':
            digest = hashlib.new(name, b'text').hexdigest()
            self.fetch(f'{URL}/f?checksum={name.upper()}:{digest.upper()}')

    def test_limits(self) -> None:
        self.files |= {
            '/big': bytes(3 << 20), '/big.gz': gzip.compress(bytes(3 << 20)),
            '/big.tgz': tar(*({'name': name, 'size': 1 << 20}
                              for name in 'abc'), compression='gz'),
            '/many.tar': tar(*({'name': str(n)} for n in range(301)))}
        for name in 'big', 'big.gz', 'big.tgz':
            self.refuse('larger than 2 MiB', f'{URL}/{name}')
        self.refuse('more than 300 files', f'{URL}/many.tar')
        self.refuse('more than 10 redirects', f'{URL}/loop')
        self.refuse('timed out after 1s', f'{URL}/stall', seconds=1)
        shell('mount -t tmpfs -o size=1m none root', self.top)
        self.addCleanup(shell, 'umount root', self.top)
        self.refuse('No space left on device', f'{URL}/big')

    def test_credentials_go_only_to_their_server(self) -> None:
        error = self.attempt('http://u:secret@files.test/to/127.0.0.1/x?secret')
        self.assertIn('HTTP status 404', error)
        self.assertNotIn('secret', error)
        self.assertEqual(
            [(one['Authorization'], one['X-Token'])
             for one in self.server.requests],
            [('Basic dTpzZWNyZXQ=', r'a "b" \c'), (None, None)])

    def test_certificates_are_verified(self) -> None:
        shell('openssl req -x509 -newkey ed25519 -nodes -subj /CN=files.test '
              '-keyout key -out crt 2>&1', self.top)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.top / 'crt', self.top / 'key')
        server = Server(443, self.top)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        self.serve(server)
        self.refuse('certificate', 'https://files.test/f')
        self.fetch('https://files.test/f', insecure=True)

    def test_a_proxy_may_resolve_the_name(self) -> None:
        url = 'http://unknown.test/f'
        self.files[url] = b'text'
        self.refuse('cannot resolve unknown.test', url)
        self.fetch(url, http_proxy=URL + ':80')
        self.fetch(url, HTTP_PROXY=URL + ':80')

    def test_link_local_servers_and_local_files_are_refused(self) -> None:
        for host in (LINK_LOCAL, f'[::ffff:{LINK_LOCAL}]', '0xa9fe0707',
                     'link.test', 'files.test/to/link.test'):
            self.refuse('link-local', f'http://{host}/f')
            self.refuse('link-local', f'git::http://{host}/r.git')
        self.refuse('invalid redirect', f'{URL}/to-file')
        self.add_submodule('http://link.test/sub.git')
        self.refuse('link-local', f'git::{URL}/r.git')
        self.add_submodule(f'{self.top}/sub.git')
        self.refuse('only http://', f'git::{URL}/r.git')
        self.assertEqual({one['Host'] for one in self.server.requests},
                         {'files.test'})

    def test_git(self) -> None:
        first = self.commit('r.git', 'mkdir d; echo 1 >d/f')
        self.commit('r.git', 'git tag v1; git branch old; echo 2 >d/f')
        self.refuse('none', f'git::{URL}/r.git?ref=none')
        for query, text in ((f'ref={first}', '1'), ('', '2'), ('ref=old', '1'),
                            ('depth=1', '2'), ('depth=1&ref=v1', '1')):
            self.fetch(f'git::{URL}/r.git//d?{query}')
            self.assertEqual(shell('cat *', self.local), text)
        self.add_submodule('../sub.git')
        self.fetch('git::http://u:secret@files.test/to/files.test/r.git')
        self.assertIn('s/inner 644 0', self.listing())
        self.assertIn('Basic', self.server.requests[-1]['Authorization'])
        self.assertEqual(shell('grep -r secret . || true', self.root), '')
        self.assertEqual(self.server.client_uids, {65529})


def setUpModule() -> None:
    require_root()
    require_namespaces('mount', 'net')
    directory = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    shell(f'''ip address add {LINK_LOCAL} dev lo
        printf '127.0.0.1 files.test\n{LINK_LOCAL} link.test\n' >hosts
        mount --bind hosts /etc/hosts''', pathlib.Path(directory))


if __name__ == '__main__':
    main('mount', 'net')
