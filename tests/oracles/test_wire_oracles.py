"""Each oracle on the wire: an illegal history that it convicts, and legal ones of the same shape."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES


def two_leaders_on_the_wire():
    return History().append(0, 1, term=3).append(2, 1, term=3)


def two_leaders_by_their_word():
    return History().leads(0, 3).append(2, 1, term=3)


def one_leader_a_term():
    history = History().leads(0, 3).append(0, 1, term=3).append(2, 1, term=4).leads(2, 4)
    return history.append(0, 1, term=3, success=False)


def votes_for_two():
    return History().vote(0, 1, term=2).vote(2, 1, term=2)


def votes_for_itself_and_another():
    history = History()
    history.send(1, 0, "request_vote", term=2, candidate_id=1)
    return history.vote(2, 1, term=2)


def votes_again_after_a_restart():
    return History().vote(0, 1, term=2).restart(1).vote(2, 1, term=2)


def votes_once_a_term():
    return (
        History()
        .vote(0, 1, 2)
        .vote(2, 1, 2, granted=False)
        .vote(0, 1, 2)
        .vote(2, 1, 3)
        .restart(1)
        .vote(2, 1, 3)
    )


def votes_late_for_the_leader_that_it_follows():
    """It stood itself, lost, and noted the winner as its vote when it heard from it."""
    history = History().restart(2)
    call = history.stand(0, 1, term=2)
    history.stand(1, 2, term=2)
    history.append(0, 1, term=2).deliver(call)
    history.save(1)
    return history.answer(history.reply(call, term=2, vote_granted=True))


def votes_late_for_the_leader_whose_snapshot_it_has_taken():
    """That came by a method with a name of its own."""
    history = History()
    call = history.stand(0, 1, term=2)
    history.stand(1, 2, term=2)
    history.append(0, 2, term=2)
    history.deliver(history.send(0, 1, "take_over", term=2, last_index=5, data=b"x"))
    history.save(1).deliver(call)
    return history.answer(history.reply(call, term=2, vote_granted=True))


def votes_for_a_leader_that_has_only_asked_it_before():
    """By a method with a name of its own, as in a PreVote."""
    history = History()
    history.stand(1, 2, term=2)
    history.deliver(history.send(0, 1, "ask_before", term=2))
    return history.vote(0, 1, term=2)


def asks_itself_and_votes_for_another_first():
    """It sends itself the request that all get, and has not voted before it grants that."""
    history = History()
    history.stand(1, 0, term=2)
    own = history.stand(1, 1, term=2)
    history.vote(2, 1, term=2).deliver(own)
    history.answer(history.reply(own, term=2, vote_granted=False))
    history.stand(1, 0, term=3)
    return history.vote(2, 1, term=3).vote(1, 1, term=3, granted=False)


def asks_itself_and_votes_for_both():
    history = History()
    history.stand(1, 0, term=2)
    return history.vote(1, 1, term=2).vote(2, 1, term=2)


def asks_for_votes_as_a_follower():
    """A late thread fills in the term that its server has joined meanwhile."""
    history = History().vote(0, 1, term=2)
    history.stand(1, 2, term=2)
    return history


def asks_for_votes_before_it_votes():
    """The term had reached it by a refusal, and it did not stand in it."""
    history = History().vote(1, 2, term=1)
    history.answer(history.reply(history.deliver(history.stand(1, 0, term=1)), term=2, vote_granted=False))
    history.stand(1, 2, term=2)
    return history.vote(0, 1, term=2)


def leads_by_the_votes_for_which_it_asked_as_a_follower():
    return asks_for_votes_as_a_follower().vote(1, 2, term=2).append(1, 2, term=2)


def votes_for_another_than_the_leader_that_it_follows():
    return History().vote(0, 1, term=2).append(0, 1, term=2).vote(2, 1, term=2)


def crashes_before_it_has_written_its_candidacy():
    """It asks for votes meanwhile, and does not count its own yet."""
    history = History().vote(0, 1, term=1).append(0, 1, term=1)
    history.stand(1, 2, term=2)
    return history.restart(1).vote(2, 1, term=2)


def crashes_when_it_has_written_its_candidacy():
    history = History().vote(0, 1, term=1).append(0, 1, term=1).save(1)
    history.stand(1, 2, term=2)
    return history.restart(1).vote(2, 1, term=2)


def two_entries_of_a_term():
    return History().append(0, 1, 1, (0, 0), [(1, "x")]).append(2, 1, 2, (0, 0), [(1, "y")])


def histories_that_differ():
    return (
        History().append(0, 1, 3, (0, 0), [(1, "a"), (3, "x")]).append(2, 1, 4, (0, 0), [(2, "b"), (3, "x")])
    )


def terms_that_fall():
    return History().vote(0, 1, 1).vote(0, 1, 3).append(0, 1, 3, (0, 0), [(3, "a"), (1, "b")])


def an_entry_that_nobody_made():
    return History().vote(0, 1, 3).append(0, 1, 3, (0, 0), [(1, "a"), (2, "b")])


def an_entry_that_its_leader_never_sent():
    """It made it in term 1, heard of another leader, and leads again."""
    history = History().vote(0, 1, 1).start(0, "a", 1, 1).vote(2, 1, 2).append(2, 0, 2, success=False)
    return history.vote(0, 1, 3).append(0, 1, 3, (0, 0), [(1, "a"), (3, "b")])


def entries_replaced_by_a_later_term():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")])
        .append(2, 1, 2, (0, 0), [(1, "x"), (2, "z")])
        .append(0, 2, 1, (1, 1), [(1, "y")], success=False)
    )


def accepts_behind_a_gap():
    return History().append(0, 1, 1, (0, 0), [(1, "x")]).append(0, 1, 1, (2, 1), [(1, "z")])


def accepts_behind_an_entry_of_another_term():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")]).append(2, 0, 2, (0, 0), [(2, "y")])
    return history.append(2, 1, 2, (1, 2), [(2, "z")])


def accepts_what_follows_an_entry_that_it_has():
    """From another leader, made by itself, or covered by a snapshot."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")]).append(2, 1, 2, (1, 1), [(2, "y")])
    history.append(1, 0, 3, (1, 1), [(2, "y"), (3, "z")]).append(0, 1, 4, (3, 3), [(4, "a")])
    return history.install(0, 2, 4, index=9, index_term=4).append(0, 2, 4, (9, 4), [(4, "b")])


