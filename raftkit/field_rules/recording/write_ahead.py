"""Tells whether a new value went to the disk before it went to its field.

A recording has the fields at a save, and not its bytes. After ``self.save(term, candidate)``, the statement
``self.voted_for = candidate`` looks like a change that was never saved. Only the source shows that it was.
"""

from raftkit.course.syntax_tree import VARIABLE_MARK
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.life import TraceMark, Write
from raftkit.field_rules.recording.program import Program
from raftkit.field_rules.recording.records import Site
from raftkit.trace import Persisted


def is_saved_ahead(history: History, write: Write) -> bool:
    """Whether the thread of a write has given its value to a save, while it handled the same message."""
    got = write.message_at_hand()
    since_ns, since = (got.at_ns, got.position) if got else (0, 0)
    for mark in reversed(write.life.emitted_between(since_ns, write.at_ns)):
        if mark.shows(Persisted) and mark.thread == write.thread and since < mark.position < write.position:
            return _gets_value(history, mark, write)
    return False


def _gets_value(history: History, save: TraceMark, write: Write) -> bool:
    """Compare the two statements at which the ways to a save and to a write part."""
    program = history.program
    saved_at = {program.sites[number].function: program.sites[number] for number in save.stack}
    callers = (program.sites[number] for number in write.stack)
    writing = next((site for site in callers if site.function in saved_at), None)
    # With one statement on both ways, as in an event loop, the save belongs to an earlier round.
    if writing is None or (saving := saved_at[writing.function]).line >= writing.line:
        return False
    inputs = {*writing.reads} - {*history.layout.paths[write.variable].split(".")}
    has_variable = any(name.startswith(VARIABLE_MARK) for name in inputs)
    return has_variable and inputs <= _names_passed(program, saving)


def _names_passed(program: Program, site: Site) -> set[str]:
    """Return what a statement reads, and what its variables are made of: ``data = encode(vote)``, ``save(data)``."""
    fillers = (number for name in site.reads for number in program.assigning(site.function, name))
    return {*site.reads, *(name for number in fillers for name in program.sites[number].reads)}
