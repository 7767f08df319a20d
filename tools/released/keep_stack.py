"""Saves a server and its agent while they run a Compose stack."""

import contextlib
import json
import os
from pathlib import Path
from unittest import mock

from e2e_released import ask
from e2e_released_stack import (HOME, TAR, execute, identity_of, replicas_of,
                                stack_node)
from harness import images
from harness.commands import run
from harness.server import Host
from harness.wait import wait

PROJECT = Path('/run/shop')
FILES = {
    'compose.yaml': Path(__file__).with_name('kept_stack.yaml').read_text(),
    'image/Dockerfile': 'FROM scratch\nENV PATH=/programs\nCOPY origin /\n',
    'image/origin': 'built\n',
    'site/index.html': 'welcome\n',
    'site/large': '0123456789' * 53_000,  # Needs two chunks.
    'media/seed': 'seeded\n',
    'banner': 'sale\n',
    'pin': '4711\n',
    'empty': '',
    'storage.conf': f'[storage]\ndriver = "vfs"\nrunroot = "{PROJECT}/run"\n'
                    f'graphroot = "{PROJECT}/graph"\n',
}
# No service writes this data when it starts, so a new volume would lack it.
WRITES = {
    'db': 'umask 077; echo 42 orders >/data/orders; ln -s orders /data/latest',
    'web': 'echo edited >>/media/seed; echo photo >/media/photo',
    'worker': 'echo waiting >/queue/mail',
}
READS = {
    'db': 'id; cat /origin /data/*; stat -c "%n %u:%g %a" /data /data/*',
    'web': 'echo $MOTTO; cat /origin /banner /run/secrets/pin /media/*; '
           'sha256sum /site/*; wget -qO - db:5000/orders',
    'worker': 'cat /origin /queue/mail',
}


def _deploy(host: Host) -> None:
  for name, text in FILES.items():
    (PROJECT / name).parent.mkdir(parents=True, exist_ok=True)
    (PROJECT / name).write_text(text)
  os.environ['CONTAINERS_STORAGE_CONF'] = f'{PROJECT}/storage.conf'
  with mock.patch.object(images, 'BUSYBOX', PROJECT / 'empty'):
    image = images.Image({'origin': 'pulled\n'})
  with contextlib.closing(images.Registry(image)) as registry:
    (PROJECT / '.env').write_text(f'REGISTRY={registry.address}\n')
    host.configure(agent_insecure_registries=f'[{registry.address}]')
    host.start()
    host.init()
    wait('the agent', lambda: ask(host, '/v1/nodes?prefix='))
    host.command('apply', '--project-directory', str(PROJECT), '--wait')


def keep_stack(target: Path, jacod: str, jaco: str) -> None:
  """Writes stack.tar.xz, stack-backup and stack.json to `target`."""
  with stack_node(jacod, jaco) as host:
    _deploy(host)
    for service, script in WRITES.items():
      execute(host, service, script)
    host.command('backup', '--output', f'{target}/stack-backup',
                 '--passphrase-file', f'{target}/passphrase')
    recorded = {
        'identity': identity_of(host),
        'replicas': replicas_of(host),
        'job': ask(host, '/v1/job/shop'),
        'reads': {service: [script, execute(host, service, script)]
                  for service, script in READS.items()},
        # tar cannot store sockets.
        'sockets': run('find', HOME, '-type', 's', '-printf', '%P\n').split(),
    }
    (target / 'stack.json').write_text(
        json.dumps(recorded, indent=1, sort_keys=True) + '\n')
    # The containers still run, so the files are as a power failure leaves them.
    host.kill()
    host.kill_agent()
    # The excluded files describe the machine.
    run(*TAR, '--exclude=agent.log', '--exclude=runc/task/state.json',
        '-cf', target / 'stack.tar.xz', 'data', 'agent')
    host.start()  # Lets stack_node() delete the stack.
    host.identities()
