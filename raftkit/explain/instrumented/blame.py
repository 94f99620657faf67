"""Asks all rules about a failed run, and sorts their violations into the cause and the others.

It also decides whether a blocked event loop, or an exception that was caught, lies behind the failure.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from difflib import get_close_matches
from itertools import islice
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.by_kind import harm_of
from raftkit.explain.cause import Grounds
from raftkit.explain.instrumented.chain import Chains, lately_ns
from raftkit.explain.instrumented.delays import commits, repairs, roles, threads, timers
from raftkit.explain.instrumented.delays.threads import held_locks, swallowed_errors
from raftkit.explain.instrumented.lines import Origin
from raftkit.explain.instrumented.lines.omitted import REACTION_NS
from raftkit.explain.instrumented.lines.targets import targets_of
from raftkit.explain.instrumented.missing_await import find_await_behind, missing_awaits
from raftkit.invariants.check import CHECKED_RULES
from raftkit.invariants.recording.execution import LONGEST, Execution
from raftkit.invariants.recording.field_validation import Doubt, find_doubts
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Blocked, BlockingKind, SiteKind
from raftkit.invariants.rules import INVARIANTS
from raftkit.invariants.violation import STALL_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.invariants.witnesses import Witnesses, is_suspicion
from raftkit.invariants.witnesses.by_harm import harm_done, may_have_harmed
from raftkit.model import Failure, seconds
from raftkit.model.failure_kinds import is_overdue
from raftkit.trace import FaultBegan
from raftkit.trace.clones import Clones

RULES = (
    threads.held_locks,
    threads.swallowed_errors,
    roles.refused_votes,
    *INVARIANTS,
    roles.win_ignored,
    timers.silent_senders,
    timers.early_election,
    repairs.snapshot_ignored,
    repairs.too_slow,
    repairs.next_not_raised,
    repairs.not_sent,
    repairs.endless_refusals,
    commits.due_on_leaders,
    commits.commit_ignored,
    commits.not_applied,
    roles.terms_in_replies,
    timers.no_election,
)
"""Among steps that only delay, those of an earlier rule are blamed first: they can cause those of a later rule."""
MOST_STEPS = 2000
"""How many violations of one rule are read."""

# How much a failed run proves about a violation.
#
# A step is the cause only if a chain of exact links leads from it to the failure, and the step itself is proved. Fields
# alone prove it only where the run bears their reading out: a misread field can lie on a true chain, too.

PLAIN_FACTS = (
    ViolationKind.LOCK_NOT_RELEASED,
    ViolationKind.LOCK_HELD,
    ViolationKind.SWALLOWED_ERROR,
    ViolationKind.NEVER_AWAITED,
    ViolationKind.EVENT_LOOP_BLOCKED,
)
"""The recorder has seen these itself, and no field was read for them."""


class StepProof:
    """Asks the witnesses of a failed run. The failure is one of them, for the steps that a chain leads to."""

    def __init__(self, history: History, failure: Failure, clones: Clones | None) -> None:
        self._history = history
        self._failure = failure
        self._witnesses = Witnesses(history, clones)
        self.doubts = find_doubts(history)

    def may_be_blamed(self, violation: Violation) -> bool:
        """Whether a step may stand on the screen, as a cause or as a hint."""
        return (
            may_have_harmed(self._failure, violation, self._history) or self.confirmed(violation) is not None
        )

    def confirmed(self, violation: Violation) -> Violation | None:
        """Return a step with its witness, if it needs one; None if it lacks one."""
        if not is_suspicion(violation):
            return violation
        witness = self._witnesses.testimony(violation)
        return replace(violation, witness=witness) if witness else None

    def as_cause(self, violation: Violation) -> Violation:
        """Return a step that the failure goes back to, with all that this failure adds to its proof."""
        confirmed = self.confirmed(violation)
        harm = harm_done(self._failure, violation, self._history) if violation.delay_ns is None else ""
        if harm:
            return replace(confirmed or replace(violation, witness=harm), may_be_safe=False)
        if confirmed and (confirmed.witness or confirmed.is_borne_out(self.doubts)):
            return confirmed
        return replace(violation, may_be_safe=True)


def grounds_of(violation: Violation, *, is_linked: bool) -> Grounds:
    """Return what a step shows. ``is_linked`` says whether it is about the failure's own entry, term or value."""
    if violation.kind in PLAIN_FACTS:
        return Grounds.FACT
    return Grounds.VIOLATION if violation.is_sure and is_linked else Grounds.INFERENCE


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


