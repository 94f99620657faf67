"""Tells an error in an app's code from one that its set-up may have caused.

This only chooses the advice of ``raftkit new``, and never a verdict.
"""

import dis
import errno
import re
import traceback

from raftkit.worlds.inline._tracebacks import describe_error, first_in_group, type_name
from raftkit.worlds.inline.app.packages import is_failed_call

_COMMAND_LINE = re.compile(r"\b(argv|environ|getenv)\b")


def points_to_set_up(error: BaseException) -> bool:
    """Whether an exception is about an argument, a variable, a module or an address."""
    error = first_in_group(error)
    if isinstance(error, ImportError | SystemExit) or is_failed_call(error):
        return True
    if isinstance(error, OSError) and error.errno in (errno.EADDRINUSE, errno.EADDRNOTAVAIL):
        return True
    if type_name(error) == "gaierror":  # an unknown host; no world may import socket
        return True
    if isinstance(error, SyntaxError | NameError):
        return False
    _, details, _ = describe_error(error)
    last_frame = re.split(r"\n(?=\S)", details)[-1]
    return _COMMAND_LINE.search(last_frame) is not None


def is_bug_at_start(error: BaseException, *, has_listened: bool) -> bool:
    """Whether an exception that keeps a server from starting is a bug. In doubt, it may be due to an argument."""
    error = first_in_group(error)
    if isinstance(error, NameError):
        # As in `if len(sys.argv) > 1: port = ...`, a missing argument may have skipped the assignment.
        return not isinstance(error, UnboundLocalError) and not _is_assigned(error)
    if isinstance(error, AttributeError):
        return error.obj is not None  # os.getenv returns None for a missing variable
    if isinstance(error, LookupError | ValueError | TypeError | AssertionError | OSError):
        return False  # these are usual when an argument is parsed, or the file that it names is opened
    # Before it listens, an app may check its arguments, and raise an exception of any class.
    return has_listened or isinstance(error, SyntaxError | ArithmeticError | RecursionError)


def _is_assigned(error: NameError) -> bool:
    """Whether the code in the traceback has an assignment to the missing name."""
    for frame, _ in traceback.walk_tb(error.__traceback__):
        for instruction in dis.get_instructions(frame.f_code):
            if instruction.opname in ("STORE_NAME", "STORE_GLOBAL") and instruction.argval == error.name:
                return True
    return False
