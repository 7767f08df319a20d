#!/usr/bin/python3
"""Runs kubeadm's etcd pod from jaco's image with a kubelet and containerd.

The pod must become ready, serve a backup job that runs inside it, stop in time
and keep its keys. Needs root and `tools/install-deps image`.
"""

import argparse
import json
import os
import shutil
import sys
import time
from pathlib import Path

from control_plane import JACO_REPOSITORY
from harness.commands import run
from harness.wait import Failure, check
from hosts import Host, sandbox, wait_until
from kubeadm import CRI_SOCKET, ETCDCTL_TLS, Kubeadm
from static_pod import manifest_path

_PAUSE_IMAGE = 'localhost/pause:1'
_GRACE_PERIOD_SECONDS = 30
_ETCDCTL = ' '.join(['etcdctl', *ETCDCTL_TLS])
# The kubelet sets these for the whole machine, so it gets plain files instead.
_KUBELET_SYSCTLS = ('kernel/panic', 'kernel/panic_on_oops',
                    'kernel/keys/root_maxbytes', 'kernel/keys/root_maxkeys',
                    'vm/overcommit_memory', 'vm/panic_on_oom')

_CONTAINERD_CONFIG = f'''
version = 2
disabled_plugins = [
  "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{_PAUSE_IMAGE}"
disable_apparmor = true
disable_cgroup = true
restrict_oom_score_adj = true
cni.conf_dir = "/var/lib/cni"
'''
# A kubelet without an API server that leaves the machine's settings alone.
_KUBELET_CONFIG = {
    'apiVersion': 'kubelet.config.k8s.io/v1beta1',
    'kind': 'KubeletConfiguration',
    'staticPodPath': '/etc/kubernetes/manifests',
    'containerRuntimeEndpoint': f'unix://{CRI_SOCKET}',
    'enableServer': False,
    'address': '127.0.0.1',
    'readOnlyPort': 10255,
    'authentication': {'webhook': {'enabled': False}},
    'authorization': {'mode': 'AlwaysAllow'},
    'cgroupsPerQOS': False,
    'enforceNodeAllocatable': [],
    'evictionHard': {'memory.available': '0%'},
    'imageGCHighThresholdPercent': 100,
    'failSwapOn': False,
    'makeIPTablesUtilChains': False,
    'oomScoreAdj': 0,
    'resolvConf': '',
    'volumePluginDir': '/var/lib/kubelet/volume-plugins',
}


def build_pause_image(work: Path) -> Path:
  """Returns an archive of the image that holds a pod's namespaces."""
  image = f'{work}/pause:image'
  run('umoci', 'init', '--layout', work / 'pause')
  run('umoci', 'new', '--image', image)
  run('umoci', 'unpack', '--image', image, work / 'bundle')
  shutil.copy('/bin/busybox', work / 'bundle/rootfs/sleep')
  run('umoci', 'repack', '--image', image, work / 'bundle')
  run('umoci', 'config', '--image', image, '--config.cmd=/sleep',
      '--config.cmd=1d')
  archive = work / 'pause.tar'
  run('skopeo', 'copy', f'oci:{image}', f'oci-archive:{archive}:{_PAUSE_IMAGE}')
  return archive


class Node:
  """A host with containerd and a kubelet."""

  def __init__(self, host: Host, kubelet: Path, images: list[Path]) -> None:
    self._host = host
    host.run('mount', '--bind', '-o', 'ro', '/proc/sys', '/proc/sys')
    for name in _KUBELET_SYSCTLS:
      copy = host.path(f'/run/{Path(name).name}')
      copy.write_text('0')
      host.run('mount', '--bind', copy, f'/proc/sys/{name}')
    host.path('/run/containerd.toml').write_text(_CONTAINERD_CONFIG)
    host.path('/run/kubelet.json').write_text(json.dumps(_KUBELET_CONFIG))
    host.path('/etc/kubernetes/manifests').mkdir(exist_ok=True)
    containerd = host.start('containerd', 'containerd',
                            '--config=/run/containerd.toml')
    containerd.wait_until('containerd listens', host.path(CRI_SOCKET).exists)
    for image in images:
      self.ctr('images', 'import', image)
    self._kubelet = host.start('kubelet', kubelet, '--config=/run/kubelet.json')

  def ctr(self, *arguments: str | Path) -> str:
    return self._host.run('ctr', f'--address={CRI_SOCKET}', '-n', 'k8s.io',
                          *arguments)

  def tasks(self) -> list[str]:
    return self.ctr('tasks', 'list', '--quiet').split()

  def run_in_pod(self, script: str) -> str:
    """Waits until the kubelet calls the pod ready, then runs a script in it."""
    self._kubelet.wait_until('the pod is ready', self._ready_container)
    return self.ctr('tasks', 'exec', '--exec-id=job', self._ready_container(),
                    'sh', '-ec', script)

  def stop(self) -> None:
    """Deletes the containers, whose cgroups would outlive the sandbox."""
    self._kubelet.kill()
    for task in self.tasks():
      self.ctr('tasks', 'kill', '--signal=KILL', task)
    wait_until('the containers are gone', lambda: not self.tasks())

  def _ready_container(self) -> str:
    try:
      pods = self._host.run('curl', '--fail', 'http://127.0.0.1:10255/pods')
    except Failure:
      return ''
    for pod in json.loads(pods)['items'] or []:
      for status in pod['status'].get('containerStatuses', []):
        container: str = status.get('containerID', '').split('/')[-1]
        if status['ready'] and container in self.tasks():
          return container
    return ''


def check_pod(host: Host, node: Node, kubernetes: Path) -> None:
  names = node.ctr('images', 'list', '--quiet').split()
  tags = [name.split(':')[1] for name in names
          if name.startswith(f'{JACO_REPOSITORY}/etcd:')]
  check(tags, f"jaco's image is not among {names}")
  kubeadm = Kubeadm(kubernetes, host, {'etcd': {'local': {
      'imageRepository': JACO_REPOSITORY, 'imageTag': tags[0]}}})
  kubeadm.init(host, 'certs all')
  kubeadm.init(host, 'etcd local')
  print(node.run_in_pod(f'''
      {_ETCDCTL} put colour blue
      {_ETCDCTL} snapshot save /tmp/backup.db
      etcdutl snapshot status /tmp/backup.db
      jaco cluster status --socket /var/lib/etcd/jaco.sock'''))

  started = time.monotonic()
  manifest_path(host, 'etcd').unlink()
  wait_until('the pod has stopped', lambda: not node.tasks())
  check(time.monotonic() - started < _GRACE_PERIOD_SECONDS,
        'the pod ignored SIGTERM')
  kubeadm.init(host, 'etcd local')
  value = node.run_in_pod(f'{_ETCDCTL} get colour --print-value-only')
  check(value == 'blue\n', f'the restarted pod returned {value!r}')


def main() -> None:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('image', type=Path, help='the archive of tools/package')
  parser.add_argument('--kubernetes', type=Path, metavar='DIR', required=True,
                      help='the output of tools/fetch-kubernetes')
  options = parser.parse_args()
  if os.geteuid() != 0:
    sys.exit('containerd and the kubelet need root')
  kubernetes = options.kubernetes.resolve()
  with sandbox() as work:
    host = Host(work, 1)
    node = Node(host, kubernetes / 'kubelet',
                [build_pause_image(work), options.image.resolve()])
    try:
      check_pod(host, node, kubernetes)
    finally:
      node.stop()
  print("the image works in kubeadm's static pod")


if __name__ == '__main__':
  main()
