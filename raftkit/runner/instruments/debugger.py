"""A debugger that stops time: pdb inside an implementation's own frame, while nothing moves.

Virtual time passes only when the kernel runs, so no server times out while the user thinks, and what
was looked at changes nothing: after ``continue`` the run ends as it would have.
"""

import pdb
import re
import sys
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from types import FrameType
from typing import IO, Any, cast

from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RaftkitError
from raftkit.model import MS, SECOND, Result, seconds
from raftkit.runner.instruments.line_visits import LineStop, Visit, line_tracer
from raftkit.simulator import Task
from raftkit.support.paths import is_implementation_file
from raftkit.worlds import PerServerWorld, StuckThread, World
from raftkit.worlds.faster_clocks import FasterClocks
from raftkit.worlds.python import PythonWorld

_WORD = re.compile(r"[A-Za-z0-9_]+")
_TIME = re.compile(r"(?:t=)?(\d{1,9}(?:\.\d+)?)(s|ms)")
_SERVER = re.compile(r"[Ss]?(\d{1,9})")


def parse_time(text: str) -> int | None:
    """Read ``2.310s`` or ``850ms`` as nanoseconds; None for anything else."""
    found = _TIME.fullmatch(text.strip())
    return round(float(found[1]) * (SECOND if found[2] == "s" else MS)) if found else None


def _parse_server(text: str) -> int | None:
    found = _SERVER.fullmatch(text.strip())
    return int(found[1]) if found else None


@dataclass(frozen=True, slots=True)
class Condition:
    """A log line or an RPC to stop at: ``VOTE server=2 term=4``, ``append_entries server=0``.

    Attributes:
        name: A topic, or the name of a handler.
        fields: What must be equal: ``server``, and fields of the line or of the arguments.
    """

    name: str
    fields: Mapping[str, str]

    @staticmethod
    def parse(text: str) -> "Condition":
        """Read a condition.

        Raises:
            RaftkitError: It is not of that form.
        """
        name, *rest = text.split() or [""]
        pairs = [part.partition("=") for part in rest]
        fields = {key: value for key, _, value in pairs}
        server = _parse_server(fields.get("server", "0"))
        if not _WORD.fullmatch(name) or not all(map(all, pairs)) or server is None:
            raise RaftkitError(
                f"--break-on {text!r} is not understood: write a log topic or the name of a handler, then conditions, "
                "for example 'VOTE server=2 term=4' or 'append_entries server=0'"
            )
        return Condition(name, fields | {"server": str(server)} if "server" in fields else fields)

    def fits(self, name: str, server: int, values: Mapping[str, Any]) -> bool:
        """Whether something that happens on a server is what is waited for."""
        if name.lower() != self.name.lower():
            return False
        known = {"server": server, **values}
        return all(str(known.get(key)) == wanted for key, wanted in self.fields.items())


@dataclass(frozen=True, slots=True, kw_only=True)
class Breakpoints:
    """Where to stop.

    Attributes:
        at_ns: A moment of virtual time, or None.
        server: At that moment, only in code of this server; None for the first server that runs.
        on: What to stop at, each time that it happens.
        line: One execution of a line, or None.
    """

    at_ns: int | None = None
    server: int | None = None
    on: tuple[Condition, ...] = field(default=())
    line: LineStop | None = None


