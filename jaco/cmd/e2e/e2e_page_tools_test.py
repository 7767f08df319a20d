#!/usr/bin/python3
"""Tests the web UI's logs, terminal, files, charts, keys and variables.

    e2e_page_tools_test.py JACOD JACO

Screenshots are written to $TEST_UNDECLARED_OUTPUTS_DIR.
"""

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from e2e_page_tools import VISIBLE_LINES, ToolsTest, encode, log_line
from harness.main import main

MARKUP = '<img src=x onerror=alert(1)>'
# Collects the bodies of the responses about keys and variables.
RECORD_RESPONSES = '''
window.received = '';
const realFetch = fetch;
window.fetch = async (...all) => {
  const response = await realFetch(...all);
  if (/v1.(etcd|var)/.test(response.url)) {
    const text = await response.clone().text();
    window.received += text;
  }
  return response;
};'''


class PageToolsTest(ToolsTest):

  def setUp(self):
    super().setUp()
    self.begin()

  def tearDown(self):
    self.assert_no_script_errors()

  def test_logs(self):
    page = self.start_printer(5000, 'echo complaint >&2')
    self.open(self.node, self.operator, f'{page}/logs')
    self.see_line(log_line(5000))
    self.check_scrolling_up()
    self.browser.refresh()
    self.see_line(log_line(5000))
    self.node.kill()
    self.see('Reconnecting')
    self.print_lines(3000)
    self.node.start()
    self.see_line(log_line(8000))
    self.check_search()
    self.check_colours()
    self.follow('stderr')
    self.see_line('complaint')
    self.jaco('job', 'stop', 'printer', '--detach')
    self.see('The task has finished')

  def check_scrolling_up(self):
    """Earlier lines are added without moving the visible ones."""
    self.see('Last ', within='.log-status')
    loaded = int(self.texts('.log-status span')[1].split()[1].replace(',', ''))
    self.run_script('document.querySelector(".log").scrollTop = 0')
    self.see('5,000 lines')
    self.see_line(log_line(5000 - loaded + 1))

  def check_search(self):
    self.type_in('Search the log', 'REQUEST 000012')
    self.see('10 matching lines')
    self.see_line(log_line(129))
    self.press(Keys.ENTER)
    self.see('9 of 10')
    self.assertEqual(self.texts('.log .current'), [log_line(128)])
    before = self.run_script(VISIBLE_LINES)
    self.print_lines(1)
    self.see('8,001 lines')
    self.assertEqual(self.run_script(VISIBLE_LINES), before)
    self.assert_whole_log()
    self.pictures('log-search')
    self.click('Only matches')
    self.until('only matches', lambda: len(self.texts('.log-line')) == 10)
    self.type_in('Search the log', '.*(')
    self.until('no matches',
               lambda: self.texts('.log-found') == ['0 matching lines'])
    self.type_in('Search the log', Keys.BACKSPACE, Keys.ENTER)
    self.press(Keys.TAB * 4, Keys.HOME)
    self.see_line(log_line(1))
    self.press(Keys.END)
    self.see_line(log_line(8001))

  def check_colours(self):
    """Chunks end inside an escape sequence and inside a character."""
    self.print_bytes(b'long ' * 99 + b'\r\n\033]0;title\007\033[2Ja\033[38;')
    self.see_line('a')
    self.print_bytes(b'5;208mb\xc3')
    self.see_line('ab')
    self.print_bytes(b'\xa4\r' + MARKUP.encode() + b'\033[38;2;9;200;255m\b')
    self.see_line(MARKUP + '\\u0008')
    self.assertEqual(
        self.run_script('[...document.querySelectorAll(".log span")].slice(-4)'
                        '.map(span => [span.textContent, span.style.color])'),
        [['a', ''], ['bä', 'rgb(255, 135, 0)'], [MARKUP, 'rgb(255, 135, 0)'],
         ['\\u0008', 'rgb(9, 200, 255)']])
    self.pictures('log')
    self.see_line('abä')

  def test_terminal_files_and_charts(self):
    page = self.start_printer(
        1, f'echo "{MARKUP}!" >"local/{MARKUP} #?"; seq 99999 >local/long; '
        'printf "a\\000\\377" >local/binary',
        'action "greet" {\ncommand = "/bin/echo"\nargs = ["hello"]\n}')
    self.open(self.node, self.operator, page)
    self.check_charts()
    self.check_files(page)
    self.check_terminal(page)

  def check_charts(self):
    self.see('of 16.0 MiB', 'peak', within='.charts')
    self.assertRegex(self.texts('.chart b')[1], r'^[1-9].* [KM]iB')
    self.pictures('charts')
    self.run_script('document.querySelector(".chart").focus()')
    self.press(Keys.LEFT)
    self.assertNotIn('peak', self.texts('.chart small')[0])
    self.assertFalse(self.run_script('"Terminal" in window'))
    self.visit(f'clients/{self.node.name}')
    self.see('MHz', 'GiB', within='.charts')

  def check_files(self, page):
    self.visit(f'{page}/fs')
    self.follow('t/')
    self.click('secrets/')
    self.see('Cannot open /t/secrets')
    self.browser.back()
    self.click('local/')
    self.see('binary')
    self.pictures('files')
    self.click(f'{MARKUP} #?')
    self.see(f'{MARKUP}!')
    self.click('local/')
    self.click('binary')
    self.see('61 00 ff')
    self.assertEqual(self.download(), b'a\0\xff')
    self.click('local/')
    self.click('long')
    self.see('Showing the first 256.0 KiB')
    self.click('End')
    self.see('99999', within='.preview')

  def check_terminal(self, page):
    self.open_shell(page)
    self.shell(r"printf '\033[31mgr\303\274n\033[0m\n'", 'grün')
    self.picture('terminal')
    self.browser.execute_cdp_cmd('Emulation.setDeviceMetricsOverride', {
        'width': 390, 'height': 850, 'deviceScaleFactor': 1, 'mobile': False})
    self.shell('until [ $(stty size | cut -d" " -f2) -lt 60 ]; do sleep 0.1; '
               'done; echo nar"row"', 'narrow')
    self.shell("sh -c 'echo a\"sleep\"; exec sleep 600'", 'asleep')
    self.click('Ctrl+C')
    self.see('^C', within='.xterm-accessibility-tree')
    self.press('exit 3', Keys.ENTER)
    self.see('Exited with code 3')
    self.picture('terminal-phone', 390)
    ActionChains(self.browser).key_down(Keys.SHIFT).send_keys(
        Keys.TAB).key_up(Keys.SHIFT).perform()
    self.assertEqual(self.texts(':focus'), ['Screen reader'])
    self.type_in('Command', '/bin/sh -c "exit 4"', Keys.ENTER)
    self.see('Exited with code 4')
    self.visit(f'{page}/exec?action=greet')
    self.confirm('Run')
    self.see('Action greet: Exited with code 0')
    self.click('Screen reader')
    self.see('hello', within='.xterm-accessibility-tree')

  def test_keys_and_variables(self):
    self.browser.execute_cdp_cmd('Page.addScriptToEvaluateOnNewDocument',
                                 {'source': RECORD_RESPONSES})
    self.open(self.node, self.operator, 'keys')
    self.see('There are no keys')
    self.check_key_lists()
    self.check_key_history()
    self.check_variables()

  def check_key_lists(self):
    self.put_keys([b'a', b'a/', b'a0', b'\xff\xff/\0', b'\\x41/b',
                   *(b'a/%03d' % number for number in range(120))])
    self.see('1 to 125 of 125 keys')
    self.assertEqual(
        list(zip(self.texts('td:nth-child(1)'), self.texts('td:nth-child(2)'))),
        [(r'\x5cx41/', '1 key'), ('a', ''), ('a/', '121 keys'), ('a0', ''),
         (r'\xff\xff/', '1 key')])
    self.pictures('keys')
    self.follow('a/')
    self.see('1 to 50 of 121')
    self.follow('Next')
    self.see('51 to 100 of 121')
    self.press(Keys.ENTER)
    self.see('101 to 121 of 121')
    self.click('Previous')
    self.see('51 to 100 of 121')
    self.assertEqual(self.texts('td a'), [f'{n:03}' for n in range(49, 99)])
    self.type_in('Key prefix', r'\xff', Keys.ENTER)
    self.see('1 to 1 of 1 key')
    self.click('Folders')
    self.see(r'\xff\xff/\x00')

  def check_key_history(self):
    key = f'grüße/{MARKUP}'.encode()
    for version in range(1, 25):
      self.put_keys([key], f'secret {version} {MARKUP}'.encode())
      if version == 2:
        self.node.ask(self.operator, 'POST', '/v1/etcd/kv/compaction',
                      {'revision': self.put_keys([b'a'])})
    self.type_in('Key prefix', 'grüße/', Keys.ENTER)
    self.click(MARKUP)
    self.see('Show version 24')
    self.click('Next')
    self.see('Older versions have been compacted')
    self.assertEqual(self.texts('td:first-child'), ['4', '3', '2'])
    self.assertNotIn(encode(b'secret'), self.run_script('received'))
    self.follow('Show value')
    self.see(f'secret 24 {MARKUP}')
    self.assertIn(encode(b'secret'), self.run_script('received'))
    self.click('Show version 2')
    self.see(f'secret 2 {MARKUP}')
    self.pictures('key')
    self.click('Hide')
    self.assertEqual(self.texts('.preview'), [])

  def check_variables(self):
    items = {MARKUP: 'hunter2\r\n', 'user': 'shop'}
    for path in ['shop/db', *(f'a/{number}' for number in range(50))]:
      self.node.ask(self.operator, 'PUT', f'/v1/var/{path}', {'Items': items})
    self.visit('variables')
    self.click('Next')
    self.click('shop/db')
    self.see('Load items')
    self.assertNotIn('hunter2', self.run_script('received'))
    self.follow('Load items')
    self.see(MARKUP)
    self.assertIn('hunter2', self.run_script('received'))
    self.assertNotIn('hunter2', self.browser.page_source)
    self.press(Keys.ENTER)
    self.see('hunter2')
    self.pictures('variable')
    self.click('Edit')
    self.type_in('Value', 'lost')
    self.pictures('variable-editor')
    self.node.ask(self.operator, 'PUT', '/v1/var/shop/db',
                  {'Items': {**items, 'user': 'other'}})
    self.click('Save', within='dialog')
    self.see('has changed', within='dialog')
    self.click('Cancel', within='dialog')
    self.click('Edit')
    self.type_in('Value', 'admin')
    self.confirm('Save')
    self.see('Saved', 'Load items')
    self.assertEqual(self.get('/v1/var/shop/db')['Items'],
                     {**items, 'user': 'admin'})
    self.click('Delete')
    self.confirm('Delete')
    self.click('New variable')
    self.type_in('Path', 'shop/db', Keys.TAB * 2, 'a', Keys.TAB, 'b')
    self.confirm('Create')
    self.see('Load items')
    self.assertEqual(self.get('/v1/var/shop/db')['Items'], {'a': 'b'})


if __name__ == '__main__':
  main()
