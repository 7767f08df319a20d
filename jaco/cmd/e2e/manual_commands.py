"""Runs the commands on a page of the manual.

A test runs each command in the page's code blocks exactly as written, in any
order, and fails if a command was not run.

    page = ManualPage('docs/manual/operate/recover.md')
    page.run('jaco cluster status', environment)
    page.do('systemctl stop jacod', host.stop)
    page.check_all_run()
"""

import re
import subprocess
from collections.abc import Callable, Mapping

# Code blocks in these languages contain commands. Other blocks show files or
# output.
_SHELL = ('sh', 'console')
# Matches the shell prompt before a command.
_PROMPT = re.compile(r'^(?:[\w-]*[$#]) ')
_SECONDS_MAX = 180


class PageError(AssertionError):
    """Raised when a page and its test do not match."""


def commands_of(text: str) -> list[str]:
    """Returns the commands in the code blocks of `text`, without comments.

    In a `console` block, only lines with a prompt are commands. A command
    continues after a trailing backslash and through a here-document.
    """
    found: list[str] = []
    for language, block in re.findall(r'^ *```(\w+)\n(.*?)^ *```', text,
                                      re.MULTILINE | re.DOTALL):
        if language in _SHELL:
            found += _commands_in(block, prompted=language == 'console')
    return found


def _commands_in(block: str, prompted: bool) -> list[str]:
    found: list[str] = []
    # The here-document's delimiter, or a backslash, while a command continues.
    end = ''
    for line in block.splitlines():
        if end:
            found[-1] += '\n' + line
            if end == '\\':
                end = '\\' if line.endswith('\\') else ''
            elif line.strip() == end:
                end = ''
            continue
        prompt = _PROMPT.match(line.strip()) if prompted else None
        if prompted and prompt is None:
            continue
        command = line.strip()[prompt.end() if prompt else 0:]
        command = re.sub(r'(?:^|\s+)#(?:\s.*)?$', '', command).strip()
        if not command:
            continue
        found.append(command)
        here = re.search(r"<<'?(\w+)'?", command)
        end = here.group(1) if here else '\\' if line.endswith('\\') else ''
    return found


def mentions_of(text: str) -> list[str]:
    """Returns the `jaco ...` commands that the prose of `text` mentions."""
    prose = re.sub(r'^ *```.*?^ *```', '', text,
                   flags=re.MULTILINE | re.DOTALL)
    spans = re.findall(r'`(jaco\s[^`]+)`', prose)
    return sorted({' '.join(span.split()) for span in spans})


class ManualPage:
    """Tracks the commands on one page and which of them have been run.

    Tests can share a page: `only` selects the section with that heading, and
    `without` omits the sections that other tests run.
    """

    def __init__(self, path: str, only: str = '',
                 without: tuple[str, ...] = ()) -> None:
        self._path = path
        with open(path, encoding='utf-8') as page:
            self.text = page.read()
        if only:
            self.text = self._section(only)
        for heading in without:
            self.text = self.text.replace(self._section(heading), '')
        self.commands = tuple(commands_of(self.text))
        self._left = list(dict.fromkeys(self.commands))

    def _section(self, heading: str) -> str:
        _, found, rest = self.text.partition(f'\n## {heading}\n')
        if not found:
            raise PageError(f'{self._path} has no section {heading!r}')
        return found + rest.split('\n## ')[0]

    def _take(self, command: str) -> None:
        if command not in self.commands:
            raise PageError(f'{self._path} has no command {command!r}')
        if command in self._left:
            self._left.remove(command)

    def run(self, command: str, environment: Mapping[str, str],
            replaced: Mapping[str, str] | None = None,
            directory: str | None = None, fails: bool = False) -> str:
        """Runs `command` and returns its output, including standard error.

        `replaced` maps text in the command, such as a path, name or secret, to
        the value that the test uses instead.
        """
        self._take(command)
        here = command
        for written, meant in (replaced or {}).items():
            if written not in here:
                raise PageError(f'{command!r} has no {written!r}')
            here = here.replace(written, meant)
        done = subprocess.run(['bash', '-ec', here], env=dict(environment),
                              cwd=directory, text=True, timeout=_SECONDS_MAX,
                              stdout=subprocess.PIPE, check=False,
                              stderr=subprocess.STDOUT)
        if (done.returncode != 0) != fails:
            raise PageError(f'{here!r} ended with {done.returncode}:\n'
                            f'{done.stdout}')
        return done.stdout

    def do(self, command: str, instead: Callable[[], object]) -> None:
        """Marks `command` as run and calls `instead` in its place."""
        self._take(command)
        instead()

    def check_all_run(self) -> None:
        """Raises PageError with the commands that were not run, if any."""
        if self._left:
            raise PageError(f'{self._path}: no test runs:\n  ' +
                            '\n  '.join(self._left))