def accepts_nothing_and_says_so():
    """All that it knows to be committed ends before this message begins."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")])
    call = history.deliver(history.send_append(0, 1, 1, (2, 1), [(1, "z")]))
    return history.answer(history.reply(call, term=1, success=True, match_index=1))


def accepts_behind_a_snapshot_of_another_name():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")])
    history.deliver(history.send(0, 1, "take_over", t=1, last=5, data="x"))
    return history.append(0, 1, 1, (5, 1), [(1, "z")])


def accepts_behind_a_snapshot_with_other_fields():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")])
    history.deliver(history.send(0, 1, "install_snapshot", term=1, upto=5, upto_term=1, data=b"x"))
    return history.append(0, 1, 1, (5, 1), [(1, "z")])


def accepts_behind_a_snapshot_in_the_same_message():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")]).apply(0, 1, "x")
    entries = [{"term": 1, "command": "y"}]
    call = history.send(0, 2, "append_entries", term=1, leader_id=0, prev_log_index=1, prev_log_term=1, entries=entries, leader_commit=1, snapshot=b"x")  # fmt: skip
    history.deliver(call)
    history.save(2)
    return history.answer(history.reply(call, term=1, success=True)).apply(0, 2, "y")


def heartbeats_are_not_accepted():
    """A follower sets only the term of such a reply, and its leader looks at nothing else."""
    history = History().append(0, 1, 1, success=False).append(0, 1, 1, (0, 0), [(1, "x")])
    return history.append(0, 1, 1, (1, 1), success=False).append(0, 1, 1, (1, 1), [(1, "y")])


def committed_on_a_heartbeat_that_was_accepted_blindly():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False)
    return history.append(0, 2, 1, (1, 1)).apply(0, 1, "x")


def a_heartbeat_accepted_blindly_that_nobody_counts():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False).append(0, 2, 1, (1, 1))
    return history.append(0, 2, 1, (0, 0), [(1, "x")]).apply(0, 1, "x")


def committed_on_a_heartbeat_that_overtakes_the_disk():
    history = History().restart(2).vote(0, 1, 1)
    history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x")]))
    return history.append(0, 1, 1, (1, 1)).apply(0, 1, "x")


def committed_on_a_heartbeat_that_comes_after_the_disk():
    history = History().restart(2).vote(0, 1, 1)
    history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x")]))
    return history.save(1).append(0, 1, 1, (1, 1)).apply(0, 1, "x")


def a_later_leader_lacks_a_committed_entry():
    return History().append(0, 1, 1, (0, 0), [(1, "x")]).apply(0, 1, "x").append(2, 1, 2, (0, 0), [(2, "y")])


def a_later_leader_has_an_older_entry_there():
    """It was cut off, and sent its own entry all the time; now it sends no more than what stands before a heartbeat."""
    history = History().append(1, 2, 2, (0, 0), [(2, "x")])
    history.send_append(0, 2, 1, (0, 0), [(1, "old"), (1, "older")])
    return history.apply(1, 1, "x").append(0, 2, 3, (2, 1), success=False)


def a_later_leader_leaves_out_what_stands_before_a_heartbeat():
    return History().append(1, 2, 2, (0, 0), [(2, "x")]).apply(1, 1, "x").append(0, 2, 3, (1, 0))


def a_later_leader_has_the_same_command_of_an_older_term():
    """The client has offered it again: nobody knows which of the two was committed."""
    history = History().append(0, 2, 1, (0, 0), [(1, "x")])
    return history.append(1, 2, 2, (0, 0), [(2, "x")]).apply(1, 1, "x").append(0, 2, 3, (1, 1))


def a_later_leader_has_it():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x")])
        .apply(0, 1, "x")
        .append(2, 1, 2, (0, 0), [(1, "x"), (2, "y")])
        .append(
            0, 2, 1, (1, 1), [(1, "late")], success=False
        )  # a leader of the past may send what it likes behind
    )


def committed_on_one_server():
    return History().append(0, 1, 1, (0, 0), [(1, "x")], success=False).append(0, 2, 1, (1, 1), commit=1)


def committed_after_a_reply_to_a_snapshot(**reply):
    """The acknowledgement of both entries is lost."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")], answered=False)
    call = history.send(0, 1, "install_snapshot", term=1, last_included_index=1, last_included_term=1, data=b"")  # fmt: skip
    history.answer(history.reply(history.deliver(call), term=1, **reply))
    return history.append(0, 1, 1, (2, 1), commit=2)


