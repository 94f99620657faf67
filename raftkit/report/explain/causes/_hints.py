"""Refusals that say from where on entries are missing: one that asks for the same again, or is taken for a match."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from raftkit.model import seconds
from raftkit.paper_rules import GO_BACK
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain.causes._append_calls import AppendCall
from raftkit.trace import Event, RpcReplied
from raftkit.trace.messages import message_name, places_to_retry

MANY = 3
"""This many equal refusals are not a coincidence."""

ASK_FOR_LESS = "when you refuse entries, ask for the entry at prev_log_index or for an earlier one"
NO_MATCH = "only a success may raise match_index; after each refusal, go back as far as the follower asks"


@dataclass(frozen=True, slots=True)
class _Refusal:
    """A refusal that asks for entries.

    Attributes:
        call: What was refused.
        index: The first entry that it asks for.
        field: The field that says so, and its value.
    """

    call: AppendCall
    reply: RpcReplied
    index: int
    field: str

    def proofs(self) -> tuple[Proof, Proof]:
        """The request and the refusal."""
        way = f"S{self.call.source} → S{self.call.target}  "
        back = f"S{self.call.target} → S{self.call.source}  "
        name = message_name(self.call.request.method)
        return (
            Proof(self.call.request, f"{way}{name} with prev_log_index {self.call.prev}"),
            Proof(self.reply, f"{back}refused, with {self.field}"),
        )


def cause_of_hint(
    events: Sequence[Event], calls: Sequence[AppendCall], refused: Sequence[AppendCall]
) -> Cause:
    """Return whose mistake it is that a leader does not go back far enough.

    Args:
        events: The run.
        calls: All AppendEntries.
        refused: What one follower has refused of one leader in one term, in the order in which it was sent.
    """
    asked = {call.request.call: call for call in refused if (call.reply_term or 0) <= call.term}
    refusals: dict[int, _Refusal] = {}
    for event in events:
        if type(event) is RpcReplied and event.call in asked and (places := places_to_retry(event.reply)):
            index, name = min((place, name) for name, place in places.items())
            refusals.setdefault(event.call, _Refusal(asked[event.call], event, index, f"{name}={index}"))
    in_order = [refusals[call] for call in asked if call in refusals]
    if cause := _same_again(in_order):
        return cause
    way = {(one.call.source, one.call.target, one.call.term) for one in in_order}
    has_matched = any(call.accepted and (call.source, call.target, call.term) in way for call in calls)
    return UNKNOWN if has_matched else _taken_for_a_match(in_order)


def _same_again(refusals: Sequence[_Refusal]) -> Cause:
    """A follower that asks for the very entries that it refuses; the leader sends them."""
    obeyed = [
        (one, then)
        for one, then in pairwise(refusals)
        if one.index == one.call.prev + 1 == then.call.prev + 1
    ]
    if len(obeyed) < MANY:
        return UNKNOWN
    first, then = obeyed[0]
    follower, leader = f"S{first.call.target}", f"S{first.call.source}"
    return Cause(
        f"Since t={seconds(first.reply.at_ns)}, {follower} has refused the entries after index {first.call.prev}. It "
        f"asks for index {first.index} ({first.field}). Because of this answer, {leader} sends the same entries again",
        ASK_FOR_LESS,
        GO_BACK,
        (*first.proofs(), *then.proofs()),
    )


def _taken_for_a_match(refusals: Sequence[_Refusal]) -> Cause:
    """A leader that has gone back as far as a refusal asked, and goes no further, though later ones ask for more."""
    lowest = min((one.call.prev for one in refusals), default=0)
    more = [one for one in refusals if one.call.prev == lowest and one.index <= lowest]
    if len(more) < MANY:
        return UNKNOWN
    first, then = more[:2]
    obeyed = next(
        (
            one
            for one in refusals
            if one.call.prev > lowest == one.index - 1 and one.call.request.at_ns < first.call.request.at_ns
        ),
        None,
    )
    if obeyed is None:
        return UNKNOWN
    follower, leader = f"S{first.call.target}", f"S{first.call.source}"
    again = Proof(then.call.request, f"{leader} → {follower}  again with prev_log_index {lowest}")
    return Cause(
        f"{follower} asks for {first.field}, but {leader} goes back only to index {lowest + 1}. That index came from "
        f"an earlier refusal. Perhaps {leader} treats that refusal as if the logs matched",
        NO_MATCH,
        GO_BACK,
        (*obeyed.proofs(), *first.proofs(), again),
    )
