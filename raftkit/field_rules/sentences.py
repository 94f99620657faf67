"""The sentences of Figures 2 and 13 on which safety rests, in our words, and what checks each.

``python -m raftkit.field_rules._sentences_table`` writes them into the manual.
"""

from typing import NamedTuple


class FigureSentence(NamedTuple):
    """One row.

    Attributes:
        rules: The rules on fields that check it in a run that passes, by name and with spaces between.
        oracles: The same for the oracles, which see only messages. ``service`` is the test's own service.
        test: A test of the default run in which the situation comes up.
    """

    source: str
    text: str
    rules: str
    oracles: str
    test: str


# fmt: off
SENTENCES = {
    "saved_term": FigureSentence(
        "State", "The term is saved before a reply relies on it.",
        "promised_unsaved", "saved_term", "TestPersist12C"),
    "saved_vote": FigureSentence(
        "State", "A vote is saved before it is granted.",
        "promised_unsaved", "saved_first", "TestMinorityStorm"),
    "saved_log": FigureSentence(
        "State", "Entries are saved before they are acknowledged.",
        "promised_unsaved", "saved_first", "TestPersist12C"),
    "restored": FigureSentence(
        "State", "Term, vote and log are back after a restart.",
        "lost_at_restart", "promises_kept", "TestPersist12C"),
    "growing_term": FigureSentence(
        "State", "The term never falls.",
        "new_terms", "terms_never_go_back", "TestLateMessagesStorm"),
    "kept_vote": FigureSentence(
        "State", "A vote stays until the term changes.",
        "cleared_votes", "one_vote", "TestLateMessagesStorm"),
    "first_commit": FigureSentence(
        "State", "A restarted server does not take its whole log for committed.",
        "wrong_commits", "commit_safety", "TestSnapshotCrashStorm"),
    "new_matches": FigureSentence(
        "State", "The match indexes are set anew after each election.",
        "kept_matches", "", "TestMinorityStorm"),
    "old_leader": FigureSentence(
        "AppendEntries 1", "A request of an old term is refused.",
        "wrong_successes", "terms_in_replies", "TestPersist22C"),
    "consistency": FigureSentence(
        "AppendEntries 2", "A request is refused unless the log has its previous entry, with that term.",
        "wrong_successes", "consistency_check", "TestRejoin2B"),
    "only_conflicts": FigureSentence(
        "AppendEntries 3", "Only an entry that conflicts begins a deletion.",
        "wrong_entries", "promises_kept", "TestLateMessagesStorm"),
    "whole_tail": FigureSentence(
        "AppendEntries 3", "All entries behind a conflict are deleted with it.",
        "wrong_entries", "log_matching", "TestRejoin2B"),
    "new_entries": FigureSentence(
        "AppendEntries 4", "Exactly those entries are appended that the log lacks.",
        "wrong_entries wrong_successes", "log_matching", "TestLateMessagesStorm"),
    "follower_commit": FigureSentence(
        "AppendEntries 5", "A follower commits no further than the leader has, and than the request reaches.",
        "wrong_commits", "commit_safety", "TestRejoin2B"),
    "old_candidate": FigureSentence(
        "RequestVote 1", "A candidate of an old term gets no vote.",
        "wrong_votes", "terms_never_go_back", "TestOldRequestsChaos"),
    "one_vote": FigureSentence(
        "RequestVote 2", "A server votes for one candidate in a term.",
        "wrong_votes", "one_vote", "TestLateMessagesStorm"),
    "up_to_date": FigureSentence(
        "RequestVote 2", "The candidate's log must be at least as up to date as the voter's.",
        "wrong_votes", "up_to_date", "TestRejoin2B"),
    "applied_in_order": FigureSentence(
        "All servers", "Committed entries are applied once, and in order.",
        "", "service commit_safety", "TestRejoin2B"),
    "later_term": FigureSentence(
        "All servers", "A server that sees a later term adopts it, and becomes a follower.",
        "terms_in_requests unelected_leaders", "elected", "TestLateMessagesStorm"),
    "own_vote": FigureSentence(
        "Candidates", "A candidate votes for itself, and so for nobody else.",
        "wrong_votes", "one_vote", "TestLateMessagesStorm"),
    "majority_of_votes": FigureSentence(
        "Candidates", "A candidate leads only with the votes of a majority in its term.",
        "unelected_leaders", "elected", "TestOldVotesChaos"),
    "leader_appends": FigureSentence(
        "Leaders", "Only a leader makes entries, and only of its own term.",
        "wrong_entries", "log_matching", "TestLateMessagesStorm"),
    "own_entries": FigureSentence(
        "Leaders", "A request has the entries that follow its previous index in the leader's log.",
        "wrong_request", "log_matching", "TestRejoin2B"),
    "true_match": FigureSentence(
        "Leaders", "A match index rises only as far as the follower has the entries.",
        "wrong_match", "", "TestLateMessagesStorm"),
    "majority_of_copies": FigureSentence(
        "Leaders", "An entry is committed only when a majority has it.",
        "wrong_commits", "commit_safety", "TestRejoin2B"),
    "own_term": FigureSentence(
        "Leaders", "Copies are counted only of entries of the leader's own term.",
        "wrong_commits", "commit_safety", "TestFigure8Unreliable2C"),
    "old_snapshot_leader": FigureSentence(
        "InstallSnapshot 1", "A snapshot from the leader of an old term changes neither term nor role.",
        "new_terms", "terms_never_go_back", "TestOldRequestsChaos"),
    "saved_snapshot": FigureSentence(
        "InstallSnapshot 5", "The snapshot is saved together with the log that was cut for it.",
        "torn_saves", "service", "TestDivergentLogAndSnapshotChaos"),
    "snapshot_term": FigureSentence(
        "InstallSnapshot 5", "The server keeps the term of the snapshot's last entry.",
        "wrong_compactions", "log_matching", "TestSnapshotCrashStorm"),
    "matching_tail": FigureSentence(
        "InstallSnapshot 6", "If the log has the snapshot's last entry, the entries behind it stay.",
        "wrong_entries", "promises_kept", "TestEntriesBehindSnapshotChaos"),
    "foreign_tail": FigureSentence(
        "InstallSnapshot 7", "If the log has another term there, all of it is dropped.",
        "tails_behind_snapshots", "", "TestDivergentLogAndSnapshotChaos"),
    "newer_snapshot": FigureSentence(
        "InstallSnapshot 8", "The service gets a snapshot only if that does not set it back.",
        "", "service", "TestOldSnapshotStorm"),
}
# fmt: on

REACHING_TESTS = (
    "TestRejoin2B",
    "TestLateMessagesStorm",
    "TestMinorityStorm",
    "TestOldRequestsChaos",
    "TestEntriesBehindSnapshotChaos",
    "TestDivergentLogAndSnapshotChaos",
)
"""A Raft can break a sentence in these tests and pass. So the whole ``raftkit test`` always checks their fields."""
