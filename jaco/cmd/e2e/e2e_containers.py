"""Clusters that run docker tasks, in a network without a route out."""

import functools
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
from typing import Any, List

import e2e_cluster
import e2e_namespaces
from e2e_cluster import Server
from e2e_images import Image, Registry
from e2e_jobs import JobsTest


def shell(script: str) -> str:
  return subprocess.check_output(['sh', '-ec', script], text=True)


class ContainersTest(JobsTest):
  """Base class with a registry, and a web server for the files in `files`."""

  def setUp(self) -> None:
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
    node = self.get('/v1/node/' + self.get('/v1/nodes?prefix=')[0]['ID'])
    if reason := node['Attributes'].get('unique.isolation_unavailable'):
      self.skipTest(reason)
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


def main() -> None:
  """Runs the tests in namespaces, so that bridges and rules exit with them."""
  if os.geteuid() == 0:
    e2e_namespaces.enter('mount', 'net')
  if os.geteuid() != 0 or not all(map(e2e_namespaces.have, ['mount', 'net'])):
    print('SKIPPED: containers need root and namespaces')
    return
  shell('ip link set lo up; mount -t tmpfs -o mode=755 none /run')
  e2e_cluster.main()
