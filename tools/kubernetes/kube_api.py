"""A small client of the Kubernetes API."""

import base64
import contextlib
import http.client
import json
import ssl
import tempfile
from typing import Any, Iterable, Iterator

import yaml  # type: ignore[import]

from harness.wait import Failure
from hosts import TIMEOUT_SECONDS, Host


class Api:
  """Calls a host's API server as the administrator. It is thread-safe."""

  def __init__(self, host: Host) -> None:
    self._address = host.address
    self._tls = ssl.create_default_context(
        cafile=host.path('/etc/kubernetes/pki/ca.crt'))
    config = host.path('/etc/kubernetes/super-admin.conf').read_text()
    user = yaml.safe_load(config)['users'][0]['user']
    with tempfile.NamedTemporaryFile(buffering=0) as identity:
      for field in ('client-certificate-data', 'client-key-data'):
        identity.write(base64.b64decode(user[field]))
      self._tls.load_cert_chain(identity.name)

  def call(self, method: str, path: str, body: Any = None) -> Any:
    """Returns the response. Raises Failure if the request fails."""
    with self._connect(f'{method} {path}') as connection:
      return json.load(_request(connection, method, path, body))

  def call_each(self, calls: Iterable[tuple[str, str, Any]]) -> None:
    """Sends each method, path and body in turn on one connection."""
    with self._connect('a series of calls') as connection:
      for method, path, body in calls:
        _request(connection, method, path, body).read()

  def watch(self, path: str, version: str) -> Iterator[Any]:
    """Yields the events after a resource version until the server closes."""
    query = f'?watch=true&timeoutSeconds=60&resourceVersion={version}'
    with self._connect(f'GET {path}{query}') as connection:
      yield from map(json.loads, _request(connection, 'GET', path + query))

  @contextlib.contextmanager
  def _connect(self, purpose: str) -> Iterator[http.client.HTTPConnection]:
    connection = http.client.HTTPSConnection(
        self._address, 6443, context=self._tls, timeout=TIMEOUT_SECONDS)
    try:
      yield connection
    except (OSError, http.client.HTTPException) as error:
      raise Failure(f'{purpose}: {error!r}') from error
    finally:
      connection.close()


def _request(connection: http.client.HTTPConnection, method: str, path: str,
             body: Any = None) -> http.client.HTTPResponse:
  connection.request(method, path, body and json.dumps(body),
                     {'Content-Type': 'application/json'})
  response = connection.getresponse()
  if response.status >= 300:
    raise Failure(f'{method} {path}: {response.read().decode()}')
  return response
