"""A rubric's total limit costs the runs beyond it; without one, the teacher is only told."""

import json
import shlex
from dataclasses import replace

import msgspec
import pytest
from grade_fakes import FakePool, graded, hand_in_texts, offered_text
from packages import ROOT, needs_go
from raftkit_command import run_raftkit
from small_course import make_course, raft, write

from raftkit.commands.grade.gradebook import OverTotalLimit, read_gradebook
from raftkit.commands.grade.output import write_student
from raftkit.commands.grade.output.summary import class_lines
from raftkit.errors import SuiteError
from raftkit.model import SECOND

RUBRIC = "seeds: 2\nparts: {2A: 6}\n"
"""Three tests, so that each run is worth a point."""
LIMIT = "limits: {total: 600s}\n"


class TimedPool(FakePool):
    """Each run with seed 1 takes so many seconds, and the others take none."""

    def __init__(self, seconds, ends=None, *, slow=0, **options):
        super().__init__(ends, **options)
        self.times = {"lab_ns": seconds * SECOND, "slow_ns": slow * SECOND}

    def outcome(self, task):
        outcome = super().outcome(task)
        if task.seed != 1:
            return outcome
        return msgspec.structs.replace(outcome, result=replace(outcome.result, **self.times))


def grade_bob(folder, rubric, pool, **options):
    hand_in_texts(folder, {"bob": "code"}, rubric)
    return graded(folder, pool, **options).students[0]


@pytest.mark.parametrize("backwards", [False, True])
@pytest.mark.parametrize(("seconds", "points"), [(200, [2, 2, 2]), (201, [2, 2, 1]), (301, [2, 1, 1])])
def test_the_runs_beyond_the_limit_earn_nothing(tmp_path, seconds, points, backwards):
    grade = grade_bob(tmp_path, RUBRIC + LIMIT, TimedPool(seconds, backwards=backwards))
    assert [test.points for test in grade.tests] == points


@pytest.mark.parametrize("limit", ["", LIMIT])
@pytest.mark.parametrize(("seconds", "is_told"), [(200, False), (301, True)])
def test_the_teacher_is_told_who_has_crossed_it(tmp_path, limit, seconds, is_told):
    grade_bob(tmp_path, RUBRIC + limit, TimedPool(seconds))
    book = read_gradebook(tmp_path / "out")
    crossed = OverTotalLimit(seed=1, test="TestReElection2A", lab_seconds=903, limit_seconds=600)
    assert book.students[0].over_total_limit == (crossed,) * is_told
    assert book.enforces_total_limit == bool(limit)
    told = "\n".join(text for text, _ in class_lines(book)) + offered_text(book, tmp_path)
    for text in (told, (tmp_path / "out/index.html").read_text()):
        assert ("903.0 s of 600 s with seed 1" in text) == is_told
        assert ("limits: {total: 600s}" in text) == (is_told and not limit)


def test_the_limit_comes_and_goes_without_new_runs(tmp_path):
    assert grade_bob(tmp_path, RUBRIC, TimedPool(301)).points == 6
    for limit, points in [(LIMIT, 4), ("limits: {total: 15m}\n", 5), ("", 6)]:
        assert grade_bob(tmp_path, RUBRIC + limit, FakePool(most=0), resume=True).points == points


@pytest.mark.parametrize(
    ("parts", "points"),
    [
        pytest.param("TestReElection2A: 1, TestBackup2B: 2", 1, id="the-labs-parts-count-together"),
        pytest.param("TestReElection2A: 1, TestCrashStorm: 2", 3, id="a-storm-counts-apart"),
        pytest.param("TestMinorityStorm: 1, TestCrashStorm: 2", 1, id="storms-count-together"),
        pytest.param("TestFigure8Chaos: 1, TestSplitVotesChaos: 2", 3, id="scenarios-have-twice-the-time"),
    ],
)
def test_tests_count_together_by_their_suites(tmp_path, parts, points):
    assert grade_bob(tmp_path, f"seeds: 1\nparts: {{{parts}}}\n{LIMIT}", TimedPool(400)).points == points


