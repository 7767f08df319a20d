#!/usr/bin/env python3
"""Tests the etcd wire protocol with curl and Python's gRPC client.

    wire_test.py SERVER

Tests are skipped where their client is not installed.
"""

import concurrent.futures
import importlib
import importlib.util
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import unittest
from typing import Any, Dict, Tuple

sys.path.append(os.path.join(sys.path[0], '../../../tools'))
from harness.main import main  # noqa: E402

SERVER = ''


def field(number: int, value: bytes) -> bytes:
  """Returns one length-delimited protobuf field."""
  size = len(value)
  out = bytes([number << 3 | 2])
  while size > 127:
    out += bytes([size & 127 | 128])
    size >>= 7
  return out + bytes([size]) + value


def framed(message: bytes, compressed: int = 0) -> bytes:
  """Returns the message with gRPC's length prefix."""
  return struct.pack('>BI', compressed, len(message)) + message


class WireTest(unittest.TestCase):
  """Starts a server for each test, at a port chosen by the kernel."""

  def setUp(self) -> None:
    self.server = subprocess.Popen([SERVER], stdout=subprocess.PIPE)
    self.addCleanup(self._stop)
    assert self.server.stdout is not None
    self.address = '127.0.0.1:%d' % int(self.server.stdout.readline())

  def _stop(self) -> None:
    self.server.kill()
    self.server.wait()
    assert self.server.stdout is not None
    self.server.stdout.close()


@unittest.skipUnless(shutil.which('curl'), 'curl is not installed')
class CurlTest(WireTest):
  """Uses curl, which can also send frames that gRPC libraries never do."""

  def call(self, path: str,
           body: bytes) -> Tuple[str, Dict[str, str], bytes]:
    """Returns the HTTP status, the headers and trailers, and the body.

    Only for calls that are answered when the request is complete: this curl
    fails when the answer is quicker than its body.
    """
    with tempfile.NamedTemporaryFile() as data:
      data.write(body)
      data.flush()
      output = subprocess.run(
          ['curl', '--silent', '--show-error', '--max-time', '10', '--include',
           '--http2-prior-knowledge', '--data-binary', '@' + data.name,
           '--header', 'content-type: application/grpc',
           '--header', 'te: trailers',
           'http://%s%s' % (self.address, path)],
          check=True, stdout=subprocess.PIPE).stdout
    head, rest = output.split(b'\r\n\r\n', 1)
    lines = head.decode().split('\r\n')
    fields = dict(line.split(': ', 1) for line in lines[1:])
    # Trailers follow the body.
    marker = rest.find(b'grpc-status: ')
    if marker >= 0:
      for line in rest[marker:].decode().strip().split('\r\n'):
        fields.update([line.split(': ', 1)])
      rest = rest[:marker]
    return lines[0].split()[1], fields, rest

  def test_put_and_range(self) -> None:
    put = field(1, b'key') + field(2, b'value')
    status, fields, body = self.call('/etcdserverpb.KV/Put', framed(put))
    self.assertEqual(status, '200')
    self.assertEqual(fields['content-type'], 'application/grpc')
    self.assertEqual(fields['grpc-status'], '0')
    self.assertEqual(body, framed(field(1, b'\x18\x02')))
    _, _, body = self.call('/etcdserverpb.KV/Range', framed(field(1, b'key')))
    self.assertIn(b'value', body)

  def test_health(self) -> None:
    _, fields, body = self.call('/grpc.health.v1.Health/Check', framed(b''))
    self.assertEqual(fields['grpc-status'], '0')
    self.assertEqual(body, framed(b'\x08\x01'))

  def test_errors(self) -> None:
    _, fields, _ = self.call('/etcdserverpb.KV/Put', framed(b'\x0a\x05x'))
    self.assertEqual(fields['grpc-status'], '13')
    self.assertEqual(fields['grpc-message'],
                     'grpc: error unmarshalling request: unexpected EOF')

  def test_other_content(self) -> None:
    output = subprocess.run(
        ['curl', '--silent', '--max-time', '10', '--include',
         '--http2-prior-knowledge', 'http://%s/version' % self.address],
        check=True, stdout=subprocess.PIPE).stdout
    self.assertEqual(output.split()[1], b'415')


@unittest.skipUnless(importlib.util.find_spec('grpc'),
                     'python3-grpcio is not installed')
class GrpcioTest(WireTest):
  """Uses gRPC's C core, which the clients of several languages share."""

  def setUp(self) -> None:
    super().setUp()
    self.grpc: Any = importlib.import_module('grpc')
    channel = self.grpc.insecure_channel(self.address)
    self.addCleanup(channel.close)
    self.put = channel.unary_unary('/etcdserverpb.KV/Put')
    self.range = channel.unary_unary('/etcdserverpb.KV/Range')
    self.watch = channel.stream_stream('/etcdserverpb.Watch/Watch')
    self.channel = channel

  def test_large_values(self) -> None:
    value = bytes(range(256)) * 6000
    self.put(field(1, b'large') + field(2, value), timeout=10)
    self.assertIn(value, self.range(field(1, b'large'), timeout=10))

  def test_many_at_once(self) -> None:
    with concurrent.futures.ThreadPoolExecutor(20) as threads:
      answers = threads.map(
          lambda i: self.put(field(1, b'%d' % i), timeout=10), range(2000))
      self.assertEqual(len(set(answers)), 2000)

  def test_errors(self) -> None:
    codes = self.grpc.StatusCode
    deflate = {'compression': self.grpc.Compression.Deflate}
    for path, body, options, code, text in [
        ('/etcdserverpb.KV/Nope', b'', {}, codes.UNIMPLEMENTED,
         'unknown method Nope for service etcdserverpb.KV'),
        ('/foo.Bar/Baz', b'', {}, codes.UNIMPLEMENTED,
         'unknown service foo.Bar'),
        ('/etcdserverpb.KV/Put', b'x' * 1000, deflate, codes.UNIMPLEMENTED,
         'grpc: Decompressor is not installed for grpc-encoding "deflate"'),
        ('/etcdserverpb.KV/Put', b'x' * 2097162, {}, codes.RESOURCE_EXHAUSTED,
         'grpc: received message larger than max (2097162 vs. 2097152)'),
        ('/grpc.health.v1.Health/Check', field(1, b'x'), {}, codes.NOT_FOUND,
         'unknown service'),
    ]:
      with self.subTest(path=path, text=text):
        with self.assertRaises(self.grpc.RpcError) as caught:
          self.channel.unary_unary(path)(body, timeout=10, **options)
        self.assertEqual(caught.exception.code(), code)
        self.assertEqual(caught.exception.details(), text)

  def test_watches_stay_open(self) -> None:
    create = field(1, field(1, b'key'))
    answers = self.watch(iter([create, create]), timeout=10)
    created = field(1, b'\x18\x01') + b'\x18\x01'
    self.assertEqual([next(answers), next(answers)], [created, created])
    # The client has half-closed; the stream continues until it is cancelled.
    self.put(field(1, b'key'), timeout=10)
    self.assertTrue(answers.is_active())
    answers.cancel()
    self.put(field(1, b'key'), timeout=10)


if __name__ == '__main__':
  SERVER = sys.argv.pop(1)
  main()
