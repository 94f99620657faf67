"""The Go modules that all labs share: the driver, and the recorder with the taps.

Each takes longer to compile than a lab does. Go's cache finds a package by its import path, folder, text and flags, so
none of these may depend on the lab. Then Go compiles the module once, like its own library, and an isolated build can
start with a copy of it.

The folders exist only in the overlay. Their names begin with ``raftkit_``, which marks their frames in stacks as ours.
"""

from pathlib import Path

from raftkit.worlds.go._go_command import cache
from raftkit.worlds.go._modules import RequiredModule
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._replacements import Replacements

DRIVER_MODULE = "raftkit.invalid/driver"
"""No real module can have this path."""
RECORDING_MODULE = "0.invalid/raftkit_recording"
"""Among the packages whose imports are initialized, Go initializes the one with the lowest path next.

This path sorts before all others, so a lab's package does not wait longer because it imports the recorder. Otherwise
the packages could draw their random numbers in another order than in the run that is being explained.
"""
RECORDER = f"{RECORDING_MODULE}/recorder"
TAPS = f"{RECORDING_MODULE}/taps"
SHARED_PACKAGES = frozenset({DRIVER_MODULE, RECORDER, TAPS})


def driver_module() -> RequiredModule:
    """Return the module of ``source/driver``."""
    return RequiredModule(DRIVER_MODULE, "1.21", cache() / "raftkit_driver")


def recording_module() -> RequiredModule:
    """Return the module of ``source/recorder`` and ``source/taps``."""
    return RequiredModule(RECORDING_MODULE, "1.21", cache() / "raftkit_recording")


def put_injected_pauses(seen: Replacements, folder: Path, package: str) -> None:
    """Add the files of ``source/slow`` to a package."""
    for file in sorted((SOURCE / "slow").glob("*.go")):
        seen.put(folder / file.name, file.read_text(encoding="utf-8").replace("RAFTKIT_PACKAGE", package))


def put_driver(seen: Replacements) -> None:
    """Let a build see the driver's files. Its go.mod must require ``driver_module()``."""
    folder = driver_module().folder
    seen.put_files(folder, (SOURCE / "driver").glob("*.go"))
    put_injected_pauses(seen, folder, "driver")
