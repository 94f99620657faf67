"""What the recorder for Python reports of small programs, and that they behave as without it."""

import dataclasses
import textwrap
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any, TypeVar

import pytest

from raftkit.invariants.recording.records import (
    NO_SITE,
    Caught,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Recording,
    Site,
    SiteKind,
    Spawned,
    TimeKind,
    TimeValue,
    Turn,
)
from raftkit.model import Limits, Result
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.collector import record
from raftkit.worlds.python.recorder._fields import FieldScanner

SUITE = "part: mini\ntitle: mini\ntests:\n  TestMini:\n    title: mini\n    servers: 2\n    steps:\n      - {step}\n"
HEAD = """\
import asyncio, collections, concurrent.futures, contextlib, dataclasses, enum, threading, time, typing
import msgspec
{definitions}
class Raft:
    def start(self, command): return -1, 0, False
    def get_state(self): return 0, False
    def kill(self): pass
    def __init__(self, peers, me, persister, apply_ch):
        self.peers = peers
        if me == 0:
            self.begin()
"""
FAILS = "check_one_leader"
"""Locks are reported only when a step has failed: after a pass, the servers have been killed."""
R = TypeVar("R")


@dataclass
class Watched:
    """A recording, read by the text of its lines."""

    result: Result
    recording: Recording

    def of(self, kind: type[R]) -> list[R]:
        return [each for each in self.recording.records if isinstance(each, kind)]

    def text(self, site: int) -> str:
        found = self.recording.sites[site]
        return self.recording.sources[found.file][found.line - 1].strip()

    def stack(self, sites: tuple[int, ...]) -> list[str]:
        return [self.text(site) for site in sites]

    def site(self, text: str) -> Site:
        return next(each for number, each in enumerate(self.recording.sites) if self.text(number) == text)

    def ran(self, text: str) -> list[Ran]:
        return [each for each in self.of(Ran) if self.text(each.site) == text]

    def values(self, path: str) -> list[Any]:
        return [each.value for each in self.of(Changed) if each.path == path]

    def entries(self, path: str) -> list[tuple[int, tuple[int, ...], int | None]]:
        return [
            (each.kept, each.terms, each.first_index) for each in self.of(EntriesChanged) if each.path == path
        ]


Watch = Callable[..., Watched]


@pytest.fixture
def watch(tmp_path: Path) -> Watch:
    """``watch(methods, definitions)``: server 0 calls ``begin``. The trace must be that of an unwatched run."""

    def watch_it(methods: str, definitions: str = "", step: str = "sleep: 1s") -> Watched:
        source = HEAD.format(definitions=textwrap.dedent(definitions))
        (tmp_path / "raft.py").write_text(source + textwrap.indent(textwrap.dedent(methods), "    "))
        (tmp_path / "mini.yaml").write_text(SUITE.format(step=step))
        request = RunRequest(
            suite=str(tmp_path / "mini.yaml"),
            test="TestMini",
            implementation=str(tmp_path / "raft.py"),
            seed=1,
            limits=Limits(),
        )
        result, recording = record(request)
        assert result.trace_digest == run_and_explain(request).trace_digest, result.reason
        return Watched(result, recording)

    return watch_it


def in_begin(*lines: str) -> str:
    return "def begin(self):\n" + "".join(f"    {line}\n" for line in lines)


# -- Statements


def test_a_condition_has_its_outcome_and_the_operands_that_were_evaluated(watch: Watch) -> None:
    seen = watch(
        in_begin("a, b = 1, (2, 3)", "if a > 5 and b[0] == a:", "    pass", "elif (a, 4) < b:", "    return")
    )
    assert seen.ran("a, b = 1, (2, 3)")[0].values == (("a", 1), ("b", "(2, 3)"))
    [first], [second] = seen.ran("if a > 5 and b[0] == a:"), seen.ran("elif (a, 4) < b:")
    assert (first.outcome, first.values, first.depth) == (False, (("a", 1),), 2)
    assert (second.outcome, second.values) == (True, (("a", 1), ("b", "(2, 3)")))
    inner, leaves = seen.site("elif (a, 4) < b:"), seen.site("return")
    assert (inner.parent, inner.branch) == (first.site, False)
    assert (leaves.parent, leaves.branch, leaves.kind) == (second.site, True, SiteKind.RETURN)


