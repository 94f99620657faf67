"""Takes ingredients out of a failed storm for as long as it still fails.

One failed run proves that its ingredients are enough. That an ingredient is needed is much harder to show, because any
change to a test gives its seed another run, which may miss the bug by chance. So only the ingredients that the course's
tests lack are compared over many seeds: they decide whether the defect can cost points.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from itertools import count, islice

from msgspec.structs import replace

from raftkit.commands.shrink.passes import CUTS, is_valid
from raftkit.commands.shrink.search import Candidate, minimise
from raftkit.commands.shrink.size import servers_of
from raftkit.commands.shrink.suite_tree import Tree, less, put, test_path, the_test, without_unused_steps
from raftkit.commands.triggers.ingredients import SLOW_THREAD, Ingredient, ingredients_of, take_out
from raftkit.commands.triggers.repeats import BoundReached, RepeatOutcome, Repeats
from raftkit.report.failure.needs import FEWEST_FAILURES, Needs, SeedComparison

SEEDS_FOR_A_CUT = 3
MOST_WITHOUT = 20
"""A comparison that is clear ends after so many runs without the ingredients."""


class NeedsSearch:
    """The search for one defect.

    Args:
        first: The failure that the report shows.
        thread: The word for a thread in the implementation's language.
        is_like_course: See :class:`Needs`.
    """

    def __init__(self, repeats: Repeats, first: Candidate, *, thread: str, is_like_course: bool) -> None:
        self._repeats = repeats
        self._best = first
        self._thread = thread
        self._is_like_course = is_like_course
        self._has_pause = first.result.failure is not None and first.result.failure.pause is not None
        self._comparison: SeedComparison | None = None

    def run(self) -> Needs | None:
        """Return what the defect needs; None if the failure cannot be repeated.

        Raises:
            RunCancelled: The runner was told to stop.
        """
        outcome, self._best = next(
            self._repeats.outcomes([(_up_to_the_failure(self._best), self._best.seed)])
        )
        if outcome is not RepeatOutcome.SAME:
            return None
        with suppress(BoundReached):
            if self._leave_only_the_courses():
                self._take_out(self._removable)
        lacking = self._lacking(self._best.tree)
        return Needs(
            enough=self._words(ingredients_of(self._best.tree)),
            is_like_course=self._is_like_course,
            comparison=(self._comparison or SeedComparison(ingredients=self._words(lacking)))
            if lacking
            else None,
        )

    def _leave_only_the_courses(self) -> bool:
        """Take out what the course's tests lack, and return whether the test still fails then."""
        self._take_out(self._lacking)
        lacking = self._lacking(self._best.tree)
        return not lacking or self._fails_in_comparison(lacking)

    def _lacking(self, tree: Tree) -> list[Ingredient]:
        return [each for each in ingredients_of(tree) if self._is_like_course and not each.is_in_course]

    def _removable(self, tree: Tree) -> list[Ingredient]:
        """The row ``pause`` has shown already that the failure needs a slow thread."""
        return [each for each in ingredients_of(tree) if not (each is SLOW_THREAD and self._has_pause)]

    def _take_out(self, choose: Callable[[Tree], list[Ingredient]]) -> None:
        """Try to do without the chosen ingredients: all at once, and then one by one."""

        def cut(failing: Candidate) -> Iterator[tuple[Candidate, list[Ingredient]]]:
            chosen = choose(failing.tree)
            yield from (
                (failing, some) for some in [*([chosen] if chosen[1:] else []), *([each] for each in chosen)]
            )

        def is_worth_it(trial: tuple[Candidate, list[Ingredient]], failing: Candidate) -> bool:
            return is_valid(take_out(trial[1], failing.tree, failing.seed))

        for _, failing in minimise(self._best, {"": cut}, self._first_failing, is_smaller=is_worth_it):
            self._best = failing

    def _first_failing(
        self, trials: Iterator[tuple[int, tuple[Candidate, list[Ingredient]]]]
    ) -> tuple[int, Candidate] | None:
        for number, (failing, ingredients) in trials:
            seeds = [failing.seed, *islice(_other_seeds(failing), SEEDS_FOR_A_CUT - 1)]
            runs = ((take_out(ingredients, failing.tree, seed), seed) for seed in seeds)
            for outcome, run in self._repeats.outcomes(runs):
                if outcome is RepeatOutcome.SAME:
                    return number, run
        return None

    def _fails_in_comparison(self, lacking: list[Ingredient]) -> bool:
        """Run new seeds with and without these ingredients, until one fails without them or the result is clear."""
        tree = self._best.tree
        if not is_valid(take_out(lacking, tree, self._best.seed)):
            return False
        instead = "" if lacking[1:] else lacking[0].instead
        self._comparison = tally = SeedComparison(ingredients=self._words(lacking), instead=instead)
        without = self._repeats.outcomes(
            (take_out(lacking, tree, seed), seed) for seed in _other_seeds(self._best)
        )
        with_them = self._repeats.outcomes((tree, seed) for seed in _other_seeds(self._best))
        while not (tally.is_clear and tally.passed_without >= MOST_WITHOUT):
            outcome, run = next(without)
            if outcome is RepeatOutcome.SAME:
                self._best = run
                return True
            self._comparison = tally = replace(
                tally,
                passed_without=tally.passed_without + (outcome is RepeatOutcome.PASSED),
                unclear_without=tally.unclear_without + (outcome is RepeatOutcome.UNCLEAR),
            )
            # More runs with the ingredients would add nothing, or can no longer make the result clear.
            if tally.failed >= FEWEST_FAILURES or tally.unclear_without:
                continue
            outcome, _ = next(with_them)
            if outcome in (RepeatOutcome.SAME, RepeatOutcome.PASSED):
                self._comparison = tally = replace(
                    tally, runs=tally.runs + 1, failed=tally.failed + (outcome is RepeatOutcome.SAME)
                )
        return False

    def _words(self, ingredients: Sequence[Ingredient]) -> tuple[str, ...]:
        servers = servers_of(self._best.tree)
        return tuple(each.words.format(thread=self._thread, servers=servers) for each in ingredients)


def _other_seeds(failing: Candidate) -> Iterator[int]:
    """The seed that has failed would count twice in a comparison: it was chosen because it fails."""
    return (seed for seed in count(1) if seed != failing.seed)


def _up_to_the_failure(failing: Candidate) -> Tree:
    """Return the test without the steps after its failure, and without the facts that a pass would have to show."""
    tree = next(CUTS["steps after the failure"](failing), failing.tree)
    return without_unused_steps(put(tree, test_path(tree), less(the_test(tree), "must_happen")))
