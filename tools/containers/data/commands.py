"""Gives the same commands to `docker compose` and to `jaco compose`."""

import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

from data.images import Images
from machines import REGISTRY

PROJECT = 'commands'
# Runs a script in the project's parent directory, and returns its output.
Shell = Callable[[str], str]

# Each start of a server appends a letter to a file of its container.
SERVER = ('printf x >>/own/starts; echo "started $$(cat /own/starts)"; '
          'exec httpd -f -p 80 -h /data')
COMMON = {'image': f'{REGISTRY}/{PROJECT}/app:1', 'volumes': ['data:/data'],
          'deploy': {'update_config': {'monitor': '100ms'}}}
FILE = {
    'services': {
        'db': COMMON | {
            'command': ['sh', '-c', SERVER], 'secrets': ['key'],
            'volumes': ['data:/data', '/anonymous', './bound:/bound'],
            'environment': {'V': '${V:-1}'},
            'healthcheck': {'test': ['CMD', 'true'], 'interval': '200ms'}},
        'web': COMMON | {
            'command': ['sh', '-c', SERVER], 'stop_signal': 'SIGTERM',
            'stop_grace_period': '2s', 'environment': {'V': '${V:-1}'},
            'depends_on': {'db': {'condition': 'service_healthy'}}},
        'test': COMMON | {
            'entrypoint': ['sh', '-c'], 'profiles': ['test'],
            'command': ['printf t >>/data/tests; exit ${CODE:-0}'],
            'depends_on': ['db']}},
    'secrets': {'key': {'file': 'key'}},
    'volumes': {'data': {}}}

# `C` is the program. `look` prints what the running services have.
PRELUDE = '''
running() { $C ps --services --status running | sort | xargs; }
look() {
  running
  for service in $(running); do
    $C exec -T $service sh -c 'echo $V $(cat /release /own/starts) $(ls /data)'
  done </dev/null
}
'''

# Each script must have the same exit code and standard output on both sides.
QUICK = (
    '$C up -d --wait >&2 && look',
    "echo in | $C run --rm -T -e A=b -u 7:8 -w /own db sh -c "
    "'cat - /run/secrets/key; echo $A /anon* $PWD $(id -u):$(id -g); "
    "exit 3'",
    "$C exec -T db sh -c 'echo row | tee /data/row /bound/row; exit 4'",
    '$C cp key web:/data/copied >&2 && $C cp db:/data/copied back >&2 && '
    'cat back',
    '$C stop db >&2 && $C ps -a --services --status exited && running',
    '$C start db >&2 && $C restart db >&2 && look',
    '$C logs --no-log-prefix --tail 1 db',
    'CODE=5 $C up --exit-code-from test test >&2',
    "$C --profile '*' down -v -t 0 >&2 && $C ps -aq")
LONG = (
    '$C ps -q && $C stop && $C down',
    '$C start',
    '$C up -d nothing',
    '$C up -d db >&2 && look',
    '$C up -d --wait >&2 && look',
    '$C ps nothing',
    '$C stop nothing',
    '$C run --rm nothing',
    "$C exec -T db sh -c 'echo row | tee /data/row /anonymous/row /bound/row'",
    "$C run --rm -T db sh -c 'ls /anonymous /bound /data; touch /data/run'",
    '$C run --rm -T web wget -qO- http://db/row',
    "$C run --rm -T --entrypoint 'echo a' test b",
    '$C run --rm -T --no-deps test',
    'head -c 3000000 /dev/zero | $C run --rm -T db cat | (sleep 8; wc -c)',
    '$C run --rm -T --entrypoint echo test -d --version -u x',
    '$C --progress plain config -q && $C config --services | sort',
    "$C ps --format '{{.Service}} {{.State}}' | sort",
    "$C exec -T db sh -c 'mkdir /own/to; echo kept >/own/to/a'; "
    'mkdir -p from/a; ! $C cp from/. db:/own/to && $C exec -T db cat /own/to/a',
    '$C exec -d db sh -c "echo out; touch /own/detached"; sleep 2; '
    '$C exec -T db ls /own/detached',
    '$C run -d test "touch /data/detached" >&2; sleep 2; look',
    'V=2 $C up -d --no-deps web >&2 && look',
    'V=2 $C up -d --no-recreate >&2 && look',
    '$C up -d --force-recreate web >&2 && look',
    '$C up -d --scale web=2 >&2 && $C ps -q web | wc -l',
    '$C up -d >&2 && $C stop -t 0 >&2 && $C ps -a --format json db web | '
    'grep -o \'"ExitCode":[0-9]*\'',
    '$C start web >&2 && look',
    '$C restart -t 3 >&2 && look',
    'PUSH',
    '$C up -d >&2 && look',
    '$C pull >&2 && $C up -d --wait >&2 && look',
    '$C exec -T db cat /anonymous/row',
    '$C up --exit-code-from test test >&2',
    '$C up --exit-code-from test test >&2',
    'CODE=6 $C up --abort-on-container-exit test >&2',
    '$C up -d >&2 && $C exec -T db cat /data/tests',
    '$C down test web >&2 && look',
    'timeout --preserve-status -s INT 15 $C up >&2; echo $?; running',
    "$C --profile '*' down --remove-orphans >&2 && $C up -d >&2 && look",
    '$C down >&2 && $C down -v >&2 && $C up -d >&2 && look && '
    '$C exec -T db ls /bound',
    '$C down -v >&2')


def _attempt(shell: Shell, program: str, script: str) -> tuple[str, str]:
  """Returns the output with the exit code, and the errors."""
  text = shell(f'''set +e; cd {PROJECT}; C='{program}'; {PRELUDE}
      ({script}) </dev/null 2>../errors; echo "exit $?"; echo ===
      tail -n 20 ../errors''')
  output, _, errors = text.partition('===')
  return re.sub(r'\s+', ' ', output).strip(), errors


def compare_commands(docker: Shell, jaco: Shell, images: Images,
                     scripts: tuple[str, ...]) -> int:
  """Returns the number of differences."""
  sides = (docker, 'docker-compose'), (jaco, 'jaco compose')
  images.push(f'{PROJECT}/app:1', 1, [], [])
  for shell, _ in sides:
    shell(f"mkdir -p {PROJECT}/bound; cd {PROJECT}; echo secret >key; "
          f"cat >compose.yaml <<'END'\n{json.dumps(FILE)}\nEND")
  differences = 0
  for script in scripts:
    print(f'{time.strftime("%T")} {script}', flush=True)
    if script == 'PUSH':
      images.push(f'{PROJECT}/app:1', 2, [], [])
      continue
    with ThreadPoolExecutor() as pool:
      wanted, seen = pool.map(_attempt, *zip(*sides), [script] * len(sides))
    if wanted[0] == seen[0]:
      print(f'  {seen[0]}')
    else:
      differences += 1
      print(f'  DIFFERENT\n  Docker: {"".join(wanted)}\n'
            f'  jaco: {"".join(seen)}')
  print(f'{differences} differences in {len(scripts)} steps', flush=True)
  return differences
