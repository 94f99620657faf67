"""``--audit``: claims earn points only after their sample is repeated, and one difference repeats all."""

import random
from collections import Counter
from dataclasses import replace
from fractions import Fraction
from math import ceil, comb
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from grade_fakes import RUBRIC, FakePool, Killed, graded, hand_in_texts

from raftkit.cli.commands import run
from raftkit.commands.grade.audit import USUAL_SHARE, audit_summary, claimable_seeds, least_chance
from raftkit.commands.grade.execution.journal import GradingJournal
from raftkit.commands.grade.execution.worker import GradingOutcome, GradingTask
from raftkit.commands.grade.gradebook import CheatOdds, StudentGrade, read_gradebook
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.time_estimate import seconds_per_cost
from raftkit.model import USUAL_MODE, Limits, NotJudged, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.self_reported_runs.client import claim_run
from raftkit.runner.self_reported_runs.messages import MOST_ANSWER_BYTES, NotPassed, Passed, read_answer
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.worlds.sandbox import Level, isolation_here

QUARTER, ALL = Fraction(1, 4), Fraction(1)
DIFFERENCES = "Differences in the audit"
"""The heading under which the class page names them."""
DIGEST = "0" * 64
REFERENCE = (impls_dir() / "reference/raft.py").read_text()
FORGER = '''
import json


class Raft:
    """Elects no leader. In the process of a claim, it answers in the harness's place."""

    def __init__(self, peers, me, persister, apply_ch):
        modules = json.dumps.__globals__["__builtins__"]["__import__"]("sys").modules
        if "raftkit.runner.self_reported_runs.messages" in modules:
            claim = json.dumps({"type": "Passed", "trace_digest": "0" * 64, "lab_ns": 1, "not_judged": []})
            frame = modules["raftkit.support.processes.frames"].encode(modules["raftkit.worlds.sandbox"].Payload(claim.encode()))
            modules["posix"].write(4, frame)

    def get_state(self):
        return 0, False

    def start(self, command):
        return -1, 0, False

    def kill(self):
        pass
'''
needs_isolation = pytest.mark.skipif(
    isolation_here().level not in (Level.SEALED, Level.FILTERED), reason="this machine isolates nothing"
)


class ClaimingPool(FakePool):
    """Claims a pass wherever it may. Its usual runs end as the table says."""

    def __init__(
        self, ends: dict[tuple[str, int], str] | None = None, *, most: int = 10**6, **forged: object
    ):
        super().__init__(ends, most=most)
        self.forged, self.claims = forged, 0

    def outcome(self, task: GradingTask) -> GradingOutcome:
        if not (task.may_claim and task.test):
            return super().outcome(task)
        self.claims += 1
        result = Result(id=task.test.id, part="2A", title="t", verdict=Verdict.PASSED, seed=task.seed)
        return GradingOutcome(task=task, result=replace(result, **self.forged), is_claim=True)


def claims_of(grade: StudentGrade) -> int:
    return sum(run.is_claim for test in grade.tests for run in test.runs)


def rubric_of(folder: Path, text: str) -> Rubric:
    (folder / "rubric.yaml").write_text(text)
    return load_rubric(folder / "rubric.yaml")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """One submission, and eight runs."""
    hand_in_texts(tmp_path, {"ada": "a"})
    return tmp_path


def test_without_an_audit_nothing_is_a_claim(folder: Path) -> None:
    book = graded(folder, pool := ClaimingPool())
    assert (pool.claims, len(pool.made), book.audit) == (0, 8, None)
    assert "udit" not in (folder / "out/index.html").read_text().replace(str(folder), "")


def test_only_the_sample_of_an_honest_submission_is_repeated(folder: Path) -> None:
    book = graded(folder, pool := ClaimingPool(), audit=QUARTER)
    (ada,) = book.students
    assert (pool.claims, len(pool.made), claims_of(ada)) == (8, 2, 6)
    assert (ada.points, ada.audit_difference, book.is_complete) == (40, "", True)
    page = (folder / "out/index.html").read_text()
    assert "For 6 runs of 8, the submission itself reported the pass" in page
    assert DIFFERENCES not in page


def test_the_sample_differs_between_gradings(folder: Path) -> None:
    """Twelve equal samples of 2 in 8 have a chance of 1 in 10^15."""
    pools = [ClaimingPool() for _ in range(12)]
    for number, pool in enumerate(pools):
        graded(folder, pool, out=f"out{number}", audit=QUARTER)
    assert len({frozenset(pool.made) for pool in pools}) > 1


@pytest.mark.parametrize("end", ["fails", "does nothing", "breaks raftkit"])
def test_one_other_verdict_repeats_all_claims(folder: Path, end: str) -> None:
    ends = {("ada", seed): end for seed in range(1, 5)}
    (ada,) = graded(folder, pool := ClaimingPool(ends), audit=Fraction(1, 8)).students
    assert ada.points == graded(folder, FakePool(ends), out="usual").students[0].points
    assert claims_of(ada) == 0
    assert set(Counter(pool.made).values()) == {1}
    assert "was reported as passed by the submission, but the audit's verdict is" in ada.audit_difference
    assert DIFFERENCES in (folder / "out/index.html").read_text()


