"""Images that only sleep, and have their release number in /release."""

import contextlib
import tempfile
from pathlib import Path
from typing import Iterable, Iterator

from data.files import write_sample
from harness.commands import run
from machines import REGISTRY
from shop_images import Layer, Layout, base_layer


class Images:

  def __init__(self, work: Path) -> None:
    self._work = work
    self._layout = Layout(work / 'layout', REGISTRY)
    self._base = self._layout.add_layer(base_layer(work / 'base'))

  def push(self, name: str, release: int, volumes: Iterable[str],
           filled: Iterable[str]) -> None:
    """The directories `filled` have the same files in every release."""
    layer = Layer(Path(tempfile.mkdtemp(dir=self._work), 'root'))
    layer.write('/release', str(release))
    layer.write('/own/installed', 'yes\n')
    for directory in filled:
      write_sample(layer.place(f'{directory}/from-image'))
    self._layout.push(name, [self._base, self._layout.add_layer(layer)],
                      Env=['PATH=/bin'], Cmd=['sleep', '86400'],
                      StopSignal='SIGKILL',
                      Volumes={path: {} for path in volumes})


@contextlib.contextmanager
def registry_outage() -> Iterator[None]:
  """Drops the packets for the registry, in this program's private network."""
  run('nft', '-f', '-', stdin='''table ip outage { chain input {
      type filter hook input priority 0; tcp dport %s drop; }; }
      ''' % REGISTRY.partition(':')[2])
  try:
    yield
  finally:
    run('nft', 'delete', 'table', 'ip', 'outage')
