"""One row for each kind of wrong step: what it can break, the rule, the lines that matter, and its few words."""

from enum import Enum

from raftkit.explain.by_kind import SAFETY, Harm
from raftkit.model import paper_rules as paper

LOGS, APPLYING, DELAY = Harm.LOGS, Harm.APPLYING, Harm.PROGRESS
WASTE = Harm.PROGRESS | Harm.TRAFFIC
TIMER = "timer|timeout|deadline|elect|heard|heartbeat|reset|postpone|last.*(time|rec|contact)|elapsed"
"""Words of statements that restart an election timer: ``lastHeard = time.Now()``, ``resetTimer()``."""
SAVES = "persist|save"


class Breach(Enum):
    """A kind of wrong step. Its name, in lowercase, is the ``cause`` of an explanation.

    Attributes:
        about: A regular expression for the words of the lines that matter most, besides the blamed one. A
            condition with such a word is taken for the one that has decided.
        words: What follows the server's name in a list of defects.
    """

    def __init__(self, harm: Harm, rule: paper.PaperRule, about: str, words: str) -> None:
        self.harm, self.rule, self.about, self.words = harm, rule, about, words

    # fmt: off
    TERM_LOWERED = SAFETY, paper.GROWING_TERM, "term", "lowered its term"
    TERM_IGNORED = DELAY, paper.TERMS, "term", "did not adopt a term"
    OLD_TERM_ACCEPTED = SAFETY, paper.TERMS, "term", "accepted a request of an old term"
    WRONG_REPLY_TERM = DELAY, paper.TERMS, "term", "replied with a wrong term"
    STAYED_LEADER = SAFETY, paper.TERMS, "term", "stayed leader in a new term"
    STAYED_CANDIDATE = DELAY, paper.ELECTION, "term", "stayed a candidate under a leader"
    ACTED_AS_LEADER = SAFETY, paper.ONE_LEADER, "lead|term", "acted as leader without being it"
    ELECTED_BY_FEW = SAFETY, paper.MAJORITY_OF_VOTES, "vote|major|quorum|count|cnt", "became leader with too few votes"
    WIN_IGNORED = DELAY, paper.ELECTION, "vote", "won, and did not become leader"
    SECOND_VOTE = SAFETY, paper.ONE_VOTE, "vote", "voted twice in one term"
    VOTE_CLEARED = SAFETY, paper.ONE_VOTE, "term", "forgot its vote within a term"
    VOTE_NOT_NOTED = SAFETY, paper.ONE_VOTE, "vote", "did not note its vote"
    VOTE_NOT_CLEARED = DELAY, paper.ONE_VOTE, "vote", "kept its vote in a new term"
    VOTE_FOR_OLD_LOG = LOGS, paper.UP_TO_DATE, "last|uptodate", "voted for an outdated log"
    VOTE_REFUSED = DELAY, paper.UP_TO_DATE, "last|uptodate|vote", "refused a vote without reason"
    SILENCE = DELAY, paper.ELECTION, "heartbeat|lead|peer", "stopped sending to a server"
    EARLY_ELECTION = WASTE, paper.ELECTION, TIMER, "began an election too early"
    NO_ELECTION = DELAY, paper.ELECTION, TIMER, "began no election"

    WRONG_ANSWER = SAFETY, paper.CONTRACT, "lead|term|index", "gave the tester a wrong answer"
    WRONG_REQUEST = LOGS, paper.LOG_MATCHING, "", "sent a request with a wrong field"
    NOT_SENT = WASTE, paper.REPLICATION, "entries|commit", "did not send what a follower lacks"
    MISMATCH_ACCEPTED = LOGS, paper.LOG_MATCHING, "prev?", "accepted entries after a mismatch"
    ENTRIES_REFUSED = WASTE, paper.LOG_MATCHING, "prev?|term", "refused entries that match"
    ENTRIES_NOT_STORED = LOGS, paper.CONFLICT, "entr|log", "did not store what it accepted"
    ENTRY_DELETED = LOGS, paper.KEPT_ENTRIES, "term|prev?|includ", "deleted an entry that had to stay"
    WRONG_ENTRY = LOGS, paper.CONFLICT, "prev?|entr|lead|term", "put a wrong entry into its log"
    REFUSALS_REPEAT = WASTE, paper.GO_BACK, "next|conflict", "kept sending what is refused"
    USELESS_HINT = WASTE, paper.GO_BACK, "conflict|prev?", "refused with a useless index"
    NEXT_NOT_RAISED = WASTE, paper.REPLICATION, "next|success", "did not raise a next index"

    WRONG_MATCH = LOGS, paper.COMMIT, "success", "set a match index too high"
    MATCH_NOT_RAISED = DELAY, paper.COMMIT, "match|success", "did not raise a match index"
    COMMITTED_BY_FEW = LOGS, paper.COMMIT, "match|count|cnt|major", "committed without a majority"
    OLD_TERM_COMMITTED = LOGS, paper.COMMIT_OWN_TERM, "term|commit", "committed an entry of an old term"
    MAJORITY_IGNORED = DELAY, paper.COMMIT, "match|count|cnt|commit", "did not commit what a majority has"
    FOLLOWER_COMMITTED = LOGS, paper.FOLLOWER_COMMIT, "commit|prev?", "committed too much as a follower"
    COMMIT_IGNORED = DELAY, paper.FOLLOWER_COMMIT, "commit", "ignored its leader's commit index"

    WRONG_APPLY = APPLYING | LOGS, paper.ORDER, "appl|commit", "applied a wrong entry or index"
    SNAPSHOT_NOT_COUNTED = APPLYING, paper.ORDER, "appl|snap", "applied what its snapshot has"
    OLD_SNAPSHOT_APPLIED = APPLYING, paper.SNAPSHOT, "appl|commit|includ", "applied an old snapshot"
    SNAPSHOT_OVERTAKEN = APPLYING, paper.ORDER, "snap", "applied entries before their snapshot"
    NOT_APPLIED = DELAY, paper.ORDER, "appl|commit", "did not apply what it committed"
    WRONG_COMPACTION = APPLYING | LOGS, paper.SNAPSHOT, "includ|snap|index", "did not compact its log correctly"
    WRONG_SNAPSHOT_TERM = APPLYING | LOGS, paper.SNAPSHOT, "term", "has a wrong term for its snapshot"
    SNAPSHOT_IGNORED = WASTE, paper.AFTER_A_SNAPSHOT, "includ|snap", "did not install a snapshot"

    NOT_SAVED = SAFETY, paper.PERSISTENCE, SAVES, "sent a message before it saved"
    NOT_RESTORED = SAFETY | APPLYING, paper.PERSISTENCE, "decode|load|^read", "lost state at a restart"
    SNAPSHOT_NOT_SAVED = APPLYING, paper.SNAPSHOT, "snap", "did not save its snapshot"
    LOCK_NOT_RELEASED = Harm.THREADS | DELAY, paper.LOCKS, "lock", "did not release a lock"
    LOCK_HELD = Harm.THREADS | DELAY, paper.LOCKS, "lock", "waits while it holds a lock"
    SWALLOWED_ERROR = DELAY, paper.CODE, "", "caught and hid an exception"
    OUT_OF_RANGE = APPLYING | LOGS, paper.STATE, "", "has an index outside its log"
    NEVER_MADE = APPLYING | LOGS, paper.STATE, "", "uses a list that it has never made"
    # fmt: on