def test_a_loop_needs_no_room(watch: Watch) -> None:
    seen = watch(in_begin("for i in range(500):", "    j = i"))
    assert [each.values for each in seen.ran("j = i")] == [(("j", 499),)]
    assert [each.outcome for each in seen.ran("for i in range(500):")] == [False]


def test_the_cases_of_a_match_are_a_chain_of_conditions(watch: Watch) -> None:
    seen = watch(
        in_begin(
            "match 2:",
            "    case 1:",
            "        pass",
            "    case 2:",
            "        pass",
            "    case 3:",
            "        pass",
        )
    )
    assert [[each.outcome for each in seen.ran(f"case {n}:")] for n in (1, 2, 3)] == [[False], [True], []]


def test_no_code_of_the_implementation_runs_once_more(watch: Watch) -> None:
    """Each of these methods prints, so the fixture's comparison of the traces sees every call."""
    definitions = """
        class Loud:
            def __init__(self): self.n = 1
            @property
            def term(self): print("term"); return 1
            def __bool__(self): print("bool"); return False
            def __eq__(self, other): print("eq"); return True
            def __hash__(self): print("hash"); return 1
            def __getattr__(self, name): print("getattr"); raise AttributeError(name)
        class LoudList(list):
            def __iter__(self): print("iter"); return super().__iter__()
            def __len__(self): print("len"); return 0
        class LoudError(Exception):
            def __str__(self): print("str"); return ""
    """
    lines = [
        "self.one, self.many = Loud(), LoudList([Loud(), Loud()])",
        "if self.one and self.one.term: pass",
    ]
    lines += [
        "self.n = self.one == self.one.term",
        "try: raise LoudError(self.one)",
        "except LoudError: pass",
    ]
    seen = watch(in_begin(*lines), definitions)
    assert seen.result.printed_lines == 3
    assert seen.values("many[].n") == [{0: 1, 1: 1}]


def test_generators_docstrings_and_nested_definitions_work_as_before(watch: Watch) -> None:
    methods = """
        def begin(self):
            "The text."
            total = 0
            def numbers():
                nonlocal total
                try:
                    total += yield 1
                finally:
                    print("closed", total)
            class Inner:
                size = 2 > total
                def get(self): return self.size
            made = numbers()
            print(next(made), self.begin.__doc__, Inner().get(), [x for x in (1, 2) if x > total])
            made.close()
    """
    seen = watch(methods)
    assert seen.result.printed_lines == 2
    assert seen.site("total += yield 1").function == "begin"


@pytest.mark.parametrize(
    ("statement", "assigned"),
    [
        ("self.match[peer] = last + n", {"match": ("$last", "$n")}),
        ("self.a, b = n, last", {"a": ("$n",), "$b": ("$last",)}),
        ("self.a += n", {"a": ("a", "$n")}),
        ("self.log.append(last)", {"log": ("$last",)}),
        ("del self.log[n:]", {"log": ("$n",)}),
        ("return Reply(self.a, success=n > 1)", {"term": ("a",), "success": ("$n",)}),
        ("return Vote(n, last)", {"term": ("$n",), "granted": ("$last",)}),
        ("return Pair(n, last)", {"left": ("$n",), "right": ("$last",)}),
        ("return {'term': peer['term']}", {"term": ("term", "$peer")}),
    ],
)
def test_what_a_statement_assigns(watch: Watch, statement: str, assigned: dict[str, tuple[str, ...]]) -> None:
    definitions = """
        Pair = collections.namedtuple("Pair", "left right")
        @dataclasses.dataclass
        class Reply:
            term: int
            success: bool
        class Message:
            def __init__(this, t):
                this.term = t
        class Vote(Message):
            def __init__(this, first, ok):
                super().__init__(first)
                this.granted = bool(ok)
    """
    seen = watch(f"def begin(self): pass\ndef other(self, peer, last, n):\n    {statement}\n", definitions)
    assigns = seen.site(statement).assigns
    assert {each.name: each.reads for each in assigns} == assigned
    assert [each.name for each in assigns if each.is_local] == (["$b"] if "$b" in assigned else [])


