"""Keeps track of what the messages that raftkit cannot read may have told each server.

The oracles first judge a run as if there were no such messages. Only when they find a violation do they ask whether
one could explain it. If so, they assume that it did, call ``assume``, and go on. The result then lists their check as
skipped. If not, the violation fails the test. So an unrelated RPC costs a correct Raft no check, and hides no bug
silently.

An unread message is assumed to do the most that it can:

- It tells its receiver everything that its sender knew, including what the sender had heard from others.
- It brings any entry or snapshot if it has room for one. Otherwise it brings only an entry whose command is one of
  its numbers or labels.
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


class UnknownMessages:
    """The unread messages of one Raft group, and the assumptions that the oracles have made about them."""

    def __init__(self) -> None:
        self._names: dict[str, None] = {}
        # By receiver and server: the latest time, in ns, as of which the receiver may know that server's state.
        self._heard: dict[int, dict[int, int]] = {}
        self._got_data: set[int] = set()  # the receivers of messages that have room for entries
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
            self._note_contents(call.target, call.request.args, has_data=may_hide_entries(call))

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
            self._note_contents(call.source, reply.reply, has_data=may_hold_entries(reply.reply))

    def _pass_on(self, message: RpcSent | RpcReplied, sender: int, receiver: int) -> None:
        """Let the receiver of a message know what its sender knows."""
        if len(self._names) <= MOST_NAMED:
            self._names[unread(message)] = None

        heard = self._heard.setdefault(receiver, {})
        passed_on = self._heard.get(sender, {}) | {sender: message.at_ns}
        for server, at_ns in passed_on.items():
            heard[server] = max(at_ns, heard.get(server, at_ns))

    def _note_contents(self, receiver: int, content: Any, *, has_data: bool) -> None:
        if has_data:
            self._got_data.add(receiver)
        else:
            self._values[receiver].update(plain_values(content))

    # -- questions -----------------------------------------------------------------

    def heard_by(self, server: int) -> dict[int, int]:
        """Return whose state a server may know from unread messages, each with the latest time of that state."""
        return self._heard.get(server, {})

    def has_got_data(self, server: int) -> bool:
        """Return whether a server has got an unread message with room for entries or a snapshot."""
        return server in self._got_data

    def may_have_brought(self, server: int, index: int, term: int) -> bool:
        """Return whether an unread message may have brought a server this entry."""
        if server in self._got_data:
            return True
        values = self._values.get(server)
        if not values:
            return False
        if not self._has_read_entries:
            return (
                True  # this Raft may send all entries in its own way, and a no-op has no command to look for
            )
        if (index, term) in self._commands:
            commands = [self._commands[index, term]]
        else:
            commands = self._started.get(term, [])
        # A command that is a record may have been sent field by field.
        return any(type(command) not in _PLAIN_TYPES or command in values for command in commands)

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
