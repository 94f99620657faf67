"""One row for each kind of wrong step: what it can break, the rule, the lines that matter, and the advice."""

from enum import Enum, Flag, auto

from raftkit.model import paper_rules as paper


class Harm(Flag):
    """What a wrong step can break. It explains only a failure of that sort."""

    VOTES = auto()
    LOGS = auto()
    APPLYING = auto()
    PROGRESS = auto()
    TRAFFIC = auto()
    THREADS = auto()
    COMPACTION = auto()
    SAVED_TERM = auto()
    SAVED_VOTE = auto()
    SAVED_ENTRIES = auto()


SAFETY, LOGS, APPLYING, DELAY = Harm.VOTES | Harm.LOGS, Harm.LOGS, Harm.APPLYING, Harm.PROGRESS
WASTE = Harm.PROGRESS | Harm.TRAFFIC
TIMER = "timer|timeout|deadline|elect|heard|heartbeat|reset|postpone|last.*(time|rec|contact)|elapsed"
SAVES = "persist|save"


class Breach(Enum):
    """A kind of wrong step. Its name, in lowercase, is the ``cause`` of an explanation.

    Attributes:
        about: A regular expression for the words of the lines that matter most, besides the blamed one.
    """

    def __init__(self, harm: Harm, rule: paper.PaperRule, about: str, advice: str) -> None:
        self.harm, self.rule, self.about, self.advice = harm, rule, about, advice

    # fmt: off
    TERM_LOWERED = SAFETY, paper.GROWING_TERM, "term", (
        "adopt a term only if it is greater than your own")
    TERM_IGNORED = DELAY, paper.TERMS, "term", (
        "compare the term of every request and reply with your own first, and adopt it if it is later")
    OLD_TERM_ACCEPTED = SAFETY, paper.TERMS, "term", (
        "refuse every request of an earlier term")
    WRONG_REPLY_TERM = DELAY, paper.TERMS, "term", (
        "put your own term into every reply, also into a refusal: an old leader learns the new term from it")
    STAYED_LEADER = SAFETY, paper.TERMS, "term", (
        "become a follower whenever you adopt a later term")
    STAYED_CANDIDATE = DELAY, paper.ELECTION, "term", (
        "a candidate that hears the leader of its term becomes a follower")
    ACTED_AS_LEADER = SAFETY, paper.ONE_LEADER, "lead|term", (
        "check the role and read the term under one lock, right before you build a request or an answer")
    ELECTED_BY_FEW = SAFETY, paper.MAJORITY_OF_VOTES, "vote|term", (
        "count only granted votes of the present term, each server once, and require more than half of all")
    WIN_IGNORED = DELAY, paper.ELECTION, "vote", (
        "count your own vote and each granted one; more than half of all servers are enough")
    SECOND_VOTE = SAFETY, paper.ONE_VOTE, "vote", (
        "grant a vote only if you have not voted in this term, or have voted for the same candidate")
    VOTE_CLEARED = SAFETY, paper.ONE_VOTE, "term", (
        "clear voted_for only when the term grows")
    VOTE_NOT_NOTED = SAFETY, paper.ONE_VOTE, "vote", (
        "set voted_for with every vote, also with the one for yourself")
    VOTE_NOT_CLEARED = DELAY, paper.ONE_VOTE, "vote", (
        "clear voted_for whenever you adopt a later term")
    VOTE_FOR_OLD_LOG = LOGS, paper.UP_TO_DATE, "last|date", (
        "compare the terms of the last entries first, and their indexes only if the terms are equal")
    VOTE_REFUSED = DELAY, paper.UP_TO_DATE, "last|date|vote", (
        "grant the vote if you are free in that term, and the candidate's last entry is at least as new as yours")
    SILENCE = DELAY, paper.ELECTION, "heartbeat|lead|peer", (
        "a candidate asks all other servers at once, and a leader sends to each several times a second")
    EARLY_ELECTION = WASTE, paper.ELECTION, TIMER, (
        "restart the election timer at every request of the present leader, and let it run for several heartbeats")
    NO_ELECTION = DELAY, paper.ELECTION, TIMER, (
        "a follower or a candidate whose election timeout has passed begins an election in a new term")

    WRONG_ANSWER = SAFETY, paper.CONTRACT, "lead|term|index", (
        "answer get_state() and start() from the server's own term, role and log, under the lock")
    WRONG_REQUEST = LOGS, paper.LOG_MATCHING, "", (
        "take all fields of a request from your state at one moment, under the lock")
    NOT_SENT = WASTE, paper.REPLICATION, "entries|commit", (
        "each AppendEntries carries the entries from next_index on, and the leader's commit_index")
    MISMATCH_ACCEPTED = LOGS, paper.LOG_MATCHING, "prev?", (
        "accept a request, also a heartbeat, only if your log has an entry of prev_log_term at prev_log_index")
    ENTRIES_REFUSED = WASTE, paper.LOG_MATCHING, "prev?|term", (
        "refuse only a request of an earlier term, or one whose previous entry your log does not have")
    ENTRIES_NOT_STORED = LOGS, paper.CONFLICT, "entr|log", (
        "before you reply with success, delete the entries that conflict, and append those that you lack")
    ENTRY_DELETED = LOGS, paper.KEPT_ENTRIES, "term|prev?|includ", (
        "delete entries only from the first one whose term conflicts with the leader's, or up to a snapshot")
    WRONG_ENTRY = LOGS, paper.CONFLICT, "prev?|entr|lead|term", (
        "a leader appends commands with its current_term; a follower puts each entry at its index in the leader's log")
    REFUSALS_REPEAT = WASTE, paper.GO_BACK, "next|conflict", (
        "after a refusal, move next_index to where the follower's log may match, and send again from there")
    USELESS_HINT = WASTE, paper.GO_BACK, "conflict|prev?", (
        "a refusal names the first index that the follower may lack, or the index after its snapshot")
    NEXT_NOT_RAISED = WASTE, paper.REPLICATION, "next|success", (
        "after a success, next_index is the index after the last one of that request or snapshot")

    WRONG_MATCH = LOGS, paper.COMMIT, "term|success|prev?", (
        "match_index begins at 0 after every election; a success in that term sets it to the request's last index")
    MATCH_NOT_RAISED = DELAY, paper.COMMIT, "match|success", (
        "after a success, set match_index to the request's prev_log_index plus the number of its entries")
    COMMITTED_BY_FEW = LOGS, paper.COMMIT, "match|count|cnt|major", (
        "commit an index only if more than half of all servers have it, yourself included")
    OLD_TERM_COMMITTED = LOGS, paper.COMMIT_OWN_TERM, "term", (
        "count copies only for an entry of your own term; older entries are committed with it")
    MAJORITY_IGNORED = DELAY, paper.COMMIT, "match|count|cnt|commit", (
        "after each success, commit the highest index of your term that a majority has, yourself included")
    FOLLOWER_COMMITTED = LOGS, paper.FOLLOWER_COMMIT, "commit|prev?", (
        "after the consistency check, commit no more than leader_commit, and no more than that request's last index")
    COMMIT_IGNORED = DELAY, paper.FOLLOWER_COMMIT, "commit", (
        "after the consistency check, raise commit_index to the minimum of leader_commit and that request's last index")

    WRONG_APPLY = APPLYING | LOGS, paper.ORDER, "appl|commit", (
        "apply the entries from last_applied + 1 to commit_index, each with its own index, in one thread")
    SNAPSHOT_NOT_COUNTED = APPLYING, paper.ORDER, "appl|snap", (
        "set last_applied to the index of a snapshot that is installed or restored")
    OLD_SNAPSHOT_APPLIED = APPLYING, paper.SNAPSHOT, "appl|commit|includ", (
        "give the service a snapshot only if it is ahead of all that was applied, and from the thread that applies")
    NOT_APPLIED = DELAY, paper.ORDER, "appl|commit", (
        "wake the thread that applies whenever commit_index grows or a snapshot arrives; it applies up to commit_index")
    WRONG_COMPACTION = APPLYING | LOGS, paper.SNAPSHOT, "includ|snap|index", (
        "ignore an older snapshot; for a newer one, keep exactly the entries after its last index")
    WRONG_SNAPSHOT_TERM = APPLYING | LOGS, paper.SNAPSHOT, "term", (
        "keep the term of the snapshot's last entry: take it from that entry, or from InstallSnapshot")
    SNAPSHOT_IGNORED = WASTE, paper.AFTER_A_SNAPSHOT, "includ|snap", (
        "install every snapshot of the present leader whose last entry you lack, however long your log is")

    NOT_SAVED = SAFETY, paper.PERSISTENCE, SAVES, (
        "save after every change of current_term, voted_for or the log, before you release the lock")
    NOT_RESTORED = SAFETY | APPLYING, paper.PERSISTENCE, "decode|load|^read", (
        "save current_term, voted_for, the log, and the snapshot's index and term; read them back in the same order")
    SNAPSHOT_NOT_SAVED = APPLYING, paper.SNAPSHOT, "snap", (
        "save the shortened log and its snapshot in one call, and let no later save replace that snapshot")
    LOCK_NOT_RELEASED = Harm.THREADS | DELAY, paper.LOCKS, "lock", (
        "release the lock on every way out of the function")
    LOCK_HELD = Harm.THREADS | DELAY, paper.LOCKS, "lock", (
        "do not hold the lock while you call a server, give a message to the service, sleep, or take it again")
    SWALLOWED_ERROR = DELAY, paper.CODE, "", (
        "mend the line that raises it, and catch only the exceptions that you expect")
    # fmt: on
