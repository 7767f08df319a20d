"""Stand-ins for Docker Hub, the DNS and Let's Encrypt, on the hosts' switch."""

import json
import shutil
from pathlib import Path
from typing import Any

import machines
from harness import commands
from harness.commands import run
from harness.wait import expect
from lab import get
from machines import NETWORK, REGISTRY
from shop_images import Layer, Layout, base_layer, postgres_layer

GATEWAY = f'{NETWORK}.254'
DOMAIN = 'shop.example.com'
ACME_DIRECTORY = f'https://{GATEWAY}:14000/dir'


def push_busybox(work: Path) -> tuple[Layout, dict[str, Any]]:
  """Returns the layout, and the layer on which other images can be built."""
  layout = Layout(work / 'layout', f'{REGISTRY}/library')
  base = layout.add_layer(base_layer(work / 'base'))
  layout.push('busybox:1.36', [base], Env=['PATH=/bin'], Cmd=['sh'])
  return layout, base


def push_images(work: Path) -> None:
  """Builds the images that examples/stack names from installed packages."""
  layout, base = push_busybox(work)
  postgres = max(Path('/usr/lib/postgresql').iterdir())
  layer = postgres_layer(work / 'postgres', postgres)
  for name in ('psql', 'pg_isready'):
    layer.add_program(postgres / 'bin' / name)
  data = '/var/lib/postgresql/data'
  layout.push('postgres:15-alpine', [base, layout.add_layer(layer)],
              Env=[f'PATH=/bin:{postgres}/bin', f'PGDATA={data}'],
              Volumes={data: {}}, Entrypoint=['/entrypoint'], Cmd=['postgres'],
              StopSignal='SIGINT')

  layer = Layer(work / 'redis')
  for name in ('redis-server', 'redis-cli'):
    layer.add_program(f'/usr/bin/{name}')
  layout.push('redis:7-alpine', [base, layout.add_layer(layer)],
              Env=['PATH=/bin:/usr/bin'], Volumes={'/data': {}},
              WorkingDir='/data', Cmd=['redis-server'])
  shutil.rmtree(work)


def start_dns(work: Path) -> None:
  commands.start(
      work / 'dns.log', 'dnsmasq', '--no-daemon', '--conf-file=/dev/null',
      '--no-resolv', '--no-hosts', '--local=/#/', '--bind-interfaces',
      f'--listen-address={GATEWAY}',
      *(f'--host-record={DOMAIN},{NETWORK}.{number}' for number in (1, 2, 3)))


def start_acme(work: Path) -> None:
  """Starts pebble, and writes the certificates to trust to roots.pem."""
  certificate, key = work / 'pebble.crt', work / 'pebble.key'
  run('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt',
      'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=pebble', '-addext',
      f'subjectAltName=IP:{GATEWAY}', '-out', certificate, '-keyout', key)
  (work / 'pebble.json').write_text(json.dumps({'pebble': {
      'listenAddress': f'{GATEWAY}:14000',
      'managementListenAddress': f'{GATEWAY}:15000',
      'certificate': str(certificate), 'privateKey': str(key),
      'httpPort': 80, 'tlsPort': 443}}))
  commands.start(work / 'pebble.log', 'env', 'PEBBLE_VA_NOSLEEP=1', 'pebble',
                 '-config', work / 'pebble.json', '-dnsserver', f'{GATEWAY}:53')
  root = run('curl', '--fail', '--retry', '120', '--retry-delay', '1',
             '--retry-connrefused', '--cacert', certificate,
             f'https://{GATEWAY}:15000/roots/0')
  (work / 'roots.pem').write_text(certificate.read_text() + root)


def start(work: Path) -> None:
  machines.start_registry(work)
  start_dns(work)
  start_acme(work)
  expect('the registry is up', lambda: get(f'{REGISTRY}/v2/'), '{}')
