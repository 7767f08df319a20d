"""Checks conditions, and waits for them."""

import time
from typing import Callable


class Failure(AssertionError):
  """A command failed, or something expected did not happen."""


def check(condition: object, message: str) -> None:
  if not condition:
    raise Failure(message)


def wait(what: str, done: Callable[[], object], seconds: float = 60,
         pause: float = 0.02) -> float:
  """Polls until `done` returns a true value. Returns the elapsed seconds."""
  begun = polled = time.monotonic()
  while not done():
    now = time.monotonic()
    check(now < begun + seconds, f'not within {seconds} s: {what}')
    # Costly polls, such as runs of the CLI, leave most of the CPU to servers.
    # Long waits poll less often, which prolongs them by at most 2 %.
    backoff = max(2 * (now - polled), (now - begun) / 50)
    time.sleep(max(pause, min(backoff, 0.3)))
    polled = time.monotonic()
  return time.monotonic() - begun


def expect(what: str, observe: Callable[[], object], wanted: object) -> None:
  """Waits until `observe`, which may fail meanwhile, returns `wanted`."""
  seen: object = None

  def matches() -> bool:
    nonlocal seen
    try:
      seen = observe()
    except (Failure, OSError) as error:
      seen = error
    return seen == wanted

  try:
    wait(what, matches, seconds=120, pause=0.5)
  except Failure:
    raise Failure(f'{what}: wanted {wanted!r}, got {seen!r}') from None
  print(f'ok: {what}', flush=True)
