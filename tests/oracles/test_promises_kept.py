"""``promises_kept`` convicts a follower that has lost what it acknowledged, and no harmless refusal."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES, AcknowledgedEntriesKept
from raftkit.trace import SaveFailed

TWO = [(1, "x"), (1, "y")]


def acknowledged():
    """Server 1 has acknowledged a heartbeat, and two entries of term 1."""
    return History().append(0, 1, 1).append(0, 1, 1, (0, 0), TWO)


def a_snapshot_takes_the_tail_with_it():
    history = acknowledged().install(0, 1, 1, index=1, index_term=1).snapshot_applied(1, 1)
    return history.append(0, 1, 1, (2, 1), success=False)


def an_old_message_cuts_it_off():
    history = History().append(0, 1, 1)
    old = history.send_append(0, 1, 1, (0, 0), TWO[:1])
    history.append(0, 1, 1, (0, 0), TWO)
    history.save(1).answer(history.reply(history.deliver(old), term=1, success=True))
    return history.append(0, 1, 1, (2, 1), success=False)


def a_snapshot_that_ends_before_it_overtakes_the_message():
    """Both are there when the follower gets to them, and it takes the snapshot first."""
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), []))
    history.install(0, 1, 1, index=1, index_term=1).snapshot_applied(1, 1)
    return history.answer(history.reply(call, term=1, success=False, next_index=2))


def a_restart_forgets_it():
    return acknowledged().restart(1).append(0, 1, 1, (2, 1), success=False)


def _refused_after_a_restart(**hints):
    history = acknowledged().append(0, 1, 1, (2, 1), [(1, "z")]).restart(1)
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), [(1, "z")]))
    return history.answer(history.reply(call, term=1, success=False, **hints))


def it_has_an_old_longer_log_again():
    """It tells its length, too, but the place where the leader is to try again lies before."""
    return _refused_after_a_restart(x_index=1, x_term=0, x_len=4)


def a_number_in_its_reply_is_no_index():
    return _refused_after_a_restart(request_number=871)


def it_ignores_a_candidate_and_then_loses_it():
    """A follower that hears its leader may refuse its vote, and stay in the term."""
    history = acknowledged()
    history.deliver(history.stand(2, 1, 2))
    history.append(0, 1, 1, (2, 1)).install(0, 1, 1, index=1, index_term=1).snapshot_applied(1, 1)
    return history.append(0, 1, 1, (2, 1), success=False)


def it_learns_no_commit_index_from_what_it_refuses():
    """It lost index 2 while a message that began behind index 3 was under way."""
    history = acknowledged().append(0, 1, 1, (3, 1), [(1, "z")], commit=4, success=False)
    return history.append(0, 1, 1, (2, 1), [(1, "w")], success=False)


ILLEGAL = [
    a_snapshot_takes_the_tail_with_it, a_snapshot_that_ends_before_it_overtakes_the_message,
    an_old_message_cuts_it_off, a_restart_forgets_it, it_has_an_old_longer_log_again,
    a_number_in_its_reply_is_no_index, it_ignores_a_candidate_and_then_loses_it,
    it_learns_no_commit_index_from_what_it_refuses,
]  # fmt: skip


def it_lacks_what_it_never_had():
    return acknowledged().append(0, 1, 1, (3, 1), success=False)


def its_leader_names_a_wrong_term_for_the_entry():
    return acknowledged().append(0, 1, 1, (2, -1), success=False)


def no_matching_heartbeat_was_accepted():
    return (
        History().append(0, 1, 1, (5, 1)).append(0, 1, 1, (0, 0), TWO).append(0, 1, 1, (2, 1), success=False)
    )


def only_a_heartbeat_was_accepted():
    return History().append(0, 1, 1).append(0, 1, 1, (5, 1)).append(0, 1, 1, (5, 1), success=False)


def another_leader_has_cut_it_off():
    history = acknowledged().append(2, 1, 2, (0, 0), [(2, "z")])
    return history.append(2, 1, 2, (2, 1), success=False).append(0, 1, 1, (2, 1), success=False)


def an_old_message_is_refused_as_such():
    history = History()
    old = history.send_append(0, 1, 1, (1, 1), TWO[1:])
    history.append(0, 1, 1, (0, 0), TWO)
    return history.answer(history.reply(history.deliver(old), term=1, success=False))


def what_lies_before_a_commit_is_refused():
    return acknowledged().append(0, 1, 1, (2, 1), commit=2).append(0, 1, 1, (1, 1), success=False)


def its_leader_ignores_what_it_says_of_heartbeats():
    """It leaves success at false, and takes over their commit index."""
    history = History().append(0, 1, 1, success=False).append(0, 1, 1, (0, 0), TWO)
    return history.append(0, 1, 1, (2, 1), commit=2, success=False).append(
        0, 1, 1, (1, 1), TWO[1:], success=False
    )


def a_message_that_tells_what_is_committed_is_handled_first():
    """Both are there when the follower gets to them, and the later one waits for the disk."""
    history = acknowledged()
    first = history.deliver(history.send_append(0, 1, 1, (2, 1), [(1, "z")], commit=2))
    second = history.deliver(history.send_append(0, 1, 1, (1, 1), TWO[1:]))
    history.answer(history.reply(second, term=1, success=False))
    return history.save(1).answer(history.reply(first, term=1, success=True))


def what_a_snapshot_covers_is_refused():
    return acknowledged().snapshot_applied(1, 2).append(0, 1, 1, (1, 1), success=False)


def a_snapshot_that_covers_it_overtakes_the_message():
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), []))
    history.install(0, 1, 1, index=5, index_term=1).snapshot_applied(1, 5)
    return history.answer(history.reply(call, term=1, success=False, next_index=6))


def the_service_has_not_taken_the_snapshot_yet():
    history = acknowledged().install(0, 1, 1, index=1, index_term=1)
    return history.append(0, 1, 1, (2, 1), success=False)


def it_has_gone_on_to_another_term():
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), []))
    return history.answer(history.reply(call, term=2, success=False))


def its_disk_fails():
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), [(1, "z")]))
    history.add(SaveFailed(history.now, 1))
    return history.answer(history.reply(call, term=1, success=False))


def a_copy_comes_when_the_log_has_moved_on():
    """The service has taken what is committed since, and a snapshot covers it."""
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (1, 1), TWO[1:]))
    history.reply(call, term=1, success=True)
    history.snapshot_applied(1, 2).deliver(call, copy=True)
    return history.answer(history.reply(call, copy=True, term=1, success=False))


def a_later_message_is_handled_first():
    """Its process stood still, say, and both were there when it went on."""
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (1, 1), TWO[1:]))
    history.append(0, 1, 1, (2, 1), commit=2).snapshot_applied(1, 2)
    return history.answer(history.reply(call, term=1, success=False))


def it_has_those_entries_and_says_what_comes_next():
    """Its first answer was lost, say."""
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (1, 1), TWO[1:]))
    return history.answer(history.reply(call, term=1, success=False, wanted=3))


def it_has_those_entries_and_says_how_long_its_log_is():
    """No term conflicts, and it says so with -1."""
    history = acknowledged()
    call = history.deliver(history.send_append(0, 1, 1, (1, 1), TWO[1:]))
    return history.answer(history.reply(call, term=1, success=False, x_index=-1, x_term=-1, x_len=3))


def a_candidate_has_taken_it_to_another_term():
    """Its refusal says the old one: a mistake, but not that of losing entries."""
    history = acknowledged()
    history.deliver(history.stand(2, 1, 2))
    return history.append(0, 1, 1, (2, 1), success=False)


def it_has_stood_itself():
    history = acknowledged()
    history.stand(1, 2, 2)
    return history.append(0, 1, 1, (2, 1), success=False)


def a_request_that_was_made_earlier_is_sent_later():
    """Some followers refuse a request that ends before their log does, so that it cuts nothing off."""
    return acknowledged().append(0, 1, 1, (1, 1), success=False)


LEGAL = [
    a_request_that_was_made_earlier_is_sent_later, a_candidate_has_taken_it_to_another_term, it_has_stood_itself,
    it_lacks_what_it_never_had, its_leader_names_a_wrong_term_for_the_entry,
    no_matching_heartbeat_was_accepted, only_a_heartbeat_was_accepted, another_leader_has_cut_it_off,
    its_leader_ignores_what_it_says_of_heartbeats, a_message_that_tells_what_is_committed_is_handled_first,
    an_old_message_is_refused_as_such, what_lies_before_a_commit_is_refused, what_a_snapshot_covers_is_refused,
    a_snapshot_that_covers_it_overtakes_the_message, the_service_has_not_taken_the_snapshot_yet, it_has_gone_on_to_another_term,
    its_disk_fails, a_copy_comes_when_the_log_has_moved_on, a_later_message_is_handled_first,
    it_has_those_entries_and_says_what_comes_next, it_has_those_entries_and_says_how_long_its_log_is,
]  # fmt: skip


@pytest.mark.parametrize("history", ILLEGAL, ids=lambda history: history.__name__)
def test_a_follower_that_lost_what_it_acknowledged_is_convicted(history):
    """At its first refusal."""
    with pytest.raises(RunFailed) as caught:
        judge(AcknowledgedEntriesKept(), history())
    failure = caught.value.failure
    assert failure.kind == "AcknowledgedEntryLost"
    assert failure.summary == "server 1 has lost index 2, which it had acknowledged in term 1"
    assert "server 1 acknowledged all entries up to index " in failure.observed


@pytest.mark.parametrize("history", LEGAL, ids=lambda history: history.__name__)
@pytest.mark.parametrize("name", ORACLES)
def test_a_refusal_that_may_be_harmless_alarms_nobody(name, history):
    """Old messages, what is committed, a service that is not ready."""
    judge(ORACLES[name](), history())