@pytest.mark.parametrize(("end", "slow"), [("passes", 101), ("starves", 0)])
def test_slow_places_and_faults_of_the_machine_cost_no_time(tmp_path, end, slow):
    grade = grade_bob(tmp_path, RUBRIC + LIMIT, TimedPool(301, {("bob", 1): end}, slow=slow))
    assert (grade.points, grade.over_total_limit) == (6, ())


@pytest.mark.parametrize("seed", [1, 2])
def test_the_limit_hides_no_failure(tmp_path, seed):
    grade = grade_bob(tmp_path, RUBRIC + LIMIT, TimedPool(301, {("bob", seed): "fails"}))
    assert {test.first_failure.broke.kind for test in grade.tests} == {"NoLeader"}


def test_a_run_in_the_place_of_a_late_one_is_late_too(tmp_path):
    assert grade_bob(tmp_path, RUBRIC + LIMIT, TimedPool(301, {("bob", 1): "does nothing"})).points == 4


def test_the_student_learns_no_hidden_name(tmp_path):
    parts = "parts: {2A: {points: 3, tests: {TestReElection2A: {students_see: points}}}}\n"
    write_student(grade_bob(tmp_path, f"seeds: 1\n{parts}{LIMIT}", TimedPool(301)), "Lab", tmp_path / "out")
    for name in ("report.html", "junit.xml", "results.json"):
        text = (tmp_path / "out/students/bob" / name).read_text()
        assert "total limit of 600 s" in text
        assert "TestReElection" not in text
        assert "raftkit test TestInitialElection2A TestManyElections2A " in text
    page = (tmp_path / "out/index.html").read_text()
    assert "over the total time limit: 903.0 s" in page
    assert "no cause is known" not in page


@pytest.mark.parametrize("value", ["0s", "soon", "[600s]"])
def test_a_limit_that_is_no_duration_is_refused(tmp_path, value):
    with pytest.raises(SuiteError) as refused:
        grade_bob(tmp_path, f"{RUBRIC}limits: {{total: {value}}}\n", FakePool())
    assert refused.value.line == 3


def check_that_the_second_test_is_late(folder, points):
    """Grade for real, and run the command of the student's report."""
    done = run_raftkit("grade", "class", "--rubric", "rubric.yaml", "-o", "out", "--trust", "-j1", cwd=folder)
    assert done.returncode == 0, done.stdout + done.stderr
    (grade,) = read_gradebook(folder / "out").students
    assert [test.points for test in grade.tests] == points
    _, *repeat = shlex.split(grade.tests[1].first_failure.repeat)
    again = run_raftkit(*repeat, "--json", "-", "-j1", cwd=folder / "class/bob")
    assert json.loads(again.stdout)["tests"][1]["failure"]["kind"] == "TotalLimit"


@pytest.mark.slow
def test_it_holds_for_a_suite(tmp_path):
    tests = "".join(f"  Test{name}: {{servers: 1, steps: [{{sleep: 2s}}]}}\n" for name in "ABC")
    files = dict.fromkeys(("mine.yaml", "class/bob/mine.yaml"), f"part: mine\ntests:\n{tests}")
    files["class/bob/raft.py"] = (ROOT / "impls/reference/raft.py").read_text()
    files["rubric.yaml"] = "seeds: 1\nlimits: {total: 3s}\nparts: {mine: {suite: mine.yaml, points: 3}}\n"
    write(tmp_path, files)
    check_that_the_second_test_is_late(tmp_path, [1, 0, 0])


@needs_go
@pytest.mark.slow
def test_it_holds_for_each_package_of_the_course(tmp_path):
    head = 'package {}\n\nimport ("testing"; "time")\n'
    test = "\nfunc Test{}(t *testing.T) {{ time.Sleep(2 * time.Second) }}\n"
    files = {
        "raft/test_test.go": head.format("raft") + test.format("One2A") + test.format("Two2B"),
        "kvraft/test_test.go": head.format("kvraft") + test.format("Get3A"),
        "kvraft/server.go": "package kvraft\n\ntype KVServer struct{}\n",
    }
    rubric = "tests_from: handout\nseeds: 1\nlimits: {total: 3s}\nparts: {2A: 1, 2B: 1, 3A: 1}\n"
    make_course(tmp_path, {"bob": raft() | files}, rubric)
    write(tmp_path / "handout/src", files)
    check_that_the_second_test_is_late(tmp_path, [1, 0, 1])
