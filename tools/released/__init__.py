"""The parts of tools/keep-release and tools/mixed."""

import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The tests of the saved data share their helpers with these tools.
sys.path.append(str(ROOT / 'jaco/cmd/e2e'))
