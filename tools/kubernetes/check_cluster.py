#!/usr/bin/python3
"""Runs a kubeadm control plane on jaco through an operator's procedures.

After each step, every member must have every acknowledged write, a watch must
have seen it, and the controllers and the scheduler must act on a Deployment.
No Kubernetes component is ever restarted.
"""

import argparse
import time
from pathlib import Path
from typing import Any, Callable

import steps
from control_plane import ETCD, JACO, ControlPlane, Programs
from hosts import ROOT, sandbox
from workload import Workload, Writes

STEPS: dict[str, Callable[[ControlPlane, Workload], None]] = {
    'join': steps.join,
    'rolling-restart': steps.rolling_restart,
    'kill-leaders': steps.kill_leaders,
    'compact-and-defragment': steps.compact_and_defragment,
    'migrate-to-etcd': steps.migrate_to_etcd,
    'migrate-to-jaco': steps.migrate_to_jaco,
    'replace-member': steps.replace_member,
    'backup-and-restore': steps.backup_and_restore,
}


def parse_options() -> argparse.Namespace:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('--programs', type=Path, metavar='DIR',
                      default=ROOT / 'bazel-bin/jaco/cmd',
                      help='the directory with jaco, jacod and jaco-etcd')
  parser.add_argument('--kubernetes', type=Path, metavar='DIR', required=True,
                      help='the output of tools/fetch-kubernetes')
  parser.add_argument('--etcd', type=Path, metavar='DIR', required=True,
                      help='the output of tools/fetch-etcd')
  parser.add_argument('--store', choices=['jaco', 'etcd'], default='jaco',
                      help='the first store; etcd omits the migrations')
  parser.add_argument('--steps', nargs='+', choices=STEPS, metavar='STEP',
                      help=f'any sequence of {", ".join(STEPS)}')
  parser.add_argument('--slow-machine', action='store_true',
                      help='give the controller manager and the scheduler 60 s '
                      'instead of 10 s to renew their leases')
  return parser.parse_args()


def kubeadm_settings(options: argparse.Namespace) -> dict[str, Any]:
  settings: dict[str, Any] = {'etcd': JACO if options.store == 'jaco' else ETCD}
  if options.slow_machine:
    settings['controllerManager'] = settings['scheduler'] = {'extraArgs': [
        {'name': 'leader-elect-renew-deadline', 'value': '60s'},
        {'name': 'leader-elect-lease-duration', 'value': '90s'}]}
  return settings


def run_step(name: str, plane: ControlPlane, workload: Workload) -> None:
  print(f'{name}:', flush=True)
  started = time.monotonic()
  writes = workload.writes = Writes()
  workload.start()
  STEPS[name](plane, workload)
  plane.verify()
  workload.wait_for_writes()
  workload.stop()
  workload.verify()
  print(f'  passed in {time.monotonic() - started:.0f} s; '
        f'{writes.acknowledged} writes acknowledged, {len(writes.errors)} '
        f'failed, longest pause {writes.longest_pause_seconds:.1f} s')
  for error in sorted(set(writes.errors)):
    print(f'  {error.strip()}')


def main() -> None:
  options = parse_options()
  programs = Programs(options.programs.resolve(), options.etcd.resolve(),
                      options.kubernetes.resolve())
  names = options.steps or [
      name for name in STEPS
      if options.store == 'jaco' or not name.startswith('migrate')]
  with sandbox() as work:
    print(f'init on {options.store}', flush=True)
    plane = ControlPlane(work, programs, kubeadm_settings(options))
    workload = Workload(plane)
    for name in names:
      run_step(name, plane, workload)
    plane.stop()


if __name__ == '__main__':
  main()
