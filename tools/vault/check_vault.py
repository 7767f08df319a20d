#!/usr/bin/env python3
"""Runs jobs that read secrets from a real Vault.

    micromamba create -y -p /tmp/vault -c conda-forge vault
    sudo unshare --net --mount sh -c 'ip link set lo up
        tools/vault/check_vault.py JACOD JACO /tmp/vault/bin/vault'

The development server has a fixed root token, so this tool refuses to run
outside a network namespace that has only a loopback interface.
"""

import contextlib
import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from typing import Any

from harness.jobs import JobsTest, job, task
from harness.main import main
from harness.network import free_port
from harness.wait import wait

_TTL_SECONDS = 8
# A job may read only the versioned secrets under its own name.
_POLICY = '''
path "secret/+/{{identity.entity.aliases.%s.name}}/*" {
  capabilities = ["read", "list", "create", "update"]
}
path "old/*" { capabilities = ["read"] }
path "pki/issue/*" { capabilities = ["update"] }
'''


class VaultTest(JobsTest):
  """Base class that runs a Vault with `flags`, and one node."""

  flags: list[str] = []

  def setUp(self) -> None:
    self.start_vault()
    self.begin(vault_address=f'https://127.0.0.1:{self.port}',
               vault_ca_file=self.ca_file)
    self.api = f'http://127.0.0.1:{self.node.port}'
    authority = pathlib.Path(self.node.data, 'node/ca.crt')
    self.vault('sys/auth/jwt-nomad', type='jwt')
    self.vault('auth/jwt-nomad/config', default_role='jobs',
               jwks_url=f'https://{self.node.api}/.well-known/jwks.json',
               jwks_ca_pem=authority.read_text('ascii'))
    accessor = self.vault('sys/auth/jwt-nomad')['accessor']
    self.vault('sys/policy/jobs', policy=_POLICY % accessor)
    self.add_role('jobs', token_period=_TTL_SECONDS)
    self.vault('sys/mounts/old', type='kv')

  def start_vault(self) -> None:
    directory = self.enterContext(tempfile.TemporaryDirectory())
    self.port = free_port()
    self.ca_file = directory + '/vault-ca.pem'
    process = self.enterContext(subprocess.Popen(
        [sys.argv[3], 'server', '-dev-tls', f'-dev-tls-cert-dir={directory}',
         '-dev-no-store-token', '-dev-root-token-id=root', '-log-level=error',
         f'-dev-listen-address=127.0.0.1:{self.port}', *self.flags],
        env={'HOME': directory, 'PATH': '/usr/bin'}, stdout=subprocess.DEVNULL))
    self.addCleanup(process.kill)
    wait('Vault', self.is_vault_ready)

  def is_vault_ready(self) -> bool:
    with contextlib.suppress(OSError):
      return bool(self.vault('sys/mounts/secret'))
    return False

  def vault(self, path: str, **body: Any) -> Any:
    """Reads a path, or writes `body` to it. Returns the response's data."""
    tls = ssl.create_default_context(cafile=self.ca_file)
    with contextlib.closing(http.client.HTTPSConnection(
        '127.0.0.1', self.port, timeout=60, context=tls)) as connection:
      connection.request('PUT' if body else 'GET', '/v1/' + path,
                         json.dumps(body) if body else None,
                         {'X-Vault-Token': 'root'})
      response = connection.getresponse()
      text = response.read().decode()
    if response.status >= 300:
      raise ConnectionError(f'{path}: {text}')
    return json.loads(text or '{}').get('data')

  def add_role(self, name: str, **lifetime: int) -> None:
    self.vault(f'auth/jwt-nomad/role/{name}', role_type='jwt',
               bound_audiences=['vault.io'], user_claim='nomad_job_id',
               bound_claims={'nomad_namespace': 'default'},
               token_policies=['jobs'], **lifetime)

  def submit(self, name: str, template: str, vault: str = '') -> None:
    """Runs a task that prints its template at each start and on SIGHUP."""
    script = ('show() { cp secrets/vault_token local/; cat secrets/out; echo; '
              '}; trap show HUP; show; '
              'while :; do sleep 1 & wait $!; done')
    self.run_job(job(name, task(script, f'''
        vault {{\n{vault}\n}}
        template {{
          destination = "secrets/out"
          splay       = "0s"
          data        = {json.dumps(template)}
        }}''')), '--detach')

  def line(self, name: str, number: int) -> str:
    wait(f'line {number} of {name}', lambda: len(self.log_of(name)) > number)
    return self.log_of(name)[number]

  def token_of(self, name: str) -> str:
    """Returns the task's copy of its token. Only the task sees secrets/."""
    self.line(name, 0)
    wait(f'{name} runs', lambda: self.running(name))
    return pathlib.Path(self.node.agent_dir, 'alloc',
                        self.running(name)[0]['ID'],
                        't/local/vault_token').read_text('ascii')

  def wait_for_status(self, name: str, text: str) -> None:
    wait(text, lambda: text in self.node.jaco('job', 'status', name).stdout)


