"""The rules that failures break, in our own words. Most are from the Raft paper."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class PaperRule:
    """A rule.

    Attributes:
        source: Section, figure, or the lab's page.
        look: What to look at, where the rule is raftkit's own and every violation has the same place.
    """

    source: str
    text: str
    look: str = ""


ELECTION = PaperRule(
    "Raft §5.2",
    "If a follower or candidate gets no message from a leader during its election timeout, it starts a new "
    "term, becomes a candidate, and asks all other servers for their votes. If a majority of all servers "
    "votes for it, it becomes the leader and sends heartbeats immediately. Timeouts are random, so that "
    "servers rarely become candidates at the same moment and split the votes.",
)
ONE_LEADER = PaperRule(
    "Raft §5.2, Figure 3 (Election Safety)",
    "A term has at most one leader: a candidate needs votes from a majority, and each server votes only once "
    "in a term.",
)
REPLICATION = PaperRule(
    "Raft §5.3",
    "A leader sends each follower the entries that the follower lacks, again and again until they are "
    "acknowledged, even if there are no new commands. If the two logs differ before these entries, the "
    "follower refuses, and the leader goes back in its log until both logs match. When a majority of the "
    "servers has an entry, the leader commits it, and the next AppendEntries tells the followers.",
)
FIGURES = PaperRule(
    "Raft Figures 2 and 13",
    "Raft is safe only if every server follows every rule in these figures. A violation often does no "
    "harm until messages and crashes occur in an unlucky order.",
)
STATE = PaperRule(
    "Raft Figure 2 (State)",
    "last_applied and commit_index lie between the snapshot and the end of the log. After each election, a leader has "
    "a next_index for each server, from 1 to one past its last entry, and a match_index that begins at 0.",
    "",
)
COMMIT = PaperRule(
    "Raft §5.3, §5.4.2, Figure 8",
    "A leader commits an entry when it knows that a majority of the servers has the entry. It counts servers "
    "only for entries of its own term. Even if an older entry is on a majority of the servers, a new leader "
    "whose last entry has a later term can overwrite it.",
)
STATE_MACHINE_SAFETY = PaperRule(
    "Raft §5.4.3, Figure 3 (State Machine Safety)",
    "After a server has applied an entry at an index, no server ever applies another entry at that index. If two "
    "servers apply different entries, a later leader lacked a committed entry.",
)
ORDER = PaperRule(
    "Raft §5.3, Figure 2 (rules for all servers)",
    "A server applies every index exactly once, in order, from last_applied + 1 to commit_index. After a "
    "restart, it begins after its snapshot, or at index 1 if it has no snapshot.",
)
PERSISTENCE = PaperRule(
    "Raft §5.1, Figure 2 (persistent state)",
    "A server persists current_term, voted_for and the log before it sends a reply that depends on them. Other "
    "servers have counted that vote or that entry, so a restart must not lose it.",
)
SNAPSHOT = PaperRule(
    "Raft §7, Figure 13",
    "A snapshot replaces the log up to its last included index. A server ignores a snapshot that is "
    "older than what its service has applied. It persists the snapshot and the shorter log "
    "atomically, and never changes the snapshot's bytes.",
)
TAIL_OF_SNAPSHOT = PaperRule(
    "Raft Figure 13 (rules 6 and 7)",
    "A follower keeps the entries that follow a leader's snapshot only if it has the snapshot's last entry, with the "
    "same term. Otherwise those entries come from another leader. The follower's log would then seem older than its "
    "snapshot, and it could vote for a candidate that lacks committed entries.",
)
SERVICE_SNAPSHOT = PaperRule(
    "Raft §7",
    "When the persisted Raft state nears its limit, the service gives its Raft a snapshot, with the index of the "
    "last command that it has executed. The snapshot holds the keys, and the data for detecting duplicate requests.",
)
LOCKS = PaperRule(
    "the lab's advice on locking",
    "While a thread holds a lock, it must not wait for anything that may need this lock: no RPC, and "
    "no apply_ch.put. If two threads need the same two locks, both must take them in the same order.",
)

RELEASE = PaperRule(
    "Python",
    "A lock stays locked until release() is called, even if the thread that took it has ended. A return or an "
    "exception between acquire() and release() leaves it locked forever.",
)

TERMS = PaperRule(
    "Raft §5.1",
    "Each request and each reply carries its sender's own current_term. A server that sees a later term "
    "adopts that term and becomes a follower. It refuses a request with an earlier term, and sends "
    "its own term in the reply.",
)

AFTER_A_SNAPSHOT = PaperRule(
    "Raft §7, Figure 13",
    "If a follower needs entries that the leader has deleted, the leader sends its snapshot. Then the "
    "follower has everything up to last_included_index, and the leader continues with the entry after that "
    "index.",
)

CONFLICT = PaperRule(
    "Raft §5.3, Figure 2 (AppendEntries, rules 3 and 4)",
    "A follower compares each entry of the message with its own log. If its log has an entry of another term "
    "at that index, it deletes this entry and all entries after it. Then it appends the entries of the "
    "message that it does not have yet.",
)

GO_BACK = PaperRule(
    "Raft §5.3, Figure 2",
    "If a follower refuses entries, the leader goes back in its log and tries again, until both logs match. "
    "The refusal may say how far to go back. Only a successful reply proves how far both logs match.",
)

OUTSIDE = PaperRule(
    "raftkit docs isolation",
    "A server communicates only through its peers, its persister and its apply channel. Pipes connect its "
    "process with raftkit. If your code writes to these pipes or closes them, the run ends.",
    "Look for code that opens, closes or writes to files by their numbers (file descriptors), or that uses "
    "raftkit's own objects.",
)

PACE = PaperRule(
    "the lab's page",
    "A leader sends at most ten heartbeats a second. It sends each entry only once to a follower that "
    "answers. Every loop must sleep or wait between iterations.",
)
COROUTINES = PaperRule(
    "Python's asyncio",
    "A coroutine runs only if it is awaited or wrapped in a task. An event loop runs one task "
    "at a time, and switches tasks only at an await.",
)
CODE = PaperRule(
    "Python",
    "An exception that is not caught ends its thread. No other thread takes over that thread's work.",
)

PROTOCOL = PaperRule(
    "raftkit docs protocol",
    "A program reads one event, writes its answers, and then writes `done`. Virtual time stands still until "
    "then. The program reads events until its stdin ends, and writes its log to stderr.",
    "Look at the line that is shown, and at the event that this line answers.",
)

LIMITS = PaperRule(
    "the lab's page",
    "A test may take 120 s, and all tests together may take 600 s. A correct implementation needs much less: "
    "an election takes one or two seconds, agreement takes milliseconds, and snapshots keep logs small.",
)

STEP_DOWN = PaperRule(
    "Raft §5.6; thesis §6.2",
    "If a majority of the servers run and can reach each other, they elect a leader and commit, even if all "
    "other links are cut. A leader steps down if it gets no answers from a majority during an election "
    "timeout.",
)

ONE_CHANGE = PaperRule(
    "thesis §4.1, §4.3",
    "Each majority before a membership change must overlap each majority after it. So a leader adds or removes one "
    "voter, or goes through a joint configuration. It begins no change until the previous one is committed.",
)

COMMIT_BEFORE_CHANGE = PaperRule(
    "thesis §4.1, with Ongaro's correction of 2015",
    "A leader changes a voter only after it has committed an entry of its own term. Until then, a change of an "
    "earlier leader may be in another server's log. The two new configurations can have majorities that do not "
    "overlap, and one leader overwrites what the other has committed.",
)

MEMBERS_FROM_LOG = PaperRule(
    "thesis §4.1, §5.1",
    "A server uses the last configuration in its log. An implementation may declare that it uses the last applied "
    "configuration instead. If the entry is deleted, the server returns to the previous configuration. A snapshot "
    "has the last configuration at or before its index.",
)

MAJORITY_OF_MEMBERS = PaperRule(
    "thesis §4.1, §4.2, §4.3",
    "Elections and commits need a majority of the voters in the configuration of the candidate or leader. A "
    "joint configuration needs a majority of the old voters and a majority of the new voters. Learners do not "
    "count, and a server counts itself only if it is a voter.",
)

AVAILABLE_MEMBERS = PaperRule(
    "thesis §4.1, §4.2",
    "A group makes progress while majorities of its old and its new configuration reach each other. So a server "
    "answers requests regardless of its own configuration. A removed server still becomes a candidate until it knows "
    "that its removal is committed. A server that hears from a leader ignores requests for votes.",
)

LOG_MATCHING = PaperRule(
    "Raft §5.3, Figure 3 (Log Matching)",
    "A leader creates only one entry at each index in its term, and a follower accepts entries only if both "
    "logs match before them. So if two logs have the same term at an index, they have the same entries up to "
    "that index.",
)

MAJORITY_OF_VOTES = PaperRule(
    "Raft §5.2",
    "A candidate becomes leader when a majority of all servers has voted for it in its current term. "
    "Replies can be late. A vote from an earlier election of the same candidate does not count. If the "
    "candidate counts it, a term can have two leaders.",
)
CATCH_UP = PaperRule(
    "Raft §5.3, §7",
    "A leader keeps sending to a follower that does not answer. It goes back in its log until both logs "
    "match. If it has deleted the entries that the follower needs, it sends its snapshot. Then the follower "
    "gets everything that it lacks, and the next message says what is committed.",
)
COMMIT_OWN_TERM = PaperRule(
    "Raft §5.4.2, Figure 8",
    "A leader commits by counting servers only for entries of its own term. Even if an older entry is on a majority "
    "of the servers, a new leader whose last entry has a later term can overwrite it.",
)
FOLLOWER_COMMIT = PaperRule(
    "Raft §5.3, Figure 2 (AppendEntries, rule 5)",
    "A follower's commit_index is the smaller of two numbers: leader_commit, and the index of the last "
    "entry in the message (prev_log_index if the message has no entries). commit_index never gets "
    "smaller. After a restart, a server knows only that the entries in its snapshot are committed.",
)
READ_INDEX = PaperRule(
    "thesis §6.4",
    "For a read that bypasses the log, a leader first waits until it has committed an entry of its own term. Then it "
    "notes its commit index, and waits until a majority has answered heartbeats that it sent after the read arrived. "
    "The service reads when it has applied that index. A follower may ask the leader for the index.",
)
LEASE = PaperRule(
    "thesis §6.4.1",
    "A leader with a lease reads without a round of heartbeats. The lease begins when it sends heartbeats that a "
    "majority answers. It must end before any of these servers may vote again, even if clocks drift by the declared "
    "bound. A leader gives up its lease before it transfers its leadership.",
)
LINEARIZABILITY = PaperRule(
    "Raft §8",
    "To its clients, a replicated service looks like one machine that does each operation exactly once, "
    "at one moment between the call and the answer of that operation. Raft gives every server the same "
    "commands in the same order, so each operation sees the results of all earlier ones.",
)
SERVICE_DUTIES = PaperRule(
    "Raft §5.3, §7",
    "Raft works correctly only if the service does not modify Raft's log or persisted state. A command belongs to "
    "the log once it is started, and a snapshot covers only commands that the service has applied.",
)
ANSWERS = PaperRule(
    "Raft §8, §5.4",
    "If a majority of the servers run and can reach each other, they elect a leader, and requests of "
    "clients are committed, applied and answered. A service that never answers makes no "
    "mistakes, but it does not work. So a run without any answer does not pass.",
)
BOUNDED_SEARCH = PaperRule(
    "raftkit docs linearizability",
    "To decide whether a history is linearizable, raftkit searches for a valid order of its operations. "
    "The search takes much longer if many operations overlap, and it stops after a fixed number of "
    "steps. Then the result is unknown, and does not count against the implementation.",
    "In the test's start_workload, use fewer clients or more keys. An operation without an answer "
    "overlaps all later operations. If many operations have no answer, the search takes long.",
)
ONE_VOTE = PaperRule(
    "Raft §5.1, §5.2, Figure 2",
    "A server votes for at most one candidate in a term. It keeps this vote until the term changes, even "
    "if it restarts. If a server votes twice, a term can have two leaders.",
)
NEW_VOTE = PaperRule(
    "Raft §5.2, Figure 2 (persistent state)",
    "voted_for is the vote of the current term only. A server that moves to a later term has not voted in that "
    "term yet, so it clears voted_for. Otherwise it refuses the new candidates, and none gets a majority.",
)
UP_TO_DATE = PaperRule(
    "Raft §5.4.1, Figure 2 (RequestVote, rule 2)",
    "A server refuses its vote if its own log is more up-to-date than the candidate's. The log whose last entry has "
    "the later term is more up-to-date. If the terms are equal, the longer log is more up-to-date. Without this "
    "rule, a new leader may lack committed entries, and overwrite them.",
)
SAVED_TERM = PaperRule(
    "Raft §5.1, Figure 2 (persistent state)",
    "current_term never gets smaller, not even after a restart. So a server persists current_term at each change, "
    "before it answers. A server that forgets a term may follow an old leader, and may vote twice in a term.",
)
GROWING_TERM = PaperRule(
    "Raft §5.1, Figure 2 (persistent state, rules for all servers)",
    "Each server keeps the latest term that it has seen, even if it restarts. It adopts each later term "
    "that it sees, and refuses messages of an earlier term. A server that goes back to an earlier term "
    "follows old leaders, and may vote twice in a term.",
)
KEPT_ENTRIES = PaperRule(
    "Raft §5.3, Figure 2 (AppendEntries, rule 3), Figure 13 (rule 6)",
    "A follower deletes an entry only if the leader has an entry of another term at that index. A "
    "snapshot replaces the log only up to its last included index. The leader counts acknowledged "
    "entries towards a majority. So if a follower loses such an entry, a committed entry may be lost.",
)
FREED_ENTRIES = PaperRule(
    "the lab's page (2D), Raft §7",
    "A snapshot replaces the entries that it contains, on disk and in memory. The memory of an entry is "
    "freed only when no object refers to the entry any more.",
)
SUITE_CHECK = PaperRule(
    "the suite",
    "Besides the rules of Raft, a test can have its own rules. A `check` step has a condition that must hold "
    "when the step runs.",
    "Read the text and the condition of this step, and the steps before it. `raftkit suites show` prints "
    "the test.",
)
MUST_HAPPEN = PaperRule(
    "raftkit docs steps, must_happen",
    "A test passes only if no check failed and the situation that the test needs has really happened. For "
    "example, a test of crashes proves nothing if no server crashed.",
)
CONTRACT = PaperRule(
    "raftkit docs contract",
    "start() returns the index, the term, and whether the server leads. get_state() returns the term, "
    "and whether the server leads. Both return immediately.",
)
SHARED_VARIABLES = PaperRule(
    "raftkit docs race",
    "If two threads use a variable and one of them writes it, both must take the same lock, or something "
    "else must decide which thread comes first. Otherwise the order is random, and one thread may see an "
    "unfinished change of the other one.",
    "Find the lock that protects this variable in the rest of your code, and hold it during both accesses.",
)
RUNNING_PROCESS = PaperRule(
    "raftkit docs contract",
    "A server runs until kill() is called. os._exit, a signal or a crash in a C module ends the process, "
    "and all threads with it.",
)
PEERS_AND_PERSISTER = PaperRule(
    "raftkit docs contract",
    "A server sends messages only through its peers, and keeps its state only in its persister. This lets raftkit "
    "lose messages, crash servers and repeat a run.",
    "To keep state, use the persister.",
)
GO_EXIT = PaperRule(
    "Go",
    "os.Exit and log.Fatal end the whole process at once. In the lab's own tests, this also ends the tester.",
    "Look at the condition that leads to this call.",
)
GO_CODE = PaperRule(
    "Go",
    "A panic that is not recovered ends the whole process, and all goroutines of the server with it.",
)
