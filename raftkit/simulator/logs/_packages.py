"""Recognises the installed packages that exist to log or to print, by their description and source, and not by name.

An installed package usually runs like the Raft's own code: its locks draw pauses, its loops use up the thread's slice,
and ``--race`` watches and interrupts it. That is right for a Raft library or a reader/writer lock. But in a package
such as rich, each of these would let one log line change the run.

A mistake here would hide a race or invent one, so two signs must agree. The summary in the package's metadata must say
that it logs or prints, and its source must care about terminals or extend ``logging``. The second alone also fits
cloudpickle, or somebody's helper with a lock and a coloured ``dprint``.
"""

import re
import sys
from functools import cache, lru_cache
from pathlib import Path

from raftkit.simulator._installed_packages import package_sources
from raftkit.simulator._network_packages import NETWORK_PACKAGES
from raftkit.support.processes.own_work import own_work

_DESCRIBES_OUTPUT = re.compile(
    rb"(?im)^Summary:.*\b(logging|loggers?|log formatter|print\w*"
    rb"|terminals?|console|colou?r\w*|progress|command.line|CLIs?)\b"
)
_FORMATS_OUTPUT = re.compile(
    rb"\bisatty\b"  # asks whether it writes to a terminal
    rb"|\\(?:x1[bB]|033)\["  # colours its text, or moves the cursor
    rb"|\bclass \w+\([^()]*\blogging\.\w*(?:Formatter|Handler)\b"
)
_RUNS_TESTED_CODE = re.compile(
    rb"(?i)append_?entries|request_?vote|\braft\b"  # implements Raft
    rb"|\.(?:listen|serve_forever|create_server|start_server)\("  # runs an app's handlers, as a web framework does
)
_IMPORT = re.compile(rb"^[ \t]*(?:from[ \t]+(\w+)|import[ \t]+([\w., \t]+))", re.MULTILINE)

OUTPUT_OF_NETWORK_PACKAGES = frozenset({"click"})
"""Flask and uvicorn import it. They colour their own output, too, but a call of theirs runs the app's handlers."""


@cache
@own_work()
def log_package_place(name: str) -> Path | None:
    """Return the folder on Python's path that holds a package for output; None if the name has no such package."""
    if name == "raftkit" or name in sys.stdlib_module_names:
        return None  # nearly every Raft imports these, and it takes time to look at a package
    if name in NETWORK_PACKAGES - OUTPUT_OF_NETWORK_PACKAGES:
        return None
    package = package_sources(name)
    if package is None or not _DESCRIBES_OUTPUT.search(_metadata(name, package.place)):
        return None
    if not any(_FORMATS_OUTPUT.search(file.read_bytes()) for file in package.files):
        return None
    return None if runs_tested_code(name) else package.place


def _metadata(name: str, place: Path) -> bytes:
    """Return the metadata of the distribution that has a package's name; empty if there is none beside it."""
    from importlib import metadata  # slow to import, and most Rafts use no installed package

    for distribution in metadata.distributions(path=[str(place)]):
        text = distribution.read_text("METADATA") or distribution.read_text("PKG-INFO") or ""
        headers = text.partition("\n\n")[0]
        found = re.search(r"(?m)^Name: *(\S+)", headers)
        if found and _letters(found[1]) == _letters(name):  # pythonjsonlogger comes from python-json-logger
            return headers.encode()
    return b""


def _letters(name: str) -> str:
    return re.sub(r"[-_.]", "", name).lower()


@cache
@own_work()
def runs_tested_code(name: str) -> bool:
    """Whether an installed package may be the code under test, or serve its requests."""
    package = package_sources(name)
    return package is not None and any(_RUNS_TESTED_CODE.search(file.read_bytes()) for file in package.files)


@lru_cache(maxsize=256)
def imported_packages(source: bytes) -> frozenset[str]:
    """Return the top-level names that a module imports. Each start of a server asks, so this does not parse it."""
    names = set()
    for after_from, after_import in _IMPORT.findall(source):
        # `import a.b as c, d` gives a and d.
        for part in (after_from or after_import).decode().split(","):
            names.update(re.findall(r"\w+", part)[:1])
    return frozenset(names)
