"""Where the threads of a key/value service and of its clerks are, for the report of a call that does not return."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from raftkit.contract import Service
from raftkit.course.go.text import statement_at
from raftkit.model import Layer, ThreadPlace, machine_name
from raftkit.model.stack_text import go_function, stack_frames
from raftkit.runner.first_blame import layer_of
from raftkit.worlds import StuckThread


def service_threads(
    threads: Iterable[StuckThread], service: Service, servers: int
) -> tuple[ThreadPlace, ...]:
    """Return the innermost line of the implementation for each thread. Equal ones are counted."""
    places = Counter(_place(each, service, servers) for each in threads if not each.has_ended)
    return tuple(
        replace(place, count=count, text=statement_at(Path(place.file), place.line))
        for place, count in places.items()
        if place
    )


def _place(thread: StuckThread, service: Service, servers: int) -> ThreadPlace | None:
    frames = [each for each in stack_frames(thread.stack) if each.is_caller and layer_of(each, service)]
    if not frames:
        return None
    innermost = frames[-1] if frames[0].function else frames[0]  # only Python's frames have a function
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
        is_inside_raft=layer_of(innermost, service) is not Layer.SERVICE,
        is_rafts=all(layer_of(each, service) is Layer.RAFT for each in frames),
    )
