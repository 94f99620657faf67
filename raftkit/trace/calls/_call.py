"""A call and the runs of its handler, with what they mean. A value that a message does not show is None."""

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
from msgspec.structs import asdict

from raftkit.trace import messages
from raftkit.trace._events import RpcAnswered, RpcDelivered, RpcDropped, RpcFailed, RpcReplied, RpcSent
from raftkit.trace._writer import SHOWN_FIRST
from raftkit.trace.messages import AppendRequest, MessageKind, VoteRequest, configuration_in, field, number


class SentEntry(NamedTuple):
    """A log entry in a request. Its command is None if it has none, or if that cannot be read."""

    term: int
    command: Any


class Call(msgspec.Struct, eq=False, weakref=True):
    """A request, and what has become of it so far.

    Attributes:
        kind: Which of the paper's three requests it is. None for a method of another name, and for a probe.
        term: The term in the request.
        leadership: The sender and the term, if only a leader sends such a request.
        append: All that an AppendEntries says, if all of it can be read. A trace file leaves out the middle of a long
            list of entries. Then this is None, and ``prev_index``, ``last_index`` and ``entries()`` tell the rest.
        prev_index: The index before the entries of an AppendEntries.
        last_index: The index at which an AppendEntries or an InstallSnapshot ends; ``prev_index`` for a heartbeat.
        snapshot_index: The last index of the snapshot in an InstallSnapshot, or in front of an AppendEntries' entries.
        ballot: The term and the candidate of a RequestVote, if its sender is surely a candidate. A PreVote has none.
        may_bring_data: Whether a request that cannot be read has room for entries or a snapshot.
        is_probe: Whether a server sends it to itself, in a term in which it neither stands nor leads.
        is_duplicated: Whether the network has duplicated the request.
        duplicates_under_way: How many duplicates of the request may still arrive, or are being handled.
        delivered_at: ``CallReader.now`` when the request or a duplicate first arrived; -1 until then.
        delivered_ns: The same moment in virtual time.
        reply: The reply that was sent. The replies to duplicates are not sent: only their ``Handling`` has them.
        reply_term: The term in that reply.
        is_accepted: Whether that reply grants the vote, or accepts the entries.
        loss: The event at which the network lost the request or the reply.
        end: The answer or the failure that the caller got.
        one_means_yes: Whether the run has shown that this Raft grants a vote with the number 1.
        handlings: Each run of the handler, in the order of arrival. Only a ``TraceHistory`` keeps them.
    """

    request: RpcSent
    source: int
    target: int
    kind: MessageKind | None
    term: int | None
    leadership: tuple[int, int] | None = None
    append: AppendRequest | None = None
    prev_index: int | None = None
    last_index: int | None = None
    snapshot_index: int | None = None
    ballot: VoteRequest | None = None
    may_bring_data: bool = False
    is_probe: bool = False
    is_duplicated: bool = False
    duplicates_under_way: int = 0
    delivered_at: int = -1
    delivered_ns: int = 0
    reply: RpcReplied | None = None
    reply_term: int | None = None
    is_accepted: bool | None = None
    loss: RpcDropped | None = None
    end: RpcAnswered | RpcFailed | None = None
    one_means_yes: bool = False
    handlings: Sequence["Handling"] = ()
    _entries: dict[int, SentEntry] | None = None

    def __repr__(self) -> str:
        return f"Call({self.request!r})"

    # -- what kind of request it is ------------------------------------------------

    @property
    def is_vote_request(self) -> bool:
        """Whether it is a RequestVote. That may still be a PreVote: see ``is_ballot``."""
        return self.kind is MessageKind.REQUEST_VOTE

    @property
    def is_ballot(self) -> bool:
        """Whether it surely asks for a real vote."""
        return self.ballot is not None

    @property
    def is_pre_vote(self) -> bool:
        """Whether its name or a field may mark it as a PreVote, whose term has no candidate yet (dissertation §9.6)."""
        if self.kind is None:
            return messages.names_a_pre_vote(self.request.method)
        return self.is_vote_request and not self.ballot and messages.pre_vote_mark(self.request) is not None

    @property
    def is_surely_pre_vote(self) -> bool:
        """Whether its method or a field calls it a PreVote. Another mark, such as ``type``, may mean anything."""
        if not self.is_pre_vote:
            return False
        if self.kind is None:
            return messages.means_pre_vote(self.request.method.rpartition(".")[2])
        mark = messages.pre_vote_mark(self.request)
        value = self.request.args[mark]
        return messages.means_pre_vote(mark if value is True else value)

    @property
    def proves_nothing(self) -> bool:
        """Whether it is a probe, or a RequestVote that is not surely a ballot. It binds nobody, nor does its reply."""
        return self.is_probe or (self.kind is MessageKind.REQUEST_VOTE and self.ballot is None)

    @property
    def is_append(self) -> bool:
        return self.kind is MessageKind.APPEND_ENTRIES

    @property
    def is_heartbeat(self) -> bool:
        """Whether it is an AppendEntries that is known to have no entries."""
        return self.prev_index is not None and self.prev_index == self.last_index

    @property
    def may_be_heartbeat(self) -> bool:
        """Whether it is an AppendEntries with no entries in any field. In part A, it may have only a term."""
        args = self.request.args
        if not self.is_append or type(args) is not dict or self.prev_index != self.last_index:
            return False
        return not any(type(value) is list and value for value in args.values())

    @property
    def is_snapshot(self) -> bool:
        return self.kind is MessageKind.INSTALL_SNAPSHOT

    @property
    def is_from_leader(self) -> bool:
        return self.leadership is not None

    # -- what the request says -----------------------------------------------------

    @property
    def sent_ns(self) -> int:
        return self.request.at_ns

    @property
    def prev_term(self) -> int | None:
        """The term of the entry at ``prev_index``."""
        return messages.number(self.request.args, "prev_term")

    @property
    def place(self) -> Hashable:
        """Where a leader's request begins. For a snapshot, all of its numbers count: any may be a piece's offset."""
        args = self.request.args
        if self.is_append or type(args) is not dict:
            return self.prev_index
        return tuple(value for value in args.values() if type(value) is int)

    @property
    def entry_count(self) -> int | None:
        """How many entries an AppendEntries carries, even if it does not say where they begin."""
        return messages.entry_count(self.request.args)

    @property
    def leader_commit(self) -> int | None:
        return messages.number(self.request.args, "commit")

    @property
    def snapshot_term(self) -> int | None:
        """The term of the last entry in the snapshot of an InstallSnapshot."""
        return messages.number(self.request.args, "included_term")

    @property
    def candidate_log_end(self) -> tuple[int, int] | None:
        """The term and the index of a candidate's last entry: the greater pair is more up to date (Raft §5.4.1)."""
        args = self.request.args
        term, index = messages.number(args, "last_log_term"), messages.number(args, "last_log_index")
        return None if term is None or index is None else (term, index)

    def carries(self, index: int) -> bool | None:
        """Return whether the request brings the entry at an index; None if that cannot be read."""
        if self.is_vote_request or self.is_pre_vote or self.is_probe:
            return False
        return None if self.last_index is None else (self.prev_index or 0) < index <= self.last_index

    def entries(self) -> dict[int, SentEntry]:
        """Return by index those entries of an AppendEntries whose terms the trace shows."""
        if self._entries is None:
            self._entries = {
                index: SentEntry(term, messages.field(entry, "command"))
                for index, entry in self.raw_entries().items()
                if (term := messages.number(entry, "term")) is not None
            }
        return self._entries

    def raw_entries(self) -> dict[int, Any]:
        """Return by index those entries that the trace shows, as the implementation has written them."""
        if self.prev_index is None or self.last_index is None:
            return {}
        shown = messages.field(self.request.args, "entries") or []
        is_whole = len(shown) == self.last_index - self.prev_index and str not in map(type, shown)
        if is_whole or not shown:
            return dict(enumerate(shown, self.prev_index + 1))
        return {**dict(enumerate(shown[:SHOWN_FIRST], self.prev_index + 1)), self.last_index: shown[-1]}

    # -- what became of it ---------------------------------------------------------

    @property
    def answer(self) -> RpcAnswered | None:
        """The event at which the caller got the reply."""
        return self.end if type(self.end) is RpcAnswered else None

    @property
    def original(self) -> "Handling | None":
        """The handling of the request itself, and not of a duplicate. Only a ``TraceHistory`` keeps it."""
        return next((handling for handling in self.handlings if not handling.is_duplicate), None)

    # -- what a reply to it means --------------------------------------------------

    def accepts(self, reply: Any) -> bool | None:
        """Return whether the fields of a reply say yes to this request; None if that cannot be read."""
        if self.kind is MessageKind.APPEND_ENTRIES:
            return messages.flag(reply, "success")
        if self.kind is MessageKind.REQUEST_VOTE:
            return self._grants(reply)
        if self.kind is MessageKind.INSTALL_SNAPSHOT and self.term is not None:
            # The reply of Figure 13 has only a term. A follower refuses by naming a later one.
            term = messages.number(reply, "term")
            return None if term is None else term <= self.term
        return None

    def _grants(self, reply: Any) -> bool | None:
        """A number in VoteGranted may be 1 for yes, or name the server that has the vote.

        For example, 0 is a yes for server 0 in the second reading. Until the run has shown which reading is right,
        a number counts only where both agree.
        """
        as_flag, value = messages.flag(reply, "granted"), messages.number(reply, "granted")
        if value is None or self.one_means_yes:
            return as_flag
        names_the_candidate = value == self.source
        return as_flag if as_flag == names_the_candidate else None

    def acknowledged_by(self, reply: Any) -> int:
        """Return the last index that a reply answers for, if it accepts: the request's, or less if it says so."""
        if self.prev_index is None or self.last_index is None:
            return self.last_index or 0
        return messages.acknowledged(self.prev_index, self.last_index, reply)