# -- Fields


def test_a_change_belongs_to_the_statement_that_made_it(watch: Watch) -> None:
    definitions = """
        class Role(enum.IntEnum):
            LEADER = 2
        class State:
            __slots__ = ("role", "owner")
            def lead(self):
                self.role = Role.LEADER
    """
    seen = watch(
        in_begin("self.state = State()", "self.state.owner = self", "self.state.lead()"), definitions
    )
    [change] = [each for each in seen.of(Changed) if each.path.startswith("state.")]
    assert (change.path, change.value) == ("state.role", "LEADER")
    assert seen.stack(change.stack) == ["self.role = Role.LEADER", "self.state.lead()", "self.begin()"]


def test_small_values_are_recorded_and_a_lost_one_is_none(watch: Watch) -> None:
    lines = ["self.x = {'a': [1, 2], 'b': {3}, 'c': 0.5, 'd': threading.Lock(), 'e': b'', 'f': 1 << 70}"]
    seen = watch(in_begin(*lines, "self.x['a'] += range(100)", "del self.x['b']"))
    found = [(each.path, each.value) for each in seen.of(Changed)]
    assert found == [("x.a", {0: 1, 1: 2}), ("x.b", {3: True}), ("x.c", 0.5), ("x.a", None), ("x.b", None)]


def test_durations_and_each_new_timer_are_recorded(watch: Watch) -> None:
    timers = [f"self.timer = threading.Timer({seconds}, print)" for seconds in ("0.3", "0.3", "float('nan')")]
    seen = watch(in_begin("import datetime", "self.pause = datetime.timedelta(microseconds=2)", *timers))
    assert seen.values("pause") == [TimeValue(TimeKind.DURATION, 2000)]
    assert seen.values("timer") == [*[TimeValue(TimeKind.RUNNING_TIMER, 300_000_000)] * 2, None]


@pytest.mark.parametrize("container", ["list", "collections.deque"])
@pytest.mark.parametrize(
    ("entry", "path"),
    [
        ("Plain(t)", "log"),
        ("Named(t)", "log"),
        ("Fast(t)", "log"),
        ("{'Term': t}", "log"),
        ("('x', t)", "log[1]"),
    ],
)
def test_logs_of_any_shape(watch: Watch, container: str, entry: str, path: str) -> None:
    definitions = """
        class Plain:
            def __init__(self, term): self.term = term
        class Named(typing.NamedTuple):
            term: int
        class Fast(msgspec.Struct):
            term: int
    """
    lines = [f"self.log = {container}([None, *({entry} for t in (1, 1, 2))])", "self.log.pop()", "t = 3"]
    seen = watch(in_begin(*lines, f"self.log.append({entry})", "self.log.clear()"), definitions)
    assert seen.entries(path) == [(0, (0, 1, 1, 2), None), (3, (), None), (3, (3,), None), (0, (), None)]


def test_a_log_by_index_and_entries_that_know_their_index(watch: Watch) -> None:
    lines = [
        "self.a = {6: {'term': 2}, 5: {'term': 1}}",
        "self.b = [{'term': 4, 'index': 9}]",
        "del self.a[5]",
    ]
    seen = watch(in_begin(*lines))
    assert (seen.entries("a"), seen.entries("b")) == ([(0, (1, 2), 5), (0, (2,), 6)], [(0, (4,), 9)])


def test_a_change_inside_a_long_log_is_seen(watch: Watch) -> None:
    lines = ["self.log = [{'term': 1} for _ in range(100)]", "self.n = 1", "self.log[98] = {'term': 2}"]
    seen = watch(in_begin(*lines, "entry = self.log[97]", "entry['term'] = 3"))
    assert seen.entries("log")[1:] == [(98, (2, 1), None), (97, (3, 2, 1), None)]
    seen = watch(in_begin(lines[0], "self.last = self.log[98]", "self.last['term'] = 2"))
    assert seen.entries("log")[1:] == [(98, (2, 1), None)]