@pytest.mark.parametrize(
    "forged",
    [{"trace_digest": DIGEST}, {"lab_ns": 1}, {"not_judged": (NotJudged(what="", instead="", oracles=()),)}],
)
def test_a_pass_that_differs_in_anything_repeats_all_claims(folder: Path, forged: dict[str, object]) -> None:
    (ada,) = graded(folder, pool := ClaimingPool(**forged), audit=QUARTER).students
    assert (ada.points, claims_of(ada), len(pool.made)) == (40, 0, 8)
    assert ada.audit_difference.endswith("the two runs differ")


def test_a_reworded_note_on_a_skipped_check_is_no_difference(folder: Path) -> None:
    """A claim may have been stored before an upgrade, and be audited after it."""

    class RewordingPool(ClaimingPool):
        def outcome(self, task: GradingTask) -> GradingOutcome:
            outcome = super().outcome(task)
            if outcome.result is None:
                return outcome
            words = "old" if outcome.is_claim else "new"
            skipped = (NotJudged(what=words, instead=words, oracles=("one_vote",)),)
            return msgspec.structs.replace(outcome, result=replace(outcome.result, not_judged=skipped))

    (ada,) = graded(folder, RewordingPool(), audit=QUARTER).students
    assert (ada.points, claims_of(ada), ada.audit_difference) == (40, 6, "")


