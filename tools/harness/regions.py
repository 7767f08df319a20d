"""Clusters that are regions of one federation."""

import json
import os
import subprocess
import sys
from typing import Any, Dict, List, NamedTuple

from harness.cases import JACO, Server
from harness.cluster import form_cluster
from harness.jobs import JobsTest
from harness.wait import wait


class Region(NamedTuple):
  name: str
  servers: List[Server]
  token: str  # A privileged token that only this region knows.

  @property
  def node(self) -> Server:
    return self.servers[0]

  def statuses(self, server: int = 0) -> Dict[str, str]:
    """Returns the status of each region, as one server of this one sees it."""
    body = self.servers[server].call('GET', '/v1/federation')[1]
    return {one['name']: one['status'] for one in body['regions']}


class RegionsTest(JobsTest):
  """Base class for tests with several regions."""

  def region(self, name: str, size: int = 1, agents: bool = False,
             **settings: Any) -> Region:
    """Starts a cluster that is a region, and is not federated yet."""
    create = self.with_agent if agents else self.server
    servers = [create(f'{name}-{number}', region=name, **settings)
               for number in range(1, size + 1)]
    for server in servers:
      server.start()
    form_cluster(servers)
    if agents:
      wait('all agents', lambda: size == len(
          servers[0].call('GET', '/v1/nodes?prefix=')[1]))
    return Region(name, servers,
                  servers[0].token(f'{name}-admin', '--allow-privileged'))

  def join(self, region: Region, member: Region) -> None:
    token = member.node.command('region', 'token')
    self.jaco_in(region, 'region', 'join', '--file=-', given=token)

  def federate(self, *regions: Region) -> None:
    """Joins the others to the first, and waits until all reach each other."""
    for region in regions[1:]:
      self.join(region, regions[0])
    wait('all regions reach each other', lambda: all(
        list(region.statuses(server).values()).count('alive') ==
        len(regions) - 1
        for region in regions for server in range(len(region.servers))))

  def jaco_in(self, region: Region, *arguments: str, token: str = '',
              given: str = '', code: int = 0) -> str:
    """Runs a command on a region's socket; returns its output and errors."""
    done = subprocess.run(
        [JACO, '--socket', region.node.socket, *arguments], input=given,
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env=dict(os.environ, JACO_TOKEN=token), timeout=120, check=False)
    print(f'{region.name}$ jaco', *arguments, '\n' + done.stdout[:4000],
          file=sys.stderr)
    self.assertEqual(done.returncode, code, done.stdout)
    return done.stdout

  def json_in(self, region: Region, *arguments: str, token: str = '') -> Any:
    return json.loads(self.jaco_in(region, *arguments, '-o', 'json',
                                   token=token))
