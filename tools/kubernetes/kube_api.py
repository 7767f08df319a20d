"""A small client of the Kubernetes API."""

import base64
import contextlib
import http.client
import json
import ssl
import tempfile
from typing import Any, Iterator

import yaml  # type: ignore[import]

from hosts import TIMEOUT_SECONDS, Failure, Host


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
    with self._request(method, path, body) as response:
      return json.load(response)

  def watch(self, path: str, version: str) -> Iterator[Any]:
    """Yields the events after a resource version until the server closes."""
    query = f'?watch=true&timeoutSeconds=60&resourceVersion={version}'
    with self._request('GET', path + query, None) as response:
      yield from map(json.loads, response)

  @contextlib.contextmanager
  def _request(self, method: str, path: str,
               body: Any) -> Iterator[http.client.HTTPResponse]:
    connection = http.client.HTTPSConnection(
        self._address, 6443, context=self._tls, timeout=TIMEOUT_SECONDS)
    try:
      connection.request(method, path, body and json.dumps(body),
                         {'Content-Type': 'application/json'})
      response = connection.getresponse()
      if response.status >= 300:
        raise Failure(f'{method} {path}: {response.read().decode()}')
      yield response
    except (OSError, http.client.HTTPException) as error:
      raise Failure(f'{method} {path}: {error!r}') from error
    finally:
      connection.close()
