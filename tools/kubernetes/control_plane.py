"""A kubeadm control plane with a member of the store on every host.

Only the first host runs an API server, a controller manager and a scheduler.
"""

import base64
import dataclasses
import json
import shutil
from pathlib import Path
from typing import Any

from harness.wait import check
from hosts import Host, wait_until
from kube_api import Api
from kubeadm import CRI_SOCKET, ETCDCTL_TLS, PKI, Kubeadm
from static_pod import StaticPod, manifest_path, mirror_pod, read_manifest

CLIENT_PORT = 2379
PEER_PORT = 2380
JACO_REPOSITORY = 'localhost/jaco'
# The `etcd` field of kubeadm's configuration. kubeadm chooses the flags by the
# tag, and its default is etcd 3.6.
JACO = {'local': {'imageRepository': JACO_REPOSITORY}}
ETCD = {'local': {'imageTag': '3.5.24-0'}}

_SYSTEM_PODS = '/api/v1/namespaces/kube-system/pods'
# kubeadm reads the addresses of a host from these pods.
_MIRRORED = ('etcd', 'kube-apiserver')
_SHARED_FILES = ('admin.conf', 'pki/ca.crt', 'pki/ca.key', 'pki/sa.key',
                 'pki/sa.pub', 'pki/front-proxy-ca.crt',
                 'pki/front-proxy-ca.key', 'pki/etcd/ca.crt', 'pki/etcd/ca.key')


@dataclasses.dataclass(frozen=True)
class Programs:
  """The directories that contain the programs."""

  jaco: Path
  etcd: Path
  kubernetes: Path


