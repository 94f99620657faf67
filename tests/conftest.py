"""Makes all tests independent of chance, and of the shell that has started them."""

import os
import signal

from hypothesis import HealthCheck, settings

from raftkit.support.option_values import DRAWN_SEED

# Tests send Ctrl-C to their processes, and a shell's & makes them ignore it.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

UNSET = (
    "PYTHONDONTWRITEBYTECODE",  # tests start hundreds of Pythons, and each would compile all of raftkit again
    "PYTHONUNBUFFERED",
    *("COLUMNS", "LINES", "NO_COLOR", "FORCE_COLOR", "PY_COLORS", "GITHUB_ACTIONS"),
    *("PAGER", "RAFTKIT_PAGER", "LESS", "VERBOSE"),
)
for name in UNSET:
    os.environ.pop(name, None)
os.environ |= {"TERM": "xterm", DRAWN_SEED: "1987654321"}

settings.register_profile(
    "repeatable", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("repeatable")