# A call can block a server's event loop, such as ``time.sleep(1)`` in a coroutine.
#
# All other tasks of that server then seem to be stuck at their ``await``, and none of them is to blame.

_AWAITED_FORMS = {
    BlockingKind.CALL: "`await peer.call_async(...)`",
    BlockingKind.APPLY: "`await apply_ch.put_async(...)`",
    BlockingKind.SLEEP: "`await asyncio.sleep(...)`",
    BlockingKind.OTHER: "`await asyncio.to_thread(...)`",
}
"""The cause names these, too, because a small screen has no room for the remedy."""
_REMEDIES = {
    BlockingKind.CALL: "in a coroutine, write `await peer.call_async(...)` instead of `peer.call(...)`",
    BlockingKind.APPLY: "in a coroutine, write `await apply_ch.put_async(...)` instead of `apply_ch.put(...)`",
    BlockingKind.SLEEP: "in a coroutine, write `await asyncio.sleep(...)` instead of `time.sleep(...)`",
    BlockingKind.OTHER: "await an asynchronous version of this call, or run it with `await asyncio.to_thread(...)`",
}


class _Block(NamedTuple):
    """A blocking call, the place at which it ended, and how much of it lies in the time that is examined."""

    end: Place
    call: Blocked
    lasted_ns: int


def find_block_behind(
    history: History, failure: Failure, effect: Violation | None, lately_ns: int
) -> Violation | None:
    """Return the call that has blocked a loop for most of the time in which its server should have acted.

    ``effect`` is the step that would be blamed otherwise. Without one, the time from ``lately_ns`` on is examined.
    """
    if effect and effect.delay_ns is None:
        return None  # to be slow is no excuse for a forbidden step
    if effect and isinstance(effect.step, Omitted):
        begin_ns, end_ns = effect.step.idle or (effect.at.at_ns, effect.at.at_ns + (effect.delay_ns or 0))
        if found := _blocking_call(history, effect.at.server, begin_ns, end_ns):
            return found
    if effect or not (is_overdue(failure.kind) or failure.any_evidence.unreturned_call):
        return None
    servers = sorted({life.server for life in history.lives})
    calls = (_blocking_call(history, server, max(0, lately_ns), history.trace.end_ns) for server in servers)
    blocked = [call for call in calls if call]
    suspects = failure.explanation.servers[:1] if failure.explanation else ()
    # A minority may stand still without harm, unless the trace points at one of its servers.
    is_too_many = 2 * len(blocked) >= len(servers)
    return next((call for call in blocked if is_too_many or call.at.server in suspects), None)


def find_longest_block(history: History) -> Violation | None:
    """Return the longest blocking call of a run, if it is long enough to cause an election."""
    longest = max(_blocks(history, 0, history.trace.end_ns), key=lambda each: each.lasted_ns, default=None)
    return (
        _blocking_call(history, longest.end.server, longest.call.since_ns, longest.end.at_ns)
        if longest
        else None
    )


def _blocks(history: History, begin_ns: int, end_ns: int) -> list[_Block]:
    """Return the blocking calls in a time. One in which raftkit has frozen the server only seems to be long."""
    freezes = [fault for fault in history.trace.all(FaultBegan) if fault.kind == "freeze"]
    return [
        _Block(end, call, lasted_ns)
        for end, call in history.records_of(None, Blocked)
        if call.stack and (lasted_ns := min(end.at_ns, end_ns) - max(call.since_ns, begin_ns)) > 0
        if not any(
            end.server in each.servers and call.since_ns <= each.at_ns <= end.at_ns for each in freezes
        )
    ]


