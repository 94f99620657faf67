"""These tests use the labs and packages of the other tests of Go."""

import sys
from pathlib import Path

sys.path += [str(Path(__file__).parents[1] / folder) for folder in ("go_labs", "gotest")]