def a_reply_to_a_snapshot_tells_of_later_entries():
    return committed_after_a_reply_to_a_snapshot(success=True, match_index=2)


def committed_on_one_server_after_a_transfer():
    """A call that brings no entries, and whose reply tells of none, explains no commit."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False)
    history.reply(history.deliver(history.send(0, 1, "timeout_now", term=1, leader_id=0)), term=1)
    return history.append(0, 2, 1, (1, 1), commit=1)


def committed_on_one_server_after_a_late_transfer():
    """An adapter does not give a late message to its library, and refuses it."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False)
    history.reply(
        history.deliver(history.send(0, 1, "timeout_now", term=1)), vote_granted=False, success=False
    )
    return history.append(0, 2, 1, (1, 1), commit=1)


def committed_on_what_was_sent():
    history = History()
    history.send(0, 1, "append_entries", term=1, prev_log_index=0, prev_log_term=0, entries=[{"term": 1, "command": "x"}], leader_commit=0)  # fmt: skip
    return history.apply(0, 1, "x")


def committed_on_a_majority():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x")])
        .apply(0, 1, "x")
        .append(0, 2, 1, (0, 0), [(1, "x")], commit=1)
        .apply(2, 1, "x")
    )


def an_old_term_committed_by_counting():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x")], success=False)
        .append(0, 1, 2, (0, 0), [(1, "x")])
        .apply(0, 1, "x")
    )


def an_old_term_committed_when_every_server_has_it():
    """That is safe: nobody can be elected without it (Raft §5.4.2)."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False)
    return history.append(0, 1, 2, (0, 0), [(1, "x")]).append(0, 2, 2, (0, 0), [(1, "x")]).apply(0, 1, "x")


def an_old_term_committed_along_with_a_new_one():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x")], success=False)
        .append(0, 1, 2, (0, 0), [(1, "x"), (2, "y")])
        .apply(0, 1, "x")
        .apply(0, 2, "y")
    )


def committed_in_a_reign_that_ended_before_anybody_heard():
    """The same server leads again, and still knows."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")]).append(2, 1, term=2)
    return history.append(0, 1, 3, (1, 1), commit=1).apply(0, 1, "x")


