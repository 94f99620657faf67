"""Where the servers of a test live: in this process, in locked ones or in Go's, together or apart."""

import os
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from random import Random
from typing import TYPE_CHECKING, cast

from raftkit.contract import Location
from raftkit.runner import progress
from raftkit.runner.go_lab import go_worlds, refuse_mode
from raftkit.runner.isolation import SharedWatchdog, hidden_from, isolated_worlds
from raftkit.runner.request import RunRequest
from raftkit.runner.secret_seeds import seed_for_servers
from raftkit.suite import Test
from raftkit.worlds import PerServerWorld, SingleServerWorld, World
from raftkit.worlds.faster_clocks import FasterClocks
from raftkit.worlds.inline import InlineWorld
from raftkit.worlds.program import LockedProgram, ProgramProcess, ProgramWorld
from raftkit.worlds.sandbox import startup_progress

if TYPE_CHECKING:
    from raftkit.runner.debugger import DebuggedServers, TimeDebugger

SEED_BITS = 32
"""So many fit into a number of any language."""


def make_world(request: RunRequest, test: Test, seed: str, debugger: "TimeDebugger | None") -> World:
    """Where the servers live: here, in locked processes, in Go's or in programs; in one world or each in its own."""
    location = request.location
    schedule = test.schedule_in(request.mode.schedule)
    make: Callable[[str], SingleServerWorld]
    refuse_mode(location, request.mode, debugged=debugger is not None)
    if location.is_go:
        make = go_worlds(
            request, location, servers=test.servers if request.mode.apart else 1, schedule=schedule
        )
    elif location.is_program:
        make = program_worlds(request, location, servers=test.servers)
    elif request.mode.isolate and debugger is None:
        make = isolated_worlds(
            request,
            location,
            servers=test.servers if request.mode.apart else 1,
            deviations=test.deviations,
            schedule=schedule,
        )
    else:
        instrument = request.mode.instrumentation
        make = partial(
            InlineWorld,
            location,
            instrument=instrument,
            debugger=debugger,
            deviations=test.deviations,
            schedule=schedule,
        )
    world: World
    if request.mode.apart or location.is_program:
        world = PerServerWorld(
            lambda server, life: make(seed_for_servers(f"{seed}/server/{server}/{life}", schedule))
        )
    else:
        world = make(seed_for_servers(seed, schedule))
    return world if request.mode.clock_factor == 1 else FasterClocks(world, request.mode.clock_factor)


def debugged_servers(world: World) -> "DebuggedServers":
    """What a debugger may ask of a world of this process."""
    from raftkit.runner.debugger import DebuggedServers  # pdb and more: only who debugs needs it

    inner, factor = (world.inner, world.factor) if isinstance(world, FasterClocks) else (world, 1)
    return DebuggedServers(
        lambda: cast("list[InlineWorld]", inner.members if isinstance(inner, PerServerWorld) else [inner]),
        clock_factor=factor,
    )


def program_worlds(request: RunRequest, location: Location, *, servers: int) -> Callable[[str], ProgramWorld]:
    """What makes the world of one server; those of a test share its limits."""
    limits = replace(request.limits, memory_bytes=request.limits.memory_bytes // servers)
    spent: dict[int, float] = {}
    watch = partial(SharedWatchdog, limits, spent)
    start: Callable[[], ProgramProcess | LockedProgram]
    if request.mode.isolate:
        progress.progress = startup_progress  # until there is a world that moves
        hidden = (*hidden_from(request), f"{os.getcwd()}/.raftkit")
        start = partial(LockedProgram, location.path, hidden, limits, watch)
    else:
        start = partial(ProgramProcess, location.path, limits, watch)
    return lambda seed: ProgramWorld(start, Random(f"{seed}/program").getrandbits(SEED_BITS))
