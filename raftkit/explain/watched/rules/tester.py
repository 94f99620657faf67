"""``get_state`` and ``start`` tell the server's own term and role, and ``start`` tells where the command is."""

from collections.abc import Iterator

from raftkit.explain.watched.breaches import DELAY, Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Omitted, Taken, never
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import TraceMark
from raftkit.explain.watched.variables import LEADER, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import Started, StateRead

STEADY_NS = LATE_INDEX_NS // 4
"""An answer may be this much older than the moment at which it is given."""


def answers(history: History) -> Iterator[Finding]:
    """Yield the answers that contradict a term and a role which have not just changed."""
    accepted_ns = max(
        (each.at_ns for each in history.events if type(each) is Started and each.accepted), default=-1
    )
    for place in history.emitted:
        event, state = place.event, place.state
        if not isinstance(event, StateRead | Started) or state.term is None:
            continue
        writes = (place.life.last_write(variable, place.position) for variable in (Field.TERM, Field.ROLE))
        if any(write and write.at_ns > place.at_ns - STEADY_NS for write in writes):
            continue
        method, leads = (
            ("get_state()", event.leader) if isinstance(event, StateRead) else ("start()", event.accepted)
        )
        said, step = f"{place.who} said in {method} {place.when} that", Taken(place)
        if state.role == LEADER and not leads:
            if isinstance(event, StateRead) or event.at_ns > accepted_ns:  # a leader may refuse for a while
                text = f"{said} it does not lead, but it is the leader of term {state.term}"
                yield Finding(Breach.WRONG_ANSWER, text, step, ONCE_NS, DELAY)
        elif (leads or isinstance(event, StateRead)) and event.term != state.term:
            yield Finding(
                Breach.WRONG_ANSWER, f"{said} its term is {event.term}, but it is {state.term}", step
            )
        elif leads and state.role not in (None, LEADER):
            yield Finding(Breach.WRONG_ANSWER, f"{said} it leads, but it is a {state.role}", step)
        elif isinstance(event, Started) and leads and history.layout.counts_commands:
            yield from _misplaced(place, event.index, f"{said} the command has index {event.index}")


def _misplaced(place: TraceMark, index: int, said: str) -> Iterator[Finding]:
    write = place.life.last_write(Field.LOG, place.position)
    if write and write.thread == place.thread and (log := write.state.log):
        if log.last != index:
            yield Finding(Breach.WRONG_ANSWER, f"{said}, but it has put it at index {log.last}", Taken(place))
    elif delay := never(place, lambda state: state.log is None or state.log.last >= index):
        text = f"{said}, but its log never reaches that index"
        yield Finding(Breach.WRONG_ANSWER, text, Omitted(place, (Field.LOG,)), delay, DELAY)
