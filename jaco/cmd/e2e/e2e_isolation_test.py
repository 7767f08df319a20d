#!/usr/bin/env python3
"""Tests tasks of the exec driver, with host programs and with images.

    e2e_isolation_test.py JACOD JACO
"""

import base64
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from typing import Any

from harness.cases import HostTest
from harness.images import BUSYBOX, Image, Registry
from harness.main import main
from harness.probe import require_containers
from harness.server import Host, UnixConnection
from harness.wait import wait

REASON = 'unique.isolation_unavailable'
NUMBERS = itertools.count()


class Job:
    """A job with one isolated task that is never rescheduled."""

    def __init__(self, host: Host, config: dict[str, Any], restarts: int = 0,
                 **task: Any) -> None:
        self._host = host
        self.name = f'job{next(NUMBERS)}'
        task |= {'Name': 't', 'Driver': 'exec', 'Config': config,
                 'Resources': {'CPU': 100, 'MemoryMB': 32},
                 'LogConfig': {'MaxFiles': 1, 'MaxFileSizeMB': 1}}
        group = {'Name': 'g', 'Tasks': [task], 'EphemeralDisk': {'SizeMB': 10},
                 'RestartPolicy': {'Attempts': restarts, 'Mode': 'fail',
                                   'Delay': 10**8},
                 'ReschedulePolicy': {'Attempts': 0, 'Unlimited': False}}
        self._ask('PUT', '/v1/jobs', json.dumps({'Job': {
            'ID': self.name, 'Type': 'batch', 'TaskGroups': [group]}}))

    def _ask(self, method: str, target: str, body: str | None = None) -> Any:
        status, answer = self._host.call(method, target, body)
        assert status == 200, answer
        return answer

    def allocations(self) -> Any:
        return self._ask('GET', f'/v1/job/{self.name}/allocations')

    def wait_for(self, *statuses: str) -> Any:
        wait(f'{self.name} to be {statuses}', lambda: any(
            one['ClientStatus'] in statuses for one in self.allocations()))
        return self.allocations()[0]

    def events(self) -> str:
        """Waits for the task to finish and returns its state and events."""
        return json.dumps(self.wait_for('complete', 'failed')['TaskStates'])

    def log(self) -> str:
        connection = UnixConnection(self._host.socket)
        connection.request(
            'GET', f'/v1/client/fs/logs/{self.allocations()[0]["ID"]}'
            '?task=t&type=stdout&plain=true')
        text = connection.getresponse().read().decode()
        connection.close()
        return text

    def output(self) -> str:
        """Waits for the task to succeed and returns its output."""
        status = self.wait_for('complete', 'failed')['ClientStatus']
        assert status == 'complete', self.events()
        return self.log()

    def stop(self) -> None:
        self._ask('DELETE', f'/v1/job/{self.name}')
        self.wait_for('complete')


def shell(script: str, **config: str) -> dict[str, Any]:
    return {'command': 'sh', 'args': ['-c', script]} | config


def saying(word: str) -> Image:
    return Image({}, Cmd=['sh', '-c', f'echo {word}'])


class WithAgent(HostTest):

    def start(self, **settings: Any) -> dict[str, str]:
        """Starts a server with an agent and returns the node's attributes."""
        self.host = self.new_host(**settings)
        self.host.has_agent = True
        self.host.start()
        self.host.init()

        def nodes() -> Any:
            status, answer = self.host.call('GET', '/v1/nodes?prefix=')
            return answer if status == 200 else []

        wait('an agent', nodes)
        node = self.host.call('GET', f'/v1/node/{nodes()[0]["ID"]}')[1]
        return dict(node['Attributes'])

    def start_isolating(self, **settings: Any) -> None:
        require_containers()
        self.assertFalse(self.start(**settings).get(REASON))


class SandboxTest(WithAgent):

    def test_a_node_that_cannot_isolate_says_so_and_gets_no_such_task(
            self) -> None:
        attributes = self.start(agent_exec='false')
        self.assertEqual(attributes['driver.exec'], '0')
        self.assertIn('agent_exec', attributes[REASON])
        job = Job(self.host, shell('true'))
        wait('a blocked evaluation', lambda: 'blocked' in json.dumps(
            self.host.call('GET', f'/v1/job/{job.name}/evaluations')))
        self.assertEqual(job.allocations(), [])

    def test_a_task_sees_its_directories_and_nothing_of_jaco(self) -> None:
        self.start_isolating(agent_raw_exec='false')
        job = Job(self.host, shell(
            'echo $NOMAD_ALLOC_DIR $NOMAD_TASK_DIR $NOMAD_SECRETS_DIR;'
            f'cat /secrets/s; test ! -e {self.host.root}'),
            Templates=[{'DestPath': 'secrets/s', 'EmbeddedTmpl': 'given'}])
        self.assertEqual(job.output(), '/alloc /local /secrets\ngiven')

    def test_a_task_that_exceeds_its_memory_is_killed(self) -> None:
        self.start_isolating()
        events = Job(self.host, shell('exec tail /dev/zero')).events()
        self.assertIn('"ExitCode": 137', events)
        self.assertRegex(events, '(?i)OOM Killed|out of memory')

    def test_a_task_outlives_its_agent(self) -> None:
        self.start_isolating()
        job = Job(self.host, shell(
            'echo once; until [ -e /local/go ]; do sleep 0.05; done'))
        allocation = job.wait_for('running')['ID']
        self.host.kill_agent()
        pathlib.Path(self.host.agent_dir, 'alloc', allocation,
                     't/local/go').touch()
        self.assertEqual(job.output(), 'once\n')


@unittest.skipUnless(all(map(shutil.which, ['skopeo', 'umoci', BUSYBOX])),
                     'needs skopeo, umoci and busybox-static')
