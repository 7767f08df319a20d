"""Checks of allocations, debugging, placement and volumes."""

import os
import pathlib
import termios

from cli_checks.session import IDLE, Session, block, job, update

_TALKER = ('trap "echo signaled" USR1; echo hello; echo oops >&2; '
           'seq 3 > local/file; while true; do sleep 0.2; done')


def allocations(s: Session) -> None:
  def await_restarts(count: int) -> None:
    def has_restarted() -> bool:
      state = s.get(f'allocation/{one}')['TaskStates']['t']
      return (state['Restarts'], state['State']) == (count, 'running')
    s.until(has_restarted)

  with s.check('alloc status'):
    s.submit(job('web', script=_TALKER, group=update(max_parallel=0) + '''
        network {
          port "http" {}
        }
        service {
          name = "www"
          provider = "nomad"
          port = "http"
          tags = ["public"]
          ''' + block('check', name='open', type='tcp', interval='1s',
                      timeout='1s') + '}'))
    one = s.allocation('web')
    s.await_log(one, 'hello')
    s.run(f'alloc status {one[:8]}', 'Task "t" is "running"', 'http +yes')
  s.prints('alloc logs -job web', '^hello$', lacks='oops')
  s.prints('alloc logs -stderr -job web', '^oops$', lacks='hello')
  s.prints('alloc logs -tail -c 3 -job web', '^lo$')
  with s.check('alloc signal, alloc logs -f'):
    with s.running(f'alloc logs -f -stdout {one}') as output:
      s.until(lambda: 'hello' in output())
      s.run(f'alloc signal -s SIGUSR1 {one}')
      s.until(lambda: 'signaled' in output())
  with s.check('alloc checks'):
    s.until(lambda: 'failure' in s.run(f'alloc checks {one}', 'Name += +open'))
  s.prints('service list', r'www +\[public\]')
  s.prints('service info www', r'^web +\S+:\d+ +\[public\]')
  with s.check('service delete'):
    s.run('service delete www ' + s.get('service/www')[0]['ID'])
    assert not s.get('service/www')
  with s.check('alloc restart'):
    s.run(f'alloc restart {one}')
    await_restarts(1)
  with s.check('job restart'):
    s.run('job restart -yes -on-error=fail web')
    await_restarts(2)
  with s.check('alloc stop'):
    s.run(f'alloc stop -detach {one}')
    assert s.allocation('web', 'complete') == one != s.allocation('web')
  with s.check('alloc stop -no-shutdown-delay'):
    s.submit(job('slow', task='shutdown_delay = "90s"\n' + block(
        'service', name='slow', provider='nomad')))
    one = s.allocation('slow')
    s.run(f'alloc stop -detach -no-shutdown-delay {one}')
    assert s.allocation('slow', 'complete') == one
  with s.check('job stop -no-shutdown-delay'):
    s.allocation('slow')
    s.run('job stop -detach -no-shutdown-delay slow')
    s.until(lambda: len(s.allocations('slow', 'complete')) == 2)


def debugging(s: Session) -> None:
  with s.check('alloc fs'):
    s.submit(job('web', script=_TALKER, task=block(
        'action "greet"', command='/bin/echo', args=['good', 'day'])))
    one = s.allocation('web')
    s.await_log(one, 'hello')
    s.run(f'alloc fs {one}', '^d.* alloc/$', '^d.* t/$')
  s.prints('alloc fs -job web t/local/file', r'\A1\n2\n3$')
  s.prints('alloc fs -stat -job web t/local/file', '^-rw.* 6 B .* file$')
  s.prints('alloc fs -tail -n 1 -job web t/local/file', r'\A3$')
  s.prints('alloc fs -job web t/missing', '404', code=1)
  with s.check('alloc fs -f'):
    with s.running(f'alloc fs -f {one} alloc/logs/t.stdout.0') as output:
      s.until(lambda: 'hello' in output())
      s.run(f'alloc signal -s SIGUSR1 {one}')
      s.until(lambda: 'signaled' in output())
  s.prints('alloc exec -job web /usr/bin/env', '^NOMAD_JOB_NAME=web$')
  s.prints('alloc exec -job web /bin/sh -c "echo no >&2; exit 7"', '^no$',
           code=7)
  with s.check('alloc exec with input'):
    s.run(f'alloc exec {one} /usr/bin/tr a-z A-Z', '^LOUD$', given='loud\n')
  with s.check('alloc exec -t'):
    ours, theirs = os.openpty()
    termios.tcsetwinsize(ours, (31, 97))
    with open(ours, 'wb', buffering=0) as keys, open(theirs, 'rb'):
      with s.running(f'alloc exec -t {one} /bin/sh', terminal=theirs):
        keys.write(b'while sleep 0.2; do stty size >> local/size; done\n')
        s.until(lambda: '31 97' in s.api.text(
            f'/v1/client/fs/cat/{one}?path=t/local/size'))
  s.prints('action -job web -group g -task t greet', '^good day$')
  s.prints('action -job web -group g -task t missing', 'not found', code=1)
  with s.check('alloc status -stats'):
    s.until(lambda: s.get(f'client/allocation/{one}/stats')['Tasks'])
    s.run(f'alloc status -stats {one}', 'Memory Stats', 'CPU Stats',
          r'\d+/20 MHz +[\d.]+ [KM]iB/32 MiB')
  s.prints('node status -self -stats', 'CPU Stats', 'Disk Stats',
           r'Total += [\d.]+ [MGT]iB', 'Uptime', lacks='(?i)error fetching')


