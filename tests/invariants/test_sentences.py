"""Each sentence of the figures has a wrong Raft, which the test in its row names."""

import pytest
from field_runs import default_tests, raft_of, run_with_fields

from raftkit.invariants import rules
from raftkit.invariants._sentences_table import PAGE, sentences_table
from raftkit.invariants.check import CHECKED_RULES
from raftkit.invariants.rule import RunSort
from raftkit.invariants.sentences import REACHING_TESTS, SENTENCES
from raftkit.oracles import ORACLES

WRONG = {
    "saved_term": ("TermNotSaved", "does_not_save_its_term"),
    "saved_vote": ("not_saved", "does_not_save_its_vote"),
    "saved_log": ("not_saved", "does_not_save_what_it_is_sent"),
    "restored": ("not_restored", "forgets_its_log"),
    "growing_term": ("term_went_back", "takes_any_term"),
    "kept_vote": ("vote_cleared", "forgets_its_vote_when_it_follows"),
    "first_commit": ("follower_committed", "believes_its_log_after_a_restart"),
    "new_matches": (
        "match_kept",
        {
            "self.match_index = [0] * len(self._peers)": "pass",
            "match_index: list[int] = []": "match_index = [0] * len(peers)",
            "self.match_index[peer] + 1)": "1)",
            "elif prev > self.match_index[peer]:": "else:",
        },
    ),
    "old_leader": ("old_term_accepted", "obeys_old_leaders"),
    "consistency": ("accepted_on_another_log", "checks_no_term_at_prev"),
    "only_conflicts": ("entry_deleted", "truncates_always"),
    "whole_tail": ("entries_not_stored", "keeps_a_tail"),
    "new_entries": ("AcceptedOnAnotherLog", "appends_again"),
    "follower_commit": ("follower_committed", "believes_leader_commit"),
    "old_candidate": (
        "TermWentBack",
        {
            "args.term == self.current_term and self.voted_for": "args.term < self.current_term or self.voted_for",
            "RequestVoteReply(self.current_term, is_granted)": "RequestVoteReply(args.term if is_granted else self.current_term, is_granted)",
        },
    ),
    "one_vote": ("voted_twice", "votes_twice"),
    "up_to_date": ("voted_for_outdated_log", "compares_lengths_alone"),
    "applied_in_order": ("AppliedOutOfOrder", "applies_twice"),
    "later_term": ("stayed_leader", {"belongs to its term\n            self.role = FOLLOWER": ""}),
    "own_vote": ("vote_not_noted", {"self.voted_for = self._me": "self.voted_for = None"}),
    "majority_of_votes": ("elected_without_majority", "counts_old_votes"),
    "leader_appends": ("wrong_entry", "unlocks_before_it_takes_a_command"),
    "own_entries": (
        "wrong_request",
        {"self.log.between(prev + 1, last)": "self.log.between(max(prev, 1), last)"},
    ),
    "true_match": ("wrong_match", "counts_what_was_sent"),
    "majority_of_copies": ("committed_without_majority", "commits_alone"),
    "own_term": ("committed_old_term", "commits_old_terms_by_counting"),
    "old_snapshot_leader": (
        "term_went_back",
        {
            "if args.term >= self.current_term:": "self.current_term = min(args.term, self.current_term)\n            if args.term >= self.current_term:"
        },
    ),
    "saved_snapshot": (
        "saved_before_cut",
        {
            "        self._save(data)\n": "",
            "data: bytes) -> None:\n": "data: bytes) -> None:\n        self._save(data)\n",
        },
    ),
    "snapshot_term": ("wrong_snapshot_term", "loses_the_term_of_its_snapshot"),
    "matching_tail": ("entry_deleted", "drops_what_follows_a_snapshot"),
    "foreign_tail": (
        "tail_kept",
        {
            " and self.log.term_at(index) == term:\n            self.log = self.log.compacted(index)": ":\n            self.log = Log(index, term, self.log.between(index + 1, self.log.last_index))"
        },
    ),
    "newer_snapshot": ("SnapshotWentBack", "takes_an_old_snapshot"),
}
"""The wrong step, or else the kind of failure; and a mutant, or edits of the reference."""


@pytest.mark.nightly
@pytest.mark.parametrize("name", SENTENCES)
def test_a_raft_that_breaks_a_sentence_is_named(name, tmp_path, monkeypatch):
    assert name in WRONG, f"Add a Raft that breaks the sentence {name!r} to WRONG in this file."
    (expected, source), test = WRONG[name], SENTENCES[name].test
    seed = 2 if name in ("new_entries", "leader_appends") else 1  # with seed 1, another check comes first
    run = run_with_fields(raft_of(source, tmp_path), test, seed)
    if expected.islower():
        # In two runs, the unconfirmed mistake leads to a confirmed one, which comes first.
        confirmed = {"growing_term": ["voted_twice"], "old_leader": ["entry_deleted"]}.get(name, [])
        assert run.mistakes() == [*confirmed, expected]
        assert run.result.failure or test in REACHING_TESTS
        # Two rules can find the same kind of wrong step, so those of the row must also do so alone.
        own_rules = [rule for rule in CHECKED_RULES if rule.name in SENTENCES[name].rules.split()]
        monkeypatch.setattr("raftkit.invariants.check.CHECKED_RULES", own_rules)
        assert run.mistakes() == [expected]
    else:
        assert run.result.failure.kind == expected


def test_the_table_names_all_rules_and_only_what_exists():
    rows = SENTENCES.values()
    named, checked = (
        {name for row in rows for name in row.rules.split()},
        {each.name for each in CHECKED_RULES},
    )
    assert not checked - named, "Name this rule in a row of SENTENCES in raftkit/invariants/sentences.py."
    assert not named - checked, "SENTENCES names a rule that does not exist, or that is only a HINT."
    assert {name for row in rows for name in row.oracles.split()} <= {*ORACLES, "service"}
    assert set(REACHING_TESTS) <= {row.test for row in rows} <= default_tests().keys()
    is_current = sentences_table() in PAGE.read_text("utf-8")
    assert is_current, f"Run `make schema`, which writes the sentences into {PAGE.name}."


def test_a_rule_in_a_new_file_needs_no_list(tmp_path, monkeypatch):
    source = "from raftkit.invariants.rule import rule\n@rule()\ndef brand_new(history): yield from ()\n"
    (tmp_path / "added.py").write_text(source)
    monkeypatch.setattr(rules, "__path__", [*rules.__path__, str(tmp_path)])
    *known, added = rules.find_rules()
    assert (tuple(known), added.name) == (rules.INVARIANTS, "brand_new")


def test_every_checked_rule_holds_below_a_service():
    """``check_fields`` is not told whether there is one."""
    assert [rule.name for rule in CHECKED_RULES if rule.not_with is RunSort.SERVICE] == []
