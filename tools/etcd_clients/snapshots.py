#!/usr/bin/env python3
"""Moves a store from etcd to jaco-etcd and back, with etcd's own tools.

    snapshots.py "$(tools/fetch-etcd)"
"""

import base64
import contextlib
import json
import os
import random
import subprocess
import sys
from typing import Any, List, Optional

import servers
from harness.wait import Failure, check, wait
from servers import Server, Servers

COMPACTED = 40
ROOT = 'root:secret'


def encode(text: str) -> str:
    """Returns `text` in base64."""
    return base64.b64encode(text.encode()).decode()


def fill(server: Server) -> None:
    """Writes keys with history, deletions and leases."""
    chance = random.Random(1)

    def post(path: str, **request: Any) -> None:
        servers.call(server.url, '/v3/' + path, request)

    for lease in (5, 6, 7):
        post('lease/grant', ID=lease, TTL=3600)
    for i in range(100):
        post('kv/deleterange', key=encode(f'k{i}'))
        post('kv/txn', success=[
            {'request_put': {
                'key': encode(f'k{key}'), 'lease': chance.choice([0, 5, 6]),
                'value': encode('x' * chance.choice([0, 9, 5000]))}}
            for key in chance.sample(range(200), 4)])
    post('kv/put', key=encode('large'), value=encode('y' * 1_000_000))
    post('lease/revoke', ID=6)
    post('kv/compaction', revision=COMPACTED, physical=True)


def start_alone(server: Server, program: str) -> None:
    server.start(f'--initial-cluster={server.name}={server.peer_url}',
                 program=program)


class RoundTrip(contextlib.ExitStack):
    """Runs the check, and stops all servers on exit."""

    def __init__(self, tools: str, jaco: str) -> None:
        super().__init__()
        self._jaco = jaco
        self._etcd, self._etcdctl, self._restorer = (
            os.path.join(tools, name)
            for name in ('etcd', 'etcdctl', 'etcdutl'))
        if not os.path.exists(self._restorer):  # etcd 3.4
            self._restorer = self._etcdctl

    @staticmethod
    def _run(*command: str) -> str:
        done = subprocess.run(command, capture_output=True, text=True,
                              check=False, timeout=120)
        check(done.returncode == 0, f'{command}: {done.stderr}')
        return done.stdout

    def _ctl(self, server: Server, words: str, user: str = ROOT) -> str:
        return self._run(self._etcdctl, '--endpoints', server.url, '--user',
                         user, '--dial-timeout=30s', '--command-timeout=30s',
                         *words.split())

    def _keys(self, server: Server, revision: int = 0) -> Any:
        return json.loads(
            self._ctl(server, f'get --from-key a -w json --rev {revision}'))

    def _revision(self, server: Server) -> int:
        return int(self._keys(server)['header']['revision'])

    def _contents(self, server: Server) -> List[Any]:
        return [self._keys(server)['kvs'],
                sorted(self._ctl(server, 'lease list').splitlines()),
                self._ctl(server, 'role get reader'),
                self._ctl(server, 'get k --prefix', 'ann:hers')]

    def _history(self, server: Server) -> List[Any]:
        return [self._revision(server), self._keys(server, COMPACTED)['kvs']]

    def _save_and_stop(self, cluster: Servers) -> str:
        path = os.path.join(cluster.root, 'snapshot.db')
        self._ctl(cluster.all[0], 'snapshot save ' + path)
        self._run(self._restorer, 'snapshot', 'status', path)
        for server in cluster.all:
            server.stop()
        return path

    def _restore(self, snapshot: str, program: str, count: int, *flags: str,
                 keep: Optional[int] = None) -> Servers:
        cluster = self.enter_context(Servers(program, count))
        members = ','.join(f'{s.name}={s.peer_url}' for s in cluster.all)
        os.environ['JACO_ETCD_KEEP_REVISION'] = str(keep or '')
        for server in cluster.all:
            self._run(self._restorer, 'snapshot', 'restore', snapshot, *flags,
                      '--name', server.name, '--data-dir', server.data,
                      '--initial-cluster', members,
                      '--initial-advertise-peer-urls', server.peer_url)
            # The members must come from the directory, not from this flag.
            start_alone(server, program)
        for server in cluster.all:
            wait(f'{server.name} is healthy', server.is_healthy)
        return cluster

    def _check_refused(self, server: Server, text: str) -> None:
        start_alone(server, self._jaco)
        assert server.process is not None
        check(server.process.wait(30) == 1, 'jaco-etcd did not fail')
        check(text in server.log(), f'{server.name} did not log "{text}"')

    def run(self) -> None:
        """Raises Failure if anything is lost on the way."""
        cluster = self.enter_context(Servers(self._etcd, 1))
        cluster.start_all()
        source = cluster.all[0]
        fill(source)
        for words in (f'user add {ROOT}', 'user add ann:hers',
                      'role add reader',
                      'role grant-permission reader read k --prefix',
                      'user grant-role ann reader', 'auth enable'):
            self._ctl(source, words, user='')
        contents, history = self._contents(source), self._history(source)
        snapshot = self._save_and_stop(cluster)
        self._check_refused(source, 'etcd has run on it')

        cluster = self._restore(snapshot, self._jaco, 3, keep=history[0])
        for server in cluster.all:
            check(self._contents(server) == contents, 'jaco has other data')
            check(self._history(server) == history, 'jaco has another history')
        self._ctl(cluster.all[0], 'user add bob:his')
        cluster = self._restore(self._save_and_stop(cluster), self._etcd, 1)
        check(self._contents(cluster.all[0]) == contents, 'etcd has other data')
        check(self._history(cluster.all[0]) == history, 'etcd lost history')
        self._ctl(cluster.all[0], 'user get bob', 'bob:his')
        self._check_repeated(self._save_and_stop(cluster), contents, history[0])

    def _check_repeated(self, snapshot: str, contents: List[Any],
                        seen: int) -> None:
        bump = ['--bump-revision=1000000000', '--mark-compacted']
        rounds: List[List[str]] = [
            [], [] if self._restorer == self._etcdctl else bump]
        for flags in rounds:
            cluster = self._restore(snapshot, self._jaco, 1, *flags)
            server = cluster.all[0]
            check(self._contents(server) == contents, 'jaco has other data')
            check(self._revision(server) > seen, 'the revision went back')
            seen = self._revision(server)
            raised = self._save_and_stop(cluster)
        back = self._restore(raised, self._etcd, 1).all[0]
        check(self._revision(back) == seen, 'etcd lost the raised revision')
        # Running etcd in jaco's directory creates a second history.
        start_alone(server, self._etcd)
        wait('etcd is healthy', server.is_healthy)
        server.stop()
        self._check_refused(server, 'may have other data than')


def main() -> None:
    """Runs the check."""
    parser = servers.parser(__doc__)
    parser.add_argument('tools', help="the directory of etcd's programs")
    options = parser.parse_args()
    try:
        with RoundTrip(options.tools, servers.program_of(options)) as trip:
            trip.run()
    except Failure as failure:
        sys.exit(str(failure))
    print('snapshots: ok')


if __name__ == '__main__':
    main()