@pytest.mark.parametrize(
    "log",
    ["[*entries]", "collections.deque(entries)", "dict(enumerate(entries))"],
    ids=["list", "deque", "dict"],
)
def test_a_long_log_is_read_only_if_it_may_have_changed(
    watch: Watch, monkeypatch: pytest.MonkeyPatch, log: str
) -> None:
    names, read = [], FieldScanner._read

    def noting_name(scanner: FieldScanner, field: Any, *rest: Any) -> Any:
        names.append(field.name)
        return read(scanner, field, *rest)

    monkeypatch.setattr(FieldScanner, "_read", noting_name)
    lines = ["entries = [{'term': 1} for _ in range(100)]", f"self.log = self.same = {log}"]
    writes = ["for self.n in range(50): pass", "self.log[50] = {'term': 2}", "self.same[99] = {'term': 3}"]
    seen = watch(in_begin(*lines, *writes))
    assert [(kept, terms[0]) for kept, terms, _ in seen.entries("log")] == [(0, 1), (50, 2), (99, 3)]
    assert names.count("log") == 3
    assert names.count("peers") == 2  # once for each server


def test_the_shortcuts_of_a_scan_lose_no_change_of_a_log(watch: Watch) -> None:
    definitions = """
        @dataclasses.dataclass
        class Entry:
            log_term: int
        @dataclasses.dataclass
        class Reply:
            term: int
    """
    statements = [
        "self.log.append(Entry({term}))",
        "self.log.extend([Entry({term}), Entry(1)])",
        "self.log[{at}] = Entry({term})",
        "self.log[{at}].log_term = {term}",
        "self.log = self.log[:{at}] + [Entry({term})] + self.log[{at} + 1 :]",
        "self.log.insert({at}, Entry({term}))",
        "log = self.log; log[{at}] = Entry({term})",
        "log = self.log; log += [Entry({term})]",
        "reply = Reply(0); reply.term = {term}",
    ]
    random = Random(1)
    lines = ["self.log = [Entry(1) for _ in range(10)]"]  # it becomes a long log on the way
    lines += [random.choice(statements).format(at=random.randrange(10), term=term) for term in range(2, 99)]
    namespace: dict[str, Any] = {"dataclasses": dataclasses, "self": SimpleNamespace()}
    exec(textwrap.dedent(definitions), namespace)
    expected = []
    for line in lines:
        exec(line, namespace)
        if not line.startswith("reply"):
            expected.append([entry.log_term for entry in namespace["self"].log])

    logs: list[list[int]] = [[]]
    for kept, terms, _ in watch(in_begin(*lines), definitions).entries("log"):
        logs.append([*logs[-1][:kept], *terms])
    assert logs[1:] == expected


@pytest.mark.parametrize(
    "write",
    [
        "self.log[1].CopyFrom(Entry(2))",
        "self.log[1].MergeFrom(Entry(2))",
        "self.last = self.log[1]; setattr(self.last, 'term', 2)",
        "self.log[1].__dict__.update(term=2)",
        "exec('entry.term = 2', {'entry': self.log[1]})",  # as a library does it, whose code is not recorded
    ],
)
def test_an_entry_that_a_call_overwrites_is_read_again(watch: Watch, write: str) -> None:
    definitions = """
        @dataclasses.dataclass
        class Entry:
            term: int
            CopyFrom = MergeFrom = lambda self, other: vars(self).update(vars(other))  # as in protobuf
    """
    lines = ["self.log = [Entry(1), Entry(1), Entry(2)]", write, "self.log.append(Entry(3))"]
    terms: list[int] = []
    for kept, new, _ in watch(in_begin(*lines), definitions).entries("log"):
        terms[kept:] = new
    assert terms == [1, 2, 2, 3]


