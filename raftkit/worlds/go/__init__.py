"""The world of a Go lab: a student's package as it is, all servers in one process, in virtual time.

The package is built with Go's own build tag ``faketime``, under which time stands still while any goroutine can
run; through an overlay, so that nothing is written beside it. It speaks the boundary over two pipes, and is
watched and checked like any world in a process.
"""

from raftkit.worlds.go._build import (
    build,
    build_notes,
    build_progress,
    build_watched,
    compile_library,
    refusal,
    run_go,
)
from raftkit.worlds.go._crash_dump import Goroutine, own_goroutines
from raftkit.worlds.go._fake_dates import with_virtual_times
from raftkit.worlds.go._isolated_process import IsolatedGoProcess
from raftkit.worlds.go._modules import put_in_module, required_modules
from raftkit.worlds.go._overlay import needed_release, write_module
from raftkit.worlds.go._patched_stdlib import check_toolchain, patch_virtual_time
from raftkit.worlds.go._process import GoProcess, environment
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._toolchain import Toolchain, find_toolchain
from raftkit.worlds.go._unsent_fields import unsent_fields
from raftkit.worlds.go._unusable import unusable_for_snapshots, unusable_method
from raftkit.worlds.go._world import GoWorld, WatchedGoWorld

__all__ = [
    "GoProcess",
    "GoWorld",
    "Goroutine",
    "IsolatedGoProcess",
    "Replacements",
    "Toolchain",
    "WatchedGoWorld",
    "build",
    "build_notes",
    "build_progress",
    "build_watched",
    "check_toolchain",
    "compile_library",
    "environment",
    "find_toolchain",
    "needed_release",
    "own_goroutines",
    "patch_virtual_time",
    "put_in_module",
    "refusal",
    "required_modules",
    "run_go",
    "unsent_fields",
    "unusable_for_snapshots",
    "unusable_method",
    "with_virtual_times",
    "write_module",
]
