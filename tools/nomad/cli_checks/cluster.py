"""Checks of nodes, namespaces, variables, access control and servers."""

import urllib.parse

from cli_checks.session import IDLE, Session, block, job


def nodes(s: Session) -> None:
  def eligibility() -> str:
    return str(s.get(f'node/{s.node}')['SchedulingEligibility'])

  s.prints('node status', s.node[:8] + ' +default .* eligible +ready')
  s.prints('node status -self -verbose', 'kernel.name += linux',
           'raw_exec +true +true')
  for flag, state in ('-disable', 'ineligible'), ('-enable', 'eligible'):
    with s.check(f'node eligibility {flag}'):
      s.run(f'node eligibility {flag} {s.node}')
      assert eligibility() == state
  with s.check('node drain -enable'):
    s.submit(job('web'))
    one = s.allocation('web')
    s.run('node drain -enable -force -yes -self', '(?i)drain')
    assert s.allocation('web', 'complete') == one
    assert eligibility() == 'ineligible'
  with s.check('node drain -disable'):
    s.run('node drain -disable -yes -self')
    assert s.allocation('web') != one
  with s.check('node pool apply, info'):
    s.run('node pool apply -', given=block('node_pool "gpu"', description='Hi'))
    s.run('node pool info gpu', 'Description += Hi')
  s.prints('node pool list', '^all ', '^default ', '^gpu +Hi')
  s.prints('node pool nodes default', s.node[:8])
  with s.check('node pool jobs'):
    s.submit(job('train', top='node_pool = "gpu"'))
    s.until(lambda: s.get('evaluations?status=blocked&job=train'))
    s.run('node pool jobs gpu', '^train .* pending', lacks='^web')
  with s.check('node pool delete'):
    s.run('node pool delete gpu', 'job', code=1)
    s.run('job stop -detach -purge train')
    s.run('node pool delete gpu')
    assert len(s.get('node/pools')) == 2


def namespaces(s: Session) -> None:
  with s.check('namespace apply, list'):
    s.run('namespace apply -description Ours team')
    s.run('namespace list', '^default', '^team +Ours')
  s.prints('namespace status team', 'Description += Ours')
  with s.check('namespace apply from a file, inspect'):
    s.write('lab.hcl', 'name = "lab"\n' + block('meta', owner='qa'))
    s.run('namespace apply lab.hcl')
    assert s.json('namespace inspect lab')['Meta'] == {'owner': 'qa'}
  with s.check('job run -namespace'):
    s.run('job run -detach -namespace team -', given=job('web'))
    s.allocation('web')
    s.run('job status', 'No running jobs')
  s.prints('job status -namespace *', '^web +team')
  s.prints('namespace delete team', 'job', code=1)
  with s.check('namespace delete'):
    s.run('namespace delete lab')
    assert len(s.get('namespaces')) == 2


def variables(s: Session) -> None:
  with s.check('var put, get'):
    s.run('var put app/db user=admin')
    s.run('var get -item user app/db', '^admin$')
  s.prints('var list -out terse app', '^app/db$')
  s.prints('var put -check-index 1 app/db user=x', '(?i)conflict', code=1)
  s.prints('var lock app/lock "echo locked"', '^locked$')
  with s.check('operator root keyring rotate, list'):
    old = s.get('operator/keyring/keys')[0]['KeyID'][:8]
    s.run('operator root keyring rotate -now')
    s.run('operator root keyring list', ' active', lacks=old + ' +active')
    s.run('var get -item user app/db', '^admin$')
  with s.check('var purge'):
    s.run('var purge app/db')
    s.run('var get app/db', 'not found', code=1)


def acl(s: Session) -> None:
  with s.check('acl policy apply, info'):
    s.run('acl policy apply reader -',
          given=block('namespace "default"', policy='read'))
    s.run('acl policy info reader', 'policy = "read"')
  s.prints('acl policy list', '^reader')
  with s.check('acl token create, self'):
    token = s.json('acl token create -json -name ci -policy reader')
    secret, accessor = token['SecretID'], token['AccessorID']
    s.run('acl token self', 'Name += ci', token=secret)
  with s.check('a policy limits its token'):
    s.run('job status', token=secret)
    s.run('job run -detach -', '403', given=job('a'), token=secret, code=1)
  s.prints('acl token list', '^ci +client')
  with s.check('acl token update, info'):
    s.run(f'acl token update -name cd {accessor}')
    s.run(f'acl token info {accessor}', 'Name += cd')
  with s.check('acl token delete'):
    s.run(f'acl token delete {accessor}')
    s.run('job status', '403', token=secret, code=1)
  with s.check('acl role create, info'):
    role = s.json('acl role create -json -name staff -policy reader')['ID']
    s.run(f'acl role info {role}', 'Policies += reader')
  s.prints('acl role list', 'staff.*reader')
  with s.check('acl role update, info -by-name'):
    s.run(f'acl role update -description Everyone {role}')
    s.run('acl role info -by-name staff', 'Description += Everyone')
  with s.check('acl token create -role-name'):
    secret = s.json('acl token create -json -role-name staff')['SecretID']
    s.run('job status', 'No running jobs', token=secret)
  with s.check('acl role delete'):
    s.run(f'acl role delete {role}')
    s.run('job status', '403', token=secret, code=1)
  with s.check('acl policy apply -job'):
    s.run('acl policy apply -namespace default -job web shared -', given=(
        'namespace "default" {\nvariables {\n' +
        block('path "shared"', capabilities=['read']) + '}\n}'))
    s.run('acl policy info shared', 'JobID += web')
  with s.check('a job policy lets a task read a variable'):
    s.run('var put shared word=sesame')
    s.submit(job('web', script='cat local/out; ' + IDLE, task=block(
        'template', destination='local/out',
        data='{{ with nomadVar "shared" }}{{ .word }}{{ end }}\n')))
    s.await_log(s.allocation('web'), 'sesame')
  with s.check('acl policy delete'):
    s.run('acl policy delete reader')
    s.run('acl policy list', lacks='^reader')


def servers(s: Session) -> None:
  s.prints('server members', 'alive +true')
  s.prints('agent-info', 'leader = true')
  s.prints('operator raft list-peers', 'leader +true')
  s.prints('operator metrics -format prometheus', r'^# TYPE \w+ gauge')
  with s.check('operator autopilot set-config, get-config'):
    s.run('operator autopilot set-config -max-trailing-logs 321')
    s.run('operator autopilot get-config', 'MaxTrailingLogs = 321')
  with s.check('operator api with the event stream'):
    with s.running('operator api -X GET /v1/event/stream?index=1') as output:
      s.submit(job('web'))
      s.until(lambda: 'JobRegistered' in output())


def ui(s: Session) -> None:
  def opens(arguments: str, page: str) -> str:
    url = urllib.parse.urlsplit(
        s.run(f'ui -show-url {arguments}', page).split()[-1])
    assert '<html' in s.api.text(url.path)
    return url.query

  with s.check('ui JOB'):
    s.submit(job('web'))
    opens('web', '/ui/jobs/web')
  with s.check('ui ALLOCATION'):
    opens(s.allocation('web'), '/ui/allocations/')
  with s.check('ui NODE'):
    opens(s.node, '/ui/clients/')
  with s.check('ui -authenticate'):
    query = urllib.parse.parse_qs(opens('-authenticate web', 'ott='))
    token = s.api.call('/v1/acl/token/onetime/exchange',
                       {'OneTimeSecretID': query['ott'][0]})['Token']
    s.run('job status', '^web', token=token['SecretID'])


GROUPS = [nodes, namespaces, variables, acl, servers, ui]