class DebuggedServers:
    """Where the servers live that are debugged: all in one world of this process, or each in one of its own."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._clock_factor = 1  # how much faster time passes in them than in the test, whose time is shown
        if isinstance(world, FasterClocks):
            self._world, self._clock_factor = world.inner, world.factor

    def _worlds(self) -> list[PythonWorld]:
        worlds = self._world.members if isinstance(self._world, PerServerWorld) else [self._world]
        return cast("list[PythonWorld]", worlds)

    @property
    def now_ns(self) -> int:
        """The time of the world that is running; no other world is ahead of it."""
        return max(world.kernel.now_ns for world in self._worlds()) // self._clock_factor

    @cached_property
    def roots(self) -> tuple[str, ...]:
        """The implementation's own folders."""
        return tuple(str(Path(root).resolve()) for root in self._worlds()[0].location.roots)

    def threads(self) -> list[StuckThread]:
        """Every thread of every server."""
        return [thread for world in self._worlds() for thread in world.threads()]

    def timers(self) -> list[tuple[int, Task]]:
        """Tasks that go on by themselves, and when, soonest first."""
        timers = [timer for world in self._worlds() for timer in world.kernel.timers()]
        timers.sort(key=lambda timer: timer[0])
        return [(at_ns // self._clock_factor, task) for at_ns, task in timers]


class TimeDebugger:
    """Stops a run where it was asked to.

    Args:
        stdin, stdout: The person; the terminal by default.
        is_dry_run: Never stop, and only note where it could.

    Attributes:
        visits: Each execution of the line in ``breaks`` so far.
        steps: In a dry run, each time that a thread went on inside the implementation's code.
    """

    def __init__(
        self,
        breaks: Breakpoints,
        *,
        stdin: IO[str] | None = None,
        stdout: IO[str] | None = None,
        is_dry_run: bool = False,
    ) -> None:
        self._at_ns = breaks.at_ns
        self._breaks = breaks
        self._stdin = stdin
        self._stdout = stdout
        self._world: DebuggedServers | None = None
        self._group: RaftGroup | None = None
        self._every_step = False
        self._quits = self._starts_again = False
        self._is_dry_run = is_dry_run
        self._server, self._running_server = breaks.server, breaks.server
        self._is_going_back = False
        self.has_stopped = False
        self.visits: list[Visit] = []
        self.steps: list[Visit] = []

    def run(self, run_test: Callable[[], Result]) -> Result | None:
        """Run the test, and again whenever the user goes back in time. Return None if the user quits."""
        tracer = sys.gettrace()
        while True:
            try:
                result = run_test()
            except KeyboardInterrupt:
                if not self._quits:
                    raise
            finally:
                sys.settrace(tracer)
            if not self._starts_again:
                return None if self._quits else result
            self._quits = self._starts_again = False
            self._breaks = replace(self._breaks, line=None)

    def attach(self, group: RaftGroup) -> None:
        """Learn what is debugged, once it has been built."""
        self._world, self._group = DebuggedServers(group.cluster.world), group
        self.visits.clear()  # those of a try that did not count
        self.steps.clear()
        if self._breaks.line is not None:
            sys.settrace(line_tracer(self._breaks.line, self._on_visit))

    # -- what the world tells ------------------------------------------------

    def before_step(self, task: Task) -> None:
        """Stop at a moment: in the first thread that goes on inside the implementation's code."""
        if self._quits:
            raise KeyboardInterrupt
        self._running_server = self._server_of(task)
        if self._is_dry_run or self._is_due:
            frame = self._own_frame(task.glet.gr_frame if task.glet is not None else None)
            if frame is not None and self._reaches_moment():
                self._stop(frame, f"thread {task.name!r} of S{self._running_server} continues")

    @property
    def _is_due(self) -> bool:
        if self._world is None or self._quits or self._server not in (None, self._running_server):
            return False
        return self._every_step if self._at_ns is None else self._world.now_ns >= self._at_ns

    def _reaches_moment(self) -> bool:
        """Note that the implementation's code is about to run; return whether a stop at a moment happens here."""
        assert self._world is not None
        if self._is_dry_run:
            self.steps.append(Visit(self._world.now_ns, self._running_server))
        if is_due := self._is_due:
            self._at_ns, self._every_step, self._is_going_back = None, False, False
        return is_due

    def _on_visit(self, frame: FrameType) -> None:
        assert self._world is not None
        visit, line = Visit(self._world.now_ns, self._running_server), self._breaks.line
        self.visits.append(visit)
        if line is not None and len(self.visits) == line.visit and self._may_stop:
            self._stop_at_line(frame, f"S{self._running_server} is about to run this line")
        elif line is not None and line.sought and visit.follows(line.sought):
            sys.settrace(None)  # tracing makes a run several times as slow

    def _stop_at_line(self, frame: FrameType, why: str) -> None:
        session = self._session(why)
        session.set_trace(frame)
        session.trace_dispatch(frame, "line", None)  # by itself, pdb would wait for the next line

    def on_log(self, server: int, topic: str, fields: dict[str, Any]) -> None:
        """Stop at a log line."""
        if any(condition.fits(topic, server, fields) for condition in self._breaks.on):
            self._stop(self._own_frame(sys._getframe()), f"S{server} logs {topic}")

    def on_breakpoint(self) -> None:
        """Stop at ``breakpoint()``."""
        self._stop(self._own_frame(sys._getframe()), "breakpoint()")

    def handle(self, server: int, method: str, args: Any, handler: Callable[[Any], Any]) -> Any:
        """Stop at a handler's first line."""
        values = _fields(args)
        fits = any(condition.fits(method, server, values) for condition in self._breaks.on)
        if self._reaches_moment() or (fits and self._may_stop):
            session = self._session(f"S{server} handles {method}")
            return session.runcall(handler, args)
        return handler(args)

    def before_handler(self, server: int, method: str, call: int) -> None:
        """Stop at the first line of an app's handler: the next of its functions that a package calls."""
        assert self._group is not None
        shown = (each.shown for each, _ in self._group.cluster.network.in_flight() if each.wire == call)
        values = _fields(next(shown, {})) if self._breaks.on else {}
        fits = any(condition.fits(method, server, values) for condition in self._breaks.on)

        def on_call(frame: FrameType, *_: object) -> Any:
            is_new = frame.f_lineno == frame.f_code.co_firstlineno  # a coroutine that goes on is called, too
            is_entry = self._own_frame(frame) is frame and self._own_frame(frame.f_back) is not frame.f_back
            return on_line if is_new and is_entry and self._running_server == server else None

        def on_line(frame: FrameType, *_: object) -> Any:
            self._stop_at_line(frame, f"S{server} handles {method}")
            return frame.f_trace

        if self._reaches_moment() or (fits and self._may_stop):
            sys.settrace(on_call)

    # -- inside --------------------------------------------------------------

    def step_event(self) -> None:
        """Stop again at the next step of any thread."""
        self._every_step = True

    def quit(self) -> None:
        """End the run before anything else happens."""
        self._quits = True

    def until(self, at_ns: int, server: int | None = None) -> None:
        """Stop again at another moment. For an earlier one, the test ends, and :meth:`run` starts it again."""
        assert self._world is not None
        self._at_ns, self._server = at_ns, self._breaks.server if server is None else server
        if at_ns < self._world.now_ns:
            self._quits = self._starts_again = self._is_going_back = True

    @property
    def _may_stop(self) -> bool:
        return not (self._is_dry_run or self._quits or self._is_going_back)

    def _stop(self, frame: FrameType | None, why: str) -> None:
        if frame is not None and self._may_stop:
            session = self._session(why)
            session.begins_in = frame
            session.set_trace(frame)

    def _session(self, why: str) -> "Session":
        assert self._world is not None
        assert self._group is not None
        self.has_stopped = True
        return Session(self, self._world, self._group, why, self._stdin, self._stdout)

    def _server_of(self, task: Task) -> int | None:
        group = task.group
        return group[0] if isinstance(group, tuple) else None

    def _own_frame(self, frame: FrameType | None) -> FrameType | None:
        """The innermost frame in the implementation's own files."""
        assert self._world is not None
        roots = self._world.roots
        while frame is not None:
            if is_implementation_file(frame.f_code.co_filename, roots):
                return frame
            frame = frame.f_back
        return None


class Session(pdb.Pdb):
    """pdb with commands for the simulated world."""

    def __init__(
        self,
        debugger: TimeDebugger,
        world: DebuggedServers,
        group: RaftGroup,
        why: str,
        stdin: IO[str] | None,
        stdout: IO[str] | None,
    ) -> None:
        super().__init__(
            stdin=stdin, stdout=stdout, nosigint=True, skip=["raftkit.*", "structlog.*", "greenlet"]
        )
        if stdin is not None:
            self.use_rawinput = False
        self._debugger = debugger
        self._world = world
        self._group = group
        self._cluster = group.cluster
        self._why: str | None = why
        self.begins_in: FrameType | None = None
        """Where to stop first. Python 3.12 may tell of other threads' calls before."""

    def stop_here(self, frame: FrameType) -> bool:
        """Stop first where we were asked to, or in what is called from there."""
        caller: FrameType | None = frame
        while self.begins_in is not None and caller is not self.begins_in:
            if caller is None:
                return False
            caller = caller.f_back
        return bool(super().stop_here(frame))

    def interaction(self, frame: Any, traceback: Any) -> None:
        """Say why we stopped, once, and let pdb take over."""
        if self._why is not None:
            self.message(f"-- t={seconds(self._world.now_ns)}: {self._why}; virtual time is stopped")
            self._why = self.begins_in = None
        self.prompt = f"(raftkit t={seconds(self._world.now_ns)}) "
        super().interaction(frame, traceback)

    def precmd(self, line: str) -> str:
        """Commands may be written with a dash."""
        word, space, rest = line.partition(" ")
        return str(super().precmd(word.replace("-", "_") + space + rest if word == "step-event" else line))

    def do_quit(self, arg: str) -> bool:
        """quit: end the run."""
        self._debugger.quit()
        self.set_continue()
        return True

    do_q = do_exit = do_EOF = do_quit

    def do_time(self, arg: str) -> None:
        """time: the virtual time."""
        if arg:  # an expression, such as time.monotonic()
            self.default(f"time {arg}")
        else:
            self.message(f"t={seconds(self._world.now_ns)}")

    def do_servers(self, arg: str) -> None:
        """servers: each server, whether it is up and connected, and what it has applied."""
        for server in range(self._cluster.n):
            state = "up" if self._cluster.is_alive(server) else "down"
            links = "connected" if self._cluster.is_connected(server) else "cut off"
            applied = max(self._group.logs.applied[server], default=0)
            self.message(f"S{server}  {state:<4}  {links:<9}  applied {applied}")

    def do_inflight(self, arg: str) -> None:
        """inflight: RPCs that have not ended."""
        self._list(
            (f"call {call.number}: S{call.source} -> S{call.target} {call.method}, {where}"
             for call, where in self._cluster.network.in_flight()),
            "no RPC is in progress",
        )  # fmt: skip

    def do_timers(self, arg: str) -> None:
        """timers: threads that sleep or wait with a timeout, in the order in which they wake up."""
        self._list(
            (f"t={seconds(at_ns)}  {task.name}" for at_ns, task in self._world.timers()),
            "no thread sleeps",
        )

    def do_threads(self, arg: str) -> None:
        """threads [S1]: each thread of all servers or of one, what it waits for, and its stack."""
        server = _parse_server(arg)
        for thread in (each for each in self._world.threads() if server in (None, each.server)):
            self.message(f"S{thread.server}  {thread.name}: waits for {thread.waits_for}")
            for line in thread.stack.splitlines():
                self.message(f"      {line}")

    def do_step_event(self, arg: str) -> bool:
        """step-event: continue until any thread takes its next step."""
        self._debugger.step_event()
        self.set_continue()
        return True

    def do_until(self, arg: str) -> bool | None:
        """until 2.4s [S1]: go to this virtual time, later or earlier. Without the s, this is pdb's own until."""
        time, _, server = arg.strip().partition(" ")
        if (at_ns := parse_time(time)) is None:
            return super().do_until(arg)
        self._debugger.until(at_ns, _parse_server(server))
        self.set_continue()
        return True

    do_unt = do_until

    def _list(self, lines: Iterable[str], nothing: str) -> None:
        shown = list(lines)
        for line in shown or [nothing]:
            self.message(line)


def _fields(args: Any) -> dict[str, Any]:
    """The fields of an RPC's arguments, whatever they are made of."""
    if isinstance(args, dict):
        return {str(key): value for key, value in args.items()}
    names = list(getattr(args, "__dict__", ())) or [
        name for cls in type(args).__mro__ for name in getattr(cls, "__slots__", ())
    ]
    return {name: getattr(args, name) for name in names if hasattr(args, name)}
