"""A grading: grades follow from rubric and submission alone, go on after a kill, and charge nobody for the host."""

import contextlib
from contextlib import ExitStack
from pathlib import Path

import pytest
from grade_fakes import RUBRIC, FakePool, Killed, graded, hand_in_texts

from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.execution.worker import GradingOutcome, GradingTask
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output.summary import brief_lines, class_lines
from raftkit.commands.grade.results_folder import lock_results
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.scoring import Grader
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.model import CHECKS, SIMULATOR_VERSION
from raftkit.sessions.batch.record.batch_folder import FolderInUse

CLASS = {"alice": "fine", "bob": "wrong", "carl": "refused"}
ENDS = {("bob", 1): "fails", ("bob", 3): "fails", ("bob", 4): "fails"}


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    hand_in_texts(tmp_path, CLASS)
    return tmp_path


def table(folder: Path, out: str) -> str:
    return (folder / out / "grades.csv").read_text()


def test_points_follow_from_the_pass_rate(folder: Path) -> None:
    """What cannot be plugged in is not run, and has no grade: the staff decides."""
    pool = FakePool(ENDS)
    book = graded(folder, pool)
    assert [(grade.student, grade.points) for grade in book.students] == [
        ("alice", 40),
        ("bob", 10),
        ("carl", None),
    ]
    assert book.is_complete
    assert {student for student, _, _ in pool.made} == {"alice", "bob"}
    assert "ContractError" in book.students[2].refused


def test_grades_do_not_depend_on_the_order_in_which_runs_end(folder: Path) -> None:
    """Nor does the failure whose evidence is kept."""
    books = [graded(folder, FakePool(ENDS, backwards=way), out=str(way)) for way in (False, True)]
    assert table(folder, "False") == table(folder, "True")
    first = [book.students[1].tests[0].first_failure for book in books]
    assert [failed.seed for failed in first] == [1, 1]
    for failed, out in zip(first, ("False", "True"), strict=True):
        assert failed.failure is not None
        assert (folder / out / failed.trace / "trace.jsonl").is_file()
        assert [path.name for path in (folder / out / failed.trace).parent.glob("TestInitial*")] == [
            "TestInitialElection2A-1"
        ]