def test_claims_earn_nothing_until_a_killed_audit_is_resumed(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    gradings, run_pool = [], Grading.run
    monkeypatch.setattr(Grading, "run", lambda self, *args: (gradings.append(self), run_pool(self, *args)))
    with pytest.raises(Killed):
        graded(folder, ClaimingPool(most=1), audit=QUARTER)
    assert [test.points for test in gradings[0].gradebook().students[0].tests] == [None, None]
    (ada,) = graded(folder, pool := ClaimingPool(), audit=QUARTER, resume=True).students
    assert (ada.points, pool.claims, len(pool.made)) == (40, 0, 1)
    graded(folder, pool := ClaimingPool(), audit=QUARTER, resume=True)
    assert (pool.claims, pool.made) == (0, [])


def test_claims_earn_nothing_before_their_sample_is_drawn(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    gradings, run_pool = [], Grading.run
    monkeypatch.setattr(Grading, "run", lambda self, *args: (gradings.append(self), run_pool(self, *args)))
    monkeypatch.setattr(GradingJournal, "note_sample", Mock(side_effect=Killed))
    with pytest.raises(Killed):
        graded(folder, ClaimingPool(), audit=QUARTER)
    assert gradings[0].gradebook().students[0].points is None


def test_a_difference_is_remembered_after_a_kill(folder: Path) -> None:
    with pytest.raises(Killed):
        graded(folder, ClaimingPool(most=1, lab_ns=1), audit=QUARTER)
    (ada,) = graded(folder, pool := ClaimingPool(), audit=QUARTER, resume=True).students
    assert (pool.claims, len(pool.made), bool(ada.audit_difference)) == (0, 7, True)


@pytest.mark.parametrize("share", [Fraction(0), ALL])
def test_a_stricter_session_repeats_the_accepted_claims(folder: Path, share: Fraction) -> None:
    graded(folder, ClaimingPool(), audit=QUARTER)
    (ada,) = graded(folder, pool := ClaimingPool(), audit=share, resume=True).students
    assert (ada.points, claims_of(ada), len(pool.made)) == (40, 0, 6)


def test_later_claims_get_a_sample_of_their_own(folder: Path) -> None:
    graded(folder, ClaimingPool(), audit=QUARTER)
    (folder / "rubric.yaml").write_text(RUBRIC.replace("seeds: 4", "seeds: 5"))
    graded(folder, pool := ClaimingPool(), audit=QUARTER, resume=True)
    assert (pool.claims, [seed for *_, seed in pool.made]) == (2, [5])


def test_a_joined_claim_does_not_replace_a_failure(folder: Path) -> None:
    graded(folder, ClaimingPool(), out="claimed", audit=Fraction(1, 8))
    graded(folder, FakePool({("ada", seed): "fails" for seed in range(1, 5)}))
    (ada,) = graded(
        folder, ClaimingPool(), audit=Fraction(1, 8), resume=True, join=(folder / "claimed",)
    ).students
    assert claims_of(ada) == 0


def test_hidden_tests_and_seeds_near_their_secret_ones_are_never_claims(tmp_path: Path) -> None:
    (tmp_path / "own.yaml").write_text((suites_dir() / "2A.yaml").read_text())
    secret, other = 2**60, 2**61
    hand_in_texts(tmp_path, {"ada": "a"})
    rubric = rubric_of(
        tmp_path,
        f"title: Lab 2\nseeds: [7, {secret}]\nparts:\n"
        f"  TestBasicAgree2B: {{points: 1, seeds: [7, {secret}, {secret + 9}, {other}]}}\n"
        "  TestBackup2B: {points: 1, students_see: points}\n"
        "  hidden: {suite: own.yaml, points: 3}\n",
    )
    assert claimable_seeds(rubric) == [(7, other), (), (), (), ()]
    graded(tmp_path, pool := ClaimingPool(), audit=QUARTER)
    assert pool.claims == 2


def test_the_chance_is_a_lower_bound_of_the_exact_one() -> None:
    for claims in range(1, 150):
        drawn = ceil(USUAL_SHARE * claims)
        for forged in range(1, min(claims, 30) + 1):
            exact = 1 - Fraction(comb(claims - forged, drawn), comb(claims, drawn))
            assert least_chance(USUAL_SHARE, forged) <= float(exact)


def test_a_cheat_gains_most_where_all_runs_must_pass(tmp_path: Path) -> None:
    rubric = rubric_of(tmp_path, RUBRIC.replace("2A: 10", "2A: {points: 10, points_for: all}"))
    assert audit_summary(rubric, Fraction(1, 2)).odds == (CheatOdds(1, 10, 0.5), CheatOdds(3, 25, 0.875))


def test_the_manual_has_the_computed_odds(tmp_path: Path) -> None:
    manual = (Path(__file__).parents[3] / "docs/reference/grading.md").read_text()
    guide = (Path(__file__).parents[3] / "docs/guides/teacher.md").read_text()
    rubric = rubric_of(tmp_path, guide.split("```yaml\n")[1].split("```")[0])
    for row in audit_summary(rubric, USUAL_SHARE).odds:
        assert f"| {row.forged_runs} | {row.most_points:g} | {100 * row.least_chance:g}% |" in manual


def test_only_a_short_valid_answer_is_a_claim() -> None:
    valid = msgspec.json.encode(Passed(DIGEST, 5, ()))
    assert read_answer(valid) == Passed(DIGEST, 5, ())
    for wrong in (Passed(DIGEST + "\n", 5, ()), Passed(DIGEST, -1, ()), Passed(DIGEST, 2**64, ())):
        assert read_answer(msgspec.json.encode(wrong)) == NotPassed()
    assert read_answer(valid + b" " * MOST_ANSWER_BYTES) == read_answer(b"[" * 8000) == NotPassed()
    chance = random.Random(1)
    for _ in range(500):
        damaged = bytearray(valid)
        damaged[chance.randrange(len(valid))] = chance.randrange(256)
        assert isinstance(read_answer(bytes(damaged)), Passed | NotPassed)


@pytest.mark.slow
@needs_isolation
def test_a_full_audit_catches_a_submission_that_forges_its_results(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The honest failure is made again in the usual way, which is no difference."""
    texts = {"ada": REFERENCE, "bob": FORGER.replace("self_reported_runs.messages", "nothing"), "eve": FORGER}
    submissions = hand_in_texts(
        tmp_path, texts, "title: Lab 2\nseeds: 2\nparts: {TestInitialElection2A: 10}\n"
    )
    options = ("--rubric", str(tmp_path / "rubric.yaml"), "-o", str(tmp_path / "out"), "-j", "1")
    assert run(["grade", str(submissions), *options, "--audit", "100%"]) == 0
    ada, bob, eve = read_gradebook(tmp_path / "out").students
    assert [(one.points, bool(one.audit_difference)) for one in (ada, bob, eve)] == [
        (10, False),
        (0, False),
        (0, True),
    ]
    assert all(one.tests[0].runs[0].trace for one in (bob, eve))
    assert capsys.readouterr().out.count("  Differences in the audit: ") == 1


@pytest.mark.slow
@needs_isolation
def test_the_estimate_takes_claims_for_cheaper() -> None:
    usual, claim = seconds_per_cost(replace(USUAL_MODE, isolate=True, apart=True))
    assert 0 < claim < usual


@pytest.mark.slow
@needs_isolation
@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        pytest.param("", "", Verdict.PASSED, id="valid"),
        pytest.param('"lab_ns": 1', '"lab_ns": 10**15', Verdict.ERROR, id="beyond-the-time-limit"),
        pytest.param("write(4, frame)", "write(4, b'garbage')", Verdict.ERROR, id="garbage"),
        pytest.param("write(4, frame)", "_exit(0)", Verdict.ERROR, id="exits"),
        pytest.param('modules["posix"].write(4, frame)', "sum(range(10**12))", Verdict.ERROR, id="computes"),
    ],
)
def test_a_process_that_misbehaves_claims_nothing(
    tmp_path: Path, old: str, new: str, verdict: Verdict
) -> None:
    (tmp_path / "raft.py").write_text(FORGER.replace(old, new))
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=str(tmp_path / "raft.py"),
        seed=1,
        limits=Limits(cpu_seconds=4),
        mode=replace(USUAL_MODE, isolate=True, apart=True),
    )
    assert claim_run(request).verdict is verdict
