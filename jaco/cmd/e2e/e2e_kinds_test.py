#!/usr/bin/env python3
"""Tests system, periodic and parameterized jobs, preemption, rebalancing.

    e2e_kinds_test.py JACOD JACO [TEST...]
"""

from typing import Any, List

from harness.jobs import QUICK, JobsTest, job, task
from harness.main import main
from harness.wait import wait

IDLE = 'exec sleep 600'
SERVICE = f'update {{\n{QUICK}}}\nmigrate {{\n{QUICK}}}\n'


class KindsTest(JobsTest):

  def nodes_of(self, name: str) -> List[str]:
    return sorted(one['NodeName'] for one in self.running(name))

  def children(self, name: str) -> Any:
    return self.get(f'/v1/jobs?prefix={name}/')

  def add_node(self) -> None:
    second = self.with_agent('node-2')
    second.start()
    second.join(self.node)

  def test_a_system_job_follows_the_nodes(self) -> None:
    self.begin()
    self.run_job(job('each', task('echo here; ' + IDLE), 'type = "system"'))
    self.add_node()
    both = ['node-1', 'node-2']
    wait('one on each', lambda: self.nodes_of('each') == both)
    wait('two logs', lambda: self.log_of('each') == ['here'] * 2)
    self.run_job(job('once', task('echo done'), 'type = "sysbatch"'), '--wait')
    self.assertEqual(self.log_of('once'), ['done'] * 2)
    self.jaco('node', 'drain', 'node-2', '--ignore-system')
    self.assertEqual(self.nodes_of('each'), both)
    self.jaco('node', 'drain', 'node-2')
    self.assertEqual(self.nodes_of('each'), ['node-1'])
    self.jaco('node', 'eligibility', 'node-2', '--enable')
    wait('it is back', lambda: self.nodes_of('each') == both)
    self.assertIn('1 per node', self.jaco('job', 'status', 'each'))

  def test_a_periodic_job_does_not_overlap(self) -> None:
    self.begin()
    text = job('tick', task(IDLE), 'type = "batch"\nperiodic {\n'
               'crons = ["* * * * * * *"]\nprohibit_overlap = true\n}')
    self.assertIn('The next launch would be at',
                  self.jaco('job', 'plan', '-', given=text, code=1))
    self.assertIn('The next launch is at', self.run_job(text))
    wait('a skip', lambda: self.get('/v1/job/tick')['LastSkippedLaunch'])
    first, = (child['ID'] for child in self.children('tick'))
    self.assertRegex(self.jaco('job', 'status', 'tick'),
                     f'(?s)Skipped launch: .*{first}')
    self.jaco('job', 'stop', first)
    wait('the next', lambda: len(self.children('tick')) == 2)
    forced = self.jaco('job', 'periodic', 'force', 'tick').split('"')[1]
    said = self.jaco('job', 'stop', 'tick')
    self.assertIn(forced, said)
    self.assertNotIn(first + '\n', said)
    self.assertEqual(len(self.running(forced)), 1)

  def test_a_server_without_the_time_zone_says_so(self) -> None:
    self.begin()
    self.run_job(job('tick', task(IDLE), 'type = "batch"\nperiodic {\n'
                     'crons = ["@daily"]\ntime_zone = "US/Eastern"\n}'))
    self.assertEqual(self.get('/v1/jobs/health')['jobs'][0]['problems'], [])
    self.node.stop()
    self.node.prefix = ['env', 'TZDIR=/nowhere', *self.node.prefix]
    self.node.start()
    wait('the problem', lambda: 'does not know the time zone US/Eastern'
         in self.node.jaco('doctor').stdout)

  def test_a_dispatch_brings_its_payload(self) -> None:
    self.begin()
    said = self.run_job(job(
        'echo', task('echo "$NOMAD_META_to: $(cat local/in)"',
                     'dispatch_payload { file = "in" }'),
        'type = "batch"\nparameterized {\npayload = "required"\n'
        'meta_required = ["to"]\n}'))
    self.assertIn('`jaco job dispatch echo --meta to=VALUE FILE`', said)
    self.assertIn('required meta keys',
                  self.jaco('job', 'dispatch', 'echo', '-', given='a', code=1))
    first, second = (
        self.jaco('job', 'dispatch', 'echo', '-', '--meta', 'to=ann', '--wait',
                  '--idempotency-token', 'one', given='grüße').split('"')[1]
        for _ in range(2))
    self.assertEqual(first, second)
    self.assertEqual(self.log_of(first), ['ann: grüße'])
    self.assertIn(first, self.jaco('job', 'status', 'echo'))

  def test_higher_priority_preempts(self) -> None:
    self.begin(agent_memory_mb=100)
    low, high = (
        job(name, SERVICE + task(IDLE, memory=80), f'priority = {priority}')
        for name, priority in (('low', 20), ('high', 80)))
    self.run_job(low)
    victim = self.running('low')[0]['ID'][:8]
    self.assertIn('cannot be placed',
                  self.jaco('job', 'plan', '-', given=high, code=1))
    self.jaco('operator', 'scheduler', 'set-config', '--preempt-service=true')
    self.assertIn(f'It preempts low.g[0] ({victim})',
                  self.jaco('job', 'plan', '-', given=high, code=1))
    self.assertIn('which preempts 1 allocation', self.run_job(high))
    self.assertEqual(self.running('low'), [])
    self.assertIn('Preempted by:', self.jaco('alloc', 'status', victim))
    self.assertIn('was preempted', self.jaco('job', 'status', 'low'))
    self.jaco('job', 'stop', 'high')
    wait('it is back', lambda: self.running('low'))

  def test_only_a_job_that_allows_it_moves_to_a_new_node(self) -> None:
    self.begin()
    group = 'count = 4\n' + SERVICE + task(IDLE)
    self.run_job(job('stays', group))
    self.run_job(job('moves', group, 'meta { rebalance = "true" }'))
    self.add_node()
    wait('two on each',
         lambda: self.nodes_of('moves') == ['node-1'] * 2 + ['node-2'] * 2)
    self.assertEqual(self.nodes_of('stays'), ['node-1'] * 4)


if __name__ == '__main__':
  main()
