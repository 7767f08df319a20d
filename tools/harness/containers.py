"""Clusters that run docker tasks, in a network without a route out."""

import functools
import http.server
import json
import pathlib
import socket
import tempfile
import threading
from typing import Any, List

from harness.cases import Server
from harness.commands import shell, succeeds
from harness.images import Image, Registry
from harness.jobs import JobsTest
from harness.probe import require_containers, require_namespaces


class ContainersTest(JobsTest):
  """Base class with a registry, and a web server for the files in `files`.

  The tests run with main('mount', 'net'), so that bridges and rules vanish.
  """

  @classmethod
  def setUpClass(cls) -> None:
    require_containers()
    require_namespaces('mount', 'net')
    shell('mount -t tmpfs -o mode=755 none /run')

  def setUp(self) -> None:
    # The mesh of a killed agent would overlap that of the next one.
    for _, link in socket.if_nameindex():
      if link.startswith('jacom'):
        succeeds('ip', 'link', 'delete', link)
    self.registry = Registry(Image({}))
    self.addCleanup(self.registry.close)
    self.files = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
    web = http.server.ThreadingHTTPServer(('127.0.0.1', 0), functools.partial(
        http.server.SimpleHTTPRequestHandler, directory=str(self.files)))
    threading.Thread(target=web.serve_forever, args=[0.05]).start()
    self.addCleanup(web.server_close)
    self.addCleanup(web.shutdown)
    self.url = f'http://127.0.0.1:{web.server_port}'

  def begin(self, size: int = 1, **settings: Any) -> List[Server]:
    servers = super().begin(
        size, agent_insecure_registries=f'[{self.registry.address}]',
        **settings)
    self.assert_isolates()
    return servers

  def container(self, name: str, script: str, config: str = '',
                more: str = '', resources: str = '') -> str:
    """Returns the HCL of a docker task."""
    return f'''
      task "{name}" {{
        driver       = "docker"
        kill_timeout = "100ms"
        config {{
          image = "{self.registry.address}/busybox:1"
          args  = ["sh", "-ec", {json.dumps(script)}]
          {config}
        }}
        resources {{
          cpu    = 100
          memory = 32
          {resources}
        }}
        {more}
      }}'''
