"""The steps that the tests of the web UI's logs, terminal and keys share."""

import base64
import pathlib
import tempfile
from typing import Any, Iterable, List

from e2e_browser import BrowserTest
from harness.jobs import job, task

# The WebDriver code of the Enter key.
ENTER = '\ue007'
# Returns the log lines that are inside the pane.
VISIBLE_LINES = '''[...document.querySelectorAll(".log-line")].filter(line => {
  const pane = line.closest(".log").getBoundingClientRect();
  const {top, bottom} = line.getBoundingClientRect();
  return top >= pane.top && bottom <= pane.bottom;
}).map(line => line.textContent)'''


def encode(data: bytes) -> str:
  return base64.b64encode(data).decode()


def log_line(number: int, level: str = 'INFO') -> str:
  return f'{level} request {number:07} GET /größe/{number % 97} status=200'


class ToolsTest(BrowserTest):
  """Base class with a task that prints what the test writes to a file."""

  def folder(self) -> pathlib.Path:
    folder = tempfile.TemporaryDirectory(dir='/tmp')
    self.addCleanup(folder.cleanup)
    return pathlib.Path(folder.name)

  def start_printer(self, lines: int, setup: str = ':', more: str = '') -> str:
    """Starts the task with `lines` of output. Returns its allocation's page."""
    self.feed = self.folder() / 'feed'
    self.printed = 0
    self.print_lines(lines)
    self.feed.parent.chmod(0o755)
    self.feed.chmod(0o644)
    self.run_job(job('printer', task(
        f'{setup}; exec tail -s 0.1 -c +1 -f {self.feed}', more)), '--detach')
    self.until('the printer runs', lambda: self.running('printer'))
    alloc = self.running('printer')[0]['ID']
    tail = (f'/v1/client/fs/logs/{alloc}?task=t&type=stdout&plain=true'
            f'&origin=end&offset={len(log_line(lines).encode())}')
    self.until('the log is written', lambda: f'{lines:07}' in
               self.node.ask(self.operator, 'GET', tail).body)
    return f'allocations/{alloc}'

  def print_bytes(self, data: bytes) -> None:
    with self.feed.open('ab') as feed:
      feed.write(data)

  def print_lines(self, count: int) -> None:
    self.print_bytes(''.join(
        log_line(self.printed + number, '\033[32mINFO\033[0m') + '\n'
        for number in range(1, count + 1)).encode())
    self.printed += count

  def see_line(self, text: str) -> None:
    self.until(f'the line {text}',
               lambda: text in self.run_script(VISIBLE_LINES))

  def assert_whole_log(self) -> None:
    """Checks that the viewer has each line once, and draws few of them."""
    lines = self.download().decode().splitlines()
    for number, line in enumerate(lines, 1):
      self.assertEqual(line, log_line(number))
    self.assertEqual(len(lines), self.printed)
    self.until('few rows', lambda: len(self.texts('.log-line')) <= 500)

  def download(self) -> bytes:
    folder = self.folder()
    self.browser.execute_cdp_cmd('Browser.setDownloadBehavior', {
        'behavior': 'allowAndName', 'downloadPath': str(folder)})
    self.click('Download')

    def finished() -> List[pathlib.Path]:
      return [file for file in folder.iterdir()
              if '.' not in file.name and file.stat().st_size]

    self.until('the download', finished)
    return finished()[0].read_bytes()

  def texts(self, selector: str) -> Any:
    return self.run_script(f'[...document.querySelectorAll({selector!r})]'
                           '.map(element => element.textContent)')

  def type_in(self, label: str, *keys: str) -> None:
    """Replaces the text in the last field with `label`."""
    selector = f':is(input, textarea)[aria-label="{label}"]'
    self.until(f'the field {label}', lambda: self.texts(selector))
    self.run_script(f'[...document.querySelectorAll({selector!r})].forEach('
                    'field => { field.focus(); field.select(); })')
    self.press(*keys)

  def put_keys(self, keys: Iterable[bytes], value: bytes = b'value') -> Any:
    """Writes keys in one transaction. Returns its revision."""
    answer = self.node.ask(self.operator, 'POST', '/v1/etcd/kv/txn', {
        'success': [{'request_put': {'key': encode(key),
                                     'value': encode(value)}} for key in keys]})
    self.assertEqual(answer.status, 200, answer.body)
    return answer.body['header']['revision']

  def open_shell(self, page: str) -> None:
    self.visit(f'{page}/exec')
    self.see('Not connected')
    # This puts the terminal's text, which is on a canvas, into the document.
    self.click('Screen reader')
    self.type_in('Command', '/bin/sh', ENTER)
    self.shell('echo $((6 * 7)) in $NOMAD_JOB_NAME', '42 in printer')

  def shell(self, command: str, expected: str) -> None:
    self.press(command, ENTER)
    self.see(expected, within='.xterm-accessibility-tree')

  def pictures(self, name: str) -> None:
    self.picture(f'{name}-phone', 390, 'dark')
    self.picture(name)
