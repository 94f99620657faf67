"""Says which values a statement has compared, computed or written."""

import re

from raftkit.invariants.recording.execution import Statement
from raftkit.invariants.recording.incarnation import Life, Write
from raftkit.invariants.recording.log import Entries
from raftkit.invariants.recording.program import LONGEST_LINE
from raftkit.invariants.recording.variables import Field

MOST_VALUES = 4
_GO = {"True": "true", "False": "false", "None": "nil"}


def values_text(life: Life, statement: Statement, write: Write | None = None) -> str:
    """Return the values, spelled as in the statement's language. ``write`` is the one to tell, if it made several."""
    values = _change(write) if write else _values(life, statement)
    is_go = statement.site.file.endswith(".go")
    return re.sub(r"\b(True|False|None)\b", lambda word: _GO[word[0]], values) if is_go else values


def _values(life: Life, statement: Statement) -> str:
    """Say what a statement wrote; or else its outcome, and what it compared or computed."""
    if write := _write_by(life, statement):
        return _change(write)
    if (ran := statement.ran) is None:
        return ""
    telling = [
        f"→ {value}" if text == "return" else f"{text} = {value}"
        for text, value in ran.values
        if not (text.isupper() or text.lower() == str(value).lower())  # a constant says its own value
    ]
    outcome = "" if ran.outcome is None else str(ran.outcome)
    return ": ".join(filter(None, (outcome, ", ".join(telling[:MOST_VALUES]))))[:LONGEST_LINE]


def _write_by(life: Life, statement: Statement) -> Write | None:
    """Return the write of a Raft variable that this very run of a statement has made, if any."""
    this_run = (statement.number,), statement.thread, statement.at_ns
    for variable in Field:
        write = life.last_write(variable, statement.position)
        if write and (write.stack[:1], write.thread, write.at_ns) == this_run:
            return write
    return None


def _change(write: Write) -> str:
    """Say how a write has changed its variable: ``3 → 4``, ``length 5 → 2``, or ``[1]: 7 → 8`` for one server."""
    old, new, first_id = write.old, write.new, write.life.first_id
    if isinstance(new, Entries):
        return f"length {len(old) if isinstance(old, Entries) else 0} → {len(new)}"
    if not isinstance(new, dict) and write is write.life.writes[write.variable][0]:
        return f"→ {new}"  # the field did not exist before
    if not isinstance(new, dict):
        return f"{old} → {new}"
    changed = [*filter(write.concerns, new)]
    if len(changed) == 1 and changed[0] in (old or {}):
        return f"[{changed[0] + first_id}]: {old[changed[0]]} → {new[changed[0]]}"
    return f"→ {list(new.values())}"[:LONGEST_LINE]