class Handling(msgspec.Struct, eq=False, weakref=True):
    """One run of a handler: for the request itself, or for a duplicate.

    Attributes:
        delivery: The arrival of the request; its sending, if the trace shows a reply but no arrival.
        is_duplicate: Whether the request is a duplicate, or arrives after its call has failed. The reply is then not
            sent.
        reply: The event at which the handler returned; None while it runs.
        reply_term: The term in the reply.
        is_accepted: Whether the reply grants the vote, or accepts the entries. None for requests of other kinds.
    """

    call: Call
    delivery: RpcDelivered | RpcSent
    is_duplicate: bool
    reply: RpcReplied | None = None
    reply_term: int | None = None
    is_accepted: bool | None = None
    _acknowledged_index: int | None = None

    @property
    def last_event(self) -> RpcReplied | RpcDelivered | RpcSent:
        return self.reply or self.delivery

    @property
    def is_outdated(self) -> bool:
        """Whether the reply has a later term than the request."""
        return self.reply_term is not None and self.call.term is not None and self.reply_term > self.call.term

    @property
    def is_yes_or_own_vote(self) -> bool:
        """Whether server 1 has answered a candidate with 1, before the run has shown what that number means."""
        if self.is_accepted is not None or self.reply is None:
            return False
        return self.call.target == messages.number(self.reply.reply, "granted") == 1

    @property
    def success(self) -> bool | None:
        """The reply's flag of that meaning, for any request: some Rafts add one to the reply to InstallSnapshot."""
        if self.call.kind is MessageKind.APPEND_ENTRIES or self.reply is None:
            return self.is_accepted
        return messages.flag(self.reply.reply, "success")

    @property
    def acknowledged_index(self) -> int:
        """The last index that a reply to AppendEntries answers for; 0 unless it accepts."""
        if self._acknowledged_index is None:  # several oracles ask in turn
            if not self.is_accepted or self.reply is None:
                return 0
            self._acknowledged_index = self.call.acknowledged_by(self.reply.reply)
        return self._acknowledged_index


