"""The kernel: virtual time, tasks, locks, and a private Python for each server.

It knows nothing of Raft, of networks or of suites, and it reads no real clock and no global random
source: everything follows from a seed.
"""

from raftkit.simulator._audit_hook import guard, install_guard, is_importing, refuse, unguard
from raftkit.simulator._clock_drift import TRUE_RATE, DriftingClock
from raftkit.simulator._kernel import NEVER, SLEEP, TIMED_OUT, Kernel, Task, TaskKilled, leaked_task_count
from raftkit.simulator._module_space import ModuleSpace
from raftkit.simulator._network_packages import NETWORK_PACKAGES, is_in_network_package
from raftkit.simulator._pauses import HELD_UP, PausedTurn, Pauses, Wait
from raftkit.simulator._preemption import INTERRUPTED
from raftkit.simulator._random_streams import (
    FIRST_DRAW_NS,
    BoundedRandom,
    ChosenDraws,
    DrawPlaces,
    changeable_chance,
    random_stream,
)
from raftkit.simulator._sys_modules import STUB_MODULES, current_space
from raftkit.simulator.instrument import compile_source, forget_code, instrumented
from raftkit.simulator.instrument._scopes import is_text
from raftkit.simulator.logs import OUTPUT_OF_NETWORK_PACKAGES, LogRecord, lead_pathlib_to_logs
from raftkit.simulator.stdlib._fakes import EPOCH_SECONDS, Refused
from raftkit.simulator.stdlib._locks import BaseLock, make_locks

__all__ = [
    "EPOCH_SECONDS",
    "FIRST_DRAW_NS",
    "HELD_UP",
    "INTERRUPTED",
    "NETWORK_PACKAGES",
    "NEVER",
    "OUTPUT_OF_NETWORK_PACKAGES",
    "SLEEP",
    "STUB_MODULES",
    "TIMED_OUT",
    "TRUE_RATE",
    "BaseLock",
    "BoundedRandom",
    "ChosenDraws",
    "DrawPlaces",
    "DriftingClock",
    "Kernel",
    "LogRecord",
    "ModuleSpace",
    "PausedTurn",
    "Pauses",
    "Refused",
    "Task",
    "TaskKilled",
    "Wait",
    "changeable_chance",
    "compile_source",
    "current_space",
    "forget_code",
    "guard",
    "install_guard",
    "instrumented",
    "is_importing",
    "is_in_network_package",
    "is_text",
    "lead_pathlib_to_logs",
    "leaked_task_count",
    "make_locks",
    "random_stream",
    "refuse",
    "unguard",
]
