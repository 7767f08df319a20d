"""Writes kubeadm's configuration and runs its phases."""

import json
from pathlib import Path
from typing import Any

from harness.commands import run
from hosts import Host, Process

PKI = '/etc/kubernetes/pki'
CRI_SOCKET = '/run/containerd/containerd.sock'
# The flags with which backup jobs call etcdctl.
ETCDCTL_TLS = (f'--cacert={PKI}/etcd/ca.crt',
               f'--cert={PKI}/etcd/healthcheck-client.crt',
               f'--key={PKI}/etcd/healthcheck-client.key')


class Kubeadm:
  """kubeadm for one cluster, whose API endpoint is on the first host."""

  def __init__(self, programs: Path, first: Host,
               settings: dict[str, Any]) -> None:
    """`settings` are fields of the ClusterConfiguration."""
    self._program = programs / 'kubeadm'
    self._cluster = {
        'kind': 'ClusterConfiguration',
        # Without a version, kubeadm would look up the latest one online.
        'kubernetesVersion': run(self._program, 'version', '-oshort').strip(),
        'controlPlaneEndpoint': f'{first.address}:6443',
        **settings}

  def init(self, host: Host, phase: str, **settings: Any) -> None:
    """Runs a phase of `kubeadm init`, with changed settings if any."""
    node = {'kind': 'InitConfiguration',
            'localAPIEndpoint': {'advertiseAddress': host.address}}
    host.run(self._program, 'init', 'phase', *phase.split(),
             self._config_flag(host, node, self._cluster | settings))

  def start_join(self, host: Host, phase: str) -> Process:
    """Starts a phase of `kubeadm join --control-plane`."""
    node = {
        'kind': 'JoinConfiguration',
        'discovery': {'file': {'kubeConfigPath': '/etc/kubernetes/admin.conf'}},
        'controlPlane': {
            'localAPIEndpoint': {'advertiseAddress': host.address}}}
    return host.start('kubeadm', self._program, 'join', 'phase', *phase.split(),
                      '--v=5', self._config_flag(host, node))

  def reset(self, host: Host, phase: str) -> None:
    host.start('kubeadm', self._program, 'reset', 'phase', phase,
               '--v=5').wait_for_success()

  @staticmethod
  def _config_flag(host: Host, *documents: dict[str, Any]) -> str:
    path = '/etc/kubernetes/kubeadm.yaml'
    host.path(path).write_text(''.join(
        '---\n' + json.dumps({'apiVersion': 'kubeadm.k8s.io/v1beta4', **fields})
        + '\n' for fields in documents))
    return f'--config={path}'