class SecretsTest(VaultTest):

  def test_reads_lists_and_writes(self) -> None:
    self.vault('old/db', port=12345678, ttl='2s')
    self.submit('web', '{{ (secret "secret/web/db").Data.data.pw }} '
                '{{ (secret "secret/data/web/db?version=1").Data.data.pw }} '
                '{{ secrets "secret/web/" }} {{ (secret "old/db").Data.port }} '
                '{{ (secret "secret/web/new" "a=b").Data.version }}')
    self.submit('other', '{{ secret "secret/web/db" }}')
    self.submit('lost', 'x', 'role = "none"')
    self.wait_for_status('web', 'Vault secret secret/web/db: not found')
    self.vault('secret/data/web/db', data={'pw': 'one'})
    self.assertEqual(self.line('web', 0), 'one one [db] 12345678 1')
    self.assertEqual(self.vault('secret/data/web/new')['data'], {'a': 'b'})
    self.vault('old/db', port=2)
    self.assertEqual(self.line('web', 1), 'one one [db] 2 1')
    self.wait_for_status('other', 'secret/web/db: permission denied')
    self.wait_for_status('lost', 'could not be found')

  def test_replaces_expiring_tokens_and_certificates(self) -> None:
    self.jaco('var', 'issuer', self.api)
    self.vault('auth/jwt-nomad/config', default_role='jobs',
               oidc_discovery_url=self.api, bound_issuer=self.api,
               jwt_supported_algs=['EdDSA'])
    self.jaco('var', 'rotate-key')
    self.add_role('short', token_ttl=6, token_max_ttl=_TTL_SECONDS)
    self.vault('sys/mounts/pki', type='pki')
    self.vault('pki/root/generate/internal', common_name='ca', key_type='ec')
    self.vault('pki/roles/web', allow_any_name=True, key_type='ec',
               ttl=_TTL_SECONDS)
    self.submit('short', 'x', 'role = "short"\nchange_mode = "signal"\n'
                'change_signal = "SIGHUP"')
    self.submit('tls', '{{ (pkiCert "pki/issue/web" "common_name=a").Cert '
                '| toJSON }}')
    token = self.token_of('short')
    self.line('short', 1)
    wait('a new token', lambda: self.token_of('short') != token)
    self.assertEqual(self.running('short')[0]['TaskStates']['t']['Restarts'], 0)
    self.assertIn('BEGIN CERTIFICATE', self.line('tls', 0))
    self.assertNotEqual(self.line('tls', 0), self.line('tls', 1))


class LeasesTest(VaultTest):

  # This makes the KV engine issue renewable leases.
  flags = ['-dev-leased-kv', '-dev-kv-v1']

  def test_renews_across_a_restart_and_recovers_from_revocation(self) -> None:
    self.vault('old/db', pw='hunter2', ttl=f'{_TTL_SECONDS}s')
    self.submit('web', '{{ (secret "old/db").LeaseID }} '
                '{{ env "VAULT_TOKEN" | len }}')
    token = self.token_of('web')
    lease, length = self.line('web', 0).split()
    self.assertEqual(int(length), len(token))
    self.node.kill_agent()
    time.sleep(2 * _TTL_SECONDS)
    self.assertEqual(len(self.log_of('web')), 1)
    self.assertTrue(self.vault('sys/leases/lookup', lease_id=lease)['ttl'])
    for path in pathlib.Path(self.node.root).rglob('*'):
      if path.is_file() and path.parent.name != 'local':
        for secret in token, 'hunter2':
          self.assertFalse(secret.encode() in path.read_bytes(), path)
    self.vault('auth/token/revoke', token=token)
    self.assertNotIn(lease, self.line('web', 1))
    self.assertNotEqual(self.token_of('web'), token)


if __name__ == '__main__':
  if [name for _, name in socket.if_nameindex()] != ['lo']:
    sys.exit('run this tool in a new network namespace')
  main()
