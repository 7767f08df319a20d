"""Generates key-value requests in the JSON format of etcd's gateway."""

import base64
import json

# There are only a few keys, so that clients conflict.
KEYS = tuple('k%d' % i for i in range(8))


def coded(text):
  """Returns `text` in base64, as the gateway encodes bytes."""
  return base64.b64encode(text.encode()).decode()


def text_of(message):
  """Returns `message` as JSON without spaces, as histories require."""
  return json.dumps(message, separators=(',', ':'))


ALL_KEYS = {'key': coded('k'), 'range_end': coded('l')}


class Requests:
  """Generates one client's requests. Each value includes the client's name."""

  def __init__(self, name, chance):
    self._name, self._chance = name, chance
    self._puts = 0
    self._revisions = {}  # last seen revision of each key

  def draw(self):
    """Returns a random request and the name of its gateway method."""
    key = self._chance.choice(KEYS)
    die = self._chance.random()
    if die < 0.3:
      return 'put', self._put(key)
    if die < 0.6:
      one = self._chance.random() < 0.5
      return 'range', {'key': coded(key)} if one else ALL_KEYS
    if die < 0.68:
      return 'deleterange', {'key': coded(key), 'prev_kv': True}
    if die < 0.9:
      return 'txn', self._swap(key)
    return 'txn', self.put_together(self._chance.sample(KEYS, 3))

  def _put(self, key):
    self._puts += 1
    return {'key': coded(key),
            'value': coded('%s/%d' % (self._name, self._puts))}

  def _swap(self, key):
    """Returns a compare-and-swap that reads the key if it fails."""
    return {
        'compare': [{'key': coded(key), 'target': 'MOD', 'result': 'EQUAL',
                     'mod_revision': str(self._revisions.get(key, 0))}],
        'success': [{'request_put': self._put(key)}],
        'failure': [{'request_range': {'key': coded(key)}}],
    }

  def put_together(self, keys):
    """Returns a transaction that puts all `keys` at one revision."""
    return {'success': [{'request_put': self._put(key)} for key in keys]}

  def learn(self, answer):
    """Records the revisions in a response for later comparisons."""
    reads = [answer] + [part.get('response_range', {})
                        for part in answer.get('responses', ())]
    for read in reads:
      for row in read.get('kvs', ()):
        key = base64.b64decode(row['key']).decode()
        self._revisions[key] = int(row['mod_revision'])
