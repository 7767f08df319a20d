"""Runs the command and the probes of a static pod's manifest."""

from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]

from hosts import Host, Process


def manifest_path(host: Host, name: str) -> Path:
  return host.path(f'/etc/kubernetes/manifests/{name}.yaml')


def read_manifest(host: Host, name: str) -> Any:
  return yaml.safe_load(manifest_path(host, name).read_text())


def mirror_pod(host: Host, name: str) -> Any:
  """Returns the object by which a kubelet publishes a static pod."""
  pod = read_manifest(host, name)
  pod['metadata']['name'] += f'-{host.name}'
  pod['metadata']['annotations']['kubernetes.io/config.mirror'] = name
  pod['spec'].update(nodeName=host.name, tolerations=[{'operator': 'Exists'}])
  return pod


class StaticPod:
  """A running static pod. Unlike a kubelet, this class never restarts it."""

  def __init__(self, host: Host, name: str, program: Path,
               overrides: dict[str, str] | None = None) -> None:
    """Starts the pod. `overrides` replaces or adds flags."""
    self._host = host
    self._container = read_manifest(host, name)['spec']['containers'][0]
    flags = self._container['command'][1:]
    for flag, value in (overrides or {}).items():
      flags = [old for old in flags if not old.startswith(f'--{flag}=')]
      flags.append(f'--{flag}={value}')
    self.process: Process = host.start(program.name, program, *flags)

  def wait_for_probes(self) -> None:
    ports = {port['name']: port['containerPort']
             for port in self._container['ports']}
    for kind in ('startupProbe', 'livenessProbe', 'readinessProbe'):
      probe = self._container.get(kind)
      if probe:
        get = probe['httpGet']
        url = (f'{get["scheme"].lower()}://{get["host"]}:{ports[get["port"]]}'
               f'{get["path"]}')
        # The kubelet does not verify certificates either.
        command = ['curl', '--fail', '--insecure', '--max-time',
                   str(probe['timeoutSeconds']), url]
        self.process.wait_until(f'{url} succeeds on {self._host.name}',
                                lambda: self._host.succeeds(*command))
