"""Finds the condition that has kept a missing step from being taken.

A *target* is a statement that would take the step. ``distances`` has the targets and the statements that call
towards them, each with the number of calls between it and a target.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.execution import Statement
from raftkit.invariants.recording.incarnation import END
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import SiteKind


class BlockingCondition(NamedTuple):
    """A condition that went the other way, and the statements that it kept from running, the nearest first.

    Attributes:
        is_proved: Whether it was the only obstacle, or the last one.
    """

    condition: Statement
    skipped: list[int]
    is_proved: bool


class _Obstacle(NamedTuple):
    """One run of a condition has kept one statement from running.

    Attributes:
        distance: How many calls lie between that statement and a target.
        nesting: How many further conditions the statement would have had to pass.
    """

    condition: Statement
    skipped: int
    distance: int
    nesting: int


def find_blocking_condition(
    program: Program, distances: dict[int, int], statements: Sequence[Statement]
) -> BlockingCondition | None:
    """Return the condition among these statements at which a thread came nearest to a target, and turned away."""
    obstacles = sorted(
        _obstacles(program, distances, statements),
        key=lambda each: (each.distance, each.nesting, -each.condition.position),
    )
    if not obstacles:
        return None
    nearest = obstacles[0]
    skipped = [each.skipped for each in obstacles if each.condition is nearest.condition]
    equally_near = {each.condition.number for each in obstacles if each.distance == nearest.distance}
    is_decisive = len(equally_near) == 1 or nearest.nesting == 0
    has_run_anyway = nearest.skipped in {each.number for each in statements}
    has_cases = _has_cases(nearest.condition, statements)
    # Two calls away from a target, other conditions might have stopped the thread as well.
    is_proved = nearest.distance <= 1 and is_decisive and not (has_run_anyway or has_cases)
    return BlockingCondition(nearest.condition, [*dict.fromkeys(skipped)], is_proved)


def _has_cases(condition: Statement, statements: Sequence[Statement]) -> bool:
    """Whether the branch that was taken tells further cases apart. Then the step may be missing in one of those."""
    taken = [each for each in statements if each.site.parent == condition.number]
    if condition.site.syntax.form in (Form.LOOP, Form.RANGE):
        return False
    if {each.site.kind for each in taken} != {SiteKind.CONDITION}:
        return False
    return any(each.site.branch or (each.ran and each.ran.outcome) for each in taken)


def _obstacles(
    program: Program, distances: dict[int, int], statements: Sequence[Statement]
) -> Iterator[_Obstacle]:
    """Yield each time that a branch not taken, or an early exit, has skipped a statement on the way to a target."""
    last_run = {each.number: each.position for each in statements}
    entered = {each.site.parent for each in statements if each.site.branch}
    conditions: dict[int, Statement] = {}
    for statement in statements:
        site = statement.site
        missed = _not_reached_after(program, distances, last_run, statement)
        if site.kind is SiteKind.CONDITION and statement.ran:
            conditions[statement.number] = statement
            for number, nesting in _in_other_branch(program, statement, missed, statement.number in entered):
                yield _Obstacle(statement, number, distances[number], nesting)
        elif site.kind in (SiteKind.RETURN, SiteKind.JUMP) and site.parent in conditions:
            for number in _behind_exit(program, statement, missed):
                yield _Obstacle(conditions[site.parent], number, distances[number], nesting=1)


def _not_reached_after(
    program: Program, distances: dict[int, int], last_run: dict[int, int], statement: Statement
) -> list[int]:
    """Return the statements of the same function that are nearer to a target than any that has run after this one.

    If both branches of an ``if`` call ``broadcast()``, then the ``if`` is no obstacle.
    """
    on_the_way = [number for number in program.functions[statement.site.function] if number in distances]
    reached = (distances[number] for number in on_the_way if last_run.get(number, -1) > statement.position)
    nearest_reached = min(reached, default=END)
    return [number for number in on_the_way if distances[number] < nearest_reached]


def _in_other_branch(
    program: Program, condition: Statement, candidates: list[int], has_body_run: bool
) -> Iterator[tuple[int, int]]:
    """Yield the candidates that needed the other outcome of a condition, each with the conditions in between."""
    assert condition.ran is not None
    for number in candidates:
        for nesting, (around, needed) in enumerate(program.conditions_of(number)):
            went_the_other_way = around == condition.number and condition.ran.outcome != needed
            is_end_of_loop = needed and has_body_run  # every loop ends with a false test, which skips nothing
            if went_the_other_way and not is_end_of_loop:
                yield number, nesting


def _behind_exit(program: Program, early_exit: Statement, candidates: list[int]) -> Iterator[int]:
    """Yield the candidates that a ``return``, ``break`` or ``continue`` has jumped over."""
    outcomes = dict(program.conditions_of(early_exit.number))
    for number in candidates:
        is_in_other_branch = any(
            outcomes.get(around, needed) != needed for around, needed in program.conditions_of(number)
        )
        if program.sites[number].line > early_exit.site.line and not is_in_other_branch:
            yield number
