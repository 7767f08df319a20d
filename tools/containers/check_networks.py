#!/usr/bin/env python3
"""Checks the network keys of job files on three simulated machines.

Needs root, the packages for containers and bridge networks, and the packages
python3-grpcio, busybox-static and docker-registry.
"""

from pathlib import Path

from harness.wait import Failure, expect
from lab import Lab, get, open_lab, option_parser
from machines import REGISTRY
from shop_images import Layout, base_layer

IMAGE = f'{REGISTRY}/web:1'

# The servers listen on port 7001.
TAKEN_PORT_JOB = '''job "taken" {
  group "web" {
    network {
      port "raft" { static = 7001 }
    }
    update {
      min_healthy_time  = "1s"
      healthy_deadline  = "10s"
      progress_deadline = "11s"
    }
    task "web" {
      driver = "docker"
      config {
        image = "IMAGE"
        ports = ["raft"]
      }
    }
  }
}'''.replace('IMAGE', IMAGE)


def check_addresses(lab: Lab) -> None:
  def endpoints(service: str) -> list[str]:
    return [f'{instance["Address"]}:{instance["Port"]}'
            for instance in lab.api(f'/v1/service/{service}?passing=true')]

  expect('another machine reaches the published ports',
         lambda: [get(f'{one}/passwd')[:4] for one in endpoints('public')],
         ['root'] * 3)
  expect("a service has its host network's address",
         lambda: {one.split(':')[0] for one in endpoints('private')},
         {'127.0.0.1'})
  expect('a service can have the address on the bridge',
         lambda: [(one[:7], one[-3:]) for one in endpoints('inner-2')],
         [('172.26.', ':80')])


def check_taken_port(lab: Lab) -> None:
  reason = '7001: the port is already in use'
  try:
    lab.jaco('job', 'run', '-', stdin=TAKEN_PORT_JOB)
  except Failure as error:
    if reason not in str(error):
      raise
  else:
    raise Failure('a job with a taken port was deployed')
  expect('a taken port is named',
         lambda: reason in lab.jaco('job', 'status', 'taken'), True)


def main() -> None:
  with open_lab(option_parser(__doc__).parse_args().programs) as lab:
    layout = Layout(lab.work / 'layout', REGISTRY)
    layout.push('web:1', [layout.add_layer(base_layer(lab.work / 'base'))],
                Cmd=['/bin/httpd', '-f', '-h', '/etc'])
    lab.jaco('job', 'run', Path(__file__).with_name('networks.nomad'),
             '--var', f'image={IMAGE}')
    check_addresses(lab)
    check_taken_port(lab)
    lab.purge('networks', 'taken')


if __name__ == '__main__':
  main()
