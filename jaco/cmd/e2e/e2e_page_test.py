#!/usr/bin/python3
"""Tests the web UI in a browser, as operators use it.

    e2e_page_test.py JACOD JACO [TEST...]

Screenshots are written to $TEST_UNDECLARED_OUTPUTS_DIR.
"""

import pathlib
import tempfile
import urllib.parse

from selenium.webdriver.common.keys import Keys

from e2e_browser import BrowserTest
from harness.cluster import agreed_leader
from harness.jobs import HTTPD, QUICK, check, fetch, job, served, task, web
from harness.main import main
from harness.wait import wait

MARKUP = '<img src=x onerror=alert(1)>'
STACK = 'services:\n  web:\n    image: "oci:${IMAGE}"\n'


def shop(version):
  """Returns a job whose version 2 breaks once local/full exists."""
  script = ('(until [ $VERSION = 2 -a -e local/full ]; do sleep 0.2; done; '
            'echo "FATAL: the cache is full"; rm local/version) & ' + HTTPD)
  return job('shop', f'count = 2\nupdate {{\n{QUICK}max_parallel = 2\n}}\n' +
             served('shop', check('http', 'path = "/version"')) +
             task(script, f'env {{ VERSION = "{version}" }}'))


class PageTest(BrowserTest):

  def act(self, verb):
    self.click(verb, 'main')
    self.confirm(verb)

  def pictures(self, name):
    self.assertNotEqual(self.picture(f'{name}-phone', 390, 'dark'),
                        self.picture(name))

  def see_names(self, *names):
    self.until(f'the rows {names}', lambda: self.run_script(
        '[...document.querySelectorAll("td:first-child a")]'
        '.map((one) => one.innerText)') == list(names))

  def test_a_paged_operator_finds_the_cause_and_rolls_back(self):
    self.begin()
    self.run_job(shop(1))
    self.run_job(shop(2))
    victim = self.running('shop')[0]
    local, = pathlib.Path(self.node.agent_dir).glob(f'*/{victim["ID"]}/t/local')
    (local / 'full').write_text('9000 entries\n')
    link = self.jaco('ui', 'shop').split()[-1]
    self.assertRegex(link, r'^https://.*/ui/jobs/shop@default\?ott=')
    self.open_link(link)
    self.see('degraded', '1 of 2', within='main')
    self.see(victim['Name'], 'failing', '404', within='tbody tr')
    self.assertNotIn('ott', self.browser.current_url)
    self.pictures('failing')
    self.follow('Read logs')
    self.see(victim['Name'], 'FATAL: the cache is full')
    self.picture('logs')
    self.follow('Shell')
    self.click('Screen reader')
    self.click('Connect')
    self.see('Connected')
    self.press('cat local/full', Keys.ENTER)
    self.see('9000 entries')
    self.picture('shell')
    self.click('shop', '.crumbs')
    self.follow('Roll back')
    self.see('- Env[VERSION]: 2', '+ Env[VERSION]: 1', '2 replicas to replace',
             within='dialog')
    self.pictures('roll-back')
    self.assertEqual(self.get('/v1/job/shop')['Version'], 1)
    self.confirm('Roll back')
    wait('both are replaced', lambda: [
        one['JobVersion'] for one in self.running('shop')] == [2, 2])
    self.see('healthy', within='h1')
    self.see('2 of 2', within='dl')
    self.assertEqual(list(map(fetch, self.passing('shop'))), ['1', '1'])
    hosts = self.run_script('performance.getEntriesByType("resource")'
                            '.map((one) => new URL(one.name).host)')
    self.assertEqual(set(hosts), {urllib.parse.urlsplit(link).netloc})
    self.check_session(link)
    self.assert_no_script_errors()

  def check_session(self, link):
    self.browser.switch_to.new_window('tab')
    self.open_link(self.jaco('ui', '--no-sign-in').split()[-1])
    self.see('Recently changed jobs')
    secret = self.run_script('localStorage["jaco-token"]')
    self.assertEqual(self.node.ask(secret, 'GET', '/v1/jobs').status, 200)
    self.sign_out()
    self.assertIn(self.node.ask(secret, 'GET', '/v1/jobs').status, (401, 403))
    self.open_link(link)
    self.see('Cannot sign in with this link')
    # `nomad ui -authenticate` prints a link without a path.
    self.browser.get(self.jaco('ui').split()[-1].replace('/ui/', ''))
    self.see('Recently changed jobs')

  def restart_until_exit(self, code, group):
    """Restarts two replicas, which exit with `code` soon afterwards."""
    self.begin()
    script = (f'[ -e local/ran ] && sleep 3 && exit {code}; touch local/ran; '
              'exec sleep 600')
    self.run_job(job('web', f'count = 2\n{group}\n{task(script)}'), '--detach')
    self.open(self.node, self.operator, 'jobs/web@default')
    self.see('2 of 2', within='dl')
    self.click('Restart', 'main')
    self.click('Restart', 'dialog')

  def expect_a_stopped_restart(self):
    self.see('no further replica was restarted', within='dialog')
    self.assertEqual([one['TaskStates']['t']['Restarts']
                      for one in self.running('web')], [0])

  def test_a_restart_stops_at_a_late_crash(self):
    self.restart_until_exit(1, 'restart {\nattempts = 0\nmode = "fail"\n}')
    self.expect_a_stopped_restart()

  def test_a_restart_stops_if_a_service_completes(self):
    self.restart_until_exit(0, 'may_complete = true')
    self.expect_a_stopped_restart()

  def test_a_restart_stops_if_an_earlier_replica_crashes(self):
    self.begin()
    marks = self.enterContext(tempfile.TemporaryDirectory())
    pathlib.Path(marks).chmod(0o777)
    # The first replica to restart crashes once the second one has restarted.
    script = (f'if [ -e local/ran ]; then mkdir {marks}/first || '
              f'{{ touch {marks}/second; exec sleep 600; }}; '
              f'until [ -e {marks}/second ]; do sleep 0.1; done; exit 1; '
              'fi; touch local/ran; exec sleep 600')
    self.run_job(job('web', (
        'count = 3\nupdate {\nmax_parallel = 3\nmin_healthy_time = "2s"\n}\n'
        'restart {\nattempts = 0\nmode = "fail"\n}\n' + task(script))),
                 '--detach')
    self.open(self.node, self.operator, 'jobs/web@default')
    self.see('3 of 3', within='dl')
    self.click('Restart', 'main')
    self.click('Restart', 'dialog')
    self.see('no further replica was restarted', within='dialog')
    self.assertEqual(sorted(one['TaskStates']['t']['Restarts']
                            for one in self.running('web')), [0, 1])

  def test_actions(self):
    self.begin()
    self.open(self.node, self.operator, 'jobs')
    self.see('There are no jobs')
    self.assertNotIn(self.operator, self.run_script(
        'JSON.stringify([localStorage, sessionStorage])'))
    self.check_run_and_promote()
    self.check_scale_restart_and_stop()
    self.check_drain()
    self.check_stack()
    self.check_dispatch()
    self.assert_no_script_errors()

  def plan(self, source):
    self.paste('[name=source]', source)
    self.click('Plan')

  def check_run_and_promote(self):
    self.click('Run a job')
    self.plan('job "web" {')
    self.see('Failed to parse job')
    self.plan(web('a', count=1))
    self.see('1 replica to create', within='dialog')
    self.confirm('Run')
    wait('stable', lambda: self.get('/v1/job/web')['Stable'])
    self.click('Edit')
    self.plan(web('b', 'canary = 1', count=1))
    self.see('+ Env[VERSION]: b', within='dialog')
    self.confirm('Run')
    self.see('1 of 1 canaries')
    self.pictures('canaries')
    self.click('Jobs')
    self.see('needs promotion')
    self.click('web')
    self.act('Promote')
    self.click('Deployments')
    self.see('successful', '1, promoted', within='.card')
    self.click('Definition')
    self.see('canary = 1')
    self.click('Versions')
    self.see('- Env[VERSION]: a', 'Roll back to this')

  def check_scale_restart_and_stop(self):
    self.click('Overview', '.tabs')
    self.click('Scale')
    self.press('2')
    self.confirm('Scale')
    self.see('2 of 2', within='dl')
    self.act('Restart')
    self.assertEqual([one['TaskStates']['t']['Restarts']
                      for one in self.running('web')], [1, 1])
    self.click('Stop')
    self.confirm('Cancel')
    self.assertFalse(self.get('/v1/job/web')['Stop'])
    self.act('Stop')
    wait('stopped', lambda: not self.running('web'))
    self.act('Start')
    self.see('2 of 2', within='dl')

  def check_drain(self):
    self.click('node-1', 'main')
    self.click('Drain')
    self.see('2 allocations', within='dialog')
    self.press('At once')
    self.confirm('Drain')
    wait('drained', lambda: not self.running('web'))
    self.act('Mark eligible')
    self.see('ready', within='h1')
    self.pictures('node')

  def check_stack(self):
    self.click('Stacks')
    self.click('Run a stack')
    self.paste('[name=project]', 'blog')
    self.paste('[name=variables]', 'services: [{name: web, replicas: 0}]')
    self.paste('[name=env]', 'IMAGE=one')
    self.plan(STACK + '    volumes: ["./site:/site"]')
    self.see('mounts of its own files')
    on_server = pathlib.Path(self.node.root, 'server.env')
    on_server.write_text('A=b')
    self.plan(STACK + f'    env_file: {on_server}')
    self.see('server.env', within='[role=alert]')
    self.plan(STACK)
    self.confirm('Run')
    self.see('revision 1', 'oci:one')
    self.click('Edit')
    self.paste('[name=env]', 'IMAGE=two')
    self.click('Plan')
    self.see('web: the image (oci:two) of this file', within='dialog')
    self.confirm('Run')
    self.act('Roll back')
    self.see('revision 3', 'oci:one')
    self.assertRegex(self.jaco('status', 'blog'), r'blog +3 ')
    self.act('Stop')
    self.act('Purge')
    self.see('There are no stacks')

  def check_dispatch(self):
    self.run_job(job('greet', task('echo "hello $NOMAD_META_who"'),
                     'type = "batch"\n'
                     'parameterized { meta_required = ["who"] }'))
    self.press('/', 'gree', Keys.ENTER)
    self.click('Dispatch')
    self.press('you')
    self.confirm('Dispatch')
    self.see('greet/dispatch-', 'complete', within='h1')
    self.click('Logs', '.tabs')
    self.see('hello you')

  def test_lists_links_and_permissions(self):
    self.begin()
    self.jaco('namespace', 'apply', 'dev')
    self.run_job(web(MARKUP, count=1), '--namespace', 'dev')
    self.run_job(job('nightly', task('echo done'), 'type = "batch"\n'
                     'periodic { crons = ["0 0 29 2 *"] }'))
    child = self.jaco('job', 'periodic', 'force', 'nightly',
                      '--wait').split('"')[1]
    self.open(self.node, self.node.token('page', '--read-only'), 'jobs')
    self.see_names('nightly', 'web (dev)')
    self.paste('[type=search]', 'we')
    self.see_names('web (dev)')
    self.run_job(job('weighty', task(':', memory=10**6)), '--detach')
    self.see_names('weighty', 'web (dev)')
    self.press('i')  # The refresh has kept the focus and the text.
    self.see_names('weighty')
    self.follow('weighty')
    self.see('1 node without capacity: memory')
    self.assertEqual(self.text('main button'), '')
    self.browser.back()
    self.see_names('weighty')
    allocation = self.get('/v1/allocations?namespace=dev')[0]['ID']
    for path, text in {
        'jobs/web@dev/definition': MARKUP,
        'jobs/nightly': '0 0 29 2 *',
        f'jobs/{child}@default': child,
        f'allocations/{allocation[:8]}': '200 OK',
        '#/job/web/dev': 'web.g[0]',
        f'#/allocation/{allocation}': 'Task t',
        'services': '1 of 1',
        'services/web@dev': allocation[:8],
        'clients': 'ready',
        'topology': 'healthy, 16.0 MiB',
        'administration': 'read-only',
        'administration/namespaces': 'dev',
        'clients/node-1/details': 'raw_exec',
        'evaluations?status=blocked': 'cannot be placed',
        'volumes': 'There are no volumes',
        'ingress': 'No job has an HTTPS route',
        'log': 'raft: term',
        'jobs/gone@default': 'Not found',
    }.items():
      self.browser.execute_script(
          'history.pushState(null, "", arguments[0]);'
          'dispatchEvent(new Event("popstate"))', self.base + path)
      self.see(text, within='main')
      self.assertEqual(self.run_script('document.images.length'), 0)
    self.node.command('token', 'revoke', 'page')
    self.see('Sign in')
    self.check_a_token_for_one_namespace()
    self.assert_no_script_errors()

  def check_a_token_for_one_namespace(self):
    self.node.ask(self.operator, 'PUT', '/v1/acl/policy/dev', {
        'Name': 'dev', 'Rules': 'namespace "dev" { policy = "write" }\n'
                                'namespace "default" { policy = "read" }'})
    self.open(self.node, self.node.token('dev', '--policy', 'dev'))
    self.click('web (dev)')
    self.see('Stop', 'Scale')
    self.assertNotIn('Nodes', self.text('#sidebar'))
    self.click('Jobs')
    self.click('weighty')
    self.see('Reserved per replica')
    self.assertEqual(self.text('main button'), '')

  def test_servers_are_killed(self):
    nodes = self.cluster(3)
    leader = agreed_leader(nodes)
    node, other = (one for one in nodes if one is not leader)
    token = node.token('page', '--read-only')
    self.open(node, 'wrong', 'servers')
    self.see('token', within='[role=alert]')
    self.press(f' "{token}" ', Keys.ENTER)
    self.see('free', '3 of 3')
    leader.kill()
    self.see(f'Broken {leader.name} at', 'one more fails', within='#problems')
    wait('the title warns', lambda: 'Broken' in self.browser.title)
    self.click('Timeline')
    self.see(f'{agreed_leader([node, other]).name} elected in term', 'Joined')
    other.kill()
    self.see('no leader', within='#banner')
    self.run_script('localStorage.clear(), sessionStorage.clear()')
    self.open(node, token)
    self.see('no leader', within='#problems')
    self.pictures('no-leader')
    node.kill()
    self.see('No connection', 'The data is from', other.name, within='#banner')
    self.see(other.name, within='main')
    self.picture('offline')
    for one in nodes:
      one.start()
    self.see('3 healthy')
    wait('the banner goes', lambda: not self.text('#banner'))
    self.assert_no_script_errors()


if __name__ == '__main__':
  main()
