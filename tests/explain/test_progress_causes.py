"""The first missing stage of an election or of an entry, and the exchange that repeats: each where it is proved."""

import pytest
from stories import Story, replicated

from raftkit.explain.from_trace.repairs import line_when_flooding
from raftkit.model import SECOND
from raftkit.model.evidence import EndedThreads, Evidence, IdleServers
from raftkit.trace import RpcAnswered, RpcReplied, ServerCreated
from raftkit.trace.history import RunHistory

# -- Elections


def test_no_candidate_is_claimed_only_if_all_requests_can_be_read() -> None:
    story = Story().wait(5000).in_term(0, 0)
    told = story.cause("NoLeader")
    assert (told.cause, told.servers) == ("no_election", ())
    assert told.broken_by.startswith("From t=0.000s to t=5.004s")
    assert story.explained("NoLeader").advice == ""  # no step is shown
    assert (
        "sleep until t=500"
        in story.cause("NoLeader", evidence=Evidence(idle_servers=IdleServers(500 * SECOND))).broken_by
    )
    story.send(0, 1, "canvass", epoch=1)
    assert story.wait(10).in_term(0, 0).cause("NoLeader").cause == ""


def test_a_candidate_that_has_asked_only_one_server_is_named() -> None:
    failure = Story().ask(1, 0, 4).wait(6000).in_term(1, 4).explained("NoLeader")
    assert failure.explanation.broken_by.endswith("In term 4, S1 had asked only S0, and got no reply")


@pytest.mark.parametrize(("wait_ms", "name"), [(500, "win_ignored"), (0, "")])
def test_a_winner_leads_unless_it_has_left_the_term_at_once(wait_ms: int, name: str) -> None:
    assert Story().ask(0, 1, 1, vote_granted=True).wait(wait_ms).in_term(0, 2).cause("NoLeader").cause == name


def refused_twice(story: Story, last: tuple[int, int]) -> Story:
    story.wait(2500)
    for term in (3, 4):
        story.ask(2, 1, term, last, vote_granted=False).wait(500)
    return story


def test_a_refused_vote_shows_the_last_entries_of_both_logs() -> None:
    told = refused_twice(replicated(), (1, 2)).cause("NoLeader")
    assert told.cause == "vote_refused"
    assert (
        "S2 has a log that ends at index 1 of term 2, and S1 has a log that ends at index 2 of term 1"
        in told.broken_by
    )


def test_a_vote_may_be_refused_for_a_better_log_an_unknown_log_or_another_vote() -> None:
    unknown = Story()
    call = unknown.send(
        0, 1, "append_entries", term=1, prev_log_index=0, prev_log_term=0, entries="(80 bytes)"
    )
    unknown.reply(unknown.deliver(call), term=1, success=True)
    voted = refused_twice(replicated(), (1, 2)).ask(1, 0, 3, (2, 1))
    for story in (refused_twice(replicated(), (1, 1)), refused_twice(unknown, (1, 2)), voted):
        assert story.cause("NoLeader").cause != "vote_refused"


@pytest.mark.parametrize(("apart_ms", "name"), [(0, "split_votes"), (100, "")])
def test_candidates_at_the_same_moment_split_the_votes(apart_ms: int, name: str) -> None:
    story = Story()
    for term in (1, 2, 3):
        story.wait(500).ask(0, 1, term).wait(apart_ms).ask(1, 0, term)
    assert story.cause("NoLeader").cause == name


@pytest.mark.parametrize(("servers", "name"), [(5, "leader_kept_without_majority"), (3, "")])
def test_a_leader_that_voters_still_hear_needs_a_majority(servers: int, name: str) -> None:
    story = Story(servers)
    for term in range(2, 12):
        call = story.wait(300).append(0, 1, 1).deliver(story.stand(2, 1, term))
        story.reply(call, term=1, vote_granted=False)
    assert story.cause("MajorityStandsStill").cause == name


# -- Timers


def heartbeats(story: Story, term: int, every_ms: int = 100) -> Story:
    for _ in range(4):
        story.wait(every_ms).append(0, 1, term)
    return story


@pytest.mark.parametrize(("gap_ms", "is_early"), [(40, True), (150, False)])
def test_a_candidate_just_after_a_heartbeat_is_early(gap_ms: int, is_early: bool) -> None:
    story = Story()
    for term in (1, 3, 5):
        heartbeats(story, term).wait(gap_ms).ask(1, 2, term + 1)
    assert (story.cause("NoLeader").cause == "early_election") is is_early


@pytest.mark.parametrize(("gap_ms", "name"), [(250, "early_election"), (700, "")])
def test_a_check_of_terms_is_about_the_first_candidate_after_them(gap_ms: int, name: str) -> None:
    story = Story().wait(gap_ms).ask(1, 2, 2)
    assert story.cause("CheckFailed", evidence=Evidence(compared_terms=(2, 1))).cause == name


