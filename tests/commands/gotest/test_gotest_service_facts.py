"""The facts of a failure above Raft that need no Go: values, repeated Puts, and the cost of a second run."""

from dataclasses import replace

import pytest

from raftkit.linearizability import Action, Kind, Operation, Outcome, VersionedResult, check_versions
from raftkit.model import SECOND, Failure, Result, Verdict
from raftkit.model.evidence import CallProgress, Evidence
from raftkit.report.failure.short_failure import cause_and_code
from raftkit.runner.gotest.go_test_output import read_output
from raftkit.runner.gotest.traceable import early_stops, tracing_seconds
from raftkit.runner.gotest.tracing.services import with_unique_values

TAIL = "0123456789" * 8
HANG = Failure(kind="TestLimitExceeded", summary="")


@pytest.mark.parametrize(
    ("printed", "place"),
    [
        pytest.param(f"expected:\n    ab{TAIL}\n    received:\n    a{TAIL}\n", "character 2:", id="t.Fatal"),
        pytest.param(f"wanted:\n{TAIL}\n, got\n{TAIL}x\n", "character 81:", id="log.Fatal"),
        pytest.param(f"wanted:\n{TAIL}\n, got\n\n", "character 1:", id="empty"),
        pytest.param("expected:\nab\nreceived:\na\n", "", id="short"),
        pytest.param(f"expected:\n{TAIL}\nreceived:\n{TAIL}\n", "", id="equal"),
        pytest.param(f"expected:\n{' ' * 500_000}", "", id="only-spaces"),
    ],
)
def test_only_long_values_that_differ_get_their_place(tmp_path, printed, place):
    (tmp_path / "output").write_text(printed)
    difference = read_output(tmp_path / "output").difference
    assert place in difference if place else not difference


@pytest.mark.parametrize(("read", "is_wrong"), [("free", False), ("mine", True)])
def test_a_lock_may_write_the_same_value_again(read, is_wrong):
    steps = [
        (Action(Kind.PUT, "l", "free", "0"), VersionedResult("OK")),
        (Action(Kind.PUT, "l", "free", "0"), VersionedResult("ErrVersion")),
        (Action(Kind.GET, "l", "", ""), VersionedResult("OK", read, 1)),
        (Action(Kind.PUT, "l", "mine", "1"), VersionedResult("OK")),
        (Action(Kind.PUT, "l", "free", "2"), VersionedResult("OK")),
    ]
    calls = [
        Operation(
            client=0,
            action=action,
            called_ns=2 * at,
            returned_ns=2 * at + 1,
            outcome=Outcome.OK,
            result=result,
        )
        for at, (action, result) in enumerate(steps)
    ]
    assert (check_versions(with_unique_values(calls)) is not None) == is_wrong


def test_an_early_hang_is_cheap_to_explain_and_a_slow_test_is_repeated_whole():
    def result(*stuck_since_ns):
        progress = CallProgress(5, SECOND, SECOND, SECOND, stuck_since_ns)
        failure = replace(HANG, evidence=Evidence(progress=progress))
        return Result(
            id="",
            part="",
            title="",
            seed=1,
            verdict=Verdict.TIMED_OUT,
            failure=failure,
            lab_ns=120 * SECOND,
            cpu_seconds=60,
        )

    assert (early_stops(result(SECOND)), early_stops(result())) == ([3 * SECOND, 21 * SECOND], [])
    assert tracing_seconds(result(SECOND)) == pytest.approx(tracing_seconds(result()) / 40)


def test_the_summary_of_many_seeds_says_that_why_runs_a_long_failure_again():
    assert "`raftkit why` reruns" in cause_and_code(replace(HANG, is_watch_deferred=True), "", 2, 100)[0]
    assert cause_and_code(HANG, "", 2, 100) == []
