"""Keeps track of what the messages that raftkit cannot read may have told each server.

The oracles first judge a run as if there were no such messages. Only when they find a violation do they ask whether
one could explain it. If so, they assume that it did, call ``assume``, and go on. The result then lists their check as
skipped. If not, the violation fails the test. So an unrelated RPC costs a correct Raft no check, and hides no bug
silently.

An unread message is assumed to do the most that it can:

- It tells its receiver everything that its sender knew, including what the sender had heard from others.
- It brings any entry or snapshot if it has room for one. Otherwise it brings only an entry whose command is one of
  its numbers or labels.

But a message cannot bring an entry if the very same payload was sent before that entry existed. That excludes a status
line that never changes. The trace shows when ``start`` returned, which may be after the entry was sent. So the time
that counts is an earlier one: the first request for a vote in the entry's term.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from raftkit.model import NotJudged
from raftkit.oracles.shared.event_names import unread
from raftkit.trace import RpcReplied, RpcSent, Started
from raftkit.trace.calls import Call, may_hold_entries, plain_values
from raftkit.trace.messages import AppendRequest

MOST_NAMED = 4
"""A report names at most this many kinds of unread messages."""
READERS_OF_ENTRIES = (
    "log_matching",
    "consistency_check",
    "up_to_date",
    "saved_first",
    "leader_completeness",
    "commit_safety",
    "promises_kept",
    "one_change",
    "members_from_log",
)
"""The oracles that miss something if entries travel in a message that raftkit cannot read."""
_PLAIN_TYPES = (int, float, str)
_LONGEST_COMPARED_BYTES = 2048
"""A longer message always counts as new: the trace may have only the beginning of its bytes."""
_MARKS_OF_GAPS = ("…", "cannot be shown")
"""These stand for the parts of a message that the trace lacks."""


class UnknownMessages:
    """The unread messages of one Raft group, and the assumptions that the oracles have made about them."""

    def __init__(self) -> None:
        self._names: dict[str, None] = {}
        # By receiver and server: the latest time, in ns, as of which the receiver may know that server's state.
        self._heard: dict[int, dict[int, int]] = {}
        # By receiver, when the newest of its messages with room for entries was first sent, by any server.
        self._newest_data_ns: dict[int, int] = {}
        self._first_sent_ns: dict[str, int] = {}  # by the contents of such a message
        self._election_ns: dict[int, int] = {}  # by term, the first request for a vote
        # The numbers and labels that each server has got.
        self._values: dict[int, set[Any]] = defaultdict(set)
        self._commands: dict[tuple[int, int], Any] = {}  # by index and term, from readable requests
        self._started: dict[int, list[Any]] = defaultdict(list)  # the accepted commands, by term
        self._has_read_entries = False
        self._assumptions: dict[str, dict[str, None]] = {}  # the oracles that have made each

    # -- events --------------------------------------------------------------------

    def on_started(self, event: Started) -> None:
        """Note a command that a leader has accepted."""
        self._started[event.term].append(event.command)

    def on_vote_request(self, term: int, at_ns: int) -> None:
        """Note that the election of a term has begun."""
        self._election_ns.setdefault(term, at_ns)

    def on_new_entries(self, append: AppendRequest) -> None:
        """Note the entries that a leader sends for the first time, in a readable request."""
        self._has_read_entries = True
        if not self._heard:
            return  # most runs have no unread message, and need not pay for this table
        for offset, term in enumerate(append.terms):
            self._commands[append.prev_index + 1 + offset, term] = append.commands[offset]

    def on_delivered(self, call: Call) -> None:
        """Take a request that has reached its receiver, if it cannot be read or lacks its commit index."""
        if call.append is not None:
            self._pass_on(call.request, call.source, call.target)
        elif is_unknown(call):
            self._pass_on(call.request, call.source, call.target)
            if may_hide_entries(call):
                self._note_data(call.target, call.request, call.request.args)
            else:
                self._values[call.target].update(plain_values(call.request.args))

    def on_answered(self, call: Call, reply: RpcReplied) -> None:
        """Take a reply that has reached the caller."""
        if call.append is not None or call.ballot is not None:
            is_unread = call.is_accepted is None
        elif call.is_snapshot:
            is_unread = call.reply_term is None or is_unknown(call)
        else:
            is_unread = is_unknown(call)
        if is_unread:
            self._pass_on(reply, call.target, call.source)
            if may_hold_entries(reply.reply):
                self._note_data(call.source, reply, reply.reply)
            else:
                self._values[call.source].update(plain_values(reply.reply))

    def _pass_on(self, message: RpcSent | RpcReplied, sender: int, receiver: int) -> None:
        """Let the receiver of a message know what its sender knows."""
        if len(self._names) <= MOST_NAMED:
            self._names[unread(message)] = None

        heard = self._heard.setdefault(receiver, {})
        passed_on = self._heard.get(sender, {}) | {sender: message.at_ns}
        for server, at_ns in passed_on.items():
            heard[server] = max(at_ns, heard.get(server, at_ns))

    def _note_data(self, receiver: int, message: RpcSent | RpcReplied, payload: Any) -> None:
        """Note a request or a reply that has room for entries."""
        first_sent_ns = message.at_ns
        if message.bytes <= _LONGEST_COMPARED_BYTES:
            contents = repr((payload, message.bytes))
            if not any(mark in contents for mark in _MARKS_OF_GAPS):
                first_sent_ns = self._first_sent_ns.setdefault(contents, first_sent_ns)
        self._newest_data_ns[receiver] = max(first_sent_ns, self._newest_data_ns.get(receiver, 0))

    # -- questions -----------------------------------------------------------------

    def heard_by(self, server: int) -> dict[int, int]:
        """Return whose state a server may know from unread messages, each with the latest time of that state."""
        return self._heard.get(server, {})

    def has_got_data(self, server: int) -> bool:
        """Return whether a server has got an unread message with room for entries or a snapshot."""
        return server in self._newest_data_ns

    def may_have_brought(self, server: int, index: int, term: int) -> bool:
        """Return whether an unread message may have brought a server this entry."""
        values = self._values.get(server)
        if not values and not self.has_got_data(server):
            return False
        if not self._has_read_entries:
            # This Raft may send all entries in its own way, and a no-op has no command to look for.
            return True
        if (index, term) in self._commands:
            commands = [self._commands[index, term]]
        else:
            commands = self._started.get(term, [])
        if self.has_got_data(server) and self._may_exist_at(self._newest_data_ns[server], term, commands):
            return True
        if not values:
            return False
        # A command that is a record may have been sent field by field.
        return any(type(command) not in _PLAIN_TYPES or command in values for command in commands)

    def _may_exist_at(self, at_ns: int, term: int, commands: list[Any]) -> bool:
        """Return whether an entry of this term, or any entry with one of these commands, may have existed at a time."""
        # A term without a known election, such as that of a fixed first leader, may have begun at any time.
        if self._election_ns.get(term, 0) <= at_ns:
            return True
        for command in commands:
            if command not in self._started.get(term, []):
                return True  # the Raft has made it, as a no-op, so it may be the same in every term
            for other_term, started in self._started.items():
                if self._election_ns.get(other_term, 0) <= at_ns and command in started:
                    return True
        return False

    # -- assumptions ---------------------------------------------------------------

    def assume(self, observation: str, oracles: Iterable[str]) -> None:
        """Record that some oracles have accepted an observation only because of an unread message."""
        self._assumptions.setdefault(observation, {}).update(dict.fromkeys(oracles))

    def not_judged(self, oracles: Iterable[str]) -> tuple[NotJudged, ...]:
        """Return the assumptions that concern any of these oracles."""
        names = list(self._names)
        listed = ", ".join(names[:MOST_NAMED]) + (", …" if names[MOST_NAMED:] else "")
        found = []
        for observation, affected in self._assumptions.items():
            skipped = tuple(name for name in oracles if name in affected)
            if skipped:
                instead = f"{observation} (not read: {listed})"
                found.append(
                    NotJudged(
                        what="only messages that raftkit can read",
                        instead=instead,
                        oracles=skipped,
                        to_find_out="turn off the messages that raftkit cannot read, and run the test again",
                    )
                )
        return tuple(found)


def is_unknown(call: Call) -> bool:
    """Return whether a request, and its reply, may do something that the oracles cannot see."""
    if call.is_probe or call.is_surely_pre_vote:
        return False
    if call.is_vote_request:
        return call.term is None
    if call.is_snapshot:
        return call.last_index is None
    return call.append is None


def may_hide_entries(call: Call) -> bool:
    """Return whether a request for which ``is_unknown`` holds has room for entries or a snapshot."""
    if call.may_bring_data or call.is_snapshot:
        return True
    return call.is_append and (not call.may_be_heartbeat or may_hold_entries(call.request.args))
