"""No zero, choice of a Raft, copy or assistant's decision reaches the upload without the teacher's look."""

import shutil
import zipfile
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from course_desk import OUT, Desk, WordPool
from small_course import make_course, raft, write
from test_copied_code import laid_out

from raftkit.commands.grade import grading
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.same_code import SameCode, same_code, unchanged_handouts
from raftkit.errors import SuiteError
from raftkit.oracles import describe_fact
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow
SKELETON = (impls_dir() / "skeleton/raft.py").read_text()
GOOD, FLAKY, DEAD = (f"{word}\nclass Raft" for word in ("good", "flaky", "dead"))
MINE, THEIRS = Path("mine"), Path("theirs")


class Pool(WordPool):
    """A failure quotes the submission's first line, and the skeleton passes nothing."""

    def end_of(self, task):
        return "fails" if Path(task.implementation).read_text() == SKELETON else super().end_of(task)

    def outcome(self, task):
        outcome = super().outcome(task)
        if not (outcome.result and outcome.result.failure):
            return outcome
        failure = replace(
            outcome.result.failure, summary=Path(task.implementation).read_text().splitlines()[0]
        )
        return msgspec.structs.replace(outcome, result=replace(outcome.result, failure=failure))


class Course:
    def __init__(self, desk):
        self.desk, self.files = desk, {"y/raft.py": "good y", "z/raft.py": "good z"}

    def grade(self, files=None, pool=Pool, **options):
        """Add these files to the download; return each question's topic and students."""
        self.files |= files or {}
        with zipfile.ZipFile("download.zip", "w") as archive:
            for name, text in self.files.items():
                archive.writestr(name, text)
        self.book = self.desk.grade(pool=pool(), **options)
        self.points = {each.key: each.points for each in self.book.students}
        return [" ".join((each.topic, *each.students)) for each in self.book.to_decide]

    @property
    def choices(self):
        return self.book.to_decide[-1].choices


def decide(*lines, folder=OUT):
    with (folder / "decisions.yaml").open("a") as file:
        file.writelines(f"{line}\n" for line in lines)


@pytest.fixture
def course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("rubric.yaml").write_text(
        "seeds: 2\napart: false\nparts: {TestInitialElection2A: 4, TestReElection2A: 6}"
    )
    desk = Desk(monkeypatch)
    monkeypatch.setattr(grading, "same_code", same_code)
    return Course(desk)


def test_zeros_are_one_question_with_every_first_error(course):
    files = {f"{key}/raft.py": f"dead by {key}" for key in "abcde"}
    files |= {"f/raft.py": "dead in term 1", "g/raft.py": "dead in term 2", "h/raft.py": FLAKY}
    assert course.grade(files) == ["zero a b c d e f g"]
    assert course.book.to_decide[0].details[0] == "f; g: dead in term 1"
    assert "e: dead by e" in (OUT / "decisions.yaml").read_text()
    decide(*course.choices[0].lines, folder=Path())
    assert course.grade() == course.grade(out=MINE) == []


def test_the_line_confirms_only_the_zeros_that_were_shown(course):
    course.grade({f"{key}/raft.py": f"dead {key}" for key in "abc"})
    decide(*course.choices[0].lines, "b: {points: 3}")
    assert course.grade({"c/raft.py": "dead again", "d/raft.py": "dead d"}) == course.grade() == ["zero c d"]
    decide(*course.choices[0].lines)
    assert course.grade() == []


def test_a_class_of_zeros_is_not_asked_about_for_each_test(course):
    assert course.grade({"y/raft.py": "dead y", "z/raft.py": "dead z"}) == ["zero y z"]


@pytest.mark.parametrize(
    ("more", "asked"),
    [
        ({"a/README.md": ""}, []),
        ({"a/raft.py.new": GOOD}, ["zero a"]),
        ({"a/solution.md": GOOD}, ["zero a"]),
        ({"a/mine.py": GOOD}, ["which a"]),
    ],
)
def test_the_skeleton_is_no_question_unless_work_lies_beside_it(course, more, asked):
    assert course.grade({"a/raft.py": SKELETON, "b/raft.py": SKELETON} | more) == asked
    assert course.points["a"] == 0


def test_the_courses_handout_is_unchanged_whatever_the_earlier_labs_have(tmp_path):
    rubric, given = load_rubric(make_course(tmp_path)), raft("return 42 // the solution")
    prepared = laid_out(
        tmp_path, a=given | {"mr/a.go": "package mr"}, b=given | {"raft/a.go": "package raft"}
    )
    assert unchanged_handouts(prepared, rubric) == {"a"}


@pytest.mark.parametrize(("body", "is_handout"), [("return 42 // the solution", True), ("return 41", False)])
def test_a_stray_file_does_not_make_the_handout_a_copy(tmp_path, body, is_handout):
    rubric = load_rubric(make_course(tmp_path))
    prepared = laid_out(tmp_path, a=raft(body) | {"notes.txt": "to do"}, b=raft(body))
    assert [copy.is_handout for copy in same_code(prepared, rubric)] == [is_handout]


