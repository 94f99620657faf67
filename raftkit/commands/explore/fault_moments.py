"""Finds the moments in a run's trace at which one more fault could strike, and the timeouts that could matter."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from typing import Any

from raftkit.cluster import place_in_order
from raftkit.commands.explore.bounds import BACK_AFTER_MS, Bounds, in_seconds
from raftkit.commands.explore.planned_run import TIMEOUT, Story, Strike
from raftkit.model import MS, TIMEOUT_LENGTHS
from raftkit.simulator import FIRST_DRAW_NS
from raftkit.trace import (
    Event,
    Persisted,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcFailed,
    RpcReplied,
    RpcSent,
    StepBegan,
    TimeoutDrawn,
)
from raftkit.trace.messages import MessageKind, kind_of, number, parse_append_request

REPLY_NEVER_LEFT = frozenset({"link cut while the handler ran"})
"""The reasons for a failed call whose reply never reached the network's fault rules."""


def find_strikes(events: Iterable[Event], story: Story, bounds: Bounds) -> list[Strike]:
    """Return every fault that could strike in a run, in order of time.

    Skipped are a message that repeats the previous one on its link, and everything after the heal.
    """
    kept = list(events)
    begin_ns = next((event.at_ns for event in kept if isinstance(event, StepBegan)), 0)
    found = _StrikeFinder(kept, begin_ns, story, bounds)
    for event in kept:
        if begin_ns <= event.at_ns < begin_ns + bounds.ends_ms * MS:
            found.read(event)
    return sorted(found.strikes, key=lambda strike: strike.rank)


class _StrikeFinder:
    """Counts messages and saves as the suite's own steps will."""

    def __init__(self, events: list[Event], begin_ns: int, story: Story, bounds: Bounds) -> None:
        self._begin_ns = begin_ns
        self._bounds = bounds
        # Calls over a cut link, or to a server that is down, never leave; their senders may learn that only
        # after the run's end. So collect the calls that did leave.
        self._left = {
            event.call for event in events if isinstance(event, RpcDelivered | RpcDropped | RpcDelayed)
        }
        self._unanswered = {
            event.call for event in events if isinstance(event, RpcFailed) and event.why in REPLY_NEVER_LEFT
        }
        self._lost_saves = Counter(
            int(each.target[1 : each.target.index(" ")])
            for each in story.strikes
            if each.kind == "crash before_save"
        )
        self._sent: Counter[tuple[int, int, bool]] = Counter()
        self._saved: Counter[int] = Counter()
        self._last: dict[tuple[int, int], tuple[str, Any]] = {}
        self._news: dict[int, str] = {}
        self.strikes: list[Strike] = []

    def read(self, event: Event) -> None:
        """Take the next event."""
        if isinstance(event, RpcSent) and event.call in self._left:
            self._read_request(event)
        elif isinstance(event, RpcReplied) and not event.copy and event.call not in self._unanswered:
            self._sent[event.target, event.source, True] += 1
            if name := self._news.get(event.call):
                answer = f"S{event.target}'s answer to {name}"
                self._strike_message(event.at_ns, event.target, event.source, answer, is_reply=True)
                self._strike_sender(event, answer)
        elif isinstance(event, Persisted):
            self._saved[event.server] += 1
            self._strike_save(event.at_ns, event.server)

    def _read_request(self, event: RpcSent) -> None:
        link = event.source, event.target
        self._sent[*link, False] += 1
        if self._last.get(link) == (event.method, event.args):
            return
        self._last[link] = event.method, event.args
        self._news[event.call] = name = _name(event)
        self._strike_message(event.at_ns, *link, f"{name} to S{event.target}", is_reply=False)

    def _strike_message(self, at_ns: int, sender: int, receiver: int, name: str, *, is_reply: bool) -> None:
        nth, late = self._sent[sender, receiver, is_reply], f"{self._bounds.late_ms}ms"
        later = in_seconds(self._bounds.late_ms)
        ends = {"from": f"{sender}", "to": f"{receiver}"}
        aim = {**ends, "reply": f"{is_reply}".lower(), "nth": f"{nth}"}
        ways: list[tuple[str, str, Any]] = [
            ("lost", "is lost", {"drop": aim}),
            ("late", f"arrives {later} late", {"delay": {**aim, "by": late}}),
        ]
        if not is_reply:
            copy = {"duplicate": {**ends, "nth": f"{nth}", "after": late}}
            ways.append(("twice", f"arrives again {later} later", copy))
        for kind, what, step in ways:
            target = f"{sender}>{receiver} {'reply' if is_reply else 'request'} {nth}"
            self._add(kind, at_ns, target, f"{name} {what}", step)

    def _strike_sender(self, event: RpcReplied, answer: str) -> None:
        """Cut off a request's sender once the request has been handled; other messages in flight are lost,
        too.

        The sender's calls fail quickly, as if dropped, so it is as active as usual when it is
        reconnected.
        """
        lasts = f"{self._bounds.cut_ms}ms"
        begin_us = (event.at_ns - self._begin_ns) // 1_000 + 1
        lost = {"drop": {"around": f"{event.source}", "for": lasts}}
        on_its_way = {"partition": {"shape": "isolate", "around": f"{event.source}", "for": "1ms"}}
        text = f"S{event.source} is cut off for {in_seconds(self._bounds.cut_ms)}, before {answer} arrives"
        step = {"background": "1", "steps": [{"sleep": f"{begin_us}us"}, lost, on_its_way]}
        self._add("cut", event.at_ns, f"{event.source} at {begin_us}us", text, step)

    def _strike_save(self, at_ns: int, server: int) -> None:
        """Crash a server at a save; it restarts before the others notice."""
        nth = self._saved[server]
        back = f"{(at_ns - self._begin_ns) // MS + BACK_AFTER_MS}ms"
        for when, what, count in (
            ("before_save", "before", nth + self._lost_saves[server]),
            ("after_save", "after", nth),
        ):
            crash = {"crash": {"servers": f"{server}", "when": when, "nth": f"{count}", "for": back}}
            text = f"S{server} crashes just {what} a save, and restarts {BACK_AFTER_MS} ms later"
            self._add(f"crash {when}", at_ns, f"S{server} save {nth}", text, crash)

    def _add(self, kind: str, at_ns: int, target: str, text: str, step: Any) -> None:
        if kind.partition(" ")[0] in self._bounds.kinds:
            self.strikes.append(Strike(at_ns=at_ns, kind=kind, target=target, text=text, step=step))


def _name(event: RpcSent) -> str:
    """Name a request for display."""
    kind = kind_of(event.method)
    if kind is MessageKind.REQUEST_VOTE:
        what = "vote request"
    elif kind is MessageKind.INSTALL_SNAPSHOT:
        what = "snapshot"
    elif kind is None:
        what = event.method
    else:
        append = parse_append_request(event.args)
        what = "message with entries" if append is not None and append.terms else "heartbeat"
    return f"S{event.source}'s {what}"


# This part finds the timeouts in a run's trace whose length could matter.
#
# A follower draws a timeout at each heartbeat, and nearly all of them are replaced before even the shortest could end.
# Their lengths change nothing. What counts is a timeout after which a server neither leads nor hears from a leader.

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
