"""Why a server applied what it should not: the message that it believed, or what a restart had left it."""

from collections.abc import Sequence

from raftkit.evidence import LateIndex
from raftkit.model import LATE_INDEX_NS, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import entry_at
from raftkit.report.explain.causes._append_calls import (
    AppendCall,
    append_calls,
    commits_told,
    delivered_to,
    own_term,
)
from raftkit.report.explain.causes._failed_save import cut_after_failed_save
from raftkit.report.explain.causes._lost_snapshot import cause_of_lost_snapshot
from raftkit.report.explain.causes._skipped_index import skipped_index
from raftkit.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    RpcDelivered,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.messages import MessageKind, field, kind_of, message_name, number


def another_command(events: Sequence[Event], last: Applied) -> Cause:
    """Return why a server applied another command than the first at an index, where a message tells that."""
    calls = delivered_to(events, last.server)
    told = next((call for call in reversed(calls) if call.commit >= last.index), None)
    if why := _commit_from_other_message(events, last, calls):
        return why
    if restarted_ns := _restart_since(events, last.server, told):
        return Cause(
            f"S{last.server} at its restart, t={seconds(restarted_ns)}: it treated index {last.index} as committed "
            "before a leader had said so",
            "do not save commit_index; after a restart, set it to the snapshot's last index, or to 0",
        )
    carried = next((c for c in reversed(calls) if c.accepted and entry_at(c.request, last.index)), None)
    if carried is not None:
        sent = field(entry_at(carried.request, last.index), "command")
        if sent != last.command:
            who = f"S{last.server} at t={seconds(carried.replied_ns or 0)}"
            return Cause(
                f"{who}: it accepted {short_repr(sent)} for index {last.index}, but has {short_repr(last.command)} "
                "there",
                "put the first new entry at prev_log_index + 1, not at the end of the log",
            )
    if told is None:
        return UNKNOWN
    who = f"S{last.server} at t={seconds(told.replied_ns or told.delivered_ns or 0)}"
    source = f"an {message_name(told.request.method)} from S{told.source}"
    if told.last < last.index:
        return Cause(
            f"{who}: it used leader_commit={told.commit} of {source}. That message ends at index {told.last}. Later "
            f"entries in the log of S{last.server} may differ from the leader's",
            "set commit_index to min(leader_commit, index of the last new entry)",
        )
    if told.replied_ns is not None and not told.accepted:
        return Cause(
            f"{who}: it used leader_commit={told.commit} of {source}, though it refused that message",
            "use leader_commit only if the log matches at prev_log_index",
        )
    prev_term, own = number(told.request.args, "prev_term"), own_term(events, calls, last.server, told.prev)
    if own is not None and prev_term not in (None, own):
        return Cause(
            f"{who}: it accepted {source} with prev_log_index {told.prev} and prev_log_term {prev_term}, but its own "
            f"entry there has term {own}",
            "refuse if your entry at prev_log_index does not have the term prev_log_term",
        )
    return UNKNOWN


def _commit_from_other_message(events: Sequence[Event], last: Applied, calls: Sequence[AppendCall]) -> Cause:
    """A message that is no AppendEntries told the commit index, and the server had not accepted the log so far."""
    if calls and calls[-1].accepted and calls[-1].last >= last.index:
        return UNKNOWN
    since_ns = (calls[-1].delivered_ns or 0) if calls else 0
    sent: dict[int, RpcSent] = {}
    for event in events:
        if type(event) is RpcSent and event.target == last.server and kind_of(event.method) is None:
            sent[event.call] = event
        elif type(event) is RpcDelivered and event.at_ns > since_ns and (message := sent.get(event.call)):
            commit = number(message.args, "commit") or 0
            if commit >= last.index and field(message.args, "prev_index") is None:
                return Cause(
                    f"S{last.server} at t={seconds(event.at_ns)}: it used the commit index {commit} in "
                    f"{message.method} from S{message.source}. This message does not compare the two logs",
                    "commit only entries that are known to match the leader's",
                )
    return UNKNOWN


def _restart_since(events: Sequence[Event], server: int, told: AppendCall | None) -> int:
    """When a server restarted since a leader told it what is committed; 0 if it did not, or has led since then."""
    told_ns = 0 if told is None else told.delivered_ns or 0
    restarts = [
        e.at_ns for e in events if type(e) is ServerCreated and e.server == server and e.incarnation > 1
    ]
    if not restarts or restarts[-1] < told_ns:
        return 0
    has_led = any(
        call.source == server and call.request.at_ns > restarts[-1] for call in append_calls(events)
    )
    return 0 if has_led else restarts[-1]


