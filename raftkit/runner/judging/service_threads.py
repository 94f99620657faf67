"""Where the threads of a key/value service and of its clerks are, for the report of a call that does not return."""

import os
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from raftkit.contract import Service
from raftkit.course.go.text import WITHOUT_GO, package_files, statement_at
from raftkit.explain.waits import FileLine, with_chains
from raftkit.model import Layer, ThreadPlace, machine_name
from raftkit.model.stack_text import StackFrame, go_function, stack_frames
from raftkit.runner.judging.first_blame import layer_of
from raftkit.support.paths import is_library_file
from raftkit.worlds import StuckThread
from raftkit.worlds.go import go_reader, without_teachers


def service_threads(
    threads: Iterable[StuckThread], service: Service, servers: int, *, isolate: bool
) -> tuple[ThreadPlace, ...]:
    """Return the innermost line of the implementation for each thread, with its chain. Equal ones are counted."""
    stacks = [
        (
            _place(thread, frames, service, servers),
            tuple(FileLine(each.file, int(each.line)) for each in frames),
        )
        for thread in threads
        if not thread.has_ended and (frames := _own_frames(thread, service))
    ]
    files = {Path(line.file) for _, stack in stacks for line in stack}
    files |= {each for file in files if file.suffix == ".go" for each in package_files(file.parent)}
    quoted = sorted(file for file in files if _may_be_quoted(file, service))
    reader = WITHOUT_GO
    if service.code.language.is_package:
        root = service.code.roots[0]
        quoted = without_teachers(quoted, root)
        reader = go_reader(root, isolate=isolate)
    return tuple(
        replace(
            place,
            count=count,
            text=statement_at(file, place.line) if (file := Path(place.file)) in quoted else "",
        )
        for place, count in Counter(with_chains(stacks, quoted, reader)).items()
    )


def _may_be_quoted(file: Path, service: Service) -> bool:
    """Quote only the user's source files: neither raftkit's own Raft, nor what a link leads to."""
    file, folders = file.resolve(), [service.code.path.parent]
    folders += [] if service.on_reference else [service.raft.path.parent]
    return file.suffix in (".py", ".go") and any(file.is_relative_to(each.resolve()) for each in folders)


def _own_frames(thread: StuckThread, service: Service) -> list[StackFrame]:
    """Return the implementation's frames, the innermost first. Python lists that one last."""
    frames = [each for each in stack_frames(thread.stack) if each.is_caller and _is_own(each.file, service)]
    return frames[::-1] if frames and frames[0].function else frames


def _place(thread: StuckThread, frames: list[StackFrame], service: Service, servers: int) -> ThreadPlace:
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