def test_a_log_is_read_once_for_each_append(watch: Watch, monkeypatch: pytest.MonkeyPatch) -> None:
    lengths, column = [], FieldScanner._column

    def noting_length(scanner: FieldScanner, entries: Any, key: Any) -> Any:
        lengths.append(len(entries))
        return column(scanner, entries, key)

    monkeypatch.setattr(FieldScanner, "_column", noting_length)
    loop = "for n in range(100): self.log.append({'term': n}); reply.term = n; n += 1"
    watch(in_begin("self.log, reply = [], Reply()", loop), "class Reply: pass")
    assert lengths == list(range(1, 101))


def test_a_long_list_that_was_a_log_of_tuples_is_forgotten(watch: Watch) -> None:
    seen = watch(in_begin("self.log = [(1, 'x')] * 40", "self.n = 1", "self.log = None"))
    assert [terms for _, terms, _ in seen.entries("log[0]")] == [(1,) * 40, ()]


# -- Threads, messages, errors and locks

THREADS = """
    def begin(self):
        threading.Thread(target=self.ask).start()
    def ask(self):
        time.sleep(0.1)
        reply = self.peers[1].call("ping", 1)
    def ping(self, n):
        try:
            return n
        finally:
            n = 0
"""
TASKS = """
    def begin(self):
        self.task = asyncio.create_task(self.ask())
    async def ask(self):
        await asyncio.sleep(0.1)
        reply = await asyncio.wait_for(self.peers[1].call_async("ping", 1), 1)
    async def ping(self, n):
        return n
"""


@pytest.mark.slow
@pytest.mark.parametrize("methods", [THREADS, TASKS], ids=["threads", "asyncio"])
def test_a_call_is_sent_and_received_by_the_thread_that_makes_it(watch: Watch, methods: str) -> None:
    seen, turn, story = watch(methods), None, []
    for each in seen.recording.records:
        turn = each if isinstance(each, Turn) else turn
        if isinstance(each, Emitted | Received) and turn is not None and turn.at_ns > 50_000_000:
            story.append((turn.server, turn.thread, each))
    (_, caller, sent), (one, handler, _), (_, replier, reply), (_, receiver, _) = story
    assert caller == receiver == seen.of(Spawned)[-1 if methods is THREADS else 1].thread
    assert (one, handler) == (1, replier)
    assert seen.text(sent.stack[0]).startswith("reply = ")
    assert seen.stack(reply.stack) == ["return n"]
    assert [each.line - sent.line for *_, each in story] == [0, 1, 2, 3]


@pytest.mark.parametrize(
    "lines",
    [
        ("try:", "    self.fail()", "except Exception:", "    pass"),
        ("with contextlib.suppress(KeyError):", "    self.fail()"),
        ("concurrent.futures.ThreadPoolExecutor().submit(self.fail)",),
    ],
    ids=["except", "suppress", "executor"],
)
def test_a_swallowed_error_has_the_line_that_raised_it(watch: Watch, lines: tuple[str, ...]) -> None:
    seen = watch(in_begin(*lines) + "def fail(self):\n    return {}['term']\n")
    [caught] = seen.of(Caught)
    assert (caught.type, caught.text, seen.text(caught.stack[0])) == ("KeyError", "term", "return {}['term']")


def test_an_error_that_ends_the_run_is_not_caught(watch: Watch) -> None:
    seen = watch(in_begin("try:", "    n = 1 // 0", "except Exception:", "    raise"))
    assert seen.of(Caught) == []
    assert seen.stack(seen.of(Emitted)[-1].stack) == ["n = 1 // 0", "self.begin()"]


LOCKS = """
    def begin(self):
        self.lock = threading.Lock()
        threading.Thread(target=self.hold).start()
        threading.Thread(target=self.want).start()
    def want(self):
        time.sleep(0.1)
        self.lock.acquire(timeout=99)
"""
ASYNC_LOCKS = """
    def begin(self):
        self.lock = asyncio.Lock()
        self.tasks = [asyncio.create_task(self.hold()), asyncio.create_task(self.want())]
    async def want(self):
        await self.lock.acquire()
"""


