"""The search, on runs whose chance to fail is known for every line; and the sentences about what it finds."""

from collections.abc import Callable
from random import Random

import pytest

from raftkit.commands.when_decided.search import SAMPLE, search
from raftkit.model import MS, ExplanationStep
from raftkit.report.failure.decided import NOT_THE_BUG, Decided, Rate, finding, steps
from raftkit.report.failure.failure_layout import decided_lines

LINES = 5000


def found(chance: Callable[[int], float], seed: int = 0) -> tuple[Rate, Rate, int]:
    """Both ends, and how many continuations were made; none is made twice."""
    made: set[tuple[int, int]] = set()

    def count_failures(line: int, numbers: range) -> int:
        new = {(line, number) for number in numbers}
        assert made.isdisjoint(new)
        made.update(new)
        return sum(Random(f"{seed}/{line}/{number}").random() < chance(line) for number in numbers)

    return *search(LINES, count_failures), len(made)


@pytest.mark.parametrize("line", [2, 777, LINES])
def test_a_sharp_moment_is_found_to_the_line(line: int) -> None:
    before, after, runs = found(lambda at: at >= line)
    assert before == Rate(line=line - 1, runs=SAMPLE, failed=0)
    assert after == Rate(line=line, runs=SAMPLE, failed=SAMPLE)
    assert runs < 80


@pytest.mark.slow
def test_noise_hardly_ever_moves_a_sharp_moment() -> None:
    ends = [found(lambda at: 0.97 if at >= 777 else 0.1, seed)[:2] for seed in range(100)]
    assert sum(before.line >= 774 and 777 <= after.line <= 780 for before, after in ends) >= 95


@pytest.mark.slow
@pytest.mark.parametrize(
    "chance", [lambda at: at / LINES, lambda at: 1 if at == LINES else 0.55, lambda at: 0]
)
def test_every_search_ends_with_full_samples(chance: Callable[[int], float]) -> None:
    """Also if the rate grows slowly, is never low, or is never high."""
    for seed in range(50):
        before, after, runs = found(chance, seed)
        assert (before.runs, after.runs) == (SAMPLE, SAMPLE)
        assert runs < 450


def test_a_test_that_always_fails_takes_one_sample() -> None:
    before, after, runs = found(lambda at: 1)
    assert (before.line, after.line, runs) == (1, 1, SAMPLE)


def decided(first: int, few: int, last: int, many: int, text: str = "S1 saves") -> Decided:
    """A result with its two ends as events; a line takes a millisecond."""
    events = [
        ExplanationStep(text=text, at_ns=line * MS, line=line) for line in (first, last) if first < last
    ]
    before, after = Rate(line=first, runs=20, failed=few), Rate(line=last, runs=20, failed=many)
    return Decided(before=before, after=after, events=tuple(events))


@pytest.mark.parametrize(
    ("result", "begin"),
    [
        (decided(1, 20, 1, 20), "This failure does not depend on chance: 20 of 20 runs"),
        (decided(1, 17, 1, 17), "The failure was likely from the start: 17 of 20 runs"),
        (
            decided(50, 1, 51, 19),
            "Between t=0.050s and t=0.051s. With new random numbers from just before this moment, 1 of",
        ),
        (
            decided(50, 1, 90, 19),
            "No single moment decided the failure. With new random numbers from t=0.050s, 1 of 20",
        ),
        (
            decided(1, 11, 2, 19),
            "No single moment decided the failure. With new random numbers from the start, 11 of 20",
        ),
        (decided(50, 1, 51, 9), "No single moment decided the failure."),
    ],
)
def test_each_kind_of_result_has_its_sentence(result: Decided, begin: str) -> None:
    assert finding(result).startswith(begin)


def test_events_that_are_left_out_are_counted() -> None:
    assert "0 of the 39 events in between:" in [step.text for step in steps(decided(50, 1, 90, 19))]
    assert "between" not in str(steps(decided(50, 1, 51, 19)))


def test_a_moment_is_not_called_the_bug() -> None:
    """Where there is no moment, there is nothing to mistake."""
    assert NOT_THE_BUG in " ".join(" ".join(decided_lines(decided(50, 1, 51, 19), in_full=False)).split())
    assert "bug" not in " ".join(decided_lines(decided(1, 20, 1, 20)))


def test_lines_fit_a_terminal_and_carry_no_control_codes() -> None:
    lines = decided_lines(decided(50, 1, 90, 19, text="S1 logs \x1b[2J\n" + "word " * 30), 80)
    assert max(map(len, lines)) <= 80
    assert not {"\x1b", "\n"} & set("".join(lines))
