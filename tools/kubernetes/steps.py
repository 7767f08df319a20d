"""The procedures of an operator. Each one runs while the workload writes."""

import re
import shutil
from pathlib import Path

from control_plane import ETCD, JACO_REPOSITORY, PEER_PORT, ControlPlane
from harness.wait import Failure, check
from hosts import Host, wait_until
from kubeadm import PKI
from static_pod import StaticPod, manifest_path
from workload import CONFIG_MAPS, Workload

_DATA = '/var/lib/etcd'
_NEXT_DATA = '/var/lib/etcd-next'
# jaco's ports while etcd still has the usual ones.
_TEMPORARY_CLIENT_PORT = 12379
_TEMPORARY_PEER_PORT = 12380
_SOURCE_TLS = (f'--etcd-ca-cert={PKI}/etcd/ca.crt',
               f'--etcd-cert={PKI}/etcd/healthcheck-client.crt',
               f'--etcd-key={PKI}/etcd/healthcheck-client.key')


def join(plane: ControlPlane, _: Workload) -> None:
  while len(plane.hosts) < 3:
    plane.join()
    plane.verify()


def replace_member(plane: ControlPlane, workload: Workload) -> None:
  host = plane.hosts[1]
  plane.make_leader(host)
  plane.reset(host)
  plane.verify()
  workload.wait_for_writes()
  plane.join()


def rolling_restart(plane: ControlPlane, workload: Workload) -> None:
  for host in plane.hosts:
    plane.members[host].process.terminate()
    plane.start_member(host).wait_for_probes()
    workload.wait_for_writes()
  # jaco finishes its requests before it exits, and the API server holds new
  # ones until its member is back. etcd does not promise to finish them.
  if plane.runs_jaco(plane.first):
    errors = workload.writes.errors
    check(not errors, f'{len(errors)} writes failed, for example {errors[:3]}')


def kill_leaders(plane: ControlPlane, workload: Workload) -> None:
  for host in plane.hosts:
    plane.make_leader(host)
    workload.wait_for_writes()
    plane.members[host].process.kill()
    # kubeadm's API server uses only the member on its own host.
    if host is not plane.first:
      workload.wait_for_writes()
    plane.start_member(host).wait_for_probes()


def compact_and_defragment(plane: ControlPlane, workload: Workload) -> None:
  revision, _ = workload.list_objects()
  workload.wait_for_writes()
  plane.etcdctl(plane.first, 'compact', '--physical', revision)
  plane.etcdctl(plane.first, 'defrag', '--cluster')


def backup_and_restore(plane: ControlPlane, workload: Workload) -> None:
  """Restores an outdated backup underneath the running API server."""
  workload.stop()
  snapshot = _save_snapshot(plane)
  late = 'after-the-backup'
  plane.api.call('POST', CONFIG_MAPS, {'metadata': {'name': late}})
  workload.watch.wait_for({late})
  _restore_snapshot(plane, snapshot, '--bump-revision=1000000000',
                    '--mark-compacted')
  _switch_data_directories(plane)
  for host in plane.hosts:
    plane.start_member(host)
  plane.verify()
  wait_until('the watch learns that its history is gone',
             lambda: workload.watch.error)

  def cache_is_rebuilt() -> bool:
    try:
      cached = plane.api.call('GET', f'{CONFIG_MAPS}?resourceVersion=0')
    except Failure:
      return False
    return all(item['metadata']['name'] != late for item in cached['items'])
  wait_until('the API server has the state of the backup', cache_is_rebuilt)
  workload.restart_watch()
  workload.start()


def migrate_to_etcd(plane: ControlPlane, _: Workload) -> None:
  check(plane.runs_jaco(plane.first), 'the cluster already runs etcd')
  for host in plane.hosts:
    plane.kubeadm.init(host, 'etcd local', etcd=ETCD)
  plane.first.run(plane.programs.jaco / 'jaco', 'kv', 'freeze',
                  plane.client_urls(), *_SOURCE_TLS)
  _restore_snapshot(plane, _save_snapshot(plane))
  _switch_data_directories(plane)
  # etcd members that start together wait 14 s for each other in their initial
  # corruption checks, which costs the controllers their leases.
  for host in plane.hosts:
    plane.start_member(host).process.wait_for_output('serving peer traffic')


