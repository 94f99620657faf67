"""Every kind of wrong step is found in the reference with one edit, and the failure leads to that edit."""

import ast
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path

import pytest
from watching import REFERENCE, edited, watch

from raftkit.invariants.violation_kinds import ViolationKind


@dataclass(frozen=True)
class Bug:
    """One edit of the reference, and a test that fails with it.

    Attributes:
        given: Edits that leave the reference correct, and that the bug needs. They keep the numbers of all lines.
    """

    old: str
    new: str
    test: str = "TestAgree"
    seed: int = 1
    given: tuple[tuple[str, str], ...] = ()

    def place(self) -> tuple[str, int]:
        """Return the function and the line of the edit."""
        source = REFERENCE.read_text()
        assert source.count(self.old) == 1
        pairs = zip_longest(source.splitlines(), source.replace(self.old, self.new).splitlines())
        line = next(number for number, (old, new) in enumerate(pairs, 1) if old != new)
        functions = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef))
        return next(each.name for each in functions if each.lineno <= line <= each.end_lineno), line


BUGS = {
    ViolationKind.MATCH_KEPT: Bug(
        "self.match_index = [0] * len(self._peers)",
        "pass",
        "storm::TestMinorityStorm",
        given=(
            ("match_index: list[int] = []", "match_index = [0] * len(peers)"),
            ("self.match_index[peer] + 1)", "1)"),
            ("elif prev > self.match_index[peer]:", "else:"),
        ),
    ),
    ViolationKind.TERM_WENT_BACK: Bug(
        "if term > self.current_term:", "if term != self.current_term:", "2A::TestManyElections2A", seed=2
    ),
    ViolationKind.TERM_IGNORED: Bug(
        "self._observe_term(reply.term)", "pass", "chaos/partitions::TestMuteServerChaos"
    ),
    ViolationKind.OLD_TERM_ACCEPTED: Bug(
        "if args.term < self.current_term:", "if args.term < 0:", "TestOldLeader"
    ),
    ViolationKind.WRONG_REPLY_TERM: Bug(
        "AppendEntriesReply(self.current_term, success=True)",
        "AppendEntriesReply(self.current_term + 1, success=True)",
    ),
    ViolationKind.STAYED_LEADER: Bug(
        "self.role = FOLLOWER\n            self._save()", "pass\n            self._save()", "TestOldLeader"
    ),
    ViolationKind.CANDIDATE_WENT_ON: Bug(
        "self._follow(args.term)\n            # Rule 2",
        "if (self.role, self.current_term) != (CANDIDATE, args.term): self._follow(args.term)\n            # Rule 2",
        "chaos/partitions::TestLostElectionChaos",
    ),
    ViolationKind.ACTED_AS_LEADER: Bug(
        "self.current_term, self.role == LEADER",
        "self.current_term, self.role != CANDIDATE and self.current_term > 0",
    ),
    ViolationKind.ELECTED_WITHOUT_MAJORITY: Bug(
        "2 * len(self._votes) >", "4 * len(self._votes) >", "2A::TestManyElections2A"
    ),
    ViolationKind.WIN_IGNORED: Bug("2 * len(self._votes) >", "len(self._votes) >"),
    ViolationKind.VOTED_TWICE: Bug(
        " and self.voted_for in (None, args.candidate_id)", "", "2A::TestManyElections2A"
    ),
    ViolationKind.VOTE_CLEARED: Bug(
        "self.role = FOLLOWER  # a candidate",
        "self.role, self.voted_for = FOLLOWER, None  # a candidate",
        "2A::TestManyElections2A",
    ),
    ViolationKind.VOTE_NOT_NOTED: Bug("self.voted_for = args.candidate_id", "pass", "TestShortStorm"),
    ViolationKind.VOTE_NOT_CLEARED: Bug("self.voted_for = None  #", "pass  #", "TestRestart"),
    ViolationKind.VOTED_FOR_OUTDATED_LOG: Bug("is_free and is_complete", "is_free", "TestShortStorm"),
    ViolationKind.VOTE_REFUSED: Bug(") >= ours", ") > ours"),
    ViolationKind.SILENT_LEADER: Bug("if peer not in self._votes:", "if peer in self._votes:"),
    ViolationKind.EARLY_ELECTION: Bug(
        "stays given\n        self._postpone_election()",
        "stays given\n        self._election_at = 0",
        "2B::TestCount2B",
    ),
    ViolationKind.NO_ELECTION: Bug("wait(rest if", "wait(None if"),
    ViolationKind.WRONG_ANSWER: Bug(
        "return self.log.last_index, self.current_term, True",
        "return self.log.last_index + 1, self.current_term, True",
    ),
    ViolationKind.WRONG_REQUEST: Bug(
        "prev, prev_term, entries, self.commit_index)", "prev, prev_term, entries, last)"
    ),
    ViolationKind.NOT_SENT: Bug("entries, self.commit_index)", "entries, base)"),
    ViolationKind.ACCEPTED_ON_ANOTHER_LOG: Bug(
        "!= args.prev_log_term:", "> args.prev_log_term:", "TestOldLeader"
    ),
    ViolationKind.ENTRIES_NOT_STORED: Bug(
        "self.log.append(entries[index - prev - 1 :])", "self.log.append(entries[index - prev :])"
    ),
    ViolationKind.ENTRY_DELETED: Bug(
        "self._store(prev, entries)",
        "self._store(prev, entries); self.log.truncate(prev + len(entries) + 1)",
        "TestShortStorm",
    ),
    ViolationKind.WRONG_ENTRY: Bug(
        "Entry(self.current_term, command)", "Entry(self.current_term + 1, command)"
    ),
    ViolationKind.REFUSALS_REPEAT: Bug(
        "self._send_from(peer, reply.conflict_index)", "self._send_from(peer, prev + 1)", "TestRepair"
    ),
    ViolationKind.USELESS_HINT: Bug("False, self.log.last_index + 1)", "False, prev + 1)", "TestRepair"),
    ViolationKind.NEXT_NOT_RAISED: Bug(
        "self._note_match(peer, prev + len(args.entries))",
        "self.match_index[peer] = prev + len(args.entries); self._advance_commit_index()",
        "2B::TestRPCBytes2B",
        given=(("self.next_index[peer] = last + 1", "pass"),),
    ),
    ViolationKind.TOO_SLOW: Bug(
        "self._send_from(peer, reply.conflict_index)",
        "self.next_index[peer] = prev",
        "TestFarBehind",
        given=(
            ("self.next_index[peer] = last + 1", "pass"),
            (
                "self._send_from(peer, self.next_index[peer])",
                "self.next_index[peer] = self.match_index[peer] + 1",
            ),
        ),
    ),
    ViolationKind.WRONG_MATCH: Bug("self.match_index = [0] * len", "self.match_index = [1] * len"),
    ViolationKind.MATCH_NOT_RAISED: Bug(
        "max(self.match_index[peer], index)", "min(self.match_index[peer], index)"
    ),
    ViolationKind.COMMITTED_WITHOUT_MAJORITY: Bug("have[(len(have) - 1) // 2]", "have[-1]"),
    ViolationKind.COMMITTED_OLD_TERM: Bug(
        " and self.log.term_at(index) == self.current_term:", ":", "chaos/figures::TestFigure8Chaos"
    ),
    ViolationKind.MAJORITY_IGNORED: Bug(
        "self.log.term_at(index) == self.current_term:", "self.log.term_at(index) < self.current_term:"
    ),
    ViolationKind.FOLLOWER_COMMITTED: Bug(
        "min(args.leader_commit, prev + len(entries))", "prev + len(entries)", "TestFourServers"
    ),
    ViolationKind.COMMIT_IGNORED: Bug(
        "min(args.leader_commit, prev + len(entries))", "min(args.leader_commit, len(entries))"
    ),
    ViolationKind.WRONG_APPLY: Bug("enumerate(entries, first)", "enumerate(entries, first + 1)"),
    ViolationKind.SNAPSHOT_NOT_COUNTED: Bug(
        "self.commit_index = self.last_applied = self.log.base_index",
        "self.commit_index = self.last_applied = 0",
        "TestSnapshot",
    ),
    ViolationKind.SNAPSHOT_WENT_BACK: Bug(
        "args.last_included_index > self.commit_index",
        "args.last_included_index >= self.log.base_index",
        "TestShortStorm",
        seed=2,
    ),
    ViolationKind.WRONG_SNAPSHOT_INDEX: Bug(
        "True, data, term, index)", "True, data, term, index + 1)", "TestSnapshot"
    ),
    ViolationKind.SNAPSHOT_OVERTAKEN: Bug(
        "self._snapshot_to_apply = ApplyMsg(",
        "self.last_applied = index; self._lost = ApplyMsg(",
        "TestSnapshot",
    ),
    ViolationKind.OUT_OF_RANGE: Bug("[self.log.last_index + 1] * len", "[self.log.last_index + 2] * len"),
    ViolationKind.NEVER_MADE: Bug(
        "self._is_busy = [False] * len(self._peers)", "assert not self._is_busy[0]"
    ),
    ViolationKind.NOT_APPLIED: Bug(
        "self.last_applied < self.commit_index", "self.last_applied > self.commit_index"
    ),
    ViolationKind.WRONG_COMPACTION: Bug(
        "self.log = self.log.compacted(index)\n", "self.log = self.log.compacted(index - 1)\n", "TestSnapshot"
    ),
    ViolationKind.WRONG_SNAPSHOT_TERM: Bug(
        "self.log = Log(index, term)", "self.log = Log(index, 0)", "TestSnapshot"
    ),
    ViolationKind.SNAPSHOT_IGNORED: Bug(
        "if args.term >= self.current_term:", "if args.term > self.current_term + 9:", "TestSnapshot"
    ),
    ViolationKind.NOT_SAVED: Bug(
        "self._save()\n                return", "pass\n                return", "TestRestart"
    ),
    ViolationKind.NOT_RESTORED: Bug(
        "Log(base_index, base_term, entries)", "Log(base_index, base_term, entries[:-1])", "TestRestart"
    ),
    ViolationKind.SNAPSHOT_NOT_SAVED: Bug("self._save(snapshot)", "self._save()", "TestShortStorm"),
    ViolationKind.SAVED_BEFORE_CUT: Bug(
        "self.log = self.log.compacted(index)\n                self._save(snapshot)",
        "self._save(snapshot)\n                self.log = self.log.compacted(index)",
        "TestRestartAtSnapshot",
    ),
    ViolationKind.LOCK_NOT_RELEASED: Bug(
        'leads."""\n        with self._lock:', 'leads."""\n        if self._lock.acquire():'
    ),
    ViolationKind.LOCK_HELD: Bug(
        "return self.log.last_index, self.current_term, True", "return self.log.last_index, *self.get_state()"
    ),
    ViolationKind.SWALLOWED_ERROR: Bug(
        "self._advance_commit_index()\n        self._send",
        "try: self.advance_commit_index()\n        except AttributeError: pass\n        self._send",
    ),
}
WITHOUT_ADVICE = {
    ViolationKind.OUT_OF_RANGE,
    ViolationKind.SWALLOWED_ERROR,
    # With these edits, a step is only overdue, and no line is proved wrong. The shown code may well keep the rule.
    ViolationKind.TERM_IGNORED,
    ViolationKind.VOTE_NOT_CLEARED,
    ViolationKind.SILENT_LEADER,
    ViolationKind.EARLY_ELECTION,
    ViolationKind.NO_ELECTION,
    ViolationKind.NEXT_NOT_RAISED,
}


