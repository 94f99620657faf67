"""Which term each server is in and what it does there, as far as its own messages show.

The implementation is never asked. A server that requests votes is a candidate, one that sends entries
or accepts commands is a leader, and the term in a reply is the replier's own.
"""

from dataclasses import dataclass

from raftkit.report.log_view.rpc_texts import APPEND, SNAPSHOT, VOTE, number, plain_fields, plain_name
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCrashed, Started, StateRead

FOLLOWER, CANDIDATE, LEADER = "follower", "candidate", "leader"
UNKNOWN = ""
"""A term in a reply does not say what the replier does in it."""


@dataclass(frozen=True, slots=True)
class TermAndRole:
    """A server's term and role."""

    term: int = 0
    role: str = UNKNOWN


class Roles:
    """Follows the events of a run."""

    def __init__(self) -> None:
        self._states: dict[int, TermAndRole] = {}
        self._stood: dict[int, int] = {}

    def term(self, server: int) -> int | None:
        """Return the term that a server has shown to be in."""
        state = self._states.get(server)
        return state.term if state else None

    def note(self, event: Event) -> tuple[int, TermAndRole] | None:
        """Take in an event; return whose state it shows to have changed, and the new state."""
        kind = type(event)
        if kind is RpcSent:
            return self._sent(event)  # type: ignore[arg-type]
        if kind is RpcReplied:
            return self._replied(event)  # type: ignore[arg-type]
        if kind is StateRead:
            return self._read(event)  # type: ignore[arg-type]
        if kind is Started and event.accepted:  # type: ignore[attr-defined]
            return self._become(event.server, TermAndRole(event.term, LEADER))  # type: ignore[attr-defined]
        if kind is ServerCrashed:
            self._forget_role(event.server)  # type: ignore[attr-defined]
        return None

    def _sent(self, event: RpcSent) -> tuple[int, TermAndRole] | None:
        method = plain_name(event.method)
        if method not in (VOTE, APPEND, SNAPSHOT):
            return None
        term = number(plain_fields(event.args), "term")
        if term is None:
            return None
        if method != VOTE:
            return self._become(event.source, TermAndRole(term, LEADER))
        if self._stood.get(event.source, -1) >= term:
            return None  # a request more in the same election, perhaps a late one
        self._stood[event.source] = term
        return self._become(event.source, TermAndRole(term, CANDIDATE))

    def _replied(self, event: RpcReplied) -> tuple[int, TermAndRole] | None:
        fields = plain_fields(event.reply)
        term = number(fields, "term")
        now = self._states.get(event.target, TermAndRole())
        if term is None:
            return None
        gave_way = (
            now == TermAndRole(term, CANDIDATE)
            and plain_name(event.method) == APPEND
            and fields.get("success")
        )
        if gave_way:
            return self._become(event.target, TermAndRole(term, FOLLOWER))
        return self._become(event.target, TermAndRole(term)) if term > now.term else None

    def _read(self, event: StateRead) -> tuple[int, TermAndRole] | None:
        now = self._states.get(event.server, TermAndRole())
        if event.leader:
            return self._become(event.server, TermAndRole(event.term, LEADER))
        if event.term > now.term or now == TermAndRole(event.term, LEADER):
            return self._become(event.server, TermAndRole(event.term, FOLLOWER))
        return None

    def _become(self, server: int, state: TermAndRole) -> tuple[int, TermAndRole] | None:
        """Change, unless it is old news: messages may be sent later than they were written."""
        now = self._states.get(server, TermAndRole())
        if (
            state == now
            or state.term < now.term
            or (state.role == CANDIDATE and now == TermAndRole(state.term, LEADER))
        ):
            return None
        self._states[server] = state
        return server, state

    def _forget_role(self, server: int) -> None:
        self._states[server] = TermAndRole(self._states.get(server, TermAndRole()).term)
