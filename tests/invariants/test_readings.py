"""Ordinary designs are read, and a reading that the run does not bear out accuses nobody."""

import pytest
from field_runs import raft_of, run_with_fields
from msgspec import structs

from raftkit.invariants.check import CHECKED_RULES
from raftkit.invariants.recording.field_validation import find_doubts
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.records import Emitted
from raftkit.invariants.rules.applying import wrong_applies
from raftkit.model import OracleSet, Verdict
from raftkit.support.paths import impls_dir
from raftkit.trace import Applied, RpcReplied, RpcSent

pytestmark = pytest.mark.slow

FOLLOWS = "self.role = FOLLOWER  # a candidate"
KEEPS_MATCHES = {
    "self.match_index = [0] * len(self._peers)": "pass",
    "match_index: list[int] = []": "match_index = [0] * len(peers)",
    "self.match_index[peer] + 1)": "1)",
    "elif prev > self.match_index[peer]:": "else:",
    "if self.role != LEADER and time.monotonic() >= self._election_at:": (
        "if (self.current_term, self.commit_index) == (1, 1) if self.role == LEADER "
        "else time.monotonic() >= self._election_at:"
    ),
}
"""The first leader stands again, so that a short test has a second election of one server."""


def role_as(read: str, write: str) -> dict[str, str]:
    return {
        "class Raft:\n": f"""class Leader: pass
class Candidate: pass
class Follower: pass
class Raft:
    @property
    def role(self): return {read}
    @role.setter
    def role(self, new): {write}
"""
    }


FLAGS = "LEADER if self.rules else CANDIDATE if self.asks else FOLLOWER"
ROLES = {
    "a flag": ("rules", role_as(FLAGS, "self.asks, self.rules = new == CANDIDATE, new == LEADER")),
    "0 or 1": ("rules", role_as(FLAGS, "self.asks, self.rules = new == CANDIDATE, int(new == LEADER)")),
    "an object, beside a spare one": (
        "job",
        role_as(
            "type(self.job).__name__.lower()", "self.spare = Leader(); self.job = globals()[new.title()]()"
        ),
    ),
    "no field": (None, role_as("self.job()", "self.job = lambda: new")),
}


@pytest.mark.parametrize(("path", "edits"), ROLES.values(), ids=ROLES)
@pytest.mark.parametrize("mistakes", [[], ["match_kept"]], ids=["right", "wrong"])
def test_the_rules_apply_whatever_holds_the_role(path, edits, mistakes, tmp_path):
    run = run_with_fields(raft_of(edits | (KEEPS_MATCHES if mistakes else {}), tmp_path), "TestBasicAgree2B")
    assert run.history().layout.paths.get(Field.ROLE) == path
    left_out = {rule.name for rule in CHECKED_RULES} - {*run.check().rules}
    assert (run.mistakes(), left_out) == (mistakes, set() if path else {"unelected_leaders"})


def test_a_flag_that_outlasts_a_leader_is_not_its_role(tmp_path):
    edits = role_as(
        "self.job()", "self.job, self.began = lambda: new, new == LEADER or vars(self).get('began', False)"
    )
    assert (
        Field.ROLE not in run_with_fields(raft_of(edits, tmp_path), "TestReElection2A").history().layout.paths
    )


def test_rules_on_votes_do_not_count_as_checked_if_no_vote_can_be_read():
    run = run_with_fields(impls_dir() / "reference", "TestBasicAgree2B")
    run.events = [
        structs.replace(each, reply={}) if type(each) is RpcReplied and "vote_granted" in each.reply else each
        for each in run.events
    ]
    check = run.check()
    assert {rule.name for rule in CHECKED_RULES} - {*check.rules} == {"unelected_leaders", "wrong_votes"}
    assert check.left_out.endswith("grant a vote")


