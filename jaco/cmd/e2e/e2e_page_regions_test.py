#!/usr/bin/python3
"""Tests the web UI of a federation.

    e2e_page_regions_test.py JACOD JACO

Screenshots are written to $TEST_UNDECLARED_OUTPUTS_DIR.
"""

from e2e_page_tools import ToolsTest, log_line
from harness.jobs import QUICK, job, task
from harness.main import main
from harness.regions import RegionsTest
from harness.wait import expect

CHOOSE = '''const picker = document.querySelector("#region select");
picker.value = arguments[0];
picker.dispatchEvent(new Event("change"));'''
MULTIREGION = '''multiregion {
  strategy { max_parallel = 1 }
  region "east" {}
  region "west" {}
}
'''


class PageRegionsTest(RegionsTest, ToolsTest):

  def setUp(self):
    super().setUp()
    self.east = self.region('east')
    self.west = self.region('west', agents=True, authoritative_region='east')
    self.node, self.operator = self.west.node, self.west.token
    self.everywhere = self.east.node.token('everywhere', '--global')

  def join_regions(self):
    self.federate(self.east, self.west)
    expect('the copy of the token', lambda: self.node.ask(
        self.everywhere, 'GET', '/v1/jobs').status, 200)

  def tearDown(self):
    self.assert_no_script_errors()

  def choose(self, region):
    self.see(region, within='#region')
    self.browser.execute_script(CHOOSE, region)
    self.until('the region in the address',
               lambda: self.browser.current_url.endswith('region=' + region))

  def test_working_in_another_region(self):
    self.join_regions()
    page = self.start_printer(3, 'echo here >local/note')
    self.open(self.east.node, self.everywhere, 'jobs')
    self.see('Regions', within='#sidebar')
    self.assertNotIn('printer', self.text())
    self.choose('west')
    self.click('printer')
    self.see('Restart')
    self.assertIn('jobs/printer@default?region=west', self.browser.current_url)
    self.pictures('region-job')
    self.until('the event stream of west', lambda: any(
        'event/stream?stale=true&namespace=*&region=west' in entry['message']
        for entry in self.browser.get_log('performance')))
    self.check_task(page)
    self.check_sign_out()
    self.check_write_to_authority()

  def check_task(self, page):
    self.visit(f'{page}/logs?region=west')
    self.see_line(log_line(3))
    self.print_lines(1)
    self.see_line(log_line(4))
    self.click('Files')
    for name in 't/', 'local/', 'note':
      self.click(name)
    self.see('here', within='.preview')
    self.click('Shell')
    self.click('Screen reader')
    self.type_in('Command', '/bin/sh', '\ue007')
    self.shell('echo $((6 * 7)) in $NOMAD_JOB_NAME', '42 in printer')
    self.visit(f'{page}?region=west')
    self.click('Restart')
    self.confirm('Restart')
    # The allocation is pending for a moment.
    expect('the restart', lambda: self.get('/v1/job/printer/allocations')[0]
           ['TaskStates']['t']['Restarts'], 1)

  def check_sign_out(self):
    secret = self.run_script('localStorage.getItem("jaco-token")')
    self.assertNotEqual(secret, self.everywhere)
    self.assertEqual(self.node.ask(secret, 'GET', '/v1/jobs').status, 200)
    onward = self.node.ask(secret, 'POST', '/v1/federation/session/east')
    self.assertEqual(onward.status, 403)
    self.sign_out()
    expect('the copy ends',
           lambda: self.node.ask(secret, 'GET', '/v1/jobs').status, 403)

  def check_write_to_authority(self):
    self.open(self.node, self.everywhere, 'administration/namespaces')
    self.click('New namespace')
    self.paste('[name=name]', 'team')
    self.confirm('Save')
    self.assertIn('team', self.east.node.command('namespace', 'list'))
    self.sign_out()
    self.open(self.node, self.west.token, 'administration/namespaces')
    self.click('New namespace')
    self.paste('[name=name]', 'mine')
    self.click('Save', 'dialog')
    self.see('west-admin, which is local to region west', within='dialog')

  def plan(self, path, source):
    self.visit(path)
    self.paste('[name=source]', source)
    self.click('Plan')

  def test_a_job_file_of_another_region_is_refused(self):
    self.join_regions()
    self.open(self.east.node, self.everywhere)
    for query, named in ('', 'west'), ('?region=west', 'east'):
      self.plan('jobs/run' + query, job('web', task('true')).replace(
          '{', f'{{\nregion = "{named}"\n', 1))
      self.see(f'The file names region {named}', within='#view')

  def test_a_multiregion_job(self):
    self.join_regions()
    root = self.east.node.token('root', '--global', '--allow-privileged')
    expect('the copy', lambda: self.node.ask(root, 'GET', '/v1/jobs')[0], 200)
    self.open(self.east.node, root)
    # East has no node, so west never gets its turn.
    self.plan('jobs/run?region=west', job('web', task('sleep 600')).replace(
        '{', '{\n' + MULTIREGION, 1))
    self.see('This changes the job in east, west', within='dialog')
    self.confirm('Run')
    self.see('east west', within='[data-key=Regions]')
    self.see('Deployment of version 0', 'pending', within='#view')
    self.see('Fail', within='#view')
    self.click('Stop')
    self.see('Only west', 'All regions (east, west)', within='dialog')
    self.run_script('document.querySelector("[name=scope]").value = "all"')
    self.picture('stop-everywhere')
    self.confirm('Stop')
    for region in self.east, self.west:
      self.assertTrue(region.node.ask(root, 'GET', '/v1/job/web').body['Stop'])

  def test_a_blocked_deployment_is_unblocked(self):
    self.join_regions()
    root = self.east.node.token('root', '--global', '--allow-privileged')
    expect('the copy', lambda: self.node.ask(root, 'GET', '/v1/jobs')[0], 200)
    self.open(self.east.node, root)
    # Both regions start at once, and east has no node to finish on.
    self.plan('jobs/run?region=west', job(
        'web', f'update {{\n{QUICK}}}' + task('sleep 600')).replace(
            '{', '{\nmultiregion {\nregion "east" {}\nregion "west" {}\n}', 1))
    self.confirm('Run')
    self.click('Unblock')
    self.picture('unblock')
    self.confirm('Unblock')
    self.assertEqual(self.node.ask(
        root, 'GET', '/v1/job/web/deployment').body['Status'], 'successful')

  def test_global_tokens_are_marked(self):
    self.join_regions()
    self.open(self.node, self.west.token, 'administration')
    self.paste('#view input', 'everywhere')
    self.until('one token', lambda: 'west-admin' not in self.text('#view'))
    self.see('global', within='#view')
    self.click('Revoke')
    self.see('Revoke everywhere in all regions?', within='dialog')

  def test_local_sessions_and_a_lost_region(self):
    self.open_link(self.east.node.command('ui').strip())
    self.see('Healthy')
    self.assertNotIn('Region', self.text('#sidebar'))
    self.join_regions()
    self.open_link(self.east.node.command('ui', '--region=west').strip())
    self.see('Cannot show region west', 'which is local to region east',
             'sign in with a global token', within='#banner')
    self.picture('region-local')
    self.visit('?region=north')
    self.see('No path to region', within='#banner')
    self.open(self.east.node, self.east.token, '?region=west')
    self.see('east-admin, which is local', within='#banner')
    self.sign_out()
    self.open(self.east.node, self.everywhere, 'servers?region=west')
    self.see('west-1', within='#view')
    self.see(' on west-1', within='#sidebar')  # The frame has data to keep.
    self.node.kill()
    self.see('Cannot show region west', 'The data is from', within='#banner')
    self.see('west (unreachable)', within='#region')
    self.picture('region-lost')
    self.click('List the regions')
    self.see('Region west does not respond', 'unreachable', within='#view')
    self.assertEqual(self.text('#banner'), '')
    self.pictures('regions')
    self.node.start()
    self.until('west is back', lambda: 'unreachable' not in self.text())
    self.click('west', '#view')
    self.see('west-1', within='#view')


if __name__ == '__main__':
  main()
