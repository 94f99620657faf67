"""Chooses the lines that are shown, and writes their values beside them."""

import re

from raftkit.explain.watched.finding import Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, Write
from raftkit.explain.watched.lines.execution import Execution, Statement
from raftkit.explain.watched.lines.omitted import WAITS, instead_of
from raftkit.explain.watched.lines.program import Program, mentions
from raftkit.explain.watched.lines.slice import Link
from raftkit.explain.watched.lines.taken import slice_of_taken
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.records import SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.model import Code, SourceLine

MOST_LINES = 7
LINES_OF_A_STATEMENT = 3
LONGEST_LINE = 200
MOST_VALUES = 4
_GO = {"True": "true", "False": "false", "None": "nil"}


def code_of(history: History, step: Taken | Omitted, about: str) -> Code | None:
    """Return the line to blame for a step, among the lines that explain it."""
    program, life = Program(history.recording), step.place.life
    execution = Execution(history.recording, life)
    taken = step if isinstance(step, Taken) else instead_of(history, program, execution, step, about)
    found = taken and slice_of_taken(program, execution, taken, about)
    if not found:
        return None
    blamed, links = (
        found[0],
        sorted(found[1].links.values(), key=lambda link: (link is not found[0], link.cost)),
    )
    shown: dict[tuple[str, int], SourceLine] = {}
    stack, began = found[1].stack, dict[str, tuple[int, int]]()
    for link in links:
        site, numbers = link.statement.site, _lines(link)
        new = [(site.file, number, site.function) for number in numbers if (site.file, number) not in shown]
        if mentions(WAITS + "|uniform|randint|intn", site.calls):
            constants = filter(None, (program.definition(name, site.file) for name in site.reads))
            new += [(file, number, "") for file, number in constants if (file, number) not in shown][:2]
        if len(shown) + len(new) > MOST_LINES:
            continue
        if (
            site.function in stack
        ):  # sources of values, then callers before callees, then what these have asked
            began[site.function] = 1, -stack.index(site.function)
        began.setdefault(site.function, (2 * (site.kind is SiteKind.RETURN), link.statement.position))
        for file, number, function in new:
            text = "".join(program.sources.get(file, [])[number - 1 : number])[:LONGEST_LINE]
            values = _values(life, link.statement) if function and number == numbers[0] else ""
            values = (
                re.sub(r"\b(True|False|None)\b", lambda word: _GO[word[0]], values)
                if file.endswith(".go")
                else values
            )
            shown[file, number] = SourceLine(
                file=file, line=number, function=function, text=text, values=values
            )
    lines = sorted(
        shown.values(),
        key=lambda each: (began.get(each.function, (0, 0)), each.function, each.file, each.line),
    )
    site = blamed.statement.site
    return Code(file=site.file, line=_lines(blamed)[0], function=site.function, lines=tuple(lines))


def _lines(link: Link) -> range:
    site = link.statement.site
    if link.part and site.last_line - site.line >= LINES_OF_A_STATEMENT - 1 and link.part.line > site.line:
        return range(link.part.line, link.part.line + 1)
    is_whole = site.last_line - site.line < LINES_OF_A_STATEMENT or site.kind is SiteKind.CONDITION
    return range(
        site.line, min(site.last_line if is_whole else site.line, site.line + LINES_OF_A_STATEMENT - 1) + 1
    )


def _values(life: Life, statement: Statement) -> str:
    """What a statement wrote; or else its outcome, and what it compared or computed."""
    for variable in Field:
        write = life.last_write(variable, statement.position)
        if (
            write
            and write.stack[:1] == (statement.number,)
            and (write.thread, write.at_ns) == (statement.thread, statement.at_ns)
        ):
            return _change(write)
    if (ran := statement.ran) is None:
        return ""
    telling = [
        (text, value)
        for text, value in ran.values
        if not (text.isupper() or text.lower() == str(value).lower())
    ]
    values = ", ".join(
        f"{text} = {value}" if text != "return" else f"→ {value}" for text, value in telling[:MOST_VALUES]
    )
    return ": ".join(filter(None, ("" if ran.outcome is None else str(ran.outcome), values)))[:LONGEST_LINE]


def _change(write: Write) -> str:
    old, new = write.old, write.new
    if isinstance(new, Entries):
        counts = [
            each.runs[-1][0] + 1 if isinstance(each, Entries) and each.runs else 0 for each in (old, new)
        ]
        return f"length {counts[0]} → {counts[1]}"
    if isinstance(new, dict):
        changed = [peer for peer in new if write.concerns(peer)]
        if len(changed) == 1 and changed[0] in (old or {}):
            return f"[{changed[0]}]: {old[changed[0]]} → {new[changed[0]]}"
        return f"→ {list(new.values())}"[:LONGEST_LINE]
    return f"{old} → {new}"
