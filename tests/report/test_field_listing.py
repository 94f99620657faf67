"""``raftkit why --field``: from a recording to the stored changes, and from those to the listing."""

from pathlib import Path

import pytest
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented import recorded_changes
from raftkit.explain.instrumented.field_changes import (
    MOST_FIELD_NAMES,
    FieldChanges,
    ServerState,
    read_changes,
    read_states,
    write_states,
)
from raftkit.explain.instrumented.recorded_changes import changes_of
from raftkit.invariants.recording.records import (
    Changed,
    EntriesChanged,
    Record,
    Recording,
    Site,
    SiteKind,
    Turn,
)
from raftkit.model import MS
from raftkit.report.failure.field_listing import field_lines
from raftkit.report.timeline._embedded_data import fields_for_page
from raftkit.sessions.saved.field_changes import load_changes
from raftkit.sessions.saved.lookup import find_failure
from raftkit.trace import ServerCrashed

SITE = Site("raft.go", 7, 7, "commit", SiteKind.PLAIN, -1, True, (), (), ())
CRASH = ServerCrashed(at_ns=9 * MS, server=0, incarnation=1)


def stored(*records: Record, is_complete: bool = True, crashes: bool = False) -> FieldChanges:
    recording = Recording({}, [SITE], [Turn(0, 1, 0, 0), *records], is_complete)
    return changes_of(recording, [CRASH] if crashes else [])


def sets(value, name: str = "commitIndex") -> Changed:
    return Changed(name, value, (0,))


def test_each_change_has_its_time_values_and_line() -> None:
    changes = stored(sets(0), Turn(1, 1, 0, MS), sets(0), Turn(0, 1, 0, 2 * MS), sets(3))
    assert field_lines(changes, "commitIndex")[2:] == [
        "  0.000000s  S0  first value 0  raft.go:7 in commit",
        "  0.001000s  S1  first value 0  raft.go:7 in commit",
        "  0.002000s  S0  0 → 3          raft.go:7 in commit",
        "",
        "S0: 3, unchanged since t=0.002s",
        "S1: 0, unchanged since t=0.001s",
    ]
    assert "S0" not in "".join(field_lines(changes, "commitIndex", 1))
    with pytest.raises(NoSuchRun, match="not recorded on S5, only on S0 and S1"):
        field_lines(changes, "commitIndex", 5)


def test_a_value_does_not_outlive_a_crash() -> None:
    after_the_crash = Turn(0, 1, 0, 10 * MS, 1), sets(5)
    crashed = stored(sets(4), *after_the_crash, crashes=True)
    assert field_lines(crashed, "commitIndex")[-1].endswith("t=0.000s, until the server crashed at t=0.009s")
    (history,) = stored(sets(4), Turn(0, 2, 0, 10 * MS, 1), sets(0), crashes=True).histories
    assert [(each.old, each.new, each.is_after_restart) for each in history.changes] == [
        (None, "4", False),
        (None, "0", True),
    ]
    assert history.crashed_ns is None


def test_the_page_has_the_value_of_a_server_that_restarts_at_once() -> None:
    (field,) = fields_for_page(stored(sets(4), Turn(0, 2, 0, 9 * MS, 1), sets(0), crashes=True), [CRASH])
    ((_, marks),) = field["lanes"]
    assert [mark.value for mark in marks] == ["4", "", "0"]


def test_logs_lists_and_maps_are_short_texts() -> None:
    changes = stored(
        EntriesChanged("log", 0, (1, 1, 2), None, ()),
        EntriesChanged("log", 2, (3, 4, 5, 6, 6), None, ()),
        sets({0: 4, 1: 2}, "next"),
        sets({2: True}, "votes"),
    )
    assert [change.new for history in changes.histories for change in history.changes] == [
        "3 entries (T1×2 T2×1)",
        "7 entries (… T3×1 T4×1 T5×1 T6×2)",
        "[4 2]",
        "{2:true}",
    ]