def placement(s: Session) -> None:
  def meta() -> dict[str, str]:
    return dict(s.get(f'node/{s.node}')['Meta'] or {})

  rack = {'attribute': '${meta.rack}', 'value': 'r1'}
  with s.check('a placement failure'):
    s.submit(job('web', script='echo in ${meta.rack}; ' + IDLE, group=(
        block('constraint', **rack) + block('affinity', weight=50, **rack))))
    s.until(lambda: s.get('evaluations?status=blocked'))
    s.run('job status web', 'Constraint .*meta.rack.*1 nodes excluded')
  with s.check('node meta apply'):
    s.run('node meta apply rack=r1 row=7')
    s.until(lambda: meta().get('rack') == 'r1')
  s.prints('node meta read', r'Dynamic Meta\nrack += r1\nrow += 7')
  with s.check('dynamic meta reaches constraints and tasks'):
    one = s.allocation('web')
    s.await_log(one, 'in r1')
  with s.check('node meta apply -unset'):
    s.run(f'node meta apply -node-id {s.node[:8]} -unset row')
    s.until(lambda: 'row' not in meta() and 'rack' in meta())
  s.prints('node meta apply 1a=b', 'is invalid', code=1)
  with s.check('placement scores'):
    s.run(f'alloc status -verbose {one}', 'binpack.*node-affinity.*final score')
    best = s.get(f'allocation/{one}')['Metrics']['ScoreMetaData'][0]
    assert (best['NodeID'], best['Scores']['node-affinity']) == (s.node, 1)
  with s.check('operator scheduler set-config, get-config'):
    s.run('operator scheduler set-config -preempt-batch-scheduler=true')
    s.run('operator scheduler get-config', 'Batch Scheduler += true')
  with s.check('memory oversubscription'):
    s.run('operator scheduler set-config -memory-oversubscription=true')
    s.submit(job('big', resources='memory_max = 64',
                 script='echo max $NOMAD_MEMORY_MAX_LIMIT; ' + IDLE))
    one = s.allocation('big')
    s.await_log(one, 'max 64')
    s.run(f'alloc status {one}', 'Max: 64 MiB')
  with s.check('memory oversubscription can be disabled'):
    s.run('operator scheduler set-config -memory-oversubscription=false')
    s.run('operator scheduler get-config', 'Oversubscription += false')


def volumes(s: Session) -> None:
  modes = {'access_mode': 'single-node-writer',
           'attachment_mode': 'file-system'}
  common = 'type = "host"\n' + block('capability', **modes)
  with s.check('volume create'):
    s.run('volume create -', 'Created host volume data',
          given=common + 'name = "data"\nplugin_id = "mkdir"')
    volume = s.get('volumes?type=host')[0]['ID']
    path = pathlib.Path(s.get(f'volume/host/{volume}')['HostPath'])
    assert path.is_absolute() and path.is_dir()
  s.prints('volume status -type host', 'data +default +mkdir.*ready')
  with s.check('volume status of a volume in use'):
    s.submit(job('db', group=block('volume "v"', type='host', source='data',
                                   sticky=True, **modes)))
    s.run(f'volume status -type host {volume}', s.allocation('db')[:8])
  s.prints('volume claim list', 'default +db .* data')
  with s.check('volume delete of a volume in use'):
    s.run(f'volume delete -type host {volume}', 'in use', code=1)
  with s.check('volume claim delete'):
    s.run('volume claim delete -y ' + s.get('volumes/claims')[0]['ID'])
    assert not s.get('volumes/claims')
  with s.check('volume delete'):
    s.run('job stop -detach db')
    s.allocation('db', 'complete')
    s.run(f'volume delete -type host {volume}')
    assert not s.get('volumes?type=host')
  with s.check('volume register'):
    s.run('volume register -', given=common + (
        f'name = "own"\nnode_id = "{s.node}"\nhost_path = "{s.directory}"'))
    s.run('volume status -type host', ' own ')


GROUPS = [allocations, debugging, placement, volumes]
