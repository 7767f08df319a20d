#!/usr/bin/env python3
"""Tests one node's ingress with HAProxy, nftables, lego and pebble, in a
network without a route out.

    proxy_test.py RUN_INGRESS
"""

import base64
import concurrent.futures
import contextlib
import glob
import http.client
import http.server
import json
import os
import pathlib
import signal
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from typing import Any, Callable

sys.path.append(os.path.join(sys.path[0], '../../../tools'))
from harness.commands import SYSTEM_PATH  # noqa: E402
from harness.main import main  # noqa: E402
from harness.probe import require_namespaces, require_root  # noqa: E402
from harness.wait import wait  # noqa: E402

PROGRAM = os.path.abspath(sys.argv[1])
NODE, A, B = '10.9.0.1', '10.9.0.2', '10.9.0.3'
LONG = 'a' * 63 + '.test'  # Too long for a common name.
# The password of each is "secret".
USERS = ('bcrypt:$2b$04$Wsucw.jGbcL/hjkbXt7UGOHsDk6dGfWdNX4awIuK6F8iTq3q8.JZ2',
         'md5:$apr1$abcd1234$KISB.4aBzP4pecxr2tTpg1',
         'sha:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=')
RELEASE = threading.Event()  # Ends the requests for /slow.
SETUP = f'''
for address in {NODE} {A} {B}; do ip address add $address dev lo; done
mkdir run && mount --bind run /run
echo {NODE} own.test www.own.test acme.test plain.test {LONG} > hosts
mount --bind hosts /etc/hosts
echo nameserver {NODE} > resolv.conf
mount --bind resolv.conf /etc/resolv.conf
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=own.test -out own.pem \\
  -keyout key.pem -addext subjectAltName=DNS:own.test,IP:127.0.0.1 2>&1
cat key.pem >> own.pem
'''


