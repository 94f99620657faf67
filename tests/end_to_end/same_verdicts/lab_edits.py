"""Small edits of how our Go lab uses the course's interface, each with the verdict that the course's tester gives it.

The verdicts come from the source of the course's testers, and not from what raftkit says.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from tester_shapes import AGREE, ALL_CRASH, INSTALL, RESTART, TESTS, Change

YEARS = tuple(TESTS)
FROM_2021 = (2021, 2022, 2023)
FROM_2022 = (2022, 2023)
WITH_SNAPSHOTS = (INSTALL, ALL_CRASH)
EVERY_TEST = (AGREE, RESTART, *WITH_SNAPSHOTS)


@dataclass(frozen=True, kw_only=True)
class Edit:
    """One way in which a student's lab may differ from ours.

    Attributes:
        changes: The changes of its source.
        fails: The tests that it fails, by the edition. It is harmless in all others.
        years: The editions in which its verdict does not depend on chance.
        by_chance: Tests that it fails only with some seeds. They are not run.
        topic: Two edits with the same topic change the same code, and are not combined.
    """

    changes: tuple[Change, ...]
    fails: Mapping[int, tuple[str, ...]] = field(default_factory=dict)
    years: tuple[int, ...] = YEARS
    by_chance: tuple[str, ...] = ()
    topic: str = ""


def fatal(tests: tuple[str, ...], years: tuple[int, ...] = YEARS) -> dict[int, tuple[str, ...]]:
    """Return the value of ``Edit.fails`` for the same tests in several editions."""
    return dict.fromkeys(years, tests)


def before(file: str, anchor: str, code: str) -> Change:
    """Insert lines. The anchor stays, so that other edits can use it too."""
    return Change(file, anchor, f"{code}\n{anchor}")


def in_make(code: str) -> Change:
    """Run code at the end of Make, before the goroutines start."""
    return before("raft.go", "go rf.ticker()", code)


def in_kill(code: str) -> Change:
    """Run code at the start of Kill."""
    return before("raft.go", "atomic.StoreInt32(&rf.dead, 1)", code)


def before_each_apply(code: str) -> Change:
    """Run code, without the lock, before each ``message`` is sent on ``applyCh``."""
    return before("raft.go", "applyCh <- message // anchor", code)


def raft_field(declaration: str) -> Change:
    """Add a field to Raft."""
    return before("raft.go", "dead      int32", declaration)


def declare(code: str) -> Change:
    """Add declarations to persistence.go, which imports bytes and labgob."""
    return before("persistence.go", "func (rf *Raft) persistWithSnapshot(", code)


def checks_snapshot(body: str) -> tuple[Change, ...]:
    """Let Snapshot panic unless some code, which has the decoder ``d``, returns true."""
    return (
        before(
            "snapshot.go", "rf.log.compact(index, ", "if !rf.isExpected(index, snapshot) { panic(index) }"
        ),
        declare(f"""func (rf *Raft) isExpected(index int, snapshot []byte) bool {{
            d := labgob.NewDecoder(bytes.NewBuffer(snapshot))
            {body}
        }}"""),
    )


def vote_handler(signature: str, body: str) -> Change:
    """Put another handler RequestVote in front of ours, which is then called ``vote``."""
    new = f"func (rf *Raft) RequestVote{signature} {{ {body} }}\nfunc (rf *Raft) vote("
    return Change("election.go", "func (rf *Raft) RequestVote(", new)


def vote_call(arguments: str) -> Change:
    """Replace the arguments of the call of RequestVote."""
    return Change("election.go", '"Raft.RequestVote", &args, &reply', arguments)


def own_election_timer(sleep: str, condition: str) -> tuple[Change, ...]:
    """Start elections in a goroutine that sleeps for a whole ``timeout``, and then tests a condition."""
    return (
        Change("raft.go", "now.After(rf.deadline)", "false"),
        raft_field("heard time.Time"),
        before("raft.go", "spread := ", "rf.heard = time.Now()"),
        in_make(f"""go func() {{
            for !rf.killed() {{
                timeout := electionTimeoutMin + time.Duration(rand.Int63n(int64(electionTimeoutMin)))
                rf.mu.Lock()
                rf.postponeElection()
                {sleep}
                rf.mu.Lock()
                if rf.role != leader && {condition} {{ rf.startElection() }}
                rf.mu.Unlock()
            }}
        }}()"""),
    )


def polling_applier(wait: str, tell: str) -> tuple[Change, ...]:
    """Let the applier wait in a loop that neither sleeps nor takes a lock."""
    return (
        Change("raft.go", "rf.changed.Wait()", f"rf.mu.Unlock()\n{wait}\nrf.mu.Lock()"),
        Change("replication.go", "rf.changed.Broadcast()", tell),
        Change("snapshot.go", "rf.changed.Broadcast()", tell),
    )


_OWN_SNAPSHOT = "ApplyMsg{SnapshotValid: true, Snapshot: rf.snapshot, SnapshotIndex: base, SnapshotTerm: rf.log.term(base)}"
_NO_OP = before(
    "election.go", "rf.nextIndex = make(", "rf.log.append(Entry{Term: rf.currentTerm})\nrf.persist()"
)

_OF_APPLYING = {
    "command_with_both_flags": Edit(
        changes=(before_each_apply("message.SnapshotValid = true"),), fails=fatal(WITH_SNAPSHOTS)
    ),
    "snapshot_with_both_flags": Edit(
        changes=(before_each_apply("message.CommandValid = true"),), years=FROM_2021
    ),
    "message_without_a_flag": Edit(changes=(before_each_apply("applyCh <- ApplyMsg{}"),)),
    "snapshot_without_a_flag": Edit(
        changes=(before_each_apply("message.SnapshotValid = false"),),
        fails=fatal((INSTALL,)),
        years=FROM_2021,
        by_chance=(ALL_CRASH,),
        topic="installing",
    ),
    "command_twice": Edit(
        changes=(before_each_apply("if message.CommandIndex > 0 { applyCh <- message }"),),
        fails=fatal(WITH_SNAPSHOTS, FROM_2022),
    ),
    "index_zero": Edit(
        changes=(
            before_each_apply("if message.CommandIndex == 1 { applyCh <- ApplyMsg{CommandValid: true} }"),
        ),
        fails=fatal(WITH_SNAPSHOTS, FROM_2022),
    ),
    # In 2021, a snapshot is the last command, and gob cannot encode nil.
    "nil_command": Edit(changes=(_NO_OP,), fails=fatal((AGREE,)), years=(2020, *FROM_2022), topic="no-op"),
    "hidden_no_op": Edit(
        changes=(_NO_OP, before_each_apply("if message.CommandValid && message.Command == nil { continue }")),
        fails=fatal(EVERY_TEST),
        topic="no-op",
    ),
    "log_not_applied_again": Edit(
        changes=(
            Change("persistence.go", "rf.votedFor, rf.log}", "rf.votedFor, rf.log, rf.lastApplied}"),
            Change("persistence.go", "&log}", "&log, &rf.lastApplied}"),
            Change(
                "raft.go",
                "rf.lastApplied = rf.log.base()",
                "rf.lastApplied = max(rf.lastApplied, rf.log.base())",
            ),
            in_make("rf.commitIndex = rf.lastApplied"),
        ),
        fails=fatal(WITH_SNAPSHOTS, FROM_2022),
        topic="restoring",
    ),
    "applies_under_the_lock": Edit(
        changes=(
            before("raft.go", "for _, message := range messages {", "rf.mu.Lock()"),
            Change("raft.go", "anchor\n\t\t}", "anchor\n}\nrf.mu.Unlock()"),
        ),
        fails=fatal((INSTALL,)),
        by_chance=(ALL_CRASH,),
    ),
    "closes_the_channel_when_killed": Edit(
        changes=(
            Change(
                "raft.go",
                "applier(applyCh chan ApplyMsg) {",
                "applier(applyCh chan ApplyMsg) {\ndefer close(applyCh)",
            ),
        )
    ),
    "closes_the_channel_at_once": Edit(changes=(in_make("close(applyCh)"),), fails=fatal(EVERY_TEST)),
}

_OF_MAKE_AND_KILL = {
    "make_sends": Edit(changes=(in_make("applyCh <- ApplyMsg{}"),), fails=fatal(EVERY_TEST, FROM_2021)),
    "make_sends_its_snapshot": Edit(
        changes=(in_make(f"if base := rf.log.base(); base > 0 {{ applyCh <- {_OWN_SNAPSHOT} }}"),),
        fails=fatal(WITH_SNAPSHOTS),
        years=FROM_2021,
    ),
    "applier_sends_the_saved_snapshot": Edit(
        changes=(in_make(f"if base := rf.log.base(); base > 0 {{ rf.installed = &{_OWN_SNAPSHOT} }}"),),
        years=FROM_2021,
        topic="restoring",
    ),
    "kill_blocks": Edit(changes=(in_kill("make(chan bool) <- true"),), fails=fatal(EVERY_TEST)),
    "kill_is_slow": Edit(changes=(in_kill("defer time.Sleep(50 * time.Millisecond)"),)),
    "kill_works_only_once": Edit(changes=(in_kill('if rf.killed() { panic("killed twice") }'),)),
    "saves_only_in_kill": Edit(
        changes=(
            before("persistence.go", "state := rf.encoded()", "if !rf.killed() { return }"),
            in_kill("defer func() { rf.mu.Lock(); rf.persist(); rf.mu.Unlock() }()"),
        ),
        fails=fatal((RESTART,)),
        by_chance=WITH_SNAPSHOTS,
    ),
}

_BY_VALUE = vote_handler("(args RequestVoteArgs, reply *RequestVoteReply)", "rf.vote(&args, reply)")
_SENDS_A_VALUE = vote_call('"Raft.RequestVote", args, &reply')


def _of_votes(*changes: Change, is_fatal: bool) -> Edit:
    return Edit(changes=changes, fails=fatal(EVERY_TEST if is_fatal else ()), topic="votes")


_OF_RPCS = {
    "wrong_service_name": _of_votes(vote_call('"raft.RequestVote", &args, &reply'), is_fatal=True),
    "wrong_method_name": _of_votes(vote_call('"Raft.requestVote", &args, &reply'), is_fatal=True),
    "handler_with_a_result": _of_votes(
        vote_handler(
            "(args *RequestVoteArgs, reply *RequestVoteReply) error", "rf.vote(args, reply); return nil"
        ),
        is_fatal=True,
    ),
    "value_for_a_pointer": _of_votes(_SENDS_A_VALUE, is_fatal=True),
    "pointer_for_a_value": _of_votes(_BY_VALUE, is_fatal=True),
    "value_for_a_value": _of_votes(_SENDS_A_VALUE, _BY_VALUE, is_fatal=False),
    "handler_takes_an_interface": _of_votes(
        vote_handler(
            "(args interface{}, reply *RequestVoteReply)", "rf.vote(args.(*RequestVoteArgs), reply)"
        ),
        is_fatal=False,
    ),
    "arguments_of_another_type": _of_votes(
        declare("type Ballot RequestVoteArgs"),
        vote_call('"Raft.RequestVote", (*Ballot)(&args), &reply'),
        is_fatal=True,
    ),
    "reply_of_another_type": _of_votes(
        declare("type Vote RequestVoteReply"),
        vote_call('"Raft.RequestVote", &args, (*Vote)(&reply)'),
        is_fatal=False,
    ),
    "reply_by_value": _of_votes(vote_call('"Raft.RequestVote", &args, reply'), is_fatal=True),
    "lower_case_field": Edit(changes=(before("election.go", "CandidateId  int", "note string"),)),
}

_OF_SNAPSHOTS = {
    "older_snapshot": Edit(
        changes=(
            raft_field("handed int"),
            before("raft.go", "rf.installed = nil", "rf.handed = rf.installed.SnapshotIndex"),
            before(
                "raft.go",
                "var messages []ApplyMsg",
                f"""if base := rf.log.base(); rf.installed == nil && base > rf.handed {{
                    rf.installed, rf.lastApplied = &{_OWN_SNAPSHOT}, base
                }}""",
            ),
        ),
        years=FROM_2021,
        topic="installing",
    ),
    "decodes_the_index": Edit(
        changes=checks_snapshot("var first int\nreturn d.Decode(&first) == nil && first == index"),
        fails=fatal(WITH_SNAPSHOTS, (2021,)),
        years=FROM_2021,
        topic="decoding",
    ),
    "decodes_all_commands": Edit(
        changes=checks_snapshot("""var commands []interface{}
            return d.Decode(new(int)) == nil && d.Decode(&commands) == nil && len(commands) == index+1 &&
                commands[0] == nil && commands[index] == rf.log.at(index).Command"""),
        fails=fatal(WITH_SNAPSHOTS, (2021,)),
        years=FROM_2021,
        topic="decoding",
    ),
    "decodes_the_last_command": Edit(
        changes=checks_snapshot(
            "var first int\nreturn d.Decode(&first) == nil && first == rf.log.at(index).Command"
        ),
        fails=fatal(WITH_SNAPSHOTS, FROM_2022),
        years=FROM_2021,
        topic="decoding",
    ),
    "refuses_to_install": Edit(
        changes=(Change("snapshot.go", "bool { return true }", "bool { return false }"),),
        fails=fatal((INSTALL,), (2021, 2022)),
        years=FROM_2021,
        by_chance=(ALL_CRASH,),
        topic="installing",
    ),
    "wrong_snapshot_index": Edit(
        changes=(before_each_apply("message.SnapshotIndex++"),),
        fails=fatal((INSTALL,)),
        years=FROM_2022,
        by_chance=(ALL_CRASH,),
    ),
    "no_snapshot_term": Edit(changes=(before_each_apply("message.SnapshotTerm = 0"),), years=FROM_2021),
    "no_snapshot_bytes": Edit(
        changes=(before_each_apply("message.Snapshot = nil"),),
        fails=fatal((INSTALL,)),
        years=FROM_2021,
        by_chance=(ALL_CRASH,),
    ),
    "byte_after_the_snapshot": Edit(
        changes=(Change("snapshot.go", "rf.snapshot = snapshot", "rf.snapshot = append(snapshot, 0)"),),
        years=FROM_2021,
    ),
    "saves_the_snapshot_in_a_record": Edit(
        changes=(
            Change(
                "persistence.go",
                "rf.encoded(), rf.snapshot)",
                "rf.encoded(), append([]byte{0}, rf.snapshot...))",
            ),
            in_make("if len(rf.snapshot) > 0 { rf.snapshot = rf.snapshot[1:] }"),
        ),
        fails=fatal(WITH_SNAPSHOTS, (2022,)),
        years=(2021, 2022),
        topic="restoring",
    ),
    "forgets_its_snapshot": Edit(
        changes=(Change("persistence.go", "rf.encoded(), rf.snapshot)", "rf.encoded(), nil)"),),
        fails=fatal(WITH_SNAPSHOTS),
        years=(2022,),
        topic="restoring",
    ),
}

_OF_THE_PERSISTER = {
    "expects_nil_at_first": Edit(
        changes=(Change("persistence.go", "len(data) == 0", "data == nil"),),
        fails=fatal(EVERY_TEST, FROM_2021),
    ),
    "never_expects_nil": Edit(
        changes=(in_make('if persister.ReadSnapshot() == nil { panic("nil") }'),),
        fails=fatal(EVERY_TEST, (2020,)),
    ),
    "reuses_the_saved_bytes": Edit(
        changes=(before("persistence.go", "// saved", "for i := range state { state[i] = 0 }"),),
        fails=fatal((RESTART,), (2020,)),
    ),
    "reads_a_field_of_the_persister": Edit(
        changes=(Change("raft.go", "persister.ReadRaftState()", "persister.state"),)
    ),
    "writes_a_field_of_the_persister": Edit(
        changes=(
            Change(
                "persistence.go",
                "func (rf *Raft) persistWithSnapshot() {",
                """func (rf *Raft) persistWithSnapshot() {
                    rf.persister.mu.Lock()
                    rf.persister.snapshot = rf.snapshot
                    rf.persister.mu.Unlock()
                    rf.persist()
                }
                func (rf *Raft) unused() {""",
            ),
        ),
        years=(2021, 2022),
        topic="restoring",
    ),
    "own_persister_keeps_the_snapshot": Edit(
        changes=(
            before("persister.go", "p.snapshot = append(", "if snapshot == nil { return }"),
            before("persistence.go", "rf.persister.SaveRaftState(", "kept := rf.snapshot\nrf.snapshot = nil"),
            before("persistence.go", "// saved", "rf.snapshot = kept"),
        ),
        years=(2023,),
    ),
    "uses_a_variable_of_the_tester": Edit(
        changes=(
            before("config.go", "func random(", "var isVerbose = false"),
            in_make("if isVerbose { println() }"),
        )
    ),
}

_OF_TIME = {
    "sleep_lasts_longer_than_asked": Edit(
        changes=own_election_timer("rf.mu.Unlock()\ntime.Sleep(timeout)", "time.Since(rf.heard) > timeout"),
        years=(2022,),
        topic="timer",
    ),
    "clock_readings_differ": Edit(
        changes=own_election_timer(
            "asleep := time.Now()\nrf.mu.Unlock()\ntime.Sleep(timeout)", "rf.heard.Before(asleep)"
        ),
        years=(2022,),
        topic="timer",
    ),
    "polls_a_flag": Edit(
        changes=(
            raft_field("news int32"),
            before(
                "raft.go",
                "func (rf *Raft) killed(",
                "func (rf *Raft) tell() { atomic.StoreInt32(&rf.news, 1) }",
            ),
            *polling_applier("for atomic.SwapInt32(&rf.news, 0) == 0 && !rf.killed() {}", "rf.tell()"),
        ),
        years=(2020,),
        topic="polling",
    ),
    "polls_a_channel": Edit(
        changes=(
            raft_field("news chan bool"),
            in_make("rf.news = make(chan bool, 1)"),
            *polling_applier(
                "for waits := true; waits && !rf.killed(); { select { case <-rf.news: waits = false; default: } }",
                "select { case rf.news <- true: default: }",
            ),
        ),
        years=(2020,),
        topic="polling",
    ),
}

EDITS = _OF_APPLYING | _OF_MAKE_AND_KILL | _OF_RPCS | _OF_SNAPSHOTS | _OF_THE_PERSISTER | _OF_TIME
