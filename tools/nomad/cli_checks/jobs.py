"""Checks of job files, versions, deployments, batch jobs and filters."""

import json

from cli_checks.session import Session, block, job, update


def files(s: Session) -> None:
  with s.check('job init, job validate'):
    s.run('job init')
    s.run('job validate example.nomad.hcl', 'Job validation successful')
  s.prints('job plan example.nomad.hcl', r'\+ Job: "example"',
           r'"cache" \(1 create\)', code=1)
  with s.check('job run of the example'):
    # The example's image cannot be pulled, so it must not be placed.
    s.run('node eligibility -disable -self')
    s.run('job run -detach example.nomad.hcl')
    s.run('job inspect example', '"image": "redis:7"', '"To": 6379')
  with s.check('the ui block of the example'):
    s.run('job inspect example', 'Learn more about Nomad')
  with s.check('job init -short'):
    s.run('job init -short short.hcl')
    s.run('job validate short.hcl', 'Job validation successful')
  with s.check('job validate of an invalid job'):
    s.run('job validate -', '(?i)priority', code=1,
          given=job('bad', top='priority = 500'))
  with s.check('job run -var'):
    s.write('a.hcl', '# Mine\nvariable "n" {}\n' + job(
        'a', group='count = var.n'))
    s.run('job run -detach -var n=3 a.hcl')
    assert s.get('job/a')['TaskGroups'][0]['Count'] == 3
  s.prints('job inspect -hcl -with-vars a', '^# Mine', 'n=3')
  s.prints('job plan -var n=4 a.hcl', 'Count: "3" => "4"', code=1)
  with s.check('job run -check-index'):
    s.run('job run -detach -check-index 1 -var n=2 a.hcl', 'conflict', code=1)
    index = s.get('job/a')['JobModifyIndex']
    s.run(f'job run -detach -check-index {index} -var n=2 a.hcl')
  with s.check('job run -preserve-counts'):
    s.run('job run -detach -preserve-counts -var n=9 a.hcl')
    assert s.get('job/a')['TaskGroups'][0]['Count'] == 2
  with s.check('job run -json'):
    inspected = s.json('job inspect a')
    inspected['Job']['Priority'] = 70
    s.run('job run -detach -json -', given=json.dumps(inspected))
    assert s.get('job/a')['Priority'] == 70


def lifecycle(s: Session) -> None:
  with s.check('job run'):
    s.run('job run -', 'Deployment completed successfully',
          given=job('web', group=update() + block('scaling', min=1, max=3)))
    assert len(s.allocations('web')) == 1
  s.prints('job status', r'^web +service +50 +running')
  s.prints('job status -evals web', 'Status += running', 'job-register')
  s.prints('status we', '^ID += web')
  s.prints('job status missing', 'No job', code=1)
  s.prints('job allocs web', r'g +0 +run +running')
  s.prints('job eval web', 'finished with status "complete"')
  s.prints('eval list -job web', 'job-register +web')
  with s.check('eval status'):
    first = s.get('job/web/allocations')[0]['EvalID']
    s.run(f'eval status {first[:8]}', 'Status += complete', 'Job ID += web')
  with s.check('job scale'):
    s.run('job scale -detach web 2')
    s.deployment('web', 'successful')
    assert len(s.allocations('web')) == 2
  s.prints('job scale -detach web 4', 'greater than scaling policy', code=1)
  s.prints('job scaling-events web', r'^g +2 +1')
  with s.check('scaling policy list, info'):
    listed = s.run('scaling policy list -job web', 'Job:web,Group:g')
    s.run('scaling policy info ' + listed.split()[4], 'Max += 3')
  with s.check('job stop'):
    s.run('job stop -detach web')
    s.until(lambda: not s.allocations('web'))
    s.run('job status web', r'dead \(stopped\)')
  with s.check('job start'):
    s.run('job start -detach web')
    s.allocation('web')
  with s.check('job stop -purge'):
    s.run('job stop -detach -purge web')
    assert not s.get('jobs')
  with s.check('system gc'):
    s.until(lambda: not s.run('system gc') and not s.get('allocations'))
  with s.check('eval delete'):
    s.run('operator scheduler set-config -pause-eval-broker=true')
    s.submit(job('late'))
    s.run('eval delete ' + s.get('job/late/evaluations')[0]['ID'])
    assert not s.get('job/late/evaluations')


def versions(s: Session) -> None:
  def submit(*numbers: int) -> None:
    for number in numbers:
      s.submit(job('a', top=block('meta', v=f'v{number}'), group='count = 0'))

  def tags() -> dict[str, int]:
    return {one['VersionTag']['Name']: one['Version']
            for one in s.json('job history -json a') if one['VersionTag']}

  with s.check('job history'):
    submit(0, 1, 2)
    s.run('job history a', 'Version += 2', 'Version += 0')
  s.prints('job history -p a', '"v1" => "v2"', '"v0" => "v1"')
  s.prints('job history -p -diff-version 0 a', '"v0" => "v2"', lacks='"v1" =>')
  s.prints('job inspect -version 1 a', '"v": "v1"')
  with s.check('job tag apply'):
    s.run('job tag apply -name new a')
    assert tags() == {'new': 2}
  with s.check('job tag apply -version -description'):
    s.run('job tag apply -name gold -version 0 -description Tested a')
    s.run('job history -version 0 a', 'Name += gold', 'Description += Tested')
  s.prints('job tag apply -name gold -version 1 a', 'already exists', code=1)
  s.prints('job history -p -diff-tag new a', '"v2" => "v0"')
  with s.check('job tag unset'):
    s.run('job tag unset -name new a')
    assert tags() == {'gold': 0}
  with s.check('job revert'):
    s.run('job revert -detach a 1')
    assert s.get('job/a')['Meta'] == {'v': 'v1'}
  with s.check('a tagged version is kept'):
    submit(4, 5, 6, 7, 8)
    s.run('job history a', 'Version += 0', lacks='Version += 1')
  with s.check('job revert to a tag'):
    s.run('job revert -detach a gold')
    assert s.get('job/a')['Meta'] == {'v': 'v0'}
    assert tags() == {'gold': 0}


