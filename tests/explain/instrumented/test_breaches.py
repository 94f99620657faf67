"""Every kind of wrong step is found in the reference with one edit, and the failure leads to that edit."""

import ast
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path

import pytest
from watching import REFERENCE, edited, watch

from raftkit.invariants.breaches import Breach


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
    Breach.MATCH_KEPT: Bug(
        "self.match_index = [0] * len(self._peers)",
        "pass",
        "storm::TestMinorityStorm",
        given=(
            ("match_index: list[int] = []", "match_index = [0] * len(peers)"),
            ("self.match_index[peer] + 1)", "1)"),
            ("elif prev > self.match_index[peer]:", "else:"),
        ),
    ),
    Breach.TERM_WENT_BACK: Bug(
        "if term > self.current_term:", "if term != self.current_term:", "2A::TestManyElections2A", seed=2
    ),
    Breach.TERM_IGNORED: Bug(
        "self._observe_term(reply.term)", "pass", "chaos/partitions::TestMuteServerChaos"
    ),
    Breach.OLD_TERM_ACCEPTED: Bug("if args.term < self.current_term:", "if args.term < 0:", "TestOldLeader"),
    Breach.WRONG_REPLY_TERM: Bug(
        "AppendEntriesReply(self.current_term, success=True)",
        "AppendEntriesReply(self.current_term + 1, success=True)",
    ),
    Breach.STAYED_LEADER: Bug(
        "self.role = FOLLOWER\n            self._save()", "pass\n            self._save()", "TestOldLeader"
    ),
    Breach.CANDIDATE_WENT_ON: Bug(
        "self._follow(args.term)\n            # Rule 2",
        "if (self.role, self.current_term) != (CANDIDATE, args.term): self._follow(args.term)\n            # Rule 2",
        "chaos/partitions::TestLostElectionChaos",
    ),
    Breach.ACTED_AS_LEADER: Bug(
        "self.current_term, self.role == LEADER",
        "self.current_term, self.role != CANDIDATE and self.current_term > 0",
    ),
    Breach.ELECTED_WITHOUT_MAJORITY: Bug(
        "2 * len(self._votes) >", "4 * len(self._votes) >", "2A::TestManyElections2A"
    ),
    Breach.WIN_IGNORED: Bug("2 * len(self._votes) >", "len(self._votes) >"),
    Breach.VOTED_TWICE: Bug(
        " and self.voted_for in (None, args.candidate_id)", "", "2A::TestManyElections2A"
    ),
    Breach.VOTE_CLEARED: Bug(
        "self.role = FOLLOWER  # a candidate",
        "self.role, self.voted_for = FOLLOWER, None  # a candidate",
        "2A::TestManyElections2A",
    ),
    Breach.VOTE_NOT_NOTED: Bug("self.voted_for = args.candidate_id", "pass", "TestShortStorm"),
    Breach.VOTE_NOT_CLEARED: Bug("self.voted_for = None  #", "pass  #", "TestRestart"),
    Breach.VOTED_FOR_OUTDATED_LOG: Bug("is_free and is_complete", "is_free", "TestShortStorm"),
    Breach.VOTE_REFUSED: Bug(") >= ours", ") > ours"),
    Breach.SILENT_LEADER: Bug("if peer not in self._votes:", "if peer in self._votes:"),
    Breach.EARLY_ELECTION: Bug(
        "stays given\n        self._postpone_election()",
        "stays given\n        self._election_at = 0",
        "2B::TestCount2B",
    ),
    Breach.NO_ELECTION: Bug("wait(rest if", "wait(None if"),
    Breach.WRONG_ANSWER: Bug(
        "return self.log.last_index, self.current_term, True",
        "return self.log.last_index + 1, self.current_term, True",
    ),
    Breach.WRONG_REQUEST: Bug(
        "prev, prev_term, entries, self.commit_index)", "prev, prev_term, entries, last)"
    ),
    Breach.NOT_SENT: Bug("entries, self.commit_index)", "entries, base)"),
    Breach.ACCEPTED_ON_ANOTHER_LOG: Bug("!= args.prev_log_term:", "> args.prev_log_term:", "TestOldLeader"),
    Breach.ENTRIES_NOT_STORED: Bug(
        "self.log.append(entries[index - prev - 1 :])", "self.log.append(entries[index - prev :])"
    ),
    Breach.ENTRY_DELETED: Bug(
        "self._store(prev, entries)",
        "self._store(prev, entries); self.log.truncate(prev + len(entries) + 1)",
        "TestShortStorm",
    ),
    Breach.WRONG_ENTRY: Bug("Entry(self.current_term, command)", "Entry(self.current_term + 1, command)"),
    Breach.REFUSALS_REPEAT: Bug(
        "self._send_from(peer, reply.conflict_index)", "self._send_from(peer, prev + 1)", "TestRepair"
    ),
    Breach.USELESS_HINT: Bug("False, self.log.last_index + 1)", "False, prev + 1)", "TestRepair"),
    Breach.NEXT_NOT_RAISED: Bug(
        "self._note_match(peer, prev + len(args.entries))",
        "self.match_index[peer] = prev + len(args.entries); self._advance_commit_index()",
        "2B::TestRPCBytes2B",
        given=(("self.next_index[peer] = last + 1", "pass"),),
    ),
    Breach.TOO_SLOW: Bug(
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
    Breach.WRONG_MATCH: Bug("self.match_index = [0] * len", "self.match_index = [1] * len"),
    Breach.MATCH_NOT_RAISED: Bug("max(self.match_index[peer], index)", "min(self.match_index[peer], index)"),
    Breach.COMMITTED_WITHOUT_MAJORITY: Bug("have[(len(have) - 1) // 2]", "have[-1]"),
    Breach.COMMITTED_OLD_TERM: Bug(
        " and self.log.term_at(index) == self.current_term:", ":", "chaos/figures::TestFigure8Chaos"
    ),
    Breach.MAJORITY_IGNORED: Bug(
        "self.log.term_at(index) == self.current_term:", "self.log.term_at(index) < self.current_term:"
    ),
    Breach.FOLLOWER_COMMITTED: Bug(
        "min(args.leader_commit, prev + len(entries))", "prev + len(entries)", "TestFourServers"
    ),
    Breach.COMMIT_IGNORED: Bug(
        "min(args.leader_commit, prev + len(entries))", "min(args.leader_commit, len(entries))"
    ),
    Breach.WRONG_APPLY: Bug("enumerate(entries, first)", "enumerate(entries, first + 1)"),
    Breach.SNAPSHOT_NOT_COUNTED: Bug(
        "self.commit_index = self.last_applied = self.log.base_index",
        "self.commit_index = self.last_applied = 0",
        "TestSnapshot",
    ),
    Breach.SNAPSHOT_WENT_BACK: Bug(
        "args.last_included_index > self.commit_index",
        "args.last_included_index >= self.log.base_index",
        "TestShortStorm",
        seed=2,
    ),
    Breach.WRONG_SNAPSHOT_INDEX: Bug(
        "True, data, term, index)", "True, data, term, index + 1)", "TestSnapshot"
    ),
    Breach.SNAPSHOT_OVERTAKEN: Bug(
        "self._snapshot_to_apply = ApplyMsg(",
        "self.last_applied = index; self._lost = ApplyMsg(",
        "TestSnapshot",
    ),
    Breach.OUT_OF_RANGE: Bug("[self.log.last_index + 1] * len", "[self.log.last_index + 2] * len"),
    Breach.NEVER_MADE: Bug("self._is_busy = [False] * len(self._peers)", "assert not self._is_busy[0]"),
    Breach.NOT_APPLIED: Bug("self.last_applied < self.commit_index", "self.last_applied > self.commit_index"),
    Breach.WRONG_COMPACTION: Bug(
        "self.log = self.log.compacted(index)\n", "self.log = self.log.compacted(index - 1)\n", "TestSnapshot"
    ),
    Breach.WRONG_SNAPSHOT_TERM: Bug(
        "self.log = Log(index, term)", "self.log = Log(index, 0)", "TestSnapshot"
    ),
    Breach.SNAPSHOT_IGNORED: Bug(
        "if args.term >= self.current_term:", "if args.term > self.current_term + 9:", "TestSnapshot"
    ),
    Breach.NOT_SAVED: Bug(
        "self._save()\n                return", "pass\n                return", "TestRestart"
    ),
    Breach.NOT_RESTORED: Bug(
        "Log(base_index, base_term, entries)", "Log(base_index, base_term, entries[:-1])", "TestRestart"
    ),
    Breach.SNAPSHOT_NOT_SAVED: Bug("self._save(snapshot)", "self._save()", "TestShortStorm"),
    Breach.SAVED_BEFORE_CUT: Bug(
        "self.log = self.log.compacted(index)\n                self._save(snapshot)",
        "self._save(snapshot)\n                self.log = self.log.compacted(index)",
        "TestRestartAtSnapshot",
    ),
    Breach.LOCK_NOT_RELEASED: Bug(
        'leads."""\n        with self._lock:', 'leads."""\n        if self._lock.acquire():'
    ),
    Breach.LOCK_HELD: Bug(
        "return self.log.last_index, self.current_term, True", "return self.log.last_index, *self.get_state()"
    ),
    Breach.SWALLOWED_ERROR: Bug(
        "self._advance_commit_index()\n        self._send",
        "try: self.advance_commit_index()\n        except AttributeError: pass\n        self._send",
    ),
}
WITHOUT_ADVICE = {
    Breach.OUT_OF_RANGE,
    Breach.SWALLOWED_ERROR,
    # With these edits, a step is only overdue, and no line is proved wrong. The shown code may well keep the rule.
    Breach.TERM_IGNORED,
    Breach.VOTE_NOT_CLEARED,
    Breach.SILENT_LEADER,
    Breach.EARLY_ELECTION,
    Breach.NO_ELECTION,
    Breach.NEXT_NOT_RAISED,
}


