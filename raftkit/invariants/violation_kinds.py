"""One row for each kind of violation: what it can break, the rule, what decides it, its few words, and what to do."""

from enum import Enum

from raftkit.invariants.harm import SAFETY, Harm
from raftkit.invariants.recording.log import Field
from raftkit.model import paper_rules as paper
from raftkit.model import remedies

LOGS, APPLYING, DELAY = Harm.LOGS, Harm.APPLYING, Harm.PROGRESS
WASTE = Harm.PROGRESS | Harm.TRAFFIC
TIMER = "timer|timeout|deadline|elect|heard|heartbeat|reset|postpone|last.*(time|rec|contact)|elapsed|ticks"
"""Words of statements that restart an election timer: ``lastHeard = time.Now()``, ``resetTimer()``."""
SAVES = "persist|save"

Inputs = tuple[Field | str, ...]
"""Variables of the server, and fields of the message at hand by their meanings in ``trace.messages``."""
_TERM, _VOTE, _MATCH = (Field.TERM,), (Field.VOTE,), (Field.MATCH,)


class ViolationKind(Enum):
    """A kind of violation. Its name, in lowercase, is the ``cause`` of an explanation.

    Attributes:
        inputs: What the rule decides by. If only one condition on the way to the step depends on it, that condition
            has decided. For a second vote, it is the one that reads ``votedFor``.
        words: What follows the server's name in a list of defects.
        advice: The rule as an action. It holds whichever line is wrong.
    """

    def __init__(self, harm: Harm, rule: paper.PaperRule, inputs: Inputs, words: str, advice: str) -> None:
        self.harm, self.rule, self.inputs, self.words, self.advice = harm, rule, inputs, words, advice

    # fmt: off
    TERM_WENT_BACK = SAFETY, paper.GROWING_TERM, _TERM, "lowered its term", (
        "adopt a message's term only if it is higher than current_term")
    TERM_IGNORED = DELAY, paper.TERMS, _TERM, "did not adopt a term", remedies.ADOPT_TERM
    OLD_TERM_ACCEPTED = SAFETY, paper.TERMS, _TERM, "accepted a request of an old term", remedies.REFUSE_OLD_TERM
    WRONG_REPLY_TERM = DELAY, paper.TERMS, (), "replied with a wrong term", (
        "put current_term into the reply on every return path of the handler")
    STAYED_LEADER = SAFETY, paper.TERMS, _TERM, "stayed leader in a new term", (
        "become a follower wherever the server adopts a higher term")
    CANDIDATE_WENT_ON = DELAY, paper.ELECTION, _TERM, "stayed a candidate under a leader", (
        "also become a follower on an AppendEntries of the same term, but do not change voted_for")
    ACTED_AS_LEADER = SAFETY, paper.ONE_LEADER, (Field.ROLE,), "acted as leader when it was not", (
        "check that this server is still the leader and read current_term, without releasing the lock in between")
    ELECTED_WITHOUT_MAJORITY = SAFETY, paper.MAJORITY_OF_VOTES, (), "became leader with too few votes", (
        "count each voter once, reset the count for each election, and become leader only with votes from a majority")
    WIN_IGNORED = DELAY, paper.ELECTION, (), "won but did not become leader", (
        "become leader exactly once, when a majority of all servers (including this server) has voted for it in "
        "current_term")
    VOTED_TWICE = SAFETY, paper.ONE_VOTE, _VOTE, "voted twice in one term", (
        "grant a vote only if voted_for is unset or is this candidate")
    VOTE_CLEARED = SAFETY, paper.ONE_VOTE, _TERM, "forgot its vote within a term", (
        "change voted_for only when current_term increases, or while it is unset")
    VOTE_NOT_NOTED = SAFETY, paper.ONE_VOTE, _VOTE, "did not record its vote", (
        "set voted_for for every vote, including a candidate's vote for itself, and persist it before sending any "
        "message")
    VOTE_NOT_CLEARED = DELAY, paper.NEW_VOTE, _VOTE, "kept its vote in a new term", (
        "clear voted_for wherever the server adopts a higher term, and nowhere else")
    VOTED_FOR_OUTDATED_LOG = LOGS, paper.UP_TO_DATE, ("last_log_index", "last_log_term"), "voted for an outdated log", (
        "compare the terms of the last entries first, and their indexes only if the terms are equal")
    VOTE_REFUSED = DELAY, paper.UP_TO_DATE, (), "refused a vote without reason", (
        "grant the vote if the request's term is current_term, voted_for is unset or is this candidate, and the "
        "candidate's log is at least as up to date")
    SILENT_LEADER = DELAY, paper.ELECTION, (), "stopped sending to a server", (
        "send AppendEntries to every server about every 100 ms, even when there are no new entries")
    EARLY_ELECTION = WASTE, paper.ELECTION, (), "began an election too early", (
        "reset the election timer on every request from the current leader, and make the timeout several heartbeats "
        "long")
    NO_ELECTION = DELAY, paper.ELECTION, (), "began no election", (
        "start an election whenever the election timeout expires, both as a follower and as a candidate")

    WRONG_ANSWER = SAFETY, paper.CONTRACT, (Field.ROLE,), "gave the tester a wrong answer", (
        "return current_term and whether the server is the leader; start() must also return the index of the new entry")
    WRONG_REQUEST = LOGS, paper.LOG_MATCHING, (), "sent a request with a wrong field", ""
    NOT_SENT = WASTE, paper.REPLICATION, (), "did not send what a follower lacks", (
        "include commit_index and all entries from next_index onward in every AppendEntries")
    ACCEPTED_ON_ANOTHER_LOG = LOGS, paper.LOG_MATCHING, ("prev_term",), "accepted entries after a mismatch", (
        "refuse a request, even a heartbeat, unless the entry at prev_log_index exists and has term prev_log_term")
    ENTRIES_NOT_STORED = LOGS, paper.CONFLICT, (), "did not store entries correctly", (
        "truncate the log only at the first conflicting entry (same index, different term), append the missing "
        "entries, and persist")
    ENTRY_DELETED = LOGS, paper.KEPT_ENTRIES, (), "deleted an entry that it must keep", (
        "truncate the log only where terms conflict: requests can arrive late. Acknowledge and commit only up to the "
        "request's last entry")
    WRONG_ENTRY = LOGS, paper.CONFLICT, (), "put a wrong entry into its log", ""
    REFUSALS_REPEAT = WASTE, paper.GO_BACK, (), "kept resending a refused request", remedies.GO_BACK
    USELESS_HINT = WASTE, paper.GO_BACK, (), "replied with a useless conflict index", (
        "when refusing a request, return an index from which the leader's next request can succeed")
    NEXT_NOT_RAISED = WASTE, paper.REPLICATION, (), "did not raise a next index", (
        f"{remedies.AFTER_SUCCESS}, raise next_index to the last index of that request, plus one")
    TOO_SLOW = WASTE, paper.REPLICATION, (), "moves an index too slowly", ""

    WRONG_MATCH = LOGS, paper.COMMIT, ("success",), "set a match index too high", (
        f"raise match_index only {remedies.AFTER_SUCCESS}, to that request's prev_log_index + len(entries)")
    MATCH_KEPT = LOGS, paper.STATE, (), "kept an old match index after an election", (
        "reset every match_index to 0 after each election")
    MATCH_NOT_RAISED = DELAY, paper.COMMIT, (), "did not raise a match index", (
        f"{remedies.AFTER_SUCCESS}, raise match_index to that request's prev_log_index + len(entries)")
    COMMITTED_WITHOUT_MAJORITY = LOGS, paper.COMMIT, _MATCH, "committed without a majority", (
        "commit an entry only if it is from current_term and match_index shows that a majority has it; count the "
        "leader once")
    COMMITTED_OLD_TERM = LOGS, paper.COMMIT_OWN_TERM, (Field.LOG,), "committed an entry from an old term", (
        "commit by counting replicas only if the entry is from current_term; that also commits all earlier entries")
    MAJORITY_IGNORED = DELAY, paper.COMMIT, (), "did not commit a replicated entry", (
        "after each successful reply, commit the last entry from current_term that a majority (including the leader) "
        "has")
    FOLLOWER_COMMITTED = LOGS, paper.FOLLOWER_COMMIT, (), "committed too much as a follower", (
        "raise commit_index only after accepting a request, and at most to min(leader_commit, the request's last "
        "index)")
    COMMIT_IGNORED = DELAY, paper.FOLLOWER_COMMIT, (), "ignored its leader's commit index", (
        "after accepting any request, even a heartbeat, raise commit_index to min(leader_commit, the request's last "
        "index)")

    WRONG_APPLY = APPLYING | LOGS, paper.ORDER, (), "applied a wrong entry or index", (
        "give the service each committed entry once, with its own index, in order and from one thread")
    SNAPSHOT_NOT_COUNTED = APPLYING, paper.ORDER, (), "applied an entry covered by its snapshot", (
        "raise commit_index to a snapshot's index when you install the snapshot. Raise last_applied when the applier "
        "thread picks the snapshot up. After a restart, raise both")
    SNAPSHOT_WENT_BACK = APPLYING, paper.SNAPSHOT, (Field.APPLIED, Field.COMMIT), "applied an old snapshot", (
        "apply a snapshot only if it ends after last_applied, and from the same thread that applies entries")
    WRONG_SNAPSHOT_INDEX = APPLYING, paper.SNAPSHOT, (), "applied a snapshot with a wrong index", (
        "put the index of the snapshot's last entry into its ApplyMsg")
    SNAPSHOT_OVERTAKEN = APPLYING, paper.ORDER, (), "mixed up a snapshot and entries", (
        "apply snapshots and entries from one thread, in index order")
    NOT_APPLIED = DELAY, paper.ORDER, (), "did not apply what it committed", (
        "give the service every entry up to commit_index")
    WRONG_COMPACTION = APPLYING | LOGS, paper.SNAPSHOT, (), "did not compact its log correctly", (
        "for a newer snapshot, discard exactly the entries up to its index, and record that index at the same time")
    WRONG_SNAPSHOT_TERM = APPLYING | LOGS, paper.SNAPSHOT, (), "has a wrong term for its snapshot", (
        "keep the term of the snapshot's last entry; read that term before you trim the log")
    TAIL_KEPT = LOGS, paper.TAIL_OF_SNAPSHOT, (), "kept entries that conflict with a snapshot", (
        "keep the entries after a leader's snapshot only if the entry at last_included_index has term "
        "last_included_term; otherwise discard the whole log")
    SNAPSHOT_IGNORED = WASTE, paper.AFTER_A_SNAPSHOT, (), "did not install a snapshot", (
        "install every snapshot that ends after commit_index, however long the log is")

    NOT_SAVED = SAFETY, paper.PERSISTENCE, (), "sent a message before persisting", (
        "after changing the term, the vote or the log, persist it before you send a message, and before another "
        "thread can see it")
    NOT_RESTORED = SAFETY | APPLYING, paper.PERSISTENCE, (), "lost state at a restart", (
        "after a restart, restore the term, the vote, the log, and the snapshot's index and term")
    SNAPSHOT_NOT_SAVED = APPLYING, paper.SNAPSHOT, (), "saved a log without its snapshot", (
        "save the trimmed log and its snapshot in one call, and keep that snapshot in later saves")
    SAVED_BEFORE_CUT = APPLYING | LOGS, paper.SNAPSHOT, (), "saved a snapshot with its old log", (
        "first trim the log and record the snapshot's index and term; then save that state and the snapshot in one "
        "call")
    LOCK_NOT_RELEASED = Harm.THREADS | DELAY, paper.LOCKS, (), "did not release a lock", (
        "release the lock on every return path of this function")
    LOCK_HELD = Harm.THREADS | DELAY, paper.LOCKS, (), "waits while it holds a lock", (
        "copy the data that this line needs, and release the lock before the line. After locking again, check that "
        "the term and role have not changed")
    SWALLOWED_ERROR = DELAY, paper.CODE, (), "caught and hid an exception", ""
    NEVER_AWAITED = DELAY, paper.COROUTINES, (), "never awaited a coroutine", ""
    EVENT_LOOP_BLOCKED = DELAY, paper.COROUTINES, (), "blocked its event loop", ""
    OUT_OF_RANGE = APPLYING | LOGS, paper.STATE, (), "has an index outside its log", ""
    NEVER_MADE = APPLYING | LOGS, paper.STATE, (), "uses a list that it never initialized", (
        "initialize the list with one element per server before you use it")
    # fmt: on
