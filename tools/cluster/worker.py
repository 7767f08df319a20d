"""A thread that repeats an operation until it is stopped."""

import random
import threading


class Worker(threading.Thread):
  """Calls the subclass's operate() repeatedly, and close() when stopped.

  Calls are `pause` seconds apart on average.
  """

  def __init__(self, label, seed, pause):
    super().__init__(name=label, daemon=True)
    self.label, self._pause = label, pause
    self.chance = random.Random('%s/%s' % (seed, label))
    self._ended = threading.Event()
    self.error = None

  def operate(self):
    raise NotImplementedError

  def close(self):
    pass

  def rest(self, seconds):
    """Sleeps for up to `seconds`. Returns True if the thread should stop."""
    return self._ended.wait(seconds)

  def run(self):
    try:
      while not self.rest(self._pause * 2 * self.chance.random()):
        self.operate()
    except Exception as error:  # pylint: disable=broad-except
      self.error = error  # re-raised by end()
    finally:
      self.close()

  def end(self):
    self._ended.set()
    self.join()
    if self.error:
      raise self.error
