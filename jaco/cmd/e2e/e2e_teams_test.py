#!/usr/bin/env python3
"""Tests what keeps two teams apart, and what their tasks may ask the API.

    e2e_teams_test.py JACOD JACO
"""

import http.client
import json
import os
import subprocess
import unittest.mock
from typing import Any

from harness.cases import JACO
from harness.commands import shell
from harness.containers import ContainersTest
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.network import free_port
from harness.probe import require_programs
from harness.wait import wait

POOL_FIELD = 9  # In the message HostFacts.
DIGEST = 'sha256:' + 'a' * 63
STACK = '''
name: shop
services:
  web:
    image: ${REGISTRY}/busybox:1
    command: [sh, -c, 'echo -n x >>/data/n; cat /data/n; echo; exec sleep 600']
    stop_signal: SIGKILL
    volumes: [data:/data]
    deploy: {update_config: {monitor: 100ms}}
volumes: {data: {}}
'''
# Runs each line that appears in local/requests through secrets/api.sock.
CLIENT = '''echo "$NOMAD_TOKEN" >local/token; echo ready
until [ -e local/requests ]; do sleep 0.1; done
for path in $(cat local/requests); do
  curl -s -o /dev/null -w "$path %%{http_code}\\n" --unix-socket \\
    "$NOMAD_SECRETS_DIR/api.sock" -H "X-Nomad-Token: $NOMAD_TOKEN" "a/v1/$path"
done; exec sleep 600'''


