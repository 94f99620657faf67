"""The first lines of a failure: short enough for a terminal, and about the reader's own file."""

import pytest

from raftkit.explain.server_names import short_headline
from raftkit.model import BareCause, Explanation, Failure, FailureLocation, Result, Verdict
from raftkit.model.evidence import Evidence, RaisedException
from raftkit.report.failure.short_failure import short_report
from raftkit.report.reported_result import ReportedResult

STOPPED = " (crashed here; the bug may be earlier)"
STACK = """\
/elsewhere/raft.py:339 in _send_to
    prev_log_term=self._log.term_at(index),
/elsewhere/raft.py:109 in term_at
    return self._entries[index].term
"""


def lines(failure: Failure, width: int = 80) -> list[str]:
    """The paragraph of a failure."""
    result = Result(id="TestX2D", part="2D", title="x", verdict=Verdict.CRASHED, seed=1, failure=failure)
    return short_report(ReportedResult(result=result, repeat="raftkit test"), width)


@pytest.mark.parametrize(
    ("kind", "bare", "cause"),
    [
        ("Deadlock", BareCause(1, 1_301_000_000), "cause   S1: x, since t=1.301s"),
        ("Deadlock", None, "cause   S1 at t=1.301s"),
        ("ImpossibleLog", BareCause(1, 1_301_000_000), "cause   x"),
        ("SnapshotCorrupt", BareCause(1, 1_301_000_000), "seen    S1 at t=1.301s: x"),
    ],
)
def test_a_bare_cause_is_completed_by_what_was_observed(
    kind: str, bare: BareCause | None, cause: str
) -> None:
    explanation = Explanation(source="", rule="", broken_by="S1 at t=1.301s", bare_cause=bare)
    assert lines(Failure(kind=kind, summary="x", observed="x", explanation=explanation))[1] == f"  {cause}"


@pytest.mark.parametrize(("kind", "seen"), [("TermWentBack", "x"), ("NoLeader", "x (t=1.301s)")])
def test_what_was_seen_gets_its_moment_once(kind: str, seen: str) -> None:
    where = FailureLocation(suite="", line=1, test="T", step="", at_ns=1_301_000_000)
    assert lines(Failure(kind=kind, summary="x", observed="x", where=where))[1] == f"  seen    {seen}"


@pytest.mark.parametrize(
    ("values", "cause"),
    [
        ("", "seen    S1 at t=1.301s: IndexError in thread T"),
        (
            "0 items in log",
            "seen    S1 at t=1.301s: IndexError in thread T, with 0 items in log",
        ),
    ],
)
def test_an_exception_says_its_message_once_and_who_called_the_function_that_raised_it(
    values: str, cause: str
) -> None:
    told = lines(
        Failure(
            kind="IndexError",
            summary="x",
            observed="IndexError in thread T",
            advice="is that index in the log?",
            details=STACK,
            evidence=Evidence(exception=RaisedException("list index out of range", values)),
            explanation=Explanation(
                source="", rule="", broken_by="S1 at t=1.301s", bare_cause=BareCause(1, 0)
            ),
        )
    )
    assert told == [
        "IndexError: list index out of range",
        f"  {cause}",
        "  code    /elsewhere/raft.py:109 in term_at, called at line 339 in _send_to" + STOPPED,
        "  try     is that index in the log?",
        "  repeat  raftkit test",
    ]


GO_STACK = """\
6.824/raft.(*Raft).entry(...)
    /elsewhere/raft.go:77
6.824/raft.(*Raft).broadcast(0x2d4a8d75a100)
    /elsewhere/raft.go:454
created by 6.824/raft.Make in goroutine 7
    /elsewhere/raft.go:582
"""


@pytest.mark.parametrize(
    ("stack", "code"),
    [
        (GO_STACK, "/elsewhere/raft.go:77, called at line 454"),
        (GO_STACK.partition("6.824/raft.(*Raft).broadcast")[0], "/elsewhere/raft.go:77"),
        ("".join(GO_STACK.splitlines(keepends=True)[2:]), "/elsewhere/raft.go:454"),
    ],
)
def test_a_panic_shows_who_called_the_function_but_not_where_its_goroutine_began(
    stack: str, code: str
) -> None:
    assert f"  code    {code}{STOPPED}" in lines(
        Failure(kind="Panic", summary="server 0 panicked", details=stack)
    )


def test_advice_is_there_in_full_however_long_the_cause_is() -> None:
    """What to do next matters most; a very long cause is cut, as `raftkit why` has all of it."""
    advice = "look at the place where this is set " * 3
    told = lines(Failure(kind="NoLeader", summary="none " * 40, observed="nothing " * 600, advice=advice))
    assert [line[:9].strip() for line in told[2:]] == ["seen", *[""] * 15, "try", "", "repeat"]
    assert told[-4].endswith(" …")
    assert " ".join(" ".join(told[-3:-1]).split()) == f"try {advice.strip()}"
    assert all(len(line) <= 80 for line in told)


@pytest.mark.parametrize(
    ("details", "advice", "is_shown"), [("", "", True), (STACK, "", False), ("", "a", False)]
)
def test_a_failure_without_a_cause_says_so_and_gives_no_advice(
    details: str, advice: str, is_shown: bool
) -> None:
    explanation = Explanation(source="", rule="", look="Read the steps.")
    told = lines(
        Failure(kind="CheckFailed", summary="x", details=details, advice=advice, explanation=explanation)
    )
    assert ("  cause   no cause found" in told) is is_shown
    assert [line for line in told if line.startswith("  try")] == (["  try     a"] if advice else [])


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("server 1 voted twice in term 2", "S1 voted twice in term 2"),
        ("DataRace: server 1: two threads use it", "DataRace: S1: two threads use it"),
        (
            "servers 1, 2 and 3 are a majority and reach each other, but have no leader",
            "S1, S2 and S3 are a majority and reach each other, but have no leader",
        ),
        ("server 1 raised ValueError: no server 2", "S1 raised ValueError: no server 2"),
    ],
)
def test_a_headline_names_servers_as_all_else_does_and_leaves_an_exceptions_own_message(
    text: str, shown: str
) -> None:
    assert short_headline(text) == shown
