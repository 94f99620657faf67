"""Makes chains where only stacks are known, as for a service. The source tells which locks a thread must hold."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path

from raftkit.course.go.locks import FOR_READING, Locks, held_locks
from raftkit.course.go.reader import GoReader
from raftkit.course.go.text import read_text
from raftkit.course.python_tree import outline_of_text
from raftkit.explain.waits._chain import Thread, WaitGraph
from raftkit.explain.waits._source import FileLine, Source
from raftkit.explain.waits._statements import Blocking
from raftkit.model import ThreadPlace


def with_chains(
    stacks: Sequence[tuple[ThreadPlace, tuple[FileLine, ...]]], files: Sequence[Path], reader: GoReader
) -> list[ThreadPlace]:
    """Return the places of threads, with a chain for those that are blocked. Only ``files`` are read and quoted."""
    source = _read_source(files, reader)

    @cache
    def thread_of(machine: int | None, stack: tuple[FileLine, ...], is_blocked: bool) -> Thread:
        kinds = {each.kind: each.name for each in source.awaited_at(stack[0])}
        wanted = kinds.get(Blocking.LOCK) if is_blocked else None
        return Thread(
            machine=machine,
            stack=stack,
            wanted_lock=_key(source, stack[0], wanted) if wanted else "",
            # A wait on a condition releases a lock, and the source does not say which one.
            held_locks=frozenset() if Blocking.WAIT in kinds else _held(stack, source, reader),
        )

    threads = [thread_of(place.machine, stack, place.is_blocked) for place, stack in stacks]
    chain_behind = cache(WaitGraph(threads, source).chain_behind)
    return [
        replace(place, chain=chain_behind(thread)) if place.is_blocked and source.text(stack[0]) else place
        for (place, stack), thread in zip(stacks, threads, strict=True)
    ]


def _read_source(files: Sequence[Path], reader: GoReader) -> Source:
    texts = {str(file): read_text(file) for file in files}
    outlines = {
        str(each.path): each.outline for each in reader.files(file for file in files if file.suffix == ".go")
    }
    outlines |= {file: outline_of_text(text) for file, text in texts.items() if file.endswith(".py")}
    return Source({file: text.split("\n") for file, text in texts.items()}, outlines)


def _held(stack: tuple[FileLine, ...], source: Source, reader: GoReader) -> frozenset[str]:
    """Return the keys of the locks that are held on every path to the lines of a stack."""
    held: dict[str, str] = {}  # the name for each key
    for line in filter(source.text, reversed(stack)):
        if line.file.endswith(".go"):
            file = reader.file(Path(line.file))
            names = held_locks(file, file.start_of(line.number), Locks(held.values()))
            held = {key: name for key, name in held.items() if name in names}
            names -= set(held.values())
        else:
            names = Locks(source.locks_around(line))
        held |= {_key(source, line, name.removesuffix(FOR_READING)): name for name in names}
    return frozenset(held)


def _key(source: Source, line: FileLine, name: str) -> str:
    """A service and its Raft may both have a ``self.lock``. They are two packages in Go, and two files in Python."""
    return (
        f"{Path(line.file).parent if line.file.endswith('.go') else line.file} {source.lock_at(line, name)}"
    )
