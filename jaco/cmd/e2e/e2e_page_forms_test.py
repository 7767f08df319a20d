#!/usr/bin/python3
"""Tests the web UI's forms and lists in a browser.

    e2e_page_forms_test.py JACOD JACO [TEST...]
"""

import pathlib
import re

from selenium.webdriver.common.keys import Keys

from e2e_browser import BrowserTest
from harness.cases import job as job_json
from harness.jobs import job, task, web
from harness.main import main
from harness.wait import wait


class FormsTest(BrowserTest):

  def setUp(self):
    super().setUp()
    self.begin()

  def tearDown(self):
    self.assert_no_script_errors()

  def element(self, selector):
    return self.browser.find_element('css selector', selector)

  def tick(self, value):
    self.element(f'[value="{value}"]').send_keys(Keys.SPACE)

  def refused(self, verb, error):
    self.click(verb, 'dialog')
    self.see(error, within='dialog [role=alert]')

  def secret_after(self, verb):
    self.click(verb, 'dialog')
    self.see('not shown again')
    secret = self.run_script('document.activeElement.value')
    self.confirm('Done')
    return secret

  def may_list_nodes(self, secret):
    return self.node.ask(secret, 'GET', '/v1/nodes').status == 200

  def test_access(self):
    self.jaco('acl', 'policy', 'apply', 'p', '--allow=read', '--attach=web')
    self.open(self.node, self.operator, 'administration/policies')
    self.click('New policy')
    self.paste('[name=name]', 'p')
    self.refused('Save', 'already exists')
    self.confirm('Cancel')
    self.click('Edit')
    self.paste('[name=rules]', 'node { policy = "raed" }')
    self.refused('Save', 'rules:1')
    self.picture('policy')
    self.paste('[name=rules]', 'node { policy = "read" }')
    self.confirm('Save')
    self.assertEqual(self.get('/v1/acl/policy/p')['JobACL']['JobID'], 'web')
    self.click('Roles')
    self.click('New role')
    self.paste('[name=name]', 'team')
    self.tick('p')
    self.confirm('Save')
    self.click('Edit')
    self.paste('[name=description]', 'On call')
    self.confirm('Save')
    self.see('On call')
    self.check_tokens()
    self.check_namespaces()

  def check_tokens(self):
    self.click('Tokens')
    for _ in range(2):  # The name of a revoked token is free again.
      self.click('New token')
      self.paste('[name=name]', 'ann')
      self.refused('Issue', 'at least one role')
      self.tick('acl:team')
      self.picture('token', 390)
      first = self.secret_after('Issue')
      self.assertTrue(self.may_list_nodes(first))
      self.assertEqual(self.node.ask(first, 'GET', '/v1/tokens').status, 403)
      self.see('in 29 days')
      self.click('Rotate')
      second = self.secret_after('Rotate')
      self.assertFalse(self.may_list_nodes(first))
      self.assertTrue(self.may_list_nodes(second))
      self.click('Revoke', '[data-key=ann]')
      self.confirm('Revoke')
      self.assertFalse(self.may_list_nodes(second))
    self.picture('tokens')

  def check_namespaces(self):
    self.click('Namespaces')
    self.click('New namespace')
    self.paste('[name=name]', 'dev')
    self.confirm('Save')
    self.click('Edit', 'tr[data-key$=dev]')
    self.paste('[name=description]', 'mine')
    self.jaco('namespace', 'apply', 'dev', '--description', 'theirs')
    self.refused('Save', 'has changed')
    self.confirm('Cancel')
    self.click('Delete')
    self.confirm('Delete')
    self.assertEqual(len(self.get('/v1/namespaces')), 1)
    self.sign_out()
    self.open(self.node, self.node.token('r', '--read-only'), 'administration')
    self.see('revoked')
    self.assertEqual(self.text('main button'), '')

  def see_usage(self):
    self.until('measured usage', lambda: re.search(
        r'\d MHz\s+[\d.]+ [KM]iB', self.text('td .usage')))

  def test_jobs(self):
    self.run_job(web('a'))
    before = {one['ID'] for one in self.running('web')}
    self.open(self.node, self.operator, 'jobs/web')
    self.see_usage()
    self.picture('usage')
    self.click('Restart')
    self.press('Rolling')
    self.see('you can close the browser')
    self.confirm('Restart')
    self.browser.get('about:blank')
    wait('the update', lambda: self.get('/v1/job/web')['Stable'])
    self.assertFalse(before & {one['ID'] for one in self.running('web')})
    self.visit('jobs/web/definition')
    self.see('job "web"')
    self.check_versions()
    self.check_node()
    self.check_a_crash_on_a_phone()
    self.check_paging()

  def check_versions(self):
    self.run_job(web('b', path='/missing'), '--detach')
    self.run_job(web('a'))
    self.click('Roll back')
    self.see('version 2 has never completed a deployment')
    self.confirm('Cancel')
    self.click('Versions')
    self.click('Tag')
    self.press('known good')
    self.confirm('Tag')
    self.see('known good', 'Env[VERSION]', within='.card')
    self.element('[name=Comparison]').send_keys('Compare with version 1')
    self.see('jaco.recreated', within='.card')
    self.picture('versions')
    self.click('Untag')
    self.confirm('Untag')
    self.assertFalse(self.get('/v1/job/web').get('VersionTag'))
    self.click('Edit')
    self.see('Open a file')
    saved = pathlib.Path(self.node.root, 'web.nomad')
    saved.write_text(web('café'), 'utf-16')
    self.element('[type=file]').send_keys(str(saved))
    wait('the text', lambda: 'café' in
         self.element('[name=source]').get_property('value'))
    self.click('Discard')

  def check_node(self):
    self.click('node-1', 'main')
    self.see('Reserved CPU')
    self.see_usage()
    self.click('Drivers and attributes')
    self.click('Set')
    self.press('rack', Keys.TAB, 'r17')
    self.confirm('Set')
    self.see('r17')

  def check_a_crash_on_a_phone(self):
    self.run_job(job('mailer', task('exit 3')), '--detach')
    self.click('Jobs')
    self.click('mailer')
    self.see('mailer.g[0]', 'Exit Code: 3', within='.problem')
    self.picture('crash', 390)
    self.click('Events')
    self.see('Terminated', 'Exit Code: 3', within='tbody')
    self.picture('events', 390)
    self.click('mailer.g[0]')
    self.click('Shell', '.tabs')
    self.click('Browse its files')

  def check_paging(self):
    for number in range(1, 53):
      body = job_json(f'idle-{number}', ':')
      body['Job']['TaskGroups'][0]['Count'] = 0
      self.node.ask(self.operator, 'PUT', '/v1/jobs', body)
    self.click('Jobs', '.crumbs')
    self.paste('[type=search]', 'idle')
    self.see('1–50 of 52')
    self.click('Next', 'table + .pager')
    self.see('idle-51', within='tbody tr')
    self.picture('paging', 390)
    self.press(Keys.ENTER)  # Next is disabled, so Previous has the focus.
    self.see('1–50 of 52')
    self.click('Name')
    self.press(Keys.ENTER)
    self.browser.refresh()
    self.see('idle-52', within='tbody tr')


if __name__ == '__main__':
  main()