def test_every_breach_has_a_bug() -> None:
    of_asyncio = {
        Breach.NEVER_AWAITED,
        Breach.EVENT_LOOP_BLOCKED,
    }  # their bugs are in test_asyncio_mistakes.py
    of_passing_runs = {Breach.TAIL_KEPT}  # its bug is in tests/invariants
    assert set(BUGS) == set(Breach) - of_asyncio - of_passing_runs, (
        "For each new Breach, add an edit of the reference that makes this mistake to BUGS in this file."
    )


@pytest.mark.nightly
@pytest.mark.parametrize(
    "breach",
    [pytest.param(each, id=each.name.lower()) for each in BUGS],
)
def test_the_cause_is_named_and_the_code_leads_to_the_edit(breach: Breach, tmp_path: Path) -> None:
    bug = BUGS[breach]
    run = watch(edited(tmp_path, *bug.given, (bug.old, bug.new)), bug.test, tmp_path, bug.seed)
    failure, found = run.blamed(), run.found_in_recording()
    told = failure.explanation
    if breach is Breach.CANDIDATE_WENT_ON:  # it is a delay, and its test fails by a check, not by a timeout
        assert "stayed a candidate" in told.also_seen[0]
        assert told.findings == ()
        return
    # The trace can show the same mistake, or an effect of it. Then the recording adds only the line, or a hint.
    name, advice = (found.name, found.advice) if found.name else (told.cause, failure.advice)
    assert name == breach.name.lower(), told
    assert told.cause == name or told.added_hint.startswith(found.text)
    assert bool(advice) == (breach not in WITHOUT_ADVICE)
    assert advice in failure.advice
    function, line = bug.place()
    is_shown = any(shown.line == line for shown in failure.code.lines)
    assert failure.code.function == function or is_shown, failure.code


