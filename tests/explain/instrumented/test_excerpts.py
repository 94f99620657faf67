"""An excerpt shows where a missing step belongs and where a wrong value was made, and tells which lines ran."""

import re
from dataclasses import replace

import pytest
from watching import edited, marked, watch

from raftkit.model import CodeBasis
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import cause_of
from raftkit.report.failure.source_listing import GAP, around_marked, listing, with_whole_function
from raftkit.report.reported_result import ReportedResult
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

ORDINARY = impls_dir().parent / "bench/ordinary_raft.py"


def watched(folder, old, new, test="TestAgree"):
    source = ORDINARY.read_text()
    assert old in source
    (folder / "raft.py").write_text(source.replace(old, new, 1))
    return watch(folder / "raft.py", test, folder)


def on_screen(failure):
    return [row.text.strip() for row in listing(around_marked(failure.code, 8))]


@pytest.mark.parametrize(
    ("old", "test", "beside"),
    [
        pytest.param("self.currentTerm = term", "2B::TestRejoin2B", "self.votedFor = -1", id="in-a-helper"),
        pytest.param(
            "self._broadcast()\n                elif",
            "2B::TestFailAgree2B",
            "if now >= self.heartbeatTime:",
            id="empty-branch",
        ),
        pytest.param("go(self._ticker)", "TestAgree", "go(self._applier)", id="loop-never-started"),
        pytest.param(
            "self.log = [LogEntry(*e) for e in entries]",
            "TestRestart",
            "self.votedFor = votedFor",
            id="not-restored",
        ),
        pytest.param(
            "return reply\n\n    def InstallSnapshot", "TestAgree", "reply.Success = True", id="no-reply"
        ),
    ],
)
def test_a_missing_statement_has_its_place_and_no_mark(old, test, beside, tmp_path):
    failure = watched(tmp_path, old, old.replace(old.partition("\n")[0], "pass"), test).blamed()
    assert failure.code.basis is CodeBasis.PATH
    assert {"pass", beside} <= {*on_screen(failure)}


@pytest.mark.parametrize(
    ("test", "right", "typo"),
    [
        ("TestOldLeader", "self.current_term = term", "self.current_trem = term"),
        ("TestAgree", "self.commit_index = index", "self.comit_index = index"),
        ("TestAgree", "self.role = CANDIDATE", "self.rol = CANDIDATE"),
        ("TestAgree", "self.role = LEADER", "self.role == LEADER"),
    ],
)
def test_a_write_with_a_typo_is_the_place_of_the_missing_step(test, right, typo, tmp_path):
    failure = watch(edited(tmp_path, (right, typo)), test, tmp_path).blamed()
    assert [row.text.strip() for row in listing(around_marked(failure.code, 1))] == [typo]


@pytest.mark.parametrize(
    "other_write",
    [
        "self.commit_index2 = index\n        assert self.commit_index2",
        "note = threading.local()\n        note.commit_index2 = index",
    ],
    ids=["it is read", "it is not the server's"],
)
def test_a_similar_field_is_no_typo(other_write, tmp_path):
    raft = edited(tmp_path, ("self.commit_index = index", other_write))
    failure = watch(raft, "TestAgree", tmp_path).blamed()
    assert "commit_index2" not in listing(around_marked(failure.code, 1))[0].text


def test_a_condition_that_skips_the_yes_is_marked_and_why_shows_what_ran(tmp_path):
    run = watched(tmp_path, "args.LastLogIndex >= last.Index", "args.LastLogIndex > last.Index")
    failure = run.blamed()
    assert (failure.code.basis, marked(failure)[:10]) == (CodeBasis.RULE, "upToDate =")
    own = [line for line in failure.code.in_full if line.function == "RequestVote"]
    assert [line.line - own[0].line for line in own] == [*range(18)]
    assert [line.text.strip() for line in own if line.has_run is False] == [
        "return reply",
        "self.votedFor = args.CandidateId",
        "self._persist()",
        "self._resetElectionTimer()",
        "reply.VoteGranted = True",
    ]
    record = ReportedResult(result=replace(run.result, failure=failure), repeat="")
    text = failure_text(record, 100, shows_function=True)
    assert "def RequestVote" in text
    assert re.search(r"- \d+ +self.votedFor = args.CandidateId +│ did not run", text)


def test_the_outcome_of_an_earlier_round_does_not_stand_beside_a_condition(tmp_path):
    rest = f"\n{'':16}elif"
    failure = watched(tmp_path, f"self._broadcast(){rest}", f"pass{rest}", "2B::TestFailAgree2B").blamed()
    lines = {line.text.strip(): line for line in failure.code.in_full}
    assert lines["if self.state == LEADER:"].values.startswith("True")
    other = lines["elif now >= self.electionTime:"]
    assert (other.values, bool(other.has_run)) == ("", False)


def test_a_function_that_ran_in_an_earlier_pass_says_so(tmp_path):
    """The server has last set commit_index as a follower. That call is listed below the marked write."""
    raft = edited(tmp_path, (" and self.log.term_at(index) == self.current_term:", ":"))
    code = watch(raft, "2C::TestFigure82C", tmp_path).blamed().code
    rows = listing(with_whole_function(code))
    assert [row.text for row in rows if row.number is None and row.text != GAP] == [
        "in _note_match",
        "in _advance_commit_index",
        "in _commit",
        "in last_index",
        "in append_entries, which ran earlier",
    ]
    assert not any("earlier" in row.values for row in rows)


