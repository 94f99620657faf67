"""Finds the roster's row of each person in a download, and knows a roster's headings and cells in several languages.

Headings depend on the course system and its language, so people are looked up in every column. The column in which most
of them are found counts. A number alone is no proof: groups, accounts and student cards all have small numbers.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from raftkit.commands.grade.submissions.submission import Person, folded
from raftkit.commands.grade.tables import letters_of, words_of

_NUMBER = re.compile(r"(?:\D+ |#)?(?P<number>\d+)(?:\.0+)?")
"""Moodle has ``Participant 12``, Brightspace ``#12``, and a spreadsheet makes ``12.0`` of it."""
_NOT_IN_FILE_NAMES = re.compile(r"""&?amp;|[&<>"`|':\\/*?]""")
"""What Moodle removes from a group's name. It escapes ``&`` first, so that ``amp;`` stays in the folder's name."""
_ABOUT_THE_LAB = re.compile(
    r"""\b(?:
        (?:lab|raft|hw|homework|assignment|project|submission|solution|final|late) (?:\ ?\d\d?[a-d]?)?
        | [pv]\d\d? | \d[a-d] | 20\d\d | (?:6\ ?)?(?:824|5840)
    )\b""",
    re.VERBOSE,
)
"""What students add to the name of their file: ``lab 2``, ``v3``, ``2a``, the year, or the number of MIT's course."""
LEAST_DIGITS = 4
"""A shorter number in a file's name may be that of a team or of an attempt."""
HEADINGS = {
    "id": (
        "id",
        "identifier",
        "sid",
        "student id",
        "user id",
        "orgdefinedid",
        "id number",
        "identifier number",
        "identifiant",
        "identificador",
    ),
    "login": ("sis login id", "username", "user name", "login", "login id", "github_username"),
    "email": ("email", "email address", "e-mail", "e-mail address", "e-mail-adresse"),
    "name": (
        "student",
        "name",
        "full name",
        "student name",
        "vollständiger name",
        "nombre completo",
        "nom complet",
    ),
    "first": ("first name", "firstname", "given name", "vorname", "nombre", "prénom"),
    "last": ("last name", "lastname", "surname", "family name", "nachname", "apellido(s)", "nom de famille"),
    "group": ("group", "gruppe", "grupo", "groupe", "groep", "gruppo", "grupa"),
    "grade": (
        "grade",
        "points",
        "score",
        "bewertung",
        "punkte",
        "note",
        "calificación",
        "nota",
        "cijfer",
        "ocena",
    ),
    "maximum": (
        "maximum grade",
        "max grade",
        "maximum points",
        "beste bewertung",
        "bestwertung",
        "höchstbewertung",
    ),
}
"""Headings, in small letters, of what is read; a column that is not among them is found by its cells."""
STATUS = (
    "status",
    "statut",
    "estado",
    "estatus",
    "estat",
    "stato",
    "durum",
    "статус",
    "ステータス",
    "状态",
    "상태",
)
DUE_DATE = ("due date", "fälligkeitsdatum")
NO = ("no", "nein", "non", "nee", "não", "nie", "nej", "hayır", "нет", "否", "아니오")
NO_MARK = ("-", "needs grading", "in progress")
"""What Moodle's and Blackboard's gradebooks have in place of an empty cell."""
NOT_PEOPLE = ("points possible", "student, test", "test student", "manual posting")


@dataclass(frozen=True, slots=True, kw_only=True)
class RosterRow:
    """One person in a roster. A field is empty if the roster has no column for it.

    Attributes:
        identifiers: Its numbers, logins and addresses. Canvas has two numbers.
        cells: All cells; those of the points and the group are empty.
    """

    name: str
    number: str
    login: str
    email: str
    group: str
    identifiers: tuple[str, ...]
    cells: tuple[str, ...]

    def has_name_of(self, person: Person) -> bool:
        """Whether the row has this person's name, login or address. One name may have more words than the other."""
        known = [text for text in (person.name, person.login, person.email) if letters_of(text)]
        if any(
            same(text) == same(cell)
            for same in (words_of, letters_of)
            for text in known
            for cell in (self.name, *self.cells)
        ):
            return True
        return _is_part(self.name, person.name) or _is_part(person.name, self.name)


_Columns = Callable[[Mapping[int, RosterRow]], Iterator[dict[int, str]]]


def _is_part(name: str, other: str) -> bool:
    """Whether a name of several words is within another: ``Jane Doe`` in ``Team Red-Jane Doe``, or ``doejane``."""
    words = words_of(name).split()
    return len(words) > 1 and (
        set(words) <= set(words_of(other).split()) or sorted("".join(words)) == sorted(letters_of(other))
    )


def number_in(text: str) -> str:
    """Return the number in a cell, or nothing."""
    match = _NUMBER.fullmatch(text.strip())
    return match["number"] if match else ""