def migrate_to_jaco(plane: ControlPlane, workload: Workload) -> None:
  """Ends with manifests in which only the image has changed."""
  check(not plane.runs_jaco(plane.first), 'the cluster already runs jaco')
  targets = _start_import_target(plane)
  command: list[str | Path] = [
      plane.programs.jaco / 'jaco', 'kv', 'import', plane.client_urls(),
      *_SOURCE_TLS, f'--socket={_NEXT_DATA}/jaco.sock']
  follow = plane.first.start('import', *command, '--follow')
  follow.wait_for_output('ready to switch')
  workload.wait_for_writes()

  plane.first.run(*command, '--switch')
  for target in targets:
    target.process.kill()
  _switch_data_directories(plane)
  for host in plane.hosts:
    manifest = manifest_path(host, 'etcd')
    manifest.write_text(re.sub('image: .*/', f'image: {JACO_REPOSITORY}/',
                               manifest.read_text()))
    plane.start_member(host, _temporary_peer_flags(plane, host))
  follow.kill()
  for member in plane.members.values():
    member.wait_for_probes()

  # kubeadm identifies a member by a peer URL with the usual port.
  for host in plane.hosts:
    workload.wait_for_writes()
    plane.etcdctl(host, 'member', 'update', plane.member_id(host),
                  f'--peer-urls={host.url(PEER_PORT)}')
    plane.members[host].process.terminate()
    plane.start_member(host).wait_for_probes()


def _temporary_peer_flags(plane: ControlPlane, host: Host) -> dict[str, str]:
  return {'listen-peer-urls': host.url(_TEMPORARY_PEER_PORT),
          'initial-advertise-peer-urls': host.url(_TEMPORARY_PEER_PORT),
          'initial-cluster': plane.initial_cluster(_TEMPORARY_PEER_PORT),
          'initial-cluster-state': 'new'}


def _start_import_target(plane: ControlPlane) -> list[StaticPod]:
  """Starts an empty jaco cluster next to etcd, and waits until it serves."""
  targets = [
      StaticPod(host, 'etcd', plane.programs.jaco / 'jaco-etcd', {
          **_temporary_peer_flags(plane, host),
          'data-dir': _NEXT_DATA,
          'listen-client-urls': host.url(_TEMPORARY_CLIENT_PORT),
          'listen-metrics-urls': ''})
      for host in plane.hosts]
  for target in targets:
    target.process.wait_for_output('published')
  return targets


def _save_snapshot(plane: ControlPlane) -> Path:
  snapshot = plane.work / 'snapshot.db'
  plane.etcdctl(plane.first, 'snapshot', 'save', snapshot)
  plane.first.run(plane.programs.etcd / 'etcdutl', 'snapshot', 'status',
                  snapshot)
  return snapshot


def _restore_snapshot(plane: ControlPlane, snapshot: Path, *flags: str) -> None:
  restores = [
      host.start('etcdutl', plane.programs.etcd / 'etcdutl', 'snapshot',
                 'restore', snapshot, f'--data-dir={_NEXT_DATA}',
                 f'--name={host.name}',
                 f'--initial-cluster={plane.initial_cluster(PEER_PORT)}',
                 f'--initial-advertise-peer-urls={host.url(PEER_PORT)}', *flags)
      for host in plane.hosts]
  for restore in restores:
    restore.wait_for_success()


def _switch_data_directories(plane: ControlPlane) -> None:
  """Kills all members and puts the prepared data directories in place."""
  for member in plane.members.values():
    member.process.kill()
  for host in plane.hosts:
    shutil.rmtree(host.path(_DATA))
    host.path(_NEXT_DATA).rename(host.path(_DATA))
