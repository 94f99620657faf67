"""Keeps the cache within its size: what has not been used for the longest time leaves first.

Other commands use the cache meanwhile, and hold no lock on it. So the time of a file tells when it was last used, and
a file that a running build may still need always stays.

Go's library stays for as long as there is room. The packages in a user's own ``GOCACHE`` are neither counted nor
removed; Go removes those that are unused for five days.
"""

import os
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from shutil import rmtree

from raftkit.errors import MachineFault
from raftkit.support.option_values import parse_size
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.go._go_command import BUILD_SECONDS, OBJECTS

SIZE_VARIABLE, USUAL_SIZE = "RAFTKIT_CACHE_SIZE", "1GiB"
"""Go's library takes about 100 MB for each way to build it, and each save about 10 MB."""
MOST_PROGRAMS = 100
"""A runner marks its program before each test, and builds it again if it has left even so."""
MEASURED, MEASURE_SECONDS = "measured", 180
"""A file whose time tells when the cache was last measured. That is too slow to follow every save."""
ANSWERS = "syntax"
"""The folder of what the reader has said of files."""
LEFT_SECONDS = 4 * BUILD_SECONDS
"""No build uses a folder that is so old."""
GO_MARKS_AFTER_SECONDS = 3600
"""When Go uses a file, it renews its time only if that is so old: ``mtimeInterval`` in cmd/go/internal/cache."""


@own_work()
def trim_cache(folder: Path) -> None:
    """Remove old files if the cache is too large, and the folders of builds that were killed.

    Raises:
        MachineFault: The user's setting is no size.
    """
    limit = size_limit()
    with suppress(FileNotFoundError):
        if abs(time.time() - (folder / MEASURED).stat().st_mtime) < MEASURE_SECONDS:
            return
    (folder / MEASURED).touch()
    now = (folder / MEASURED).stat().st_mtime  # a file server has a clock of its own
    for left in folder.glob("*build*"):  # ours or Go's; --watch kills a build at a save
        with suppress(OSError):
            if left.stat().st_mtime < now - LEFT_SECONDS:
                rmtree(left)
    files = sorted(_files(folder, now))
    surplus = set([path for _, _, path in files if path.endswith(".world")][:-MOST_PROGRAMS])
    excess = sum(size for _, size, path in files if path not in surplus) - limit
    for used, size, path in files:
        if path in surplus:
            _remove(path, used)
        elif excess > 0 and used < now - BUILD_SECONDS:
            _remove(path, used)
            excess -= size


def size_limit() -> int:
    """Return how many bytes the cache may have.

    Raises:
        MachineFault: The user's setting is no size.
    """
    try:
        return parse_size(os.environ.get(SIZE_VARIABLE) or USUAL_SIZE)
    except ValueError as error:
        raise MachineFault(f"{SIZE_VARIABLE}: {error}", advice="correct that variable, or unset it") from None


def _files(folder: Path, now: float) -> Iterator[tuple[float, int, str]]:
    """Yield when each file was last used at the latest, its size, and its path."""
    for place in (folder, folder / ANSWERS, *(folder / OBJECTS).glob("??")):
        with suppress(OSError), os.scandir(place) as entries:
            for entry in filter(os.DirEntry.is_file, entries):
                with suppress(OSError):  # another command may be doing the same
                    status = entry.stat()
                    used = status.st_mtime + _delay(entry.path)
                    if used > now and _delay(entry.path):
                        # Go would not mark the next use, and its library would look older than each lab's objects.
                        os.utime(entry, (now, now - GO_MARKS_AFTER_SECONDS))
                    yield used, max(status.st_size, status.st_blocks * 512), entry.path


def _delay(path: str) -> int:
    """For how long after its time a file may have been used. The names of Go's end with -a or -d."""
    return GO_MARKS_AFTER_SECONDS if path.endswith(("-a", "-d")) else 0


def _remove(path: str, used: float) -> None:
    """Remove a file, unless it has been used since it was measured."""
    with suppress(OSError):
        if os.stat(path).st_mtime + _delay(path) <= used:
            os.unlink(path)
