"""A fake etcd JSON gateway that stores its keys in a jacod."""

import http.server
import json
import threading
from collections.abc import Callable

from harness.server import Host


class FakeEtcd(http.server.ThreadingHTTPServer):
    """Serves the fake gateway on loopback."""

    def __init__(self, host: Host) -> None:
        super().__init__(('127.0.0.1', 0), _Handler)
        self.host = host
        # The number of transactions to accept before failing.
        self.writes_left = 1_000_000
        # Hooks that run before each transaction, and before each range page
        # after the first.
        self.before_write: Callable[[], None] | None = None
        self.before_page: Callable[[], None] | None = None


class _Handler(http.server.BaseHTTPRequestHandler):

    server: FakeEtcd
    protocol_version = 'HTTP/1.1'

    def do_POST(self) -> None:  # noqa: N802
        """Forwards a call to the jacod."""
        body = self.rfile.read(int(self.headers['Content-Length'])).decode()
        if self.path == '/v3/kv/txn':
            self.server.writes_left -= 1
            if self.server.before_write is not None:
                self.server.before_write()
        before_page = self.server.before_page
        if before_page is not None and 'revision' in json.loads(body):
            before_page()
        if self.server.writes_left < 0:
            status, answer = 503, {'error': 'gone', 'message': 'gone'}
        else:
            status, answer = self.server.host.call(
                'POST', self.path.replace('/v3/', '/v1/etcd/'), body)
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header('Content-Length', str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_: object) -> None:
        """Suppresses request logging."""


def serve_etcd(host: Host) -> FakeEtcd:
    """Starts a fake etcd, which serves until its shutdown() is called."""
    server = FakeEtcd(host)
    threading.Thread(target=server.serve_forever, args=[0.05],
                     daemon=True).start()
    return server