def group_name(text: str) -> str:
    """Return a group's name in a form that is equal for Moodle's worksheet and Moodle's folders."""
    return folded(_NOT_IN_FILE_NAMES.sub("", text).replace("_", " "))


def rows_by_number(people: Sequence[Person], rows: Mapping[int, RosterRow]) -> dict[str, int]:
    """Return the row that has each person's number in the column of numbers, whatever name it has."""
    wanted = {person.key: [number_in(person.id)] for person in people}
    return _unique(wanted, {place: row.number for place, row in rows.items()})


def find_rows(
    people: Sequence[Person], rows: Mapping[int, RosterRow], *, are_repositories: bool
) -> dict[str, int]:
    """Return rows by people's keys: by a number next to the person's name, or else by login, address or name."""
    by_key = {person.key: person for person in people}
    found: dict[str, int] = {}
    ways: tuple[tuple[Callable[[Person], Sequence[str]], Callable[[str], str], _Columns], ...] = (
        (lambda person: [person.id], _number_or_text, _all_columns),
        (lambda person: [person.login], str.casefold, _all_columns),
        (lambda person: [person.email], str.casefold, _all_columns),
        # No login has a space. Names come before other columns, one of which may name each student's partner.
        (lambda person: [person.name] if " " in person.name else [], words_of, _name_column),
        (
            lambda person: _ends(person.name) if are_repositories else [person.name],
            str.casefold,
            _all_columns,
        ),
        (lambda person: [person.name], words_of, _all_columns),
        (lambda person: [person.name], letters_of, _all_columns),
    )
    for known, same, columns_of in ways:
        wanted = {key: [same(text) for text in known(one)] for key, one in by_key.items() if key not in found}
        taken = set(found.values())
        best: dict[str, int] = {}
        for column in columns_of({place: row for place, row in rows.items() if place not in taken}):
            here = _unique(wanted, {place: same(text) for place, text in column.items()})
            if same is _number_or_text:
                here = {key: place for key, place in here.items() if rows[place].has_name_of(by_key[key])}
            best = max(best, here, key=len)
        found |= best
    return found


def _name_column(rows: Mapping[int, RosterRow]) -> Iterator[dict[int, str]]:
    yield {place: row.name for place, row in rows.items()}


def _all_columns(rows: Mapping[int, RosterRow]) -> Iterator[dict[int, str]]:
    for column in zip(*(row.cells for row in rows.values()), strict=True):
        yield dict(zip(rows, column, strict=True))
    yield {place: row.number for place, row in rows.items()}
    yield from _name_column(rows)


def rows_in_file_names(
    people: Sequence[Person], rows: Mapping[int, RosterRow], found: Mapping[str, int]
) -> dict[str, int]:
    """Return rows for people who are not yet ``found``, and whose files have names such as ``jmueller_lab2``.

    Exactly one row must have all words that are not about the lab: any other word may name a partner, or a student who
    is not listed. The words must also include that row's whole number, login, address or name.
    """
    rows_with_word = defaultdict(set)
    for place, row in rows.items():
        for word in _words(" ".join((row.name, *row.identifiers))):
            rows_with_word[word].add(place)

    guesses = {}
    for person in people:
        if person.key in found or person.login or person.number:  # an earlier roster knows who it is
            continue
        words = _words(_ABOUT_THE_LAB.sub(" ", re.sub(r"[\W_]+", " ", folded(person.name))))
        if not words:
            continue
        places = set.intersection(*sorted((rows_with_word[word] for word in words), key=len))
        if len(places) == 1 and _is_named_in(rows[place := places.pop()], words):
            guesses[person.key] = place
    claims = Counter([*found.values(), *guesses.values()])
    return {key: place for key, place in guesses.items() if claims[place] == 1}


def _is_named_in(row: RosterRow, words: set[str]) -> bool:
    texts = [text for text in (row.name, *row.identifiers) if not text.isdigit() or len(text) >= LEAST_DIGITS]
    return any(own and own <= words for own in map(_words, texts))


def _words(text: str) -> set[str]:
    return set(words_of(text.replace("_", " ")).split())


def _unique(wanted: Mapping[str, Sequence[str]], column: Mapping[int, str]) -> dict[str, int]:
    """Match people and rows by a text that exactly one row has, and exactly one person wants."""
    count = Counter(column.values())
    row_of = {text: place for place, text in column.items() if text and count[text] == 1}
    found = {
        key: places[0]
        for key, texts in wanted.items()
        if (places := [row_of[text] for text in texts if text in row_of])
    }
    claims = Counter(found.values())
    return {key: place for key, place in found.items() if claims[place] == 1}


def _number_or_text(text: str) -> str:
    return number_in(text) or text.strip().casefold()


def _ends(name: str) -> list[str]:
    """Return the possible logins in the name of a repository, such as ``lab2-some-login``, the longest first."""
    parts = name.split("-")
    return ["-".join(parts[place:]) for place in range(len(parts))]
