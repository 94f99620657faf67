"""Stores that open their files in C, where raftkit cannot follow them.

Such code finds no folder: the folder's path does not exist, and while servers run, the process's own current folder is
one that takes no files. So the store raises, and leaves nothing behind. This module tells its error from others.
"""

import dis
import errno
import linecache
import os
import re
import sys
import traceback
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path
from types import TracebackType

from raftkit.model.files import PARENT
from raftkit.support.paths import is_harness_frame, is_stdlib_file
from raftkit.worlds.python._tracebacks import causes, safe_str

_MISSING = re.compile("|".join([*map(os.strerror, (errno.ENOENT, errno.EROFS, errno.EBADF)), "fdopen"]))
"""The last two are about the descriptor of a file in the folder, which ``numpy.save`` hands to C."""
_PATH_ELSEWHERE = re.compile(rf"""(?:^|[\s'"])(?!{os.path.dirname(PARENT)}/)/\w""")
_SYNC_SYMBOL = re.compile(rb"\0_?(?:fsync|fdatasync|msync)\0")


def store_in_c(error: BaseException) -> str:
    """Return the package or the call in C that has raised because it found no file; empty for any other error."""
    for each in causes(error):
        last = each.__traceback__
        while last is not None and last.tb_next is not None:
            last = last.tb_next
        if last is None or is_harness_frame(last.tb_frame.f_code.co_filename):
            continue
        modules = (str(type(each).__module__), str(last.tb_frame.f_globals.get("__name__")))
        file, module = next(((file, name) for name in modules if (file := _extension_file(name))), ("", ""))
        # Some stores say only "Unknown error". Parsers in C, such as msgspec and pydantic, never sync a file.
        if file and (_misses_a_file(each) or _syncs_files(file)):
            return module.partition(".")[0].lstrip("_")
        # A KeyError with a path also comes from C, and the implementation's own "raise" may name any file.
        is_plain = isinstance(each, OSError) or type(each) in (Exception, RuntimeError)
        if is_plain and _misses_a_file(each) and (call := _running_call(last)):
            return call
    return ""


def _misses_a_file(error: BaseException) -> bool:
    text = safe_str(error, 2_000)
    return (PARENT in text or bool(_MISSING.search(text))) and not _PATH_ELSEWHERE.search(text)


def _extension_file(module: str) -> str:
    """Return the file of a module in C that is no part of Python; empty for any other module."""
    file = str(getattr(sys.modules.get(module), "__file__", ""))
    return file if file.endswith(tuple(EXTENSION_SUFFIXES)) and not is_stdlib_file(file) else ""


@cache
def _syncs_files(extension: str) -> bool:
    return bool(_SYNC_SYMBOL.search(Path(extension).read_bytes()))


def _running_call(last: TracebackType) -> str:
    """Return the text of the call in which the innermost frame has raised; empty for a ``raise`` of its own."""
    if "RAISE" in dis.opname[last.tb_frame.f_code.co_code[last.tb_lasti]]:
        return ""
    (frame,) = traceback.extract_tb(last)
    line = linecache.getline(frame.filename, frame.lineno or 0).encode()
    end = frame.end_colno if frame.end_lineno == frame.lineno else None
    return line[frame.colno : end].decode(errors="replace").strip() or frame.name
