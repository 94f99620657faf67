"""The table of a class that the course system exports: it lists the students, and takes the grades back."""

import csv
import io
import re
import unicodedata
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path

from raftkit.commands.grade.people.matching import (
    DUE_DATE,
    HEADINGS,
    NO,
    NO_MARK,
    NOT_PEOPLE,
    STATUS,
    RosterRow,
    find_rows,
    group_name,
    number_in,
    rows_by_number,
    rows_in_file_names,
)
from raftkit.commands.grade.people.moodle_dates import DateCells
from raftkit.commands.grade.submissions.submission import (
    Person,
    Submission,
    key_for,
    report_name_for,
    text_of,
)
from raftkit.commands.grade.tables import (
    TableError,
    encoding_warning,
    letters_of,
    moodle_now,
    read_table,
    without_formula,
    words_of,
)

MOST_HEAD = 30
"""Rows in which the headings are looked for: titles and dates stand above them."""
_ASSIGNMENT = re.compile(
    r"(?P<title>.+?)(?: ?\(\d+\)| \[.*| (?:Points|Numerator|Text)? ?Grade(?: <.*>)?|\|\d+)\s*"
)
_GRADE_ITEM = re.compile(r"[^:]+: (?P<title>.+) \([^()]+\)")
"""Of Moodle's gradebook: ``Assignment: Lab 2 (Real)``."""
_PARTICIPANT = re.compile(r"(?P<word>\D{3,})(?P<number>\d+)")
"""The identifier in Moodle's grading worksheet: ``Participant 12``, ``Teilnehmer/in12``."""
CANVAS_PEOPLE = (
    "student", "lastname", "firstname", "id", "sis user id", "sis login id", "integration id", "root account",
    "section",
)  # fmt: skip
"""The columns by which Canvas identifies people. Its import takes the cells of other columns as changes."""
_AMOUNT = r"\d+(?:[.,]\d+)?(?:[eE][+-]?\d\d?)?"
"""``100``, ``100,00``, or ``1.00E+02`` as a spreadsheet may write it."""
_ROUNDED = re.compile(r"\d([.,]\d+)?E\+\d+", re.IGNORECASE)
"""What a spreadsheet makes of a long number: the rest of it is lost."""


