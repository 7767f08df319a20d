"""The base class of tests that use the web UI in a browser."""

import os
import sys
import tempfile
from typing import Any

from selenium.webdriver import ActionChains  # type: ignore[import]
from selenium.webdriver.common.keys import Keys  # type: ignore[import]

from harness.browser import start_browser
from harness.cases import Server
from harness.jobs import JobsTest
from harness.wait import wait

# Focuses the first enabled link or button with a text, and returns it.
_FOCUS = '''
  const [text, within] = arguments;
  const found = [...document.querySelectorAll(`${within} :is(a, button)`)].find(
      (one) => one.innerText.split('\\n')[0] === text && !one.disabled &&
          one.checkVisibility());
  found?.scrollIntoView({block: 'center'});
  found?.focus();
  return found;'''
# Console messages about failed requests, and Chromium's advice.
_HARMLESS = 'network', 'recommendation', 'rendering'
# Makes the browser trust the certificates of the test's servers.
_TRUST = 'Security.setIgnoreCertificateErrors', {'ignore': True}


class BrowserTest(JobsTest):
  """Gives each test a new browser profile."""

  base = ''  # The URL of the web UI.

  def setUp(self) -> None:
    folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
    self.addCleanup(folder.cleanup)
    self.browser = start_browser(folder.name)
    self.addCleanup(self.browser.quit)

  def run_script(self, script: str) -> Any:
    return self.browser.execute_script('return ' + script)

  def text(self, within: str = 'body') -> str:
    return str(self.browser.execute_script(
        'return document.querySelector(arguments[0])?.innerText ?? ""', within))

  def until(self, what: str, condition: Any) -> Any:
    """Like `wait`, but prints the page and the console if it fails."""
    try:
      return wait(what, condition)
    except Exception:
      print('The page shows:', self.text()[:4000],
            *self.browser.get_log('browser')[-8:], sep='\n', file=sys.stderr)
      raise

  def see(self, *texts: str, within: str = 'body') -> None:
    self.until(f'{texts} in {within}',
               lambda: all(map(self.text(within).__contains__, texts)))

  def press(self, *keys: str) -> None:
    ActionChains(self.browser).send_keys(*keys).perform()

  def follow(self, text: str) -> None:
    """Activates the link or button with `text`, using only the keyboard."""
    self.see(text)
    for _ in range(120):
      if self.run_script('document.activeElement.matches("a, button") && '
                         r'document.activeElement.innerText.split("\n")[0]'
                         ) == text:
        self.press(Keys.ENTER)
        return
      self.press(Keys.TAB)
    self.fail('Tab does not reach ' + text)

  def click(self, text: str, within: str = 'body') -> None:
    """Activates a link or button, even if a refresh is moving it."""
    self.until(f'the control {text} in {within}',
               lambda: self.browser.execute_script(_FOCUS, text, within))
    self.press(Keys.ENTER)

  def confirm(self, verb: str) -> None:
    """Confirms the open dialog and waits until its action has succeeded."""
    self.click(verb, 'dialog')
    self.until('the dialog closes', lambda: not self.text('dialog'))

  def paste(self, selector: str, text: str) -> None:
    """Replaces the text of a field, as pasting does."""
    self.until(selector, lambda: self.browser.execute_script(
        'const field = document.querySelector(arguments[0]);'
        'field?.focus(); field?.select(); return field', selector))
    self.browser.execute_cdp_cmd('Input.insertText', {'text': text})

  def picture(self, name: str, width: int = 1280, scheme: str = 'light') -> str:
    """Checks that the page fits `width`, and returns its background colour.

    Writes a screenshot to $TEST_UNDECLARED_OUTPUTS_DIR.
    """
    self.browser.execute_cdp_cmd('Emulation.setDeviceMetricsOverride', {
        'width': width, 'height': 850, 'deviceScaleFactor': 1,
        'mobile': False})
    self.browser.execute_cdp_cmd('Emulation.setEmulatedMedia', {
        'features': [{'name': 'prefers-color-scheme', 'value': scheme}]})
    wait(f'{name} fits {width} px', lambda: self.run_script(
        'document.documentElement.scrollWidth') <= width)
    if folder := os.environ.get('TEST_UNDECLARED_OUTPUTS_DIR'):
      self.browser.save_screenshot(f'{folder}/{name}.png')
    return str(
        self.run_script('getComputedStyle(document.body).backgroundColor'))

  def visit(self, path: str) -> None:
    self.browser.get(self.base + path)

  def open_link(self, link: str) -> None:
    """Opens a link that `jaco ui` has printed."""
    self.browser.execute_cdp_cmd(*_TRUST)
    self.base = link.split('/ui/')[0] + '/ui/'
    self.browser.get(link)

  def open(self, node: Server, token: str, path: str = '') -> None:
    """Opens a page over plain HTTP and enters `token`."""
    self.base = f'http://127.0.0.1:{node.port}/ui/'
    self.visit(path)
    self.see('Sign in')
    self.paste('#token', token)
    self.press(Keys.ENTER)
    self.until('the token is checked', lambda: self.text('#sidebar') or
               self.text('#sign-in .notice'))

  def sign_out(self) -> None:
    """Waits for the reload that follows, which would cancel a navigation."""
    self.run_script('window.isOldPage = true')
    self.click('Sign out')
    self.until('the reload', lambda: not self.run_script('window.isOldPage'))
    self.see('Sign in to jaco')

  def assert_no_script_errors(self) -> None:
    self.assertEqual([line for line in self.browser.get_log('browser')
                      if line['source'] not in _HARMLESS and
                      not line['message'].startswith('chrome') and
                      # xterm.js 5 reports this on a busy machine.
                      'exceeded allotted deadline' not in line['message']], [])
