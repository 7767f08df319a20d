#!/usr/bin/python3
"""Tests the web UI in a browser while servers are killed.

    e2e_page_test.py JACOD JACO

Screenshots are written to $TEST_UNDECLARED_OUTPUTS_DIR.
"""

import os
import sys
import tempfile

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from e2e_cluster import job, main
from e2e_host import agreed_leader, wait
from e2e_jobs import JobsTest, task, web
from e2e_jobs import job as job_file

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from sim.browser import start_browser  # noqa: E402

MARKUP = '<img src=x onerror=alert(1)>'


class PageTest(JobsTest):

  def setUp(self):
    folder = tempfile.TemporaryDirectory()
    self.addCleanup(folder.cleanup)
    self.browser = start_browser(folder.name)
    self.addCleanup(self.browser.quit)

  def run_script(self, script):
    return self.browser.execute_script('return ' + script)

  def see(self, *texts, within='body'):
    wait(f'{texts} in {within}', lambda: all(
        text in self.run_script(f'document.querySelector("{within}").innerText')
        for text in texts))

  def press(self, *keys):
    ActionChains(self.browser).send_keys(*keys).perform()

  def follow(self, text):
    """Follows the link with `text`, using only the keyboard."""
    self.see(text)
    for _ in range(40):
      if self.run_script('document.activeElement.innerText') == text:
        return self.press(Keys.ENTER)
      self.press(Keys.TAB)
    self.fail('Tab does not reach ' + text)

  def picture(self, name, width=1200, scheme='light'):
    self.browser.execute_cdp_cmd('Emulation.setDeviceMetricsOverride', {
        'width': width, 'height': 850, 'deviceScaleFactor': 1,
        'mobile': width < 500})
    self.browser.execute_cdp_cmd('Emulation.setEmulatedMedia', {
        'features': [{'name': 'prefers-color-scheme', 'value': scheme}]})
    self.assertLessEqual(
        self.run_script('document.documentElement.scrollWidth'), width)
    if folder := os.environ.get('TEST_UNDECLARED_OUTPUTS_DIR'):
      self.browser.save_screenshot(f'{folder}/{name}.png')
    return self.run_script('getComputedStyle(document.body).backgroundColor')

  def open(self, node, token):
    self.browser.get(f'http://127.0.0.1:{node.port}/')
    self.see('Sign in')
    self.press(token, Keys.ENTER)

  def test_servers_are_killed(self):
    nodes = self.cluster(3)
    leader = agreed_leader(nodes)
    node, other = (one for one in nodes if one is not leader)
    self.open(node, 'wrong')
    self.see('the token is not known')
    self.press(f' "{node.token("page", "--read-only")}" ', Keys.ENTER)
    self.see('live', 'free', '3 of 3')
    files = self.run_script('performance.getEntries().filter('
                            '(one) => one.name.includes("://"))'
                            '.map((one) => [one.name, one.decodedBodySize])')
    self.assertTrue(all(f':{node.port}/' in name for name, _ in files), files)
    self.assertLess(sum(size for name, size in files if '/ui/' in name), 300e3)
    self.assertNotEqual(self.picture('well'),
                        self.picture('dark', 1200, 'dark'))
    leader.kill()
    self.see(f'Broken {leader.name} at', 'one more fails', within='#problems')
    self.assertIn('Broken', self.browser.title)
    self.picture('member-down')
    self.picture('phone', 360, 'dark')
    self.follow('Timeline')
    self.see(f'{agreed_leader([node, other]).name} elected in term', 'Joined')
    self.picture('timeline')
    other.kill()
    self.see('no leader', within='#problems')
    self.follow('Cluster')
    self.see('none', 'down', within='#view')
    self.picture('no-leader')
    node.kill()
    self.see('does not respond to the web UI', 'no events', other.name)
    self.picture('silent')
    for one in nodes:
      one.start()
    self.see('live')
    wait('it is well', lambda: 'Broken' not in self.browser.title)

  def test_deployments_and_children(self):
    self.begin()
    self.run_job(web('a'))
    self.run_job(web('b', 'canary = 1'))
    self.run_job(job_file('nightly', task('echo done'), 'type = "batch"\n'
                          'periodic { crons = ["0 0 29 2 *"] }'))
    child = self.jaco('job', 'periodic', 'force', 'nightly',
                      '--wait').split('"')[1]
    self.open(self.node, self.node.token('page', '--read-only'))
    self.follow('Jobs')
    self.see('batch, periodic', 'Children: 1 finished')
    self.picture('kinds')
    self.follow('nightly')
    self.see('Next launch', '0 0 29 2 *')
    self.picture('parent')
    self.follow(child)
    self.see('Parent', '1 complete')
    self.follow('Jobs')
    self.follow('web')
    self.see('1 of 1 canaries', 'jaco job promote web')
    self.picture('canaries')
    self.picture('canaries-phone', 360)
    self.jaco('job', 'promote', 'web')
    self.see('successful', '2 of 2', '1, promoted')
    self.run_job(web('c', path='/missing'), '--detach')
    self.see('Deployment of version 2')
    self.jaco('deployment', 'fail', self.get('/v1/job/web/deployment')['ID'])
    self.see('have a failed deployment', 'jaco job revert web')
    self.picture('failed')
    self.browser.get(f'{self.browser.current_url.split("#")[0]}#/allocation/' +
                     self.passing('web')[0]['AllocID'])
    self.see('Checks', 'passing', '200 OK')
    self.picture('checks')
    self.jaco('namespace', 'apply', 'dev')
    self.run_job(web('d', count=1), '--namespace', 'dev')
    self.follow('Jobs')
    self.follow('web (dev)')
    self.see('Job web (dev)', 'Deployment of version 0', '1 of 1')

  def test_jobs_keys_and_variables(self):
    node = self.server('node-1')
    node.has_agent = True
    self.form([node])
    self.open(node, node.token('page'))
    self.follow('Jobs')
    self.see('There are no such jobs')
    node.ask(self.operator, 'PUT', '/v1/jobs',
             job('web', f'echo "{MARKUP}"; sleep 60'))
    node.ask(self.operator, 'PUT', '/v1/jobs', job('big', ':', CPU=10**7))
    self.see('1 running', '1 queued', 'cannot be placed on any node')
    self.picture('jobs')
    self.follow('big')
    self.see('1 without capacity: cpu')
    self.follow('Jobs')
    self.follow('web')
    self.follow(node.call('GET', '/v1/allocations')[1][0]['ID'][:8])
    self.see(MARKUP, 'Started')
    self.picture('allocation', 1200, 'dark')
    node.command('job', 'stop', 'web')
    node.command('kv', 'put', 'grüße/' + MARKUP, MARKUP)
    node.command('kv', 'put', 'other', 'b')
    self.follow('Keys')
    self.see('other')
    self.picture('keys')
    self.run_script('document.querySelector("main input").focus()')
    self.press('grü')
    node.command('kv', 'put', 'newer', 'b')
    self.see('newer')
    self.press(Keys.ENTER)
    wait('one key', lambda: self.run_script(
        'document.querySelectorAll("tbody tr").length') == 1)
    self.follow('grüße/' + MARKUP)
    self.see('Key grüße/', 'Changed at')
    self.picture('key', 360)
    self.assertEqual(self.run_script('document.images.length'), 0)
    self.follow('Variables')
    node.command('var', 'put', 'shop/db', 'a=b')
    self.see('shop/db')
    self.picture('variables')
    self.follow('Log')
    self.see('raft: term')
    self.picture('log')
    ours = [line for line in self.browser.get_log('browser')
            if not line['message'].startswith('chrome')]
    self.assertEqual([line for line in ours
                      if line['source'] != 'network'], [])
    node.command('token', 'revoke', 'page')
    self.see('was revoked', 'Sign in')


if __name__ == '__main__':
  main()
