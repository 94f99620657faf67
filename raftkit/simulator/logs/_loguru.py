"""Takes the records of loguru, and leaves out the parts of its sinks that need a real machine."""

from functools import partial
from typing import Any

from raftkit.simulator.logs._records import LibraryCall, LogRecord, RecordCatcher, level_of_number

_CALL_KEY = "raftkit_call"
"""loguru gives the same dict to each handler, so this entry tells later handlers that the record has been taken."""
_FILE_CARE = ("rotation", "retention", "compression", "watch")
"""Options of a file sink that would look at the file, which does not exist."""


def connect_handlers(handler_class: Any, records: RecordCatcher) -> None:
    """Each sink has one such handler. It applies the sink's level and filter, and then writes."""
    init, emit = handler_class.__init__, handler_class.emit

    def init_without_queue(handler: Any, **options: Any) -> None:
        # The queue is one of multiprocessing, and its thread would change the run.
        init(handler, **options | {"enqueue": False})

    def emit_record(handler: Any, record: dict[str, Any], *args: Any) -> None:
        if _CALL_KEY not in record:
            record[_CALL_KEY] = LibraryCall(_from_loguru(record), is_writing=True)
        records.write_record(record[_CALL_KEY], partial(emit, handler, record, *args))

    handler_class.__init__, handler_class.emit = init_without_queue, emit_record


def connect_files(sink_class: Any) -> None:
    """The lines of a file sink go into the trace, so it needs no folder and is never rotated."""
    init = sink_class.__init__

    def init_plain_file(sink: Any, path: Any, **options: Any) -> None:
        init(sink, path, **{name: value for name, value in options.items() if name not in _FILE_CARE})

    sink_class.__init__ = init_plain_file
    sink_class._create_dirs = lambda sink, path: None


def _from_loguru(record: dict[str, Any]) -> LogRecord:
    fields = dict(record["extra"])
    if record["exception"]:
        fields["exc_info"] = tuple(record["exception"])
    number = record["level"].no
    return LogRecord(level_of_number(number), record["message"], fields, number)
