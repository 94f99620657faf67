"""Words that several rules share."""

from raftkit.trace import Applied
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory


def field_text(call: Call, key: object) -> str:
    """``server 1 sends AppendEntries with PrevLogTerm = -1``. Of a field that is no number, only the name is told."""
    args = call.request.args
    sends = f"server {call.source} sends {call.kind.value if call.kind else 'a request'}"
    if type(key) is not str or type(args) is not dict or key not in args:
        return f"{sends} with a field that contradicts its own state"
    return f"{sends} with {key} = {args[key]}" if type(args[key]) is int else f"{sends} with a wrong {key}"


def log_text(end: tuple[int, int]) -> str:
    """Describe a log by the term and the index of its last entry."""
    term, index = end
    return f"a log that ends at index {index} of term {term}" if index else "an empty log"


def skipped_no_op_text(history: RunHistory, applied: Applied) -> str:
    """Say that the entry before an applied one looks like a no-op (Raft §8); empty if the requests do not show that."""
    sent = {index: entry for call in history.appends for index, entry in call.entries().items()}
    skipped_index = applied.index - 1
    for index in (applied.index, applied.index - 1):  # messages may number the entries from 0
        if index not in sent or index - 1 not in sent or sent[index].command != applied.command:
            continue
        term, command = sent[index - 1]
        for start in history.starts:
            if (start.index, start.term) == (skipped_index, term) or start.command == command:
                return ""
        return f"Index {skipped_index} looks like a no-op from term {term}: no call to start() returned that entry"
    return ""
