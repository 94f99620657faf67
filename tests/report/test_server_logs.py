"""The servers' fields and logs as text."""

from pathlib import Path
from random import Random

import msgspec
import pytest

from raftkit.explain.instrumented.field_changes import ServerState, cut_off, write_states
from raftkit.model import MS, Code, CodeBasis, Explanation, Failure
from raftkit.report.failure.server_logs import server_logs, with_crashes
from raftkit.trace import Connected, ServerCrashed, ServerCreated, TestBegan


def shown(folder: Path, states: list[ServerState], cause_line: int = 2, width: int = 80) -> list[str]:
    """The text for a run in which S2 crashes at line 3."""
    trace = folder / "trace.jsonl"
    events = [TestBegan(0, 1, "T", "2B", 1, 3, "reliable", ""), Connected(MS, 0), ServerCrashed(2 * MS, 2, 1)]
    trace.write_bytes(msgspec.json.Encoder().encode_lines(events))
    if states:
        write_states(trace, states)
    explanation = Explanation(source="", rule="", cause_line=cause_line)
    return server_logs(trace, Failure(kind="K", summary="", explanation=explanation), width)


STATES = [
    ServerState(0, 1, 0, term=3, vote=0, role="leader", log=((1, 2), (3, 2)), match_index={0: 0, 1: 4, 2: 0}),
    ServerState(1, 1, 0, term=3, vote=-1, role="follower", snapshot_index=1, log=((1, 1), (2, 1))),
    ServerState(2, 2, MS, term=1, vote=0, role="follower", log=((1, 1),)),
    ServerState(1, 3, 2 * MS, term=9, vote=-1, role="follower", log=()),
]


def test_it_shows_the_moment_of_the_violation_and_only_fields_that_were_found(tmp_path: Path) -> None:
    assert shown(tmp_path, STATES) == [
        "  servers    after the first violation, t=0.001s",
        "        role      term  vote",
        "    S0  leader    3     S0",
        "    S1  follower  3     none",
        "    S2  follower  1     S0",
        "    S0's match_index  S1=4 S2=0",
        "  logs       the term of each entry; s: in the snapshot",
        "    index  1  2  3  4",
        "    S0     1  1  3  3",
        "    S1     s  1  2",
        "    S2     1",
    ]


def test_a_crashed_server_has_no_fields_and_no_log(tmp_path: Path) -> None:
    lines = shown(tmp_path, STATES, cause_line=0)
    assert lines[0] == "  servers    at the end, t=0.002s"
    assert [line for line in lines if line.startswith("    S2")] == ["    S2  crashed"]


def test_a_restart_ends_a_crash_and_hides_no_state() -> None:
    events = [
        ServerCrashed(0, 0, 1),
        ServerCrashed(0, 1, 1),
        ServerCreated(1, 0, 2, 0, 0),
        ServerCreated(1, 1, 2, 0, 0),
    ]
    states = with_crashes([ServerState(0, 2, 1, role="follower")], events)
    assert [(each.server, each.role) for each in states] == [
        (0, "crashed"),
        (1, "crashed"),
        (0, "follower"),
        (1, None),
    ]


def test_nothing_is_shown_after_a_recording_has_stopped(tmp_path: Path) -> None:
    assert shown(tmp_path, cut_off(STATES[:2]), cause_line=1)
    assert shown(tmp_path, cut_off(STATES[:2]), cause_line=2) == []


def test_a_run_that_was_not_watched_shows_nothing(tmp_path: Path) -> None:
    assert shown(tmp_path, []) == []


def test_long_logs_are_folded_where_the_same_servers_agree(tmp_path: Path) -> None:
    shared = tuple((term, 100) for term in range(1, 41))
    states = [
        ServerState(0, 1, 0, term=50, log=(*shared, (50, 10**12))),
        ServerState(1, 1, 0, term=50, log=(*shared, (41, 2))),
    ]
    assert shown(tmp_path, states)[-3:] == [
        "    index  1..3999  4000  4001  4002  4003  4004..1000000003999  1000000004000",
        "    S0       1-40     40    50    50    50           50                     50",
        "    S1       1-40     40    41    41",
    ]


def test_entries_that_are_in_every_snapshot_take_one_column(tmp_path: Path) -> None:
    states = [ServerState(0, 1, 0, term=2, snapshot_index=9, log=((2, 1),))]
    assert shown(tmp_path, states)[-2].split() == ["index", "1..9", "10"]


@pytest.mark.slow
def test_folding_hides_no_difference_between_two_logs(tmp_path: Path) -> None:
    for seed in range(60):
        random = Random(seed)
        logs = [tuple((term, random.choice((0, 1, 9, 9, 9))) for term in range(1, 6)) for _ in range(2)]
        lines = shown(
            tmp_path, [ServerState(n, 1, 0, term=1, log=log) for n, log in enumerate(logs)], width=60
        )
        terms = [dict(enumerate((term for term, count in log for _ in range(count)), 1)) for log in logs]
        heads = [head for line in lines if line.startswith("    index") for head in line.split()[1:]]
        spans = [range(int(head.split("..")[0]), int(head.split("..")[-1]) + 1) for head in heads]
        assert [index for span in spans for index in span] == sorted(terms[0] | terms[1]), seed
        assert all(len({terms[0].get(i) == terms[1].get(i) for i in span}) == 1 for span in spans), seed
        assert max(map(len, lines)) <= 60, seed


def test_the_time_of_a_step_overrules_a_line_that_is_too_early(tmp_path: Path) -> None:
    shown(tmp_path, STATES)
    explanation = Explanation(source="", rule="", cause_line=1, cause_ns=2 * MS)
    lines = server_logs(tmp_path / "trace.jsonl", Failure(kind="K", summary="", explanation=explanation), 80)
    assert ["S1", "follower", "9", "none"] in [line.split() for line in lines]


def test_a_crash_shows_the_state_in_which_the_run_ended(tmp_path: Path) -> None:
    at_the_end = shown(tmp_path, STATES, cause_line=0)
    code = Code(file="raft.go", line=1, function="f", basis=CodeBasis.CRASH)
    crash = Failure(
        kind="K", summary="", explanation=Explanation(source="", rule="", cause_line=2), code=code
    )
    assert server_logs(next(tmp_path.glob("*.jsonl")), crash, 80) == at_the_end