OTHER_FORMS = {
    "a condition before a parameter that is named like a method": (
        Breach.SNAPSHOT_IGNORED,
        Bug(
            "args.last_included_index > self.commit_index",
            "args.last_included_index > self.log.last_index",
            "chaos/snapshots::TestDivergentLogAndSnapshotChaos",
        ),
    ),
    "entries behind a snapshot are acknowledged and dropped": (
        Breach.ENTRIES_NOT_STORED,
        Bug(
            "prev, entries = base, entries[base - prev :]",
            "return AppendEntriesReply(self.current_term, True)",
            "storm::TestOldSnapshotStorm",
        ),
    ),
    "a term that no message has": (
        Breach.TERM_IGNORED,
        Bug("self.current_term = term\n", "self.current_term = term + 1\n"),
    ),
    "the service's snapshot is ignored": (
        Breach.WRONG_COMPACTION,
        Bug(
            "if self.log.base_index < index <=",
            "if index < self.log.base_index <=",
            "2D::TestSnapshotBasic2D",
        ),
    ),
    "the log is saved without its snapshot": (
        Breach.SNAPSHOT_NOT_SAVED,
        Bug("self._save(snapshot)", "self._save()", "2D::TestSnapshotInstall2D"),
    ),
    "the constructor sets the log after it has restored it": (
        Breach.NOT_RESTORED,
        Bug("self._restore()\n", "self._restore()\n        self.log = Log()\n", "TestRestart"),
    ),
    "no statement gives entries to the service": (
        Breach.NOT_APPLIED,
        Bug("self._apply_ch.put(message)", "pass"),
    ),
}


@pytest.mark.nightly
@pytest.mark.parametrize("form", OTHER_FORMS)
def test_another_form_of_a_violation_leads_to_its_function(form: str, tmp_path: Path) -> None:
    breach, bug = OTHER_FORMS[form]
    run = watch(edited(tmp_path, (bug.old, bug.new)), bug.test, tmp_path, bug.seed)
    assert (run.found_in_recording().name, run.blamed().code.function) == (
        breach.name.lower(),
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