def out_of_order(events: Sequence[Event], last: Applied, late: LateIndex | None = None) -> Cause:
    """Return why a server left a gap or went back; ``late`` says whether what is missing came later."""
    server, index = last.server, last.index
    restart, applied, applied_ns, restored, had_snapshot, waiting = None, 0, 0, (0, 0), 0, (0, 0)
    for event in events:
        if event is last:
            break
        match event:
            case ServerCreated() if event.server == server and event.incarnation > 1:
                restart, applied, waiting = event, 0, (0, 0)
            case Restored() if event.server == server:
                restored = event.incarnation, event.index
            case Applied() if event.server == server:
                applied, applied_ns = event.index, event.at_ns
            case SnapshotApplied() if event.server == server:
                applied, applied_ns, had_snapshot = event.index, event.at_ns, max(had_snapshot, event.index)
            case SnapshotTaken() if event.server == server:
                had_snapshot = max(had_snapshot, event.index)
            case RpcSent() if (
                event.target == server and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT
            ):
                waiting = number(event.args, "included_index") or 0, event.at_ns
    who = f"S{server} at t={seconds(last.at_ns)}"
    if late is not None and late.delay_ns is not None:
        return skipped_index(events, last, applied, late)
    if restart is not None and not applied:
        if lost := cut_after_failed_save(events, restart, index) or cause_of_lost_snapshot(events, restart):
            return lost
        restarted = f"S{server} restarted at t={seconds(restart.at_ns)}"
        if restored[0] == restart.incarnation:
            restarted += f" with a snapshot up to index {restored[1]}, and applied index {index}"
            if index <= restored[1]:
                return Cause(
                    f"{restarted} again",
                    "after a restart, set last_applied and commit_index to the snapshot's last index",
                )
            return Cause(f"{restarted} next", "save the log and the snapshot that belongs to it in one call")
        if had_snapshot:
            return Cause(
                f"{restarted} without a snapshot, and applied index {index} first. Before the restart, it had a "
                f"snapshot up to index {had_snapshot}",
                "pass the snapshot to each save, even if only the log has changed",
            )
        return Cause(
            f"{restarted} without a snapshot. It must apply index 1 first, but it began with index {index}",
            "after a restart, set last_applied to the snapshot's last index, or to 0",
        )
    if index > applied + 1 and waiting[0] > applied:
        return Cause(
            f"{who}: it applied index {index} after index {applied}. It had not given its service the snapshot up to "
            f"index {waiting[0]}. That snapshot was sent at t={seconds(waiting[1])}",
            "let one thread put snapshots and entries into apply_ch, in order",
        )
    if index > applied + 1:
        # Who applies up to such a commit index goes on behind it; the message may have come just before ``applied``.
        ahead = [
            call
            for call in delivered_to(events, server)
            if call.commit > applied and call.commit > (call.last if call.accepted else applied)
            if call.commit + 1 == index and (call.delivered_ns or 0) >= applied_ns - LATE_INDEX_NS
        ]
        beyond = next((call for call in ahead if call.accepted), ahead[0] if ahead else None)
        if beyond is None:
            return skipped_index(events, last, applied, late)
        how = f"ends at index {beyond.last}" if beyond.accepted else "it refused"
        return Cause(
            f"{who}: it applied index {index} after index {applied}. At t={seconds(beyond.delivered_ns or 0)}, it got "
            f"leader_commit={beyond.commit} in an {message_name(beyond.request.method)} that {how}",
            "set commit_index to min(leader_commit, index of the last new entry)",
        )
    again = f"{who}: it applied index {index} again"
    told = commits_told(events, server)
    reached = next((number for number, (_, commit) in enumerate(told) if commit >= applied), len(told))
    back = next(((at_ns, commit) for at_ns, commit in told[reached:] if commit < applied), None)
    if back is None:
        return Cause(f"{again}. At t={seconds(applied_ns)}, it had already reached index {applied}")
    return Cause(
        f"{again}; a late message at t={seconds(back[0])} may have set commit_index back to {back[1]}",
        "change commit_index only if the new value is larger",
    )


def applied_again(events: Sequence[Event]) -> Cause:
    """Return which command is in the log twice, though a leader took it once."""
    taken: dict[str, int] = {}
    places: dict[tuple[int, int, str], int] = {}
    for event in events:
        if type(event) is Started and event.accepted:
            taken[repr(event.command)] = taken.get(repr(event.command), 0) + 1
        elif type(event) is Applied:
            place = event.server, event.incarnation, repr(event.command)
            first = places.setdefault(place, event.index)
            if first != event.index and taken.get(place[2]) == 1:
                return Cause(
                    f"S{event.server} at t={seconds(event.at_ns)}: it applied {short_repr(event.command)} at index "
                    f"{event.index}. It had already applied this command at index {first}, though start() accepted "
                    f"the command only once",
                    "only start() may append a command: a leader that sends an entry again must not append it again",
                )
    return UNKNOWN


def applied_elsewhere(events: Sequence[Event]) -> Cause:
    """Return which command was applied at an index that no start() had told for it."""
    told: dict[str, dict[int, Started]] = {}
    for event in events:
        if type(event) is Started and event.accepted:
            told.setdefault(repr(event.command), {})[event.index] = event
        elif type(event) is Applied:
            places = told.get(repr(event.command), {})
            if places and event.index not in places:
                start = list(places.values())[-1]
                return Cause(
                    f"S{start.server} at t={seconds(start.at_ns)}: start() returned index {start.index} for "
                    f"{short_repr(start.command)}, but this command was applied at index {event.index}",
                    "start() must return the index of the new entry; the first index is 1",
                )
    return UNKNOWN


def numbered_twice(events: Sequence[Event]) -> Cause:
    """Return which index a leader gave to two commands of its term."""
    taken: dict[tuple[int, int, int], Started] = {}
    for event in events:
        if type(event) is Started and event.accepted:
            first = taken.setdefault((event.server, event.term, event.index), event)
            if first is not event:
                return Cause(
                    f"S{event.server} at t={seconds(event.at_ns)}: start() returned index {event.index} for "
                    f"{short_repr(event.command)}, but had already returned it for {short_repr(first.command)}",
                    "choose the index and append the entry under one lock, without releasing it in between",
                )
    return UNKNOWN
