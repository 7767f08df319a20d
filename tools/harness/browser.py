"""A headless Chromium, for tests of pages."""

import os
import shutil

from selenium import webdriver  # type: ignore[import]
from selenium.webdriver.chrome.service import Service  # type: ignore[import]


def program(name: str) -> str:
  found = shutil.which(name)
  if found is None:
    raise FileNotFoundError('%s: tools/install-deps test' % name)
  return found


def start_browser(directory: str) -> webdriver.Chrome:
  options = webdriver.ChromeOptions()
  options.binary_location = program('chromium')
  for flag in ('headless', 'disable-gpu', 'disable-quic', 'no-first-run',
               'disable-background-networking', 'disable-component-update',
               'disable-sync', 'window-size=1600,900',
               'user-data-dir=' + directory):
    options.add_argument('--' + flag)
  if os.geteuid() == 0:
    options.add_argument('--no-sandbox')
  options.set_capability('goog:loggingPrefs',
                         {'browser': 'ALL', 'performance': 'ALL'})
  return webdriver.Chrome(service=Service(program('chromedriver')),
                          options=options)
