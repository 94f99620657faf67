"""Finds the place in a constructor for a field that is never set, or for a loop that is never started."""

from dataclasses import replace

from raftkit.invariants.recording.execution import Execution, Statement
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END
from raftkit.invariants.recording.program import mentions
from raftkit.model import Code

LAST_STATEMENTS = 5
_KINDS_OF_FIELD = (
    "^(peers|me|persister|applych.*)$",
    "commit|applied",
    "next|match",
    "cond|^mu|lock|wake",
    "time|tick|deadline",
    "term|vote|^logs?$|role|state",
    "ch(an)?$",
)
"""A constructor mostly sets the fields of one kind together."""


def constructor_statements(execution: Execution) -> list[Statement]:
    """Return the statements that a constructor itself has run, the latest first. It may have crashed."""
    life = execution.life
    if life.born:
        statements = execution.before_in_thread(life.born.position, life.born.thread)
    else:
        statements = execution.before_in_thread(END, life.turns[0][1].thread if life.turns else -1)
    return [each for each in statements if each.depth == 1]


def place_for_fields(execution: Execution, names: set[str]) -> list[Statement]:
    """Return the constructor's statement beside which these fields would be set; none if it sets no field."""
    own = constructor_statements(execution)
    setting = [each for each in own if any(not part.is_local for part in each.site.assigns)]
    kind = next((each for each in _KINDS_OF_FIELD if mentions(each, names)), "")
    alike = [each for each in setting if mentions(kind, [part.name for part in each.site.assigns])] or setting
    return alike[len(alike) // 2 :][:1]


def with_end_of_constructor(history: History, code: Code) -> Code:
    """Add to the head of a function that nothing calls the lines where a Raft restores its state and starts loops."""
    ran = [
        each
        for life in history.lives[:1]
        for each in constructor_statements(Execution(history.recording, life))
    ]
    places = sorted({(each.site.file, each.site.line, each.site.function) for each in ran})[-LAST_STATEMENTS:]
    lines = (*code.lines[:2], *(history.program.line(*place) for place in places))
    excerpt = tuple(replace(line, rank=rank) for rank, line in enumerate(lines))
    return replace(code, excerpt=excerpt, in_full=excerpt)
