"""A line of a log: one event as people read it, before it is laid out."""

from dataclasses import dataclass, field
from enum import Enum, auto

from raftkit.model import machine_name
from raftkit.trace import Logged


class LineStyle(Enum):
    """How a line is drawn."""

    PLAIN = auto()
    QUIET = auto()
    """Routine: drawn dim."""
    STATE = auto()
    """A server's new term or role."""
    BAD = auto()
    """Something broke."""
    STEP = auto()
    """A rule across the page: the test goes on."""
    SUBSTEP = auto()
    """A step inside a step: less of a rule."""
    CLIENT = auto()
    """A line across the page: what a client of a workload asks for, or is told."""
    FAULT = auto()
    """A rule: servers and links go or come back."""
    TEST = auto()
    """A rule: the test begins, or ends well."""
    FAILURE = auto()
    """A rule: the test ends otherwise."""
    RAW = auto()
    """A line that is no event, as it was."""

    @property
    def is_wide(self) -> bool:
        """Whether it goes across all columns."""
        return self in _WIDE


_WIDE = frozenset(
    {
        LineStyle.STEP,
        LineStyle.SUBSTEP,
        LineStyle.CLIENT,
        LineStyle.FAULT,
        LineStyle.TEST,
        LineStyle.FAILURE,
        LineStyle.RAW,
    }
)


@dataclass(slots=True)
class Line:
    """One line.

    Attributes:
        at_ns: When, in virtual time.
        topic: Mostly four letters, such as ``VOTE``.
        text: What happened; safe to print.
        look: How it is drawn.
        server: In whose column; None for a line across the page.
        target: The receiver of an RPC.
        term: The term that it is about, where that is known.
        fate: What became of an RPC.
        is_good: Whether that is what the caller hoped for.
        is_settled: Whether the fate is known.
        was_shown: Whether it could wait no longer for its fate. That then gets a line of its own.
        is_timed: Whether the line itself said when it happened.
        run: Indexes and commands that were applied, one after the other.
        change: What the test did to the servers in ``changed``, such as ``cut off``.
        life: What each server's lifeline looks like at that moment, one character a server.
        servers: How many servers there are, if the run has clerks, too; else 0.
        logged: The event, if the line is the implementation's own.
        is_from_text_log: Whether it comes from a Go lab's log, and not from a trace.
        labels: Further words by which a filter may choose it, such as its level.
    """

    at_ns: int
    topic: str
    text: str
    look: LineStyle = LineStyle.PLAIN
    server: int | None = None
    target: int | None = None
    term: int | None = None
    fate: str = ""
    is_good: bool = True
    is_settled: bool = True
    was_shown: bool = False
    is_timed: bool = True
    run: list[tuple[int, str]] = field(default_factory=list)
    change: str = ""
    changed: tuple[int, ...] = ()
    life: str = ""
    servers: int = 0
    logged: Logged | None = None
    is_from_text_log: bool = False
    labels: frozenset[str] = frozenset()

    def name(self, machine: int | None) -> str:
        """``S2`` or ``C0``."""
        return machine_name(machine, self.servers) if self.servers and machine is not None else f"S{machine}"

    @property
    def words(self) -> str:
        """The whole line but its time and topic, and what it leaves out: what a pattern is looked for in."""
        if self.server is None:
            return self.text
        if self.run:
            return f"S{self.server} {self.text}  " + " ".join(command for _, command in self.run)
        who = self.name(self.server) + ("" if self.target is None else f" → S{self.target}")
        return f"{who} {self.text}  {self.fate}" if self.fate else f"{who} {self.text}"


# -- Merging similar lines
# For example, ``S1, S2 cut off`` or ``applies 317..365: 5517 3308 … 230``.


_SHOWN = 4
"""Commands that are shown of a run of them, beside the last."""


def may_grow(line: Line) -> bool:
    """Whether the next line may be joined to this one."""
    return line.look is LineStyle.FAULT or bool(line.run)


def join(line: Line, following: Line) -> bool:
    """Make two lines one, if they say the same; return whether they do."""
    if following.look is LineStyle.FAULT and line.look is LineStyle.FAULT:
        return _join_faults(line, following)
    if following.run and line.run and following.server == line.server:
        return _join_runs(line, following)
    return False


def _join_faults(line: Line, following: Line) -> bool:
    if not line.change or line.change != following.change or following.changed[0] in line.changed:
        return False
    line.changed += following.changed
    line.text = f"{', '.join(map(line.name, line.changed))} {line.change}"
    return True


def _join_runs(line: Line, following: Line) -> bool:
    index, command = following.run[0]
    if index != line.run[-1][0] + 1:
        return False
    line.run.append((index, command))
    commands = [command for _, command in line.run]
    if len(commands) > _SHOWN + 1:
        commands[_SHOWN:-1] = ["…"]
    line.text = f"applies {line.run[0][0]}..{index}: {' '.join(commands)}"
    return True
