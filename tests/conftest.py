"""For all tests: Ctrl-C reaches the processes that they start, also behind a shell's ``&``, where it is ignored."""

import os
import signal

if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
"""Tests start hundreds of Pythons: without bytecode each would compile all of raftkit again."""
