"""What a client of `jaco-sim --system` prints, and when it finishes.

A client in any language needs only to print these JSON lines. See
docs/manual/reference/system-clients.md.
"""

import json
import os
import sys
import threading
import time
from typing import Any, Callable, Optional, Sequence


class Refused(Exception):
  """The operation has definitely had no effect."""


def emit(**line: Any) -> None:
  """Prints one line, by a single write so that threads do not mix."""
  os.write(1, json.dumps(line).encode() + b'\n')


def always(name: str, condition: bool, details: Any = None) -> None:
  """Fails the run unless `condition` holds."""
  emit(type='always', name=name, condition=bool(condition), details=details)


def sometimes(name: str, condition: bool) -> None:
  """Fails a hunt unless `condition` holds in one of its runs."""
  emit(type='sometimes', name=name, condition=bool(condition))


def healed() -> bool:
  """Returns true once the faults are over."""
  return os.path.exists('/run/jaco-sim/healed')


def perform(action: Callable[[], Any], process: int, f: str,
            **request: Any) -> bool:
  """Reports an operation while `action` does it. Returns true on success.

  `action` returns the operation's result. It raises Refused if the operation
  has failed, and OSError if the outcome is unknown.
  """
  emit(type='invoke', process=process, f=f, **request)
  try:
    value = action()
  except (Refused, OSError) as error:
    emit(type='fail' if isinstance(error, Refused) else 'info', process=process,
         error=str(error))
    return False
  emit(type='ok', process=process, value=value)
  return True


def retry(action: Callable[[], Any]) -> Any:
  """Calls `action` until it succeeds, and returns its result."""
  last: Optional[str] = None
  while True:
    try:
      return action()
    except (Refused, OSError) as error:
      if str(error) != last:
        print('waiting:', error, file=sys.stderr)
      last = str(error)
      time.sleep(0.2)


def run_threads(tasks: Sequence[Callable[[], None]]) -> None:
  """Runs the tasks concurrently. An exception in one ends the client."""
  report = threading.excepthook

  def end(failure: threading.ExceptHookArgs) -> None:
    report(failure)
    os._exit(1)

  threading.excepthook = end
  threads = [threading.Thread(target=task) for task in tasks]
  for thread in threads:
    thread.start()
  for thread in threads:
    thread.join()
