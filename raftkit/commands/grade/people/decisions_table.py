"""Decisions that were typed into a spreadsheet: a row a person, a column for each thing that can be decided."""

import re
from collections.abc import Collection, Sequence
from difflib import get_close_matches
from pathlib import Path

from raftkit.commands.grade.people.matching import HEADINGS
from raftkit.commands.grade.tables import read_table
from raftkit.suite.yaml_document import Mapping, Scalar, SourceLocation, YamlNode
from raftkit.suite.yaml_document import Sequence as NodeList
from raftkit.support.text import sanitize_line

PEOPLE = (*HEADINGS["id"], *HEADINGS["login"], *HEADINGS["email"], *HEADINGS["name"], "who", "person", "key")
"""Headings of what people go by, the surest first."""
TEST = "Test"
"""How the names of tests begin."""
MOST_HEAD = 30
_NUMBER = re.compile(r"(\d+)[.,](\d+)(\s?%)?")


def decisions_in(path: Path, fields: Collection[str]) -> tuple[list[tuple[Scalar, YamlNode]], list[str]]:
    """Return the entries that a YAML file would have, and the headings of the other columns, such as ``Section``.

    ``fields`` are those of a decision.

    Raises:
        TableError: It is no table.
        SuiteError: A heading is misspelled or missing, or a decision names no student.
    """
    rows = read_table(path).rows
    head = next((row for row in range(min(MOST_HEAD, len(rows))) if _known(rows[row], fields)), None)
    if head is None:
        if not any(cell.strip() for row in rows for cell in row):
            return [], []
        raise SourceLocation(str(path), 1, 1).error(
            "there is no row with headings", advice=f"possible headings: who, {', '.join(fields)}"
        )
    headings = [_plain(cell) for cell in rows[head]]
    names = _people_columns(headings, fields)
    others = [
        column for column, text in enumerate(headings) if column not in names and _is_other(text, fields)
    ]
    entries: list[tuple[Scalar, YamlNode]] = []
    for number, row in enumerate(rows[head + 1 :], head + 2):
        place = SourceLocation(str(path), number, 1)
        said = _said(row, headings, [*names, *others], place, fields)
        if not said.entries:
            continue
        who = next((_whole(row[column]) for column in names if column < len(row) and row[column].strip()), "")
        if not who:
            raise place.error(
                "this row does not name a student", advice="write a number, login, e-mail address or name"
            )
        entries.append((Scalar(who, True, place), said))
    return entries, [headings[column] for column in others]


def _is_other(heading: str, fields: Collection[str]) -> bool:
    """A column ``pionts`` is meant to decide something, and a cell without a heading may be half of ``12,5``."""
    is_test = heading.startswith(TEST) and " " not in heading and heading not in ("Tester", "Tested")
    return bool(heading) and not is_test and not get_close_matches(heading.casefold(), fields, cutoff=0.8)


def _plain(cell: str) -> str:
    return " ".join(cell.strip("\ufeff").split())


def _known(row: Sequence[str], fields: Collection[str]) -> bool:
    return any(_plain(cell).casefold() in fields or _plain(cell).startswith(TEST) for cell in row)


def _people_columns(headings: Sequence[str], fields: Collection[str]) -> list[int]:
    """Where people are named, the surest first; the first column where no heading tells."""
    lowered = [heading.casefold() for heading in headings]
    named = [lowered.index(name) for name in PEOPLE if name in lowered and name not in fields]
    return named or [0]


def _said(
    row: Sequence[str],
    headings: Sequence[str],
    skipped: Sequence[int],
    place: SourceLocation,
    fields: Collection[str],
) -> Mapping:
    """What a row decides: its cells that are not empty."""
    said: dict[str, tuple[Scalar, YamlNode]] = {}
    tests: dict[str, tuple[Scalar, YamlNode]] = {}
    for column, cell in enumerate(row):
        text = cell.strip()
        if column in skipped or not text:
            continue
        heading = headings[column] if column < len(headings) else ""
        field, where = heading.casefold(), place.shifted(column)
        key, value = Scalar(field, True, where), Scalar(_number(text), True, where)
        if heading.startswith(TEST):
            tests[heading] = Scalar(heading, True, where), value
        elif field in ("group", "checked"):
            items = tuple(Scalar(_whole(name), True, where) for name in text.split(";") if name.strip())
            said[field] = key, NodeList(items, where)
        elif field in ("reason", "run", "attempt"):
            said[field] = key, Scalar(sanitize_line(" ".join(text.split())), True, where)
        elif field in fields and field != "tests":
            said[field] = key, value
        else:
            raise where.error(
                f"`{heading}` is not a possible heading",
                advice=f"possible headings: who, a test's name, {', '.join(one for one in fields if one != 'tests')}",
            )
    if tests:
        said["tests"] = Scalar("tests", True, place), Mapping(tests, place)
    return Mapping(said, place)


def _number(text: str) -> str:
    """``12,50`` as ``12.5``, and ``2,0`` as ``2``: spreadsheets add places, and some a comma."""
    match = _NUMBER.fullmatch(text)
    if not match:
        return text
    places = match[2].rstrip("0") if len(match[2]) != 3 else match[2]  # 1.000 may be a thousand
    return match[1] + (f".{places}" if places else "") + (match[3] or "")


def _whole(text: str) -> str:
    """Return a student's number without the decimal places that a spreadsheet adds."""
    return re.sub(r"(?<=^)(\d+)[.,]0+$", r"\1", text.strip())
