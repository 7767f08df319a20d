"""The commands of Nomad's CLI that must agree in two regions of each system."""

import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import time
from typing import Any

from cli_checks.session import job
from dev_regions import Federation, Region
from harness.wait import check, wait

UNMATCHED = 'unexpected output:'
_ID = re.compile(r'\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b')
_READER = 'namespace "default" { policy = "read" }'
_SCRIPT = 'echo in $NOMAD_REGION | tee local/where; exec sleep 600'
_LIST = r'^\[.*\]'
_REFUSAL = r'\d{3} \([^)]*\)'


class Cli:
  """Runs Nomad's CLI, and keeps what is to be compared in `seen`."""

  def __init__(self, nomad: str, regions: Federation,
               directory: pathlib.Path) -> None:
    self.regions = regions
    self.seen: dict[str, str] = {}
    self._nomad, self._directory = nomad, directory

  def run(self, at: Region, command: str, given: str = '',
          token: str | None = None) -> tuple[int, str]:
    """Returns the exit code and the output."""
    done = subprocess.run(
        [self._nomad, *shlex.split(command)], input=given, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self._directory,
        timeout=90, check=False,
        env={'PATH': os.defpath, 'HOME': str(self._directory),
             'NOMAD_ADDR': f'http://127.0.0.1:{at.port}',
             'NOMAD_TOKEN': self.regions.token if token is None else token,
             'NOMAD_CLI_NO_COLOR': '1', 'NOMAD_CLI_SHOW_HINTS': 'false'})
    return done.returncode, done.stdout

  def must(self, at: Region, command: str, given: str = '',
           token: str | None = None) -> str:
    code, output = self.run(at, command, given, token)
    check(code == 0, f'nomad {command}: {output}')
    return output

  def see(self, at: Region, command: str, pattern: str = '.+', *,
          note: str = '', given: str = '', token: str | None = None) -> None:
    """Keeps the exit code, and the sorted parts of the output that match."""
    code, output = self.run(at, command, given, token)
    output = re.sub(' +', ' ', _ID.sub('ID', output))
    parts = sorted(re.findall(pattern, output, re.M))
    name = f'{at.name}$ nomad {_ID.sub("ID", command)}'
    self.keep(name + (note and f'  # {note}'),
              f'exit {code}, {parts}' if parts else f'{UNMATCHED} {output!r}')

  def keep(self, name: str, value: object) -> None:
    assert name not in self.seen, name
    self.seen[name] = str(value)

  def await_copy(self, path: str, exists: bool = True) -> None:
    """Waits until west has, or no longer has, the object at `path`."""
    wait(f'west follows {path}',
         lambda: self.has(self.regions.west, path) == exists)

  def has(self, region: Region, path: str, token: str = '') -> bool:
    try:
      return bool(region.api(token or self.regions.token).text(path))
    except ConnectionError:
      return False

  def new_token(self, at: Region, flags: str) -> dict[str, Any]:
    return dict(json.loads(self.must(at, f'acl token create -json {flags}')))


def members(cli: Cli) -> None:
  east, west, _ = cli.regions
  for at in east, west:
    cli.see(at, 'server members',
            r'^(\S+) \S+ \d+ (\w+) (true|false) 3 \S+ (\w+) (\w+)$')
    cli.see(at, 'operator api -X GET /v1/regions', _LIST, note='no token',
            token='')
    cli.see(at, 'agent-info', r'known_regions = \d+')
  cli.see(east, 'operator raft list-peers -region west',
          r'^(\S+) \S+ \S+ (leader|follower) (\w+) 3$')
  cli.see(east, 'operator autopilot health -region west', r'\S+\.west')
  cli.see(east, 'node status -region west', r'west-1|ready')
  cli.see(east, 'node status')
  cli.see(east, 'operator snapshot save -region west west.snap')
  cli.see(east, 'server force-leave missing.west', r'\A\Z')


def _submit(cli: Cli, name: str, flags: str, top: str = '') -> None:
  east, west, token = cli.regions
  cli.see(east, f'job run -detach {flags} -'.replace('  ', ' '),
          'registration successful|' + _REFUSAL, note=top,
          given=job(name, top=top, script=_SCRIPT))
  cli.keep(f'the regions that have the job {name}', [
      (at.name, at.api(token).call(f'/v1/job/{name}')['Region'])
      for at in (east, west) if cli.has(at, f'/v1/job/{name}')])


def jobs(cli: Cli) -> None:
  east, west, _ = cli.regions
  _submit(cli, 'plain', '')
  _submit(cli, 'flag', '-region west')
  _submit(cli, 'file', '', 'region = "west"')
  _submit(cli, 'both', '-region east', 'region = "west"')
  _submit(cli, 'default', '', 'region = "global"')
  _submit(cli, 'unknown-file', '', 'region = "north"')
  _submit(cli, 'unknown-flag', '-region north')
  for flags in '', '-region west':
    cli.see(east, f'job status {flags}', r'^(\S+) service')
  cli.see(west, 'job status -region east plain', r'^Name = .*')
  cli.see(east, 'job status flag')
  cli.see(east, 'job status -region north', _REFUSAL)
  cli.see(east, 'job stop -detach -region north plain', _REFUSAL)
  cli.see(east, 'job stop -detach -region west plain')
  cli.see(east, 'job stop -detach -region west file')
  for flags in '', '-region west':
    cli.see(east, f'job status {flags}',
            r'^(\S+) service \d+ (?:\w+ (\(stopped\)))?',
            note='after the stops')