@pytest.mark.parametrize(("every_ms", "is_told"), [(100, True), (700, False)])
def test_an_old_leader_must_not_keep_a_server_from_becoming_a_candidate(every_ms: int, is_told: bool) -> None:
    story = Story()
    for _ in range(25):
        story.reply(
            story.deliver(story.wait(every_ms).send_append(0, 1, 1, (0, 0), ())), term=2, success=False
        )
    told = story.cause("CheckFailed", evidence=Evidence(no_acceptor=True))
    assert (told.cause == "timer_restarted_by_old_leader") is is_told


@pytest.mark.parametrize(("count", "is_told"), [(10, True), (3, False)])
def test_a_leader_steps_down_after_a_reply_with_a_later_term(count: int, is_told: bool) -> None:
    story = Story()
    for _ in range(count):
        story.answer(
            story.reply(story.deliver(story.send_append(0, 1, 1, (0, 0), ())), term=2, success=False)
        )
    assert (story.cause("NotCommitted").cause == "term_ignored") is is_told


# -- The way of an entry


def idle(story: Story, prev: tuple[int, int], commit: int = 0) -> Story:
    for _ in range(5):
        story.wait(300).append(0, 1, 1, prev, commit=commit)
    return story


def test_each_missing_stage_of_an_entry_is_found() -> None:
    def committed() -> Story:
        return replicated().apply(0, 1, 11).apply(0, 2, 12)

    def cause(story: Story) -> tuple[str, tuple[int, ...]]:
        told = story.crash(2).cause("NotCommitted")
        return told.cause, told.servers

    assert cause(Story().start(0, 11, 0, 1)) == ("index_below_one", (0,))
    assert cause(idle(Story().start(0, 11, 1, 1), (0, 0))) == ("entry_not_sent", (0,))
    assert cause(idle(replicated(), (2, 1))) == ("majority_ignored", (0,))
    assert cause(idle(replicated(5), (2, 1))) == ("", ())
    assert cause(idle(committed(), (2, 1))) == ("commit_not_sent", (0, 1))
    assert cause(idle(committed(), (2, 1), 2)) == ("not_applied", (1,))
    assert cause(idle(committed().apply(1, 2, 12), (2, 1), 2)) == ("", ())
    assert cause(idle(Story().start(0, 11, 1, 1).apply(0, 1, 11), (0, 0), 1)) == ("entry_not_sent", (0, 1))


@pytest.mark.parametrize(
    "entries", [[{"term": 1, "command": 11}], "(80 bytes)"], ids=["within-start", "unreadable"]
)
def test_an_entry_that_may_have_been_sent_is_not_called_unsent(entries: object) -> None:
    story = Story()
    story.send(0, 1, "append_entries", term=1, prev_log_index=0, prev_log_term=0, entries=entries)
    assert idle(story.start(0, 11, 1, 1), (0, 0)).cause("NotCommitted").cause == ""


@pytest.mark.parametrize(("count", "name"), [(3, "request_not_answered"), (2, "")])
def test_a_handler_returns(count: int, name: str) -> None:
    story = Story()
    for _ in range(count):
        story.deliver(story.send_append(0, 1, 1, (0, 0), ()))
    assert story.cause("NotCommitted").cause == name


@pytest.mark.parametrize(("server", "name"), [(1, "threads_ended"), (0, "")])
def test_only_a_follower_is_known_to_lack_threads(server: int, name: str) -> None:
    evidence = Evidence(ended_threads=EndedThreads(server, ("tick",)))
    assert Story().append(0, 2, 1).cause("NotCaughtUp", evidence=evidence).cause == name


# -- Exchanges that repeat


def refusing(story: Story, prev: tuple[int, int], count: int = 5) -> Story:
    for _ in range(count):
        story.wait(100).refuse(0, 1, 1, prev, conflict_index=9)
    return story


def test_a_repeated_refusal_is_shown_with_the_value_that_keeps_it_going() -> None:
    failure = refusing(Story(), (8, 1)).explained("NotCaughtUp")
    assert failure.explanation.broken_by.endswith(
        "S0 has sent S1 the same requests repeatedly: AppendEntries with prev_log_index 8 (refused with conflict_index=9) 5 times"
    )
    assert failure.advice == "in a refusal, set conflict_index no higher than the request's prev_log_index"
    assert refusing(Story(), (8, 1), 2).cause("NotCaughtUp").cause == ""
    assert refusing(Story(), (8, 1)).append(0, 1, 1, (0, 0), [(1, 11)]).cause("NotCaughtUp").cause == ""