def test_a_grade_is_computed_again_only_after_a_run(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Asking for the grades between all runs changes none of them."""
    with ExitStack() as stack:
        submissions = read_delivery(folder / "submissions", stack).submissions
        grading = Grading(
            load_rubric(folder / "rubric.yaml"), submissions, folder / "asked", isolation="sealed"
        )
        grading.open(resume=False)

    class AskingPool(FakePool):
        def outcome(self, task: GradingTask) -> GradingOutcome:
            grading.gradebook()
            return super().outcome(task)

    grading.run(AskingPool(ENDS), lambda grade: None)
    unasked = graded(folder, FakePool(ENDS))
    assert grading.gradebook().students == unasked.students
    monkeypatch.setattr(Grader, "_student", None)
    assert grading.gradebook().students == unasked.students


def test_grades_do_not_depend_on_other_students(
    folder: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """Alone, bob has what bob has among others."""
    alone = tmp_path_factory.mktemp("alone")
    hand_in_texts(alone, {"bob": "wrong"})
    among, single = graded(folder, FakePool(ENDS)).students[1], graded(alone, FakePool(ENDS)).students[0]
    assert among == single


@pytest.mark.parametrize("backwards", [False, True])
def test_a_grading_that_was_killed_goes_on_where_it_was(folder: Path, backwards: bool) -> None:
    """At any moment: nothing is made twice, and the table is the same."""
    graded(folder, FakePool(ENDS), out="whole")
    made = []
    for most in (3, 6, 100):
        pool = FakePool(ENDS, backwards=backwards, most=most)
        with contextlib.suppress(Killed):
            graded(folder, pool, resume=bool(made))
        made += pool.made
    assert len(made) == len(set(made)) == 16
    assert table(folder, "out") == table(folder, "whole")


def test_a_line_that_a_kill_has_cut_off_is_made_again(folder: Path) -> None:
    """Half a line is no result."""
    graded(folder, FakePool(ENDS))
    journal = folder / "out/journal.jsonl"
    journal.write_bytes(journal.read_bytes()[:-7])
    pool = FakePool(ENDS)
    graded(folder, pool, resume=True)
    assert len(pool.made) + len(pool.compared) == 1


def test_what_could_not_be_judged_costs_nothing_and_can_be_tried_again(folder: Path) -> None:
    """Up to half of a test's runs are left out of the rate; beyond that the grade stays open, and is asked for."""
    few = {**ENDS, ("alice", 2): "starves"}
    most = {**few, **{("alice", seed): "starves" for seed in (1, 2, 3)}}
    assert graded(folder, FakePool(few), out="few").students[0].points == 40
    alice = graded(folder, FakePool(most), out="most").students[0]
    assert (alice.points, alice.inconclusive, alice.unjudged) == (None, 2, 6)
    assert "alice,,40,,,2" in table(folder, "most")
    assert (folder / "most/evidence/alice/unjudged/TestInitialElection2A-1/result.json").is_file()
    pool = FakePool(ENDS)
    book = graded(folder, pool, out="most", resume=True)
    assert (len(pool.made), book.students[0].points) == (6, 40)


def test_a_run_on_which_raftkit_failed_is_repeated_only_on_request(folder: Path) -> None:
    """Unlike a fault of the machine, it would most likely end in the same way."""
    graded(folder, FakePool({**ENDS, ("alice", 2): "breaks raftkit"}))
    pool = FakePool(ENDS)
    assert (graded(folder, pool, resume=True).students[0].points, pool.made) == (None, [])
    assert graded(folder, pool, resume=True, again=True).students[0].points == 40


@pytest.mark.parametrize(
    ("ends", "points"),
    [
        pytest.param(["fails"], 30, id="one-fails"),
        pytest.param(["does nothing"] * 8, None, id="always-vacuous"),
        pytest.param(
            ["does nothing", "fails", "passes", "passes", *["does nothing"] * 4], None, id="vacuous-once"
        ),
        pytest.param(["avoids it"] * 8, None, id="never-applicable"),
        pytest.param(["avoids it", *["passes"] * 3, *["avoids it"] * 4], None, id="not-applicable-once"),
        pytest.param(["breaks raftkit"], None, id="our-fault-among-passes"),
        pytest.param(["breaks raftkit", "fails"], None, id="our-fault-instead-of-a-failure"),
        pytest.param(["breaks raftkit", "fails", "fails", "fails"], 0, id="our-fault-that-does-not-matter"),
        pytest.param(["starves"], 40, id="the-machine's-fault"),
    ],
)
def test_nothing_that_a_submission_does_to_its_runs_raises_their_rate(
    folder: Path, ends: list[str], points: float | None
) -> None:
    """Failures turned into something else earn no more than failures; and somebody is told to look."""
    told = {("alice", seed): end for seed, end in enumerate(ends, start=1)}
    book = graded(folder, FakePool(told))
    assert book.students[0].points == points
    summary = "\n".join(text for text, _ in brief_lines(book.to_decide, None))
    page = (folder / "out/index.html").read_text()
    is_doubtful = set(ends) != {"fails"}
    assert ("alice: " in summary, "<bdi>alice</bdi></a>: " in page) == (is_doubtful, is_doubtful)


@pytest.mark.parametrize("backwards", [False, True])
def test_a_run_in_which_nothing_happened_is_repeated_with_another_seed(folder: Path, backwards: bool) -> None:
    """As many times as needed and no more; what counts does not depend on the order; and somebody is told."""
    ends = {("alice", 2): "does nothing", ("alice", 5): "does nothing", ("alice", 6): "fails"}
    pool = FakePool(ends, backwards=backwards)
    book = graded(folder, pool)
    alice = book.students[0]
    assert alice.points == 30
    assert {seed for student, _, seed in pool.made if student == "alice"} == {1, 2, 3, 4, 5, 6}
    assert [(run.seed, run.instead_of) for run in alice.tests[0].runs] == [
        (1, None),
        (3, None),
        (4, None),
        (6, 2),
    ]
    failed = alice.tests[0].first_failure
    assert failed is not None
    assert failed.failure is not None
    assert "2 times, a run never reached the situation that its test" in "\n".join(
        text for text, _ in class_lines(book)
    )
    again = FakePool(ends)
    assert graded(folder, again, resume=True).students[0] == alice
    assert not again.made


@pytest.mark.parametrize(
    ("end", "points", "seeds"), [("avoids it", 40, {1, 2, 3, 4, 5}), ("has no snapshots", 30, {1, 2, 3, 4})]
)
def test_a_design_gets_another_seed_but_a_missing_feature_does_not(
    folder: Path, end: str, points: int, seeds: set[int]
) -> None:
    """Both runs are not applicable."""
    pool = FakePool({("alice", 2): end})
    book = graded(folder, pool)
    assert book.students[0].points == points
    assert not any("alice" in question.students for question in book.to_decide)
    assert {seed for student, _, seed in pool.made if student == "alice"} == seeds


def test_a_run_that_is_not_applicable_gives_its_reason_and_leaves_the_evidence_to_a_failure(
    folder: Path,
) -> None:
    ends = {("alice", seed): "avoids it" for seed in (1, 5, 6, 7, 8)} | {("alice", 2): "fails"}
    book = graded(folder, FakePool(ends))
    assert book.students[0].tests[0].first_failure.failure.kind == "NoLeader"
    assert "what NotApplicable says" in book.to_decide[0].details[0]


def test_four_students_with_one_code_are_one_short_question(tmp_path: Path) -> None:
    """Its two choices can be mixed, line by line."""
    hand_in_texts(tmp_path, dict.fromkeys(("ann", "ben", "cyd", "dot"), "the same"))
    (question,) = graded(tmp_path, FakePool()).to_decide
    assert [len(choice.lines) for choice in question.choices] == [4, 4]


def test_a_package_that_is_installed_later_needs_no_more_than_resume(folder: Path) -> None:
    """Whoever was refused for a missing package is looked at again; others are not."""
    hand_in_texts(folder, {"dora": "imports"})
    book = graded(folder, FakePool())
    assert "No module named" in book.students[-1].refused
    advised = [question.who for question in book.to_decide if "install it for raftkit" in question.text]
    assert advised == ["dora"]
    pool = FakePool()
    pool.outcome = lambda task: FakePool.outcome(pool, task) if task.test else GradingOutcome(task=task)  # type: ignore[method-assign]
    students = {grade.student: grade.points for grade in graded(folder, pool, resume=True).students}
    assert (students["dora"], students["carl"]) == (40, None)


def test_who_hands_in_anew_is_run_anew_and_nobody_else(folder: Path) -> None:
    """A late submission, or one that was mended."""
    graded(folder, FakePool(ENDS))
    hand_in_texts(folder, {"bob": "mended", "dora": "late"})
    pool = FakePool()
    book = graded(folder, pool, resume=True)
    assert {student for student, _, _ in pool.made} == {"bob", "dora"}
    assert [grade.points for grade in book.students] == [40, 40, None, 40]
    evidence = folder / "out/evidence/bob"
    assert {trace.relative_to(evidence).parts[0] for trace in evidence.rglob("trace.jsonl")} == {"earlier"}
    assert (evidence / "submission/bob.py").read_text() == "mended"
    assert (evidence / "earlier/submission/bob.py").read_text() != "mended"


def test_points_may_change_without_a_run_and_seeds_with_a_few(folder: Path) -> None:
    """What was run still says what it said."""
    graded(folder, FakePool(ENDS))
    hand_in_texts(folder, {}, RUBRIC.replace("30", "50").replace("seeds: 4", "seeds: 5"))
    pool = FakePool(ENDS)
    book = graded(folder, pool, resume=True)
    assert {seed for _, _, seed in pool.made} == {5}
    assert book.students[0].points == 60


def test_what_a_refusal_has_found_has_no_path_of_the_staff(folder: Path) -> None:
    class RefusingPool(FakePool):
        def outcome(self, task: GradingTask) -> GradingOutcome:
            return GradingOutcome(task=task, refused="no Raft", found=f"a typo in {task.implementation}")

    assert graded(folder, RefusingPool()).students[0].found == "a typo in alice.py"


def test_what_an_older_raftkit_judged_is_run_again(folder: Path) -> None:
    """A journal of version 1 has no numbers: its runs count as older; those of today stay."""
    graded(folder, FakePool(ENDS))
    journal = folder / "out/journal.jsonl"
    today = f',"schedule":{SIMULATOR_VERSION},"checks":{CHECKS}'
    lines = journal.read_text().splitlines(keepends=True)
    is_alices = ['"student":"alice"' in line and '"test":' in line for line in lines]
    assert is_alices.count(True) == 8
    journal.write_text(
        "".join(
            line.replace(today, "") if older else line for line, older in zip(lines, is_alices, strict=True)
        )
    )
    pool = FakePool({**ENDS, ("alice", 1): "fails"})
    book = graded(folder, pool, resume=True)
    assert {student for student, _, _ in pool.made} == {"alice"}
    assert len(pool.made) == 8
    assert (book.schedule, book.checks) == (SIMULATOR_VERSION, CHECKS)
    again = FakePool(ENDS)
    graded(folder, again, resume=True)
    assert not again.made


@pytest.mark.parametrize(
    ("rubric", "seeds"),
    [
        pytest.param("limits: {cpu: 240s}\n", {3}, id="more-time-for-those-that-it-stopped"),
        pytest.param("limits: {cpu: 10s}\n", {2, 3}, id="less-time-for-those-that-took-more"),
        pytest.param("limits: {memory: 2GiB}\n", {3}, id="more-memory"),
        pytest.param("limits: {memory: 64MiB}\n", {1, 2, 3, 4}, id="less-memory"),
        pytest.param("apart: false\n", {1, 2, 3, 4}, id="apart"),
        pytest.param("", set(), id="nothing"),
    ],
)
def test_other_limits_cost_only_the_runs_that_they_may_change(
    folder: Path, rubric: str, seeds: set[int]
) -> None:
    """Others stay; how the former were made is known."""
    ends = {("alice", 2): "takes long", ("alice", 3): "is stopped"}
    hand_in_texts(folder, {})
    graded(folder, FakePool(ends))
    hand_in_texts(folder, {}, RUBRIC + rubric)
    pool = FakePool(ends)
    graded(folder, pool, resume=True)
    assert {seed for student, _, seed in pool.made if student == "alice"} == seeds


def test_another_python_runs_all_again_and_the_first_finds_its_runs(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What was made is never thrown away."""
    graded(folder, FakePool(ENDS))
    with monkeypatch.context() as patched:
        patched.setattr("platform.python_version_tuple", lambda: ("3", "99", "0"))
        pool = FakePool(ENDS, most=3)
        with contextlib.suppress(Killed):
            graded(folder, pool, resume=True)
        assert len(pool.made) == 3
    pool = FakePool(ENDS)
    book = graded(folder, pool, resume=True)
    # Only the failures that a report shows are repeated, for their traces.
    assert pool.made == [("bob", "TestInitialElection2A", 1), ("bob", "TestReElection2A", 1)]
    assert all(test.first_failure.trace for test in book.students[1].tests)


MINE = (
    "part: mine\ntests:\n  TestOne: {servers: 3, steps: [check_one_leader]}\n  TestTwo: "
    "{servers: 3, steps: [check_one_leader]}\n"
)


def test_a_changed_suite_costs_only_the_runs_that_it_changes(folder: Path) -> None:
    """A title and a comment none, another cluster those of its test."""
    rubric = "title: t\nseeds: 2\nparts: {hidden: {suite: mine.yaml, points: 10}}\n"
    hand_in_texts(folder, {}, rubric)
    made = []
    for text in (
        MINE,
        f"# mine\n{MINE.replace('{servers', '{title: first, servers')}",
        MINE.replace("3", "5", 1),
    ):
        (folder / "mine.yaml").write_text(text)
        pool = FakePool(ENDS)
        book = graded(folder, pool, resume=bool(made))
        made.append({test for _, test, _ in pool.made})
        assert book.students[0].points == 10
    assert made == [{"TestOne", "TestTwo"}, set(), {"TestOne"}]


def test_shares_of_a_class_are_joined_without_a_run(folder: Path) -> None:
    """With the same table, and the failures that were kept; twice is once."""
    graded(folder, FakePool(ENDS), out="whole")
    graded(folder, FakePool(ENDS), out="first", share=slice(0, None, 2))
    graded(folder, FakePool(ENDS), out="second", share=slice(1, None, 2))
    shares = (folder / "first", folder / "second")
    for resume in (False, True):
        pool = FakePool()
        book = graded(folder, pool, join=shares, resume=resume)
        assert pool.made == []
        assert table(folder, "out") == table(folder, "whole")
    failed = book.students[1].tests[0].first_failure
    assert failed is not None
    assert (folder / "out" / failed.trace / "trace.jsonl").is_file()
    assert (
        len((folder / "out/journal.jsonl").read_text().splitlines()) == 16 + 3 + 2
    )  # runs, looks, comparisons


def test_two_gradings_do_not_share_a_folder(folder: Path) -> None:
    """The second is refused until the first has ended."""
    with ExitStack() as first, ExitStack() as second:
        lock_results(folder / "out", first)
        with pytest.raises(FolderInUse, match="another grading is running"):
            lock_results(folder / "out", second)
        first.close()
        lock_results(folder / "out", second)


def test_a_folder_that_holds_a_grading_is_not_overwritten(folder: Path) -> None:
    """Nor is there anything to go on with where there is none."""
    graded(folder, FakePool(ENDS))
    with pytest.raises(GradeError, match="--resume"):
        graded(folder, FakePool())
    with pytest.raises(GradeError, match="has no grading run to continue"):
        graded(folder, FakePool(), out="elsewhere", resume=True)