def test_the_values_of_an_earlier_round_say_so(tmp_path):
    loop = "for step in (0, 1):\n            self.commit_index = index + step + extra\n            extra = index - 1"
    code = (
        watch(
            edited(tmp_path, ("self.commit_index = index", f"extra = 0\n        {loop}")),
            "TestAgree",
            tmp_path,
        )
        .blamed()
        .code
    )
    values = {row.text.strip(): row.values for row in listing(with_whole_function(code))}
    assert values["self.commit_index = index + step + extra"] == "1 → 2"
    assert values["extra = index - 1"] == "earlier: extra = 0"


def test_the_lines_around_a_step_are_of_its_own_call(tmp_path):
    code = watched(tmp_path, "count += 1", "pass").blamed().code
    values = {line.text.strip(): line.values for line in code.in_full}
    # The step follows the first reply. Only in later calls does the last server have the entry, too.
    assert "self.matchIndex[i] = 0" in values["if i != self.me and self.matchIndex[i] >= n:"]
    assert values["for i in range(len(self.peers)):"] == ""


def test_no_line_that_ran_is_called_skipped(tmp_path):
    lines = [
        "for attempt in range(3):",
        "    if attempt == 0:",
        "        first_round = True",
        "    time.sleep(0.001)",
        "if (attempt == 7 or",
        "        attempt == 8): return reply",
        "if attempt == 9:",
        "    skipped = True",
        "last = self.log[99]",
    ]
    failure = watched(tmp_path, "last = self.log[-1]", f"\n{'':12}".join(lines)).blamed()
    has_run = {line.text.strip(): line.has_run for line in failure.code.in_full}
    assert [line.strip() for line in lines if has_run[line.strip()] is False] == ["skipped = True"]


def test_a_crash_in_the_log_is_explained_if_only_another_server_has_a_start_of_the_log(tmp_path):
    source = ORDINARY.read_text().replace("self.commitIndex = newCommit", "last = self.log[99]")
    source = source.replace("votes = 1", "votes = 1; self.lastIncludedIndex = 0")
    (tmp_path / "raft.py").write_text(source)
    failure = watch(tmp_path / "raft.py", "TestAgree", tmp_path).blamed()
    assert marked(failure) == "last = self.log[99]"
    assert {fact.name for fact in failure.fields} & {"log", "lastIncludedIndex"} == {"log"}


def test_a_crash_leads_to_the_write_of_another_thread(tmp_path):
    raft = edited(
        tmp_path,
        ("        self._restore()\n", "        self._restore()\n        self.batch = 1\n"),
        ("self.role = LEADER\n", "self.role = LEADER\n            self.batch = 0\n"),
        ("for message in messages:", "for message in messages[: 99 // self.batch]:"),
    )
    failure = watch(raft, "TestAgree", tmp_path).blamed()
    assert failure.code.basis is CodeBasis.CRASH
    assert "self.batch = 0" in on_screen(failure)


def test_a_caught_exception_on_the_way_to_a_wrong_value_is_named(tmp_path):
    right = "match = args.PrevLogIndex + len(args.Entries)"
    wrong = f"\n{'':16}".join(
        ["try:", "    match = args.LastIndex", "except AttributeError:", "    match = 99"]
    )
    rows = listing(around_marked(watched(tmp_path, right, wrong).blamed().code, 8))
    values = {row.text.strip(): row.values for row in rows}
    assert values["match = args.LastIndex"] == "raised AttributeError, which was caught"


def test_a_field_that_was_never_set_leads_to_the_constructor(tmp_path):
    failure = watched(tmp_path, "self.dead = False", "pass").blamed()
    assert "in __init__, which ran earlier" in on_screen(failure)
    assert cause_of(failure)[0] == "seen"


def test_a_field_that_a_snapshot_has_left_behind_leads_to_that_snapshot(tmp_path):
    source = ORDINARY.read_text()
    for old, new in (
        ("self.dead = False", "self.dead = False\n        self.snapshotIndex = self.snapshotTerm = 0"),
        ("index - base :]\n", "index - base :]\n            self.snapshotTerm = self.log[0].Term\n"),
        ("self.me, base, self.log[0].Term", "self.me, self.snapshotIndex, self.snapshotTerm"),
    ):
        source = source.replace(old, new)
    (tmp_path / "raft.py").write_text(source)
    failure = watch(tmp_path / "raft.py", "TestSnapshot", tmp_path).blamed()
    assert failure.code.basis is CodeBasis.PATH
    assert "self.snapshotTerm = self.log[0].Term" in on_screen(failure)


def test_wrong_bytes_of_a_snapshot_lead_to_their_sender(tmp_path):
    failure = watched(
        tmp_path, "self.persister.read_snapshot()", "self._encodeState()", "TestSnapshot"
    ).blamed()
    assert (failure.explanation.cause, failure.code.function) == ("foreign_snapshot", "_broadcast")
