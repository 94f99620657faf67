"""The world of a Go lab: a student's package as it is, all servers in one process, in virtual time.

The package is built with Go's own build tag ``faketime``, under which time stands still while any goroutine can
run; through an overlay, so that nothing is written beside it. It speaks the boundary over two pipes, and is
watched and checked like any world in a process.

``_flags.py`` has the flags of Go's compiler and linker. ``source/driver/`` calls the lab. Like the recorder, it is
the same for all labs, and compiled once (``_shared_modules.py``). Only what needs the lab's types goes into
``source/world/``, which is compiled after each save.
"""

from raftkit.worlds.go._build import (
    build,
    build_instrumented,
    build_probed,
    compile_library,
    run_build,
    try_build,
)
from raftkit.worlds.go._cache import (
    SOURCE_NAMES,
    BuildInputs,
    build_from_one_source,
    build_notes,
    cached,
    keep_in_cache,
    library_mark,
)
from raftkit.worlds.go._crash_dump import own_goroutines
from raftkit.worlds.go._fake_dates import with_virtual_times, without_fake_date
from raftkit.worlds.go._flags import NOT_OPTIMIZED, debugger_flags, program_flags, recorder_flags
from raftkit.worlds.go._go_command import build_settings, cache, require_c_compiler
from raftkit.worlds.go._gob_caches import share_gob_engines
from raftkit.worlds.go._helpers import FileRole, inspect_module
from raftkit.worlds.go._instrumenting import (
    FIELDS_OF_ALL,
    NO_SERVERS,
    RECORDED_SERVERS,
    put_probes,
    put_taps,
)
from raftkit.worlds.go._isolated_process import RESERVED_BYTES, IsolatedGoProcess
from raftkit.worlds.go._lab_files import (
    DATA_LIMITS,
    OWN_SOURCES,
    SUBMITTED,
    LabFile,
    data_beyond_limits,
    is_lab_data,
    make_working_folder,
    read_lab_files,
    save_lab_files,
    without_secrets,
    without_teachers,
)
from raftkit.worlds.go._lab_layout import read_shape
from raftkit.worlds.go._log_code import log_code_file
from raftkit.worlds.go._modules import godebug_lines, modules_at_hand, requirements
from raftkit.worlds.go._patched_stdlib import (
    check_toolchain,
    patch_for_races,
    patch_virtual_time,
)
from raftkit.worlds.go._plain_go_test import go_test_warnings
from raftkit.worlds.go._probe_calls import ProbeSite
from raftkit.worlds.go._process import (
    Delays,
    GoProcess,
    RecordedGoProcess,
    forget_recorded_processes,
    limits_for,
    runtime_settings,
)
from raftkit.worlds.go._reader import built_edition, go_reader
from raftkit.worlds.go._refusals import refusal, unusable_for_snapshots, unusable_method
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._shared_modules import put_injected_pauses, recording_module
from raftkit.worlds.go._source import GoSource
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._toolchain import (
    Toolchain,
    find_toolchain,
    go_line,
    setting_notes,
    toolchain_for,
    use_version,
    way_to_known_go,
    why_chosen,
)
from raftkit.worlds.go._world import GoWorld, InstrumentedGoWorld, RaceGoWorld

__all__ = [
    "DATA_LIMITS",
    "FIELDS_OF_ALL",
    "NOT_OPTIMIZED",
    "NO_SERVERS",
    "OWN_SOURCES",
    "RECORDED_SERVERS",
    "RESERVED_BYTES",
    "SOURCE_NAMES",
    "SUBMITTED",
    "BuildInputs",
    "Delays",
    "FileRole",
    "GoProcess",
    "GoSource",
    "GoWorld",
    "InstrumentedGoWorld",
    "IsolatedGoProcess",
    "LabFile",
    "ProbeSite",
    "RaceGoWorld",
    "RecordedGoProcess",
    "Replacements",
    "Survey",
    "Toolchain",
    "build",
    "build_from_one_source",
    "build_instrumented",
    "build_notes",
    "build_probed",
    "build_settings",
    "built_edition",
    "cache",
    "cached",
    "check_toolchain",
    "compile_library",  # for setup.sh of the Gradescope folder
    "data_beyond_limits",
    "debugger_flags",
    "find_toolchain",
    "forget_recorded_processes",
    "go_line",
    "go_reader",
    "go_test_warnings",
    "godebug_lines",
    "inspect_module",
    "is_lab_data",
    "keep_in_cache",
    "library_mark",
    "limits_for",
    "log_code_file",
    "make_working_folder",
    "modules_at_hand",
    "own_goroutines",
    "patch_for_races",
    "patch_virtual_time",
    "program_flags",
    "put_injected_pauses",
    "put_probes",
    "put_taps",
    "read_lab_files",
    "read_shape",
    "recorder_flags",
    "recording_module",
    "refusal",
    "require_c_compiler",
    "requirements",
    "run_build",
    "runtime_settings",
    "save_lab_files",
    "setting_notes",
    "share_gob_engines",
    "toolchain_for",
    "try_build",
    "unusable_for_snapshots",
    "unusable_method",
    "use_version",
    "way_to_known_go",
    "why_chosen",
    "with_virtual_times",
    "without_fake_date",
    "without_secrets",
    "without_teachers",
]