def test_servers_that_count_from_one_keep_their_own_numbers() -> None:
    assert field_lines(stored(sets(1, "id"), sets(2, "Vote")), "Vote")[-1].startswith("S0: 2,")


def test_a_busy_field_loses_its_earliest_changes_and_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recorded_changes, "MOST_CHANGES", 10)
    changes = stored(sets(0), sets(1), *(sets(count, "ticks") for count in range(30)))
    rare, busy = changes.histories
    assert (len(rare.changes), len(busy.changes), busy.changes[0].old) == (2, 8, "21")
    assert "22 earlier changes omitted" in field_lines(changes, "ticks")[-1]
    assert "omitted" not in "".join(field_lines(changes, "commitIndex"))


def test_fields_over_the_limit_are_counted() -> None:
    changes = stored(*(sets(0, f"f{number}") for number in range(MOST_FIELD_NAMES + 2)))
    with pytest.raises(NoSuchRun, match="and dropped 2"):
        field_lines(changes, f"f{MOST_FIELD_NAMES}")


def test_nothing_is_claimed_about_what_was_not_recorded() -> None:
    text = "\n".join(field_lines(stored(sets(0), is_complete=False), "commitIndex"))
    assert "until the end of the recording" in text
    assert "Later changes are unknown" in text
    assert "does not record" in field_lines(stored(sets(None)), "commitIndex")[-1]


def test_a_name_may_be_spelled_loosely_and_a_wrong_one_lists_the_right_ones() -> None:
    changes = stored(sets(0), sets(0, "log.base"), sets(0, "a.size"), sets(0, "b.size"))
    assert field_lines(changes, "rf.commit_index")[0] == "Changes of commitIndex"
    assert field_lines(changes, "base")[0] == "Changes of log.base"
    with pytest.raises(NoSuchRun, match=r"one of a\.size, b\.size$"):
        field_lines(changes, "size")
    with pytest.raises(NoSuchRun, match=r"one of a\.size, b\.size, commitIndex, log\.base$"):
        field_lines(changes, "term")


def test_hostile_names_and_values_are_escaped() -> None:
    hostile = "\x1b[2J\n\u202e"
    changes = stored(sets(hostile + "x" * 10_000, hostile))
    lines = field_lines(changes, hostile)
    assert all(line.isprintable() and len(line) < 300 for line in lines)
    with pytest.raises(NoSuchRun) as refusal:
        field_lines(changes, "other")
    assert refusal.value.advice == r"one of \x1b[2J\n\u202e"


@pytest.fixture
def trace(tmp_path: Path) -> Path:
    (tmp_path / "TestBackup2B-1").mkdir()
    (trace := tmp_path / "TestBackup2B-1" / "trace.jsonl").touch()
    return trace


@pytest.mark.parametrize("changes", [None, stored(sets(0))], ids=["release-1.0.0", "with-changes"])
def test_the_file_keeps_states_and_changes(trace: Path, changes: FieldChanges | None) -> None:
    write_states(trace, [ServerState(0, 1, 2, term=3)], changes)
    assert (read_states(trace), read_changes(trace)) == ([ServerState(0, 1, 2, term=3)], changes)


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (None, "it had no instrumented run"),
        ('{"server":0,"line":1,"at_ns":0}\n', "saved by an earlier raftkit"),
        ('{"histories":[{"na', "is damaged"),
        ('{"histories":[]}\n', "recorded no fields"),
    ],
)
def test_a_failure_without_changes_says_why(trace: Path, content: str | None, reason: str) -> None:
    if content:
        trace.with_suffix(".states").write_text(content)
    with pytest.raises(NoSuchRun, match=reason):
        load_changes(find_failure(str(trace.parent)))


def test_a_server_without_a_field_is_refused() -> None:
    done = CliRunner().invoke(app, ["why", "--server", "1"])
    assert done.exit_code == 2
    assert "this option needs --field" in done.output