# Calls that can be held against Figures 2 and 13 field by field, because all of their fields can be read.

_NAMED_ENTRY = {
    MessageKind.REQUEST_VOTE: ("last_log_index", "last_log_term"),
    MessageKind.APPEND_ENTRIES: ("prev_index", "prev_term"),
    MessageKind.INSTALL_SNAPSHOT: ("included_index", "included_term"),
}
"""The fields by which each request names one entry of the log."""


class PaperCall(Call, eq=False, kw_only=True):
    """One of the paper's three requests, whose term and place in the log are known.

    A PreVote is none, nor is a piece of a snapshot before the last: ``Offset=0, Done=false`` installs nothing.

    Attributes:
        named_index: The candidate's last entry, the entry before the new ones, or the last entry of the snapshot.
        named_term: The term of that entry.
        covered_index: The last index that the request brings or vouches for.
        inferred_entries: For entries that cannot be read, what an instrumented run knows of them from the sender's log.
    """

    if TYPE_CHECKING:
        kind: MessageKind
        term: int
    named_index: int
    named_term: int
    covered_index: int
    inferred_entries: dict[int, SentEntry] | None = None

    @property
    def brought_entries(self) -> dict[int, SentEntry]:
        """By index, the entries that the request shows, or else those that were inferred."""
        return self.inferred_entries or self.entries()

    @property
    def reply_fields(self) -> Any:
        """The fields of the reply that was sent; None if there is no such reply."""
        return None if self.reply is None else self.reply.reply