@pytest.mark.parametrize(
    ("name", "nobody"),
    [("{} + 1", "None"), ("{} + 1", "0"), ("'node' + str({})", "''"), ("('h', 80 + {})", "None")],
)
@pytest.mark.parametrize("mistakes", [[], ["vote_cleared"]], ids=["right", "wrong"])
def test_a_vote_may_name_its_candidate_in_any_way(name, nobody, mistakes, tmp_path):
    edits = {
        "voted_for: int | None = None": f"voted_for = {nobody}",
        "voted_for = None": f"voted_for = {nobody}",
        "tuple[int, int | None, int": "tuple[int, Any, int",  # a clone must read the saved vote
        "voted_for = self._me": f"voted_for = {name.format('self._me')}",
        "voted_for = args.candidate_id": f"voted_for = {name.format('args.candidate_id')}",
        "(None, args.candidate_id)": f"({nobody}, {name.format('args.candidate_id')})",
        FOLLOWS: f"self.voted_for = {nobody}; {FOLLOWS}" if mistakes else FOLLOWS,
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestReElection2A")
    assert (run.mistakes(), run.check().left_out) == (mistakes, "")


MISREAD = {
    Field.TERM: {
        "current_term": "era",
        "self._restore()\n": "self._restore(); self.term = 0\n",
        "        state = (": "        self.term = min(self.era, 2)\n        state = (",
    },
    Field.LOG: {
        "self.entries: list[Entry] = []": "self.entries, self.shown_log = Hidden(), []",
        "class Log:": "def Hidden(): return __import__('collections').UserList()\nclass Log:",
        "return self.entries[first - self.base_index - 1 : last - self.base_index]": "return self.entries.data[first - 1 : last]",
        "self.entries += entries": "self.entries += entries; self.shown_log += entries",
    },
    Field.COMMIT: {
        "commit_index": "agreed",
        "self.agreed = index": "self.agreed, self.commit_limit = index, index + 100",
        "self._restore()\n": "self._restore(); self.commit_limit = 0\n",
    },
    Field.MATCH: {
        "match_index[peer]": "match_index[peer + 1]",
        "match_index = [0] * len(self._peers)": "match_index = [0] * (len(self._peers) + 1)",
    },
}
"""The term stops at 2, the list is never cut, the commit index is far ahead, and the servers count from 1."""


@pytest.mark.parametrize("variable", MISREAD)
def test_a_reading_that_fits_only_a_part_of_the_run_accuses_nobody(variable, tmp_path):
    run = run_with_fields(raft_of(MISREAD[variable], tmp_path), "TestRejoin2B", oracles=OracleSet.LAB)
    assert (run.result.verdict, run.mistakes()) == (Verdict.PASSED, [])
    assert variable in find_doubts(run.history())
    assert not [rule for rule in CHECKED_RULES if variable in rule.needs and rule.name in run.check().rules]


def test_a_log_that_no_request_confirms_is_neither_a_finding_nor_a_cause():
    run = run_with_fields(impls_dir() / "reference", "TestBasicAgree2B")
    run.events = [structs.replace(each, args={}) if type(each) is RpcSent else each for each in run.events]
    assert find_doubts(run.history())[Field.LOG] == (0, 0)


def test_a_wrong_index_in_requests_for_votes_casts_no_doubt_on_the_log(tmp_path):
    edits = {"self._me, last, self.log.term_at(last))": "self._me, last + 1, self.log.term_at(last))"}
    run = run_with_fields(raft_of(edits, tmp_path), "TestRejoin2B", oracles=OracleSet.LAB)
    assert find_doubts(run.history()) == {}


def test_an_entry_that_only_the_recording_has_missed_is_no_gap(tmp_path):
    run = run_with_fields(raft_of({}, tmp_path), "TestBasicAgree2B")
    lines = {line for line, event in enumerate(run.events, 1) if type(event) is Applied and event.index == 2}
    records = run.recording.records
    kept = [record for record in records if type(record) is not Emitted or record.line not in lines]
    assert len(kept) < len(records)
    records[:] = kept
    assert [*wrong_applies(run.history())] == []
