"""Builds the images of examples/jobs/shop.nomad from installed packages."""

import hashlib
import json
import shutil
import subprocess
import tarfile
from pathlib import Path
from typing import Any

from harness.commands import is_system_library, libraries_of

OCI = 'application/vnd.oci.image'

# Like the usual PostgreSQL images, it starts as root and then changes user.
POSTGRES_ENTRYPOINT = '''#!/bin/sh -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  [ -z "$POSTGRES_PASSWORD_FILE" ] ||
    export POSTGRES_PASSWORD="$(cat "$POSTGRES_PASSWORD_FILE")"
  mkdir -p "$PGDATA" /var/run/postgresql
  chown postgres "$PGDATA" /var/run/postgresql
  exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
fi
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  printf %s "$POSTGRES_PASSWORD" >/dev/shm/password
  initdb --auth scram-sha-256 --pwfile /dev/shm/password
  rm /dev/shm/password
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
fi
exec "$@" -c 'listen_addresses=*'
'''

# Stores the query string, if any, and lists all orders.
ORDERS_PAGE = '''#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
psql -qAt -v item="$QUERY_STRING" 2>&1 <<SQL
INSERT INTO orders SELECT :'item' WHERE :'item' <> '' ON CONFLICT DO NOTHING;
SELECT item FROM orders ORDER BY item;
SQL
'''

REPLICA_PAGE = '''#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo "release $RELEASE, replica $NOMAD_ALLOC_INDEX"
'''


def output(*command: str | Path) -> str:
  return subprocess.check_output(command, text=True)


class Layer:
  """A directory that becomes one layer of an image."""

  def __init__(self, root: Path) -> None:
    self.root = root

  def place(self, path: str | Path) -> Path:
    inside = self.root / Path(path).relative_to('/')
    inside.parent.mkdir(parents=True, exist_ok=True)
    return inside

  def write(self, path: str, text: str) -> None:
    self.place(path).write_text(text)
    self.place(path).chmod(0o755 if text.startswith('#!') else 0o644)

  def add_program(self, program: str | Path, path: str = '') -> None:
    """Copies a program and the shared libraries that it needs."""
    shutil.copy(program, self.place(path or program))
    for library in libraries_of(program):
      # Without a cache, the loader searches only the system's directories.
      shutil.copy(library, self.place(
          library if is_system_library(library)
          else f'/usr/lib/{library.name}'))


class Layout:
  """An OCI layout from which images are pushed to a registry."""

  def __init__(self, root: Path, registry: str) -> None:
    self.root = root
    self.registry = registry
    (root / 'blobs/sha256').mkdir(parents=True)
    (root / 'oci-layout').write_text('{"imageLayoutVersion": "1.0.0"}')

  def add_blob(self, kind: str, data: bytes) -> dict[str, Any]:
    digest = hashlib.sha256(data).hexdigest()
    (self.root / 'blobs/sha256' / digest).write_bytes(data)
    return {'mediaType': f'{OCI}.{kind}', 'digest': f'sha256:{digest}',
            'size': len(data)}

  def add_json(self, kind: str, **fields: Any) -> dict[str, Any]:
    return self.add_blob(f'{kind}.v1+json', json.dumps(fields).encode())

  def add_layer(self, layer: Layer) -> dict[str, Any]:
    """Leaves the layer uncompressed, which saves most of the build time."""
    path = self.root / 'layer.tar'
    with tarfile.open(path, 'w') as archive:
      archive.add(layer.root, '.')
    return self.add_blob('layer.v1.tar', path.read_bytes())

  def push(self, name: str, layers: list[dict[str, Any]],
           **settings: Any) -> None:
    config = self.add_json(
        'config', os='linux', config=settings,
        architecture=output('dpkg', '--print-architecture').strip(),
        history=[{'created': '2000-01-01T00:00:00Z'} for _ in layers],
        rootfs={'type': 'layers',
                'diff_ids': [layer['digest'] for layer in layers]})
    manifest = self.add_json('manifest', schemaVersion=2, config=config,
                             layers=layers)
    (self.root / 'index.json').write_text(
        json.dumps({'schemaVersion': 2, 'manifests': [manifest]}))
    output('skopeo', 'copy', '--preserve-digests', '--dest-tls-verify=false',
           f'oci:{self.root}', f'docker://{self.registry}/{name}')


def base_layer(root: Path) -> Layer:
  layer = Layer(root)
  layer.add_program('/bin/busybox')
  # This also adds the dynamic loader, which ldd does not list for Traefik.
  layer.add_program('/usr/bin/setpriv')
  for name in set(output('/bin/busybox', '--list').split()) - {'busybox'}:
    layer.place(f'/bin/{name}').symlink_to('busybox')
  layer.write('/etc/passwd', 'root:x:0:0::/:/bin/sh\n'
              'www:x:33:33::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n')
  layer.write('/etc/group', 'root:x:0:\nwww:x:33:\npostgres:x:999:\n')
  return layer


def postgres_layer(root: Path, postgres: Path) -> Layer:
  layer = Layer(root)
  for name in ('bin/postgres', 'bin/initdb', 'lib/plpgsql.so',
               'lib/dict_snowball.so'):
    layer.add_program(postgres / name)
  for tree in (f'/usr/share/postgresql/{postgres.name}',
               '/usr/share/zoneinfo/Etc'):
    shutil.copytree(tree, layer.place(tree), ignore_dangling_symlinks=True)
  layer.write('/entrypoint', POSTGRES_ENTRYPOINT)
  return layer


def shop_layer(root: Path, postgres: Path) -> Layer:
  layer = Layer(root)
  for name in ('psql', 'pg_isready'):
    layer.add_program(postgres / 'bin' / name)
  layer.write('/www/index.html', 'shop\n')
  layer.write('/www/cgi-bin/orders', ORDERS_PAGE)
  layer.write('/www/cgi-bin/replica', REPLICA_PAGE)
  return layer


def push_images(work: Path, registry: str, traefik: Path) -> None:
  """Pushes traefik:3, and the releases 1 and 2 of postgres and shop."""
  postgres = max(Path('/usr/lib/postgresql').iterdir())
  layout = Layout(work / 'layout', registry)
  base = layout.add_layer(base_layer(work / 'base'))
  database = layout.add_layer(postgres_layer(work / 'postgres', postgres))
  shop = layout.add_layer(shop_layer(work / 'shop', postgres))
  data = '/var/lib/postgresql/data'
  for release in (1, 2):
    env = [f'PATH=/bin:{postgres}/bin', f'RELEASE={release}']
    layout.push(f'postgres:{release}', [base, database],
                Env=[*env, f'PGDATA={data}'], Volumes={data: {}},
                Entrypoint=['/entrypoint'], Cmd=['postgres'],
                StopSignal='SIGINT')
    layout.push(f'shop:{release}', [base, shop], Env=env, User='www',
                Cmd=['httpd', '-f', '-p', '8080', '-h', '/www'])
  proxy = Layer(work / 'traefik')
  proxy.add_program(traefik, '/traefik')
  layout.push('traefik:3', [base, layout.add_layer(proxy)],
              Entrypoint=['/traefik'])
  shutil.rmtree(work)
