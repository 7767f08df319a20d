"""Runs the commands of docs/manual/compose/start.md.

The lines below a command must be in its output. There, `...` matches any text.
"""

import json
import re

from harness.wait import Failure, expect
from lab import REPOSITORY
from stack.hosts import Host

# A reader repeats these commands until they have the printed output.
QUERIES = ('curl http', 'jaco logs')


class Reader:
  """Types each command as it is printed, in one shell on `laptop`."""

  def __init__(self, laptop: Host) -> None:
    self.laptop = laptop
    self.commands: list[str] = []
    text = (REPOSITORY / 'docs/manual/compose/start.md').read_text()
    parts = re.split(r'^## (.*)\n', text, flags=re.MULTILINE)
    self.sections_left = dict(zip(parts[1::2], parts[2::2]))

  def follow(self, heading: str) -> None:
    for block in re.findall(r'^```\w*\n(.*?)^```',
                            self.sections_left.pop(heading),
                            re.MULTILINE | re.DOTALL):
      parts = re.split(r'^laptop\$ (.*)\n', block, flags=re.MULTILINE)
      if parts[0]:
        raise Failure(f'this part of the tutorial has no prompt: {parts[0]}')
      for command, output in zip(parts[1::2], parts[2::2]):
        print(f'laptop$ {command}', flush=True)
        self.commands.append(command)
        self.do(command, output.strip())

  def do(self, command: str, output: str) -> None:
    if command.startswith('cd '):
      self.laptop.directory = self.shell(f'{command}; pwd')
    elif command.startswith(QUERIES):
      expect(output, lambda: self.compare(command, output), None)
    else:
      self.compare(command, output)

  def shell(self, command: str) -> str:
    return self.laptop.shell(command)

  def compare(self, command: str, wanted: str) -> None:
    output = self.shell(command)
    pattern = re.escape(wanted or '...').replace(r'\.\.\.', '.*')
    if not re.search(f'^ *{pattern}$', output, re.MULTILINE):
      raise Failure(f'{command} printed:\n{output}\ninstead of:\n{wanted}')


class Tutorial(Reader):
  """Follows the tutorial on the first of `hosts`, which have no sshd.

  The archive and the installation are stand-ins. check_ssh.py runs the real
  ones.
  """

  def __init__(self, hosts: list[Host]) -> None:
    super().__init__(hosts[0])
    self.hosts = hosts

  def do(self, command: str, output: str) -> None:
    if command.startswith('tar '):
      for host in self.hosts:
        host.install()
    elif 'jaco cluster init ' in command:
      self.form_cluster()
    elif command.startswith('cd jaco-'):
      self.shell('cp -r /usr/share/doc/jaco/examples/stack shop')
      super().do('cd shop', output)
    elif not command.startswith('PATH='):
      super().do(command.removeprefix('../../bin/'), output)

  def form_cluster(self) -> None:
    self.shell('jaco cluster init --name demo')
    for host in self.hosts[1:]:
      issued = json.loads(self.shell('jaco node issue-join-token -o json'))
      host.shell(f'jaco node join --peer {issued["peer"]} --token-file -',
                 issued['join_token'])
    expect('all nodes are ready',
           lambda: self.shell('jaco node status | grep -c ready'),
           str(len(self.hosts)))
