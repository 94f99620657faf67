"""Asks all rules about a failed run, and sorts their violations into the cause and the others."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice

from raftkit.explain.by_kind import harm_of
from raftkit.explain.instrumented.blocked_loop import find_block_behind, find_longest_block
from raftkit.explain.instrumented.caught_errors import find_error_behind
from raftkit.explain.instrumented.chain import Chains, lately_ns
from raftkit.explain.instrumented.delays.threads import held_locks, swallowed_errors
from raftkit.explain.instrumented.lines import Origin
from raftkit.explain.instrumented.missing_await import find_await_behind, missing_awaits
from raftkit.explain.instrumented.proof import StepProof
from raftkit.explain.instrumented.rule_order import RULES
from raftkit.invariants.check import CHECKED_RULES
from raftkit.invariants.recording.field_validation import Doubt
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.variables import Field
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import Failure

MOST_STEPS = 2000
"""How many violations of one rule are read."""


@dataclass(frozen=True, slots=True)
class Violations:
    """The violations of a failed run. Each list has the earliest first.

    Attributes:
        cause: The step at which the chain from the failure ends.
        is_linked: Whether each link of that chain is about the same entry, term or value.
        others: Those of other kinds that can do such harm, and the mistakes with exceptions and coroutines.
        mistakes: For each kind and statement, the first step that no safe design takes, unless it follows from one
            that is told.
    """

    chains: Chains
    cause: Violation | None
    is_linked: bool
    others: list[Violation]
    mistakes: list[Violation]


def violations(history: History, failure: Failure, shown: Origin | None, proof: StepProof) -> Violations:
    """Return the violations of a run. ``shown`` is the statement at which the failure itself has shown."""
    has_service = failure.blame is not None  # only a test of a service says which layer is to blame
    rules = (rule for rule in RULES if not rule.obstacle(history, has_service=has_service))
    by_rule = {rule: [*islice(rule(history), MOST_STEPS)] for rule in rules}
    harm, doubts = harm_of(failure), proof.doubts
    for rule in by_rule.keys() & CHECKED_RULES:
        by_rule[rule] = [each for each in by_rule[rule] if _is_read_right(each, doubts)]
    errors = [each for each in by_rule.pop(swallowed_errors) if each.harm & harm]
    chains = Chains(history, failure, [*by_rule.values()], proof.may_be_blamed)

    link = chains.from_failure(shown)
    step = link.step if link else None
    cause = step and (find_error_behind(history, step, errors) or find_await_behind(history, step) or step)
    if cause is step:
        cause = find_block_behind(history, failure, step, lately_ns(history.events)) or step

    harmful = (each for each in chains.forbidden if each.harm & harm)
    of_asyncio = filter(None, (*missing_awaits(history), find_longest_block(history)))
    told = {each.kind for each in (step, cause) if each}
    others = [each for each in (*harmful, *errors, *of_asyncio) if each.kind not in told]
    sure = (each for rule in CHECKED_RULES for each in by_rule.get(rule, ()) if each.is_sure)
    proved = [each for each in sure if each.is_borne_out(doubts)]
    proved = [*_with_witnesses(proved, proof)]
    proved += (
        each for each in by_rule[held_locks] if each.delay_ns and each.kind is ViolationKind.LOCK_NOT_RELEASED
    )
    return Violations(
        chains=chains,
        cause=cause and proof.as_cause(cause),
        is_linked=link is not None and link.is_exact,
        others=_in_order(others),
        mistakes=_own_mistakes(chains, proved, step),
    )


def _with_witnesses(steps: list[Violation], proof: StepProof) -> Iterator[Violation]:
    """Yield for each kind and statement the first step that needs no witness, or has one."""
    found = set()
    for violation in _in_order(steps):
        code = violation.kind, violation.step.place.stack[:2]
        if code not in found and (confirmed := proof.confirmed(violation)):
            found.add(code)
            yield confirmed


def _is_read_right(violation: Violation, doubts: dict[Field, Doubt]) -> bool:
    """A failure is evidence, too. So a reading counts, at least for a hint, until it is contradicted."""
    is_misread = any(
        doubts[each].contradicted < violation.at.position for each in violation.rests_on if each in doubts
    )
    # A wrong request is itself what contradicts a reading, and the harmful one need not be the first.
    return not is_misread or violation.kind is ViolationKind.WRONG_REQUEST


def _own_mistakes(chains: Chains, steps: list[Violation], cause: Violation | None) -> list[Violation]:
    """Leave out what only follows: after a wrong match index, a right count commits without a majority."""
    firsts = {(each.kind, each.step.place.stack[:2]): each for each in reversed(_in_order(steps))}
    told = {each.kind for each in (*steps, cause) if each}
    return [
        each
        for each in _in_order([*firsts.values()])
        if told.isdisjoint(source.kind for source in chains.steps_before(each))
    ]


def _in_order(steps: list[Violation]) -> list[Violation]:
    return sorted(steps, key=lambda each: each.at.position)
