#!/usr/bin/env python3
"""Tests command extraction, and the manual's links, commands and jobs.

    manual_commands_test.py JACO PAGE...
"""

import functools
import os
import re
import subprocess
import sys
import tempfile
import unittest

from harness.commands import run
from harness.main import main
from manual_commands import ManualPage, PageError, commands_of, mentions_of

JACO = os.path.abspath(sys.argv[1])
PAGES = sys.argv[2:]

TEXT = """
Run `jaco cluster
status` or `ls`.

```sh
jaco token list          # all of them
# nothing
tee x <<'END'
  # kept
END
jaco backup \\
  --output x
```

```yaml
a: b
```

1. Indented:

   ```console
   $ jaco version
   0.1.0
   node-2$ jaco node join
   ```
"""


class CommandsTest(unittest.TestCase):

    def test_what_is_a_command(self) -> None:
        self.assertEqual(commands_of(TEXT), [
            'jaco token list', "tee x <<'END'\n  # kept\nEND",
            'jaco backup \\\n  --output x', 'jaco version', 'jaco node join'
        ])
        self.assertEqual(mentions_of(TEXT), ['jaco cluster status'])

    def test_a_page_is_walked_to_its_end(self) -> None:
        with tempfile.NamedTemporaryFile('w', encoding='utf-8') as file:
            file.write('```sh\necho one\nfalse\necho two\n```\n')
            file.flush()
            page = ManualPage(file.name)
            self.assertEqual(page.run('echo one', {}, {'one': '1'}), '1\n')
            self.assertRaises(PageError, page.run, 'echo', {})
            self.assertRaises(PageError, page.run, 'false', {})
            page.run('false', {}, fails=True)
            self.assertRaisesRegex(PageError, 'echo two', page.check_all_run)
            page.do('echo two', lambda: None)
            page.check_all_run()


def anchors_of(text: str) -> set[str]:
    """Returns the explicit anchors and GitHub's anchors for the headings."""
    headings = re.findall(r'^#+ (.*)$', text, re.MULTILINE)
    return set(re.findall(r'<a id="([^"]+)">', text)) | {
        re.sub(r'[^\w -]', '', heading.lower()).replace(' ', '-')
        for heading in headings}


class LinksTest(unittest.TestCase):

    def test_every_link_to_a_page_leads_somewhere(self) -> None:
        pages = {os.path.realpath(path): ManualPage(path).text
                 for path in PAGES}
        for path, text in pages.items():
            for page, anchor in re.findall(r'\]\(([^)#\s]*)#?([^)\s]*)\)',
                                           text):
                target = os.path.normpath(os.path.join(
                    os.path.dirname(path), page)) if page else path
                with self.subTest(path=path, page=page, anchor=anchor):
                    if target in pages:
                        self.assertIn(anchor, anchors_of(pages[target]) | {''})
                    elif not page.startswith('https://'):
                        self.assertNotIn('/docs/manual/', target)


@functools.cache
def help_of(*words: str) -> str:
    return run(JACO, *words, '--help', seconds=60)


class MentionsTest(unittest.TestCase):

    def test_every_command_that_is_named_exists(self) -> None:
        for path in PAGES:
            for mention in mentions_of(ManualPage(path).text):
                with self.subTest(path=path, mention=mention):
                    self.check(mention)

    def check(self, mention: str) -> None:
        """Checks that the mentioned subcommand and its options exist."""
        words = []
        for word in mention.split()[1:]:
            # After a service, --help would go to the container.
            is_service = words in (['compose', 'run'], ['compose', 'exec'])
            if is_service or re.fullmatch('[a-z][a-z-]*', word) is None:
                break
            words.append(word)
        text = help_of(*words)
        for option in mention.split()[1:]:
            if option.startswith('--') and option.strip('-'):
                self.assertIn(option.split('=')[0], text)


# A valid job. A snippet replaces the comment that lists its first word.
JOB = """job "j" {
  # group periodic parameterized update
  group "g" {
    # task network disconnect ephemeral_disk
    task "main" {
      driver = "docker"
      config { image = "i" }
      # action
      # artifact dispatch_payload identity resources template upload vault
    }
  }
}
"""
# The first words of policies, volume specifications and agent files.
NOT_JOBS = ('namespace', 'parameters', 'server {')


def job_around(snippet: str) -> str:
    """Returns a whole job file that contains `snippet`."""
    if re.search(r'^job "', snippet, re.MULTILINE):
        return snippet
    word = snippet.split()[0]
    if word == 'mount':
        return job_around('config {\nimage = "i"\n%s}' % snippet)
    if word == 'mesh':
        return job_around('network {\nmode = "mesh"\n%s}' % snippet)
    if word == 'config':
        return JOB.replace('config { image = "i" }', snippet)
    snippet = snippet.replace('sha256:HEX', 'sha256:' + '0' * 64)
    body = '\ndriver = "docker"\nconfig { image = "i" }\n'
    snippet = snippet.replace('# ...', body).replace('{ ... }', '{%s}' % body)
    snippet = snippet.replace('  ...\n', 'task "t" {%s}\n' % body)
    if word in ('periodic', 'parameterized'):
        snippet = snippet.replace('\n}\n', '\n}\ntype = "batch"\n', 1)
    job = JOB
    for part in snippet.split('# and in a task:'):
        place = re.search(rf'#.* {part.split()[0]}\b.*', JOB)
        assert place, f'JOB has no place for {part}'
        job = job.replace(place[0], part)
    return job


class JobSnippetsTest(unittest.TestCase):

    def test_every_snippet_is_valid(self) -> None:
        snippets = [
            (path, snippet) for path in PAGES
            for snippet in re.findall(r'```hcl\n(.*?)```',
                                      ManualPage(path).text, re.DOTALL)
            if not snippet.startswith(NOT_JOBS)]
        self.assertTrue(snippets)
        for path, snippet in snippets:
            with self.subTest(path=path, snippet=snippet):
                done = subprocess.run(
                    [JACO, 'job', 'validate', '-'], input=job_around(snippet),
                    capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == '__main__':
    main()
