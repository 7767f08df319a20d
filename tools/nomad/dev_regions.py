"""Runs two regions of Nomad or of jaco, with ACLs and one server each.

"east" is the authoritative region, and "west" can run tasks.
"""

import abc
import contextlib
import json
import pathlib
import shutil
import subprocess
import tempfile
import uuid
from typing import Any, Iterator, NamedTuple

import dev_servers
from harness import namespaces
from harness.network import free_port
from harness.probe import TASK_USER
from harness.server import Host
from harness.wait import check, wait

AUTHORITY = 'east'
_RAW_EXEC = 'plugin "raw_exec" {\n  config { enabled = true }\n}\n'


class Place(NamedTuple):
  """A server's address, and the prefix of commands that run there."""
  address: str = '127.0.0.1'
  prefix: tuple[str, ...] = ()


class Region(abc.ABC):
  """The only server of a region. Its HTTP API is on its loopback interface."""

  process: Any = None

  def __init__(self, name: str) -> None:
    self.name = name
    self.port = free_port()

  def api(self, token: str) -> dev_servers.Api:
    return dev_servers.Api(self.port, token)

  def kill(self) -> None:
    if self.process:
      self.process.kill()
      self.process.wait()

  @abc.abstractmethod
  def start(self, authority: str = AUTHORITY) -> None:
    """Starts the server with the data that it has."""

  @abc.abstractmethod
  def wipe(self) -> None:
    """Kills the server and deletes its data."""

  @abc.abstractmethod
  def bootstrap(self) -> str:
    """Returns a global management token of a new, authoritative region."""

  @abc.abstractmethod
  def follow(self, east: Any) -> str:
    """Starts the server with `east` as its authority, and joins that region.

    Returns the error of the join, or an empty string.
    """

  @abc.abstractmethod
  def close(self) -> None:
    """Kills the server and removes its directory."""


class NomadRegion(Region):

  def __init__(self, nomad: str, name: str, place: Place, agent: bool) -> None:
    super().__init__(name)
    self.secret = str(uuid.uuid4())
    self._nomad, self._place, self._agent = nomad, place, agent
    self._rpc, self._serf = free_port(), free_port()
    self._root = pathlib.Path(tempfile.mkdtemp(prefix='jaco-nomad-'))
    self._peers: list[str] = []
    self._replication_token = ''

  def start(self, authority: str = AUTHORITY) -> None:
    address = self._place.address
    (self._root / 'agent.hcl').write_text(dev_servers.NOMAD_CONFIG + _RAW_EXEC)
    (self._root / 'region.json').write_text(json.dumps({
        'name': f'{self.name}-1', 'region': self.name,
        'data_dir': str(self._root / 'data'), 'bind_addr': address,
        'addresses': {'http': '127.0.0.1'},
        'advertise': {'http': '127.0.0.1', 'rpc': address, 'serf': address},
        'ports': {'http': self.port, 'rpc': self._rpc, 'serf': self._serf},
        'server': {'enabled': True, 'bootstrap_expect': 1,
                   'authoritative_region': authority,
                   'server_join': {'retry_join': self._peers,
                                   'retry_interval': '1s'}},
        'client': {'enabled': self._agent, 'network_interface': 'lo'},
        'acl': {'enabled': True, 'token_ttl': '1s',
                'replication_token': self._replication_token}}))
    with (self._root / 'log').open('a') as log:
      self.process = subprocess.Popen(
          [*self._place.prefix, self._nomad, 'agent',
           f'-config={self._root}/agent.hcl',
           f'-config={self._root}/region.json'], stdout=log, stderr=log)
    if not self._place.prefix:
      self.api('').wait_for('/v1/status/leader', bool)

  def wipe(self) -> None:
    self.kill()
    shutil.rmtree(self._root / 'data')

  def bootstrap(self) -> str:
    self.api('').call('/v1/acl/bootstrap', {'BootstrapSecret': self.secret})
    return self.secret

  def follow(self, east: 'NomadRegion') -> str:
    self._peers = [f'{east._place.address}:{east._serf}']
    self._replication_token = east.secret
    self.start()
    return ''

  def close(self) -> None:
    self.kill()
    # The directories of tasks have mounts, which end with the namespace.
    subprocess.run(['umount', '--quiet', '--lazy', *map(
        str, self._root.glob('data/alloc/*/*/[sp][er]*'))],
        capture_output=True, check=False)
    shutil.rmtree(self._root, ignore_errors=True)


class JacoRegion(Region):

  def __init__(self, programs: list[str], name: str, place: Place,
               agent: bool) -> None:
    super().__init__(name)
    self.host = Host(
        *programs, node_name=f'{name}-1', region=name,
        agent_task_user=TASK_USER,
        listen_addr=f'{place.address}:{free_port()}',
        cluster_addr=f'{place.address}:{free_port()}',
        api_listeners=f'[http://127.0.0.1:{self.port}]')
    self.host.prefix = list(place.prefix)
    self.host.has_agent = agent
    self._operator = ''

  def start(self, authority: str = AUTHORITY) -> None:
    self.host.configure(authoritative_region=authority)
    self.host.start()
    self.process = self.host.process
    if not self.host.call('GET', '/v1/cluster/status')[1]['initialized']:
      self._operator = self.host.init()
    wait('a leader', lambda: self.host.call('GET', '/v1/tokens')[0] == 200)

  def wipe(self) -> None:
    self.kill()
    shutil.rmtree(self.host.data)

  def bootstrap(self) -> str:
    status, token = self.host.call('POST', '/v1/acl/bootstrap', '{}')
    check(status == 200, f'acl bootstrap: {token}')
    return str(token['SecretID'])

  def follow(self, east: 'JacoRegion') -> str:
    self.start()
    invitation = east.host.call('POST', '/v1/federation/token', '{}')[1]
    status, body = self.host.call('POST', '/v1/federation/join',
                                  json.dumps(invitation))
    return '' if status == 200 else str(body['message'])

  def close(self) -> None:
    self.host.kill_with_tasks()
    self.host.close()


class Federation(NamedTuple):
  east: Region
  west: Region
  token: str  # A global management token.

  def join(self) -> None:
    """Starts west, and waits until the token works there."""
    error = self.west.follow(self.east)
    check(not error, error)
    self.await_west()

  def await_west(self) -> None:
    self.east.api(self.token).wait_for('/v1/jobs?region=west', lambda _: True)


@contextlib.contextmanager
def federation(programs: list[str], agent: bool = False,
               east_at: Place = Place(),
               west_at: Place = Place()) -> Iterator[Federation]:
  """Starts east. `programs` are either Nomad, or jacod and jaco."""
  check(namespaces.have('net', 'pid'), 'the servers need private namespaces')
  with contextlib.ExitStack() as stack:
    def region(*arguments: Any) -> Region:
      return stack.enter_context(contextlib.closing(
          NomadRegion(programs[0], *arguments) if len(programs) == 1 else
          JacoRegion(programs, *arguments)))

    east, west = region('east', east_at, False), region('west', west_at, agent)
    east.start()
    yield Federation(east, west, east.bootstrap())
