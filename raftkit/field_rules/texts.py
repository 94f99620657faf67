"""Words that several rules share."""

from raftkit.trace.calls import Call


def field_text(call: Call, key: object) -> str:
    """``server 1 sends AppendEntries with PrevLogTerm = -1``. Of a field that is no number, only the name is told."""
    args = call.request.args
    sends = f"server {call.source} sends {call.kind.value if call.kind else 'a request'}"
    if type(key) is not str or type(args) is not dict or key not in args:
        return f"{sends} with a field that contradicts its own state"
    return f"{sends} with {key} = {args[key]}" if type(args[key]) is int else f"{sends} with wrong {key}"


def log_text(end: tuple[int, int]) -> str:
    """Describe a log by the term and the index of its last entry."""
    term, index = end
    return f"a log that ends at index {index} of term {term}" if index else "an empty log"