def as_paper_call(call: Call, *, has_commands: bool) -> PaperCall | None:
    """Return a call that has just begun as a ``PaperCall``; None if it is none.

    Args:
        has_commands: Whether any leader of the run accepts a command.
    """
    if call.kind is None or call.term is None or call.proves_nothing or call.may_bring_data:
        return None
    args = call.request.args
    index, term = (messages.prefixed_number(args, meaning) for meaning in _NAMED_ENTRY[call.kind])
    covered = None if index is None else _covered_index(call, index)
    if index is None or term is None or covered is None:
        if has_commands or not _speaks_of_no_log(call, call.kind):
            return None
        index = term = covered = 0
    return PaperCall(**asdict(call), named_index=index, named_term=term, covered_index=covered)


def _covered_index(call: Call, named_index: int) -> int | None:
    request = call.request
    if call.is_snapshot and messages.is_piece_of_snapshot(request.args):
        return None
    if not call.is_append:
        return named_index
    if messages.key_of(request.args, "entries") is None and _hides_something(call):
        return None
    carried = messages.entry_range(request)
    return None if carried is None else carried[1]


def _speaks_of_no_log(call: Call, kind: MessageKind) -> bool:
    """In part A, a lab has no log yet, and its requests may have no fields for one. They speak of an empty log."""
    if call.is_snapshot or _hides_something(call):
        return False
    args = call.request.args
    names_an_entry = any(messages.number(args, meaning) for meaning in _NAMED_ENTRY[kind])
    return not names_an_entry and not messages.field(args, "entries")


def _hides_something(call: Call) -> bool:
    return messages.hides_something(call.request.method, call.request.args, is_reply=False)


class MessageOutline(NamedTuple):
    """What tells a request or a reply from others of its method, for those who only ask how usual a message is.

    It needs no earlier event, so it can be read from the middle of a run.

    Attributes:
        shape: For each flag whether it is set, and for each list whether it has items, whatever they mean.
        changes_members: Whether its last entry is a configuration.
    """

    term: int | None
    shape: tuple[bool, ...]
    changes_members: bool


def outline_of(message: Any) -> MessageOutline:
    """Return the outline of a request's arguments, or of a reply."""
    values = message.values() if type(message) is dict else ()
    shape = tuple([bool(each) for each in values if type(each) in (bool, list)])
    entries = field(message, "entries")
    last_command = field(entries[-1], "command") if type(entries) is list and entries else None
    return MessageOutline(number(message, "term"), shape, configuration_in(last_command) is not None)
