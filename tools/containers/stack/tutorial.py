"""Runs each command of docs/manual/compose/start.md on its prompt's host.

The lines below a command must be in its output. There, `...` matches any text,
and TOKEN matches a word that later commands use.
"""

import re

from harness.commands import run
from harness.wait import Failure, expect
from lab import REPOSITORY
from stack.hosts import Host

# A reader repeats these commands until they have the printed output.
QUERIES = ('curl http', 'jaco node status', 'jaco logs')


class Tutorial:

  def __init__(self, hosts: list[Host]) -> None:
    self.hosts = {'all': hosts} | {host.name: [host] for host in hosts}
    self.token = ''
    text = (REPOSITORY / 'docs/manual/compose/start.md').read_text()
    parts = re.split(r'^## (.*)\n', text, flags=re.MULTILINE)
    self.sections_left = dict(zip(parts[1::2], parts[2::2]))

  def follow(self, heading: str) -> None:
    for block in re.findall(r'^```\w*\n(.*?)^```',
                            self.sections_left.pop(heading),
                            re.MULTILINE | re.DOTALL):
      parts = re.split(r'^([\w-]+)# (.*)\n', block, flags=re.MULTILINE)
      if parts[0]:
        raise Failure(f'this part of the tutorial has no prompt: {parts[0]}')
      for prompt, command, output in zip(parts[1::3], parts[2::3], parts[3::3]):
        for host in self.hosts[prompt]:
          print(f'{host.name}# {command}', flush=True)
          self.do(host, command, output.strip())

  def do(self, host: Host, command: str, output: str) -> None:
    if command == 'apt install ./jaco_*.deb':
      host.install()
    elif command.startswith('apt install '):
      run('dpkg', '--status', *command.split()[2:])
    elif command.startswith('cd '):
      host.directory = host.shell(f'{command}; pwd')
    elif command.startswith(QUERIES):
      expect(output, lambda: self.compare(host, command, output), None)
    else:
      self.compare(host, command, output)

  def compare(self, host: Host, command: str, wanted: str) -> None:
    output = host.shell(command.replace('TOKEN', self.token))
    pattern = re.escape(wanted or '...').replace(r'\.\.\.', '.*')
    pattern = pattern.replace('TOKEN', r'(?P<token>\S+)')
    match = re.search(f'^ *{pattern}$', output, re.MULTILINE)
    if match is None:
      raise Failure(f'{command} printed:\n{output}\ninstead of:\n{wanted}')
    self.token = match.groupdict().get('token', self.token)
