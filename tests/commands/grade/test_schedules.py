"""Gradings of another simulator version: they take decisions without runs, and are never mixed with today's runs.

The results here are today's with another number. ``tests/end_to_end/stored`` has those of real releases.
"""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from grade_fakes import END, FakePool, graded, hand_in_texts
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.commands.grade import gradescope_autograder, grading, session
from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.rubric import GradedTest, reader
from raftkit.errors import RaftkitError, SuiteError
from raftkit.model import CHECKS, MACHINE_FAULT, SIMULATOR_VERSION, Verdict

RUBRIC = "seeds: 2\nparts: {own: {suite: own.yaml, points: 10}}\n"
SUITE = "part: own\ntests:\n  TestWaits: {title: waits, servers: 3, steps: [{sleep: 1s}]}\n"
PINNED = f"{RUBRIC}schedule: 8\n"
EVERYBODY = {"ada", "bob"}


class Course(FakePool):
    """Grades by the command, without real runs. Bob fails one of his two runs."""

    def end_of(self, task):
        text = Path(task.implementation).read_text()
        if "shares" in text:
            return "fails" if task.mode.apart else "passes"
        return "fails" if "wrong" in text and task.seed == 1 else "passes"

    def outcome(self, task):
        if not task.is_instrumented:  # fake failures have no cause, so each session looks for one
            self.asked.add(task.student)
        return super().outcome(task)

    def grade(self, *options, rubric=RUBRIC, out="out"):
        """Return the students for whom anything was run."""
        self.asked = set()
        Path("rubric.yaml").write_text(rubric)
        arguments = ["grade", "submissions", "--rubric", "rubric.yaml", "-o", out, "--trust", *options]
        self.told = " ".join(CliRunner().invoke(app, arguments, catch_exceptions=False).output.split())
        return {name for name in self.asked if name in ("solution", "cy", *EVERYBODY)}

    def grade_long_ago(self, *options, rubric=RUBRIC, out="out", version=8):
        """Leave results as of another simulator, other checks and another Python."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(reader.Rubric, "require_its_simulator", lambda _: None)
            self.grade(*options, rubric=rubric, out=out)
        for file in Path(out).rglob("*.json*"):
            text = file.read_text()
            for space in ("", " "):
                text = text.replace(f'"schedule":{space}{SIMULATOR_VERSION}', f'"schedule":{space}{version}')
                text = text.replace(f'"checks":{space}{CHECKS}', f'"checks":{space}{CHECKS - 1}')
                text = text.replace(f'"python":{space}"3.', f'"python":{space}"2.')
            file.write_text(text)


@pytest.fixture
def course(tmp_path, monkeypatch):
    hand_in_texts(tmp_path, {"ada": "fine", "bob": "wrong"})
    (tmp_path / "own.yaml").write_text(SUITE)
    pool = Course()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(session, "open_pool", lambda *_: pool)
    monkeypatch.setattr(gradescope_autograder, "DeadlinePool", lambda *_: pool)
    return pool


def points(out="out"):
    return {grade.key: grade.points for grade in read_gradebook(Path(out)).students}


def contents(folder):
    return {file.relative_to(folder): file.read_bytes() for file in Path(folder).rglob("*") if file.is_file()}


def decide(text):
    Path("decisions.yaml").write_text(text)


def hand_in(files):
    for name, text in files.items():
        Path("submissions", name).parent.mkdir(parents=True, exist_ok=True)
        Path("submissions", name).write_text(text)


# -- The rubric's guard


@pytest.mark.parametrize("rubric", [RUBRIC, f"{RUBRIC}schedule: {SIMULATOR_VERSION}"])
def test_a_new_grading_has_todays_simulator(course, rubric):
    assert course.grade(rubric=rubric) == EVERYBODY
    assert read_gradebook(Path("out")).schedule == SIMULATOR_VERSION
    assert course.grade("--resume", rubric=rubric) == set()
    assert "simulator" not in course.told


@pytest.mark.parametrize("value", ["0", "newest", "[3]"])
def test_a_schedule_must_be_a_number(course, value):
    with pytest.raises(SuiteError, match="expected a simulator version"):
        course.grade(rubric=f"{RUBRIC}schedule: {value}")


@pytest.mark.parametrize(("version", "release"), [(8, "1.6.0"), (SIMULATOR_VERSION + 1, "a newer raftkit")])
@pytest.mark.parametrize(
    "command",
    [
        "grade submissions --rubric rubric.yaml -o out --trust",
        "grade submissions --rubric rubric.yaml -o out --trust --dry-run",
        "grade init-gradescope out --rubric rubric.yaml",
        "grade autograder submissions/ada.py --rubric rubric.yaml --results out/results.json --trust",
    ],
)
def test_another_schedule_is_refused_before_anything_is_made(course, command, version, release):
    Path("rubric.yaml").write_text(f"{RUBRIC}schedule: {version}")
    with pytest.raises(RaftkitError, match=f"(?s){release}.*remove the rubric's `schedule: {version}`"):
        CliRunner().invoke(app, command.split(), catch_exceptions=False)
    assert not Path("out").exists()


def test_results_of_a_newer_raftkit_are_refused(course):
    course.grade_long_ago(version=SIMULATOR_VERSION + 1)
    with pytest.raises(GradeError, match="update raftkit"):
        course.grade("--resume")


# -- Without runs


@pytest.mark.parametrize("rubric", [RUBRIC, f"{PINNED}solution: submissions/ada.py"])
def test_a_finished_grading_takes_decisions_and_gives_them_back(course, rubric):
    course.grade_long_ago(rubric=rubric)
    runs = contents("out/evidence"), Path("out/journal.jsonl").read_text(), Path("out/asked.json").read_text()
    for decisions, expected in [
        ("ada: {minus: 1}\nbob: {tests: {TestWaits: 7}}", {"ada": 9, "bob": 7}),
        ("ada: {group: [bob]}", {"ada": 10, "bob": 10}),
        ("ada: {points: 2}", {"ada": 2, "bob": 5}),
        ("bob: {tests: {TestWaits: 7}}", {"ada": 10, "bob": 7}),
        ("", {"ada": 10, "bob": 5}),
    ]:
        decide(decisions)
        course.grade("--resume", rubric=rubric)
        assert (course.asked, points()) == (set(), expected)
    assert "changed for bob: 7 → 5" in course.told
    assert course.told.count("changed for") == 1
    assert runs == (
        contents("out/evidence"),
        Path("out/journal.jsonl").read_text(),
        Path("out/asked.json").read_text(),
    )
    book = read_gradebook(Path("out"))
    assert (book.schedule, book.checks) == (8, CHECKS - 1)
    assert book.students[1].tests[0].runs[0].repeat.endswith(" --schedule=8")


def test_points_for_a_test_are_given_back_although_they_were_hidden_by_a_total(course):
    course.grade_long_ago()
    for decision, expected in [
        ("bob: {tests: {TestWaits: 7}}", 7),
        ("bob: {tests: {TestWaits: 7}, points: 3}", 3),
        ("", 5),
    ]:
        decide(decision)
        assert (course.grade("--resume"), points()["bob"]) == (set(), expected)


def test_it_needs_no_isolation(course, monkeypatch):
    course.grade_long_ago()
    monkeypatch.setattr(session, "isolation_level", None)
    arguments = "grade submissions --rubric rubric.yaml -o out --resume"
    CliRunner().invoke(app, arguments.split(), catch_exceptions=False)
    assert read_gradebook(Path("out")).isolation == "trusted"


@pytest.mark.parametrize("rubric", [RUBRIC, PINNED], ids=["unchanged", "newly_pinned"])
def test_a_stored_grade_stays_where_todays_rules_give_another(course, rubric):
    course.grade_long_ago()
    book = json.loads(Path("out/grades.json").read_text())
    bob = book["students"][1]
    bob["points"] = bob["parts"][0]["points"] = bob["tests"][0]["points"] = 6
    Path("out/grades.json").write_text(json.dumps(book))
    decide("bob: {minus: 2}")
    for _ in range(2):
        assert (course.grade("--resume", rubric=rubric), points()) == (set(), {"ada": 10, "bob": 4})


def test_a_test_that_raftkits_suite_has_gained_is_not_missed(course, monkeypatch):
    rubric = "seeds: 2\nparts: {2A: 30}"
    find_tests = reader.find_tests
    with monkeypatch.context() as patch:
        patch.setattr(reader, "find_tests", lambda *names, **more: find_tests(*names, **more)[:2])
        course.grade_long_ago(rubric=rubric)
    decide("bob: {tests: {TestReElection2A: 15}}")
    assert (course.grade("--resume", rubric=rubric), points()) == (set(), {"ada": 30, "bob": 22.5})


def test_other_points_in_the_rubric_need_no_run(course):
    course.grade_long_ago(rubric=PINNED)
    assert course.grade("--resume", rubric=RUBRIC.replace("10", "20")) == set()
    assert points() == {"ada": 20, "bob": 10}
    assert read_gradebook(Path("out")).students[1].tests[0].runs[0].failure.kind == "NoLeader"


def test_a_run_that_was_not_applicable_leads_to_a_question_and_to_no_run(course, monkeypatch):
    """Earlier releases tried no other seed, and counted such a run as failed."""
    monkeypatch.setitem(END, "fails", END["avoids it"])
    with monkeypatch.context() as patch:
        patch.setattr(GradedTest, "other_seeds", ())
        course.grade_long_ago()
    other_rubric = RUBRIC.replace("10", "20")
    assert (course.grade("--resume", rubric=other_rubric), points()) == (set(), {"ada": 20, "bob": None})
    assert "No grade: bob" in course.told
    decide("bob: {tests: {TestWaits: 20}}")
    assert (course.grade("--resume", rubric=other_rubric), points()["bob"]) == (set(), 20)


def test_the_choice_among_rafts_that_were_all_run_needs_no_run(course):
    hand_in({"cy/a/raft.py": "wrong", "cy/b/raft.py": "fine"})
    course.grade_long_ago()
    for choice, expected in [("b", 10), ("a", 5), ("", None)]:
        decide(f"cy: {{run: {choice}/raft.py}}" if choice else "")
        assert (course.grade("--resume"), points()["cy"]) == (set(), expected)


def test_the_decision_on_apart_needs_no_run(course):
    hand_in({"cy.py": "shares"})
    course.grade_long_ago()
    for decision, expected in [("cy: {apart: false}", 10), ("cy: {apart: true}", 0), ("", None)]:
        decide(decision)
        assert (course.grade("--resume"), points()["cy"]) == (set(), expected)


def test_a_preview_changes_nothing(course):
    course.grade_long_ago(rubric=PINNED)
    before = contents("out")
    decide("ada: {minus: 1}")
    assert course.grade("--resume", "--dry-run", rubric=PINNED) == set()
    assert "no new run is needed" in course.told
    assert contents("out") == before


def test_shares_of_one_version_are_joined_without_runs(course):
    course.grade_long_ago("--share", "1/2", rubric=PINNED, out="mine")
    course.grade_long_ago("--share", "2/2", rubric=PINNED, out="theirs")
    Path("theirs/decisions.yaml").write_text("bob: {minus: 1}")
    for options in (["--join", "mine", "--join", "theirs"], ["--resume"]):
        assert (course.grade(*options, rubric=PINNED), points()) == (set(), {"ada": 10, "bob": 4})
        assert read_gradebook(Path("out")).schedule == 8
    assert contents("out/evidence/bob") == contents("theirs/evidence/bob")


def test_an_empty_share_is_joined_too(course):
    rubric = "seeds: 2\nparts: {TestInitialElection2A: 10}"
    course.grade_long_ago(rubric=rubric, out="all")
    course.grade_long_ago("--share", "3/3", rubric=rubric, out="mine")
    assert course.grade("--join", "mine", "--join", "all", rubric=rubric) == set()
    assert points() == {"ada": 10, "bob": 5}


# -- With runs


def interrupt():
    book = json.loads(Path("out/grades.json").read_text())
    Path("out/grades.json").write_text(json.dumps(book | {"is_complete": False}))


NEEDS_RUNS = {
    "unfinished": (interrupt, RUBRIC, ()),
    "late work": (lambda: hand_in({"cy.py": "fine"}), RUBRIC, ()),
    "new work": (lambda: hand_in({"ada.py": "finer"}), RUBRIC, ()),
    "changed test": (lambda: Path("own.yaml").write_text(SUITE.replace("1s", "2s")), RUBRIC, ()),
    "more seeds": (tuple, RUBRIC.replace("seeds: 2", "seeds: 3"), ()),
    "other terms": (tuple, f"{RUBRIC}apart: false\n", ()),
    "warnings": (tuple, RUBRIC, ("--fail-on-warnings",)),
}


@pytest.mark.parametrize(("change", "rubric", "options"), NEEDS_RUNS.values(), ids=NEEDS_RUNS)
def test_if_runs_are_needed_all_are_repeated_unless_the_rubric_forbids_it(course, change, rubric, options):
    course.grade_long_ago()
    Path("out/decisions.yaml").write_text("bob: {minus: 1}\n")
    change()
    before = contents("out")
    with pytest.raises(GradeError, match=r"(?s)are not enough.*1\.6\.0.*remove the rubric's `schedule: 8`"):
        course.grade("--resume", *options, rubric=f"{rubric}schedule: 8")
    assert (course.asked, contents("out")) == (set(), before)

    assert course.grade("--resume", *options, rubric=rubric) >= EVERYBODY
    book = read_gradebook(Path("out"))
    assert (book.schedule, book.students[1].decision) == (SIMULATOR_VERSION, "1 point less")
    del before[Path(".lock")]
    assert contents("out/simulator-8") == before
    assert course.grade("--resume", *options, rubric=rubric) == set()


@pytest.mark.parametrize("fault", ["full disk", "no Go"])
def test_the_advice_after_a_fault_of_the_machine_leads_to_a_grade(course, monkeypatch, fault):
    def without_go(one, trust_go):
        return replace(one, unreadable="no Go") if one.submission.key == "bob" else one

    rubric = RUBRIC.replace("seeds: 2", "seeds: 1")
    with monkeypatch.context() as patch:
        if fault == "no Go":
            patch.setattr(grading, "with_go_checked", without_go)
        else:
            patch.setitem(END, "fails", (Verdict.ERROR, MACHINE_FAULT, fault))
        course.grade_long_ago(rubric=rubric)
    assert (course.grade("--resume", rubric=rubric), points()["bob"]) == (set(), None)
    (question,) = (each for each in read_gradebook(Path("out")).to_decide if each.topic == "no-grade")
    assert "--resume --again grades everybody again" in question.text
    assert fault in " ".join([question.text, *question.details])
    assert (course.grade("--resume", "--again", rubric=rubric), points()["bob"]) == (EVERYBODY, 0)


def test_todays_version_in_the_rubric_repeats_all_runs(course):
    course.grade_long_ago()
    assert course.grade("--resume", rubric=f"{RUBRIC}schedule: {SIMULATOR_VERSION}") == EVERYBODY


def test_a_confirmed_zero_stays_confirmed_although_an_empty_folder_now_changes_the_digest(
    course, monkeypatch
):
    hand_in({"cy/raft.py": "dead"})
    monkeypatch.setattr(Course, "end_of", lambda _, task: "fails" if task.student == "cy" else "passes")
    course.grade_long_ago(version=6)
    (question,) = (each for each in read_gradebook(Path("out")).to_decide if each.topic == "zero")
    decide(question.choices[0].lines[0])
    Path("submissions/cy/logs").mkdir()  # that version would not have seen it
    for rubric, repeated in [(RUBRIC, False), (f"{RUBRIC}schedule: {SIMULATOR_VERSION}", True)]:
        assert bool(course.grade("--resume", rubric=rubric)) == repeated
        assert "zero" not in {each.topic for each in read_gradebook(Path("out")).to_decide}


def test_no_old_evidence_is_left_among_new_results(course, monkeypatch):
    course.grade_long_ago()
    interrupt()
    monkeypatch.setattr(Course, "end_of", lambda *_: "passes")
    course.grade("--resume")
    assert [
        len(list(Path(folder).glob("evidence/bob/traces/*"))) for folder in ("out", "out/simulator-8")
    ] == [0, 1]


@pytest.mark.parametrize(("version", "repeated"), [(7, EVERYBODY), (SIMULATOR_VERSION, {"ada"})])
def test_a_join_of_two_versions_takes_only_the_decisions_of_the_older(course, version, repeated):
    course.grade_long_ago("--share", "1/2", out="mine")
    if version == SIMULATOR_VERSION:
        course.grade("--share", "2/2", out="theirs")
    else:
        course.grade_long_ago("--share", "2/2", out="theirs", version=version)
    Path("mine/decisions.yaml").write_text("ada: {minus: 1}")
    assert course.grade("--join", "mine", "--join", "theirs") == repeated
    assert (read_gradebook(Path("out")).schedule, points()) == (SIMULATOR_VERSION, {"ada": 9, "bob": 5})


@pytest.mark.parametrize("options", [("--join", "old"), ("--join", "old", "--fail-on-warnings")])
def test_a_join_remembers_that_moodles_dates_did_not_count(course, options):
    """Otherwise a student whose late days were deducted by hand would lose them again."""
    course.grade_long_ago(out="old", version=4)
    asked = json.loads(Path("old/asked.json").read_text())
    del asked["counts_moodle_dates"], asked["format"]
    Path("old/asked.json").write_text(json.dumps(asked))
    course.grade(*options)
    assert json.loads(Path("out/asked.json").read_text())["counts_moodle_dates"] is False


@pytest.mark.parametrize(
    ("rubric", "is_turned_off"), [("parts: {storm: 1}", True), ("parts: {TestReElection2A: 1}", False)]
)
def test_a_grading_holds_no_calls_and_its_commands_say_so_where_a_test_would(tmp_path, rubric, is_turned_off):
    modes = set()

    class Pool(FakePool):
        def end_of(self, task):
            modes.add(task.mode.holds_calls)
            return "fails"

    hand_in_texts(tmp_path, {"ada": "wrong"}, f"seeds: 1\n{rubric}")
    (grade,) = graded(tmp_path, Pool()).students
    assert modes == {not is_turned_off}
    assert {"--no-held-calls" in test.runs[0].repeat for test in grade.tests} == {is_turned_off}
