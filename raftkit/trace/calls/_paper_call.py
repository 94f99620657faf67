"""Calls that can be held against Figures 2 and 13 field by field, because all of their fields can be read."""

from typing import TYPE_CHECKING, Any

from msgspec.structs import asdict

from raftkit.trace import messages
from raftkit.trace.calls._call import Call, SentEntry
from raftkit.trace.messages import MessageKind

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
