"""A lock that is held over a call while another thread waits for it: told as a warning, with both places."""

import re
from pathlib import Path

import pytest
from altered import run, wrong

from raftkit.model import MS, RunMode
from raftkit.report.failure.short_failure import short_report
from raftkit.report.reported_result import ReportedResult
from raftkit.trace import LockOverCall, read_trace

CALL = "        reply = self._peers[peer].call(method, args)\n        with self._lock:\n            if reply is not None:"
HELD = "        with self._lock:\n            reply = self._peers[peer].call(method, args)\n            if reply is not None:"
PUT = "            for message in messages:\n                self._apply_ch.put(message)\n"
PUT_HELD = "            with self._lock:\n                for message in messages:\n                    self._apply_ch.put(message)\n"


def told(folder: Path) -> list[LockOverCall]:
    """What the trace says of it."""
    return [event for event in read_trace(folder / "trace.jsonl") if type(event) is LockOverCall]


@pytest.mark.parametrize("mode", [RunMode(), RunMode(isolate=True)], ids=["here", "isolated"])
@pytest.mark.sandbox
def test_a_lock_over_a_call_to_a_server_that_does_not_answer(tmp_path: Path, mode: RunMode) -> None:
    """Who holds it and what for, who waits, and how long."""
    result = run(wrong(tmp_path, (CALL, HELD)), mode, "TestReElection2A")
    event = told(tmp_path)[0]
    assert event.lock.startswith("a Lock, taken in _run_call at ")
    assert event.over.startswith("the reply of S")
    assert "self._peers[peer].call(method, args)" in event.holder_stack
    assert "with self._lock:" in event.waiter_stack
    assert event.waited_ns >= 10 * MS
    warning = result.warnings[0]
    assert f"thread {event.holder!r} holds {event.lock}, while it waits for {event.over} (" in warning
    assert "Release the lock before the call" in warning


def test_each_place_is_told_once(tmp_path: Path) -> None:
    """However often it happens in a run."""
    run(wrong(tmp_path, (CALL, HELD)), test="TestReElection2A")
    events = told(tmp_path)
    assert len(events) == len({(event.lock, event.over) for event in events}) >= 1


def test_an_answer_that_comes_soon_is_not_worth_a_word(tmp_path: Path) -> None:
    """A message handed over, or a call between servers that hear each other: less than a millisecond."""
    result = run(wrong(tmp_path, (PUT, PUT_HELD)), test="TestBasicAgree2B")
    assert (told(tmp_path), result.warnings) == ([], ())
    never_late = RunMode(delays=False)  # with delays, some handlers do start late
    run(wrong(tmp_path, (CALL, HELD)), never_late, "TestInitialElection2A")
    assert told(tmp_path) == []


def test_nobody_waits(tmp_path: Path) -> None:
    """A lock of its own for each call hurts nobody, however long that takes."""
    lock = "        own = threading.Lock()\n        with own:\n            reply = self._peers[peer].call(method, args)\n"
    call = CALL.partition("        with")[0]
    result = run(wrong(tmp_path, (call, lock)), test="TestReElection2A")
    assert (told(tmp_path), result.warnings) == ([], ())


def test_the_first_line_names_the_lock_and_the_code_is_where_it_is_held(tmp_path: Path) -> None:
    """The kind, the reason and the trace stay as they are: programs read them."""
    result = run(wrong(tmp_path, (CALL, HELD)), test="TestReElection2A")
    assert result.failure is not None
    lines = short_report(ReportedResult(result=result, repeat="…"), None)
    if result.failure.kind == "TestLimitExceeded":
        assert result.reason == "TestLimitExceeded: the test reached its limit of 120.000s of virtual time"
    assert re.match(rf"{result.failure.kind}: S\d held a lock during a call; ", lines[0])
    (code,) = (line for line in lines if line.startswith("  code"))
    assert " in _run_call" in code


@pytest.mark.slow
def test_the_first_line_names_a_call_that_does_not_return(tmp_path: Path) -> None:
    """And the code is where that call stands."""
    waits = "    def get_state(self) -> tuple[int, bool]:\n"
    result = run(wrong(tmp_path, (waits, f"{waits}        threading.Event().wait()\n")))
    assert result.failure is not None
    lines = short_report(ReportedResult(result=result, repeat="…"), None)
    assert re.match(
        r"TestLimitExceeded: get_state\(\) of S\d has not returned; the test reached its limit of ", lines[0]
    )
    (code,) = (line for line in lines if line.startswith("  code"))
    assert " in get_state" in code