def test_every_breach_has_a_bug() -> None:
    of_asyncio = {
        ViolationKind.NEVER_AWAITED,
        ViolationKind.EVENT_LOOP_BLOCKED,
    }  # their bugs are in test_asyncio_mistakes.py
    of_passing_runs = {ViolationKind.TAIL_KEPT}  # its bug is in tests/invariants
    assert set(BUGS) == set(ViolationKind) - of_asyncio - of_passing_runs, (
        "For each new Breach, add an edit of the reference that makes this mistake to BUGS in this file."
    )


@pytest.mark.nightly
@pytest.mark.parametrize(
    "kind",
    [pytest.param(each, id=each.name.lower()) for each in BUGS],
)
def test_the_cause_is_named_and_the_code_leads_to_the_edit(kind: ViolationKind, tmp_path: Path) -> None:
    bug = BUGS[kind]
    run = watch(edited(tmp_path, *bug.given, (bug.old, bug.new)), bug.test, tmp_path, bug.seed)
    failure, found = run.blamed(), run.found_in_recording()
    told = failure.explanation
    if (
        kind is ViolationKind.CANDIDATE_WENT_ON
    ):  # it is a delay, and its test fails by a check, not by a timeout
        assert "stayed a candidate" in told.also_seen[0]
        assert told.findings == ()
        return
    # The trace can show the same mistake, or an effect of it. Then the recording adds only the line, or a hint.
    name, advice = (found.name, found.advice) if found.name else (told.cause, failure.advice)
    assert name == kind.name.lower(), told
    assert told.cause == name or told.added_hint.startswith(found.text)
    assert bool(advice) == (kind not in WITHOUT_ADVICE)
    assert advice in failure.advice
    function, line = bug.place()
    is_shown = any(shown.line == line for shown in failure.code.lines)
    assert failure.code.function == function or is_shown, failure.code


