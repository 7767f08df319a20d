#!/usr/bin/env python3
"""Tests the reports of simulated runs in a browser.

    report_browser_test.py JACO_SIM
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from harness.browser import start_browser
from harness.main import main

JACO_SIM = os.path.abspath(sys.argv[1])

# A failing scenario: no sync reaches the disk, and a server loses power.
BUG = """
seed: 8
options {
  servers: 5 lying_disk_one_in: 1 fault_time_us: 1000000 lose_some: false
}
fault { at_us: 500000 kind: "crash" node: 2 length_us: 1000 }
"""
SHORT = """
seed: 3
options { servers: 3 fault_time_us: 1500000 lose_some: false }
fault { at_us: 900000 kind: "isolate" peer: 2 length_us: 300000 draw: 1 }
operation { at_us: 600000 what: "issue" draw: 1 }
"""


def add_leases_and_evidence(run):
  """Replaces the trace with 500 leases, and reports a violation by the last."""
  count = 500
  for column in ('node', 'peer', 'amount', 'frame', 'text'):
    run[column] = [0] * count
  run.update(event=[1] * count, micros=[10] * count, patterns=['granted <img>'],
             kind=[run['kinds'].index('lease')] * count,
             track=list(range(count)),
             tracks=[f'lease {i + 1}' for i in range(count)])
  granted = {'track': 'lease 500', 'from': 5000, 'until': 5000,
             'text': 'granted <img>'}
  run['violation'] = {
      'invariant': 'linearizability', 'sentence': '', 'detail': '',
      'tracks': ['lease 500'], 'history': [granted],
      'context': [{'track': 'node 1', 'from': 6500, 'text': 'loses power'}],
      'evidence': [
          granted,
          {'track': 'a', 'from': 6000, 'until': 6001, 'text': 'put -> ok'},
          {'track': 'b', 'from': 6002, 'until': 900000, 'text': 'get -> none'},
          {'track': 'c', 'from': 7000, 'text': 'delete'}]}


class ReportTest(unittest.TestCase):

  @classmethod
  def setUpClass(cls):
    cls.directory = tempfile.TemporaryDirectory()
    cls.addClassCleanup(cls.directory.cleanup)
    cls.browser = start_browser(os.path.join(cls.directory.name, 'browser'))
    cls.addClassCleanup(cls.browser.quit)

  def make(self, *arguments):
    """Creates a report and returns its path."""
    page = os.path.join(self.directory.name, self.id() + '.html')
    subprocess.run([JACO_SIM, 'report', '--out', page, *arguments], check=True,
                   timeout=120)
    return page

  def open(self, *arguments, edit=None):
    """Opens a report, after `edit` has changed its data."""
    for log in ('browser', 'performance'):
      self.browser.get_log(log)
    page = pathlib.Path(self.make(*arguments))
    if edit is not None:
      html = page.read_text(encoding='utf-8')
      data = re.search('id="run">(.*)</script>', html)[1]
      run = json.loads(data)
      edit(run)
      page.write_text(html.replace(data, json.dumps(run)), encoding='utf-8')
    self.browser.get(page.as_uri())
    self.addCleanup(self.check_quiet)

  def check_quiet(self):
    """Checks that the page logged no errors and made no requests."""
    # Ignore errors from the browser's internal pages.
    complaints = [entry for entry in self.browser.get_log('browser')
                  if not entry['message'].startswith('chrome:')]
    self.assertEqual(complaints, [])
    messages = [json.loads(entry['message'])['message']
                for entry in self.browser.get_log('performance')]
    requests = [message['params'] for message in messages
                if message['method'] == 'Network.requestWillBeSent']
    # Ignore requests from the browser's internal pages.
    asked = {request['request']['url'] for request in requests
             if request['documentURL'].startswith('file:')}
    self.assertEqual(asked, {self.browser.current_url})

  def text(self, selector):
    return self.browser.find_element(By.CSS_SELECTOR, selector).text

  def count(self, selector):
    return len(self.browser.find_elements(By.CSS_SELECTOR, selector))

  def click(self, name):
    self.browser.find_element(By.ID, name).click()

  def press(self, keys):
    self.browser.find_element(By.TAG_NAME, 'body').send_keys(keys)

  def shown(self, name):
    """Waits for a redraw and returns a numeric data attribute of the chart."""
    return int(self.browser.execute_async_script(
        'requestAnimationFrame(() => requestAnimationFrame(() => arguments[1]('
        'document.getElementById("chart").dataset[arguments[0]])));', name))

  def span(self):
    return self.shown('until') - self.shown('from')

  def colours(self):
    """Returns the number of colours on the chart. An empty chart has one."""
    return self.browser.execute_script("""
        const chart = document.getElementById('chart');
        const {data} = chart.getContext('2d').getImageData(
            0, 0, chart.width, chart.height);
        return new Set(new Uint32Array(data.buffer)).size;""")

  def has_colour(self, name):
    """Returns true if the chart uses the named style sheet colour."""
    return self.browser.execute_script("""
        const chart = document.getElementById('chart');
        const {data} = chart.getContext('2d').getImageData(
            0, 0, chart.width, chart.height);
        const style = getComputedStyle(document.documentElement);
        const wanted = style.getPropertyValue(arguments[0]).trim();
        for (let i = 0; i < data.length; i += 4) {
          const hex = [...data.subarray(i, i + 3)].map(
              (part) => part.toString(16).padStart(2, '0')).join('');
          if (`#${hex}` === wanted) return true;
        }
        return false;""", name)

  def search(self, text):
    field = self.browser.find_element(By.ID, 'search')
    field.clear()
    field.send_keys(text + Keys.ENTER)

  def short_scenario(self, name='short.scenario'):
    path = os.path.join(self.directory.name, name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, 'w', encoding='utf-8') as file:
      file.write(SHORT)
    return path

  def test_a_short_run_of_three_nodes(self):
    self.open('--scenario', self.short_scenario())
    self.assertEqual(self.text('#badge'), 'Passed')
    self.assertEqual(self.count('#nodes .role'), 3)
    self.assertIn('Isolated: ', self.text('#moments'))
    self.assertTrue(self.has_colour('--members-0'))

  def test_a_violation_is_explained(self):
    path = os.path.join(self.directory.name, 'bug.scenario')
    with open(path, 'w', encoding='utf-8') as file:
      file.write(BUG)
    self.open('--scenario', path)
    self.assertEqual(self.text('#badge'), 'Violated')
    self.assertIn('Only a corrupt log is repaired', self.text('#title'))
    self.assertIn('node 2 is repairing its log', self.text('#detail'))
    self.assertIn('planted bug', self.text('#facts'))
    self.assertIn('Node 2 loses power', self.text('#moments'))
    self.assertEqual(self.count('#nodes .role'), 5)
    self.assertIn('2 in repair', self.text('#nodes'))
    last = self.shown('event')
    self.click('zoom-all')
    self.search('100')
    self.assertEqual(self.shown('event'), 100)
    self.click('violation')
    self.assertEqual(self.shown('event'), last)

  def select(self, selector):
    self.browser.find_element(By.CSS_SELECTOR, selector).click()
    self.shown('from')

  def test_operations_before_the_recorded_events_are_on_tracks(self):
    self.open('--scenario', self.short_scenario(), '--last', '5')
    self.assertEqual(self.text('#cause'), '')
    self.select('#zoom-all')
    self.select('.step[title*="issue t0 \u2192 ok"] span')
    self.assertIn('token client 1: issue t0', self.text('#lines'))
    self.select('.track button')
    self.assertIn('History of token client 1', self.text('#story-title'))
    self.assertIn('issue t0 \u2192 ok at index', self.text('#moments'))
    self.press(Keys.ESCAPE)
    self.assertEqual(self.text('#story-title'), 'Moments')

  def test_the_trace_can_be_limited_to_a_track(self):
    output = subprocess.check_output(
        [JACO_SIM, 'run', '--scenario', self.short_scenario(), '--trace',
         '--track', 'lease, client 1'], text=True, timeout=60)
    kinds = re.findall(r'^ +\d+ +[\d.]+ (\S+)', output, re.MULTILINE)
    self.assertEqual(set(kinds), {'invoke', 'return'})

  def test_evidence_shows_order_and_overlap(self):
    self.open('--scenario', self.short_scenario(), edit=add_leases_and_evidence)
    self.assertIn('No order of these operations', self.text('#cause'))
    self.assertIn('delete \u00b7 no response', self.text('#evidence'))
    _, put, get, delete = [bar.rect for bar in self.browser.find_elements(
        By.CSS_SELECTOR, '#evidence i')]
    # The put and the gap after it each last one microsecond.
    self.assertGreater(put['width'], 20)
    self.assertGreater(get['x'], put['x'] + put['width'] + 20)
    self.assertLess(delete['x'], get['x'] + get['width'])
    self.assertIn('loses power', self.text('#evidence .context'))
    mark = self.browser.find_element(By.CSS_SELECTOR, '#evidence .mark').rect
    self.assertTrue(get['x'] < mark['x'] < delete['x'])
    self.assertIn('lease 500 granted <img>', self.text('#moments'))
    self.assertEqual(self.count('img'), 0)
    self.assertGreater(self.span(), 900000)
    self.select('#evidence button')
    self.assertLess(self.span(), 10000)

  def test_hundreds_of_tracks(self):
    self.open('--scenario', self.short_scenario(), edit=add_leases_and_evidence)
    self.assertEqual(self.text('.track button'), 'lease 500')
    self.assertEqual(self.count('.step'), 1)
    self.select('#tracks details:not([open]) summary')
    self.browser.execute_script(
        'document.getElementById("tracks").scrollTop = 1e6')
    self.shown('from')
    self.assertEqual(self.count('[data-track="lease 499"] + div .step'), 1)
    self.assertLess(self.count('.step'), 30)
    self.search('lease 123')
    self.shown('from')
    self.assertIn('1 of 499 in view', self.text('#tracks'))

  def test_steps_jumps_and_zooms(self):
    self.open('--seed', '5', '--lying-disk', '1')
    self.search('100')
    self.press(Keys.ARROW_RIGHT)
    self.assertEqual(self.shown('event'), 101)
    self.assertIn('Event 101 ', self.text('#event-title'))
    self.press(Keys.ARROW_LEFT)
    self.assertEqual(self.shown('event'), 100)
    self.press('e')
    self.assertIn('state 3 leader term=4', self.text('#lines'))
    self.press('f')
    self.assertIn('strike', self.text('#lines'))
    whole = self.span()
    self.press('+')
    self.assertLess(self.span(), whole)
    self.press('0')
    self.assertEqual(self.shown('from'), 0)
    self.press('?')
    self.assertIn('next election', self.text('#keys'))

  def test_keys_alone_are_enough(self):
    self.open('--scenario', self.short_scenario())
    names = self.browser.execute_script("""
        return [...document.querySelectorAll('#tools button')].map(
            (button) => button.ariaLabel ?? button.textContent);""")
    self.assertEqual(len(names), len(set(names)), names)
    self.search('100')
    self.assertEqual(self.browser.switch_to.active_element.get_attribute('id'),
                     'chart')
    for key in (Keys.SPACE, Keys.ENTER):
      self.search('100')
      self.browser.find_element(By.CSS_SELECTOR,
                                '#moments button').send_keys(key)
      self.assertNotEqual(self.shown('event'), 100)

  def test_in_a_small_window_the_panel_is_below(self):
    size = self.browser.get_window_size()
    self.addCleanup(self.browser.set_window_size, size['width'],
                    size['height'])
    self.open('--scenario', self.short_scenario())
    self.browser.set_window_size(480, 800)
    chart, panel = [
        self.browser.find_element(By.CSS_SELECTOR, selector).rect
        for selector in ('#chart', 'aside')]
    self.assertGreater(chart['width'], 400)
    self.assertGreater(chart['height'], 400)
    self.assertGreaterEqual(panel['y'], chart['y'] + chart['height'])

  def test_filters(self):
    self.open('--seed', '5', '--lying-disk', '1')
    self.search('7')
    self.press('4')
    self.press(Keys.ARROW_RIGHT)
    self.assertRegex(self.text('#lines'), r'^\S+ (.* )?4\b')
    self.press(Keys.ESCAPE)
    self.search('votegranted')
    self.assertRegex(self.text('#found'), r'^\d+ lines$')
    self.press(Keys.ARROW_RIGHT)
    self.assertIn('VoteGranted', self.text('#lines'))
    self.search('99999999')
    self.assertEqual(self.text('#found'), 'no event 99999999 in this report')
    pressed = '#families [aria-pressed=true]'
    before = self.count(pressed)
    self.press('h')
    self.assertEqual(self.count(pressed), before - 1)

  def test_a_long_run_of_nine_nodes_shows_its_last_part(self):
    start = time.monotonic()
    self.open('--seed', '7', '--walk', '--last', '10000')
    print('opened after %.1f s' % (time.monotonic() - start))
    self.assertEqual(self.count('#nodes .role'), 9)
    self.assertIn('are shown from event', self.text('#missing'))
    self.assertGreater(self.colours(), 20)

  def test_nothing_in_a_run_is_markup(self):
    name = '</script><img src=x onerror=alert(1)>.scenario'
    self.open('--scenario', self.short_scenario(name))
    self.assertIn(name, self.text('#facts'))
    self.assertEqual(self.count('img'), 0)

  def refuse(self, *arguments):
    """Runs a report command that must fail, and returns its error output."""
    made = subprocess.run([JACO_SIM, 'report', *arguments], text=True,
                          stderr=subprocess.PIPE, timeout=60, check=False)
    self.assertEqual(made.returncode, 1)
    return made.stderr

  def test_errors_name_what_is_wrong(self):
    self.assertIn('/nowhere/run.html: cannot be written',
                  self.refuse('--seed', '1', '--out', '/nowhere/run.html'))
    page = os.path.join(self.directory.name, 'late.html')
    self.assertIn('--from 900: the run ends after',
                  self.refuse('--scenario', self.short_scenario(),
                              '--out', page, '--from', '900'))
    self.assertIn('--from 5 is not before --until 5',
                  self.refuse('--seed', '1', '--out', '/nowhere/run.html',
                              '--from', '5', '--until', '5'))


if __name__ == '__main__':
  main()