class ImagesTest(WithAgent):

    def images(self) -> pathlib.Path:
        return pathlib.Path(self.host.agent_dir, 'images')

    def start_with(self, image: Image | None, **settings: Any) -> Registry:
        registry = Registry(image)
        self.addCleanup(registry.close)
        self.start_isolating(agent_insecure_registries=f'[{registry.address}]',
                             **settings)
        return registry

    def output_of(self, image: str, **config: Any) -> str:
        return Job(self.host, {'image': image} | config).output()

    def test_image_supplies_defaults(self) -> None:
        self.start_isolating()
        Image({'app/file': ''}, WorkingDir='/app', Cmd=['zero', 'cmd'],
              Env=['PATH=/programs', 'A=image', 'B=image'],
              Entrypoint=['sh', '-c', 'echo $1 $A $B $PWD $PATH']
              ).write_layout(self.images() / 'app')
        job = Job(self.host, {'image': 'oci:app'}, Env={'B': 'job'})
        self.assertEqual(job.output(), 'cmd image job /app /programs\n')
        self.assertRegex(self.output_of('oci:app', args=['0', 'own']), '^own ')
        self.assertEqual(
            self.output_of('oci:app', **shell('echo $0 $PWD', work_dir='/')),
            'sh /\n')

    def test_only_the_job_can_make_a_task_root(self) -> None:
        self.start_isolating()
        files = {'etc/passwd': 'app:x:1234:50::/:/\n', 'mine': ''}
        script = shell('echo $(id -u) $(echo >/mine && echo writes)')
        Image(files, User='app').write_layout(self.images() / 'app')
        Image(files, User='root').write_layout(self.images() / 'root')
        self.assertEqual(self.output_of('oci:app', **script), '1234\n')
        self.assertRegex(self.output_of('oci:root', **script),
                         r'^\d{10} writes\n')
        job = Job(self.host, script | {'image': 'oci:app'}, User='root')
        self.assertEqual(job.output(), '0 writes\n')

    def test_archives_are_read_in_their_directory_only(self) -> None:
        self.start_isolating()
        layout = pathlib.Path(self.host.root, 'layout')
        self.images().mkdir()
        for word in 'first', 'second':
            saying(word).write_layout(layout)
            with tarfile.open(self.images() / 'a.tar', 'w') as tar:
                tar.add(layout, '.')
            self.assertEqual(self.output_of('oci-archive:a.tar'), word + '\n')
        archive = f'docker-archive:{self.images()}/b.tar'
        subprocess.run(['skopeo', 'copy', '-q', f'oci:{layout}', archive],
                       check=True)
        self.assertEqual(self.output_of(archive), 'second\n')
        self.assertIn('is not an OCI archive',
                      Job(self.host, {'image': 'oci-archive:b.tar'}).events())
        (self.images() / 'link').symlink_to(layout)
        for path in layout, '../../../layout', 'link':
            self.assertIn('not within agent_image_dir',
                          Job(self.host, {'image': f'oci:{path}'}).events())

    def test_a_tag_is_fetched_once_and_latest_when_it_can_be(self) -> None:
        registry = self.start_with(saying('old'))
        fixed, latest = f'{registry.address}/a:1', f'{registry.address}/a'
        for name in fixed, 'docker://' + latest:
            self.assertEqual(self.output_of(name), 'old\n')
        registry.image = saying('new')
        registry.asked.clear()
        self.assertEqual(self.output_of(fixed), 'old\n')
        self.assertEqual(registry.asked, [])
        self.assertEqual(self.output_of(latest), 'new\n')
        registry.image = None
        self.assertEqual(self.output_of(latest), 'new\n')

    def test_a_restart_pulls_nothing_even_if_the_cache_is_full(self) -> None:
        registry = self.start_with(Image({}), agent_image_cache_mb=1)
        registry.image = Image({'big': os.urandom(1 << 20).hex()})
        job = Job(self.host, shell(
            'echo up; [ -e /again ] || { echo >/again; exit 1; }',
            image=f'{registry.address}/a'), restarts=1)
        self.assertEqual(job.output(), 'up\nup\n')
        self.assertEqual(sum('/manifests/' in p for p in registry.asked), 1)

    def test_a_fetch_is_tried_again_and_ends_with_a_stop(self) -> None:
        registry = self.start_with(None)
        registry.open.clear()
        job = Job(self.host, {'image': f'{registry.address}/a:1'}, restarts=99)
        wait('a second try', lambda: len(registry.asked) > 1)
        registry.image = saying('late')
        wait('a blob', lambda: '/blobs/' in registry.asked[-1])
        job.stop()
        registry.open.set()
        self.assertEqual(self.output_of(f'{registry.address}/a:1'), 'late\n')

    def test_a_registry_is_shown_the_credentials_of_the_setting(self) -> None:
        file = self.enterContext(tempfile.NamedTemporaryFile('w', buffering=1))
        registry = self.start_with(saying('in'),
                                   agent_registry_auth_file=file.name)
        registry.credentials = base64.b64encode(b'user:word').decode()
        auths = {registry.address: {'auth': registry.credentials}}
        print(json.dumps({'auths': auths}), file=file)
        self.assertEqual(self.output_of(f'{registry.address}/a'), 'in\n')
        registry.image = saying('again')
        self.assertEqual(self.output_of(f'{registry.address}/a'), 'again\n')

    def test_plain_http_takes_the_setting(self) -> None:
        registry = Registry(saying('no'))
        self.addCleanup(registry.close)
        self.start_isolating()
        job = Job(self.host, {'image': f'{registry.address}/a:1'})
        self.assertIn('HTTP response to HTTPS client', job.events())
        self.assertEqual(registry.asked, [])


if __name__ == '__main__':
    main()
