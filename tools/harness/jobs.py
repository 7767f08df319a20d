"""Job files and clusters with agents, for tests that run `jaco job`."""

import json
import subprocess
import sys
import urllib.request
from typing import Any, Dict, List

from harness.cases import JACO, ClusterTest, Server
from harness.wait import wait

# A script that writes $VERSION to local/version and serves local/ over HTTP.
HTTPD = ('echo "$VERSION" >local/version; '
         'exec busybox httpd -f -p 127.0.0.1:$NOMAD_PORT_http -h local')
QUICK = 'min_healthy_time = "100ms"\n'


def task(script: str, more: str = '', memory: int = 16) -> str:
  """Returns the HCL of a task named "t"."""
  return f'''
    task "t" {{
      driver      = "raw_exec"
      kill_signal = "SIGTERM"
      config {{
        command = "/bin/sh"
        args    = ["-c", {json.dumps(script)}]
      }}
      resources {{
        cpu    = 10
        memory = {memory}
      }}
      {more}
    }}'''


def job(name: str, group: str, more: str = '') -> str:
  """Returns the HCL of a job with one group named "g"."""
  return f'job "{name}" {{\n{more}\ngroup "g" {{\n{group}\n}}\n}}\n'


def check(kind: str, more: str = '', interval: str = '200ms') -> str:
  return (f'check {{\nname = "alive"\ntype = "{kind}"\ntimeout = "5s"\n'
          f'interval = "{interval}"\n{more}\n}}')


def served(name: str, more: str) -> str:
  """Returns the HCL of a port "http" and a service on that port."""
  return (f'network {{\nport "http" {{}}\n}}\nservice {{\nname = "{name}"\n'
          f'port = "http"\nprovider = "nomad"\n{more}\n}}\n')


def web(version: str, update: str = '', count: int = 2,
        path: str = '/version') -> str:
  """Returns the HCL of the job "web", whose health check requests `path`."""
  return job('web', f'count = {count}\nupdate {{\n{QUICK}{update}\n}}\n' +
             served('web', 'tags = ["live"]\ncanary_tags = ["canary"]\n' +
                    check('http', f'path = "{path}"')) +
             task(HTTPD, f'env {{ VERSION = "{version}" }}'))


def fetch(entry: Dict[str, Any], path: str = '/version') -> str:
  """Returns the text that a service instance serves at `path`."""
  opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
  with opener.open(f'http://{entry["Address"]}:{entry["Port"]}{path}',
                   timeout=20) as answer:
    return str(answer.read().decode().strip())


class JobsTest(ClusterTest):
  """Base class that sends commands to `node`, the first server."""

  node: Server

  def with_agent(self, name: str, **settings: Any) -> Server:
    server = self.server(name, **settings)
    server.has_agent = True
    self.addCleanup(server.kill_with_tasks)
    self.addCleanup(server.print_logs)
    return server

  def begin(self, size: int = 1, **settings: Any) -> List[Server]:
    servers = self.form([self.with_agent(f'node-{number}', **settings)
                         for number in range(1, size + 1)])
    self.node = servers[0]
    wait('all agents', lambda: len(self.get('/v1/nodes?prefix=')) == size)
    return servers

  def assert_isolates(self) -> None:
    """Fails at once if the agent could not start its trial container."""
    node = self.get('/v1/node/' + self.get('/v1/nodes?prefix=')[0]['ID'])
    self.assertFalse(node['Attributes'].get('unique.isolation_unavailable'))

  def get(self, target: str) -> Any:
    status, answer = self.node.call('GET', target)
    self.assertEqual(status, 200, answer)
    return answer

  def jaco(self, *arguments: str, given: str = '', code: int = 0) -> str:
    """Runs a command that must exit with `code`; returns its output."""
    done = subprocess.run(
        [JACO, '--socket', self.node.socket, *arguments], input=given,
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        timeout=120, check=False)
    print('$ jaco', *arguments, '\n' + done.stdout, file=sys.stderr)
    self.assertEqual(done.returncode, code, done.stdout)
    return done.stdout

  def run_job(self, text: str, *flags: str, code: int = 0) -> str:
    return self.jaco('job', 'run', '-', *flags, given=text, code=code)

  def running(self, name: str) -> List[Dict[str, Any]]:
    return [one for one in self.get(f'/v1/job/{name}/allocations')
            if one['ClientStatus'] == 'running']

  def passing(self, service: str) -> Any:
    return self.get(f'/v1/service/{service}?passing=true')

  def log_of(self, name: str) -> List[str]:
    """Returns the log lines of the job's current allocations."""
    return [line.split('] ', 1)[1] for line in
            self.node.jaco('job', 'logs', name).stdout.splitlines()]
