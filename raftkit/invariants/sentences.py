"""The sentences of Figures 2 and 13 on which safety rests, in our words, and what checks each.

``python -m raftkit.invariants._sentences_table`` writes them into the manual, without the names of checks and tests.
Rules 2 to 4 of InstallSnapshot are about sending a snapshot in pieces; the test's service checks the bytes that arrive.
"""

from typing import NamedTuple


class FigureSentence(NamedTuple):
    """One row.

    Attributes:
        rules: The invariants that check it in a run that passes, by name and with spaces between.
        oracles: The same for the oracles, which see only messages. ``service`` is the test's own service.
        test: A test of the default run in which the situation comes up, though not with every seed.
    """

    source: str
    text: str
    rules: str
    oracles: str
    test: str


# fmt: off
SENTENCES = {
    "saved_term": FigureSentence(
        "State", "The term is persisted before a reply depends on it.",
        "promised_unsaved", "saved_term", "TestPersist12C"),
    "saved_vote": FigureSentence(
        "State", "A vote is persisted before it is granted.",
        "promised_unsaved", "saved_first", "TestMinorityStorm"),
    "saved_log": FigureSentence(
        "State", "Entries are persisted before they are acknowledged.",
        "promised_unsaved", "saved_first", "TestPersist12C"),
    "restored": FigureSentence(
        "State", "Term, vote and log survive a restart.",
        "lost_at_restart", "promises_kept", "TestPersist12C"),
    "growing_term": FigureSentence(
        "State", "The term never decreases.",
        "new_terms", "terms_never_go_back", "TestLateMessagesStorm"),
    "kept_vote": FigureSentence(
        "State", "A vote is kept until the term changes.",
        "cleared_votes", "one_vote", "TestLateMessagesStorm"),
    "first_commit": FigureSentence(
        "State", "A restarted server does not treat its whole log as committed.",
        "wrong_commits", "commit_safety", "TestSnapshotCrashStorm"),
    "new_matches": FigureSentence(
        "State", "Match indexes are reset after each election.",
        "kept_matches", "", "TestMinorityStorm"),
    "old_leader": FigureSentence(
        "AppendEntries 1", "Requests from old terms are refused.",
        "wrong_successes", "terms_in_replies", "TestPersist22C"),
    "consistency": FigureSentence(
        "AppendEntries 2", "A request is refused unless its previous entry matches the log.",
        "wrong_successes", "consistency_check", "TestRejoin2B"),
    "only_conflicts": FigureSentence(
        "AppendEntries 3", "The log is truncated only at a conflict.",
        "wrong_entries", "promises_kept", "TestLateMessagesStorm"),
    "whole_tail": FigureSentence(
        "AppendEntries 3", "All entries after a conflict are deleted.",
        "wrong_entries", "log_matching", "TestRejoin2B"),
    "new_entries": FigureSentence(
        "AppendEntries 4", "Exactly the missing entries are appended.",
        "wrong_entries wrong_successes", "log_matching", "TestLateMessagesStorm"),
    "follower_commit": FigureSentence(
        "AppendEntries 5", "A follower never commits past the leader's commit index or the request's last entry.",
        "wrong_commits", "commit_safety", "TestRejoin2B"),
    "old_candidate": FigureSentence(
        "RequestVote 1", "Candidates from old terms get no vote.",
        "wrong_votes", "terms_never_go_back", "TestOldRequestsChaos"),
    "one_vote": FigureSentence(
        "RequestVote 2", "A server votes for one candidate per term.",
        "wrong_votes", "one_vote", "TestLateMessagesStorm"),
    "up_to_date": FigureSentence(
        "RequestVote 2", "The candidate's log must be at least as up to date as the voter's.",
        "wrong_votes", "up_to_date", "TestRejoin2B"),
    "applied_in_order": FigureSentence(
        "All servers", "Committed entries are applied once, in order.",
        "", "service commit_safety", "TestRejoin2B"),
    "later_term": FigureSentence(
        "All servers", "A server that sees a higher term adopts it and becomes a follower.",
        "terms_in_requests unelected_leaders", "elected", "TestLateMessagesStorm"),
    "own_vote": FigureSentence(
        "Candidates", "A candidate votes only for itself.",
        "wrong_votes", "one_vote", "TestLateMessagesStorm"),
    "majority_of_votes": FigureSentence(
        "Candidates", "A candidate needs a majority of votes in its term to become leader.",
        "unelected_leaders", "elected", "TestOldVotesChaos"),
    "leader_appends": FigureSentence(
        "Leaders", "Only a leader creates entries, and only with its own term.",
        "wrong_entries", "log_matching", "TestLateMessagesStorm"),
    "own_entries": FigureSentence(
        "Leaders", "A request's entries match the leader's log.",
        "wrong_request", "log_matching", "TestRejoin2B"),
    "true_match": FigureSentence(
        "Leaders", "A match index covers only entries that the follower has.",
        "wrong_match", "", "TestLateMessagesStorm"),
    "majority_of_copies": FigureSentence(
        "Leaders", "An entry is committed only when a majority has it.",
        "wrong_commits", "commit_safety", "TestRejoin2B"),
    "own_term": FigureSentence(
        "Leaders", "Replicas are counted only for entries from the leader's term.",
        "wrong_commits", "commit_safety", "TestFigure8Unreliable2C"),
    "old_snapshot_leader": FigureSentence(
        "InstallSnapshot 1", "A snapshot from an old term's leader changes neither term nor role.",
        "new_terms", "terms_never_go_back", "TestOldRequestsChaos"),
    "saved_snapshot": FigureSentence(
        "InstallSnapshot 5", "The snapshot and the trimmed log are persisted together.",
        "torn_saves", "service", "TestDivergentLogAndSnapshotChaos"),
    "snapshot_term": FigureSentence(
        "InstallSnapshot 5", "The server keeps the term of the snapshot's last entry.",
        "wrong_compactions", "log_matching", "TestSnapshotCrashStorm"),
    "matching_tail": FigureSentence(
        "InstallSnapshot 6", "If the log has the snapshot's last entry, later entries are kept.",
        "wrong_entries", "promises_kept", "TestEntriesBehindSnapshotChaos"),
    "foreign_tail": FigureSentence(
        "InstallSnapshot 7", "If that entry's term differs, the whole log is discarded.",
        "tails_behind_snapshots", "", "TestDivergentLogAndSnapshotChaos"),
    "newer_snapshot": FigureSentence(
        "InstallSnapshot 8", "A snapshot never moves the service backwards.",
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
