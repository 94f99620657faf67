"""Where the threads of a key/value service and of its clerks are, for the report of a call that does not return."""

import os
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from raftkit.contract import Service
from raftkit.course.go.text import statement_at
from raftkit.model import Layer, ThreadPlace, machine_name
from raftkit.model.stack_text import go_function, stack_frames
from raftkit.runner.first_blame import layer_of
from raftkit.support.paths import is_library_file
from raftkit.worlds import StuckThread


def service_threads(
    threads: Iterable[StuckThread], service: Service, servers: int
) -> tuple[ThreadPlace, ...]:
    """Return the innermost line of the implementation for each thread. Equal ones are counted."""
    places = Counter(_place(each, service, servers) for each in threads if not each.has_ended)
    return tuple(
        replace(place, count=count, text=_source(place, service)) for place, count in places.items() if place
    )


def _source(place: ThreadPlace, service: Service) -> str:
    """Quote only the user's source files: neither raftkit's own Raft, nor what a link leads to."""
    file, folders = Path(place.file).resolve(), [service.code.path.parent]
    folders += [] if service.on_reference else [service.raft.path.parent]
    is_own = file.suffix in (".py", ".go") and any(file.is_relative_to(each.resolve()) for each in folders)
    return statement_at(file, place.line) if is_own else ""


def _place(thread: StuckThread, service: Service, servers: int) -> ThreadPlace | None:
    frames = [each for each in stack_frames(thread.stack) if each.is_caller and _is_own(each.file, service)]
    if not frames:
        return None
    if frames[0].function:  # Python lists the innermost frame last
        frames.reverse()
    # A file of neither layer, such as a helper module, works for its caller.
    innermost, layers = frames[0], [layer_of(each, service) for each in frames]
    function = innermost.function or go_function(
        thread.stack.partition(innermost.file)[0].strip().split("\n")[-1]
    )
    return ThreadPlace(
        machine=thread.server,
        owner=machine_name(thread.server, servers),
        state=thread.waits_for,
        file=innermost.file,
        line=int(innermost.line),
        function=function,
        is_handler=thread.asked_ns >= 0 and thread.server < servers,
        is_inside_raft=Layer.RAFT in layers or Layer.UNDECIDED in layers,
        is_rafts=layers[-1] is Layer.RAFT,
    )


def _is_own(file: str, service: Service) -> bool:
    """An implementation can forge its stacks, and must not get a line of any other file into its report."""
    path, folders = Path(os.path.abspath(file)), (service.code.path.parent, service.raft.path.parent)
    return (
        path.suffix in (".py", ".go") and not is_library_file(file) and any(map(path.is_relative_to, folders))
    )
