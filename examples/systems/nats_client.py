"""Publishes numbers to a JetStream stream, and reads them after the faults.

    nats_client.py SERVER
"""

import base64
import json
import socket
import sys
import time
from typing import Any

from jaco_client import Refused, healed, perform, retry

NOT_FOUND = 404


def request(server: str, subject: str, text: str = '') -> Any:
  """Sends one request on a connection of its own, and returns the response."""
  try:
    connection = socket.create_connection((server, 4222), timeout=1)
  except OSError as error:
    raise Refused(f'cannot connect: {error}') from error
  with connection, connection.makefile('rb') as stream:
    connection.sendall((
        'CONNECT {"verbose":false}\r\nSUB inbox 1\r\n'
        f'PUB {subject} inbox {len(text)}\r\n{text}\r\n').encode())
    for line in stream:
      if line.startswith(b'MSG'):
        size = int(line.split()[-1])
        body = stream.read(size)
        if len(body) == size:
          return json.loads(body)
  raise OSError('the connection was closed')


def succeed(server: str, subject: str, text: str) -> None:
  response = request(server, subject, text)
  if 'error' in response:
    raise OSError(response['error']['description'])


def read_all(server: str) -> list[int]:
  stream = request(server, '$JS.API.STREAM.INFO.numbers')
  if stream.get('error', {}).get('code', NOT_FOUND) != NOT_FOUND:
    raise OSError(stream['error']['description'])
  numbers = []
  for sequence in range(1, stream.get('state', {}).get('last_seq', 0) + 1):
    response = request(server, '$JS.API.STREAM.MSG.GET.numbers',
                       json.dumps({'seq': sequence}))
    if 'message' in response:
      numbers.append(int(base64.b64decode(response['message']['data'])))
  return numbers


def main(server: str) -> None:
  stream = {'name': 'numbers', 'subjects': ['number'], 'storage': 'file'}
  retry(lambda: succeed(server, '$JS.API.STREAM.CREATE.numbers',
                        json.dumps(stream)))
  number = 0
  while not healed():
    number += 1
    perform(lambda: succeed(server, 'number', str(number)), 0, 'add',
            value=number, node=server)
    time.sleep(0.3)
  while not perform(lambda: read_all(server), 0, 'read', node=server):
    time.sleep(0.5)


if __name__ == '__main__':
  main(sys.argv[1])
