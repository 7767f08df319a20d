"""Clients of the ingress that never retry a request."""

import contextlib
import dataclasses
import http.client
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator, Protocol, Sequence

from stack.internet import DOMAIN

PAUSE_SECONDS = 0.1
TIMEOUT_SECONDS = 20


class Host(Protocol):
  """A node. The directory above `home` has the roots.pem to trust."""

  name: str
  address: str
  home: Path


class SiteConnection(http.client.HTTPConnection):
  """An HTTPS connection to the shop's domain at one host."""

  def __init__(self, host: Host) -> None:
    super().__init__(DOMAIN)
    self.address = host.address
    self.tls = ssl.create_default_context(cafile=host.home.parent / 'roots.pem')

  def connect(self) -> None:
    plain = socket.create_connection((self.address, 443), TIMEOUT_SECONDS)
    self.sock = self.tls.wrap_socket(plain, server_hostname=DOMAIN)


def port_connection(host: Host) -> http.client.HTTPConnection:
  return http.client.HTTPConnection(host.address, 8080, TIMEOUT_SECONDS)


def fetch(connection: http.client.HTTPConnection, path: str = '/',
          body: str | None = None) -> str:
  """Returns the page, or a text that starts with "error"."""
  try:
    connection.request('GET' if body is None else 'POST', path, body)
    response = connection.getresponse()
    page = response.read().decode().strip()
  except (OSError, http.client.HTTPException) as error:
    connection.close()
    return f'error {error!r}'
  return page if response.status == 200 else f'error {response.status}'


@dataclasses.dataclass
class Request:
  client: str
  start: float
  seconds: float
  page: str

  @property
  def failed(self) -> bool:
    return self.page.startswith('error')


@contextlib.contextmanager
def load(hosts: Sequence[Host]) -> Iterator[list[Request]]:
  """Sends requests to each host in three ways, and records them."""
  requests: list[Request] = []
  done = threading.Event()

  def send(host: Host, kind: str) -> None:
    connection = (port_connection if kind == 'port' else SiteConnection)(host)
    while not done.wait(PAUSE_SECONDS):
      start = time.monotonic()
      page = fetch(connection)
      requests.append(
          Request(f'{host.name} {kind}', start, time.monotonic() - start, page))
      if kind != 'keep-alive':
        connection.close()
    connection.close()

  kinds = ('https', 'keep-alive', 'port')
  with ThreadPoolExecutor(len(hosts) * len(kinds)) as pool:
    clients = [pool.submit(send, host, kind)
               for host in hosts for kind in kinds]
    try:
      yield requests
    finally:
      done.set()
  for client in clients:
    client.result()
