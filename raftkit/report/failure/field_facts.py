"""The row ``fields`` of a failure.

The last screen has only the facts that the cause or its line depends on, and fields that have never changed.
``raftkit why`` shows the others, too.
"""

import re
from collections.abc import Sequence
from pathlib import PurePosixPath

from raftkit.model import MOST_FIELD_FACTS, Code, FieldFact
from raftkit.report.failure.source_listing import path_from_here
from raftkit.report.log_view import cells
from raftkit.support.text import sanitize_line

WIDEST_FACT = 200
_LONG_PREFIX = re.compile(r"^\w{8,}\.")
"""``persistentState.Term`` can do without its first part, while ``log.Base`` cannot."""
_LONG_KEY = re.compile(r"(?<=\[\d{4})\d{6,}(?=\])")
"""The first digits are enough to recognize the random number of a clerk."""
_INNER_NAME = re.compile(r"(?<=\])(?:\.\w+)+\.(?=\w)")
"""``shards[0].data.values["x"]`` can do without ``data`` if the line has no room otherwise."""
_INDEX = " at index "
_MICROSECONDS = re.compile(r"(?<=\.\d{3})\d{1,3}(?=s$)")


def telling_facts(facts: Sequence[FieldFact], code: Code | None) -> list[FieldFact]:
    """Return the facts for the last screen. A write in the excerpt comes last, or not at all if it has its values."""
    shown = {(line.file, line.line): line.values for line in code.excerpt or code.lines} if code else {}
    # Further down, a field that has never changed is mostly one that this test does not need.
    telling = (
        each
        for at, each in enumerate(facts)
        if not each.is_background and (each.file or at < MOST_FIELD_FACTS)
    )
    news = (each for each in telling if shown.get((each.file, each.line)) != each.text.partition(" at t=")[0])
    return sorted(news, key=lambda each: (each.file, each.line) in shown)


def is_behind_hint(fact: FieldFact, code: Code) -> bool:
    """Whether a hint's line reads this field. ``if index < rf.floor`` may be right, and ``floor`` wrong."""
    place = code.file, code.line
    if not (code.is_hint and fact.file) or (fact.file, fact.line) == place:
        return False
    marked = (line.text for line in code.excerpt or code.lines if (line.file, line.line) == place)
    return any(re.search(rf"\.{re.escape(fact.name)}(?!\w)", text) for text in marked)


def fact_lines(
    facts: Sequence[FieldFact], label: str = "", width: int = WIDEST_FACT, spec: str = ""
) -> list[str]:
    """Return one line for each fact, safe to print. The first begins with the label, and the others stand below it."""
    return [
        (" " * len(label) if number else label) + _fact_line(fact, width - len(label), spec)
        for number, fact in enumerate(facts)
    ]


def _fact_line(fact: FieldFact, room: int, spec: str) -> str:
    """``S1 commitIndex  2 → 3 at t=1.045s, raft.go:838 in commit``, or as much of that as there is room for."""
    name = short_name = fact.name
    if fact.server is not None:
        name, short_name = f"S{fact.server} {name}", f"S{fact.server} {_LONG_PREFIX.sub('', name)}"
    if _INDEX in fact.text:  # of a service, which may have both currentConfig.Num and previousConfig.Num
        short_name = name
    short_name = _LONG_KEY.sub("…", short_name)
    place = f", {PurePosixPath(fact.file).name}:{fact.line}" if fact.file else ""
    function = f" in {fact.function}" if fact.function else ""
    values = fact.text.partition(" at t=")[0].partition(_INDEX)[0]
    path = f", {path_from_here(fact.file, spec)}:{fact.line}" if fact.file and spec else place
    rounded = _MICROSECONDS.sub("", fact.text)
    with_path = [
        (name, fact.text + path + function),
        (name, rounded + path + function),
        (name, rounded + path),
    ]
    for parts in (
        *(with_path if path != place else ()),
        (name, fact.text + place + function),
        (short_name, fact.text + place + function),
        (short_name, rounded + place + function),
        (short_name, fact.text + place),
        (short_name, rounded + place),
        (short_name, fact.text.partition(" at t=")[0] + place),
        (short_name, values + place),
        (_INNER_NAME.sub("…", short_name), values + place),
    ):
        line = "  ".join(map(sanitize_line, parts))
        if cells.width(line) <= room:
            return line
    # The start of a file's name is enough, but only with its line.
    number = f":{fact.line}" if fact.file else ""
    start = cells.chop(line, room - 1 - len(number))[0]
    if number and len(start) > len(line) - len(sanitize_line(place)) + len(", "):
        return f"{start}…{number}"
    return cells.chop(line, room - 1)[0] + "…"