def deployments(s: Session) -> None:
  def submit(version: int) -> None:
    s.submit(job('web', group=update(canary=1, auto_revert=True),
                 task=block('env', V=f'v{version}')))

  def canary(version: int) -> str:
    submit(version)
    found = s.deployment('web', 'running')
    s.until(lambda: s.get(f'deployment/{found}')['TaskGroups']['g'][
        'HealthyAllocs'])
    return found

  with s.check('deployment list'):
    submit(0)
    s.deployment('web', 'successful')
    s.run('deployment list', 'web +0 +successful')
  with s.check('deployment status'):
    current = canary(1)
    s.run(f'deployment status {current}', 'requires manual promotion')
  for verb, status in (('pause', 'paused'), ('resume -detach', 'running'),
                       ('promote -detach', 'successful')):
    with s.check(f'deployment {verb}'):
      s.run(f'deployment {verb} {current}')
      s.deployment('web', status)
  with s.check('job promote'):
    canary(2)
    s.run('job promote -detach web')
    s.deployment('web', 'successful')
  with s.check('deployment fail'):
    s.run(f'deployment fail -detach {canary(3)}', 'reverted to job version 2')
    s.run('job inspect web', '"V": "v2"')
  s.prints('job deployments web', 'web +3 +failed', 'web +2 +successful')
  for version in 0, 1:
    with s.check(f'version {version} of a system job'):
      s.run('job run -', 'Deployment completed successfully', given=job(
          'each', top='type = "system"', group=update(max_parallel=1),
          task=block('env', V=f'v{version}')))
      s.run('deployment status ' + s.deployment('each', 'successful'),
            f'Job Version += {version}', '^g +1 +1 +1 +0')
  with s.check('a system job without an update block'):
    s.submit(job('bare', top='type = "system"'))
    s.allocation('bare')
    s.run('job deployments bare', 'bare +0 ')


def batch(s: Session) -> None:
  for kind in 'batch', 'sysbatch':
    with s.check(f'a {kind} job'):
      s.submit(job(kind, top=f'type = "{kind}"', script='true'))
      s.run('alloc status ' + s.allocation(kind, 'complete'), 'Exit Code: 0')
  top = 'type = "batch"\n'
  with s.check('job dispatch'):
    s.submit(job('par', top=top + block('parameterized', meta_optional=['a']),
                 task=block('dispatch_payload', file='in'),
                 script='echo $NOMAD_META_a $(cat local/in)'))
    child = s.run('job dispatch -detach -meta a=one par -', given='two')
    s.await_log(s.allocation(child.split()[4], 'complete'), 'one two')
  s.prints('job dispatch -meta b=1 par', 'unpermitted metadata', code=1)
  with s.check('job dispatch -idempotency-token'):
    command = 'job dispatch -detach -idempotency-token once par'
    s.run(command, s.run(command).split()[4])
    assert len(s.get('jobs?prefix=par/')) == 2
  with s.check('job dispatch -priority'):
    child = s.run('job dispatch -detach -priority 70 par')
    assert s.get('job/' + child.split()[4])['Priority'] == 70
  with s.check('job status of a periodic job'):
    s.submit(job('cron', top=top + block('periodic', crons=['0 0 1 1 *']),
                 script='true'))
    s.run('job status cron', r'Next Periodic Launch += \d+-01-01')
  with s.check('job periodic force'):
    s.run('job periodic force -detach cron')
    s.allocation(s.get('jobs?prefix=cron/')[0]['ID'], 'complete')


def filters(s: Session) -> None:
  with s.check('eval list -filter'):
    for name in 'red', 'blue':
      s.submit(job(name, top=block('meta', color=name), group=block(
          'service', name='www', provider='nomad', tags=[name])))
      s.allocation(name)
    s.run('eval list -filter JobID==blue', ' blue ', lacks=' red ')
  s.prints('deployment list -filter JobID!=red', ' blue ', lacks=' red ')
  with s.check('service info -filter'):
    s.until(lambda: len(s.get('service/www')) == 2)
    s.run('service info -filter "red not in Tags" www', '^blue', lacks='^red')
  with s.check('node status -filter'):
    command = 'node status -filter "Attributes[`kernel.name`] {} linux"'
    s.run(command.format('=='), s.node[:8])
    s.run(command.format('!='), lacks=s.node[:8])
  s.prints('node pool list -filter Name==all', '^all', lacks='^default')
  with s.check('var list -filter'):
    s.run('var put red a=1')
    s.run('var put blue a=1')
    s.run('var list -filter "VariableMetadata.Path matches `^b`"',
          'blue', lacks='red')
  with s.check('operator api -filter'):
    for path, expression in (
        ('jobs', 'Meta.color == blue and Meta.missing is empty'),
        ('jobs', 'any TaskGroups as g { blue in g.Services.0.Tags }'),
        ('jobs', 'not (Name == red or Priority != 50)'),
        ('allocations', 'Job.Meta.color == blue')):
      s.run(f'operator api -X GET -filter "{expression}" /v1/{path}',
            '"blue"', lacks='"red"')
  s.prints('eval list -filter JobID', 'failed to read filter', code=1)
  s.prints('eval list -filter Typo==1', '400.*Typo', code=1)
  s.prints('eval list -per-page 1 -filter Priority==50', '-page-token')


GROUPS = [files, lifecycle, versions, deployments, batch, filters]
