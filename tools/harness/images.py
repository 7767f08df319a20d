"""Tiny OCI images of busybox, and a loopback registry that serves one."""

import hashlib
import http.server
import io
import json
import pathlib
import platform
import tarfile
import threading
from typing import Any

BUSYBOX = '/bin/busybox'  # From the package busybox-static.
MANIFEST = 'application/vnd.oci.image.manifest.v1+json'


def layer_of(files: dict[str, str]) -> bytes:
    """Returns a tar archive with `files` and a shell in /programs."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode='w') as tar:
        tar.add(pathlib.Path(BUSYBOX).resolve(), 'programs/sh')
        for name, text in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text.encode()))
    return packed.getvalue()


class Image:
    """A single-layer image; `config` follows the OCI specification."""

    def __init__(self, files: dict[str, str], **config: Any) -> None:
        self.blobs: dict[str, bytes] = {}
        layer = self._add('application/vnd.oci.image.layer.v1.tar',
                          layer_of(files))
        about = self._add('application/vnd.oci.image.config.v1+json', {
            'os': 'linux',
            'architecture': {'x86_64': 'amd64', 'aarch64': 'arm64'}.get(
                platform.machine(), platform.machine()),
            'config': {'Env': ['PATH=/programs']} | config,
            'rootfs': {'type': 'layers', 'diff_ids': [layer['digest']]}})
        self.manifest = self._add(MANIFEST, {
            'schemaVersion': 2, 'mediaType': MANIFEST, 'config': about,
            'layers': [layer]})

    def _add(self, kind: str, content: Any) -> dict[str, Any]:
        if not isinstance(content, bytes):
            content = json.dumps(content).encode()
        digest = 'sha256:' + hashlib.sha256(content).hexdigest()
        self.blobs[digest] = content
        return {'mediaType': kind, 'digest': digest, 'size': len(content)}

    def write_layout(self, path: pathlib.Path) -> None:
        (path / 'blobs/sha256').mkdir(parents=True, exist_ok=True)
        for digest, content in self.blobs.items():
            (path / 'blobs' / digest.replace(':', '/')).write_bytes(content)
        (path / 'oci-layout').write_text('{"imageLayoutVersion": "1.0.0"}')
        (path / 'index.json').write_text(
            json.dumps({'schemaVersion': 2, 'manifests': [self.manifest]}))


class Registry(http.server.ThreadingHTTPServer):
    """Serves `image` under any name, over plain HTTP.

    If `image` is None, every request fails. Blobs are served only while `open`
    is set.
    """

    def __init__(self, image: Image | None) -> None:
        super().__init__(('127.0.0.1', 0), RegistryHandler)
        self.image = image
        self.missing = False  # If true, no name has a manifest.
        # The required Basic credentials in base64, or empty for none.
        self.credentials = ''
        self.asked: list[str] = []
        self.open = threading.Event()
        self.open.set()
        self.address = f'127.0.0.1:{self.server_port}'
        threading.Thread(target=self.serve_forever, args=[0.05],
                         daemon=True).start()

    def handle_error(self, *_: Any) -> None:
        """Ignores errors: clients try TLS first, and some are killed."""

    def close(self) -> None:
        self.open.set()
        self.shutdown()
        self.server_close()


class RegistryHandler(http.server.BaseHTTPRequestHandler):
    server: Registry

    def handle(self) -> None:
        if self.rfile.peek(1)[:1] == b'G':  # type: ignore[attr-defined]
            super().handle()
        else:
            self.wfile.write(b'HTTP/1.0 400 No TLS\r\n\r\n')

    def do_GET(self) -> None:
        image = self.server.image
        self.server.asked.append(self.path)
        if image is None:
            return self.send_error(503)
        wanted = self.server.credentials
        if wanted and self.headers['Authorization'] != 'Basic ' + wanted:
            self.send_response(401)
            self.send_header('WWW-Authenticate', 'Basic realm="images"')
            return self.end_headers()
        if self.server.missing and '/manifests/' in self.path:
            self.send_response(404)
            self.end_headers()
            self.wfile.write(b'{"errors": [{"code": "MANIFEST_UNKNOWN"}]}')
            return None
        name = self.path.rsplit('/', 1)[1]
        if '/manifests/' in self.path:
            name = image.manifest['digest']
        elif '/blobs/' in self.path:
            self.server.open.wait()
        body = image.blobs.get(name, b'{}')
        self.send_response(200)
        self.send_header('Content-Type', MANIFEST)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass
