"""What stops a cluster is found in the trace: each cause where the trace proves it, and not where it proves another."""

from collections.abc import Callable

import pytest

from raftkit.model import MS, SECOND, Failure
from raftkit.report.explain import explain
from raftkit.trace import (
    Applied,
    Event,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
    TestBegan,
)

VOTE, APPEND, SNAPSHOT = "request_vote", "append_entries", "install_snapshot"


def cause_and_advice(kind: str, *events: Event, servers: int = 3) -> tuple[str, str]:
    """What is said of a failure with these events."""
    failure = explained(kind, *events, servers=servers)
    assert failure.explanation is not None
    return failure.explanation.broken_by, failure.advice


def rule_and_steps(kind: str, *events: Event, servers: int = 3) -> tuple[str, ...]:
    """The section that is quoted, and the events that are shown; the last one is marked as the wrong step."""
    told = explained(kind, *events, servers=servers).explanation
    assert told is not None
    assert told.key_lines == tuple(moment.line for moment in told.moments)
    assert told.cause_line == told.key_lines[-1]
    return told.source, *(moment.text for moment in told.moments)


Read = Callable[..., tuple[str, ...]]


def explained(kind: str, *events: Event, servers: int = 3) -> Failure:
    """A failure with these events."""
    began = TestBegan(0, 1, "T", "2B", 1, servers, "reliable", "plain")
    created = [ServerCreated(1, server, 1, 0, 0) for server in range(servers)]
    in_time = sorted(events, key=lambda event: event.at_ns)
    return explain(Failure(kind=kind, summary="", advice="the check's own"), [began, *created, *in_time])


def call(ms: int, source: int, target: int, method: str, args: object, reply: object) -> list[Event]:
    """A call that is answered within a millisecond; its number is its time."""
    at_ns = ms * MS
    number = 10 * ms + target
    return [
        RpcSent(at_ns, number, source, target, method, 9, args),
        RpcDelivered(at_ns + 1, number, source, target, method),
        RpcReplied(at_ns + 2, number, source, target, method, 9, reply),
        RpcAnswered(at_ns + 3, number, source, target, method),
    ]


def stand(
    ms: int, candidate: int, term: int, voters: tuple[int, ...] = (), *, servers: int = 3
) -> list[Event]:
    """A candidate asks the others, and these grant it their votes; no other hears of it."""
    events: list[Event] = []
    for other in range(servers):
        if other != candidate:
            args = {"term": term, "candidate_id": candidate, "last_log_index": 0, "last_log_term": 0}
            asked = call(ms, candidate, other, VOTE, args, {"term": term, "vote_granted": True})
            events += asked if other in voters else asked[:1]
    return events


# -- elections -------------------------------------------------------------------


END = Started(10 * SECOND, 0, 1, -1, 4, False)


def test_candidates_that_never_stand_again_are_told_from_timers_that_have_stopped() -> None:
    """All have stood, and are candidates to the end."""
    cause, advice = cause_and_advice(
        "NoLeader", *stand(3000, 1, 4), *stand(3010, 2, 4), *stand(3020, 0, 4), END
    )
    assert cause == (
        "S0, S1 and S2 became candidates in term 4, each with only its own vote. None of them has started another "
        "election in the 7.0 s since t=3.020s."
    )
    assert (
        advice
        == "the election timer must also run in a candidate: when it ends, the candidate starts a new election"
    )


def test_a_candidate_that_asks_one_server_after_the_other_is_told_so() -> None:
    """S0 has crashed, and so S1 and S2 never ask each other."""
    asked = [*stand(3000, 1, 4)[:1], *stand(3010, 2, 4)[:1]]
    cause, advice = cause_and_advice("NoLeader", ServerCrashed(2000 * MS, 0, 1), *asked, END)
    assert cause == (
        "S1 asked S0 for a vote in term 4 at t=3.000s, and has waited for the reply since then. It has not asked the "
        "other servers."
    )
    assert advice.startswith("ask each server in its own thread")


def test_a_timer_that_has_gone_on_before_is_one_for_followers_alone() -> None:
    """S1 and S2 stand a second time as followers of S0, which is cut off."""
    before = [
        *stand(100, 1, 1, voters=(0, 2)),
        *stand(900, 2, 2, voters=(0, 1)),
        *stand(1800, 0, 3, voters=(1, 2)),
    ]
    args = {"term": 3, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}
    lost = RpcSent(1900 * MS, 9, 0, 1, APPEND, 9, args)
    cause, advice = cause_and_advice("NoLeader", *before, lost, *stand(3000, 1, 4), *stand(3010, 2, 4), END)
    assert cause.startswith("S1 and S2 became candidates in term 4, each with only its own vote. Neither has")
    assert advice == "a candidate must also start a new election when its election timeout ends"


@pytest.mark.parametrize(
    "events",
    [
        pytest.param(stand(3000, 1, 4), id="followers-do-not-stand-either"),
        pytest.param(
            [*stand(100, 1, 1), *stand(900, 1, 2), *stand(3000, 1, 4), *stand(3010, 2, 4), *stand(3020, 0, 4)],
            id="a-candidate-has-stood-again-before",
        ),
    ],
)  # fmt: skip
def test_where_all_timers_stop_candidates_are_not_blamed(events: list[Event]) -> None:
    cause, _ = cause_and_advice("NoLeader", *events, END)
    assert "election timers have stopped, or timeouts are longer than that" in cause


# -- a commit that does not come ---------------------------------------------------


def append(ms: int, target: int, prev: int, *commands: int, commit: int) -> list[Event]:
    """Entries of S0, which leads term 1, and their acknowledgement."""
    args = {
        "term": 1, "prev_log_index": prev, "prev_log_term": int(prev > 0), "leader_commit": commit,
        "entries": [{"term": 1, "command": command} for command in commands],
    }  # fmt: skip
    return call(ms, 0, target, APPEND, args, {"term": 1, "success": True})


def without_a_commit(
    first_commit_ms: int,
    *,
    servers: int = 3,
    having: int = 2,
    term: int = 1,
    read: Read = cause_and_advice,
) -> tuple[str, ...]:
    """S0 commits its first entry at a time, and its second never; S1 has the first at 20 ms, all others at 40."""
    events: list[Event] = [Started(10 * MS, 0, 11, 1, 1, True), Started(200 * MS, 0, 12, 2, term, True)]
    events += append(20, 1, 0, 11, commit=0)
    for other in range(2, servers):
        events += append(40, other, 0, 11, commit=0)
    events += [Applied(first_commit_ms * MS, server, 1, 1, 11) for server in range(servers)]
    for follower in range(1, having):
        events += append(210, follower, 1, 12, commit=1)
        for ms in range(300, 2300, 100):
            events += append(ms, follower, 2, commit=1)
    return read("AgreementFailed", *events, servers=servers)


def test_a_leader_that_does_not_count_itself_is_asked_for_it() -> None:
    """It has committed only what all others had."""
    assert without_a_commit(50) == (
        "Entry 2 has been on S0 and S1, 2 of 3 servers, since t=0.210s. After 2.0 s, leader S0 still has not committed it.",
        "the leader must count itself, too: 2 of 3 servers are a majority",
    )


def test_a_leader_that_waits_for_all_is_asked_for_that() -> None:
    _, advice = without_a_commit(50, servers=5, having=4)
    assert advice == "do not wait for all servers: 3 of 5 are enough, the leader included"


def test_a_leader_that_has_counted_well_before_is_not_asked_for_it() -> None:
    """It committed an entry when one other had it."""
    cause, advice = without_a_commit(30)
    assert cause.startswith("Entry 2 has been on S0 and S1")
    assert (
        advice
        == "on success, raise match_index; then commit the last entry of the current term that a majority has"
    )


def test_what_no_majority_has_and_what_is_of_an_earlier_term_need_not_be_committed() -> None:
    """Raft §5.4.2."""
    for cause, _ in (without_a_commit(50, servers=5, having=2), without_a_commit(50, term=0)):
        assert "has not committed" not in cause


# -- other steps -------------------------------------------------------------------


def with_one_entry(
    *, told: int, applied: tuple[int, ...], sent: bool = True, index: int = 1
) -> tuple[str, str]:
    """S0 takes a command, and may send it; its later messages tell a commit index; these servers apply it."""
    events: list[Event] = [Started(10 * MS, 0, 11, index, 1, True)]
    events += [Applied(21 * MS, server, 1, 1, 11) for server in applied]
    for follower in (1, 2):
        events += append(20, follower, 0, *([11] if sent else []), commit=0)
        for ms in range(100, 2100, 100):
            events += append(ms, follower, int(sent), commit=told)
    return cause_and_advice("AgreementFailed", *events)


def test_a_commit_that_followers_are_not_told_is_found_at_their_leader() -> None:
    assert with_one_entry(told=0, applied=(0,)) == (
        "S0 applied index 1 at t=0.021s, but all 20 AppendEntries to S1 since then say leader_commit=0",
        "put the leader's current commit_index into each AppendEntries",
    )


def test_a_commit_that_a_follower_is_told_and_never_uses_is_found_there() -> None:
    cause, advice = with_one_entry(told=1, applied=(0,))
    assert cause.endswith(
        "Since t=0.100s, S1 has known that index 1 is committed. It has this entry, but has not applied it: S1 has never applied anything"
    )
    assert (
        advice
        == "a follower must also raise commit_index to leader_commit, and then wake up the thread that applies entries"
    )


def test_entries_that_no_server_applies_are_no_matter_of_followers() -> None:
    cause, advice = with_one_entry(told=1, applied=())
    assert cause.endswith(
        "is committed. It has not applied this entry itself: no server has ever applied anything"
    )
    assert "from last_applied + 1" in advice


def test_a_command_that_is_not_sent_or_not_appended_is_found_at_start() -> None:
    cause, advice = with_one_entry(told=0, applied=(), sent=False)
    assert cause.startswith(
        "S0 accepted 11 at t=0.010s as entry 1, but has not sent this entry to any server. Its 42"
    )
    assert advice == "put all entries from next_index to the end of the log into the AppendEntries"
    cause, _ = with_one_entry(told=0, applied=(), sent=False, index=0)
    assert cause == "S0 accepted 11 at t=0.010s, but start() returned index 0, where no entry can be"


def test_an_entry_that_is_only_spoken_of_is_not_sent() -> None:
    """Empty messages with prev_log_index 1: the leader takes for sent what it has left out."""
    events = [Started(10 * MS, 0, 11, 1, 1, True), *append(20, 1, 0, commit=0)]
    for ms in range(100, 500, 100):
        args = {"term": 1, "prev_log_index": 1, "prev_log_term": 1, "leader_commit": 0, "entries": []}
        events += call(ms, 0, 1, APPEND, args, {"term": 1, "success": False})
        events += append(ms + 1, 1, 0, commit=0)
    cause, advice = cause_and_advice("AgreementFailed", *events, END)
    assert cause.endswith("since then do not contain entry 1")
    assert advice.startswith("put all entries from next_index")


@pytest.mark.parametrize(
    ("commands", "has_entry", "said"),
    [
        (
            [11],
            True,
            "10 times since t=0.020s. The message contains entry 1. S0 never sends the next entries",
        ),
        ([], True, "10 times since t=0.020s. The message has no entries, though S0 has entry 1 to send"),
        ([], False, ""),
    ],
    ids=["an-entry", "no-entries", "a-heartbeat"],
)
def test_what_a_flood_repeats_although_it_is_accepted_is_told(
    commands: list[int], has_entry: bool, said: str
) -> None:
    """Heartbeats without a pause are another mistake."""
    events: list[Event] = [Started(10 * MS, 0, 11, 1, 1, True)] if has_entry else []
    for ms in range(20, 30):
        events += append(ms, 1, 0, *commands, commit=0)
    cause, _ = cause_and_advice("RpcFlood", *events)
    assert cause == (f"S1 has accepted the same AppendEntries from S0 {said}" if said else "S0 at t=0.029s")


def test_one_split_vote_among_many_terms_is_no_cause() -> None:
    """S1 had all votes each time."""
    events = [event for term in range(1, 6) for event in stand(1000 * term, 1, term, voters=(0, 2))]
    cause, _ = cause_and_advice("NoLeader", *events, *stand(5500, 0, 6), *stand(5510, 2, 6))
    assert cause.startswith("S1 got 3 of 3 votes in term ")


# -- a snapshot without an end ------------------------------------------------------


def with_snapshots(*between: Event, reply: object = None, read: Read = cause_and_advice) -> tuple[str, ...]:
    """S0 and S1 have index 12; S2 is sent a snapshot up to index 9, ten times."""
    events: list[Event] = [Applied(5 * MS, server, 1, 12, 12) for server in (0, 1)]
    events.append(Started(4 * MS, 0, 12, 12, 1, True))
    events.append(SnapshotApplied(101 * MS, 2, 1, 9, 1, 7))
    args = {"term": 1, "leader_id": 0, "last_included_index": 9, "last_included_term": 1, "data": "(7 bytes)"}
    for ms in range(100, 1100, 100):
        events += call(ms, 0, 2, SNAPSHOT, args, reply or {"term": 1})
    return read("AgreementFailed", *events, *between)


def test_a_snapshot_that_is_sent_again_though_it_is_answered_is_told() -> None:
    assert with_snapshots() == (
        "Since t=0.100s, S0 has sent S2 the same snapshot 10 times. The snapshot ends at index 9. S2 answers, but S0 "
        "never sends it entry 10.",
        "after the answer to a snapshot, set next_index to last_included_index + 1",
    )


def test_a_snapshot_that_is_refused_or_followed_by_entries_is_another_matter() -> None:
    entries = append(1050, 2, 9, 10, commit=12)
    for cause, _ in (with_snapshots(*entries), with_snapshots(reply={"term": 1, "success": False})):
        assert "the same snapshot" not in cause


# -- a term that nobody learns of ----------------------------------------------------


def refusals(said: int, read: Read = cause_and_advice) -> tuple[str, ...]:
    """S1 votes in term 2; S0, which leads term 1, is refused, and its replies say a term."""
    args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}
    events = stand(100, 2, 2, voters=(1,))
    for ms in range(200, 210):
        events += call(ms, 0, 1, APPEND, args, {"term": said, "success": False})
    return read("RpcFlood", *events)


def test_a_refusal_that_says_an_old_term_is_told() -> None:
    assert refusals(1) == (
        "S1 has been in term 2 since t=0.100s. It refused 10 AppendEntries from S0, leader of term 1. The replies say term 1, not 2, so S0 cannot learn that there is a term 2",
        "put your own current_term into each reply, not the term of the request",
    )


def test_a_refusal_that_says_its_own_term_is_in_order() -> None:
    cause, advice = refusals(2)
    assert "cannot learn" not in cause
    assert "your own current_term" not in advice


# -- elections for nothing --------------------------------------------------------------


def needless_elections(
    gap_ms: int, *, success: bool = True, every_ms: int = 100, read: Read = cause_and_advice
) -> tuple[str, ...]:
    """S0 leads, and sends heartbeats; S1 stands for another term some time after each tenth, and S0 wins the next."""
    events: list[Event] = [Started(1, 0, 11, 1, 1, True)]
    for number in range(60):
        term, ms = 2 * (number // 10) + 1, 1000 + number * every_ms + number // 10 * gap_ms
        args = {"term": term, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}
        events += call(ms, 0, 1, APPEND, args, {"term": term, "success": success})
        if number % 10 == 9:
            events += stand(ms + gap_ms, 1, term + 1)
    return read("NoLeader", *events)


def test_who_stands_just_after_a_heartbeat_does_not_restart_its_timer() -> None:
    cause, advice = needless_elections(40)
    assert cause == (
        "S1 became a candidate in term 12 at t=7.140s, 40 ms after a heartbeat from its leader S0. In the last 10 s, 6 elections "
        "began in this way, though the leader was running."
    )
    assert advice == "each AppendEntries of the current term must restart the election timer, heartbeats too"


def test_who_stands_just_after_a_refusal_restarts_its_timer_too_late() -> None:
    _, advice = needless_elections(40, success=False)
    assert (
        advice
        == "each AppendEntries of the current term must restart the election timer, even if you refuse it"
    )


@pytest.mark.parametrize(("gap_ms", "every_ms"), [(150, 100), (60, 10)], ids=["a-timeout", "a-fast-cluster"])
def test_who_stands_after_several_heartbeats_without_a_leader_may_do_so(gap_ms: int, every_ms: int) -> None:
    """However short the timeout is."""
    assert "though the leader was running" not in needless_elections(gap_ms, every_ms=every_ms)[0]


def one_election(
    heard_ms: int, stood_ms: int, *between: Event, every_ms: int = 100, read: Read = cause_and_advice
) -> tuple[str, ...]:
    """S0 leads until S1, which heard it last some time before, stands for the next term."""
    events = [Started(1, 0, 11, 1, 1, True), *append(1, 1, 0, 11, commit=0), *append(2, 2, 0, 11, commit=1)]
    events += [Applied(3 * MS, server, 1, 1, 11) for server in range(3)]
    for ms in range(heard_ms - 10 * every_ms, heard_ms + 1, every_ms):
        args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}
        events += call(ms, 0, 1, APPEND, args, {"term": 1, "success": True})
    return read("AgreementFailed", *events, *between, *stand(stood_ms, 1, 2), END)


@pytest.mark.parametrize(
    ("every_ms", "gap_ms", "advice"),
    [(660, 520, "send a heartbeat every 0.1 s"), (100, 700, "a leader must never stop sending heartbeats"), (110, 105, "several heartbeats")],
    ids=["rare-heartbeats", "no-heartbeats", "short-timeouts"],
)  # fmt: skip
def test_who_stands_against_a_living_leader_says_how_long_that_was_silent(
    every_ms: int, gap_ms: int, advice: str
) -> None:
    cause, said = one_election(7000, 7000 + gap_ms, every_ms=every_ms)
    assert cause == (
        f"S1 became a candidate in term 2 at t={(7000 + gap_ms) / 1000:.3f}s, {gap_ms} ms after the last message from its "
        f"leader S0, which was still running. Heartbeats come about every {every_ms} ms."
    )
    assert advice in said


def test_a_leader_that_waits_for_one_follower_is_told_to_use_threads() -> None:
    """It has sent one message after the other, and S2 does not answer the last one."""
    cause, advice = one_election(7000, 7700, call(7100, 0, 2, APPEND, {"term": 1, "entries": []}, None)[0])
    assert cause.endswith("S0 had sent a message to S2 at t=7.100s, and still waited for the reply.")
    assert advice.startswith("send to each follower in its own thread")


LOST_HEARTBEATS = [
    RpcSent(7200 * MS, 7 + other, 0, other, APPEND, 9, {"term": 1, "entries": []}) for other in (1, 2)
]


@pytest.mark.parametrize(
    "between",
    [
        LOST_HEARTBEATS,
        [ServerCrashed(7200 * MS, 0, 1)],
        [Started(7200 * MS, 0, 12, -1, 1, False)],
        [LOST_HEARTBEATS[1], *stand(7300, 2, 2)[:1]],
        [RpcSent(7599 * MS, 7, 0, 1, "timeout_now", 9, {"term": 1})],
    ],
    ids=[
        "its-message-was-lost",
        "it-crashed",
        "it-stepped-down",
        "another-has-stood-before",
        "it-handed-over",
    ],
)
def test_who_stands_with_good_reason_is_not_told_of_a_silent_leader(between: list[Event]) -> None:
    assert "which was still running" not in one_election(7000, 7600, *between)[0]


@pytest.mark.parametrize(("s2_until_ms", "is_told"), [(7000, True), (6000, False)])
def test_a_leader_without_a_majority_may_end_its_heartbeats(s2_until_ms: int, is_told: bool) -> None:
    """Of five servers, only S1 and S2 answer S0; without S2, S0 may step down by itself."""
    events: list[Event] = [Started(1, 0, 11, 1, 1, True), *append(1, 1, 0, 11, commit=0)]
    events += [*append(2, 2, 0, 11, commit=1), *(Applied(3 * MS, server, 1, 1, 11) for server in range(5))]
    for ms in range(5000, 7001, 100):
        args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": [], "leader_commit": 0}
        events += call(ms, 0, 1, APPEND, args, {"term": 1, "success": True})
        to_s2 = call(ms, 0, 2, APPEND, args, {"term": 1, "success": True})
        events += to_s2 if ms <= s2_until_ms else to_s2[:1]
    cause, advice = cause_and_advice(
        "AgreementFailed", *events, *stand(7700, 1, 2, servers=5), END, servers=5
    )
    assert ("which was still running" in cause) == is_told
    assert ("a leader must never stop sending heartbeats" in advice) == is_told


# -- what the report shows of it -----------------------------------------------------


def test_what_is_shown_is_what_proves_the_cause() -> None:
    """And not what went well, nor the rule of the check that noticed it."""
    assert needless_elections(40, read=rule_and_steps) == (
        "Raft §5.2",
        "S0 → S1  heartbeat from the leader, term 11",
        "S1 → S0  accepted the heartbeat",
        "S1 became a candidate in term 12, 40 ms later",
    )
    assert one_election(7000, 7700, read=rule_and_steps) == (
        "Raft §5.2",
        "S0 → S1  heartbeat from the leader, term 1",
        "S1 → S0  accepted the heartbeat",
        "S1 became a candidate in term 2, 700 ms later",
    )
    assert refusals(1, rule_and_steps) == (
        "Raft §5.1",
        "S1 voted for S2: it is in term 2",
        "S0 → S1  AppendEntries, term 1",
        "S1 → S0  refused; the reply says term 1, not 2",
    )
    assert with_snapshots(read=rule_and_steps) == (
        "Raft §7, Figure 13",
        "S0 → S2  InstallSnapshot up to index 9",
        "S2 → S0  answered InstallSnapshot",
        "S0 → S2  the same snapshot again, up to index 9, and not entry 10",
    )
    assert without_a_commit(50, read=rule_and_steps) == (
        "Raft §5.3, §5.4.2, Figure 8",
        "S0 accepted 12 as entry 2, term 1",
        "S0 → S1  AppendEntries with entry 2",
        "S1 → S0  success: 2 of 3 servers have entry 2",
        "S0 → S1  AppendEntries, still with leader_commit=1",
    )
    assert rule_and_steps("NoLeader", *stand(3000, 1, 4), *stand(3010, 2, 4), *stand(3020, 0, 4), END) == (
        "Raft §5.2",
        "S1 became a candidate in term 4, with only its own vote",
        "S2 became a candidate in term 4, with only its own vote",
        "S0 became a candidate in term 4, with only its own vote. None of them has started another election since",
    )


def test_a_cause_that_names_no_events_leaves_the_story_as_it_is() -> None:
    """No step is marked."""
    told = explained(
        "RpcFlood", *call(100, 0, 1, APPEND, {"term": 1}, {"term": 1, "success": True})
    ).explanation
    assert told is not None
    assert "until the end: " in told.moments[0].text
    assert told.source == "the lab's page"


# -- logs with entries of a library's own -------------------------------------------


@pytest.mark.parametrize(
    ("first", "blames_the_leader"),
    [
        pytest.param([], True, id="as-the-service-counts"),
        pytest.param([None], False, id="one-more-in-front"),
        pytest.param([None, 11], False, id="and-the-command-was-offered-twice"),
    ],
)
def test_entries_of_a_library_are_not_taken_for_a_wrong_prev_log_term(
    first: list[int | None], blames_the_leader: bool
) -> None:
    """S0 started the service's second command in term 5; what messages call index 2 is that only if both count alike."""
    entries = [{"term": 1, "command": command} for command in (*first, 11)]
    args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": entries, "leader_commit": 0}
    events: list[Event] = [Started(10 * MS, 0, 11, 1, 1, True)]
    events += call(20, 0, 1, APPEND, args, {"term": 1, "success": True})
    events += [Applied(30 * MS, 0, 1, 1, 11), Started(900 * MS, 0, 12, 2, 5, True)]
    args = {"term": 5, "prev_log_index": 2, "prev_log_term": 1, "entries": [], "leader_commit": 0}
    for ms in range(1000, 2000, 100):
        events += call(ms, 0, 1, APPEND, args, {"term": 5, "success": False})
    cause, _ = cause_and_advice("AgreementFailed", *events)
    assert ("prev_log_term=1 for index 2" in cause) == blames_the_leader
