"""Why no leader lasts: servers refuse votes that they must grant."""

from collections.abc import Sequence

from raftkit.model import SECOND, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, succeeded, term_of
from raftkit.trace import Event, RpcReplied, RpcSent, Started
from raftkit.trace.messages import entry_range, number, parse_vote_request

WINDOW_NS = 10 * SECOND
"""How far back from the end one looks."""
MANY = 2
"""Once may be an accident."""


def cause_of_unrest(events: Sequence[Event]) -> Cause:
    """Return who refused its vote without a reason, and how often."""
    requests: dict[int, RpcSent] = {}
    voted = set[tuple[int, int]]()
    heard: dict[int, int] = {}  # by server: when it last obeyed a leader
    logs: dict[int, tuple[int, int]] = {}  # by server: term and index of its last entry, as far as that shows
    refused = list[str]()
    since_ns = events[-1].at_ns - WINDOW_NS if events else 0
    for event in events:
        match event:
            case Started() if event.accepted:
                logs[event.server] = event.term, event.index
            case RpcSent() if is_append(event.method):
                requests[event.call] = event
            case RpcSent() if is_vote(event.method):
                requests[event.call] = event
                server, term = event.source, term_of(event.args) or 0
                logs[server] = _last_entry(event)
                voted.add((server, term))
            case RpcReplied() if (request := requests.get(event.call)) and is_append(event.method):
                if succeeded(event):
                    heard[event.target] = event.at_ns
                    carried = entry_range(request)
                    if carried and carried[1] >= carried[0]:
                        logs[event.target] = max(
                            logs.get(event.target, (0, 0)), (term_of(request.args) or 0, carried[1])
                        )
            case RpcReplied() if request := requests.get(event.call):
                voter, term = event.target, term_of(request.args) or 0
                if granted(event):
                    voted.add((voter, term))
                elif event.at_ns >= since_ns and parse_vote_request(request) is not None:
                    own_term = term_of(event.reply)
                    who = f"S{voter} at t={seconds(event.at_ns)}: it did not vote for S{event.source} in term {term}"
                    if own_term is not None and own_term < term:
                        text = f"{who}, and stayed in term {own_term}"
                    elif (
                        (voter, term) not in voted
                        and own_term in (None, term)
                        and _last_entry(request) >= logs.get(voter, (0, 0))
                    ):
                        text = f"{who}, though it had not voted in that term yet"
                    else:
                        continue
                    if voter in heard:
                        text += f"; the last message from a leader had come at t={seconds(heard[voter])}"
                    refused.append(text)
    if len(refused) < MANY:
        return UNKNOWN
    return Cause(
        f"{refused[-1]} (servers refused {len(refused)} votes without a good reason)",
        "vote for the first candidate of a new term, if its log is up-to-date",
    )


def _last_entry(request: RpcSent) -> tuple[int, int]:
    """Term and index of a candidate's last entry."""
    return number(request.args, "last_log_term") or 0, number(request.args, "last_log_index") or 0
