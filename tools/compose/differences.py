"""Finds the differences in meaning between two printed compose projects."""

import dataclasses
import re
from typing import Any, Iterator, Optional

# The members of these maps are the user's data, and are compared exactly.
_DATA = re.compile(r'/(annotations|args|\w*_opts?|environment|labels|options'
                   r'|sysctls)/')
# The members of these maps matter even if they are empty.
_NAMED = re.compile(r'(/services/[^/]+)?/(networks|services|models)')
_SECONDS = {'ns': 1e-9, 'us': 1e-6, 'µs': 1e-6, 'ms': 1e-3, 's': 1, 'm': 60,
            'h': 3600}
_DURATION_KEY = re.compile(r'.*(interval|_period)|timeout|delay|monitor|window')
_SIZE_KEY = re.compile(r'mem.*|(shm_)?size|rate')
# What Docker Compose means by leaving out a key, if that is not false or empty.
_DEFAULTS = {'create_host_path': True, 'count': -1, 'replicas': 1, 'scale': 1}


@dataclasses.dataclass
class Difference:
  """A value that Docker Compose and jaco read differently."""
  path: str
  theirs: Any
  ours: Any

  def intention(self) -> Optional[str]:
    """Returns the reason if docs/manual/compose/differences.md gives one."""
    theirs, ours = self.theirs, self.ours
    if isinstance(theirs, str) and isinstance(ours, str):
      if _DATA.search(self.path) and theirs == _retyped(ours):
        return 'unquoted values keep their spelling'
      if theirs.startswith('#') and not ours:
        return 'a comment may follow an empty value'
    if self.path.endswith(('/command', '/entrypoint')) and theirs and ours:
      whole = ' '.join(ours)
      rest = whole.removeprefix(' '.join(theirs))
      if rest != whole and re.match(r' ?\d?[&|;<>]', rest):
        return 'a command continues after a shell operator'
    return None


def _retyped(text: str) -> str:
  """Returns what Docker Compose makes of an unquoted YAML scalar."""
  if text.lower() in ('true', 'false'):
    return text.lower()
  if re.fullmatch(r'0[0-7]+', text):
    return str(int(text, 8))
  if re.fullmatch(r'\d{4}-\d\d-\d\d', text):
    return f'{text} 00:00:00 +0000 UTC'
  try:
    return str(float(text) if '.' in text else int(text, 0)).removesuffix('.0')
  except ValueError:
    return text


def _scalar(key: str, text: str) -> Any:
  """Returns one spelling for each duration, size and count."""
  if _DURATION_KEY.fullmatch(key):
    parts = re.findall(r'([\d.]+)([nuµm]?s|m|h)', text)
    return round(sum(float(n) * _SECONDS[unit] for n, unit in parts), 9)
  size = re.fullmatch(r'(-?[\d.]+) ?([kmgt]?)i?b?', text.lower())
  if size and _SIZE_KEY.fullmatch(key):
    return int(float(size[1]) * 1024**' kmgt'.index(size[2]))
  if key in ('count', 'cpus', 'max_failure_ratio'):
    return -1 if text == 'all' else float(text)
  return 'missing' if (key, text) == ('pull_policy', 'if_not_present') else text


def _canonical(path: str, value: Any) -> Any:
  """Removes the differences in notation."""
  parent, _, key = path.rpartition('/')
  if _DATA.search(path):
    return value
  if parent.endswith('/ulimits') and isinstance(value, int):
    value = {'soft': value, 'hard': value}
  if path.endswith('/build/ssh'):
    return sorted(value)
  if isinstance(value, list):
    items = [_canonical(f'{path}/-', item) for item in value]
    return sorted(items) if key == 'extra_hosts' else items
  if not isinstance(value, dict):
    return _scalar(key, value) if isinstance(value, str) else value
  members = {name: _canonical(f'{path}/{name}', member)
             for name, member in value.items()}
  if _DATA.search(f'{path}/'):
    return {name.replace('$$', '$'): one for name, one in members.items()}
  if _NAMED.fullmatch(path):
    return {name: one or {} for name, one in members.items()}
  return {name: one for name, one in members.items() if _matters(name, one)}


def _matters(key: str, value: Any) -> bool:
  if key in _DEFAULTS:
    return bool(value != _DEFAULTS[key])
  if key in ('command', 'entrypoint'):
    return value is not None
  return bool(value) and key != 'label_file' and not key.startswith('x-')


def _walk(path: str, theirs: Any, ours: Any) -> Iterator[Difference]:
  if isinstance(theirs, dict) and isinstance(ours, dict):
    for key in sorted(theirs.keys() | ours.keys()):
      yield from _walk(f'{path}/{key}', theirs.get(key, '(missing)'),
                       ours.get(key, '(missing)'))
  elif theirs != ours:
    yield Difference(path, theirs, ours)


def between(theirs: Any, ours: Any) -> Iterator[Difference]:
  """Yields the differences between Docker Compose's JSON and jaco's."""
  return _walk('', _canonical('', theirs), _canonical('', ours))
