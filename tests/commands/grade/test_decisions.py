"""What the staff decides has a file of its own, survives each run, and stands in every output."""

import csv
import io
import re
import shutil
from contextlib import ExitStack
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from fractions import Fraction
from pathlib import Path

import pytest
from grade_fakes import RUBRIC, FakePool

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output import write_class
from raftkit.commands.grade.people.decisions import START, Decisions
from raftkit.commands.grade.people.late_days import NO_LATE_RULE, LateRule
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.commands.grade.submissions.delivery_forms import utc_moment
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission
from raftkit.errors import SuiteError

DECIDED = """\
rar: {points: 12.5, reason: shown in the lab}
late: {minus: 20%, reason: two days late}
few: {minus: 3}
twice: {attempt: twice.py}
two: {run: b/raft.py}
alone: {group: [partner.pdf, other]}
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    files = (
        "rar.rar",
        "late.py",
        "few.py",
        "twice.py",
        "twice/x.txt",
        "two/a/raft.py",
        "two/b/raft.py",
        "alone.py",
    )
    for name in (*files, "partner.pdf", "other.py"):
        (tmp_path / "class" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "class" / name).write_text(f"fine {name}")
    (tmp_path / "rubric.yaml").write_text(RUBRIC)
    return tmp_path


def grade(
    folder: Path, text: str | bytes, *, resume: bool = False, pool: FakePool | None = None
) -> Gradebook:
    path = folder / "decisions.yaml"
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    decisions = Decisions(path)
    with ExitStack() as stack:
        submissions = decisions.applied(
            read_delivery(folder / "class", stack).submissions, ["TestInitialElection2A", "TestReElection2A"]
        )
        grading = Grading(
            load_rubric(folder / "rubric.yaml"),
            submissions,
            folder / "out",
            isolation="sealed",
            decisions=decisions,
        )
        grading.open(resume=resume)
    grading.run(pool or FakePool(), lambda grade: None)
    write_class(grading.gradebook(), folder / "out")
    return grading.gradebook()


def delivered(folder: Path) -> list[Submission]:
    with ExitStack() as stack:
        return read_delivery(folder / "class", stack).submissions


def plain_grade(name: str) -> StudentGrade:
    """All points of 40, and nothing more."""
    return StudentGrade(student=name, key=name, points=40, max_points=40, parts=(), tests=())


def points(book: Gradebook) -> dict[str, float | None]:
    return {one.student: one.points for one in book.students}


def test_what_was_decided_counts_and_is_told(folder: Path) -> None:
    """Without a run more; who decided nothing leaves people without a grade."""
    undecided = points(grade(folder, START))
    assert {name for name, value in undecided.items() if value is None} == {
        "rar",
        "twice",
        "partner.pdf",
    }
    assert undecided["two"] == 40  # both of its Rafts earn that
    pool = FakePool()
    book = grade(folder, DECIDED, resume=True, pool=pool)
    assert points(book) == {
        "rar": 12.5, "late": 32, "few": 37, "twice": 40, "two": 40, "alone": 40, "partner.pdf": 40, "other": 40,
    }  # fmt: skip
    assert {student for student, _, _ in pool.made} == {"twice", "two"}
    assert "12.5 points set by hand: shown in the lab" in (folder / "out/grades.csv").read_text()
    assert "20% less: two days late" in (folder / "out/moodle.csv").read_text()
    assert "two days late" in (folder / "out/index.html").read_text()


def test_another_implementation_is_run_anew(folder: Path) -> None:
    """The files are the same; and a path that leads nowhere chooses nothing."""
    grade(folder, "two: {run: b/raft.py}")
    pool = FakePool()
    book = grade(folder, "two: {run: a/raft.py}", resume=True, pool=pool)
    assert {student for student, _, _ in pool.made} == {"two"}
    assert [one.implementation for one in book.students if one.key == "two"] == ["a/raft.py"]
    book = grade(folder, "two: {run: raft.py}\nlate: {run: other.py}", resume=True)
    refused = {one.key: one.refused.splitlines()[0] for one in book.students if one.key in ("two", "late")}
    assert refused == {
        "two": "your decision names raft.py, which is not in the submission",
        "late": "your decision names other.py, which is not in the submission",
    }


def test_a_test_whose_situation_never_arose_is_left_to_the_staff(folder: Path) -> None:
    """Its points set by hand go with those that the other tests have earned."""
    never = FakePool({("late", seed): "does nothing" for seed in range(1, 9)})
    assert points(grade(folder, "", pool=never))["late"] is None
    decided = "late: {tests: {TestInitialElection2A: 4, TestReElection3A: 30}, late: 0, reason: read it}"
    one = next(one for one in grade(folder, decided, resume=True).students if one.student == "late")
    assert (one.points, [part.points for part in one.parts]) == (34, [4, 30])
    assert one.decision == "2 tests with points set by hand: read it"


@pytest.mark.parametrize(
    "saved",
    [DECIDED.encode("utf-16"), DECIDED.encode("utf-8-sig"), DECIDED.replace(": ", ":\u00a0").encode()],
)
def test_it_is_read_as_editors_save_it(folder: Path, saved: bytes) -> None:
    """UTF-16, a byte order mark, no-break spaces."""
    assert points(grade(folder, saved))["rar"] == 12.5


@pytest.mark.parametrize(
    "body",
    [
        "\n  minus: 3\n  reason: late, ill: see mail #4\n",
        " {minus: 3, reason: late, ill: see mail #4}  # {reason: a, b}\n",
        " {reason: late, ill: see mail #4, minus: 3}\n",
        ' {minus: 3, reason: "late, ill: see mail #4"}\n',
        " {reason: 'late, ill: see mail #4', minus: 3}\n",
    ],
)
def test_a_reason_may_have_commas_colons_and_number_signs(folder: Path, body: str) -> None:
    """The student reads all of it, with and without quotes."""
    (folder / "decisions.yaml").write_text(f"few:{body}")
    decisions = Decisions(folder / "decisions.yaml")
    decisions.applied(delivered(folder))
    grade = decisions.graded(plain_grade("few"), NO_LATE_RULE, Submission(people=()), None)
    assert grade.decision == "3 points less: late, ill: see mail #4"


TABLE = """\
Decisions of Lab 2;;;;;;;;
;;;;;;;;
Login;Points;Minus;late;attempt;run;group;TestReElection2A;reason
rar;12,50;;;;;;;shown in the lab
late;;20,0 %;;;;;;two days late
few;;3,0;0,0;;;;;
twice;;;;twice.py;;;;
two;;;;;b/raft.py;;;
alone;;;;;;partner.pdf; other;;
other;;;;;;;;
"""


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
@pytest.mark.parametrize("separator", [";", ",", "\t"])
def test_a_spreadsheets_table_says_the_same(folder: Path, encoding: str, separator: str) -> None:
    """With a title above, empty cells and rows, decimal commas, and headings in capitals."""
    rows = [line.split(";") for line in TABLE.replace("pdf; other", "pdf\0 other").splitlines()]
    text = io.StringIO()
    csv.writer(text, delimiter=separator).writerows(
        [[cell.replace("\0", ";") for cell in row] for row in rows]
    )
    (folder / "decisions.csv").write_bytes(text.getvalue().encode(encoding))
    submissions = delivered(folder)
    by_table = Decisions(folder / "decisions.csv")
    applied = by_table.applied(submissions, ["TestReElection2A"])
    (folder / "decisions.yaml").write_text(DECIDED)
    by_yaml = Decisions(folder / "decisions.yaml")
    assert [(one.people, one.run, [two.name for two in one.attempts]) for one in applied] == [
        (one.people, one.run, [two.name for two in one.attempts]) for one in by_yaml.applied(submissions)
    ]
    for name, points in (("rar", 12.5), ("late", 32), ("few", 37), ("two", 40)):
        assert by_table.graded(plain_grade(name), NO_LATE_RULE, Submission(people=()), None).points == points


@pytest.mark.parametrize(
    ("text", "message", "line"),
    [
        pytest.param("who,points\n,5\n", "does not name a student", 2, id="nobody"),
        pytest.param("who,late,pionts\nlate,5,1\n", "`pionts` is not a possible heading", 2, id="heading"),
        pytest.param('who,points\nlate,"1.000"\n', "expected points", 2, id="a-thousand-or-one"),
        pytest.param("few,5\nrar,6\n", "no row with headings", 1, id="no-headings"),
    ],
)
def test_a_table_that_can_be_misread_is_refused(folder: Path, text: str, message: str, line: int) -> None:
    """With the line in which it stands."""
    (folder / "decisions.csv").write_text(text)
    with pytest.raises(SuiteError, match=re.escape(message)) as refused:
        Decisions(folder / "decisions.csv")
    assert refused.value.line == line


@pytest.mark.parametrize("name", ["Perez, Jose\u0301", "p\u00e9rez,  jos\u00e9", "Jose Perez", "7"])
def test_a_person_is_found_however_the_name_is_typed(folder: Path, name: str) -> None:
    """An exact name comes before one that is only alike."""
    (folder / "decisions.yaml").write_text(f'"{name}": {{points: 3}}\n')
    people = [Person(name="P\u00e9rez, Jos\u00e9", key="7"), Person(name="Perez, Josef", key="8")]
    decisions = Decisions(folder / "decisions.yaml")
    decisions.applied([Submission(people=(person,)) for person in people])
    assert [
        decisions.graded(plain_grade(key), NO_LATE_RULE, Submission(people=()), None).points for key in "78"
    ] == [
        3,
        40,
    ]


def test_an_empty_name_means_nobody(folder: Path) -> None:
    """A roster without numbers gives each person an empty alias."""
    (folder / "decisions.yaml").write_text('"": {points: 0}\n')
    with pytest.raises(SuiteError, match="there is no student"):
        Decisions(folder / "decisions.yaml").applied(
            [Submission(people=(Person(name="a", key="a", aliases=("",)),))]
        )


def test_a_grading_without_decisions_has_nothing_to_remember() -> None:
    decisions = Decisions()
    decisions.remember(decisions.record, {}, ())
    assert (decisions.record.shown, decisions.outdated("a")) == ({}, [])


@pytest.mark.parametrize(("field", "told"), [("points", "1 point set by hand"), ("minus", "1 point less")])
def test_one_point_is_told_in_the_singular(folder: Path, field: str, told: str) -> None:
    assert told in [one.decision for one in grade(folder, f"few: {{{field}: 1}}").students]


def test_two_files_are_read_together_and_nobody_is_decided_twice(folder: Path) -> None:
    """Also not under two names."""
    (folder / "decisions.csv").write_text("who,points\nlate,5\n")
    (folder / "decisions.yaml").write_text("few: {points: 3}\n")
    files = folder / "decisions.yaml", folder / "decisions.csv"
    both = Decisions(*files)
    both.applied(delivered(folder))
    found = [
        both.graded(plain_grade(name), NO_LATE_RULE, Submission(people=()), None).points
        for name in ("late", "few")
    ]
    assert found == [5, 3]
    (folder / "decisions.yaml").write_text("LATE: {points: 3}\n")
    with pytest.raises(SuiteError, match=r"`late` is decided twice: also in decisions\.yaml, line 1"):
        Decisions(*files).applied(delivered(folder))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        pytest.param("nobody: {points: 0}", "there is no student `nobody`", id="unknown"),
        pytest.param("twice: {attempt: x.py}", "there is no attempt `x.py`", id="attempt"),
        pytest.param("late: {tests: {TestX: 5}}", "the rubric has no test `TestX`", id="test"),
        pytest.param("late: {point: 0}", "`point` is not a field", id="field"),
        pytest.param("late: {minus: 120%}", "120% is more than 100%", id="share"),
        pytest.param("late: {late: -1}", "expected a whole number of days", id="days"),
        pytest.param("- late", "expected students", id="list"),
    ],
)
def test_a_slip_is_told_where_it_stands(folder: Path, text: str, message: str) -> None:
    """Before anything runs."""
    with pytest.raises(SuiteError, match=message.replace("`", ".")) as refused:
        grade(folder, text)
    assert refused.value.line == 1


@pytest.mark.parametrize(
    ("written", "seconds"),
    [
        pytest.param("20260924215900000", 0, id="sakai"),
        pytest.param("2026-09-24T21:59:30Z\n", 30, id="sakai-iso"),
        pytest.param("2026-09-24 21:59:00.123456000 Z", 0, id="gradescope"),
        pytest.param("2026-09-24 23:59:00 +02:00", 0, id="another-zone"),
    ],
)
def test_dates_with_a_zone_are_held_against_a_deadline_that_has_one(written: str, seconds: int) -> None:
    """Without one the deadline may lie hours away: nobody counts as late."""
    attempt = Attempt(name="a", at=utc_moment(written))
    assert attempt.at == f"2026-09-24-21-59-{seconds:02}Z"
    here = datetime(2026, 9, 24, 23, 59, tzinfo=timezone(timedelta(hours=2)))
    rule = LateRule(deadline=here, share=Fraction(1, 10))
    assert rule.days(attempt) == bool(seconds)
    no_zone = replace(rule, deadline=datetime(2026, 9, 20, 23, 59))
    assert (no_zone.days(attempt), no_zone.needs_zone([attempt])) == (0, True)


@pytest.mark.parametrize("written", ["", "2026", "24 Sep 2026", "2026-09-24 21:59:00", "99999999999999999"])
def test_what_is_no_date_with_a_zone_tells_none(written: str) -> None:
    """It is not guessed."""
    assert utc_moment(written) == ""


def test_late_days_follow_from_the_deliverys_dates_and_an_extension_from_a_decision(folder: Path) -> None:
    """Each day that has begun costs; who decides otherwise is heard."""
    shutil.rmtree(folder / "class")
    (folder / "class").mkdir()
    for name, at in (("a", "24-23-59-00"), ("b", "25-00-10-00"), ("c", "26-23-59-01"), ("d", "30-00-00-00")):
        (folder / f"class/Lab 2_{name}_attempt_2026-09-{at}_raft.py").write_text("fine")
    (folder / "rubric.yaml").write_text(f"deadline: 2026-09-24 23:59\nlate: 10%\n{RUBRIC}")
    book = grade(folder, "Lab 2_d: {late: 1, reason: ill}")
    assert [one.points for one in book.students] == [40, 36, 28, 36]
    assert [one.decision for one in book.students] == [
        "", "1 day late, 10% less", "3 days late, 30% less", "1 day late, 10% less: ill",
    ]  # fmt: skip