def an_old_message_leaves_with_what_was_committed_since():
    """Its sender leads a later term by now, and adds the commit index as it sends."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], success=False)
    history.append(0, 1, 2, (0, 0), [(1, "x"), (2, "y")])
    return history.append(0, 2, 1, (0, 0), [(1, "x")], commit=1)


def committed_by_another_reign_that_never_told():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")])
    return history.append(2, 1, 2, (1, 1), commit=1)


def applied_by_a_former_leader_as_a_follower():
    history = History(5).append(0, 1, 1, (0, 0))
    return history.append(2, 0, 2, (0, 0), [(2, "x")]).apply(0, 1, "x")


def applied_by_a_leader_that_has_not_heard_of_its_successor():
    history = History().append(0, 1, 1, (0, 0)).append(2, 1, 2, (0, 0))
    history.send_append(0, 1, 1, (0, 0), [(1, "x")])
    return history.apply(0, 1, "x")


def a_follower_tells_how_far_it_agrees():
    """It takes nothing, since it knows all up to there to be committed (as in etcd)."""
    history = History().restart(2).append(0, 1, 1, (0, 0), [(1, "x")]).apply(0, 1, "x").save(1)
    call = history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")]))
    return history.answer(history.reply(call, term=1, success=True, match_index=1))


def a_follower_calls_that_by_another_name():
    history = History().restart(2).append(0, 1, 1, (0, 0), [(1, "x")]).apply(0, 1, "x").save(1)
    call = history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")]))
    return history.answer(history.reply(call, term=1, success=True, match=1))


def a_follower_tells_what_comes_next():
    """The answer to the entry was lost; that to a heartbeat, sent before, says as much."""
    history = History()
    heartbeat = history.send_append(0, 1, 1, (0, 0), [])
    history.append(0, 1, 1, (0, 0), [(1, "x")], answered=False).deliver(heartbeat)
    return history.answer(history.reply(heartbeat, term=1, success=True, next_index=2)).apply(0, 1, "x")


def a_follower_tells_how_much_it_has(name="match_length", length=1):
    """The answer to the entry was lost; that to a heartbeat, sent before, says as much."""
    history = History()
    heartbeat = history.send_append(0, 1, 1, (0, 0), [])
    history.append(0, 1, 1, (0, 0), [(1, "x")], answered=False).deliver(heartbeat)
    return history.answer(history.reply(heartbeat, term=1, success=True, **{name: length})).apply(0, 1, "x")


def a_follower_tells_the_first_that_it_lacks():
    return a_follower_tells_how_much_it_has("first_missing", 2)


def a_follower_tells_that_where_it_tells_of_conflicts():
    return a_follower_tells_how_much_it_has("conflict_index", 2)


def committed_on_a_length_that_is_not_told():
    return a_follower_tells_how_much_it_has(length=0)


def committed_on_a_hint_where_to_try_again():
    history = History()
    call = history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x")]))
    return history.answer(history.reply(call, term=1, success=False, next_index=2)).apply(0, 1, "x")


def committed_on_a_number_that_is_no_index():
    """Replies have a sequence number, too: it says nothing of the log."""
    history = History()
    heartbeat = history.deliver(history.send_append(0, 1, 1, (0, 0), []))
    history.answer(history.reply(heartbeat, term=1, success=True, sequence=1000))
    history.send_append(0, 1, 1, (0, 0), [(1, "x")])
    return history.apply(0, 1, "x")


def a_refusal_tells_what_the_follower_has():
    history = History()
    call = history.deliver(history.send_append(0, 1, 1, (1, 1), []))
    history.answer(history.reply(call, term=1, success=False, last_log_index=1, last_log_term=1))
    return history.apply(0, 1, "x")


def a_log_that_begins_at_0():
    history = History().append(0, 1, 1, (-1, 0)).append(0, 1, 1, (-1, 0), [(1, "x")], commit=-1)
    return (
        history.apply(0, 1, "x")
        .append(0, 1, 1, (0, 1), [(1, "x")], commit=0)
        .append(2, 1, 2, (0, 1), [(2, "y")])
    )


def _first_uncommitted(success=True):
    """Its leader_commit is 1 while nothing is committed, as the end of a slice would be."""
    history = History().append(0, 1, 1, (0, 0), commit=1)
    return history.append(0, 1, 1, (0, 0), [(1, "x")], commit=1, success=success)


def a_commit_index_that_names_the_first_uncommitted():
    return _first_uncommitted().append(0, 1, 1, (1, 1), commit=2).apply(0, 1, "x").apply(1, 1, "x")


def such_a_commit_index_with_a_command_before_any_heartbeat():
    history = History().append(0, 1, 1, (0, 0), [(1, "x")], commit=1)
    return history.append(0, 1, 1, (1, 1), commit=2).apply(0, 1, "x")


def a_first_command_that_is_committed_at_once():
    return History().append(0, 1, 1, (0, 0), [(1, "x")], commit=1, success=False).apply(0, 1, "x")


def such_a_commit_index_without_a_majority():
    return _first_uncommitted(success=False).append(0, 2, 1, (0, 0), commit=2)


def a_commit_index_that_begins_at_1_by_mistake():
    return _first_uncommitted(success=False).apply(0, 1, "x")


def a_log_whose_first_entry_all_have():
    """Its leader says so in its first message."""
    history = History().append(0, 1, 1, (1, 0), commit=1).append(0, 1, 1, (1, 0), [(1, "x")], commit=1)
    return (
        history.apply(0, 1, "x")
        .append(0, 1, 1, (2, 1), commit=2)
        .append(2, 1, 2, (2, 1), [(2, "y")], commit=2)
    )


def a_log_that_begins_with_an_entry_of_a_term_without_a_leader():
    """As in hashicorp/raft: the servers' names stand there, and no message brings them."""
    return History().vote(0, 1, 2).append(0, 1, 2, (1, 1), [(2, None), (2, "x")]).apply(0, 1, "x")