class ControlPlane:
  """Starts with one host, as `kubeadm init` does."""

  def __init__(self, work: Path, programs: Programs,
               settings: dict[str, Any]) -> None:
    self.work = work
    self.programs = programs
    self.members: dict[Host, StaticPod] = {}
    self._components: list[StaticPod] = []
    self._hosts_created = 0
    self.first = self._create_host()
    self.kubeadm = Kubeadm(programs.kubernetes, self.first, settings)
    for phase in ('certs all', 'kubeconfig all', 'etcd local',
                  'control-plane all'):
      self.kubeadm.init(self.first, phase)
    self.start_member(self.first).wait_for_probes()
    self._start_component('kube-apiserver').wait_for_probes()
    self._start_component('kube-controller-manager')
    self._start_component('kube-scheduler')
    self.api = Api(self.first)
    self._register(self.first)
    self.kubeadm.init(self.first, 'upload-config all')
    self.kubeadm.init(self.first, 'bootstrap-token')

  @property
  def hosts(self) -> list[Host]:
    return list(self.members)

  def client_urls(self) -> str:
    return ','.join(host.url(CLIENT_PORT) for host in self.hosts)

  def initial_cluster(self, peer_port: int) -> str:
    return ','.join(f'{host.name}={host.url(peer_port)}' for host in self.hosts)

  def runs_jaco(self, host: Host) -> bool:
    image: str = read_manifest(host, 'etcd')['spec']['containers'][0]['image']
    return image.startswith(JACO_REPOSITORY)

  def start_member(self, host: Host,
                   overrides: dict[str, str] | None = None) -> StaticPod:
    """Starts jaco or etcd, depending on the image in the host's manifest."""
    program = (self.programs.jaco / 'jaco-etcd' if self.runs_jaco(host)
               else self.programs.etcd / 'etcd')
    self.members[host] = StaticPod(host, 'etcd', program, overrides)
    return self.members[host]

  def join(self) -> None:
    """Adds a new host with the phases of `kubeadm join --control-plane`."""
    host = self._create_host()
    host.path(f'{PKI}/etcd').mkdir(parents=True)
    for name in _SHARED_FILES:
      path = f'/etc/kubernetes/{name}'
      shutil.copy(self.first.path(path), host.path(path))
    for phase in ('certs', 'control-plane'):
      self.kubeadm.start_join(
          host, f'control-plane-prepare {phase}').wait_for_success()
    join = self.kubeadm.start_join(host, 'etcd-join')
    manifest = manifest_path(host, 'etcd')
    join.wait_until('kubeadm writes the manifest',
                    lambda: manifest.exists() and manifest.stat().st_size)
    self.start_member(host).wait_for_probes()
    join.wait_for_success()
    self._register(host)

  def reset(self, host: Host) -> None:
    """Removes a host's member as `kubeadm reset` does."""
    # kubeadm reads the node's name from the kubelet's credentials.
    self.kubeadm.init(host, 'kubeconfig kubelet')
    self.kubeadm.reset(host, 'remove-etcd-member')
    self.members.pop(host).process.wait_for_exit()
    for name in _MIRRORED:
      self.api.call('DELETE',
                    f'{_SYSTEM_PODS}/{name}-{host.name}?gracePeriodSeconds=0')
    self.api.call('DELETE', f'/api/v1/nodes/{host.name}')

  def etcdctl_command(self, endpoints: str) -> list[str | Path]:
    return [self.programs.etcd / 'etcdctl', *ETCDCTL_TLS, '--dial-timeout=30s',
            '--command-timeout=60s', f'--endpoints={endpoints}']

  def etcdctl(self, host: Host, *arguments: str | Path) -> str:
    return host.run(*self.etcdctl_command(host.url(CLIENT_PORT)), *arguments)

  def revisions(self, host: Host, prefix: str) -> dict[str, str]:
    """Returns the revision of each key, by its name without the prefix."""
    output = self.etcdctl(host, 'get', prefix, '--prefix', '--keys-only',
                          '-wjson')
    return {base64.b64decode(kv['key']).decode().removeprefix(prefix):
            str(kv['mod_revision']) for kv in json.loads(output).get('kvs', [])}

  def member_id(self, host: Host) -> str:
    return f'{self._status(host)["header"]["member_id"]:x}'

  def make_leader(self, host: Host) -> None:
    member_id = self.member_id(host)

    def leads() -> bool:
      if f'{self._status(host).get("leader", 0):x}' == member_id:
        return True
      host.succeeds(*self.etcdctl_command(self.client_urls()), 'move-leader',
                    member_id)
      return False
    wait_until(f'{host.name} is the leader', leads)

  def verify(self) -> None:
    """Checks the probes and the membership, and that no program has exited."""
    for pod in [*self.members.values(), *self._components]:
      pod.wait_for_probes()
    listed = json.loads(self.etcdctl(self.first, 'member', 'list', '-wjson'))
    actual = sorted(
        (member.get('name', ''), member['peerURLs'], member.get('clientURLs'),
         member.get('isLearner', False)) for member in listed['members'])
    expected = [(host.name, [host.url(PEER_PORT)], [host.url(CLIENT_PORT)],
                 False) for host in self.hosts]
    check(actual == expected, f'the members are {actual}, not {expected}')

  def stop(self) -> None:
    for pod in [*self._components, *self.members.values()]:
      pod.process.expect_running()
      pod.process.kill()

  def _status(self, host: Host) -> Any:
    output = self.etcdctl(host, 'endpoint', 'status', '-wjson')
    return json.loads(output)[0]['Status']

  def _create_host(self) -> Host:
    self._hosts_created += 1
    return Host(self.work, self._hosts_created)

  def _start_component(self, name: str) -> StaticPod:
    pod = StaticPod(self.first, name, self.programs.kubernetes / name)
    self._components.append(pod)
    return pod

  def _register(self, host: Host) -> None:
    """Creates the objects that the host's kubelet would create."""
    self.api.call('POST', '/api/v1/nodes', {
        'metadata': {
            'name': host.name,
            'labels': {'kubernetes.io/hostname': host.name},
            'annotations': {'kubeadm.alpha.kubernetes.io/cri-socket':
                            f'unix://{CRI_SOCKET}'}},
        'status': {'capacity': {'cpu': '8', 'memory': '8Gi', 'pods': '110'}}})
    for name in _MIRRORED:
      self.api.call('POST', _SYSTEM_PODS, mirror_pod(host, name))
