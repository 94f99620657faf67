"""Finds the timeouts in a run's trace whose length could matter.

A follower draws a timeout at each heartbeat, and nearly all of them are replaced before even the shortest could end.
Their lengths change nothing. What counts is a timeout after which a server neither leads nor hears from a leader.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence

from raftkit.cluster import place_in_order
from raftkit.commands.explore.bounds import Bounds
from raftkit.commands.explore.planned_run import TIMEOUT, Story, Strike
from raftkit.model import MS, TIMEOUT_LENGTHS
from raftkit.simulator import FIRST_DRAW_NS
from raftkit.trace import Event, RpcDelivered, RpcReplied, RpcSent, TimeoutDrawn
from raftkit.trace.messages import MessageKind, kind_of, number

FROM_A_LEADER = (MessageKind.APPEND_ENTRIES, MessageKind.INSTALL_SNAPSHOT)


def find_other_timeouts(events: Sequence[Event], story: Story, bounds: Bounds) -> list[Strike]:
    """Return each later timeout that could end, once for each length that it does not have.

    The strike's time is the earliest at which the timeout could end; until then, all lengths give the
    same run.
    """
    shortest_ns = bounds.shortest_ms * MS
    contacts = _contacts_with_leaders(events)
    last_draws = {
        (event.server, event.at_ns // MS): event.at_ns
        for event in events
        if isinstance(event, TimeoutDrawn) and event.at_ns >= FIRST_DRAW_NS
    }
    strikes = []
    for (server, drawn_ms), drawn_ns in last_draws.items():
        ends_ns = drawn_ns + shortest_ns
        is_replaced = bisect_right(contacts[server], drawn_ns) != bisect_right(contacts[server], ends_ns)
        if is_replaced or ends_ns > events[-1].at_ns:
            continue
        strikes += [
            Strike(
                at_ns=ends_ns,
                kind=f"{TIMEOUT} {length}",
                target=f"S{server} at {drawn_ms}ms",
                text=f"S{server} picks its {length} timeout",
                step={"server": str(server), "at": f"{drawn_ms}ms", "length": length},
                began_ns=drawn_ns,
            )
            for length, place in TIMEOUT_LENGTHS.items()
            if place != place_in_order(story.order, server)
        ]
    return strikes


def _contacts_with_leaders(events: Sequence[Event]) -> defaultdict[int, list[int]]:
    """List for each server, in order, when it acted as a leader or heard from a leader whose term it accepted."""
    terms = {event.call: number(event.args, "term") for event in events if isinstance(event, RpcSent)}
    refused = {
        (event.call, event.copy)
        for event in events
        if isinstance(event, RpcReplied) and (number(event.reply, "term") or 0) > (terms[event.call] or 0)
    }
    contacts = defaultdict(list)
    for event in events:
        if isinstance(event, RpcSent | RpcDelivered) and kind_of(event.method) in FROM_A_LEADER:
            if isinstance(event, RpcSent):
                contacts[event.source].append(event.at_ns)
            elif (event.call, event.copy) not in refused:
                contacts[event.target].append(event.at_ns)
    return contacts
