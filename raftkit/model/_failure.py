"""What a check has found: a failure, or a warning that fails nothing."""

from dataclasses import dataclass
from enum import StrEnum

from raftkit.model._explanation import Blame, Code, Explanation, FieldFact
from raftkit.model._time import seconds
from raftkit.model.evidence import NO_EVIDENCE, Evidence
from raftkit.model.injected_pauses import NeededPause

CHECK_NOT_STARTED = "an internal error kept a checked run from starting"
"""The beginning of the reason why a run was not checked."""
SHOWN_UP_TO = "shown up to t="
"""Begins the note of a report whose counts and times cover only the start of its run."""
NO_STATEMENT = "no source is shown: raftkit could not trace the failure to one statement"
"""The ``watch_note`` if there is no more specific reason."""
MACHINE_FAULT = "MachineFault"
INVARIANT_VIOLATION = "WrongStep"
"""The kind of failure for a step that an invariant forbids. Its ``variant`` is the kind of that step."""
TOTAL_LIMIT = "TotalLimit"
"""The kind of failure for tests that together took more virtual time than ``--total-limit`` allows."""


class BeyondCourse(StrEnum):
    """In what raftkit was stricter with a Go lab than the course's tester is."""

    CHECK = "check"  # that tester has no check for this failure
    TEST = "test"  # the lab's edition does not have this test
    NETWORK = "network"  # it has one, but its network would not have delayed and repeated these messages


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureLocation:
    """The place in a suite, and the moment, at which something was noticed."""

    suite: str
    line: int
    test: str
    step: str
    at_ns: int

    def __str__(self) -> str:
        step = f", step {self.step}" if self.step else ""
        return f"{self.suite}:{self.line}  {self.test}{step}, t={seconds(self.at_ns)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """What broke. The texts are for people; explanations read ``servers``, ``term``, ``index`` and ``evidence``.

    Attributes:
        kind: The error's name, for example ``AgreementFailed``.
        summary: One sentence: what happened.
        variant: Tells apart the ways in which one kind can come about, for grouping: a short name, or a message that
            is not raftkit's, such as that of a panic. Its numbers do not count. Most kinds need none.
        where: Place and moment, or None when it happened outside a step.
        details: Stacks, thread tables, log tails: several lines, or empty.
        thread_lines: The lines of ``details``, from 0, that introduce the stack of a thread.
        explanation: The rule that it is about, and what led there.
        learned: Meanings of the messages' fields that raftkit has learned, and that the failure may depend on.
        servers: The servers that it is about; the first is the one to look at.
        code: The line of the violation, if an instrumented run has found it.
        is_watch_deferred: Whether an instrumented run would have taken too long; ``raftkit why`` makes it.
        watch_note: Why the instrumented run has shown less than usual, as a sentence; mostly empty.
        fields: The last changes of the fields that bear on it, if it has had an instrumented rerun.
        blame: Raft or the service, if the implementation is a key/value service.
        pause: The injected pause that it needs, if repeats have shown one.
        crash: The same for a crash after a save, as a sentence.
        last_output: The last lines that were printed before a crash or an exit.
        witness: What has confirmed a suspicion about a log, a save or a leader, as a sentence; mostly empty.
        beyond_course: Why the same lab may pass the course's own test, if it is one in Go.
    """

    kind: str
    summary: str
    variant: str = ""
    where: FailureLocation | None = None
    expected: str = ""
    observed: str = ""
    advice: str = ""
    details: str = ""
    thread_lines: tuple[int, ...] = ()
    explanation: Explanation | None = None
    learned: tuple[str, ...] = ()
    servers: tuple[int, ...] = ()
    term: int | None = None
    index: int | None = None
    evidence: Evidence | None = None
    code: Code | None = None
    is_watch_deferred: bool = False
    blame: Blame | None = None
    watch_note: str = ""
    fields: tuple[FieldFact, ...] = ()
    pause: NeededPause | None = None
    crash: str = ""
    last_output: tuple[str, ...] = ()
    witness: str = ""
    beyond_course: BeyondCourse | None = None

    @property
    def title(self) -> str:
        """How its first line begins: ``NotLinearizable in the service``."""
        return f"{self.kind} {self.blame.words}" if self.blame else self.kind

    @property
    def any_evidence(self) -> Evidence:
        """The evidence, which is empty for a failure without any."""
        return self.evidence or NO_EVIDENCE


@dataclass(frozen=True, slots=True, kw_only=True)
class BehaviourWarning:
    """A habit that the lab's page advises against and its tests let pass: it fails nothing, and ends no test.

    Attributes:
        kind: What it is called, in the manner of an error: ``TooManyHeartbeats``.
        summary: One sentence: what a server does.
        expected: What is asked for, and where.
        servers: As in :class:`Failure`, like ``term`` and ``evidence``: ``--fail-on-warnings`` makes it one.
    """

    kind: str
    summary: str
    expected: str
    observed: str
    advice: str
    at_ns: int
    servers: tuple[int, ...] = ()
    term: int | None = None
    evidence: Evidence | None = None

    @property
    def can_fail(self) -> bool:
        """Whether ``--fail-on-warnings`` counts it. A warning about what was not tested blames no server."""
        return self.kind != "OrderAssumed"

    @property
    def habit(self) -> str:
        """By what two warnings are the same: their kind. A suite's own, and loops, are told apart by their text."""
        return self.summary if self.kind in ("CheckFailed", "PollingLoop") else self.kind
