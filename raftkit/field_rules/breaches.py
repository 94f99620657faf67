"""One row for each kind of wrong step: what it can break, the rule, what decides it, its few words, and what to do."""

from enum import Enum

from raftkit.field_rules.harm import SAFETY, Harm
from raftkit.field_rules.recording.variables import Field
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


class Breach(Enum):
    """A kind of wrong step. Its name, in lowercase, is the ``cause`` of an explanation.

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
        "take a term from a message only if it is above current_term")
    TERM_IGNORED = DELAY, paper.TERMS, _TERM, "did not adopt a term", remedies.ADOPT_TERM
    OLD_TERM_ACCEPTED = SAFETY, paper.TERMS, _TERM, "accepted a request of an old term", remedies.REFUSE_OLD_TERM
    WRONG_REPLY_TERM = DELAY, paper.TERMS, (), "replied with a wrong term", (
        "put current_term into the reply on every way out of the handler")
    STAYED_LEADER = SAFETY, paper.TERMS, _TERM, "stayed leader in a new term", (
        "become a follower wherever a higher term is adopted")
    CANDIDATE_WENT_ON = DELAY, paper.ELECTION, _TERM, "stayed a candidate under a leader", (
        "become a follower on AppendEntries of the same term, too, but keep voted_for as it is")
    ACTED_AS_LEADER = SAFETY, paper.ONE_LEADER, (Field.ROLE,), "acted as leader without being it", (
        "check that this server is still the leader, under the same lock under which it reads current_term")
    ELECTED_WITHOUT_MAJORITY = SAFETY, paper.MAJORITY_OF_VOTES, (), "became leader with too few votes", (
        "count each server once, anew in each election, and lead only with more than half of all servers")
    WIN_IGNORED = DELAY, paper.ELECTION, (), "won, and did not become leader", (
        "become the leader, once, when more than half of all servers have voted for this one in current_term, "
        "itself included")
    VOTED_TWICE = SAFETY, paper.ONE_VOTE, _VOTE, "voted twice in one term", (
        "grant a vote only if voted_for is unset or this candidate")
    VOTE_CLEARED = SAFETY, paper.ONE_VOTE, _TERM, "forgot its vote within a term", (
        "change voted_for only when current_term grows, or while it is unset")
    VOTE_NOT_NOTED = SAFETY, paper.ONE_VOTE, _VOTE, "did not note its vote", (
        "set voted_for with each vote, also with that of a candidate for itself, and save it before any message")
    VOTE_NOT_CLEARED = DELAY, paper.NEW_VOTE, _VOTE, "kept its vote in a new term", (
        "clear voted_for wherever a higher term is adopted, and only there")
    VOTED_FOR_OUTDATED_LOG = LOGS, paper.UP_TO_DATE, ("last_log_index", "last_log_term"), "voted for an outdated log", (
        "compare the terms of the last entries first, and their indexes only if the terms are equal")
    VOTE_REFUSED = DELAY, paper.UP_TO_DATE, (), "refused a vote without reason", (
        "grant the vote if the request is of current_term, voted_for is unset or this candidate, and its log is at "
        "least as up to date")
    SILENT_LEADER = DELAY, paper.ELECTION, (), "stopped sending to a server", (
        "send to every server about every 100 ms, also when there is nothing new")
    EARLY_ELECTION = WASTE, paper.ELECTION, (), "began an election too early", (
        "restart the election timer at every request of the present leader, with a timeout of several heartbeats")
    NO_ELECTION = DELAY, paper.ELECTION, (), "began no election", (
        "begin an election whenever the timeout ends, as a follower and as a candidate")

    WRONG_ANSWER = SAFETY, paper.CONTRACT, (Field.ROLE,), "gave the tester a wrong answer", (
        "return current_term and whether the server leads it; from start(), also the index of the new entry")
    WRONG_REQUEST = LOGS, paper.LOG_MATCHING, (), "sent a request with a wrong field", ""
    NOT_SENT = WASTE, paper.REPLICATION, (), "did not send what a follower lacks", (
        "put commit_index and all entries from next_index on into every AppendEntries")
    ACCEPTED_ON_ANOTHER_LOG = LOGS, paper.LOG_MATCHING, ("prev_term",), "accepted entries after a mismatch", (
        "refuse unless the log has an entry at prev_log_index whose term is prev_log_term, in heartbeats too")
    ENTRIES_NOT_STORED = LOGS, paper.CONFLICT, (), "did not store entries correctly", (
        "cut the log only at the first entry whose term differs from the request's, append the entries that the log "
        "then lacks, and save")
    ENTRY_DELETED = LOGS, paper.KEPT_ENTRIES, (), "deleted an entry that had to stay", (
        "cut the log only at an entry whose term differs from the request's: a request may be old. Then acknowledge "
        "and commit only up to its last entry")
    WRONG_ENTRY = LOGS, paper.CONFLICT, (), "put a wrong entry into its log", ""
    REFUSALS_REPEAT = WASTE, paper.GO_BACK, (), "kept sending what is refused", remedies.GO_BACK
    USELESS_HINT = WASTE, paper.GO_BACK, (), "refused with a useless index", (
        "in a refusal, name an index from which the leader's next request can succeed")
    NEXT_NOT_RAISED = WASTE, paper.REPLICATION, (), "did not raise a next index", (
        f"{remedies.AFTER_SUCCESS}, raise next_index to the last index of that request, plus one")
    TOO_SLOW = WASTE, paper.REPLICATION, (), "moves an index too slowly", ""

    WRONG_MATCH = LOGS, paper.COMMIT, ("success",), "set a match index too high", (
        f"raise match_index only {remedies.AFTER_SUCCESS}, to its prev_log_index plus the number of its entries")
    MATCH_KEPT = LOGS, paper.STATE, (), "kept a match index over an election", (
        "set every match_index to 0 after each election")
    MATCH_NOT_RAISED = DELAY, paper.COMMIT, (), "did not raise a match index", (
        f"{remedies.AFTER_SUCCESS}, raise match_index to its prev_log_index plus the number of its entries")
    COMMITTED_WITHOUT_MAJORITY = LOGS, paper.COMMIT, _MATCH, "committed without a majority", (
        "commit an index only if more than half of all servers have it, by match_index, and if its entry is of "
        "current_term; count the leader once")
    COMMITTED_OLD_TERM = LOGS, paper.COMMIT_OWN_TERM, (Field.LOG,), "committed an entry of an old term", (
        "count copies only of entries whose term is current_term; earlier entries are committed with them")
    MAJORITY_IGNORED = DELAY, paper.COMMIT, (), "did not commit what a majority has", (
        "after each success, commit the highest index of this term that more than half have, the leader included")
    FOLLOWER_COMMITTED = LOGS, paper.FOLLOWER_COMMIT, (), "committed too much as a follower", (
        "raise commit_index only for an accepted request, to at most leader_commit and the last index of that request")
    COMMIT_IGNORED = DELAY, paper.FOLLOWER_COMMIT, (), "ignored its leader's commit index", (
        "at every accepted request, heartbeats too, raise commit_index to leader_commit, as far as the request reaches")

    WRONG_APPLY = APPLYING | LOGS, paper.ORDER, (), "applied a wrong entry or index", (
        "give the service each committed entry once, with its own index, in order and from one thread")
    SNAPSHOT_NOT_COUNTED = APPLYING, paper.ORDER, (), "applied what its snapshot has", (
        "raise commit_index to a snapshot's index when it is installed, and last_applied when the applying thread "
        "takes it for the service. At a restart, raise both")
    SNAPSHOT_WENT_BACK = APPLYING, paper.SNAPSHOT, (Field.APPLIED, Field.COMMIT), "applied an old snapshot", (
        "give the service only snapshots beyond last_applied, from the thread that gives it the entries")
    WRONG_SNAPSHOT_INDEX = APPLYING, paper.SNAPSHOT, (), "applied a snapshot with a wrong index", (
        "put the index of the snapshot's last entry into its ApplyMsg")
    SNAPSHOT_OVERTAKEN = APPLYING, paper.ORDER, (), "mixed up a snapshot and entries", (
        "give the service snapshots and entries from one thread, in the order of their indexes")
    NOT_APPLIED = DELAY, paper.ORDER, (), "did not apply what it committed", (
        "give the service every entry up to commit_index")
    WRONG_COMPACTION = APPLYING | LOGS, paper.SNAPSHOT, (), "did not compact its log correctly", (
        "for a newer snapshot, drop exactly the entries up to its index, and note that index with them")
    WRONG_SNAPSHOT_TERM = APPLYING | LOGS, paper.SNAPSHOT, (), "has a wrong term for its snapshot", (
        "keep the term of the snapshot's last entry; read it before the log is cut")
    TAIL_KEPT = LOGS, paper.TAIL_OF_SNAPSHOT, (), "kept entries behind a snapshot of another term", (
        "keep the entries behind a leader's snapshot only if the log has an entry at last_included_index whose term is "
        "last_included_term; otherwise drop the whole log")
    SNAPSHOT_IGNORED = WASTE, paper.AFTER_A_SNAPSHOT, (), "did not install a snapshot", (
        "install every snapshot that ends after commit_index, however long the log is")

    NOT_SAVED = SAFETY, paper.PERSISTENCE, (), "sent a message before it saved", (
        "save after this change is complete, before any reply or request leaves, and before another thread can see it")
    NOT_RESTORED = SAFETY | APPLYING, paper.PERSISTENCE, (), "lost state at a restart", (
        "restart with the term, the vote and the log that the server had, and with its snapshot's index and term")
    SNAPSHOT_NOT_SAVED = APPLYING, paper.SNAPSHOT, (), "saved a log without its snapshot", (
        "save the shortened log and its snapshot in one call, and keep that snapshot in later saves")
    SAVED_BEFORE_CUT = APPLYING | LOGS, paper.SNAPSHOT, (), "saved a snapshot with its old log", (
        "first cut the log and note the snapshot's index and term; then save that state and the snapshot in one call")
    LOCK_NOT_RELEASED = Harm.THREADS | DELAY, paper.LOCKS, (), "did not release a lock", (
        "release the lock on every way out of this function")
    LOCK_HELD = Harm.THREADS | DELAY, paper.LOCKS, (), "waits while it holds a lock", (
        "copy what this line needs, and release the lock before it. Once the lock is taken again, check that term "
        "and role are still the same")
    SWALLOWED_ERROR = DELAY, paper.CODE, (), "caught and hid an exception", ""
    NEVER_AWAITED = DELAY, paper.COROUTINES, (), "never awaited a coroutine", ""
    EVENT_LOOP_BLOCKED = DELAY, paper.COROUTINES, (), "blocked its event loop", ""
    OUT_OF_RANGE = APPLYING | LOGS, paper.STATE, (), "has an index outside its log", ""
    NEVER_MADE = APPLYING | LOGS, paper.STATE, (), "uses a list that it has never made", (
        "make the list, with an element for each server, before it is used")
    # fmt: on