@pytest.mark.parametrize(
    ("start", "holder", "now", "left"),
    [
        (LOCKS, ("def", "self.lock.acquire()", "return 1"), [], "return 1"),
        (LOCKS, ("def", "with self.lock:", "    time.sleep(99)"), ["time.sleep(99)"], None),
        (ASYNC_LOCKS, ("async def", "await self.lock.acquire()", "return 1"), [], "return 1"),
        (
            ASYNC_LOCKS,
            ("async def", "async with self.lock:", "    await asyncio.sleep(99)"),
            ["await asyncio.sleep(99)"],
            None,
        ),
    ],
    ids=["returned", "waits", "task-returned", "task-waits"],
)
def test_a_lock_for_which_another_thread_waits(
    watch: Watch, start: str, holder: tuple[str, str, str], now: list[str], left: str | None
) -> None:
    keyword, takes, then = holder
    seen = watch(textwrap.dedent(start) + f"{keyword} hold(self):\n    {takes}\n    {then}\n", step=FAILS)
    [lock] = seen.of(HeldLock)
    assert (seen.stack(lock.taken), seen.stack(lock.now), lock.waiters) == ([takes], now, 1)
    assert (None if lock.left == NO_SITE else seen.text(lock.left)) == left


def test_a_lock_that_no_thread_wants_is_not_reported(watch: Watch) -> None:
    assert (
        watch(in_begin("self.lock = threading.Lock()", "self.lock.acquire()"), step=FAILS).of(HeldLock) == []
    )


@pytest.mark.slow
def test_a_recording_ends_at_its_limit(watch: Watch, monkeypatch: pytest.MonkeyPatch) -> None:
    methods = in_begin("for self.n in range(1000):", "    print(self.n)")
    assert watch(methods).recording.is_complete
    monkeypatch.setattr("raftkit.worlds.python.recorder._recorder.MOST_RECORDED_BYTES", 2000)
    seen = watch(methods)
    assert not seen.recording.is_complete
    assert 0 < len(seen.values("n")) < 200


def test_a_number_that_cannot_be_sent_is_left_out(watch: Watch) -> None:
    seen = watch(in_begin("self.a = [1, 1 << 70]", "self.log = [(1, 1 << 70)]", "self.b = 1"))
    assert seen.recording.is_complete
    assert (seen.values("a"), seen.entries("log[1]"), seen.values("b")) == ([{0: 1}], [], [1])


def test_fields_that_an_installed_base_class_writes_are_not_recorded(
    watch: Watch, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its statements are not watched, so a field would keep its old value until another statement writes."""
    packages = tmp_path_factory.mktemp("lib") / "site-packages"
    packages.mkdir()
    (packages / "unwatched_base.py").write_text("import threading\nclass Base:\n    term = 1\n")
    monkeypatch.syspath_prepend(packages)
    definitions = "import unwatched_base\nclass Node(unwatched_base.Base): pass\nclass Own:\n    term = 1\n"
    watched = watch(in_begin("self.node, self.own = Node(), Own()"), definitions)
    assert (watched.values("node.term"), watched.values("own.term")) == ([], [1])


def test_fields_that_an_installed_base_class_does_not_know_are_recorded(
    watch: Watch, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A model of pydantic is such a class. The base's methods change ``votes`` in place, and set ``role``."""
    packages = tmp_path_factory.mktemp("lib")
    (packages / "unwatched_model.py").write_text(
        "import threading\nclass Model:\n    def count(self): return lambda: self.votes.add(1)\n"
        "    @staticmethod\n    def lead(model): model.role = 2\n"
    )
    monkeypatch.syspath_prepend(packages)
    definitions = """
        import unwatched_model
        class Disk(unwatched_model.Model):
            def __init__(self): self.term, self.votes, self.role = 1, {0}, 0
    """
    watched = watch(in_begin("self.disk = Disk()", "self.disk.term = 2"), definitions)
    assert [watched.values(f"disk.{name}") for name in ("term", "votes", "role")] == [[1, 2], [], []]
