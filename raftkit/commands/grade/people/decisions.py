"""What the staff decides about people, in a file of its own: no run changes it, and every output shows it.

A pasted line has a stamp, and counts only for that submission. A line without one counts for any submission, and the
grading's record says which one it was written for. Either way, a line is *outdated* once the submission has changed.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

import msgspec

from raftkit.commands.grade.gradebook import StudentGrade
from raftkit.commands.grade.people.decided_points import decided_grade, kept_mark
from raftkit.commands.grade.people.decision import FIELDS, UNDECIDED, Decision, add_up, read_decision
from raftkit.commands.grade.people.decision_lines import entries_in, yaml_text
from raftkit.commands.grade.people.decision_record import (
    NOTHING,
    DecisionRecord,
    ShownWork,
    dates_of,
    files_part,
    files_stamp,
    merged,
    personal_stamp,
    record_keys,
    with_subject,
)
from raftkit.commands.grade.people.decisions_table import decisions_in
from raftkit.commands.grade.people.groups import PeopleByName, by_person, join_groups, submission_of
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission, folded
from raftkit.course.names import name_among

DECISIONS_FILE, DECISIONS_TABLE = "decisions.yaml", "decisions.csv"
WHOLE_CLASS = "whole class"
"""In place of a student, for what was checked for everybody."""
START = """\
# Your decisions. Begin each line with a student's number, login, e-mail address or name.
# To apply your decisions, repeat the grade command with --resume. Examples:
#   some-name: {points: 0, reason: nothing could be run}    # set the points by hand
#   other-name: {tests: {TestBackup2B: 5}}                  # set the points of one test; the others stay
#   1002: {minus: 20%, reason: plagiarism}                  # deduct 20%; `minus: 3` deducts 3 points
#   1003: {late: 0, reason: ill}                            # set how many days late the submission is
#   1004: {attempt: "lab2.zip"}                             # choose the attempt that counts
#   1005: {run: old/raft.py}                                # choose one of several implementations
#   1006: {group: [1007, 1008]}                             # these students worked together with 1006
"""


class Decisions:
    """All of a class, from the files that people edit: YAML, or tables; none where there is no file."""

    def __init__(self, *paths: Path, joined: Sequence[Path] = (), doubted: Iterable[Decision] = ()) -> None:
        """Read them; ``joined`` are the files of other gradings, and ``doubted`` their lines that may be withdrawn.

        Raises:
            SuiteError: One is not well-formed; the refusal names line and column.
            TableError: One should be a table, and is none.
        """
        self.record = DecisionRecord()
        self.ignored_columns: set[str] = set()
        self._doubted = list(doubted)
        self._joined = set(map(str, joined))
        self._add_dates: Callable[[Submission], Submission] = lambda one: one
        self._lines: list[Decision] = []
        self._class_lines: list[Decision] = []
        self._people: list[Person] = []
        self._index = PeopleByName(())
        self._deadline: datetime | None = None
        self._roster: Roster | None = None
        # The rest is by the keys of people.
        self._own_work: dict[str, Submission] = {}
        self._graded_work: dict[str, Submission] = {}
        self._lines_of: dict[str, list[Decision]] = {}
        self._sums: dict[str, Decision] = {}
        self._names: dict[str, str] = {}
        for path in (*paths, *joined):
            # The staff may have copied a line from one grading to another, and it must not deduct twice.
            known = {(line.identity, line.reason) for line in self._lines} if path in joined else set()
            lines, ignored = read_decisions(path)
            self.ignored_columns.update(ignored)
            for line in lines:
                if (line.identity, line.reason) not in known:
                    self._add(line)

    def _add(self, line: Decision) -> None:
        if folded(line.who.text) != WHOLE_CLASS or not line.checked:
            self._lines.append(line)
        elif line.values or line.group:
            raise line.who.place.error(
                f"`{WHOLE_CLASS}` takes only `checked`", advice="name each student instead"
            )
        else:
            self._class_lines.append(line)

    # --- which lines count for whom ---

    def applied(
        self,
        submissions: Sequence[Submission],
        tests: Collection[str] = (),
        *,
        deadline: datetime | None = None,
        roster: Roster | None = None,
        add_dates: Callable[[Submission], Submission] = lambda one: one,
    ) -> list[Submission]:
        """Return the submissions with the decisions applied: the attempt that counts, and the groups.

        Args:
            add_dates: Adds the roster's dates to a submission, once its authors are known.

        Raises:
            SuiteError: A name matches no student or several, there is no such attempt or test, or two lines
                contradict each other.
        """
        self._deadline, self._roster, self._add_dates = deadline, roster, add_dates
        self._lines = [_with_rubric_names(line, tests) for line in self._lines]
        self._doubted = [_with_rubric_names(line, tests) for line in self._doubted]
        return self._apply([replace(one, stamp=files_stamp(one)) for one in submissions])

    def with_lines(self, lines: Sequence[Decision]) -> tuple["Decisions", list[Submission]]:
        """Try lines from the list: return the decisions and the submissions of the people whom they concern.

        Raises:
            SuiteError: They contradict a line that is there.
        """
        names = (name.text for line in lines for name in (line.who, *line.group))
        named = (self._graded_work[person.key] for name in names for person in self._index.called(name))
        keys = [person.key for work in named for person in work.people]
        trial = Decisions()
        trial._deadline, trial._roster, trial._add_dates = self._deadline, self._roster, self._add_dates
        trial._lines = [*{id(line): line for key in keys for line in self._lines_of[key]}.values(), *lines]
        own = {self._own_work[key].key: self._own_work[key] for key in keys}
        return trial, trial._apply(list(own.values())) if own else []

    def _apply(self, submissions: Sequence[Submission]) -> list[Submission]:
        self._people = [person for one in submissions for person in one.people]
        self._index = PeopleByName(self._people)
        self._own_work = by_person(submissions)
        joined = join_groups(submissions, self._index, self._lines)
        self._assign_lines(joined)
        found = [self._add_dates(self._with_chosen_code(one)) for one in joined]
        self._graded_work = by_person(found)
        self._sums = {
            key: add_up([line for line in lines if self.counts(line, key)])
            for key, lines in self._lines_of.items()
        }
        return list(map(self._without_stand_ins, found))

    def _stand_ins(self, one: Submission) -> list[Person]:
        """Return its authors who are only names in the download: the staff has said whose work theirs is."""
        roster = self._roster
        if roster is None or not any(map(roster.has, one.people)):
            return []
        return [
            person for person in one.people if not any(map(roster.has, self._own_work[person.key].people))
        ]

    def _without_stand_ins(self, one: Submission) -> Submission:
        if not (stand_ins := self._stand_ins(one)):
            return one
        students, author = tuple(person for person in one.people if person not in stand_ins), one.people[0]
        if author not in stand_ins:
            return replace(one, people=students)
        return replace(
            one, people=students, submitted_by=one.key, notes=(*one.notes, f"submitted as {author.name}")
        )

    def _assign_lines(self, submissions: Sequence[Submission]) -> None:
        named = [(line, self._index.called(line.who.text)) for line in self._lines]
        heads = {person for line, people in named if line.group for person in people}
        self._lines_of = {person.key: [] for person in self._people}
        work = by_person(submissions)
        for line, people in named:
            one = submission_of(work, self._index, line.who)
            # The name before `group` stands for the group. But the list offers a stamped line for each member.
            is_for_group = bool(line.group) or (not line.about and heads.issuperset(people))
            # Only a stand-in whose work is graded passes its lines on. Another may be a duplicate with 0 points.
            is_for_stand_in = people[0] in self._stand_ins(one)
            is_work_graded = people[0] == one.people[0]
            if is_for_stand_in and not is_work_graded and not line.group:
                continue
            for person in one.people if is_for_group or is_for_stand_in else people:
                self._lines_of[person.key].append(line)

    def _with_chosen_code(self, one: Submission) -> Submission:
        """All authors share the code that is run, so here the lines of all must agree."""
        lines = [
            Decision(who=line.who, attempt=line.attempt, run=line.run)
            for person in one.people
            for line in self._lines_of[person.key]
            if files_part(line.about) in ("", one.stamp)
        ]
        one = replace(one, run=add_up(lines).run)
        choice = next((line for line in lines if line.attempt), None)
        return replace(one, attempts=(_attempt(one, choice),), problem="") if choice and one.attempts else one

    def counts(self, line: Decision, key: str) -> bool:
        """Whether a line's stamp, if it has one, fits the submission of the person with this key."""
        return not line.about or self._fits(line.about, line, key)

    def _fits(self, stamp: str, line: Decision, key: str) -> bool:
        if line.late is None:
            return files_part(stamp) == self.stamp(key)
        return stamp in (self.stamp(key), self.dated_stamp(key))

    def stamp(self, key: str, subject: str = "") -> str:
        """Return the stamp for a new line about the person with this key, or about the class if it is empty."""
        work = self._graded_work.get(key)
        return with_subject(work.stamp if work else "", subject)

    def dated_stamp(self, key: str) -> str:
        """Return the stamp for a new line with late days, which also depend on the dates."""
        work = self._graded_work.get(key)
        return self.stamp(key, dates_of(work, self._deadline) if work else "")

    # --- which lines are outdated ---

    def remember(
        self, own: DecisionRecord, joined: Mapping[Path, DecisionRecord], share: Collection[str]
    ) -> None:
        """Make ``record`` from those of the last session and of the joined gradings.

        A new line is taken to be about the submission of that session, which the staff has seen: they may have
        written the line first, and downloaded again afterwards.
        """
        earlier = merged([own, *joined.values()])
        doubted = sorted({*earlier.doubted, *(line.identity for line in self._doubted)})
        self.record = DecisionRecord(exported=earlier.exported, zeros=earlier.zeros, doubted=doubted)
        seen = {}
        for person in self._people:
            today = ShownWork(own=self.own_stamp(person.key), graded=self.dated_stamp(person.key))
            self.record.shown |= dict.fromkeys(record_keys(person), today)
            seen[person.key] = earlier.last_shown(person) or today
        seen_in = {folder: seen | self._shown_in(other) for folder, other in joined.items()}
        for line in self._lines:
            # An assistant has seen the submission in that share, even if the teacher has graded a newer one.
            folder = Path(line.who.place.file).parent
            source = joined.get(folder, earlier)
            subjects = source.lines.get(line.identity) or earlier.lines.get(line.identity)
            self.record.lines[line.identity] = subjects or self._subjects(line, seen_in.get(folder, seen))
        at_first = [[personal_stamp(key, seen[key].own) for key in sorted(share) if key in seen]]
        for line in self._class_lines:
            covered = self.record.covered.setdefault(self._record_key(line), [])
            covered += [each for each in self._covered(line, own, joined) or at_first if each not in covered]

    def _record_key(self, line: Decision) -> str:
        """A teacher who repeats an assistant's line for the whole class has seen more than that share."""
        return line.identity + "; joined" * (line.who.place.file in self._joined)

    def _covered(
        self, line: Decision, own: DecisionRecord, joined: Mapping[Path, DecisionRecord]
    ) -> list[list[str]]:
        """Return what the author of a line for the whole class has seen; nothing if no list has been shown yet."""
        key, file = self._record_key(line), Path(line.who.place.file)
        if str(file) not in self._joined:
            return self._seen(own, key) or [
                each for other in joined.values() for each in self._seen(other, key)
            ]
        for folder, other in joined.items():
            if file.is_relative_to(folder):
                return self._seen(other, line.identity if file.parent == folder else key) or [[]]
        return own.covered.get(key, [[]])

    def _shown_in(self, record: DecisionRecord) -> dict[str, ShownWork]:
        return {person.key: work for person in self._people if (work := record.last_shown(person))}

    def _seen(self, record: DecisionRecord, key: str) -> list[list[str]]:
        if key in record.covered or not record.has_session:
            return record.covered.get(key, [])
        shown = self._shown_in(record)
        return [[personal_stamp(person, work.own) for person, work in shown.items()]]

    def _subjects(self, line: Decision, seen: Mapping[str, ShownWork]) -> list[str]:
        """Return the stamps that a new line is about. One about several people also gets each one's own."""
        named = self._index.called(line.who.text)
        members = self._graded_work[named[0].key].people if line.group else ()
        graded = [seen[person.key].graded for person in named]
        if line.points is None and files_part(graded[0]) == NOTHING and line.values:
            # Late days or a deduction mean nothing without a submission, so the line is about the one that has come.
            graded = [self.dated_stamp(person.key) for person in named]
        return graded + [personal_stamp(person.key, seen[person.key].own) for person in members]

    def _is_current(self, line: Decision, key: str) -> bool:
        if line.about or line.identity not in self.record.lines:
            return self.counts(line, key)
        return any(self._fits(stamp, line, key) for stamp in self.record.lines[line.identity])

    def _has_seen(self, line: Decision, key: str) -> bool:
        """Whether this person's own submission was there when a line about several people was written."""
        stamps = self.record.lines.get(line.identity)
        return stamps is None or personal_stamp(key, self._own_work[key].stamp) in stamps

    def outdated(self, key: str) -> list[Decision]:
        """Return the lines that were about another submission of this person, less what a newer line decides."""
        lines = self._lines_of.get(key, [])
        renewed = {name for line in lines if self._is_current(line, key) for name in line.values}
        return [line for line in lines if line.values.keys() - renewed]

    def outdated_groups(self, key: str) -> list[Decision]:
        """Return the lines with ``group`` that set aside work which this member has submitted since."""
        lines = [line for line in self._lines_of.get(key, []) if line.group]
        if not lines or self.own_stamp(key) in (NOTHING, self.stamp(key)):
            return []
        return [] if any(self._has_seen(line, key) for line in lines) else lines

    def doubted(self) -> list[Decision]:
        """Return the joined lines that still count, although a later join has lacked them."""
        joined = (line for line in self._lines if line.who.place.file in self._joined)
        return [line for line in joined if line.identity in self.record.doubted]

    def own_stamp(self, key: str) -> str:
        """Return the stamp of what a person has submitted, even if a partner's work is graded."""
        return self._own_work[key].stamp if key in self._own_work else ""

    def _covers(self, line: Decision, keys: Sequence[str]) -> bool:
        """Whether the author of a line for the whole class has seen the work of these people in one list."""
        stamps = [personal_stamp(work.key, work.stamp) for work in map(self._graded_work.__getitem__, keys)]
        sets = self.record.covered.get(self._record_key(line), [stamps])
        return any(all(stamp in seen for stamp in stamps) for seen in sets)

    def confirmed_zeros(self) -> dict[str, list[str]]:
        """Return the stamps of the lines that confirm a question about zeros, with what it is known to have shown."""
        stamps = (line.about for line in self._class_lines if Topic.ZERO in line.checked)
        return {stamp: self.record.zeros.get(stamp, []) for stamp in stamps}

    def is_checked(
        self, topic: Topic, key: str = "", subject: str = "", partners: Collection[str] = ()
    ) -> bool:
        """Whether the staff has looked at a topic as it is now: for the class, or for the person with this key.

        Args:
            partners: The keys of others whose work the question is also about.
        """
        for line in self._class_lines:
            is_same_question = topic in line.checked and line.about in ("", self.stamp("", subject))
            if is_same_question and (not key or self._covers(line, [key, *partners])):
                return True
        return any(
            line.about in ("", self.stamp(key), self.stamp(key, subject)) and self._is_current(line, key)
            for line in self._lines_of.get(key, [])
            if topic in line.checked
        )

    # --- what was decided ---

    def has_points(self, submission: Submission) -> bool:
        """Whether all who handed this in have points set by hand."""
        return all(self.of(person.key).points is not None for person in submission.people)

    def of(self, key: str) -> Decision:
        """Return what was decided about the person with this key."""
        return self._sums.get(key, UNDECIDED)

    def name_of(self, person: Person) -> str:
        """Return, as YAML, a name that means this person and nobody else."""
        if person.key not in self._names:
            names = person.id, person.login, person.name, person.email, person.key, *person.aliases
            own = (
                name for name in names if folded(name) != WHOLE_CLASS and self._index.called(name) == [person]
            )
            self._names[person.key] = next((name for name in own if "\\" not in yaml_text(name)), person.key)
        return yaml_text(self._names[person.key])

    def graded(
        self, grade: StudentGrade, rule: LateRule, submission: Submission, roster: Roster | None
    ) -> StudentGrade:
        """Return a grade as it was decided, by the staff and by the rubric's rule for late days."""
        decision = self.of(grade.key)
        grade = decided_grade(grade, decision, rule, submission.attempt_of(grade.key))
        mark = roster.mark_of(grade.key) if roster else ""
        return msgspec.structs.replace(grade, kept_mark=kept_mark(mark, decision))