OTHER_FORMS = {
    "a condition before a parameter that is named like a method": (
        ViolationKind.SNAPSHOT_IGNORED,
        Bug(
            "args.last_included_index > self.commit_index",
            "args.last_included_index > self.log.last_index",
            "chaos/snapshots::TestDivergentLogAndSnapshotChaos",
        ),
    ),
    "entries behind a snapshot are acknowledged and dropped": (
        ViolationKind.ENTRIES_NOT_STORED,
        Bug(
            "prev, entries = base, entries[base - prev :]",
            "return AppendEntriesReply(self.current_term, True)",
            "storm::TestOldSnapshotStorm",
        ),
    ),
    "a term that no message has": (
        ViolationKind.TERM_IGNORED,
        Bug("self.current_term = term\n", "self.current_term = term + 1\n"),
    ),
    "the service's snapshot is ignored": (
        ViolationKind.WRONG_COMPACTION,
        Bug(
            "if self.log.base_index < index <=",
            "if index < self.log.base_index <=",
            "2D::TestSnapshotBasic2D",
        ),
    ),
    "the log is saved without its snapshot": (
        ViolationKind.SNAPSHOT_NOT_SAVED,
        Bug("self._save(snapshot)", "self._save()", "2D::TestSnapshotInstall2D"),
    ),
    "the constructor sets the log after it has restored it": (
        ViolationKind.NOT_RESTORED,
        Bug("self._restore()\n", "self._restore()\n        self.log = Log()\n", "TestRestart"),
    ),
    "no statement gives entries to the service": (
        ViolationKind.NOT_APPLIED,
        Bug("self._apply_ch.put(message)", "pass"),
    ),
}


@pytest.mark.nightly
@pytest.mark.parametrize("form", OTHER_FORMS)
def test_another_form_of_a_violation_leads_to_its_function(form: str, tmp_path: Path) -> None:
    kind, bug = OTHER_FORMS[form]
    run = watch(edited(tmp_path, (bug.old, bug.new)), bug.test, tmp_path, bug.seed)
    assert (run.found_in_recording().name, run.blamed().code.function) == (
        kind.name.lower(),
        bug.place()[0],
    )


@pytest.mark.slow
def test_a_leader_that_steps_down_after_it_takes_a_term_has_not_stayed(tmp_path: Path) -> None:
    """It saves between the two steps, and only ``get_state`` is wrong."""
    raft = edited(
        tmp_path,
        ("self.role = FOLLOWER\n            self._save()", "self._save()\n            self.role = FOLLOWER"),
        ("self.role = LEADER\n", "self.role = LEADER; self.has_led = True\n"),
        ("self.current_term, self.role == LEADER", "self.current_term, hasattr(self, 'has_led')"),
    )
    assert watch(raft, "2A::TestReElection2A", tmp_path).blamed().explanation.cause == "acted_as_leader"
