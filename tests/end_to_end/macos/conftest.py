"""These tests use the labs and packages of the other tests of Go."""

import sys
from pathlib import Path

sys.path += [str(Path(__file__).parents[2] / folder) for folder in ("worlds/go", "commands/gotest")]
