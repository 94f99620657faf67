"""The line of an event that is no part of a call: its topic, its column and its look."""

from raftkit.explain.value_text import format_value
from raftkit.explain.wording import brief_text, safe
from raftkit.model.log_topics import names_of_level
from raftkit.report.log_view.go_logs import topics_in_text
from raftkit.report.log_view.line import Line, LineStyle
from raftkit.trace import (
    Applied,
    AppliedAfterKill,
    ChangeAnswered,
    ChangeAsked,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    FileSynced,
    Held,
    LockOverCall,
    Logged,
    MembersRead,
    NetworkChanged,
    OperationCalled,
    OperationReturned,
    PartsDeclared,
    Persisted,
    PowerLost,
    Raised,
    RanOn,
    ReadBegan,
    ReadEnded,
    Restored,
    SaveFailed,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
    StepBegan,
    TestBegan,
    TestEnded,
    TimeoutDrawn,
    TransferAsked,
    UnknownEvent,
    Warned,
)
from raftkit.trace.log_lines import level_of
from raftkit.trace.messages import number

_BAD_TOPICS = frozenset({"ERRO", "ERROR", "CRITICAL"})
_LOOKS: dict[type[Event], tuple[str, LineStyle]] = {
    Persisted: ("PERS", LineStyle.QUIET),
    FileSynced: ("PERS", LineStyle.QUIET),
    PowerLost: ("PERS", LineStyle.PLAIN),
    SaveFailed: ("PERS", LineStyle.BAD),
    TimeoutDrawn: ("TIMR", LineStyle.QUIET),
    ReadBegan: ("CLNT", LineStyle.QUIET),
    ReadEnded: ("CLNT", LineStyle.PLAIN),
    Started: ("CLNT", LineStyle.PLAIN),
    TransferAsked: ("LEAD", LineStyle.PLAIN),
    StateRead: ("TEST", LineStyle.QUIET),
    ChangeAsked: ("CONF", LineStyle.PLAIN),
    ChangeAnswered: ("CONF", LineStyle.PLAIN),
    MembersRead: ("CONF", LineStyle.PLAIN),
    Applied: ("CMIT", LineStyle.PLAIN),
    SnapshotApplied: ("SNAP", LineStyle.PLAIN),
    SnapshotTaken: ("SNAP", LineStyle.PLAIN),
    AppliedAfterKill: ("WARN", LineStyle.PLAIN),
    Restored: ("SNAP", LineStyle.PLAIN),
    Logged: ("INFO", LineStyle.PLAIN),
    Raised: ("ERRO", LineStyle.BAD),
    LockOverCall: ("WARN", LineStyle.BAD),
    RanOn: ("WARN", LineStyle.BAD),
    OperationCalled: ("CLNT", LineStyle.CLIENT),
    OperationReturned: ("CLNT", LineStyle.CLIENT),
    ServerCreated: ("TEST", LineStyle.FAULT),
    ServerCrashed: ("TEST", LineStyle.FAULT),
    Connected: ("TEST", LineStyle.FAULT),
    Disconnected: ("TEST", LineStyle.FAULT),
    NetworkChanged: ("TEST", LineStyle.FAULT),
    FaultBegan: ("TEST", LineStyle.FAULT),
    FaultBit: ("TEST", LineStyle.FAULT),
    FaultEnded: ("TEST", LineStyle.FAULT),
    Held: ("TEST", LineStyle.QUIET),
    PartsDeclared: ("TEST", LineStyle.QUIET),
    TestBegan: ("TEST", LineStyle.TEST),
    StepBegan: ("TEST", LineStyle.STEP),
    Warned: ("WARN", LineStyle.FAULT),
    TestEnded: ("TEST", LineStyle.TEST),
    UnknownEvent: ("INFO", LineStyle.FAULT),
}
"""The usual topic and look of each kind of event."""


def step_line(event: Event, servers: int = 0) -> Line:
    """Return the line of an event. ``servers`` is their number if the run has clerks, too; else 0."""
    topic, look = _LOOKS[type(event)]
    text = brief_text(event, servers) if servers else brief_text(event)
    line = Line(event.at_ns, topic, text, look, getattr(event, "server", None), term=_term_of(event))
    match event:
        case Logged():
            line.topic = safe(event.topic).upper()
            line.logged = event
            line.labels = names_of_level(level_of(event)) | topics_in_text(event.text)
            line.look = LineStyle.BAD if _BAD_TOPICS & {line.topic, *line.labels} else look
        case Applied():
            line.run.append((event.index, format_value(event.command)))
        case ServerCreated() | ServerCrashed() | Connected() | Disconnected():  # these go across the page
            line.server, line.text = None, f"S{event.server} {text}"
            line.change, line.changed = text, (event.server,)
        case Started(accepted=False) | ReadEnded(index=None):
            line.look = LineStyle.QUIET
        case StepBegan() if "." in event.step:
            line.look = LineStyle.SUBSTEP
        case TestEnded() if event.verdict != "passed":
            line.look = LineStyle.FAILURE
        case UnknownEvent(fields={"server": server}) if type(server) is int and server >= 0:
            line.server, line.look = server, LineStyle.PLAIN
    return line


def _term_of(event: Event) -> int | None:
    """The term that an event itself names."""
    if isinstance(event, StateRead) or (isinstance(event, Started) and event.accepted):
        return event.term
    return number(event.fields, "term") if isinstance(event, Logged) else None
