"""Writes and watches objects through the API server, and checks the results."""

import dataclasses
import itertools
import threading
import time

from control_plane import ControlPlane
from harness.wait import Failure, check
from hosts import wait_until

CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
_KEY_PREFIX = '/registry/configmaps/default/'
_WRITERS = 2
_PAUSE_SECONDS = 0.1
_REPLICAS = 3


@dataclasses.dataclass
class Writes:
  """What the writers observed during one step."""

  acknowledged: int = 0
  errors: list[str] = dataclasses.field(default_factory=list)
  # The longest time between two acknowledged writes of one writer.
  longest_pause_seconds: float = 0


class Workload:
  """Creates ConfigMaps, and remembers the ones that were acknowledged."""

  def __init__(self, plane: ControlPlane) -> None:
    self._plane = plane
    self._api = plane.api
    self._numbers = itertools.count()
    self._stopping = threading.Event()
    self._writers: list[threading.Thread] = []
    self._lock = threading.Lock()
    self.writes = Writes()
    # The resource version of every acknowledged object, by name.
    self._versions: dict[str, str] = {}
    self.restart_watch()

  def start(self) -> None:
    """Starts the writers, and waits for their first writes."""
    self._stopping.clear()
    self._writers = [threading.Thread(target=self._write, daemon=True)
                     for _ in range(_WRITERS)]
    for writer in self._writers:
      writer.start()
    self.wait_for_writes()

  def stop(self) -> None:
    self._stopping.set()
    for writer in self._writers:
      writer.join()

  def wait_for_writes(self) -> None:
    goal = self.writes.acknowledged + 3 * _WRITERS
    wait_until('writes succeed', lambda: self.writes.acknowledged >= goal)

  def restart_watch(self) -> None:
    """Lists the objects and watches from there, as an informer does."""
    version, objects = self.list_objects()
    self.watch = Watch(self._plane, version, objects)

  def list_objects(self) -> tuple[str, dict[str, str]]:
    """Returns the resource version of a paged list, and of each object."""
    objects = {}
    token = ''
    while True:
      page = self._api.call('GET', f'{CONFIG_MAPS}?limit=200&continue={token}')
      for item in page['items']:
        objects[item['metadata']['name']] = item['metadata']['resourceVersion']
      token = page['metadata'].get('continue')
      if not token:
        return page['metadata']['resourceVersion'], objects

  def verify(self) -> None:
    """Checks all writes so far. The writers must be stopped."""
    self._expect_all(self.list_objects()[1], 'the API server')
    # The API server lists from its cache, which could hide a lost write.
    for host in self._plane.hosts:
      self._expect_all(self._plane.revisions(host, _KEY_PREFIX),
                       f'the member on {host.name}')
    self.watch.wait_for(set(self._versions))
    self._verify_controllers()

  def _expect_all(self, versions: dict[str, str], holder: str) -> None:
    lost = sorted(self._versions.items() - versions.items())
    check(not lost, f'{holder} lacks {len(lost)} acknowledged writes, '
          f'for example (name, revision) {lost[:5]}')

  def _verify_controllers(self) -> None:
    """Checks that a new Deployment gets pods, and that they get nodes."""
    name = f'app-{next(self._numbers)}'
    self._api.call('POST', '/apis/apps/v1/namespaces/default/deployments', {
        'metadata': {'name': name},
        'spec': {
            'replicas': _REPLICAS,
            'selector': {'matchLabels': {'app': name}},
            'template': {
                'metadata': {'labels': {'app': name}},
                'spec': {
                    'containers': [{'name': 'app', 'image': 'localhost/app'}],
                    # The nodes are tainted because they have no kubelet.
                    'tolerations': [{'operator': 'Exists'}]}}}})
    path = (f'/api/v1/namespaces/default/pods?labelSelector=app={name}'
            '&fieldSelector=spec.nodeName!=')
    wait_until(f'the pods of {name} are created and scheduled',
               lambda: len(self._api.call('GET', path)['items']) == _REPLICAS)

  def _write(self) -> None:
    last_success = time.monotonic()
    while not self._stopping.wait(_PAUSE_SECONDS):
      name = f'write-{next(self._numbers)}'
      try:
        created = self._api.call('POST', CONFIG_MAPS, {
            'metadata': {'name': name}, 'data': {'text': name * 50}})
      except Failure as failure:
        self.writes.errors.append(str(failure))
        continue
      now = time.monotonic()
      with self._lock:
        self._versions[name] = created['metadata']['resourceVersion']
        self.writes.acknowledged += 1
        self.writes.longest_pause_seconds = max(
            self.writes.longest_pause_seconds, now - last_success)
      last_success = now


class Watch:
  """A watch that resumes after a disconnection, but never lists again."""

  def __init__(self, plane: ControlPlane, version: str,
               listed: dict[str, str]) -> None:
    self._api = plane.api
    self._seen = set(listed)
    # Why the watch has stopped, or empty.
    self.error = ''
    threading.Thread(target=self._run, args=[version], daemon=True).start()

  def wait_for(self, names: set[str]) -> None:
    wait_until('the watch has seen every write',
               lambda: self.error or names <= self._seen)
    check(not self.error, f'the watch failed: {self.error}')

  def _run(self, version: str) -> None:
    try:
      while True:
        for event in self._api.watch(CONFIG_MAPS, version):
          check(event['type'] == 'ADDED', f'unexpected event {event}')
          metadata = event['object']['metadata']
          check(int(metadata['resourceVersion']) > int(version),
                f'{metadata} arrived after version {version}')
          version = metadata['resourceVersion']
          self._seen.add(metadata['name'])
    except Failure as failure:
      self.error = str(failure)
