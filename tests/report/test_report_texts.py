"""What people read: lab lines, failures, tables. The texts themselves are in ``golden/``."""

import os
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.explain.server_names import short_server_names, with_clerks
from raftkit.model import (
    MS,
    SECOND,
    BehaviourWarning,
    Explanation,
    ExplanationStep,
    Failure,
    FailureLocation,
    Result,
    Verdict,
)
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.report.ending import CommandEnding, RunVerdict
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import cause_of
from raftkit.report.log_view import events_to_lines
from raftkit.report.reported_result import ReportedResult, repeat_command
from raftkit.report.screen.console import Console, log_line, table, topic_style
from raftkit.report.screen.lab_output import ending, heading
from raftkit.trace import RpcAnswered, RpcReplied, RpcSent

GOLDEN = Path(__file__).parent / "golden"


def expect(name: str, text: str) -> None:
    """Compare with a golden text; RAFTKIT_GOLDEN=1 writes it anew, and a person reads the diff."""
    path = GOLDEN / f"{name}.txt"
    if os.environ.get("RAFTKIT_GOLDEN"):
        path.write_text(text)
    assert text == path.read_text()


def result(**fields: object) -> Result:
    plain = {
        "id": "TestFigure82C",
        "part": "2C",
        "title": "Figure 8",
        "verdict": Verdict.PASSED,
        "seed": 7,
        "lab_ns": 31_200 * MS,
        "wall_seconds": 0.4,
        "cpu_seconds": 0.39,
        "servers": 5,
        "rpcs": 580,
        "bytes": 130675,
        "commits": 32,
    }
    return Result(**{**plain, **fields})


def failed(**fields: object) -> Result:
    failure = Failure(
        kind="ElectionSafetyViolated",
        summary="term 4 has two leaders",
        where=FailureLocation(
            suite="suites/2C.yaml", line=31, test="TestFigure82C", step="5", at_ns=2_314_000_000
        ),
        expected="at most one leader in a term (Raft §5.2)",
        observed="server 0 led from t=2.298s\nserver 2 led from t=2.314s",
        advice="compare voted_for of server 1 before and after its restart at t=2.301s",
        details="thread 3 of server 1:\n  raft.py:41 in ticker\n\n    self.lock.acquire()",
    )
    return result(**{"verdict": Verdict.FAILED, "reason": failure.summary, "failure": failure, **fields})


def record(result: Result) -> ReportedResult:
    return ReportedResult(
        result=result,
        repeat=repeat_command([result.id], "impls/my raft", result.seed, []),
        argument="k7x2m",
        trace=".raftkit/runs/last/TestFigure82C-7/trace.jsonl" if result.failure else "",
    )


def test_a_pass_looks_as_in_the_lab() -> None:
    assert heading("2C", "Figure 8") == "Test (2C): Figure 8 ..."
    assert ending(result()) == "  ... Passed --  31.2  5  580  130675   32"
    assert ending(result(lab_ns=3_500 * MS, servers=3, rpcs=58, bytes=16840, commits=0)) == (
        "  ... Passed --   3.5  3   58   16840    0"
    )


def test_a_failure_says_what_where_expected_observed_repeat_trace_and_what_to_try() -> None:
    expect("failure", failure_text(record(failed())) + "\n")


def test_a_failure_without_evidence_still_has_its_reason_and_how_to_repeat_it() -> None:
    bare = result(verdict=Verdict.TIMED_OUT, reason="took longer than 120 s")

    assert failure_text(record(bare)) == (
        "timed_out: took longer than 120 s\n"
        "  repeat     raftkit test TestFigure82C --impl 'impls/my raft' --seed 7"
    )


def test_a_failure_fits_a_terminal_but_for_what_is_copied() -> None:
    moments = (
        ExplanationStep(
            text=f"S0 → S1  {'from here on 100 append_entries; ' * 3}all without entries", at_ns=SECOND
        ),
    )
    explanation = Explanation(source="Raft §5.2", rule="a long rule " * 20, moments=moments)
    failure = replace(failed().failure, expected="so many words " * 20, explanation=explanation)
    text = failure_text(record(failed(failure=failure)), width=76)
    copied = ("  where ", "  repeat ", "  trace ", "  smaller ")
    assert max(len(line) for line in text.split("\n") if not line.startswith(copied)) <= 76
    assert "\n                  without entries\n" in text


