"""Refusals that do not say the refuser's own term: an old leader or candidate never learns of the new one from them."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.model import seconds
from raftkit.paper_rules import TERMS
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import granted, is_vote, succeeded, term_of
from raftkit.trace import Event, RpcDelivered, RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.messages import message_name
from raftkit.trace.terms import TermEvidence, term_evidence

OWN_TERM = "put your own current_term into each reply, not the term of the request"


@dataclass(slots=True)
class _Refusals:
    """What one server refused another in one term.

    Attributes:
        own: The refuser's own term: the one that it had shown before the first request arrived.
        said: The term that its replies say.
    """

    request: RpcSent
    first: RpcReplied
    asked_in: int
    own: TermEvidence
    said: int
    count: int = 0

    def cause(self) -> Cause:
        """Return which server cannot learn of which term."""
        refuser, asker, own = f"S{self.first.target}", f"S{self.first.source}", self.own.term
        name = message_name(self.first.method)
        role = "candidate" if is_vote(self.first.method) else "leader"
        what = (
            f"{self.count:,} {name}" if self.count > 1 else f"an {name}" if name[0] in "AI" else f"a {name}"
        )
        replies = "The replies say" if self.count > 1 else "The reply says"
        return Cause(
            f"{refuser} has been in term {own} since t={seconds(self.own.by.at_ns)}. It refused {what} from {asker}, "
            f"{role} of term {self.asked_in}. {replies} term {self.said}, not {own}, so {asker} cannot learn "
            f"that there is a term {own}",
            OWN_TERM,
            TERMS,
            (
                Proof(self.own.by, f"{refuser} {self.own.deed.replace('server ', 'S')}: it is in term {own}"),
                Proof(self.request, f"{asker} → {refuser}  {name}, term {self.asked_in}"),
                Proof(
                    self.first, f"{refuser} → {asker}  refused; the reply says term {self.said}, not {own}"
                ),
            ),
        )


class _Terms:
    """Follows the terms that servers show, and finds replies that say less.

    Attributes:
        found: Such refusals by refuser, asker and the asker's term.
        last: The key of each server's last refusal, with whatever term.
    """

    def __init__(self, events: Sequence[Event]) -> None:
        self.found: dict[tuple[int, int, int], _Refusals] = {}
        self.last: dict[int, tuple[int, int, int]] = {}
        self._reached: dict[int, TermEvidence] = {}
        self._asked: dict[int, tuple[RpcSent, TermEvidence | None]] = {}
        self._at_arrival: dict[int, TermEvidence] = {}
        for event in events:
            shown = None
            match event:
                case RpcSent():
                    shown = term_evidence(event)
                    self._asked[event.call] = event, shown
                case RpcDelivered() if event.target in self._reached:
                    self._at_arrival.setdefault(event.call, self._reached[event.target])
                case RpcReplied() if event.call in self._asked:
                    request, asked = self._asked[event.call]
                    shown = term_evidence(event, asked)
                    if not succeeded(event) and not granted(event):
                        self._refused(event, request)
                case ServerCrashed():
                    self._reached.pop(event.server, None)
                case _:
                    shown = term_evidence(event)
            known = None if shown is None else self._reached.get(shown.server)
            if shown is not None and (known is None or shown.term > known.term):
                self._reached[shown.server] = shown

    def _refused(self, event: RpcReplied, request: RpcSent) -> None:
        asked_in = term_of(request.args)
        if asked_in is None:
            return
        key = self.last[event.target] = event.target, event.source, asked_in
        own, said = self._at_arrival.get(event.call), term_of(event.reply)
        if own is not None and said is not None and max(said, asked_in) < own.term:
            self.found.setdefault(key, _Refusals(request, event, asked_in, own, said)).count += 1


def cause_of_old_replies(events: Sequence[Event]) -> Cause:
    """Return who refuses most with an earlier term than its own."""
    found = _Terms(events).found.values()
    return max(found, key=lambda refusals: refusals.count).cause() if found else UNKNOWN


def cause_of_old_reply(events: Sequence[Event], server: int) -> Cause:
    """Return whether a server's last refusal was such a one."""
    terms = _Terms(events)
    refusals = terms.found.get(terms.last.get(server, (-1, -1, -1)))
    return UNKNOWN if refusals is None else refusals.cause()