def _blocking_call(history: History, server: int, begin_ns: int, end_ns: int) -> Violation | None:
    """Return the statement that has blocked a server longest, if it was blocked for more than half of a time."""
    blocks = [each for each in _blocks(history, begin_ns, end_ns) if each.end.server == server]
    by_site = Counter[int]()
    for block in blocks:
        by_site[block.call.stack[0]] += block.lasted_ns
    if by_site.total() <= max(STALL_NS, (end_ns - begin_ns) // 2):
        return None
    ((number, blocked_ns),) = by_site.most_common(1)
    end, call, _ = next(each for each in blocks if each.call.stack[0] == number)
    site = history.program.sites[number]
    text = (
        f"{end.who} blocked its event loop at {site.file}:{site.line} for {seconds(blocked_ns)}, between "
        f"t={seconds(begin_ns)} and t={seconds(end_ns)}. Unlike {_AWAITED_FORMS[call.kind]}, that call lets no other "
        "task run"
    )
    step = Taken(replace(end, stack=call.stack), flaw=Flaw.EXACT)
    return Violation(ViolationKind.EVENT_LOOP_BLOCKED, text, step, blocked_ns, advice=_REMEDIES[call.kind])


# A failure can depend on an exception that the implementation has caught.
#
# Most caught exceptions are harmless: ``try: last = log[-1]`` with ``except IndexError`` is ordinary Python. One is a
# cause only if it has kept a statement from running that Raft's rules needed.

MISSPELLED = 0.85
"""How similar two names are if one is a typing error for the other, as ``advance_commit`` for ``_advance_commit``."""


def find_error_behind(history: History, effect: Violation, errors: list[Violation]) -> Violation | None:
    """Return the caught exception that has led to a missing step or to a wrong refusal, with the text of both."""
    in_time = {each.at.stack: each for each in reversed(errors) if _is_in_time(each.at, effect)}
    if not in_time:
        return None
    needed = _needed_statements(history, effect)
    for error in in_time.values():
        has_skipped_one = not needed.isdisjoint(_skipped_statements(history, error.at))
        if has_skipped_one or _misspells_call(history.program, error.at, needed):
            return replace(error, text=f"{error.text}. As a result, {effect.text}")
    return None


def _is_in_time(raised: Place, effect: Violation) -> bool:
    """Whether an exception was raised while the step was due, in a thread that could have taken it."""
    step = effect.step
    if raised.life is not step.place.life:
        return False
    is_own_thread = raised.thread == step.place.thread
    if not isinstance(step, Omitted):
        is_in_handler = is_own_thread and effect.at.position < raised.position < step.place.position
        return step.flaw is Flaw.REFUSAL and is_in_handler
    if step.idle:
        return raised.at_ns <= step.idle[1]  # the exception may have ended the responsible loop long before
    patience_ns = max(step.within_ns, REACTION_NS if is_own_thread else 0)
    return raised.position > step.place.position and raised.at_ns < step.place.at_ns + patience_ns


def _needed_statements(history: History, effect: Violation) -> set[int]:
    """Return the statements that lead to a missing step; for a wrong refusal, the handler's other returns."""
    program, step = history.program, effect.step
    if isinstance(step, Omitted):
        return set(program.leading_to(targets_of(history, step)))
    handlers = (program.functions[program.sites[number].function] for number in step.place.stack[:1])
    return {each for handler in handlers for each in handler if program.sites[each].kind is SiteKind.RETURN}


def _skipped_statements(history: History, raised: Place) -> Iterator[int]:
    """Yield the statement that has raised, and those between it and the line at which its thread went on."""
    program = history.program
    frames = [program.sites[number] for number in raised.stack]
    functions = {frame.function for frame in frames}
    later = Execution(history.recording, raised.life).after(raised.position, raised.thread, END)
    resumed = next((each.site for each in islice(later, LONGEST) if each.site.function in functions), None)
    for frame in frames:
        goes_on_here = resumed is not None and resumed.function == frame.function
        # A loop goes on above the line that has raised. Then the rest of the function counts as skipped.
        end = resumed.line if resumed and goes_on_here and resumed.line >= frame.line else END
        statements = program.functions[frame.function]
        yield from (number for number in statements if frame.line <= program.sites[number].line < end)
        if goes_on_here:
            return


def _misspells_call(program: Program, raised: Place, needed: set[int]) -> bool:
    """Whether the statement that has raised calls a name which is almost that of a needed function."""
    called = {call.callee for call in program.sites[raised.stack[0]].syntax.all(Form.CALL)}
    functions = sorted({program.sites[number].function for number in needed})
    return any(
        get_close_matches(name, functions, cutoff=MISSPELLED) for name in called - {*program.functions}
    )
