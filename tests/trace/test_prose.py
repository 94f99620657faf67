"""No digest, and no comparison of two runs, depends on a sentence for people."""

import re
from pathlib import Path

import msgspec
import pytest

from raftkit import trace as events
from raftkit.model import Failure, Limits, Result, RunMode, Verdict
from raftkit.report.trace_diff import compare
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.sessions.saved.replay import first_difference
from raftkit.suite.steps.variables import Sleep
from raftkit.trace import Trace, read_trace
from raftkit.trace._events import EVENTS
from raftkit.trace.prose import FACTS, are_same_run, digest_of_lines

ROOT = Path(__file__).parents[2]
NAMES = {
    "test", "part", "network", "service", "data_model", "step", "kind", "method", "held", "lost", "operation", "file",
    "old_file", "key", "value", "expected", "outcome", "thread", "verdict",
}  # fmt: skip
"""The string fields that hold a name or a value, and no sentence."""


def with_prose(words):
    return [
        events.TestBegan(0, 1, "T", "2A", 1, 3, "reliable", "plain", drawn=words),
        events.StepBegan(1, "1", len(words), words),
        events.Warned(2, words),
        events.FaultBegan(3, 1, "crash", words, len(words), [1]),
        events.FaultBit(4, 1, words),
        events.RpcDelayed(5, 1, 9, why=words),
        events.RpcDropped(6, 1, 0, 1, "vote", "request", words),
        events.RpcFailed(7, 1, 0, 1, "vote", words),
        events.LockOverCall(8, 0, words, words, words, words, 5, words, words),
        events.Raised(9, 0, "KeyError", words),
        events.RanOn(10, 0, "ticker", words, words),
        events.TestEnded(11, "failed", f"CheckFailed: {words}", words),
    ]


def write(path, written):
    trace = Trace(path)
    for event in written:
        trace.emit(event)
    trace.close()
    assert trace.digest == digest_of_lines(path.read_bytes())
    return trace.digest


def test_the_digest_and_each_comparison_ignore_the_same_words(tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    assert {type(event) for event in with_prose("")} == set(FACTS)
    assert write(first, with_prose("a")) == write(second, with_prose('"other"\nwörds ' * 10_000))
    assert are_same_run(first, second)
    assert compare(first, second) is None


@pytest.mark.parametrize(
    ("one", "other"),
    [
        (events.StepBegan(1, "1", 5, "a"), events.StepBegan(1, "2", 5, "a")),
        (events.Warned(1, "a"), events.Warned(2, "a")),
        (events.FaultBit(1, 7, "a"), events.RanOn(1, 7, "", "", "")),
        (events.Logged(1, 0, "INFO", "a", {}), events.Logged(1, 0, "INFO", "b", {})),
        (events.TestEnded(1, "failed", "NoLeader: a"), events.TestEnded(1, "failed", "VotedTwice: a")),
        (events.TestEnded(1, "crashed", "Panic: a", "a"), events.TestEnded(1, "crashed", "Panic: a", "b")),
        (
            events.Applied(1, 0, 1, 1, {"event": "warned", "at_ns": 1, "text": "a"}),
            events.Applied(1, 0, 1, 1, {"event": "warned", "at_ns": 1, "text": "b"}),
        ),
    ],
    ids=lambda event: type(event).__name__,
)
def test_facts_and_the_implementations_own_words_count(tmp_path, one, other):
    first, second = tmp_path / "first", tmp_path / "second"
    assert write(first, [one]) != write(second, [other])
    assert compare(first, second) is not None


def test_a_damaged_line_counts_as_it_is():
    assert digest_of_lines(b'{"event":"warned",a\n') != digest_of_lines(b'{"event":"warned",b\n')


def test_the_manual_lists_each_string_that_is_neither_a_name_nor_logged():
    section = (ROOT / "docs/reference/events.md").read_text().split("## Fields for people")[1].split("##")[0]
    listed = {}
    for tags, names in re.findall(r"^\| (`.*) \| (.*) \|$", section, re.MULTILINE):
        listed |= dict.fromkeys(re.findall(r"`(\w+)`", tags), set(re.findall(r"`(\w+)`", names)) - {"line"})
    for kind in set(EVENTS) - {events.Logged}:
        strings = {field.name for field in msgspec.structs.fields(kind) if field.type is str}
        assert strings - NAMES == listed.get(kind.__struct_config__.tag, set()), kind
        assert (kind in FACTS) == (kind.__struct_config__.tag in listed), kind


SUITE = """\
{comment}part: mini
tests:
  TestWords:
    title: words
    servers: 3
    steps:
      - sleep: 1s
      - warn: {{when: true, text: {warning}}}
      - check: {{that: false, text: {summary}}}
"""


def test_rewording_a_summary_a_warning_and_a_step_changes_no_digest(tmp_path, monkeypatch):
    def run(name, **words):
        suite, trace = tmp_path / f"{name}.yaml", tmp_path / f"{name}.jsonl"
        suite.write_text(SUITE.format(**words))
        request = RunRequest(
            suite=str(suite),
            test="TestWords",
            implementation=str(ROOT / "impls/reference/raft.py"),
            seed=1,
            limits=Limits(),
            mode=RunMode(),
            trace_file=str(trace),
        )
        return run_and_explain(request), list(read_trace(trace))

    first, before = run("first", comment="", warning="look out", summary="it broke")
    monkeypatch.setattr(Sleep, "words", lambda self, n: "take a nap")
    second, now = run("second", comment="# a comment\n", warning="take care", summary="it is broken")

    assert (first.verdict, first.trace_digest) == (Verdict.FAILED, second.trace_digest)
    assert [event for event in now if event not in before] == [
        event for event in now if type(event) in (events.StepBegan, events.Warned, events.TestEnded)
    ]
    assert "take a nap" in [event.text for event in now if type(event) is events.StepBegan]
    assert (now[-1].failure_kind, now[-1].variant) == (second.failure.kind, second.failure.variant)
    assert now[-1].reason == second.reason != first.reason


def test_two_wrong_values_have_one_digest_but_are_different_runs(tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    digest = write(first, [events.Raised(1, 0, "ContractBroken", "get_state() returned None")])
    assert write(second, [events.Raised(1, 0, "ContractBroken", "get_state() returned 3")]) == digest
    failure = Failure(kind="ContractBroken", summary="")
    now = Result(
        id="T",
        part="",
        title="",
        verdict=Verdict.FAILED,
        seed=1,
        failure=failure,
        trace_digest=digest,
        trace_file=str(second),
    )
    assert first_difference(first, digest, now) is not None
    assert first_difference(second, digest, now) is None


def test_the_messages_of_two_crashes_count_in_old_traces_too(tmp_path):
    def old_trace(name, message):
        began = events.TestBegan(0, 1, "T", "2A", 1, 3, "reliable", "plain", schedule=9)
        write(tmp_path / name, [began, events.TestEnded(1, "crashed", f"Panic: {message}")])
        return tmp_path / name

    assert compare(old_trace("a", 'a "log"'), old_trace("b", "a term")) is not None
    assert compare(old_trace("a", 'a "log"'), old_trace("b", 'a "log"')) is None
