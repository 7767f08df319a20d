#!/usr/bin/python3
"""Tests the web UI on a large cluster while its three servers are killed.

Prints how long each step takes. Screenshots are written to
$TEST_UNDECLARED_OUTPUTS_DIR.
"""

import argparse
import concurrent.futures
import contextlib
import time

from e2e_page_tools import ENTER, ToolsTest, log_line
from harness.cases import job
from harness.cluster import agreed_leader
from harness.main import main
from harness.server import agent_in
from harness.wait import wait

KEYS_PER_TRANSACTION = 125
TENANTS = 100
# Records the longest time for which the page did not respond to input.
WATCH_PAUSES = '''new PerformanceObserver(list => list.getEntries().forEach(
    ({duration}) => window.pause = Math.max(window.pause ?? 0, duration)))
  .observe({type: "longtask"})'''


def parse_sizes():
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument('jacod')
  parser.add_argument('jaco')
  parser.add_argument('--jobs', type=int, default=200)
  parser.add_argument('--keys', type=int, default=1_000_000)
  parser.add_argument('--lines', type=int, default=200_000)
  sizes = parser.parse_args()
  if (sizes.jobs < 1 or sizes.keys < 1 or sizes.keys % 1000 or
      not 100 <= sizes.lines <= 490_000):
    parser.error('--jobs must be positive, --keys a positive multiple of 1000, '
                 'and --lines from 100 to 490000')
  return sizes


def key_name(number):
  """Puts half of the keys in one folder, and spreads the rest over many."""
  half, odd = divmod(number, 2)
  return (b'tenants/%03d/%07d' % (half % TENANTS, half) if odd else
          b'events/%07d' % half)


@contextlib.contextmanager
def timed(step):
  begun = time.monotonic()
  yield
  print(f'{time.monotonic() - begun:7.2f} s  {step}', flush=True)


