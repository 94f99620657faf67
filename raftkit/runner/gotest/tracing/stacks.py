"""Where the goroutines were at the end of an instrumented run, by the machines and calls of its trace."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from raftkit.course.go.course_files import is_course_file
from raftkit.course.go.text import GoReader, package_files, read_text, statement_at
from raftkit.explain.waits import FileLine, with_chains
from raftkit.model import Code, CodeBasis, SourceLine, ThreadPlace, machine_name
from raftkit.runner.gotest.goroutines import Stack, read_stacks
from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.tapped_run import TappedRun
from raftkit.support.text import shorten
from raftkit.trace import OperationCalled, RpcSent
from raftkit.trace.history import RunHistory

SHOWN_LINES, LONGEST_LINE = 4, 200


@dataclass(frozen=True, slots=True, kw_only=True)
class FinalStacks:
    """The goroutines that are in the student's code.

    Attributes:
        last: The one that has ended the test, as by a panic.
        tests: The one that runs the test's function.
    """

    threads: Sequence[ThreadPlace] = ()
    last: ThreadPlace | None = None
    tests: ThreadPlace | None = None


def final_stacks(
    run: TappedRun, history: RunHistory, root: Path, raft: Path, go: GoReader, *, shows_source: bool
) -> FinalStacks:
    """Read the stacks of a run whose whole trace is ``history``. ``raft`` is the folder of the module's Raft.

    Without ``shows_source``, as in a grading, no line is quoted. A lab can forge its stacks, and so name a line of a
    hidden test or of its data.
    """
    reader = _PlaceReader(run, history, root, raft, shows_source)
    places = [(tap, reader.place(tap)) for tap in run.goroutines]
    stacks = [(place, reader.lines(tap)) for tap, place in places if place]
    folders = {Path(place.file).parent for place, _ in stacks} if shows_source else set()
    files = [
        file
        for folder in sorted(folders)
        for file in package_files(folder)
        if file.resolve().is_relative_to(root.resolve()) and not is_course_file(str(file.relative_to(root)))
    ]
    return FinalStacks(
        threads=with_chains(stacks, files, go),
        last=places[0][1] if places else None,
        tests=next((place for tap, place in places if tap.is_test), None),
    )


def source_at(thread: ThreadPlace) -> Code:
    """Return the line at which a goroutine has ended the process, below the lines that mostly have the condition."""
    texts = read_text(Path(thread.file)).split("\n")[: thread.line] if thread.text else []
    lines: list[SourceLine] = []
    for number, text in reversed([*enumerate(texts, 1)][-SHOWN_LINES:]):
        lines.insert(
            0,
            SourceLine(
                file=thread.file, line=number, function=thread.function, text=shorten(text, LONGEST_LINE)
            ),
        )
        if text.startswith("func "):
            break
    return Code(
        file=thread.file,
        line=thread.line,
        function=thread.function,
        lines=tuple(lines),
        basis=CodeBasis.CRASH,
    )


class _PlaceReader:
    def __init__(
        self, run: TappedRun, history: RunHistory, root: Path, raft: Path, shows_source: bool
    ) -> None:
        self._shows_source = shows_source
        self._root, self._raft, self._size = root, raft, history.size
        names = run.layout.servers
        self._servers = {number: names.index(each.name) for number, each in run.layout.instances.items()}
        self._targets = {each.call: each.target for each in history.events if type(each) is RpcSent}
        self._clerks = {
            each.operation + 1: history.size + each.client for each in history.all(OperationCalled)
        }
        # Thousands of goroutines may have the same stack.
        self._read_stacks, self._statement_at = cache(read_stacks), cache(statement_at)

    def place(self, tap: taps.FinalStack) -> ThreadPlace | None:
        stacks = self._stacks(tap)
        if not stacks or not (frames := stacks[0].students):
            return None
        files = [self._root / each.place.rpartition(":")[0] for each in frames]
        if not files[0].resolve().is_relative_to(self._root.resolve()):  # a lab can forge its stacks
            return None
        line, machine = int(frames[0].place.rpartition(":")[2]), self._machine(tap)
        return ThreadPlace(
            machine=machine,
            owner="the test" if machine is None else machine_name(machine, self._size),
            state=stacks[0].state,
            file=str(files[0]),
            line=line,
            function=frames[0].function,
            text=self._statement_at(files[0], line) if self._shows_source else "",
            operation=tap.operation - 1,
            is_handler=tap.request > 0,
            is_inside_raft=files[0].parent == self._raft,
            is_rafts=all(each.parent == self._raft for each in files),
        )

    def lines(self, tap: taps.FinalStack) -> tuple[FileLine, ...]:
        """Return the student's lines in the stack of a goroutine that has a place."""
        places = (each.place.rpartition(":") for each in self._stacks(tap)[0].students)
        return tuple(FileLine(f"{self._root}/{file}", int(number)) for file, _, number in places)

    def _stacks(self, tap: taps.FinalStack) -> list[Stack]:
        return self._read_stacks(tap.stack.decode("utf-8", "replace"), self._root)

    def _machine(self, tap: taps.FinalStack) -> int | None:
        """A server without a Raft has no number in the taps, but its handlers are known by their requests."""
        if tap.request in self._targets:
            return self._targets[tap.request]
        if tap.is_test:  # after a panic, its context is that of the last server that its cleanup has stopped
            return self._clerks.get(tap.operation)
        return self._servers.get(tap.server, self._clerks.get(tap.operation))
