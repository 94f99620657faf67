"""Where the goroutines of a test stood at its end: the test's own, and those in the student's code, in groups."""

from dataclasses import dataclass
from pathlib import Path

from raftkit.course.editions import folders_of
from raftkit.course.forks import fork_of
from raftkit.course.go.course_files import is_course_file
from raftkit.model.stack_text import go_function
from raftkit.support.text import pluralize
from raftkit.worlds.go import own_goroutines

MOST_DUMPED = 5_000
"""The goroutines that Go prints at the end of a test in virtual time, the oldest first: ``raftkitMostDumped``."""
MOST_GROUPS = 12
MOST_FRAMES = 4
_LOCKS = ("sync.Mutex", "sync.RWMutex", "semacquire")
IN_RPC = "in an RPC"
_RUNNING = ("running", "runnable")
_SUSPECTS = (*_RUNNING, *_LOCKS, "chan send", "chan receive", "select", IN_RPC, "sync.")
"""How the states begin, the likeliest cause of a hang first. Goroutines that sleep come last."""


@dataclass(frozen=True, slots=True)
class Frame:
    """A call in the lab's module: ``Clerk.Get`` at ``kvraft/client.go:60``."""

    function: str
    place: str
    is_students: bool

    def __str__(self) -> str:
        return f"{self.function} at {self.place}"

    @property
    def line(self) -> str:
        """Its line in a stack."""
        return f"    {self.place}  {self.function}"


@dataclass(frozen=True, slots=True)
class Stack:
    """A goroutine: its state as Go says it, and its calls in the lab's module, the innermost first."""

    state: str
    frames: tuple[Frame, ...]

    @property
    def students(self) -> tuple[Frame, ...]:
        """Its calls in the student's code."""
        return tuple(frame for frame in self.frames if frame.is_students)

    @property
    def waits_for_lock(self) -> bool:
        return self.state.startswith(_LOCKS)

    @property
    def is_client(self) -> bool:
        """Whether the tester has called the student's code, and waits for it to return."""
        file = self.frames[-1].place.rpartition(":")[0] if self.students else ""
        return file.endswith(("_test.go", "/test.go")) or file.partition("/")[0] in folders_of("kvtest")

    @property
    def testers_place(self) -> str:
        """The line of the tester that has called the student's code, or else waits itself."""
        outermost = max((at for at, frame in enumerate(self.frames) if frame.is_students), default=-1)
        return next((frame.place for frame in self.frames[outermost + 1 :]), "")


def read_stacks(dump: str, root: Path) -> list[Stack]:
    """Return the goroutines that have a call in the module at ``root``; those that run come first."""
    network = fork_of(root / "raft").network

    def frame(function: str, place: str) -> Frame:
        is_courses = place.startswith(f"{network}/") or is_course_file(place.rpartition(":")[0])
        return Frame(go_function(function), place, not is_courses)

    stacks = []
    for each in own_goroutines(dump, root):
        frames = tuple(
            frame(function, place.removeprefix(f"{root}/"))
            for function, place in each.frames
            if not function.startswith("created by ")
        )
        state = each.state.partition(",")[0]
        state = IN_RPC if each.is_in_rpc and state not in _RUNNING else state
        stacks += [Stack(state, frames)] if frames else []
    return stacks


def is_cut(dump: str) -> bool:
    """Whether a test may have had more goroutines than its dump shows."""
    return dump.count("\ngoroutine ") + dump.count("\nkilled goroutine ") >= MOST_DUMPED


def stack_of_test(stacks: list[Stack], test: str) -> Stack | None:
    """Return the goroutine that runs the test's function."""
    return next((stack for stack in stacks if stack.frames[-1].function == test), None)


def stack_text(heading: str, stack: Stack) -> str:
    """Return one goroutine, with all its calls."""
    return "\n".join([f"{heading} [{stack.state}]", *(frame.line for frame in stack.frames[:20])])


def waiting_text(stacks: list[Stack]) -> str:
    """Return the goroutines in the student's code. Those that wait in the same way at one line are a group."""
    groups = _groups(stacks)
    lines = []
    for first, *others in groups[:MOST_GROUPS]:
        lines.append(f"{pluralize(1 + len(others), 'goroutine')} [{first.state}]")
        lines += [frame.line for frame in first.students[:MOST_FRAMES]]
    if len(groups) > MOST_GROUPS:
        lines.append(f"and {pluralize(len(groups) - MOST_GROUPS, 'other group')} of goroutines")
    return "\n".join(lines)


def waiting_client(stacks: list[Stack]) -> str:
    """Return a sentence about a call of the tester that has not returned; empty if there is none."""
    clients = [group[0] for group in _groups(stacks) if group[0].is_client]
    return f"a call of the tester is still in {clients[0].students[-1]}" if clients else ""


def waiting_for_locks(stacks: list[Stack], *, is_cut: bool = False) -> str:
    """Return a sentence about the largest group that waits for a lock; empty if there is none."""
    groups = [group for group in _groups(stacks) if group[0].waits_for_lock]
    if not groups:
        return ""
    group = max(groups, key=len)
    who = "a goroutine waits" if len(group) == 1 else f"{len(group):,} goroutines wait"
    return f"{'at least ' * is_cut}{who} for a lock in {group[0].students[0]}"


def _groups(stacks: list[Stack]) -> list[list[Stack]]:
    """The tester's calls come first, because the test waits for them."""
    groups: dict[tuple[bool, str, str], list[Stack]] = {}
    for stack in stacks:
        if students := stack.students:
            groups.setdefault((stack.is_client, stack.state, students[0].place), []).append(stack)
    return [
        groups[key]
        for key in sorted(groups, key=lambda key: (not key[0], _rank(key[1]), -len(groups[key]), key))
    ]


def _rank(state: str) -> int:
    return next((rank for rank, start in enumerate(_SUSPECTS) if state.startswith(start)), len(_SUSPECTS))