def entries_that_hold_more_than_commands():
    """An empty one opens each term, and the service's indexes do not count it."""
    history = History().append(0, 1, 1, (0, 0), [(1, None), (1, "x")]).apply(0, 1, "x")
    return history.append(2, 1, 2, (0, 0), [(1, None), (1, "x"), (2, None)])


def a_log_that_begins_with_a_snapshot():
    """All have it, of a term that nobody led, as where etcd's raft is given its servers so."""
    history = History().vote(0, 1, 2).append(0, 1, 2, (1, 1), [], commit=1)
    return history.append(0, 1, 2, (1, 1), [(2, None), (2, "x")], commit=1).apply(0, 1, "x")


def a_first_leader_that_ended_before_it_sent_anything():
    """What all have from the start is in its log already, as its request for votes tells; its own entry follows."""
    history = History()
    history.send(0, 1, "request_vote", term=1, candidate_id=0, last_log_index=1, last_log_term=0)
    history.send_append(0, 1, 2, (2, 1), [(2, None)], commit=1)
    return history


def a_candidate_that_counts_from_another_number():
    """Its log is as long as it says, but the first command has index 1 all the same."""
    history = History()
    history.send(0, 1, "request_vote", term=1, candidate_id=0, last_log_index=1, last_log_term=0)
    history.send_append(0, 1, 1, (0, 0), [(1, "x")], commit=1)
    return history.apply(0, 1, "x")


def a_later_candidate_with_an_entry_that_no_leader_has_made():
    """The first candidate had none, so it is not in every log, and moves no index."""
    history = History().vote(0, 1, 1).leads(0, 1)
    history.send(2, 1, "request_vote", term=2, candidate_id=2, last_log_index=1, last_log_term=0)
    history.vote(0, 1, 3).append(0, 1, 3, (1, 1), [(3, "x")], success=False)
    history.append(0, 1, 3, (0, 0), [(1, "w"), (3, "x")])
    return history.apply(0, 1, "w").apply(0, 2, "x")


def an_entry_of_a_term_with_a_leader_committed_alone():
    """It was made in term 1, before anybody sent any."""
    history = History().vote(0, 1, 1).append(0, 1, 1).vote(0, 1, 2)
    history.send_append(0, 1, 2, (1, 1), [], commit=1)
    return history


def a_command_that_was_offered_again():
    """Between entries of a library's own, only what was sent tells where a command is: here it was sent twice."""
    history = History()
    history.send_append(0, 2, 1, (0, 0), [(1, None), (1, "x")])
    history.append(1, 2, 2, (0, 0), [(2, None), (2, "y"), (2, "x")]).apply(1, 1, "y").apply(1, 2, "x")
    return history.append(2, 0, 3, (0, 0), [(2, None), (2, "y"), (2, "x"), (3, None)])


def a_later_leader_lacks_a_committed_entry_behind_an_empty_one():
    history = History().append(0, 1, 1, (0, 0), [(1, None), (1, "x")]).apply(0, 1, "x")
    return history.append(2, 1, 2, (1, 1), [(2, None), (2, "y")])


def applied_by_one_who_heard_of_no_commit():
    return History(5).append(0, 1, 1, (0, 0), [(1, "x")]).apply(1, 1, "x")


def a_snapshot_is_committed():
    return (
        History()
        .append(0, 1, 1, (0, 0), [(1, "x")])
        .apply(0, 1, "x")
        .install(0, 2, 1, 1, 1)
        .snapshot_applied(2, 1)
        .append(0, 1, 1, (1, 1), [(1, "y")], commit=1)
        .apply(1, 1, "x")
    )


def a_snapshot_tells_first_what_is_committed():
    """A library may know that before its service does, and put its latest commands beside the service's snapshot."""
    history = History().append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")]).install(0, 2, 1, 2, 1)
    return history.snapshot_applied(2, 1).apply(2, 2, "y")


