"""Libraries under the contract, by the adapter that raftkit brings: one of ours, and PySyncObj where it is installed."""

import importlib.util
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.contract.adapter import Adapter
from raftkit.model import USUAL_MODE, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

ROOT = Path(__file__).parents[3]
LIBRARY = Path(__file__).parent / "library"
PYSYNCOBJ = ROOT / "impls/guests/pysyncobj"


@pytest.mark.slow
@pytest.mark.parametrize(
    "test", ["TestReElection2A", "TestBasicAgree2B", "TestSnapshotInstall2D", "TestSnapshotAllCrash2D"]
)
def test_a_library_without_threads_and_clock_passes(run_lab: Callable[..., Result], test: str) -> None:
    """Its answers are messages of their own, and it begins each term with an empty entry."""
    result = run_lab(LIBRARY, test)
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.slow
@pytest.mark.parametrize("option", ["race", "preempt"])
def test_an_adapter_runs_with_interrupted_threads(option: str) -> None:
    """Its own threads send messages without any frame of the implementation."""
    mode = replace(USUAL_MODE, **{option: True})
    suite = str(ROOT / "suites/2B.yaml")
    result = run_and_explain(
        RunRequest(
            suite=suite,
            test="TestFailAgree2B",
            implementation=str(LIBRARY),
            seed=1,
            limits=Limits(),
            mode=mode,
        )
    )
    assert result.verdict is Verdict.PASSED, result.reason


def test_the_checks_can_read_all(run_lab: Callable[..., Result]) -> None:
    """Votes reach them as replies, and they find the service's commands among the library's own entries."""
    assert run_lab(LIBRARY, "TestBasicAgree2B").not_judged == ()


@pytest.mark.nightly
@pytest.mark.parametrize("adapter", ["with_asyncio.py", "with_late_replies.py"])
@pytest.mark.parametrize("test", ["TestFailAgree2B", "TestSnapshotInstallUnCrash2D"])
def test_declared_replies_may_come_later(run_lab: Callable[..., Result], adapter: str, test: str) -> None:
    result = run_lab(LIBRARY / adapter, test)
    assert result.verdict is Verdict.PASSED, result.reason
    assert result.not_judged == ()


@pytest.mark.slow
def test_a_server_that_goes_down_after_a_disk_fault_is_restarted() -> None:
    """The exception of its task is reported a second after the failed save, when the fault is over."""
    result = run_and_explain(
        RunRequest(
            suite=str(ROOT / "suites/chaos/snapshots.yaml"),
            test="TestSnapshotNotSavedChaos",
            implementation=str(LIBRARY / "with_asyncio.py"),
            seed=1,
            limits=Limits(),
        )
    )
    assert result.verdict is Verdict.PASSED, result.reason


def changed_library(folder: Path, file: str, old: str, new: str) -> Path:
    copy = shutil.copytree(LIBRARY, folder / "library")
    text = (copy / file).read_text()
    assert old in text
    (copy / file).write_text(text.replace(old, new))
    return copy


@pytest.mark.slow
@pytest.mark.parametrize("adapter", ["with_asyncio.py", "with_late_replies.py"])
def test_checks_see_a_bug_in_declared_replies(
    run_lab: Callable[..., Result], adapter: str, tmp_path: Path
) -> None:
    """The leader commits what one follower of four has."""
    library = changed_library(tmp_path, "stand_in.py", "[len(self.others) // 2]", "[-2]")
    assert run_lab(library / adapter, "TestFailNoAgree2B").failure.kind == "CommittedWithoutMajority"


@pytest.mark.slow
def test_late_replies_that_are_not_declared_cannot_be_read(
    run_lab: Callable[..., Result], tmp_path: Path
) -> None:
    library = changed_library(tmp_path, "with_asyncio.py", "replies:", "unused:")
    result = run_lab(library / "with_asyncio.py", "TestBasicAgree2B")
    assert result.verdict is Verdict.PASSED, result.reason
    assert result.not_judged


def test_a_reply_of_an_unknown_kind_is_refused() -> None:
    with pytest.raises(ValueError, match=r"Raft.replies names 'voet': add it to Raft.kinds"):
        type("Raft", (Adapter,), {"replies": {"request_vote": "voet"}})


class Nothing(Adapter):
    """A library that does nothing."""

    open = tick = lambda self: None

    def step(self, sender: int, kind: str, message: dict[str, object]) -> None: ...


def test_a_message_that_another_has_overtaken_is_granted_nothing() -> None:
    """The checks can read the answer, and it has no term: the library's node has refused nothing."""
    server = Nothing([], 0, None, None)
    server.kill()
    late = {"sender": 1, "kind": "request_vote", "stamp": (0, 0)}
    assert server.request_vote(late) == {"vote_granted": False, "success": False}


def test_a_request_that_the_node_ignores_gets_the_refusal() -> None:
    settings = {"kinds": ("request_vote", "vote"), "replies": {"request_vote": "vote"}, "reply_seconds": 0.01}
    server = type("Raft", (Nothing,), {**settings, "refusal": lambda self, kind: {"no": kind}})(
        [0, 1], 0, None, None
    )
    try:
        assert server.request_vote({"sender": 1, "kind": "request_vote", "stamp": (1, 1)}) == {
            "no": "request_vote"
        }
    finally:
        server.kill()