def shell(script: str) -> str:
    return subprocess.run(['sh', '-ec', script], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()


class Web(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    wbufsize = -1

    def do_GET(self) -> None:
        if self.headers['Upgrade']:
            self.request.sendall(b'HTTP/1.1 101 OK\r\nConnection: upgrade\r\n'
                                 b'Upgrade: websocket\r\n'
                                 b'Sec-WebSocket-Accept: %s=\r\n\r\n'
                                 % (b'A' * 27))
            self.request.sendall(self.request.recv(99).upper())
            return
        if self.path == '/slow':
            RELEASE.wait()
        body = json.dumps({'at': self.request.getsockname()[0],
                           'path': self.path, **self.headers}).encode()
        self.send_response(500 if self.path == '/fail' else 200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_: Any) -> None:
        pass


class WebServer(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def handle_error(self, *_: Any) -> None:
        pass  # HAProxy resets idle connections.


class Echo(socketserver.DatagramRequestHandler):
    def handle(self) -> None:
        self.wfile.write(self.request[1].getsockname()[0].encode())


def connect(port: int = 80) -> http.client.HTTPConnection:
    return http.client.HTTPConnection('plain.test', port, timeout=20)


def ask(link: http.client.HTTPConnection, path: str = '/',
        **headers: str) -> dict[str, Any]:
    """Sends a request that the proxy may not repeat."""
    link.request('POST', path, headers={name.replace('_', '-'): value
                                        for name, value in headers.items()})
    response = link.getresponse()
    body = response.read()
    if response.status == 200:
        return dict(json.loads(body))
    return {'at': response.status, 'location': response.getheader('Location')}


def login(credentials: str, path: str = '/admin', client: str = NODE) -> Any:
    """Returns the address of the replica that responds, or a status."""
    link = http.client.HTTPConnection('plain.test', 80, 20, (client, 0))
    token = base64.b64encode(credentials.encode()).decode()
    return ask(link, path, Authorization='Basic ' + token)['at']


def backends(port: int = 80) -> set[str]:
    return {ask(connect(port))['at'] for _ in range(4)}


def ask_udp(link: socket.socket, port: int) -> str:
    link.settimeout(0.3)
    link.sendto(b'?', (NODE, port))
    return link.recv(99).decode()


def accept_request(server: socket.socket) -> socket.socket:
    """Skips the connections of health checks."""
    while True:
        link = server.accept()[0]
        with contextlib.suppress(ConnectionError):
            if link.recv(999):
                return link


def https(domain: str, roots: str) -> str:
    return shell(f'curl -s --cacert {roots} -o /dev/null https://{domain}/ '
                 '-w "%{http_code} HTTP/%{http_version}" || true')


def master() -> int:
    return int(shell('cat /run/jaco-ingress/*/haproxy.pid').split()[0])


def ask_worker(command: str) -> str:
    """Waits for HAProxy's master, which restarts once more after a reload."""
    response = ''

    def attempt() -> str:
        nonlocal response
        with (contextlib.suppress(ConnectionError, IndexError),
              socket.socket(socket.AF_UNIX) as link):
            link.connect(glob.glob('/run/jaco-ingress/*/master')[0])
            link.sendall(f'@1 {command}\n'.encode())
            link.shutdown(socket.SHUT_WR)
            response = link.makefile().read()
        return response

    wait('a response from HAProxy', attempt)
    return response


class ProxyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.syslog = self.enterContext(
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.syslog.bind('syslog')
        self.addCleanup(os.remove, 'syslog')
        os.chmod('syslog', 0o666)
        self.start_agent()

    def tearDown(self) -> None:
        shell('nft add table ip outage; nft delete table ip outage')
        self.apply()
        self.until(lambda: glob.glob('/run/jaco*'), [])
        self.assertEqual(shell('nft list tables'), '')
        self.assertRaises(ConnectionRefusedError, backends)

    def start(self, *command: str, **options: Any) -> 'subprocess.Popen[str]':
        process = subprocess.Popen(command, text=True, **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start_agent(self) -> None:
        self.agent = self.start(PROGRAM, stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE)

    def tell(self, line: str) -> str:
        assert self.agent.stdin and self.agent.stdout
        print(line, file=self.agent.stdin, flush=True)
        return self.agent.stdout.readline().strip()

    def apply(self, *lines: str) -> None:
        for line in (*lines, 'apply'):
            self.tell(line)

    def until(self, observe: Callable[[], Any], expected: Any) -> None:
        deadline = time.monotonic() + 30
        while True:
            try:
                seen = observe()
            except OSError as error:
                seen = error
            if seen == expected or time.monotonic() > deadline:
                break
            time.sleep(0.1)
        self.assertEqual(seen, expected, self.tell('problems'))

    def test_routes(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/a.~ strip {B} 81',
                   f'route plain.test/a.~/v2 off {B} 81',
                   'route empty.test off', f'route bad#name off {A} 81',
                   f'route own.test operator {A} 81')
        self.until(backends, {A})
        for path, at, seen in (('/a.~', B, '/'), ('/a.~/x?y', B, '/x?y'),
                               ('/a.~x', A, '/a.~x'),
                               ('/a.~/v2/', B, '/a.~/v2/')):
            got = ask(connect(), path, Host='PLAIN.test.:80')
            self.assertEqual((got['at'], got['path']), (at, seen))
        got = ask(connect(), X_Forwarded_For='x', X_Forwarded_Prefix='/x')
        self.assertEqual(got['x-forwarded-for'], NODE)
        self.assertEqual(got['x-forwarded-proto'], 'http')
        self.assertNotIn('x-forwarded-prefix', got)
        self.assertEqual(ask(connect(), Host='other.test')['at'], 404)
        # HAProxy 3.0 refuses this name before jaco's rules see it.
        self.assertIn(ask(connect(), Host='plain.test/a.~')['at'], (400, 404))
        self.assertEqual(ask(connect(), Host='empty.test')['at'], 503)
        self.assertEqual(ask(connect(), '/x?y', Host='own.test'),
                         {'at': 308, 'location': 'https://own.test/x?y'})
        with socket.create_connection((NODE, 80), 20) as link:
            link.sendall(b'GET / HTTP/1.1\r\nHost: plain.test\r\n'
                         b'Connection: upgrade\r\nUpgrade: websocket\r\n'
                         b'Sec-WebSocket-Key: %s==\r\n\r\n' % (b'A' * 22))
            self.assertIn(b' 101 ', link.recv(999))
            link.sendall(b'frame')
            self.assertEqual(link.recv(99), b'FRAME')
        self.assertEqual(shell(f'ps -o user= --ppid {master()}'), 'haproxy')

    def test_updates_lose_no_request(self) -> None:
        self.apply(f'route plain.test off {A} 81')
        self.until(backends, {A})
        idle = connect()
        ask(idle)

        def load() -> set[str]:
            link, seen = connect(), set()
            while not RELEASE.wait(0.005):
                seen.add(ask(link)['at'])
            return seen

        pool = concurrent.futures.ThreadPoolExecutor()
        self.addCleanup(RELEASE.set)
        slow, loaded = pool.submit(ask, connect(), '/slow'), pool.submit(load)
        time.sleep(1)
        for step, address in enumerate((B, A, B, A, B)):
            reloading = [f'route new{step}.test off'] if step > 2 else []
            self.apply(f'route plain.test off {address} 81', *reloading)
            self.until(backends, {address})
        self.apply(f'route plain.test off {A} 81')
        self.until(backends, {A})
        got = ask(idle)  # The first worker still knows only B.
        self.assertEqual((got['at'], got['x-forwarded-for']), (A, NODE))
        RELEASE.set()
        self.assertEqual(slow.result()['at'], A)
        self.assertEqual(loaded.result(), {A, B})

    def test_only_the_url_may_have_raw_bytes(self) -> None:
        self.apply(f'route plain.test off {A} 81')
        self.until(backends, {A})

        def respond(line: str, header: str = 'A_b: c') -> bytes:
            with socket.create_connection((NODE, 80), 20) as link:
                link.sendall(f'GET {line}\r\nHost: plain.test\r\n{header}\r\n'
                             'Connection: close\r\n\r\n'.encode())
                return link.makefile('rb').read()

        for url in ('/ä?q=ä', '//a@ä', 'http://plain.test/ä'):
            self.assertIn(rb'\u00c3\u00a4"', respond(url + ' HTTP/1.1'))
        refusal = b'Your browser sent an invalid request'
        for line in ('/#a HTTP/1.1', '/ HTTP/1.10',
                     'http://other.test/ HTTP/1.1',
                     'http://plain.test:x@other.test/ HTTP/1.1'):
            self.assertIn(refusal, respond(line), line)
        for name in ('Host', 'A ', 'A\t', 'A\rB', 'A\0B', 'A,B', 'ä', '', ':a',
                     'A: \0'):
            self.assertIn(refusal, respond('/ HTTP/1.1', name + ': x'), name)

    def test_requests_stay_within_their_route(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/public off {B} 81')
        self.until(backends, {A})
        for rest in ('..', '../a', '%2E./a', '..%2fa', '..;/a', 'a\\..\\b'):
            self.assertEqual(ask(connect(), '/public/' + rest)['at'], 400, rest)
        for rest in ('a..b', '...', 'a%2fb', 'a?/../'):
            self.assertEqual(ask(connect(), '/public/' + rest)['at'], B, rest)
        link = connect()
        link.request('GET', '/', headers={
            'X_Forwarded-For': 'forged', 'X_Real_IP': 'forged', 'X_Own': 'a'})
        got = json.load(link.getresponse())
        self.assertEqual([name for name in got if '_' in name], ['x_own'])

    def test_passwords(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/admin off {B} 81',
                   *(f'user {user}' for user in USERS),
                   f'route plain.test/other off {B} 81', f'user {USERS[0]}')
        self.until(backends, {A})
        self.assertEqual(ask(connect(), '/admin')['at'], 401)
        for name in ('bcrypt', 'md5', 'sha'):
            self.assertEqual(login(name + ':wrong'), 401, name)
            self.assertEqual(login(name + ':secret'), B, name)
        self.assertEqual(login('stranger:secret'), 401)
        self.assertEqual(login('md5:secret', '/other'), 401)
        self.assertEqual([login(f'sha:{i}') for i in range(10)][-1], 429)
        self.assertEqual(login('sha:secret'), B)
        self.assertEqual(login('sha:wrong', client=A), 401)
        self.apply(f'route plain.test/admin off {B} 81', f'user {USERS[0]}')
        self.until(lambda: login('sha:secret', client=B), 401)

    def test_no_other_spelling_avoids_a_guard(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/admin off {A} 81', f'allow {B}',
                   'allow 192.0.2.0/24')
        self.until(backends, {A})
        self.assertEqual(login(':', client=B), A)
        for path in ('/admin', '/admin/x', '//admin', '/%61dmin', '/admin%2fx',
                     '/admin\\x', '/./admin', '/x/../admin', '/x/%2e%2e/admin',
                     '/admin;x', '/admin%00', 'http://plain.test/admin',
                     '/Admin', '/ADMIN/x', '/%41dmin', '/adm%C4%B1n'):
            self.assertIn(ask(connect(), path, X_Forwarded_For=B)['at'],
                          (400, 403), path)
        proxy = http.client.HTTPConnection('plain.test', 80, 20,
                                           ('127.0.8.1', 0))
        self.assertEqual(
            [ask(proxy, '/admin', X_Forwarded_For=client)['at']
             for client in ('192.0.2.7', '192.0.2.7, 198.51.100.7')], [A, 403])

    def test_routes_beside_a_guard_may_have_capitals(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/Docs off {B} 81',
                   f'route plain.test/docs off {A} 81', 'match below',
                   f'route plain.test/admin off {B} 81', f'allow {B}',
                   f'route plain.test/Admin off {B} 81', f'allow {B}')
        self.until(backends, {A})
        expected = {'/Other': A, '/Docs/X': B, '/admin/X': 403, '/Admin': 403,
                    '/ADMIN': 400, '/Administration': A, '/docs/x': A}
        self.assertEqual(
            {path: ask(connect(), path)['at'] for path in expected}, expected)

    def test_no_other_spelling_reaches_an_open_path(self) -> None:
        self.apply(f'route plain.test off {A} 81', f'allow {B}',
                   f'route plain.test/public off {B} 81', 'match below',
                   f'route plain.test/ping off {B} 81', 'match exact')
        self.until(lambda: ask(connect(), '/public/a;b')['at'], B)
        self.assertEqual(ask(connect(), '/ping?a')['at'], B)
        for path in ('/public', '/public%2fa', '/;a/public/b', '/public;a/b',
                     '/ping;a', '/ping/%3Fa', '/ping%3Fa', '//ping'):
            self.assertIn(ask(connect(), path)['at'], (400, 403), path)

    def test_a_login_counts_only_for_its_route(self) -> None:
        self.apply(f'route plain.test off {A} 81', f'user {USERS[0]}',
                   f'route own.test/route/plain.test off {B} 81',
                   f'user {USERS[2]}')
        header = 'Basic c2hhOnNlY3JldA==,x'  # sha:secret
        self.until(lambda: ask(connect(), '/route/plain.test', Host='own.test',
                               Authorization=header)['at'], B)
        self.assertEqual(
            ask(connect(), Authorization=header + ':route:own.test')['at'], 401)

    def test_a_guard_that_is_not_valid_closes_its_domain(self) -> None:
        self.apply(f'route plain.test off {A} 81', f'route own.test off {A} 81',
                   f'route own.test/admin off {A} 81', "user a:'#")
        self.until(backends, {A})
        self.assertEqual(ask(connect(), '/admin', Host='own.test')['at'], 404)

    def test_matches_wildcards_and_redirects(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route plain.test/api off {B} 81', 'match prefix',
                   f'route plain.test/one off {B} 81', 'match exact',
                   f'route *.plain.test off {B} 81',
                   'route www.plain.test off', 'redirect https://plain.test')
        self.until(backends, {A})
        for path, at in (('/apiary', B), ('/ap', A), ('/one', B), ('/one?a', B),
                         ('/one/', A), ('/one/%3F', A), ('/ones', A)):
            self.assertEqual(ask(connect(), path)['at'], at, path)
        for host, at in (('a.plain.test', B), ('a.b.plain.test', 404),
                         ('aplain.test', 404)):
            self.assertEqual(ask(connect(), Host=host)['at'], at, host)
        self.assertEqual(ask(connect(), '/a?b', Host='www.plain.test'),
                         {'at': 308, 'location': 'https://plain.test/a?b'})

    def test_access_log(self) -> None:
        self.apply(f'route plain.test off {A} 81')
        self.until(lambda: ask(connect(), Host='other.test')['at'], 404)
        ask(connect(), '/a"b?token=secret')
        self.syslog.settimeout(20)
        while b'plain.test' not in (line := self.syslog.recv(999)):
            pass
        self.assertRegex(line.decode(), rf'jaco-ingress\[\d+\]: {NODE} '
                         rf'"plain.test" POST "/a#22b" 200 \d+ \d+ {A}:81\n')

    def test_lasting_faults_are_reported_until_they_end(self) -> None:
        def faults() -> list[str]:
            ask(connect(), '/fail')
            return self.tell('faults').split('|')

        self.apply(f'route plain.test off {A} 81', f'route own.test off {A} 83',
                   f'tcp 8000 1 {A} 81', f'tcp 8001 1 {A} 84')
        self.until(lambda: ask(connect(), '/fail')['at'], 500)
        self.assertEqual(self.tell('faults'), '')
        self.until(faults, [
            'no replica of the route own.test accepts connections on port 83',
            'the route plain.test responds with server errors; see the logs of '
            'its replicas'])
        self.enterContext(socket.create_server((A, 83)))
        self.until(lambda: backends() and self.tell('faults'), '')

    def test_only_a_reload_discards_servers(self) -> None:
        def apply(count: int) -> None:
            self.apply(f'route plain.test off {A} 81 ' +
                       ' '.join(f'{B} {1000 + i}' for i in range(count)))

        def states() -> list[str]:
            lines = ask_worker('show servers state').splitlines()
            return [line.split()[6] for line in lines if 'route:' in line]

        apply(501)
        self.until(lambda: ask(connect(), Host='other.test')['at'], 404)
        apply(1)
        self.until(lambda: states().count('0'), 2)
        time.sleep(1.5)
        self.assertEqual(len(states()), 502)
        apply(0)
        self.until(states, ['0'])

    def test_udp_ports_yield_to_the_resolver(self) -> None:
        shell('nft "table ip outage { chain resolver { type nat hook output '
              f'priority -100; ip daddr {NODE} udp dport 53 dnat to {A}:81; '
              '}; }"')
        self.apply(f'udp 53 1 {B} 81', f'udp 54 1 {B} 81')
        link = socket.socket(type=socket.SOCK_DGRAM)
        self.until(lambda: ask_udp(link, 54), B)
        self.assertEqual(ask_udp(link, 53), A)

    def test_unreachable_backend(self) -> None:
        both = f'{A} 81 {B} 81'
        spec = (f'route plain.test off {both}', f'tcp 8000 1 {both}',
                f'tcp 8010 2 {A} 80 {B} 80', f'udp 8000 1 {both}',
                f'udp 8010 2 {A} 80 {B} 80')
        self.apply(*spec)
        for port in (80, 8000, 8011):
            self.until(lambda: backends(port), {A, B})
        links = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(30)]
        self.until(lambda: {ask_udp(link, 8000) for link in links}, {A, B})
        shell('nft "table ip outage { chain in { type filter hook input '
              f'priority 0; ip daddr {B} drop; }}; }}"')
        time.sleep(5)
        for port in (8000, 8011):
            self.assertEqual({ask_udp(link, port) for link in links}, {A})
        self.apply(*spec, 'route reload.test off')
        self.until(lambda: ask(connect(), Host='reload.test')['at'], 503)
        for port in (80, 8000, 8011):
            self.assertEqual(backends(port), {A})
        rows = ask_worker('show stat -1 2 -1').split()[2:]
        redispatches = {row.split(',')[16] for row in rows}
        self.assertEqual(redispatches, {'0'})
        shell('nft delete table ip outage')
        for port in (80, 8011):
            self.until(lambda: backends(port), {A, B})

    def test_only_unreachable_replicas_lose_their_requests(self) -> None:
        server = self.enterContext(socket.create_server((B, 82), backlog=1))
        server.settimeout(20)
        self.apply(f'route plain.test off {B} 82')
        self.until(lambda: ask(connect(), Host='other.test')['at'], 404)
        links, accepted = [connect(), connect()], []
        for link in links:
            link.request('POST', '/')
            accepted.append(accept_request(server))
        for _ in range(2):  # These fill the listen queue.
            waiting = self.enterContext(socket.socket())
            waiting.setblocking(False)
            waiting.connect_ex((B, 82))
        self.until(lambda: ',DOWN,' in ask_worker('show stat'), True)
        time.sleep(5)
        accepted[0].sendall(b'HTTP/1.0 204 OK\r\n\r\n')
        self.assertEqual(links[0].getresponse().status, 204)
        shell('nft "table ip outage { chain in { type filter hook input '
              f'priority 0; ip daddr {B} drop; }}; }}"')
        with contextlib.suppress(ConnectionError):
            self.assertGreater(links[1].getresponse().status, 500)
        self.until(lambda: self.tell('problems').split(';')[0],
                   f'cannot reach the replica at {B}')

    def test_trusted_proxies_and_large_headers(self) -> None:
        self.apply(f'route plain.test off {A} 81',
                   f'route own.test operator {A} 81')
        self.until(backends, {A})
        self.assertEqual(ask(connect(), Cookie='a' * 30_000)['at'], A)
        proxy = http.client.HTTPConnection('own.test', 80, 20, ('127.0.8.1', 0))
        for chain, client in (('192.0.2.6, 192.0.2.1', '192.0.2.1'),
                              ('fd00::2, fd00::1, 127.0.8.2', 'fd00::2'),
                              ('192.0.2.6, unknown', '127.0.8.1')):
            got = ask(proxy, X_Forwarded_For=chain, X_Forwarded_Proto='https',
                      X_Forwarded_Host='forged')
            self.assertEqual([got[f'x-forwarded-{name}']
                              for name in ('for', 'proto', 'host', 'port')],
                             [client, 'https', 'own.test', '443'])
        self.assertEqual(ask(proxy)['at'], 308)
        got = ask(connect(), Host='own.test', X_Forwarded_Proto='https')
        self.assertEqual(got['at'], 308)
        got = ask(connect(), X_Forwarded_For='192.0.2.1')
        self.assertEqual(got['x-real-ip'], NODE)

    def test_udp_flows_that_began_without_rules(self) -> None:
        for _ in range(2):  # Before the port exists, and after a reload.
            shell('nft "flush ruleset; table ip outage { chain out { type nat '
                  'hook output priority 0; udp dport 1 redirect; }; }"')
            link = socket.socket(type=socket.SOCK_DGRAM)
            link.sendto(b'?', (NODE, 8031))
            self.apply(f'udp 8030 2 {A} 80')
            self.until(lambda: ask_udp(link, 8031), A)

    def test_port_in_use(self) -> None:
        with socket.create_server(('', 8020)):
            self.apply(f'route plain.test off {A} 81', f'tcp 8020 1 {B} 81',
                       f'udp 81 1 {A} 81')
            self.until(backends, {A})
            self.until(lambda: self.tell('problems').split('; '), [
                f'cannot {what}: the port is in use on this node' for what in
                ('listen on TCP port 8020', 'forward UDP port 81')])

    def test_restarts_keep_certificates(self) -> None:
        self.apply(f'route own.test operator {A} 81')
        self.tell('cert own.test own.pem wrong.test own.pem')
        self.until(lambda: https('own.test', 'own.pem'), '200 HTTP/2')
        self.until(lambda: 'not valid for wrong' in self.tell('problems'), True)
        self.assertEqual(shell('stat -fc %T /run/jaco-ingress/*'), 'tmpfs')
        first = master()
        self.agent.kill()
        self.start_agent()
        self.apply(f'route own.test operator {A} 81', f'tcp 8000 1 {B} 81')
        self.until(lambda: backends(8000), {B})
        self.assertEqual(master(), first)
        os.killpg(first, signal.SIGKILL)
        self.until(lambda: https('own.test', 'own.pem'), '200 HTTP/2')

    def start_pebble(self, *options: str) -> None:
        pathlib.Path('pebble.json').write_text(json.dumps({'pebble': {
            'listenAddress': '127.0.0.1:14000', 'httpPort': 80,
            'managementListenAddress': '127.0.0.1:15000',
            'certificate': 'own.pem', 'privateKey': 'key.pem'}}))
        self.start('env', 'PEBBLE_VA_NOSLEEP=1', 'PEBBLE_WFE_NONCEREJECT=0',
                   'pebble', '-config', 'pebble.json', *options,
                   stdout=subprocess.DEVNULL)
        self.until(
            lambda: bool(ssl.get_server_certificate(('127.0.0.1', 14000))),
            True)
        shell('curl -s --cacert own.pem https://127.0.0.1:15000/roots/0 >root')

    def test_acme(self) -> None:
        self.start_pebble()
        self.apply(f'route acme.test acme {A} 81', f'route {LONG} acme {A} 81')
        self.tell('cert')
        self.assertRegex(self.tell('order plain.test'), 'unauthorized.* 404')
        self.assertEqual(self.tell('order acme.test'), '')
        self.until(lambda: https('acme.test', 'root'), '200 HTTP/2')
        self.assertEqual(self.tell(f'order {LONG}'), '')
        self.until(lambda: https(LONG, 'root'), '200 HTTP/2')
        self.assertEqual(glob.glob('/run/jaco-ingress/*/order'), [])

    def test_acme_for_a_wildcard(self) -> None:
        class Provider(Web):
            def do_POST(this) -> None:
                record = json.loads(
                    this.rfile.read(int(this.headers['Content-Length'])))
                if this.path == '/present':
                    self.start('dnsmasq', '-dRC/dev/null', '-a', NODE, '-z',
                               '--txt-record={fqdn},{value}'.format(**record),
                               f'--auth-server=own.test,{NODE}',
                               '--auth-zone=own.test',
                               stderr=subprocess.DEVNULL)
                this.do_GET()

        server = self.enterContext(WebServer((A, 85), Provider))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        pathlib.Path('dns.env').write_bytes(
            f'\ufeff# Comment\r\nexport HTTPREQ_ENDPOINT="http://{A}:85"\r\n'
            'HTTPREQ_POLLING_INTERVAL = 1\r\n'.encode())
        self.start_pebble('-dnsserver', f'{NODE}:53')
        self.apply(f'route *.own.test acme {A} 81')
        self.tell('cert')
        self.assertEqual(self.tell('order *.own.test'), '')
        self.until(lambda: https('www.own.test', 'root'), '200 HTTP/2')


def setUpModule() -> None:
    require_root()
    require_namespaces('mount', 'net', 'pid')
    os.environ.clear()
    os.environ['PATH'] = SYSTEM_PATH
    os.chdir(unittest.enterModuleContext(
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
    shell(SETUP)
    for address in (A, B):
        for server in (WebServer((address, 81), Web),
                       socketserver.UDPServer((address, 81), Echo)):
            threading.Thread(target=server.serve_forever, daemon=True).start()


if __name__ == '__main__':
    main('mount', 'net', 'pid')