class PageScaleTest(ToolsTest):

  def test_large_cluster(self):
    self.servers = self.begin(3)
    page = self.start_printer(SIZES.lines)
    self.populate()
    self.open(self.node, self.operator)
    self.check_nodes()
    self.check_jobs()
    self.check_log(page)
    with self.killed(self.another_server()):
      self.check_keys()
      self.visit(page)
      self.see('peak', within='.charts')
      self.pictures('large-charts')
      self.visit(f'{page}/fs?path=/alloc/logs')
      self.see('t.stdout')
    self.check_terminal(page)
    self.assert_no_script_errors()

  def another_server(self):
    """Returns the leader, or a follower if the leader serves the browser."""
    leader = agreed_leader(self.servers)
    return self.servers[1] if leader is self.node else leader

  @contextlib.contextmanager
  def killed(self, server):
    server.kill()
    agreed_leader([other for other in self.servers if other is not server])
    yield
    server.start()
    agreed_leader(self.servers)

  def start_job(self, name):
    answer = self.node.ask(self.operator, 'PUT', '/v1/jobs',
                           job(name, 'exec sleep 86400', CPU=5, MemoryMB=10))
    self.assertEqual(answer.status, 200, answer.body)

  def populate(self):
    with timed(f'write {SIZES.keys:,} keys'):
      with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(self.put_keys, (
            map(key_name, range(first, first + KEYS_PER_TRANSACTION))
            for first in range(0, SIZES.keys, KEYS_PER_TRANSACTION))))
    names = [f'service-{number:03}' for number in range(1, SIZES.jobs + 1)]
    with timed(f'start {SIZES.jobs} jobs'):
      for name in names:
        self.start_job(name)
      for name in names:
        wait(f'{name} runs', lambda: self.running(name), 300)

  def check_nodes(self):
    with timed('open the node list'):
      self.visit('clients')
      self.see('node-3', within='table')
    self.assertEqual(sum(map(int, self.texts('td:nth-child(4)'))),
                     SIZES.jobs + 1)
    self.picture('large-nodes')
    self.click('node-1', within='table')
    self.see('Reserved CPU', 'healthy', within='main')
    self.picture('large-node')
    self.visit('topology')
    self.until('every allocation',
               lambda: len(self.texts('.blocks a')) == SIZES.jobs + 1)
    self.picture('large-topology')

  def check_jobs(self):
    with timed('open the job list'):
      self.visit('jobs')
      self.see('service-0', within='table')
    self.pictures('large-jobs')
    last = f'service-{SIZES.jobs:03}'
    with timed('find the last job'):
      self.type_in('Search jobs', last)
      wait('one job', lambda: self.texts('td:first-child a') == [last])
    with self.killed(self.another_server()):
      self.start_job(f'{last}-late')
      self.see(f'{last}-late', within='table')
      self.visit('')
      self.see('has not responded for')
      self.picture('large-server-down')

  def check_log(self, page):
    with timed('open the log at its end'):
      self.visit(f'{page}/logs')
      self.see_line(log_line(self.printed))
    self.run_script(WATCH_PAUSES)
    with timed(f'load and search {SIZES.lines:,} lines'):
      self.type_in('Search the log', '0000007 ', ENTER)
      self.see_line(log_line(7))
    with timed('search them again'):
      self.type_in('Search the log', f'{SIZES.lines // 2:07} ', ENTER)
      self.see_line(log_line(SIZES.lines // 2))
    print(f'{self.run_script("window.pause ?? 0") / 1000:7.2f} s  '
          'longest pause of the page')
    self.pictures('large-log')
    self.click('Follow')
    # The first leader keeps its role until it dies, so one of these leads.
    for server in self.servers:
      self.print_lines(500)
      with self.killed(server):
        self.print_lines(500)
        if server is self.node:
          self.see('Reconnecting')
          self.picture('large-log-reconnecting')
        else:
          self.see_line(log_line(self.printed))
      self.see_line(log_line(self.printed))
    self.assert_whole_log()

  def check_keys(self):
    half = SIZES.keys // 2
    with timed(f'open {SIZES.keys:,} keys'):
      self.visit('keys')
      self.see(f'of {SIZES.keys:,} keys', f'{half:,} keys')
    with timed('list 50 folders'):
      self.click('tenants/')
      self.see('049/', f'1 to {50 * half // TENANTS:,} of {half:,} keys')
    self.pictures('large-keys')
    self.type_in('Key prefix', 'events/', ENTER)
    self.see(f'1 to 50 of {half:,} keys')
    with timed('show the next page of keys'):
      self.click('Next')
      self.see('51 to 100 of', '0000099')
    last = key_name(SIZES.keys - 2)
    self.put_keys([last], b'changed')
    with timed('find the last key and read an old version'):
      self.type_in('Key prefix', last.decode(), ENTER)
      self.click(f'{half - 1:07}')
      self.see('Show version 2')
      self.click('Show version 1')
      self.see('value', within='.preview')

  def check_terminal(self, page):
    self.open_shell(page)
    self.click('Screen reader')
    self.run_script('document.querySelector(".xterm textarea").focus()')
    with timed(f'print {SIZES.lines:,} lines in the terminal'):
      self.press(f'seq {SIZES.lines}; exit 5', ENTER)
      self.see('Exited with code 5')
      self.click('Screen reader')
      self.see(f'{SIZES.lines - 1}', within='.xterm-accessibility-tree')
    self.open_shell(page)
    old_agent = agent_in(self.node.agent_dir)
    with self.killed(self.node):
      self.see('The connection to the server was lost')
    # The new server replaces its agent, which ends the old one's commands.
    wait('a new agent',
         lambda: agent_in(self.node.agent_dir) not in (None, old_agent))
    # Agents need a moment to find the leader again.
    files = page.replace('allocations', '/v1/client/fs/ls')
    wait('the node responds',
         lambda: self.node.ask(self.operator, 'GET', files).status == 200)
    self.click('Connect')
    self.shell('echo $((7 * 8)) again', '56 again')


if __name__ == '__main__':
  SIZES = parse_sizes()
  main(names=[])
