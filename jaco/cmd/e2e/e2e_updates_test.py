#!/usr/bin/env python3
"""Tests deployments of a real HTTP server through the CLI.

    e2e_updates_test.py JACOD JACO [TEST...]
"""

from typing import List

from harness.cluster import agreed_leader
from harness.jobs import JobsTest, fetch, web
from harness.main import main
from harness.wait import wait


class UpdatesTest(JobsTest):

  def versions(self) -> List[str]:
    """Returns the versions that the healthy instances serve."""
    return sorted(fetch(entry) for entry in self.passing('web'))

  def latest(self) -> str:
    return str(self.get('/v1/job/web/deployment')['ID'][:8])

  def test_an_update_outlasts_its_leader(self) -> None:
    servers = self.begin(3)
    leader = agreed_leader(servers)
    self.node = next(server for server in servers if server is not leader)
    self.assertIn('3 of 3 healthy', self.run_job(web('a', count=3)))
    self.assertEqual(self.versions(), ['a'] * 3)
    self.run_job(web('b', count=3), '--detach')
    deployment = self.latest()
    leader.kill()
    self.jaco('deployment', 'status', deployment, '--follow')
    self.assertEqual(self.versions(), ['b'] * 3)
    # The allocations were replaced one at a time.
    new = sorted(self.running('web'), key=lambda one: one['CreateIndex'])
    self.assertEqual(len({one['CreateIndex'] for one in new}), 3)
    self.assertIn('(unchanged)', self.run_job(web('b', count=3)))

  def test_a_bad_version_is_reverted(self) -> None:
    self.begin()
    self.run_job(web('a', 'auto_revert = true'))
    said = self.run_job(
        web('b', 'auto_revert = true\nhealthy_deadline = "3s"\n'
            'progress_deadline = "4s"', path='/missing'), code=1)
    self.assertRegex(said, 'has failed: .*\n.* check "alive" fails: .*404')
    self.assertIn('Job "web" was reverted to version 0.', said)
    self.assertEqual(self.versions(), ['a', 'a'])
    self.assertRegex(self.jaco('job', 'history', 'web'),
                     r'\n2 +yes .* successful .*\n1 +no .* failed .*\n0 +yes ')

  def test_canaries_wait_for_promotion(self) -> None:
    self.begin()
    self.run_job(web('a'))
    update = web('b', 'canary = 1')
    self.assertIn('1 canary comes first',
                  self.jaco('job', 'plan', '-', given=update, code=1))
    self.assertIn('`jaco job promote web`', self.run_job(update))
    self.assertEqual(
        sorted((fetch(one), one['Tags']) for one in self.passing('web')),
        [('a', ['live']), ('a', ['live']), ('b', ['canary'])])
    self.assertIn('canary, healthy', self.jaco('job', 'status', 'web'))
    self.jaco('job', 'scale', 'web', '3', code=1)
    self.jaco('deployment', 'pause', self.latest())
    self.jaco('deployment', 'resume', self.latest())
    self.jaco('job', 'promote', 'web')
    self.assertEqual(self.versions(), ['b', 'b'])
    self.assertNotIn('canary', self.jaco('service', 'list'))
    self.run_job(web('c', 'canary = 1'))
    self.jaco('deployment', 'fail', self.latest())
    wait('the canary goes', lambda: len(self.running('web')) == 2)
    self.assertEqual(self.versions(), ['b', 'b'])
    self.run_job(web('d', 'canary = 2\nauto_promote = true'))
    self.assertEqual(self.versions(), ['d', 'd'])

  def test_history_revert_and_scale(self) -> None:
    self.begin()
    self.run_job(web('a', count=1))
    self.run_job(web('b', count=1))
    self.assertIn('"a" => "b"', self.jaco('job', 'history', 'web', '--diff'))
    self.jaco('job', 'revert', 'web', '1', code=1)
    self.jaco('job', 'revert', 'web', '0')
    self.assertEqual(self.versions(), ['a'])
    kept = self.running('web')[0]['ID']
    self.jaco('job', 'scale', 'web', '3')
    self.assertEqual(self.versions(), ['a'] * 3)
    self.assertIn(kept, [one['ID'] for one in self.running('web')])
    self.assertEqual(self.jaco('deployment', 'list').count(' successful  '), 4)
    self.jaco('job', 'scale', 'web', 'g', '0')
    self.assertEqual(self.versions(), [])

  def test_an_operator_judges(self) -> None:
    self.begin()
    self.run_job(web('a', 'health_check = "manual"', count=1), '--detach')
    wait('it passes', lambda: self.passing('web'))
    self.assertIn('is running',
                  self.jaco('deployment', 'status', self.latest()))
    self.jaco('deployment', 'health', self.latest(), '--healthy',
              self.running('web')[0]['ID'][:8])
    self.jaco('deployment', 'status', self.latest(), '--follow')


if __name__ == '__main__':
  main()
