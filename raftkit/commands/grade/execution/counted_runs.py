"""Which runs of a test count: those with the rubric's seeds, or others in place of vacuous or not applicable ones.

A test with five seeds gets up to five other ones, and a test with fewer than three gets up to three.

Invariants: the choice follows from the verdicts of the seeds, and never from the order in which runs end. Only a run
that tested nothing is replaced, so another seed can never remove a failure.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from raftkit.commands.grade.execution.journal import JournalEntry
from raftkit.commands.grade.gradebook import is_untested
from raftkit.commands.grade.rubric import GradedTest
from raftkit.model.failure_kinds import Trait, has_trait


@dataclass(frozen=True, slots=True)
class CountedRuns:
    """What is known of a test.

    Attributes:
        lines: The runs that count, as far as they are known.
        missing: Seeds that are still to be run.
        instead_of: Of a run with another seed the rubric's seed in whose place it counts.
        waiting: Missing seeds that may not be needed: the runs before them decide.
        is_lost: Whether the first runs have lost all points, so that no others are made.
    """

    lines: list[JournalEntry] = field(default_factory=list)
    missing: list[int] = field(default_factory=list)
    instead_of: dict[int, int] = field(default_factory=dict)
    waiting: tuple[int, ...] = ()
    is_lost: bool = False


def counted_runs(
    test: GradedTest, find: Callable[[int], JournalEntry | None], *, can_run: bool = True
) -> CountedRuns:
    """Choose the runs that count; ``find`` returns what is known of a seed.

    Others are asked for once all of the rubric's seeds are known, and only as many as are needed. Without ``can_run``,
    none are asked for.
    """
    found = {seed: find(seed) for seed in test.seeds}
    known = [line for line in found.values() if line is not None]
    missing = [seed for seed, line in found.items() if line is None]
    first = test.deciding_seeds
    deciding = [line for line in known if line.seed in first]
    if first and _break_one_rule(deciding):
        if len(deciding) == len(first):
            # Further runs may be known by chance: another worker had begun them, or an earlier rubric needed them.
            return CountedRuns(deciding, is_lost=True)
        return CountedRuns(known, missing, waiting=test.seeds[len(first) :])
    vacuous = [line.seed for line in known if _is_vacuous(line)]
    if missing or not vacuous:
        return CountedRuns(known, missing)
    others: list[JournalEntry] = []
    for seed in test.other_seeds:
        if len(others) + len(missing) == len(vacuous):
            break
        line = find(seed)
        if line is None and can_run:
            missing.append(seed)
        elif line is not None and not _is_vacuous(line):
            others.append(line)
    instead_of = {line.seed: seed for line, seed in zip(others, vacuous, strict=False)}
    kept = [line for line in known if line.seed not in instead_of.values()]
    return CountedRuns([*kept, *others], missing, instead_of)


def _break_one_rule(lines: list[JournalEntry]) -> bool:
    """Whether all of these runs, if there are any, fail by the same violation of safety."""
    kinds = {line.broke.kind if line.broke and not line.unjudged else "" for line in lines}
    return len(kinds) <= 1 and all(has_trait(kind, Trait.SAFETY) for kind in kinds)


def _is_vacuous(line: JournalEntry) -> bool:
    return is_untested(line.verdict, line.broke) and not line.unjudged
