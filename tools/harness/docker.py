"""A host with the Docker engine of Debian's package docker.io."""

import json
from typing import Any

from harness.commands import run
from harness.images import layer_of
from harness.network import Switch
from harness.systemd import SystemdHost


class DockerHost(SystemdHost):
  """Starts Docker at boot. Its socket, data and rules exist only there."""

  def __init__(self, switch: Switch, number: int, **settings: Any) -> None:
    """Writes `settings` to daemon.json."""
    super().__init__(switch, number)
    self.write('/etc/docker/daemon.json', json.dumps(settings))
    self.write('/etc/resolv.conf', f'nameserver {switch.address(254)}\n')
    run('systemd-sysusers', '--root', self.root, '--inline', 'g docker -')
    run('systemctl', '--root', self.root, 'enable', 'containerd', 'docker')

  def import_image(self, name: str, files: dict[str, str]) -> None:
    """Creates an image of `files` and busybox's shell."""
    self.path('/tmp/image.tar').write_bytes(layer_of(files))
    self.run(f'docker import -c "ENV PATH=/programs" /tmp/image.tar {name}')