class TeamsTest(ContainersTest):

  def start(self, **settings: Any) -> None:
    self.begin(**settings)
    self.tokens = {}
    for name in ('red', 'blue'):
      self.jaco('namespace', 'apply', name)
      self.jaco('acl', 'policy', 'apply', name, '--namespace', name, '--allow',
                'write')
      self.tokens[name] = self.node.token(name, '--policy', name)

  def as_team(self, name: str, *words: str, given: str = '',
              refusal: str = '') -> str:
    done = subprocess.run(
        [JACO, '--server', f'http://127.0.0.1:{self.node.port}', *words],
        env={**os.environ, 'JACO_TOKEN': self.tokens[name],
             'NOMAD_NAMESPACE': name, 'REGISTRY': self.registry.address},
        input=given, text=True, timeout=120, check=False, cwd=self.files,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    self.assertEqual(done.returncode != 0, bool(refusal), done.stdout)
    self.assertIn(refusal, done.stdout)
    return done.stdout

  def submit(self, team: str, group: str, refusal: str = '', more: str = '',
             config: str = '') -> None:
    text = job('app', f'count = 0\n{group}\n' +
               self.container('t', 'sleep 600', config), more)
    self.as_team(team, 'job', 'run', '--detach', '-', given=text,
                 refusal=refusal)

  def test_grants_limit_a_team_and_are_reserved_for_it(self) -> None:
    def meshed(block: str) -> str:
      return 'network { mode = "mesh" }\n' + block

    def route(domain: str) -> str:
      return meshed(f'route {{\ndomain = "{domain}"\nport = 80\n}}')

    def ports(first: int, count: int = 1) -> str:
      return meshed(f'ingress_port {{\npublished = {first}\ncount = {count}\n'
                    f'target = {first}\nprotocol = "udp"\n}}')

    static = 'network {\nport "a" { static = 8080 }\n}'
    self.start()
    self.submit('blue', static)
    self.submit('red', ports(8080), 'belongs to a job in another namespace')
    self.submit('red', ports(10_000, 30_000), 'dynamic ports')
    self.assertIn('namespace blue and 1 more',
                  self.node.jaco('doctor').stdout)
    self.jaco('node', 'pool', 'apply', 'edge')
    self.jaco('namespace', 'apply', 'red', '--domains', '*.Red.test',
              '--ports', '9000-9009', '--node-pools', 'default,edge')
    self.jaco('namespace', 'apply', 'red', '--description', 'keeps grants')
    self.assertIn('domains *.red.test; ports 9000-9009',
                  self.jaco('namespace', 'list'))
    for group, more in ((route('www.red.test'), ''), (ports(9000, 10), ''),
                        ('', 'node_pool = "edge"')):
      self.submit('blue', group, 'is not granted', more)
      self.submit('red', group, more=more)
    for group in (route('free.test'), ports(9009, 2), static):
      self.submit('red', group, 'is not granted')
    self.submit('blue', '', 'is not granted', 'node_pool = "all"')
    self.submit('red', '', 'own network', config='network_mode = "host"')
    plan = job('app', route('free.test') + '\n' + self.container('t', ':'))
    self.assertIn('this token cannot run the job', self.as_team(
        'red', 'job', 'plan', '-', given=plan, refusal='not granted'))
    (self.files / 'compose.yaml').write_text(
        'name: shop\nservices: {web: {image: $REGISTRY/a, ports: ["81:80"]}}')
    self.assertIn('is not granted the port 81',
                  self.as_team('red', 'apply', '--dry-run'))
    self.submit('red', '', config='network_mode = "bridge"')
    self.jaco('namespace', 'apply', 'red', '--node-pools', 'edge')
    self.as_team('red', 'job', 'scale', '--detach', 'app', '1',
                 refusal='not granted the node pool default')
    self.jaco('job', 'stop', '--purge', '--namespace', 'red', 'app')
    self.submit('red', '')
    self.assertEqual(self.get('/v1/job/app?namespace=red')['NodePool'], 'edge')
    hashes = ','.join(f'"u{i}:$2y$12${"a" * 53}"' for i in range(5))
    guarded = route('a.red.test')[:-1] + f'basic_auth = [{hashes}]\n}}'
    self.submit('red', guarded, 'would slow down the proxy')
    self.jaco('namespace', 'apply', 'red', '--restricted=false')
    self.submit('blue', route('www.red.test'))

  def test_a_restricted_team_cannot_use_the_node_as_a_client(self) -> None:
    self.start()
    self.jaco('namespace', 'apply', 'red', '--restricted=true')
    self.submit('red', '''network {\nport "a" {}\n}
        service {
          name = "a"
          port = "a"
          address = "10.248.0.2"
          check {\ntype = "tcp"\ninterval = "5s"\ntimeout = "1s"\n}
        }''', 'would be checked')
    source = f'http://127.0.0.1:{self.node.port}/v1/health'
    self.as_team('red', 'job', 'run', '--detach', '-', given=job(
        'app', self.container('t', ':', '',
                              f'artifact {{ source = "{source}" }}')))
    wait('the refusal', lambda: 'cannot download from loopback' in str(
        self.get('/v1/allocations?namespace=red')))

  def test_a_restricted_team_reads_only_its_own_services(self) -> None:
    def run(team: str) -> None:
      self.as_team(team, 'job', 'run', '--detach', '-', given=job(
          'app', 'network { mode = "bridge" }\n' + self.container(
              't', 'cat /local/seen; exec sleep 600', '',
              'template {\ndestination = "local/seen"\ndata = <<EOF\n'
              'tags={{ range service "db" }}{{ .Tags }}{{ end }}.\nEOF\n}')))

    self.start()
    self.run_job(job('db', f'update {{\n{QUICK}}}\n'
                     'service {\nname = "db"\ntags = ["key=hush"]\n}\n' +
                     task('exec sleep 600')))
    self.jaco('namespace', 'apply', 'red', '--restricted=true')
    for team, seen in ('red', 'tags=.'), ('blue', 'tags=[key=hush].'):
      run(team)
      wait(seen, lambda team=team, seen=seen: seen in self.node.jaco(
          'job', 'logs', 'app', '--namespace', team).stdout)

  def test_a_site_without_its_certificate_is_not_healthy(self) -> None:
    self.start()
    self.submit('red', 'network { mode = "mesh" }\n'
                'route {\ndomain = "a.test"\nport = 80\ntls = "operator"\n}')
    self.assertRegex(self.as_team('red', 'job', 'status', 'app'),
                     '(?s)a.test has no certificate.*Health: +failing')

  def test_each_team_has_its_own_stack_and_metrics(self) -> None:
    self.start()
    (self.files / 'compose.yaml').write_text(STACK)
    self.as_team('red', 'apply', refusal='may not mount the volume')
    for team in self.tokens:
      self.jaco('namespace', 'apply', team, '--restricted=true')
      self.as_team(team, 'apply', '--wait')
      wait('its output', lambda: '] x\n' in self.as_team(team, 'logs', 'shop'))
    self.assertEqual(
        self.as_team('red', 'exec', 'shop/web', 'sh', '-c', 'cat /data/n'), 'x')
    self.assertIn('No deployments', self.jaco('status'))
    self.as_team('red', 'status', '--namespace', 'blue', refusal='may not')

    def metrics(token: str) -> set[str]:
      text = self.node.ask(token, 'GET', '/metrics').body
      return {name for name in self.tokens if f'namespace="{name}"' in text}

    scraper = self.node.token('scraper', '--role', 'metrics')
    self.assertEqual(metrics(scraper), {'red', 'blue'})
    self.assertEqual(metrics(self.tokens['red']), {'red'})
    self.jaco('operator', 'scheduler', 'set-config', '--strict-access=false')
    self.assertEqual(metrics(self.tokens['red']), {'red', 'blue'})
    self.as_team('red', 'delete', 'shop')
    self.assertIn('shop', self.as_team('blue', 'status'))

  def test_the_variable_does_not_move_a_stack_of_the_default_namespace(
      self) -> None:
    self.start()
    (self.files / 'compose.yaml').write_text(STACK)
    apply = ('apply', '--project-directory', str(self.files))
    with unittest.mock.patch.dict(os.environ, REGISTRY=self.registry.address):
      self.jaco(*apply)
      os.environ['NOMAD_NAMESPACE'] = 'red'
      self.assertIn('NOMAD_NAMESPACE is ignored', self.jaco(*apply))
    self.assertEqual(self.get('/v1/jobs?namespace=red'), [])

  def test_uploads_are_shared_and_protected(self) -> None:
    def reserve(team: str, digit: int, size: int) -> int:
      return self.node.ask(
          self.tokens[team], 'PUT',
          f'/v1/upload/{DIGEST}{digit}?namespace={team}&size={size}').status

    self.start(etcd_listen=f'[unix://{self.files}/etcd]')
    self.assertEqual([reserve('red', i, 1 << 30) for i in range(3)],
                     [200, 200, 413])
    self.jaco('namespace', 'apply', 'blue', '--upload-space', '1MB')
    self.assertEqual([reserve('blue', i, 1 << 20) for i in range(2)],
                     [200, 413])
    self.tokens['keys'] = self.node.token('keys', '--role', 'keys:root')
    self.as_team('keys', 'kv', 'del', '--prefix', '~', refusal='end the range')
    self.as_team('keys', 'kv', 'del', 'a', '~jaco/uploads/')
    etcdctl = f'etcdctl --endpoints unix://{self.files}/etcd del --prefix '
    self.assertIn('end the range', shell(etcdctl + "'' 2>&1 || :"))
    self.assertEqual(shell(etcdctl + 'a').strip(), '0')

  def test_an_agent_joins_only_the_pool_of_its_token(self) -> None:
    def poll(pool: str) -> int:
      def field(number: int, data: bytes) -> bytes:
        return bytes([number << 3 | 2, len(data)]) + data

      facts = field(1, b'own') + field(2, b'dc1') + field(POOL_FIELD,
                                                          pool.encode())
      link = http.client.HTTPConnection('127.0.0.1', self.node.port, 20)
      link.request('POST', '/v1/agent/call',
                   field(1, b'11111111-1111-4111-8111-111111111111') +
                   field(2, b's' * 64) + field(3, field(1, facts)),
                   {'X-Nomad-Token': token})
      return link.getresponse().status

    self.start()
    token = self.node.token('edge', '--agent', '--node-pool', 'edge')
    self.assertIn('agent,pool:edge', self.jaco('token', 'list'))
    self.assertEqual([poll(pool) for pool in ('prod', 'edge', 'prod')],
                     [403, 200, 403])

  def test_a_teams_repository_needs_its_own_passphrase(self) -> None:
    def add(name: str, place: str, phrase: str, *flags: str,
            code: int = 0) -> str:
      (self.files / place).mkdir(exist_ok=True)
      (self.files / name).touch(0o600)
      (self.files / name).write_text(phrase)
      return self.jaco('volume', 'repository', 'add', name,
                       f'{self.files}/{place}', '--every=0', *flags,
                       f'--passphrase-file={self.files / name}', code=code)

    self.start(agent_allow_host_paths='true')
    self.jaco('node', 'pool', 'apply', 'edge')
    self.jaco('namespace', 'apply', 'red', '--node-pools', 'edge')
    os.symlink('store', self.files / 'alias')
    add('all', 'store', 'the shared one')
    self.assertIn('repository all has this passphrase', add(
        'red', 'alias', 'the shared one', '--volumes=red/*', code=1))
    add('red', 'own', 'only for red', '--volumes=red/*')
    self.assertIn('repository red has this passphrase',
                  add('more', 'third', 'only for red', code=1))

  def test_a_server_opens_the_repository_on_a_teams_node(self) -> None:
    require_programs('restic')
    self.start()
    self.jaco('node', 'pool', 'apply', 'edge')
    self.jaco('namespace', 'apply', 'red', '--node-pools', 'edge')
    token, key = self.files / 'token', self.files / 'passphrase'
    token.touch(0o600)
    token.write_text(self.node.token('edge', '--agent', '--node-pool', 'edge'))
    key.write_text('only for red')
    store = self.with_agent(
        'store', node_pool='edge', agent_servers=f'[{self.node.api}]',
        agent_token_file=token, agent_ca_file=f'{self.node.data}/node/ca.crt')
    store.launch('--agent')
    wait('the node', lambda: len(self.get('/v1/nodes?prefix=')) == 2)
    self.jaco('volume', 'repository', 'add', 'red', 'node:store', '--every=0',
              '--volumes=red/*', f'--passphrase-file={key}')
    self.jaco('volume', 'repository', 'check', 'red')
    self.assertEqual(
        {one['Kind']: one['NodeName']
         for one in self.get('/v1/volumes/operations')},
        {'open': self.node.name, 'prune': 'store'})

  def test_a_task_calls_the_api_with_its_identity(self) -> None:
    self.start()
    for path in ('nomad/jobs/app', 'nomad/jobs/other', 'shared'):
      self.jaco('var', 'put', '--namespace', 'red', path, 'a=b')
    (self.files / 'policy').write_text(
        'namespace "red" {\nvariables {\npath "shared" {\n'
        'capabilities = ["read"]\n}\n}\n}')
    self.jaco('acl', 'policy', 'apply', 'app', str(self.files / 'policy'),
              '--namespace', 'red', '--attach', 'app')
    self.run_job(job('app', f'update {{\n{QUICK}}}' + task(
        CLIENT, 'identity { env = true }', memory=64), 'namespace = "red"'))
    allocation, = self.get('/v1/job/app/allocations?namespace=red')
    local = f'{self.node.agent_dir}/alloc/{allocation["ID"]}/t/local'
    statuses = {'services?namespace=red': 200, 'services?namespace=blue': 403,
                'var/nomad/jobs/app?namespace=red': 200,
                'var/nomad/jobs/app?namespace=blue': 403,
                'var/nomad/jobs/other?namespace=red': 403,
                'var/shared?namespace=red': 200, 'jobs?namespace=red': 403,
                'tokens': 403}
    self.node.kill_agent()
    shell(f"echo '{' '.join(statuses)}' >{local}/a; mv {local}/a "
          f'{local}/requests')

    def log() -> str:
      return self.node.jaco('job', 'logs', 'app', '--namespace', 'red').stdout

    wait('all responses', lambda: 'tokens' in log())
    for path, status in statuses.items():
      self.assertIn(f'] {path} {status}\n', log())
    token = shell(f'cat {local}/token').strip()

    def ask(secret: str) -> Any:
      return self.node.ask(secret, 'GET', '/v1/cluster/status')

    self.assertEqual(ask(token).status, 200)
    self.assertNotEqual(ask(token[:-8] + 'A' * 8).status, 200)
    self.jaco('operator', 'scheduler', 'set-config', '--task-api=false')
    self.assertIn('--task-api=true', str(ask(token).body))
    self.jaco('operator', 'scheduler', 'set-config', '--task-api=true')
    self.jaco('job', 'stop', 'app', '--namespace', 'red')
    wait('its end', lambda: 'has ended' in str(ask(token).body))

  def test_root_in_a_user_namespace_is_nobody_on_the_node(self) -> None:
    self.start()
    script = ('touch /data/root /new; chown 70:70 /data/root; '
              'echo a >/local/a; '
              'echo $(id -u) $(stat -c %u /new /data/root /programs) '
              '$(cat /proc/self/uid_map /secrets/s) >/dev/stdout; '
              'exec httpd -fp 80')
    group = f'update {{\n{QUICK}}}\nnetwork {{ mode = "bridge" }}'
    self.run_job(job('app', group + self.container(
        't', script, 'user_namespace = true\nvolumes = ["data:/data"]',
        'template {\ndata = "hush"\ndestination = "secrets/s"\n}')))
    self.assertEqual(self.log_of('app'), ['0 0 70 0 0 2013265920 65536 hush'])
    self.assertEqual(shell(f'find {self.node.agent_dir} -path "*/data/root" '
                           '-printf %U'), '70')
    self.assertEqual(
        self.jaco('alloc', 'exec', '--job', 'app', 'sh', '-c',
                  'id -u >/dev/stdout; grep -c eth0 /proc/net/dev'), '0\n1\n')

  def test_tags_become_a_route_and_containers_read_the_catalog(self) -> None:
    def get(address: str, port: int, path: str) -> str:
      link = http.client.HTTPConnection(address, port, 5)
      try:
        link.request('GET', path, headers={'Host': 'app.test'})
        return link.getresponse().read().decode()
      except OSError as error:
        return repr(error)

    shell('''ip netns add lan; ip link add eth0 up type veth peer eth0 netns lan
        ip address add 192.0.2.1/24 dev eth0; ip -n lan link set eth0 up
        ip -n lan address add 192.0.2.2/24 dev eth0''')
    self.addCleanup(shell, 'ip link delete eth0; ip netns delete lan')
    port = free_port()
    self.start(agent_consul_catalog='[default]', ingress_http_port=port,
               advertise_peers='192.0.2.1', cluster_addr='0.0.0.0:7001')
    output = self.run_job(job('app', f'''update {{\n{QUICK}}}
        network {{\nmode = "bridge"\nport "http" {{ to = 80 }}\n}}
        service {{
          name = "app"
          port = "http"
          tags = ["traefik.http.routers.app.rule=Host(`app.test`)"]
        }}''' + self.container(
            't', 'busybox httpd -h /local; while :; do busybox wget -qO '
            '/local/catalog $NOMAD_HOST_IP_http:8500/v1/catalog/services || :; '
            'sleep 1; done')))
    self.assertIn("these domains of the services' tags: app.test", output)
    self.assertIn('make app.test reachable without', output)
    wait('the catalog through the route',
         lambda: 'Host(`app.test`)' in get('127.0.0.1', port, '/catalog'))
    self.assertNotIn('Routes', json.dumps(self.get('/v1/job/app')))
    curl = 'curl -s 192.0.2.1:8500/v1/catalog/services || :'
    self.assertIn('app', shell(curl))
    self.assertEqual(shell('ip netns exec lan ' + curl), '')


if __name__ == '__main__':
  main('mount', 'net', 'pid')
