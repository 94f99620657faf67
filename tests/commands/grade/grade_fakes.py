"""A pool that makes no run, but says what a table says; and a class with its rubric."""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from fractions import Fraction
from pathlib import Path

from raftkit.commands.grade.execution.worker import GradingOutcome, GradingTask
from raftkit.commands.grade.gradebook import Gradebook
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output import write_class
from raftkit.commands.grade.output.offered_choices import MARGIN, offer_choices
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.errors import Refusal
from raftkit.model import NO_SNAPSHOTS, Failure, NotJudged, Result, Verdict

RUBRIC = "title: Lab 2\nseeds: 4\nparts: {TestInitialElection2A: 10, TestReElection2A: 30}\n"
UNSEEN = NotJudged(what="a reply with success", instead="<b>Reply(Err)", oracles=("commit_safety",))
END = {
    "passes": (Verdict.PASSED, "", ""),
    "fails": (Verdict.FAILED, "NoLeader", ""),
    "votes twice": (Verdict.FAILED, "VotedTwice", ""),
    "loses its term": (Verdict.FAILED, "TermWentBack", ""),
    "starves": (Verdict.ERROR, "Starved", "Starved: no processor; twice"),
    "breaks raftkit": (Verdict.ERROR, "HarnessFault", "HarnessFault: raftkit's own code failed; twice"),
    "does nothing": (Verdict.VACUOUS, "Vacuous", ""),
    "avoids it": (Verdict.NOT_APPLICABLE, "NotApplicable", ""),
    "has no snapshots": (Verdict.NOT_APPLICABLE, NO_SNAPSHOTS, ""),
    "is not understood": (Verdict.PASSED, "", ""),
    "takes long": (Verdict.PASSED, "", ""),
    "is stopped": (Verdict.TIMED_OUT, "CpuLimit", ""),
}


class Killed(BaseException):
    """The grading's process is no more."""


class FakePool:
    """Keeps :class:`~raftkit.sessions.batch.workers.pool.Pool`.

    Args:
        ends: How runs end, by student and seed; those that are not named pass.
        backwards: Whether tasks come out last first.
        most: After so many runs, all is over.
    """

    jobs = 1

    def __init__(
        self, ends: dict[tuple[str, int], str] | None = None, *, backwards: bool = False, most: int = 10**6
    ) -> None:
        self.ends, self.backwards, self.most = ends or {}, backwards, most
        self.made: list[tuple[str, str, int]] = []
        self.compared: list[GradingTask] = []

    def outcomes(self, tasks: Iterable[GradingTask]) -> Iterator[GradingOutcome]:
        """Every task's, in this process."""
        listed = list(tasks)
        for task in reversed(listed) if self.backwards else listed:
            if len(self.made) >= self.most and not task.comparison:
                raise Killed
            yield self.outcome(task)

    def close(self) -> None:
        """Nothing is under way."""

    def end_of(self, task: GradingTask) -> str:
        return self.ends.get((task.student, task.seed), "passes")

    def outcome(self, task: GradingTask) -> GradingOutcome:
        if task.test is None:
            text = Path(task.implementation).read_text()
            reason, refusal = {
                "refused": ("ContractError: it is no Raft", Refusal.OTHER),
                "imports": ("ContractError: No module named 'numpy'", Refusal.MISSING_MODULE),
            }.get(text, ("", None))
            return GradingOutcome(task=task, refused=reason, refusal=refusal)
        if task.comparison:
            self.compared.append(task)
        else:
            self.made.append((task.student, task.test.id, task.seed))
        end = self.end_of(task)
        verdict, kind, unjudged = END[end]
        if verdict is not Verdict.PASSED:
            Path(task.folder).mkdir(parents=True, exist_ok=True)
            Path(task.folder, "trace.jsonl").write_text("")
        failure = Failure(kind=kind, summary=f"what {kind} says") if kind else None
        result = Result(
            id=task.test.id,
            part="2A",
            title="t",
            verdict=verdict,
            seed=task.seed,
            failure=failure,
            reason="r",
            cpu_seconds=60.0 if end == "takes long" else 1.0,
            not_judged=(UNSEEN,) if end == "is not understood" else (),
        )
        return GradingOutcome(task=task, result=result, unjudged=unjudged)


def hand_in_texts(folder: Path, texts: dict[str, str], rubric: str = RUBRIC) -> Path:
    """A file a student, and the rubric beside them."""
    submissions = folder / "submissions"
    submissions.mkdir(exist_ok=True)
    for name, text in texts.items():
        (submissions / f"{name}.py").write_text(text)
    (folder / "rubric.yaml").write_text(rubric)
    return submissions


def graded(
    folder: Path,
    pool: FakePool,
    *,
    out: str = "out",
    resume: bool = False,
    again: bool = False,
    isolation: str = "sealed",
    trust_go: bool = False,
    share: slice = slice(None),
    join: tuple[Path, ...] = (),
    audit: Fraction = Fraction(0),
) -> Gradebook:
    """Grade what was handed in."""
    with ExitStack() as stack:
        delivery = read_delivery(folder / "submissions", stack)
        grading = Grading(
            load_rubric(folder / "rubric.yaml"),
            delivery.submissions[share],
            folder / out,
            isolation=isolation,
            trust_go=trust_go,
            audit=audit,
        )
        grading.open(resume=resume, again=again, join=join)
    grading.run(pool, lambda grade: None)
    book = grading.gradebook()
    write_class(book, folder / out)
    return book


def prose_of(decisions: Path) -> str:
    """The text of a file of decisions in one line, without the margins at which its comments were wrapped."""
    return " ".join(decisions.read_text().replace(MARGIN, "").split())


def offered_text(book: Gradebook, folder: Path) -> str:
    """What a teacher reads about the open questions in ``decisions.yaml``."""
    offer_choices(folder / "offered.yaml", book.to_decide)
    return prose_of(folder / "offered.yaml")