def claimed_names(paths: Iterable[Path]) -> set[str]:
    """Return the names before ``group``, as :func:`folded` makes them. The staff has said whose work theirs is."""
    return {folded(line.who.text) for path in paths for line in read_decisions(path)[0] if line.group}


def read_decisions(path: Path) -> tuple[list[Decision], list[str]]:
    """Return the lines of one file, and the columns of a table that decide nothing."""
    is_table = ".csv" in path.name.lower()
    entries, ignored = decisions_in(path, FIELDS) if is_table else (entries_in(path, FIELDS), [])
    return [read_decision(key, body) for key, body in entries], ignored


def _with_rubric_names(line: Decision, tests: Collection[str]) -> Decision:
    points = {name_among(test, tests): value for test, value in line.tests.items()}
    if unknown := points.keys() - set(tests):
        raise line.who.place.error(
            f"the rubric has no test `{min(unknown)}`", advice=f"choose from {', '.join(sorted(tests))}"
        )
    return replace(line, tests=points)


def _attempt(submission: Submission, line: Decision) -> Attempt:
    for attempt in submission.attempts:
        if attempt.name == line.attempt:
            return attempt
    names = ", ".join(attempt.name for attempt in submission.attempts)
    raise line.who.place.error(f"there is no attempt `{line.attempt}`", advice=f"choose from {names}")
