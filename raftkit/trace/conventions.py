"""The conventions of a Raft's messages on which a check may rest, and whether a run has confirmed them.

raftkit reads messages as Figure 2 has them. A correct Raft may mean something else by the same fields, and then seems
to break a rule. So a check accuses only if the run is wrong under every reading that the run allows:

1. The oracles and the state invariants judge by the usual reading, and have no guards of their own.
2. Each objection has a kind. A table says on which conventions that kind rests.
3. If the run has not confirmed one of these, for the servers, the term and the index of the objection, the objection
   is dropped, and its check counts as skipped. So an unusual convention costs a check only where it matters.

``oracles/shared/objections.py`` has the table for the oracles, and ``invariants/rule.py`` the one for the
state invariants. The conventions of a server's own fields are in ``invariants/recording/field_validation.py``.
"""

from collections.abc import Collection
from enum import Enum
from typing import NamedTuple

from raftkit.trace.calls import CallReader
from raftkit.trace.messages import MessageKind


class Convention(Enum):
    """A usual reading of messages.

    Attributes:
        seen: Why the run allows another reading.
        wanted: What would have ruled that reading out.
    """

    def __init__(self, seen: str, wanted: str) -> None:
        self.seen = seen
        self.wanted = wanted
        self.to_find_out = f"test a version of your Raft with {wanted}"

    GRANT_IS_A_VOTE = (
        "a reply grants a vote, but another of its flags may overrule that",
        "a reply to RequestVote in which vote_granted alone decides",
    )
    DENIAL_IS_NO_VOTE = (
        "a reply denies a vote, but another of its flags may overrule that",
        "a reply to RequestVote in which vote_granted alone decides",
    )
    SUCCESS_ACCEPTS = (
        "a reply has success set, but another of its flags may overrule that",
        "a reply to AppendEntries in which success alone decides",
    )
    FAILURE_REFUSES = (
        "a reply has success unset, but another of its flags may overrule that",
        "a reply to AppendEntries in which success alone decides",
    )
    SENDER_IS_CANDIDATE = (
        "the candidate in RequestVote may be another server than its sender",
        "a RequestVote that names its sender, always by the same number",
    )
    FIRST_LEADER_IS_ELECTED = (
        "the first leader had no election, but all servers may begin with a vote for it",
        "an election before the first leader",
    )
    INDEX_0_IS_NO_ENTRY = (
        "index 0 may be a placeholder, or a no-op that the service gets",
        "a placeholder of term 0 at index 0, or an entry with a command",
    )
    SNAPSHOT_COUNTS_AS_LOG = (
        "InstallSnapshot and AppendEntries may number the entries differently",
        "a last_included_index that counts as prev_log_index does",
    )


_OF_REPLIES = {
    Convention.GRANT_IS_A_VOTE: (MessageKind.REQUEST_VOTE, True),
    Convention.DENIAL_IS_NO_VOTE: (MessageKind.REQUEST_VOTE, False),
    Convention.SUCCESS_ACCEPTS: (MessageKind.APPEND_ENTRIES, True),
    Convention.FAILURE_REFUSES: (MessageKind.APPEND_ENTRIES, False),
}


class Subject(NamedTuple):
    """What an objection is about. No servers, or None, stands for any."""

    servers: Collection[int]
    term: int | None
    log_index: int | None


def is_confirmed(convention: Convention, reader: CallReader, subject: Subject) -> bool:
    """Return whether the calls so far rule out any other reading that matters for a subject.

    Calls alone show nothing against the two conventions on indexes. ``oracles/shared/index_base.py`` follows these.
    """
    if convention is Convention.SENDER_IS_CANDIDATE:
        return reader.elections.are_names_sure(reader.leaders)
    if convention is Convention.FIRST_LEADER_IS_ELECTED:
        return subject.term is None or not reader.elections.may_be_appointed(subject.term, reader.leaders)
    if convention in _OF_REPLIES:
        return not _has_unconfirmed_reply(convention, reader, subject)
    return True


def doubted_in_side_runs(reader: CallReader) -> list[Convention]:
    """Return the conventions for want of which a clone was not asked, or its answer not believed."""
    return [convention for convention, answer in _OF_REPLIES.items() if answer in reader.reply_forms.doubted]


def _has_unconfirmed_reply(convention: Convention, reader: CallReader, subject: Subject) -> bool:
    kind, is_yes = _OF_REPLIES[convention]
    for reply in reader.reply_forms.unconfirmed(kind, is_yes=is_yes):
        # A yes binds the server that gives it. A no may also be what its caller has counted.
        parties = {reply.replier} if is_yes else {reply.replier, reply.caller}
        if subject.servers and parties.isdisjoint(subject.servers):
            continue
        # A vote counts only in its term, and an entry until it is overwritten.
        if kind is MessageKind.REQUEST_VOTE and subject.term in (None, reply.term):
            return True
        if kind is MessageKind.APPEND_ENTRIES and reply.last_index >= (subject.log_index or 0):
            return True
    return False