def messages_with_names_of_their_own():
    history = History()
    history.send(0, 1, "append_entries", t=1, stuff=[1, 2])
    return history.append(0, 1, 1, (0, 0), [(1, "x")], success=False).apply(0, 1, "x")


def an_acknowledgement_that_has_another_name():
    history = History()
    call = history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "x")]))
    history.save(1).answer(history.reply(call, term=1, accepted=True))
    return history.apply(0, 1, "x")


def entries_that_have_another_name():
    history = History()
    sent = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 0}
    call = history.deliver(history.send(0, 1, "append_entries", **sent, items=[{"term": 1, "command": "x"}]))
    history.save(1).answer(history.reply(call, term=1, success=True))
    return history.apply(0, 1, "x")


def entries_in_a_message_that_has_another_name():
    history = History().append(0, 1, term=1)
    call = history.deliver(history.send(0, 1, "replicate", term=1, entries=[{"term": 1, "command": "x"}]))
    history.save(1).answer(history.reply(call, term=1, success=True))
    return history.apply(0, 1, "x")


def a_vote_not_saved():
    return History().restart(2).vote(0, 1, term=2, saves=False)


def a_late_vote_for_a_leader_that_was_never_noted():
    """It has followed the leader, and saved nothing since it first heard from it."""
    history = History().restart(2)
    call = history.stand(0, 1, term=2)
    history.save(1).append(0, 1, term=2).deliver(call)
    return history.answer(history.reply(call, term=2, vote_granted=True))


def a_late_vote_for_a_leader_that_was_noted_and_saved():
    """It need not be saved again."""
    history = History().restart(2)
    call = history.stand(0, 1, term=2)
    heartbeat = history.deliver(history.send_append(0, 1, 2, (0, 0), []))
    history.save(1).answer(history.reply(heartbeat, term=2, success=True)).deliver(call)
    return history.answer(history.reply(call, term=2, vote_granted=True))


def a_vote_not_saved_by_one_who_crashes():
    return History().vote(0, 1, term=2, saves=False).restart(1)


def an_entry_not_saved():
    return History().restart(2).append(0, 1, 1, (0, 0), [(1, "x")], saves=False)


def saved_before_it_arrived():
    return History().restart(2).save(1).append(0, 1, 1, (0, 0), [(1, "x")], saves=False)


def all_saved():
    return (
        History()
        .restart(2)
        .vote(0, 1, term=1)
        .append(0, 1, 1, (0, 0), [(1, "x"), (1, "y")])
        .append(0, 1, 1, (0, 0), [(1, "x")], saves=False)  # a late repetition has nothing new
        .append(0, 1, 1, (2, 1))  # nor has a heartbeat
        .vote(0, 1, term=2, granted=False, saves=False)
    )


def nothing_is_ever_saved_nor_restarted():
    return History().vote(0, 1, 1, saves=False).append(0, 1, 1, (0, 0), [(1, "x")], saves=False)


def its_own_entry_comes_back():
    return (
        History()
        .restart(2)
        .append(1, 0, 1, (0, 0), [(1, "x")])
        .append(0, 1, 2, (0, 0), [(1, "x")], saves=False)
    )


def accepts_behind_its_entry_of_a_silent_term(granted=True):
    """It won term 1, saved an empty entry, and crashed. As the leader of term 2, it passed that entry on."""
    history = History().vote(1, 0, term=1, granted=granted).save(1).restart(1)
    history.vote(1, 0, term=2).append(1, 0, 2, (0, 0), [(1, None)])
    return history.vote(0, 1, term=3).append(0, 1, 3, (1, 1), [(3, "x")])


def accepts_behind_an_entry_of_a_term_that_it_lost():
    return accepts_behind_its_entry_of_a_silent_term(granted=False)


def its_snapshot_covers_the_entry():
    return (
        History().restart(2).install(0, 1, 1, 5, 1).append(0, 1, 1, (3, 1), [(1, "d"), (1, "e")], saves=False)
    )