class Roster:
    """A class as its system knows it.

    Args:
        title: The rubric's: the column of that name takes the points.

    Raises:
        TableError: It is no table of people.
    """

    def __init__(self, path: Path, title: str = "") -> None:
        self._table = read_table(path, is_roster=True)
        self._head = max(range(min(MOST_HEAD, len(self._table.rows))), key=self._known_headings, default=-1)
        if self._head < 0 or not self._known_headings(self._head):
            self._head = self._first_whole_row()  # headings of a language that is not known here
        self._headings = [cell.strip().strip("\ufeff") for cell in self._table.rows[self._head]]
        self._columns = {role: self._column(names) for role, names in HEADINGS.items()}
        self._people = self._rows_of_people()
        self._refuse_rounded(path)
        self._rows: dict[int, RosterRow] = {}
        self._row_of: dict[str, int] = {}
        self._keys: set[str] = set()
        self._has_own_numbers = True
        self._grade = self._grade_column(title)
        self._first_person = min(self._people, default=len(self._table.rows))
        self._people = self._without_repeats()
        self.path = path
        self.warning = encoding_warning(path, self._table.encoding)

    def _rows_of_people(self) -> list[int]:
        """Rows of people: where others have a number or a login, a row without one is a sum or a title."""
        rows = [
            row
            for row in range(self._head + 1, len(self._table.rows))
            if any(cell.strip() for cell in self._table.rows[row])
            and not any(" ".join(cell.split()).casefold() in NOT_PEOPLE for cell in self._table.rows[row])
        ]
        known = [
            row
            for row in rows
            if any(self._cell(row, self._columns[role]) for role in ("id", "login", "email"))
        ]
        people = known or rows
        numbered = [row for row in people if re.search(r"\d", self._cell(row, self._columns["id"] or 0))]
        if numbered and numbered == people[: len(numbered)]:
            return numbered + [row for row in people[len(numbered) :] if not self._is_sum(row)]
        return people

    def _without_repeats(self) -> list[int]:
        """Return one row for each person. A student in two sections has two rows, and either may have a grade."""
        chosen: dict[object, int] = {}
        for row in self._people:
            identifiers = self._identifiers(row)
            # A name alone is not enough: two students may have the same.
            person = (words_of(self._name(row)), *map(str.casefold, identifiers)) if identifiers else row
            if person not in chosen or (self._mark(row) and not self._mark(chosen[person])):
                chosen[person] = row
        return sorted(chosen.values())

    def _identifiers(self, row: int) -> tuple[str, ...]:
        """Return the numbers, logins and addresses in a row."""
        cells = (self._cell(row, column) for column in self._identifier_columns)
        return tuple(number_in(cell) or cell for cell in cells if any(map(str.isalnum, cell)))

    @cached_property
    def _identifier_columns(self) -> list[int]:
        known = (*HEADINGS["id"], *HEADINGS["login"], *HEADINGS["email"], "sis user id")
        return [place for place, heading in enumerate(self._headings) if heading.casefold() in known]

    def _is_sum(self, row: int) -> bool:
        """Whether a row has a word such as ``Total`` in the place of a number, and nothing else that names a person."""
        roles = ("name", "first", "last", "login", "email")
        named = {self._columns[role] for role in roles} - {None} or set(range(len(self._headings)))
        cells = [self._cell(row, column) for column in named - {self._columns["id"] or 0}]
        return not self.is_github and bool(cells) and not any(map(str.isalpha, "".join(cells)))

    def _refuse_rounded(self, path: Path) -> None:
        for column in (self._columns["id"], self._columns["login"]):
            cells = [self._cell(row, column) for row in self._people]
            if found := next(filter(_ROUNDED.fullmatch, cells), ""):
                raise TableError(
                    f"{path} has the number {found}: a spreadsheet has rounded the students' numbers\n"
                    "  try: export the file again, and do not save it from a spreadsheet"
                )

    def _first_whole_row(self) -> int:
        widths = [len(row) for row in self._table.rows]
        usual = max(set(widths), key=widths.count, default=0)
        if usual < 2:
            raise TableError("the roster has no columns\n  try: the CSV file that your course system exports")
        return widths.index(usual)

    def _known_headings(self, row: int) -> int:
        known = {name for names in HEADINGS.values() for name in names}
        return len({cell.strip().strip("\ufeff").casefold() for cell in self._table.rows[row]} & known)

    def _column(self, names: Sequence[str]) -> int | None:
        folded = [heading.casefold() for heading in self._headings]
        return next((folded.index(name) for name in names if name in folded), None)

    def _cell(self, row: int, column: int | None) -> str:
        cells = self._table.rows[row]
        return cells[column].strip() if column is not None and column < len(cells) else ""

    @property
    def is_github(self) -> bool:
        """Whether it is GitHub Classroom's, which takes no points back."""
        return any(heading.casefold() == "github_username" for heading in self._headings)

    @cached_property
    def is_worksheet(self) -> bool:
        """Whether it is Moodle's grading worksheet, which has the numbers of participants."""
        found = [_PARTICIPANT.fullmatch(self._cell(row, self._columns["id"] or 0)) for row in self._people]
        words = [match["word"].strip() for match in found if match]
        return 2 * len(words) > len(found) and len(set(words)) == 1  # a row may have been added by hand

    @property
    def _is_canvas(self) -> bool:
        headings = {heading.casefold() for heading in self._headings}
        return {"id", "section"} <= headings and bool({"student", "lastname"} & headings)

    # --- the members of the class ---

    def complete(
        self, submissions: Sequence[Submission], system: str = "", claimed: Collection[str] = ()
    ) -> list[Submission]:
        """Return the class: submissions with the roster's names, and people who submitted nothing.

        Args:
            submissions: Those of the download.
            system: The course system that made the download.
            claimed: Names of files for which the staff has named the author, so that none is inferred.
        """
        is_own = {"Moodle": self.is_worksheet, "Canvas": self._is_canvas}.get(system, False)
        self._rows = {row: self._row(row, is_worksheet=is_own and system == "Moodle") for row in self._people}
        self._row_of = {}
        self._keys = {person.key for one in submissions for person in one.people}
        members = self._members(submissions) if system == "Moodle" else {}
        grouped = {row for rows in members.values() for row in rows}
        people = [person for one in submissions if one.key not in members for person in one.people]
        doubts = self._identify(people, grouped, system, is_own=is_own)
        if not system:  # the students have named the files
            submissions = self._infer_rows(submissions, people, claimed)
        # moodle.csv and canvas.csv address people by number, so they must not get the numbers of another register.
        self._has_own_numbers = (
            is_own
            or system not in ("Moodle", "Canvas")
            or any(
                one.id == self._rows[self._row_of[one.key]].number
                for one in people
                if one.key in self._row_of
            )
        )
        named = [
            self._of_group(one, members[one.key])
            if one.key in members
            else self._of_people(one, doubts, system)
            for one in submissions
        ]
        taken = set(self._row_of.values())
        absent = [row for row in self._people if row not in taken and self._any_name(row)]
        named += [Submission(people=(self._person(row),)) for row in absent]
        return sorted(_with_own_report_names(named), key=lambda one: one.student.casefold())

    @property
    def numbers(self) -> set[str]:
        """The numbers of its people."""
        return set(map(self._number, self._people))

    def has(self, person: Person) -> bool:
        """Whether a person was matched to one of its rows."""
        return person.key in self._row_of

    def date_cells(self, submission: Submission) -> dict[str, DateCells]:
        """Return what Moodle's worksheet says about the time of each author who has a row, by key."""
        columns = self._submitted_column, self._status_column, self._column(DUE_DATE)
        return {
            person.key: DateCells(*(self._cell(self._row_of[person.key], column) for column in columns))
            for person in submission.people
            if self.is_worksheet and self.has(person)
        }

    @cached_property
    def _status_column(self) -> int | None:
        """In a language that is not known here, it is the other column before the grade that has most remarks."""
        if (known := self._column(STATUS)) is not None:
            return known
        others = [place for place in range(1, self._grade or 0) if place not in self._columns.values()]
        return max(
            others,
            key=lambda place: sum(" - " in self._cell(row, place) for row in self._people),
            default=None,
        )

    @property
    def _submitted_column(self) -> int | None:
        """``Last modified (submission)``. In any language, it is the first of two that differ only in brackets."""
        starts = [_plain(text).rpartition("(")[0].strip() for text in self._headings]
        twins = (place for place, start in enumerate(starts) if start and starts.count(start) == 2)
        return self._column(["last modified (submission)"]) or next(twins, None)

    def _row(self, row: int, *, is_worksheet: bool) -> RosterRow:
        skipped = self._grade, self._columns["group"]
        cells = ["" if place in skipped else self._cell(row, place) for place in range(len(self._headings))]
        # The folder of team 8 is not the work of whoever got 8 points in another lab.
        for place in self._assignment_columns:
            if amount_in(cells[place]) is not None:
                cells[place] = ""
        number = self._number(row)
        first = self._columns["id"] or 0
        if is_worksheet and (match := _PARTICIPANT.fullmatch(cells[first])):
            cells[first], number = match["word"], match["number"]  # with hidden names, folders have this word
        login, email, group = (self._cell(row, self._columns[role]) for role in ("login", "email", "group"))
        return RosterRow(
            name=self._name(row),
            number=number,
            login=login,
            email=email,
            group=group,
            identifiers=self._identifiers(row),
            cells=tuple(cells),
        )

    def _members(self, submissions: Sequence[Submission]) -> dict[str, list[int]]:
        """Return the rows of each group that has a folder, by its key. The folder's number is that of the group."""
        rows: dict[str, list[int]] = {}
        for place, row in self._rows.items():
            if row.group:
                rows.setdefault(group_name(row.group), []).append(place)
        folders = Counter(group_name(one.student) for one in submissions)
        return {
            one.key: rows[name]
            for one in submissions
            if (name := group_name(one.student)) in rows
            and folders[name] == len({self._rows[row].group for row in rows[name]}) == 1
        }

    def _identify(
        self, people: Sequence[Person], taken: set[int], system: str, *, is_own: bool
    ) -> dict[str, str]:
        """Note each person's row. Return, by key, why a number and a name contradict each other.

        ``is_own`` says that the roster has the same numbers as the download, since ``system`` exported it.
        """
        free = {place: row for place, row in self._rows.items() if place not in taken}
        self._row_of = find_rows(people, free, are_repositories=self.is_github)
        numbered, doubts = rows_by_number(people, self._rows), {}
        matched = set(self._row_of.values())
        for person in people:
            place, found = numbered.get(person.key), self._row_of.get(person.key)
            if place is None or place == found or (found is not None and not is_own):
                continue  # if the name was found, the numbers are those of another register
            row = self._rows[place]
            # Canvas puts a group's name before the number of one member.
            is_enough = system == "Canvas" if is_own else not row.name
            if found is None and is_enough and place not in matched:
                self._row_of[person.key] = place
                continue
            if found is not None:
                matched.remove(self._row_of.pop(person.key))
            doubts[person.key] = (
                f"the number {person.id} belongs to {row.name or 'somebody else'} in {self.path.name}"
            )
        return doubts

    def _infer_rows(
        self, submissions: Sequence[Submission], people: Sequence[Person], claimed: Collection[str]
    ) -> list[Submission]:
        """Match people by a part of their file's name. Return the submissions, with a note on each such match."""
        # A claimed file still counts as a rival: a second file of that student must not become a match.
        suggested = rows_in_file_names(people, self._rows, self._row_of)
        claimed_keys = {person.key for person in people if person.names.intersection(claimed)}
        inferred = {key: row for key, row in suggested.items() if key not in claimed_keys}
        self._row_of |= inferred
        return [
            replace(one, notes=(*one.notes, f"submitted as {one.student}")) if one.key in inferred else one
            for one in submissions
        ]

    def _of_people(self, submission: Submission, doubts: Mapping[str, str], system: str) -> Submission:
        people, notes = [], []
        for person in submission.people:
            if (row := self._row_of.get(person.key)) is not None:
                people.append(self._named(person, row))
                if system == "Canvas" and self._rows[row].name and not self._rows[row].has_name_of(person):
                    notes.append(f"submitted under the name {person.name}, which may be a group")
                    people[-1] = replace(people[-1], submitted_as=person.name)
            elif person.key in doubts or system == "Moodle":  # Moodle would take a group for a participant
                aliases, doubt = (*person.aliases, person.id), doubts.get(person.key, "")
                people.append(replace(person, id="", feedback_name="", aliases=aliases, doubt=doubt))
            else:
                people.append(person)
        return replace(submission, people=tuple(people), notes=(*submission.notes, *notes))

    def _of_group(self, submission: Submission, rows: Sequence[int]) -> Submission:
        """Give a Moodle group's submission to its members. Moodle hands out reports by the participant's number."""
        (group,) = submission.people
        aliases = (group.name, self._rows[rows[0]].group, group.id, group.key)
        people = [
            replace(
                person,
                aliases=(*person.aliases, *aliases),
                feedback_name=f"{letters_of(person.name)}_{person.id}_assignsubmission_file/"
                if person.id
                else "",
            )
            # The runs are stored under the first member, who must not change if the worksheet is sorted anew.
            for person in sorted(map(self._person, rows), key=lambda person: person.key)
        ]
        return replace(submission, people=tuple(people), notes=(*submission.notes, f"group {group.name}"))

    def _person(self, row: int) -> Person:
        """Make the person of a row that no file or folder names."""
        name, known = self._any_name(row), self._rows[row]
        key = key_for("-".join(filter(None, (name, known.number or known.login))))
        if key in self._keys:  # a namesake has it, or a folder that fits two rows and must not get this one
            key = key_for(f"{key}-{known.email or row}")
        self._keys.add(key)
        self._row_of[key] = row
        return self._named(Person(name=name, key=key), row)

    def _named(self, person: Person, place: int) -> Person:
        row = self._rows[place]
        number = row.number or person.number  # GitHub's roster may have one, and the gradebook none
        return replace(
            person,
            name=row.name or person.name,
            number=number,
            report_name=report_name_for(self._any_name(place), number or row.login or row.email),
            id=person.id or (row.number if self._has_own_numbers else ""),
            login=person.login or row.login,
            email=person.email or row.email,
            aliases=(*person.aliases, row.number, person.name),
        )

    def _name(self, row: int) -> str:
        whole = self._cell(row, self._columns["name"])
        if self.is_github:
            whole = (
                self._cell(row, self._columns["id"]) or whole
            )  # the teacher's name for the student comes first
        parts = [self._cell(row, self._columns[part]) for part in ("first", "last")]
        return text_of(whole or " ".join(filter(None, parts))) if whole or any(parts) else ""

    def _any_name(self, row: int) -> str:
        others = (self._cell(row, self._columns[role]) for role in ("login", "email", "id"))
        return self._name(row) or next(filter(None, others), "")

    def _number(self, row: int) -> str:
        return number_in(self._cell(row, self._columns["id"]))

    # --- the way back ---

    def _grade_column(self, title: str) -> int | None:
        titles = [_title(text) or text for text in self._headings]
        named = [place for place, text in enumerate(titles) if title and words_of(text) == words_of(title)]
        if len(named) == 1:
            return named[0]
        if (grade := self._columns["grade"]) is not None:
            return grade
        numbered = [place for place, text in enumerate(self._headings) if _ASSIGNMENT.fullmatch(_plain(text))]
        if len(numbered) != 1 or any(self._cell(row, numbered[0]) for row in self._people):
            return None  # points of another title may be those of another lab
        return numbered[0]

    @property
    def grade_heading(self) -> str:
        """The heading of the column that takes the points; empty where it is not clear which."""
        return "" if self._grade is None else self._headings[self._grade]

    @property
    def assignments(self) -> list[str]:
        """The titles of the columns that could take points."""
        return list(filter(None, map(_title, self._headings)))

    @property
    def written_maximums(self) -> list[str]:
        """The texts that stand where the system writes its maximum."""
        column, cells = self._columns["maximum"], []
        if self._grade is not None:
            if (
                column is None
                and self.is_worksheet
                and self._grade + 1 not in (self._submitted_column, self._modified_column)
            ):
                column = (
                    self._grade + 1
                )  # in any language, Moodle puts the maximum or the scale after the grade
            above = range(self._head + 1, self._first_person)  # Canvas: "Points Possible"
            cells += [self._cell(row, self._grade) for row in reversed(above)]
            cells += re.findall(r"(?:MaxPoints:|Total Pts: )([^\s>\]]+)", self._headings[self._grade])
        return list(filter(None, cells + [self._cell(row, column) for row in self._people]))

    @property
    def max_points(self) -> float | None:
        """What the system takes at most, where the file tells."""
        return min((each for each in map(amount_in, self.written_maximums) if each is not None), default=None)

    def mark_of(self, key: str) -> str:
        """Return what the system has for this lab and the person with this key: points, a mark, or nothing."""
        return self._mark(self._row_of[key]) if key in self._row_of else ""

    def _mark(self, row: int) -> str:
        cell = self._cell(row, self._grade)
        return "" if cell.casefold() in NO_MARK else cell

    def is_locked(self, key: str) -> bool:
        """Whether Moodle says no under ``Grade can be changed``, the column before the submission's date."""
        if not (self.is_worksheet and self._submitted_column and key in self._row_of):
            return False
        column = self._column(["grade can be changed"]) or self._submitted_column - 1
        return self._cell(self._row_of[key], column).casefold() in NO

    def filled(self, points: Mapping[str, str]) -> bytes:
        """Return the file to import, in UTF-8, with the points of these people, by their keys.

        Other people and other assignments are left out: an import would overwrite their grades with old cells.

        Raises:
            TableError: It has no column for them.
        """
        if self._grade is None:
            raise TableError(
                f"{self.path} has no column for the points\n  try: use one of its headings as the rubric's title"
            )
        of_row = {self._row_of[key]: text for key, text in points.items() if text and key in self._row_of}
        decimal_point = "," if self._has_decimal_comma() else "."
        rows = [self._table.rows[self._head]]
        if not self.is_worksheet:  # Canvas has "Points Possible" above the people
            rows += [
                row for row in self._table.rows[self._head + 1 : self._first_person] if "".join(row).strip()
            ]
        modified, now = self._modified_column, moodle_now()
        for row in sorted(of_row):
            cells = self._table.rows[row][: len(self._headings)]  # Moodle refuses rows of another length
            cells += [""] * (len(self._headings) - len(cells))
            cells[self._grade] = of_row[row].replace(".", decimal_point)
            if modified is not None:
                cells[modified] = now
            for name in ("name", "first", "last"):
                column = self._columns[name]
                if column is not None and column < len(cells) and self._number(row):
                    cells[column] = without_formula(cells[column])
            rows.append(cells)
        dropped = self._other_grades()
        rows = [[cell for column, cell in enumerate(row) if column not in dropped] for row in rows]
        # Canvas and Moodle want the headings first, and both read commas. Canvas reads no tabs, and no byte order mark
        # before a quote. Another system may need its own separator, and Sakai its title above the headings.
        text = io.StringIO()
        if self._is_canvas or self.is_worksheet:
            csv.writer(text).writerows(rows)
        else:
            csv.writer(text, delimiter=self._table.separator).writerows(self._table.rows[: self._head] + rows)
        return text.getvalue().encode()

    @property
    def _modified_column(self) -> int | None:
        """The column ``Last modified (grade)`` of Moodle's worksheet, in any language."""
        end = _plain(f"({self.grade_heading})").casefold()
        found = (place for place, text in enumerate(self._headings) if _plain(text).casefold().endswith(end))
        return next(found, None) if self.is_worksheet else None

    @cached_property
    def _assignment_columns(self) -> set[int]:
        known = self._columns.values()
        return {place for place, text in enumerate(self._headings) if _title(text) and place not in known}

    def _other_grades(self) -> set[int]:
        """Return the columns that an import would write, apart from this lab's points."""
        if (modified := self._modified_column) is not None:
            found = set(range(modified + 1, len(self._headings))) - set(
                self._columns.values()
            )  # feedback comments
        elif self._is_canvas:
            found = {
                place for place, text in enumerate(self._headings) if text.casefold() not in CANVAS_PEOPLE
            }
        else:
            found = self._assignment_columns
        return {place for place in found if place != self._grade}

    def _has_decimal_comma(self) -> bool:
        cells = [cell for row in self._people for cell in self._table.rows[row]]
        amounts = "".join(cell for cell in cells if re.fullmatch(_AMOUNT, cell))
        return "," in amounts and "." not in amounts


def _with_own_report_names(submissions: Sequence[Submission]) -> list[Submission]:
    """Add the key to a report's name that two people would share, such as namesakes without a number."""
    people = (person for one in submissions for person in one.people)
    counts = Counter((person.report_name or person.key).casefold() for person in people)

    def own(person: Person) -> Person:
        is_shared = counts[person.report_name.casefold()] > 1
        return (
            replace(person, report_name=key_for(f"{person.report_name} {person.key}"))
            if is_shared
            else person
        )

    return [replace(one, people=tuple(map(own, one.people))) for one in submissions]


def amount_in(cell: str) -> float | None:
    """Return the points in a cell; None if it has anything else."""
    return float(cell.replace(",", ".")) if re.fullmatch(_AMOUNT, cell) else None


def _title(heading: str) -> str:
    """Return the assignment's title in the heading of a gradebook's column; nothing for other headings."""
    match = _ASSIGNMENT.fullmatch(_plain(heading)) or _GRADE_ITEM.fullmatch(_plain(heading))
    return match["title"] if match else ""


def _plain(heading: str) -> str:
    """Return a heading with ASCII for full-width brackets and digits, as in ``Lab 2（78）``."""
    return unicodedata.normalize("NFKC", heading)