@pytest.mark.parametrize(
    ("files", "points", "effects"),
    [
        ({"my_raft.py": GOOD, "old/raft.py": DEAD}, None, ["no grade → 10 points", "no grade → 0 points"]),
        ({"raft.py": FLAKY, "new/raft.py": GOOD}, 7, ["7 → 10 points", "still 7 points"]),
    ],
)
def test_a_choice_of_rafts_that_changes_the_points_is_asked_once(course, files, points, effects):
    assert len(course.grade({f"a/{name}": text for name, text in files.items()})) == 1
    assert (course.points["a"], [each.effect for each in course.choices[:2]]) == (points, effects)
    assert (len(course.grade()), course.desk.pool.made) == (1, [])
    decide(*course.choices[0].lines)
    assert (course.grade(), course.points["a"]) == ([], 10)


@pytest.mark.parametrize(
    ("files", "points", "runs"),
    [
        ({"one.py": GOOD, "two.py": f"{GOOD} "}, 10, 8),
        ({"raft.py": FLAKY, "old/raft.py": DEAD}, 7, 8),
        ({"raft.py": GOOD, "old/raft.py": DEAD}, 10, 4),
    ],
)
def test_any_other_choice_of_rafts_is_no_question(course, files, points, runs):
    assert course.grade({f"a/{name}": text for name, text in files.items()}) == []
    assert (course.points["a"], [key for key, *_ in course.desk.pool.made].count("a")) == (points, runs)


@pytest.mark.parametrize(
    ("fact", "passing", "points"),
    [
        ("restarted_with_snapshot", "", 0),
        ("restarted_with_snapshot", "TestSnapshotBasic2D", 1),
        ("restarted_with_snapshot", "TestSnapshotAllCrash2D", None),
        ("messages_lost", "", None),
    ],
)
def test_a_part_is_unwritten_if_no_run_shows_it(course, fact, passing, points):
    class Vacuous(Pool):
        def end_of(self, task):
            return "passes" if task.student == "z" or task.test.id == passing else "does nothing"

    parts = "TestSnapshotBasic2D: 1, TestSnapshotAllCrash2D: 1, TestSnapshotInit2D: 1"
    Path("rubric.yaml").write_text(f"seeds: 1\nparts: {{{parts}}}")
    asked = course.grade({"y/raft.py": describe_fact(fact)}, pool=Vacuous)
    assert (course.points["y"], asked) == (points, {0: ["zero y"], 1: [], None: ["no-grade y"]}[points])


@pytest.mark.parametrize(
    ("choice", "effect", "points"),
    [
        (0, "7 → 0 points for a; 10 → 0 points for b", (0, 0)),
        (2, "10 → 0 points for b", (7, 0)),
        (3, "10 → 7 points for b", (7, 7)),
        (4, "7 → 10 points for a", (10, 10)),
        (5, "no points change", (7, 10)),
    ],
)
def test_a_pair_is_asked_once_and_each_choice_does_what_it_says(course, monkeypatch, choice, effect, points):
    def alike(prepared, _):
        pair = tuple(one.submission for one in prepared if one.submission.key in ("a", "b"))
        return [SameCode(what, pair) for what in ("one Raft", "one service") if len(pair) == 2]

    monkeypatch.setattr(grading, "same_code", alike)
    assert course.grade({"a/raft.py": FLAKY, "b/raft.py": GOOD}) == ["copy a b"]
    assert course.choices[choice].effect == effect
    decide(*course.choices[choice].lines)
    assert (course.grade(), course.points["a"], course.points["b"]) == ([], *points)


def test_a_line_for_the_class_does_not_cover_a_late_copy(course):
    assert course.grade({"a/raft.py": "good y"}) == ["copy a y"]
    decide("whole class: {checked: copy}")
    assert course.grade({"late/raft.py": "good z"}) == course.grade() == ["copy late z"]


def test_no_assistant_has_checked_a_copy_across_the_shares(course):
    course.files = {f"{key}/raft.py": f"good {code}" for key, code in zip("abcdef", "121233", strict=True)}
    for number, folder in enumerate((MINE, THEIRS), 1):
        assert len(course.grade(out=folder, share=(number, 2))) == 1
        decide("whole class: {checked: copy}", folder=folder)
    assert course.grade(join=(MINE, THEIRS)) == course.grade() == ["copy e f"]
    decide("whole class: {checked: copy}")
    assert course.grade(join=(MINE, THEIRS)) == []


