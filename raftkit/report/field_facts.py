"""The row ``fields`` of a failure."""

from collections.abc import Sequence
from pathlib import PurePosixPath

from raftkit.model import MOST_FIELD_FACTS, FieldFact
from raftkit.report.log_view import cells
from raftkit.support.text import sanitize_line

WIDEST_FACT = 200


def fact_lines(facts: Sequence[FieldFact], label: str = "", width: int = WIDEST_FACT) -> list[str]:
    """Return one line for each fact, safe to print. The first begins with the label, and the others stand below it."""
    return [
        (" " * len(label) if number else label) + _fact_line(fact, width - len(label))
        for number, fact in enumerate(facts[:MOST_FIELD_FACTS])
    ]


def _fact_line(fact: FieldFact, room: int) -> str:
    """``S1 commitIndex  2 → 3 at t=1.045s, raft.go:838 in commit``. Without room, the function goes, then the time."""
    name = fact.name if fact.server is None else f"S{fact.server} {fact.name}"
    place = f", {PurePosixPath(fact.file).name}:{fact.line}" if fact.file else ""
    function = f" in {fact.function}" if fact.function else ""
    for text in (fact.text + place + function, fact.text + place, fact.text.partition(" at t=")[0] + place):
        line = f"{sanitize_line(name)}  {sanitize_line(text)}"
        if cells.width(line) <= room:
            return line
    return cells.chop(line, room - 1)[0] + "…"