class Lines:
    """A screen that remembers."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.is_broken = False
        self.width = None

    def line(self, text: str, style: str = "") -> None:
        self.lines.append(text)

    def live(self, text: object) -> None:
        pass

    def close(self) -> None:
        pass


@pytest.mark.parametrize("quiet", [False, True])
def test_a_run_on_the_console(quiet: bool) -> None:
    screen = Lines()
    console = Console(screen, implementation="impls/mine", seeds=[7], quiet=quiet)
    results = [
        result(id="TestInitialElection2A", part="2A", title="initial election", lab_ns=3 * SECOND),
        failed(warnings=("traces cannot be saved: No space left on device",)),
        result(id="TestX2D", part="2D", title="x", verdict=Verdict.VACUOUS, reason="no leader crashed"),
        Result(id="TestY2D", part="2D", title="y", verdict=Verdict.NOT_RUN, seed=7, reason="not run: ..."),
    ]
    for each in results:
        console.result(record(each))
    console.summary(CommandEnding.of(results), results, "seed 7", 1.25)

    expect("quiet" if quiet else "console", "\n".join(screen.lines) + "\n")


def test_a_remark_of_many_runs_is_told_once_and_fits_a_terminal() -> None:
    first, later = (
        BehaviourWarning(
            kind="TooManyHeartbeats",
            summary=f"server 0 sends server {to} 50 heartbeats a second",
            expected="at most ten a second to each follower while nothing happens (the lab's instructions, 2A)",
            observed="100 append_entries without entries from t=0.576505s to t=2.585323s",
            advice="let the leader's loop wait 100 ms or a little more between heartbeats",
            at_ns=2_585_323_000,
        )
        for to in (1, 2)
    )
    told = WarningSummary([(first,), (), (later,)])
    assert told.lines() == [
        "warning: server 0 sends server 1 50 heartbeats a second (in 2 of 3 runs)",
        "  wanted  at most ten a second to each follower while nothing happens (the lab's",
        "          instructions, 2A)",
        "  seen    100 append_entries without entries from t=0.576505s to t=2.585323s",
        "  try     let the leader's loop wait 100 ms or a little more between heartbeats",
        "these warnings fail a test only if you add --fail-on-warnings",
    ]
    assert [(each["kind"], each["runs"]) for each in told.as_json()] == [("TooManyHeartbeats", 2)]
    assert WarningSummary([()]).lines() == []


def test_quiet_shows_remarks() -> None:
    warning = BehaviourWarning(
        kind="Habit", summary="a habit", expected="e", observed="o", advice="a", at_ns=1
    )
    screen = Lines()
    console = Console(screen, implementation="impls/mine", seeds=[7], quiet=True)
    console.summary(CommandEnding.of([result()]), [result(remarks=(warning,))], "seed 7", 1.25)
    assert (screen.lines[0], screen.lines[-1][:4]) == ("warning: a habit", "PASS")


def test_what_a_run_left_out_stands_above_its_last_line() -> None:
    screen = Lines()
    console = Console(screen, implementation="impls/mine", seeds=[7], quiet=False)
    console.summary(
        CommandEnding.of([result()]), [result()], "seed 7", 1.25, "storms were not run: raftkit test storm"
    )
    *_, note, last = screen.lines
    assert (note, last[:14]) == ("storms were not run: raftkit test storm", "PASS  1 passed")


def test_storms_that_come_last_have_one_heading_for_all_their_seeds() -> None:
    screen = Lines()
    console = Console(screen, implementation="impls/mine", seeds=[7, 8], quiet=False, storms_last=True)
    for seed in (7, 8):
        console.result(record(result(part="storm", title="late replies", seed=seed)))
    assert screen.lines[0] == "Test (storm): late replies ..."
    assert [line[:12] for line in screen.lines[1:]] == ["  ... Passed"] * 2


def test_with_several_seeds_each_is_announced_once() -> None:
    screen = Lines()
    console = Console(screen, implementation="impls/mine", seeds=[1, 2], quiet=False)
    for seed in (1, 1, 2):
        console.result(record(result(seed=seed)))

    assert [line for line in screen.lines if line.startswith("---")] == ["--- seed 1", "--- seed 2"]


def test_what_was_not_run_counts_against_a_run_and_what_could_not_be_judged_does_not() -> None:
    passed, not_run = result(), result(verdict=Verdict.NOT_RUN)
    vacuous, ours = result(verdict=Verdict.VACUOUS), result(verdict=Verdict.ERROR)

    assert CommandEnding.of([passed]).verdict is RunVerdict.PASSED
    assert CommandEnding.of([passed, not_run, ours]).verdict is RunVerdict.FAILED
    assert CommandEnding.of([passed, vacuous]).verdict is RunVerdict.INCONCLUSIVE
    assert CommandEnding.of([]).verdict is RunVerdict.EMPTY


def test_a_log_line_has_fixed_columns_and_a_topic_its_colour() -> None:
    assert log_line(2_314_208_000, "S2", "vote", "granted", {"term": "4", "to": "1"}) == (
        "   2.314208s  S2  vote        granted                                   term=4 to=1"
    )
    assert topic_style("vote") == topic_style("vote")
    assert topic_style("ERROR") == "red"


def test_messages_are_told_whatever_published_labs_call_their_fields() -> None:
    """In columns as in checks."""
    args = {"LeaderTerm": 4, "PreLogIndex": 7, "PrevLogTerm": 3, "NewEntries": [1, 2], "commit": 6}
    call, reply = (1, 0, 1, "Raft.AE"), {"FollowerTerm": 5, "Accept": False}
    events = [RpcSent(0, *call, 9, args), RpcReplied(0, *call, 9, reply), RpcAnswered(0, *call)]
    (line,) = (line for line in events_to_lines(events) if line.target is not None)
    assert (line.topic, line.text) == ("LOG1", "AppendEntries T4 prev=7/3 +2 entries commit=6")
    assert (line.fate, line.is_good) == ("✗ refused, T5 is newer 0.0 ms", False)


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("server 1 voted for server 12's candidate", "S1 voted for S12's candidate"),
        ("none of the servers 0, 1 and 2 leads", "none of S0, S1 and S2 leads"),
        ("3 servers have applied index 4 on a server", "3 servers have applied index 4 on a server"),
        (
            "server 1's log has 'server 2', server 3's has \"clerk 4\"",
            "S1's log has 'server 2', S3's has \"clerk 4\"",
        ),
    ],
)
def test_servers_have_the_names_of_their_columns(text: str, shown: str) -> None:
    """A story says ``S1``, so the failure above it does, too."""
    assert short_server_names(text) == shown


def test_clerks_are_not_named_inside_a_value() -> None:
    assert with_clerks("server 4 got 'server 7'", servers=3) == "clerk 1 got 'server 7'"


def test_only_the_words_of_a_check_get_short_names() -> None:
    """In an explanation, or in what a program says, a number after "server" may be a count."""
    words = "sent that server 16 requests"
    explained = Failure(
        kind="NoLeader", summary="", explanation=Explanation(source="", rule="", broken_by=words)
    )
    raised = Failure(kind="ValueError", summary="", observed=words, details=words)
    checked = Failure(kind="NoLeader", summary="", observed="server 1 is silent")
    assert [cause_of(each)[1] for each in (explained, raised, checked)] == [words, words, "S1 is silent"]
    assert "S16" not in failure_text(ReportedResult(result=replace(result(), failure=raised), repeat=""))


def test_the_table_lists_the_parts_in_the_order_of_the_course() -> None:
    ran = ["2B", "2C", "2A", "2D", "storm", "chaos"]
    _, *rows = table([result(part=part) for part in ran], {})
    assert [row.split()[0] for row in rows] == ["2A", "2B", "2C", "2D", "storm", "chaos", "all"]