needs_pysyncobj = pytest.mark.skipif(
    importlib.util.find_spec("pysyncobj") is None, reason="PySyncObj is not installed"
)


@needs_pysyncobj
@pytest.mark.parametrize(
    "test",
    [
        "TestReElection2A",
        "TestBasicAgree2B",
        "TestPersist12C",
        "TestSnapshotInstallCrash2D",
        "TestSnapshotAllCrash2D",
    ],
)
def test_pysyncobj_passes(run_lab: Callable[..., Result], test: str) -> None:
    result = run_lab(PYSYNCOBJ, test)
    assert result.verdict is Verdict.PASSED, result.reason


@needs_pysyncobj
def test_pysyncobj_alone_applies_different_commands() -> None:
    """In each of the four ways that docs/found.md describes."""
    done = subprocess.run(
        [sys.executable, PYSYNCOBJ / "alone.py"], capture_output=True, text=True, timeout=60
    )
    applied = [
        "".join(re.findall(r"'(.)'", line)) for line in done.stdout.splitlines() if "has applied" in line
    ]
    assert applied == [*"yzzyz", "x", "vwyz", "vwyz", "xy", "xz", "x", "y"]


@pytest.mark.slow
def test_entries_that_are_no_list_do_not_break_raftkit(
    run_lab: Callable[..., Result], tmp_path: Path
) -> None:
    """The flag's unknown name makes raftkit study the messages."""
    library = shutil.copytree(LIBRARY, tmp_path / "library")
    text = (library / "stand_in.py").read_text()
    for old, new in (
        ("entries=entries,", 'entries={"all": entries},'),
        ('message["entries"]', 'message["entries"]["all"]'),
        ("success", "outcome"),
    ):
        text = text.replace(old, new)
    (library / "stand_in.py").write_text(text)
    result = run_lab(library / "raft.py", "TestBasicAgree2B")
    assert result.verdict is Verdict.PASSED, result.reason


BURSTS = """
from raftkit.contract.{module} import {base}


class Raft({base}):
    kinds, replies, reorder_seconds = ("number",), {{}}, {seconds}

    {a}def open(self):
        self.sent = self.got = 0

    {a}def tick(self):
        for _ in range(5 * (self.me == 0)):
            self.sent += 1
            self.send(1, "number", {{"number": self.sent}})

    {a}def step(self, sender, kind, message):
        assert self.got < 20 or message["number"] == self.got + 1, "a message is missing"
        self.got = message["number"]

    def state(self):
        return 1, self.me == 0
"""


@pytest.mark.slow
@pytest.mark.parametrize(("seconds", "verdict"), [(0, Verdict.CRASHED), (0.2, Verdict.PASSED)])
@pytest.mark.parametrize(
    ("module", "base", "a"), [("adapter", "Adapter", ""), ("async_adapter", "AsyncAdapter", "async ")]
)
def test_overtaken_messages_are_lost_unless_later_ones_wait(
    run_lab, tmp_path, module, base, a, seconds, verdict
):
    (tmp_path / "raft.py").write_text(BURSTS.format(module=module, base=base, a=a, seconds=seconds))
    result = run_lab(tmp_path / "raft.py", "TestInitialElection2A")
    assert result.verdict is verdict, result.reason


@pytest.mark.slow
def test_a_call_returns_the_reply_or_nothing_after_its_timeout(run_lab: Callable[..., Result]) -> None:
    """The test disconnects a follower, whose calls the network holds for seconds."""
    result = run_lab(LIBRARY / "with_calls.py", "TestFailAgree2B")
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.slow
@pytest.mark.parametrize("adapter", ["raft.py", "with_asyncio.py"])
@pytest.mark.parametrize(
    ("keeps_order", "behaviour_warnings"), [(False, []), (True, []), (None, ["OrderAssumed"])]
)
def test_a_follower_that_always_cuts_its_log_needs_order(
    run_lab, tmp_path, adapter, keeps_order, behaviour_warnings
):
    loop = "        for index, entry in enumerate(entries, before + 1):"
    cut = "        del self.log[before - self.base :]\n"
    file = changed_library(tmp_path, "stand_in.py", loop, cut + loop) / adapter
    file.write_text(file.read_text().replace("keeps_order = False", f"keeps_order = {keeps_order}"))
    result = run_lab(file, "TestUnreliableAgree2C")
    assert result.verdict.is_failure == (keeps_order is False), result.reason
    assert [warning.kind for warning in result.remarks] == behaviour_warnings


@pytest.mark.slow
@pytest.mark.parametrize(("keeps_order", "arrived"), [(False, [2, 1, 2]), (True, [2]), (None, [2])])
def test_only_a_transport_without_order_brings_late_and_repeated_messages(keeps_order, arrived):
    numbers = []

    class Raft(Nothing):
        transport_keeps_order = keeps_order

        def step(self, sender, kind, message):
            numbers.append(message["number"])

    server = Raft([0, 1], 0, None, None)
    try:
        for number in (2, 1, 2):
            server.request_vote({"sender": 1, "kind": "request_vote", "stamp": (1, number), "number": number})
    finally:
        server.kill()
    assert numbers == arrived