@pytest.mark.parametrize(
    ("prev", "reply", "step", "server"),
    [(8, {"conflict_index": 9}, RpcReplied, 1), (-1, {}, RpcReplied, 1), (8, {"conflict_index": 3}, RpcAnswered, 0), (8, {}, RpcAnswered, 0)],
    ids=["useless-hint", "first-entry", "ignored-hint", "no-hint"],
)  # fmt: skip
def test_the_step_of_an_endless_refusal_is_on_the_side_that_can_end_it(prev, reply, step, server) -> None:
    story = Story()
    for _ in range(5):
        story.wait(100).refuse(0, 1, 1, (prev, 1), **reply)
    told = story.cause("NotCaughtUp")
    assert (type(story.events[told.cause_line - 1]), told.servers[0]) == (step, server)


def test_a_refusal_below_the_followers_snapshot_is_not_blamed_on_its_restart() -> None:
    failure = refusing(replicated().compacts(1, 9).restart(1), (2, 1)).explained("NotCaughtUp")
    assert failure.explanation.broken_by.endswith("S1 has a snapshot up to index 9")


def test_a_leader_that_repeats_less_than_was_acknowledged_is_told_that() -> None:
    story = refusing(Story().append(0, 1, 1, (7, 1)).append(0, 2, 1), (3, 0))
    story.send(0, 1, "append_entries", term=1)
    assert "S1 has acknowledged index 7" in story.cause("RpcFlood").broken_by


@pytest.mark.parametrize("snapshot_bytes", [0, 5])
def test_a_leader_that_has_restarted_from_a_snapshot_is_not_told_to_go_back(snapshot_bytes: int) -> None:
    story = Story().crash(0)
    story.add(ServerCreated(story.now, 0, 2, 10, snapshot_bytes))
    failure = refusing(story, (15, 1)).explained("NotCaughtUp")
    assert failure.explanation.cause == "repeated_exchange"
    assert ("restarted from a snapshot" in failure.explanation.broken_by, failure.advice) == (
        bool(snapshot_bytes),
        "",
    )


def test_a_flood_begins_with_its_first_repeats_and_not_when_its_check_fails() -> None:
    story = refusing(Story(), (8, 1), 1)
    at_first_refusal = len(story.events)
    during = len(refusing(story, (8, 1), 5).events)
    assert at_first_refusal <= line_when_flooding(RunHistory(refusing(story, (8, 1), 5).events)) < during


def test_a_repeated_exchange_that_contradicts_a_log_names_that_side() -> None:
    assert refusing(replicated(), (2, 1)).cause("NotCaughtUp").servers == (1,)
    assert refusing(replicated(), (2, 7)).cause("NotCaughtUp").servers == (0,)


@pytest.mark.parametrize(("installs", "name", "server"), [(False, "snapshot_ignored", 1), (True, "stuck_after_snapshot", 0)])  # fmt: skip
def test_a_repeated_snapshot_is_ignored_by_one_side(installs: bool, name: str, server: int) -> None:
    story = Story().apply(0, 12, 0).apply(2, 12, 0)
    if installs:
        story.snapshot_applied(1, 9)
    for _ in range(4):
        story.wait(100).install(0, 1, 1, 9, 1)
    told = story.cause("NotCaughtUp")
    assert (told.cause, told.servers[0]) == (name, server)


def test_a_leader_that_goes_on_after_each_snapshot_is_not_told_to() -> None:
    story = Story().apply(0, 12, 0).apply(2, 12, 0).snapshot_applied(1, 10)
    for _ in range(5):
        story.wait(100).install(0, 1, 1, 9, 1).refuse(0, 1, 1, (9, 1))
    told = story.cause("NotCaughtUp")
    assert (told.cause, told.servers[0]) == ("repeated_exchange", 1)


@pytest.mark.parametrize(("step", "name"), [(1, "slow_backing_up"), (10, "")])
def test_a_leader_that_goes_back_one_entry_at_a_time_is_slow(step: int, name: str) -> None:
    story = Story()
    for count in range(20):
        story.refuse(0, 1, 1, (300 - step * count, 1))
    assert story.cause("NotCaughtUp").cause == name


def test_requests_that_leave_before_any_refusal_has_come_back_are_no_loop() -> None:
    story = Story()
    calls = [story.wait(100).send_append(0, 1, 1, (8, 1), ()) for _ in range(5)]
    for call in calls:
        story.answer(story.reply(story.deliver(call), term=1, success=False))
    assert story.cause("NotCaughtUp").cause != "repeated_exchange"
    told = refusing(Story(), (8, 1)).cause("NotCaughtUp")
    assert (told.cause, told.is_proved) == ("repeated_exchange", False)
