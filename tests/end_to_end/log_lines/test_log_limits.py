"""Log lines count towards no limit that decides what is learned, recorded or checked."""

from dataclasses import replace
from pathlib import Path

import pytest
from harmless_edits import ROOT, events_of

from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import ForCheck
from raftkit.runner.side_runs.collector import record_passed
from raftkit.suite import suites_dir
from raftkit.support import explaining_limits
from raftkit.trace.log_lines import count_events

pytestmark = pytest.mark.slow

RAFT = (ROOT / "bench/ordinary_raft.py").read_text()
TICK = "                now = time.monotonic()\n"


def edited(source: str, old: str, new: str) -> str:
    assert old in source
    return source.replace(old, new, 1)


def with_prints(source: str, lines: int) -> str:
    """Return a Raft that prints so many lines at each tick of its timer."""
    return edited(source, TICK, f"{TICK}                for number in range({lines}): print(number)\n")


def request_for(folder: Path, source: str, test: str) -> RunRequest:
    folder.mkdir(exist_ok=True)
    (folder / "raft.py").write_text(source)
    return RunRequest(
        suite=str(suites_dir() / f"{test[-2:]}.yaml"),
        test=test,
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
    )


def test_prints_do_not_end_the_run_that_learns_names(tmp_path: Path) -> None:
    source = RAFT.replace("Success", "Outcome")
    source = edited(source, "if count > len(self.peers) // 2 and", "if count >= 2 and")
    request = request_for(tmp_path, with_prints(source, 100), "TestUnreliableAgree2C")
    result = run_and_explain(request)
    assert (result.failure.kind, result.not_judged) == ("CommittedWithoutMajority", ())


def test_prints_shorten_no_checked_run_and_add_no_work(tmp_path: Path) -> None:
    found = []
    for name, source in (("quiet", RAFT), ("loud", with_prints(RAFT, 5))):
        request = request_for(tmp_path / name, source, "TestBasicAgree2B").under(most_events=40)
        result = run_and_explain(request.under(most_events=0))
        _, events = record_passed(request, result, ForCheck())
        found.append((result.counted_events, count_events(events), events[-1].at_ns))
    assert result.log_lines > 40
    assert events[-1].at_ns < result.lab_ns
    assert found[0] == found[1]


DESCRIBE = """
def describe(lines):
    text = ""
    for number in range(lines):
        text = str(number)
    return text
"""


def test_a_long_loop_in_the_arguments_of_a_print_takes_no_time(tmp_path: Path) -> None:
    handler = "        reply = AppendEntriesReply()\n"
    traces = []
    for name, line in (("quiet", "# nothing"), ("loud", "print(describe(25_000))")):
        source = edited(RAFT, handler, f"        {line}\n{handler}") + DESCRIBE
        request = request_for(tmp_path / name, source, "TestBasicAgree2B")
        run_and_explain(replace(request, trace_file=str(tmp_path / name / "trace.jsonl")))
        traces.append(events_of(tmp_path / name / "trace.jsonl")[0])
    assert traces[0] == traces[1]


def test_a_loop_without_end_in_the_arguments_of_a_print_is_still_found(tmp_path: Path) -> None:
    source = edited(RAFT, TICK, f"{TICK}                print(describe(10**12))\n") + DESCRIBE
    result = run_and_explain(request_for(tmp_path, source, "TestBasicAgree2B"))
    assert result.failure.kind == "BusyLoop"


@pytest.mark.parametrize(
    ("events", "log_lines", "is_too_long"), [(30, 30, False), (50, 0, True), (1, 100, True)]
)
def test_log_lines_have_their_own_room_in_a_trace(tmp_path, monkeypatch, events, log_lines, is_too_long):
    monkeypatch.setattr(explaining_limits, "LONGEST_TRACE_BYTES", 800)  # about 42 of these lines
    trace = tmp_path / "trace.jsonl"
    trace.write_text('{"event":"warned"}\n' * events + '{"event":"logged"}\n' * log_lines)
    assert explaining_limits.is_too_long(trace) == is_too_long