def test_joined_decisions_count_once_and_stay(course):
    course.grade({"a/raft.py": DEAD}, out=MINE, share=(1, 2))
    decide(*course.choices[0].lines, "z: {minus: 50%}", folder=MINE)
    write(MINE, {"decisions.csv": "who,minus\nz,1\n"})
    assert (course.grade(join=(MINE,)), course.points["z"]) == ([], 4)
    (MINE / "decisions.csv").unlink()
    assert (course.grade(join=(MINE,)), course.points["z"]) == ([], 5)
    shutil.rmtree(MINE)
    assert (course.grade(out=THEIRS, join=(OUT,)), course.points["z"]) == ([], 5)
    decide("z: {minus: 50%}")
    assert (course.grade(), course.points["z"]) == ([], 5)
    write(OUT, {"decisions.yaml": "z: {minus: 10%}"})
    with pytest.raises(SuiteError, match="decided twice"):
        course.grade()


def test_a_joined_line_is_about_the_work_that_the_assistant_has_seen(course, capsys):
    course.grade({"a/raft.py": DEAD}, out=MINE)
    decide("a: {points: 1}", folder=MINE)
    course.grade({"a/raft.py": GOOD})
    assert course.grade(join=(MINE,)) == course.grade() == ["changed a"]
    assert "also using the decisions in grades/joined/mine/decisions.yaml" in capsys.readouterr().out


def test_a_join_repeats_no_run_of_a_further_raft(course):
    course.grade({"a/one.py": GOOD, "a/two.py": DEAD}, out=MINE)
    assert (course.grade(join=(MINE,)), course.desk.pool.made) == (["no-grade a"], [])


def test_a_decision_about_some_tests_confirms_no_zero_in_others(course):
    decide("a: {tests: {TestReElection2A: 6}}", folder=Path())
    assert course.grade({"a/raft.py": DEAD}) == ["zero a"]
    decide(*course.choices[0].lines)
    assert course.grade() == []
    Path("rubric.yaml").write_text("seeds: 1\nparts: {TestBasicAgree2B: 4, TestReElection2A: 6}")
    assert course.grade() == ["zero a"]


def test_points_by_hand_for_the_only_passed_test_make_no_zero(course):
    class PassesOne(Pool):
        def end_of(self, task):
            return "passes" if task.test.id == "TestInitialElection2A" else super().end_of(task)

    decide("a: {tests: {TestInitialElection2A: 3}}", folder=Path())
    assert (course.grade({"a/raft.py": DEAD}, pool=PassesOne), course.points["a"]) == ([], 3)


def test_a_new_empty_folder_is_a_new_submission(course):
    Path("rubric.yaml").write_text("seeds: 1\nparts: {TestReElection2A: 6}")
    course.grade()
    course.grade({"y/logs/": ""})
    assert {key for key, *_ in course.desk.pool.made} == {"y"}


def test_another_share_with_the_same_name_drops_no_decision(course):
    course.grade(out=MINE, share=(1, 2))
    decide("y: {minus: 5}", folder=MINE)
    course.grade(join=(MINE,))
    shutil.rmtree(MINE)
    course.grade(out=MINE, share=(2, 2))
    decide("z: {minus: 1}", folder=MINE)
    with pytest.raises(SuiteError, match="would drop this line"):
        course.grade(join=(MINE,))
    assert (course.grade(join=(MINE.rename(THEIRS),)), course.points) == ([], {"y": 5, "z": 9})


@pytest.mark.parametrize("holder", [OUT, THEIRS])
def test_a_withdrawn_line_that_lives_on_in_a_copy_is_asked_about(course, holder):
    course.grade(out=MINE)
    decide("y: {minus: 5}", folder=MINE)
    course.grade(out=holder, join=(MINE,))
    (MINE / "decisions.yaml").unlink()
    join = (MINE, THEIRS) if holder == THEIRS else (MINE.rename("corrected"),)
    decide("whole class: {checked: changed}", folder=Path())
    assert course.grade(join=join) == course.grade() == ["joined"]
    assert f"{holder}/joined/mine/decisions.yaml" in course.book.to_decide[0].details[0]
    decide(*course.choices[0].lines)
    assert (course.grade(join=join), course.points["y"]) == ([], 5)
    (OUT / "decisions.yaml").unlink()
    next((OUT / "joined").rglob("mine/decisions.yaml")).unlink()
    assert (course.grade(), course.points["y"]) == ([], 10)


@pytest.mark.parametrize("folder", ["venv", ".venv", "env"])
def test_a_raft_in_a_virtual_environment_is_asked_about(course, folder):
    work = {f"{folder}/raft.py": "good\ndef get_state", f"{folder}/pyvenv.cfg": ""}
    files = {f"{key}/{name}": text for key in "abc" for name, text in work.items()}
    files |= {"a/raft.py": SKELETON, "c/raft.py": GOOD}
    files |= {
        "d/raft.py": SKELETON,
        f"d/{folder}/pyvenv.cfg": "",
        f"d/{folder}/lib/x/raft.py": "def get_state",
    }
    assert course.grade(files) == ["no-grade b", "which a"]
    assert all(f"{folder}/raft.py" in f"{each.text} {each.details}" for each in course.book.to_decide)
    decide(*course.choices[0].lines)
    assert course.grade() == ["no-grade b"]