ILLEGAL = [
    ("election_safety", two_leaders_on_the_wire, "ElectionSafetyViolated", "term 3 has two leaders"),
    ("election_safety", two_leaders_by_their_word, "ElectionSafetyViolated", "term 3 has two leaders"),
    ("one_vote", votes_for_two, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", votes_for_itself_and_another, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", asks_itself_and_votes_for_both, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", votes_again_after_a_restart, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", votes_for_another_than_the_leader_that_it_follows, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", votes_for_a_leader_that_has_only_asked_it_before, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", leads_by_the_votes_for_which_it_asked_as_a_follower, "VotedTwice", "server 1 voted twice in term 2"),
    ("one_vote", crashes_when_it_has_written_its_candidacy, "VotedTwice", "server 1 voted twice in term 2"),
    ("log_matching", two_entries_of_a_term, "LogMatchingViolated", "index 1 has two different entries of term 1"),
    ("log_matching", histories_that_differ, "LogMatchingViolated", "two logs agree at index 2 (term 3) and differ before it"),
    ("log_matching", terms_that_fall, "ImpossibleLog", "server 0 has an entry of term 1 after an entry of the later term 3"),
    ("log_matching", an_entry_that_nobody_made, "ImpossibleLog", "server 0 has an entry of term 1 at index 1, but no leader of that term created it"),
    ("consistency_check", accepts_behind_a_gap, "AcceptedOnAnotherLog", "server 1 accepts entries, but lacks the entry before them (index 2, term 1)"),
    ("consistency_check", accepts_behind_an_entry_of_a_term_that_it_lost, "AcceptedOnAnotherLog", "server 1 accepts entries, but lacks the entry before them (index 1, term 1)"),
    ("consistency_check", accepts_behind_an_entry_of_another_term, "AcceptedOnAnotherLog", "server 1 accepts entries, but lacks the entry before them (index 1, term 2)"),
    ("commit_safety", committed_on_a_heartbeat_that_was_accepted_blindly, "AcceptedOnAnotherLog", "server 2 accepts entries, but lacks the entry before them (index 1, term 1)"),
    ("commit_safety", committed_on_a_heartbeat_that_overtakes_the_disk, "AnsweredBeforeSaving", "server 1 acknowledged index 1 without saving its log"),
    ("leader_completeness", a_later_leader_lacks_a_committed_entry, "LeaderCompletenessViolated", "the leader of term 2 lacks the committed entry at index 1"),
    ("leader_completeness", a_later_leader_lacks_a_committed_entry_behind_an_empty_one, "LeaderCompletenessViolated", "the leader of term 2 lacks the committed entry at index 2"),
    ("commit_safety", a_candidate_that_counts_from_another_number, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", an_entry_of_a_term_with_a_leader_committed_alone, "CommittedWithoutMajority", "the leader of term 2 commits index 1 without a majority"),
    ("leader_completeness", a_later_leader_has_an_older_entry_there, "LeaderCompletenessViolated", "the leader of term 3 lacks the committed entry at index 1"),
    ("commit_safety", committed_on_one_server, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_after_a_reply_to_a_snapshot, "CommittedWithoutMajority", "the leader of term 1 commits index 2 without a majority"),
    ("commit_safety", committed_on_one_server_after_a_transfer, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_on_one_server_after_a_late_transfer, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_by_another_reign_that_never_told, "CommittedWithoutMajority", "the leader of term 2 commits index 1 without a majority"),
    ("commit_safety", applied_by_a_former_leader_as_a_follower, "CommittedWithoutMajority", "server 0, the former leader of term 1, commits index 1 without a majority"),
    ("commit_safety", applied_by_a_leader_that_has_not_heard_of_its_successor, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_on_what_was_sent, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", a_first_command_that_is_committed_at_once, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", such_a_commit_index_without_a_majority, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", a_commit_index_that_begins_at_1_by_mistake, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_on_a_length_that_is_not_told, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_on_a_hint_where_to_try_again, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", committed_on_a_number_that_is_no_index, "CommittedWithoutMajority", "the leader of term 1 commits index 1 without a majority"),
    ("commit_safety", an_old_term_committed_by_counting, "CommittedOldTerm", "the leader of term 2 commits index 1, of the earlier term 1, only because a majority has it"),
    ("commit_safety", applied_by_one_who_heard_of_no_commit, "AppliedUncommitted", "server 1 applied index 1, which no leader had committed"),
    ("saved_first", a_vote_not_saved, "AnsweredBeforeSaving", "server 1 granted its vote for term 2 without saving it"),
    ("saved_first", a_late_vote_for_a_leader_that_was_never_noted, "AnsweredBeforeSaving", "server 1 granted its vote for term 2 without saving it"),
    ("saved_first", a_vote_not_saved_by_one_who_crashes, "AnsweredBeforeSaving", "server 1 granted its vote for term 2 without saving it"),
    ("saved_first", an_entry_not_saved, "AnsweredBeforeSaving", "server 1 acknowledged index 1 without saving its log"),
    ("saved_first", saved_before_it_arrived, "AnsweredBeforeSaving", "server 1 acknowledged index 1 without saving its log"),
]  # fmt: skip

LEGAL = [
    a_later_leader_leaves_out_what_stands_before_a_heartbeat, a_later_leader_has_the_same_command_of_an_older_term,
    accepts_what_follows_an_entry_that_it_has, accepts_nothing_and_says_so, accepts_behind_a_snapshot_of_another_name, accepts_behind_a_snapshot_with_other_fields, accepts_behind_a_snapshot_in_the_same_message,
    heartbeats_are_not_accepted, a_reply_to_a_snapshot_tells_of_later_entries,
    a_heartbeat_accepted_blindly_that_nobody_counts, committed_on_a_heartbeat_that_comes_after_the_disk,
    an_entry_that_its_leader_never_sent, one_leader_a_term, votes_once_a_term, entries_replaced_by_a_later_term, a_later_leader_has_it, committed_on_a_majority,
    a_late_vote_for_a_leader_that_was_noted_and_saved, an_old_term_committed_along_with_a_new_one, an_old_term_committed_when_every_server_has_it, a_snapshot_is_committed, all_saved, nothing_is_ever_saved_nor_restarted,
    accepts_behind_its_entry_of_a_silent_term,
    its_own_entry_comes_back, its_snapshot_covers_the_entry, messages_with_names_of_their_own,
    committed_in_a_reign_that_ended_before_anybody_heard, an_old_message_leaves_with_what_was_committed_since, a_follower_tells_how_far_it_agrees,
    crashes_before_it_has_written_its_candidacy, votes_late_for_the_leader_that_it_follows,
    votes_late_for_the_leader_whose_snapshot_it_has_taken, asks_for_votes_as_a_follower, asks_for_votes_before_it_votes,
    asks_itself_and_votes_for_another_first, a_follower_calls_that_by_another_name, a_follower_tells_what_comes_next,
    a_follower_tells_how_much_it_has, a_follower_tells_the_first_that_it_lacks,
    a_follower_tells_that_where_it_tells_of_conflicts, a_refusal_tells_what_the_follower_has, a_log_that_begins_at_0, a_log_whose_first_entry_all_have,
    a_snapshot_tells_first_what_is_committed, a_log_that_begins_with_a_snapshot, a_first_leader_that_ended_before_it_sent_anything,
    a_later_candidate_with_an_entry_that_no_leader_has_made,
    a_command_that_was_offered_again, a_commit_index_that_names_the_first_uncommitted,
    such_a_commit_index_with_a_command_before_any_heartbeat,
    a_log_that_begins_with_an_entry_of_a_term_without_a_leader, entries_that_hold_more_than_commands,
    an_acknowledgement_that_has_another_name, entries_that_have_another_name, entries_in_a_message_that_has_another_name,
]  # fmt: skip


@pytest.mark.parametrize(
    ("name", "history", "kind", "summary"), ILLEGAL, ids=lambda value: getattr(value, "__name__", None)
)
def test_an_illegal_history_is_convicted(name, history, kind, summary):
    """With both sides of the contradiction. An oracle knows no cause, so it gives no advice."""
    with pytest.raises(RunFailed) as caught:
        judge(ORACLES[name](), history())
    failure = caught.value.failure
    assert (failure.kind, failure.summary) == (kind, summary)
    assert "Raft §" in failure.expected
    assert failure.observed
    assert not failure.advice


@pytest.mark.slow
@pytest.mark.parametrize("history", LEGAL, ids=lambda history: history.__name__)
@pytest.mark.parametrize("name", ORACLES)
def test_a_legal_history_alarms_nobody(name, history):
    """Every oracle, not only the one that it was written for."""
    judge(ORACLES[name](), history())


@pytest.mark.parametrize("history", [asks_for_votes_as_a_follower, asks_for_votes_before_it_votes])
def test_a_request_for_votes_that_comes_out_of_a_late_thread_is_remarked_on(history):
    """It is no vote until somebody leads by it."""
    oracle = ORACLES["one_vote"]()
    judge(oracle, history())
    warning = oracle.behaviour_warnings.made["AskedAfterVoting"]
    assert warning.summary == "server 1 asks for votes in term 2, in which it votes for server 0"
    assert "server 1 asked for votes at t=" in warning.observed
    assert list(oracle.record.doubtful_votes) == [(1, 2)]


def test_a_server_that_surely_stands_is_not_remarked_on():
    """Nobody had told it of the term."""
    oracle = ORACLES["one_vote"]()
    judge(oracle, votes_once_a_term())
    assert not oracle.behaviour_warnings.made


def test_a_candidate_that_asks_itself_is_not_remarked_on():
    """Its own request has told it of the term, and nobody else."""
    oracle = ORACLES["one_vote"]()
    history = History().vote(1, 1, term=2)
    history.stand(1, 2, term=2)
    judge(oracle, history)
    assert not oracle.behaviour_warnings.made