def tasks(cli: Cli) -> None:
  east, west, token = cli.regions
  alloc = west.api(token).wait_for(
      '/v1/job/flag/allocations',
      lambda all: all and all[0]['ClientStatus'] == 'running')[0]['ID']
  wait('the log', lambda: cli.has(
      west, f'/v1/client/fs/logs/{alloc}?task=t&type=stdout&plain=true'))
  cli.see(east, f'alloc logs -region west {alloc}')
  cli.see(east, f'alloc logs {alloc}')
  cli.see(east, f'alloc status -region west {alloc}', r'^Client Status = .*')
  cli.see(east, f'alloc fs -region west {alloc} t/local/where')
  cli.see(east, f'alloc fs -region west {alloc} t/local', r' (where)$')
  cli.see(east, f'alloc exec -region west -t=false {alloc} '
          '/bin/sh -c "cat; exit 7"', given='typed\n')
  cli.see(east, f'alloc restart -region west {alloc}', r'\A\Z')
  cli.keep('restarts', west.api(token).wait_for(
      f'/v1/allocation/{alloc}',
      lambda one: one['TaskStates']['t']['Restarts'])['TaskStates']['t']
      ['Restarts'])


def variables(cli: Cli) -> None:
  east, west, _ = cli.regions
  cli.see(east, 'var put -region west -out table app/db user=ann', 'user = .*')
  cli.see(west, 'var get -item user app/db')
  cli.see(east, 'var get -item user app/db')
  cli.see(east, 'var list -region west -out terse')
  cli.see(east, 'var purge -region west app/db')
  cli.see(west, 'var get -item user app/db', note='after the purge')


def access(cli: Cli) -> None:
  east, west, _ = cli.regions
  cli.see(west, 'acl policy apply reader -', given=_READER)
  cli.await_copy('/v1/acl/policy/reader')
  for at in east, west:
    cli.see(at, 'acl policy info reader', r'^Name = .*|^namespace .*')
  tokens = {
      'global': cli.new_token(west, '-name everywhere -global -policy reader'),
      "east's": cli.new_token(east, '-name of-east -policy reader'),
      "west's": cli.new_token(east, '-name of-west -region west '
                              '-policy reader')}
  shared = tokens['global']['AccessorID']
  cli.await_copy(f'/v1/acl/token/{shared}')
  for note, token in tokens.items():
    for at, to in (east, 'east'), (east, 'west'), (west, 'east'):
      cli.see(at, f'job status -region {to}', r'^ID|403', note=f'{note} token',
              token=token['SecretID'])
  for at in east, west:
    cli.see(at, 'acl token list', r'^(everywhere|of-\w+) (\w+) (\w+)')
  local = cli.new_token(west, '-name admin -type management')['SecretID']
  for command in ('server members', 'namespace apply mine',
                  'acl token create -global -type management'):
    cli.see(west, command, '403|true', note='local management', token=local)
  cli.see(west, f'acl token delete {shared}')
  cli.await_copy(f'/v1/acl/token/{shared}', exists=False)
  for at in east, west:
    cli.see(at, 'job status', '403', note='deleted token',
            token=tokens['global']['SecretID'])
  cli.see(west, 'acl policy delete reader')
  cli.await_copy('/v1/acl/policy/reader', exists=False)
  cli.see(east, 'acl policy list')


def namespaces_and_pools(cli: Cli) -> None:
  east, west, _ = cli.regions
  cli.see(west, 'namespace apply -description ours team')
  cli.see(west, 'node pool apply -', given='node_pool "fast" {}')
  cli.await_copy('/v1/namespace/team')
  cli.await_copy('/v1/node/pool/fast')
  for at in east, west:
    cli.see(at, 'namespace list', '^team.*')
    cli.see(at, 'node pool list', r'^\w+')
  cli.must(west, 'job run -detach -namespace team -', job('member'))
  cli.see(east, 'namespace delete team',
          r'(?s)\A(?=.*(has non-terminal jobs))(?=.*(west))',
          note='west has a job')
  cli.must(west, 'job stop -purge -namespace team member')
  cli.see(west, 'node pool delete fast')
  wait('the namespace can be deleted',
       lambda: cli.run(west, 'namespace delete team')[0] == 0, pause=0.5)
  cli.await_copy('/v1/namespace/team', exists=False)
  cli.await_copy('/v1/node/pool/fast', exists=False)
  cli.see(east, 'namespace list', r'^\w+', note='after the deletion')


def waiting(cli: Cli) -> None:
  """Blocking queries and the event stream, which east passes on from west."""
  east, west, token = cli.regions
  with east.api(token).open('/v1/jobs?region=west&prefix=late') as response:
    index = response.headers['X-Nomad-Index']
  query = f'/v1/jobs?region=west&prefix=late&index={index}&wait='
  begun = time.monotonic()
  cli.see(east, 'operator api -X GET /v1/vars?region=west&index=999999&wait=2s',
          _LIST)
  cli.keep('it has waited', time.monotonic() - begun >= 2)
  with concurrent.futures.ThreadPoolExecutor() as threads, east.api(token).open(
      '/v1/event/stream?region=west&topic=Job:late') as events:
    woken = threads.submit(east.api(token).wait_for, query + '20s', bool)
    cli.must(west, 'job run -detach -', job('late'))
    cli.keep('a blocking query', [one['ID'] for one in woken.result()])
    event = next(one for one in map(json.loads, events) if one)['Events'][0]
    cli.keep('an event', [event[key] for key in ('Topic', 'Type', 'Key')] +
             [event['Payload']['Job']['Region']])


GROUPS = [members, jobs, tasks, variables, access, namespaces_and_pools,
          waiting]
