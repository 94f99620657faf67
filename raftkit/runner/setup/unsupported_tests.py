"""Refuses what an implementation cannot have: by its edition, by what it declares, or by its language."""

from collections import Counter
from collections.abc import Collection, Sequence

from raftkit.contract import SAVING, SNAPSHOTS, Edition, Location
from raftkit.contract.languages import Ability, Language
from raftkit.course.name_filter import LAB_DEMANDS
from raftkit.errors import ContractError, RunFailed
from raftkit.model import (
    NO_SAVING,
    NO_SNAPSHOTS,
    NOT_OFFERED,
    OTHER_SIZE,
    SAVES,
    Clock,
    OptionalParts,
    RunMode,
    Verdict,
)
from raftkit.suite import Test

_PARTS_WITH_SAVING = ("2C", "2D")
"""An edition without a persister has none of their tests, not even those in which no server restarts."""


def lacking(edition: Edition, test: Test) -> str:
    """Return what a test needs and an edition lacks; empty if the test can run."""
    if part := declared_missing(edition, test):
        return f"no {part}"
    if (
        edition.cluster_size not in (None, test.servers, *test.other_sizes) and not test.drawn
    ):  # else the seed decides
        return f"exactly {edition.cluster_size} servers"
    is_before_persisters = not edition.has_persister and SAVING not in edition.missing
    if is_before_persisters and (test.needs_persister or test.part in _PARTS_WITH_SAVING):
        return "no persister"
    if not edition.has_snapshots and test.takes_snapshots:
        return "no snapshots"
    if not edition.tester.has_atomic_save and test.takes_snapshots and test.part == SAVES:
        return "no atomic save of state and snapshot"
    if not edition.tester.counts_bytes and test.id == "TestRPCBytes2B":
        return "no limit on the bytes in RPCs"
    if not edition.has_lab_demands and test.id in LAB_DEMANDS:
        return "no limits on traffic or repair time"
    return ""


def declared_missing(edition: Edition, test: Test) -> str:
    """Return a part that a test needs and the implementation declares to be missing; mostly empty."""
    if SNAPSHOTS in edition.missing and test.takes_snapshots:
        return SNAPSHOTS
    if SAVING not in edition.missing:
        return ""
    return SAVING if test.needs_persister or test.takes_snapshots else ""


def _owner(edition: Edition) -> str:
    return "this implementation" if edition.missing or edition.hint else "this lab's edition"


def runnable_tests(
    edition: Edition, tests: Sequence[Test], unasked: Collection[str] = ()
) -> tuple[list[Test], str]:
    """Return the tests that an edition can run, and a line about the others; the line is empty without others.

    The tests in ``unasked`` are left out, too.
    """
    lacks = [lacking(edition, test) or ("no such test" if test.id in unasked else "") for test in tests]
    # Whether a drawn test takes snapshots depends on the seed, so its run decides.
    lacks = [
        "" if test.drawn and lack == "no snapshots" else lack for test, lack in zip(tests, lacks, strict=True)
    ]
    kept = [test for test, lack in zip(tests, lacks, strict=True) if not lack]
    reasons = Counter(filter(None, lacks))
    if not reasons:
        return kept, ""
    counted = [f"{reason} ({count} test{'s' * (count > 1)})" for reason, count in reasons.most_common()]
    if edition.is_app:  # it may well have snapshots of its own
        return kept, f"not applicable: raftkit runs this app with {', '.join(counted)}"
    return kept, f"left out: {_owner(edition)} has {', '.join(counted)}"


def refuse_lacking(edition: Edition, test: Test) -> None:
    """End a test before it begins, if the edition lacks what it needs.

    Raises:
        RunFailed: The test is not applicable.
    """
    if edition.is_app and test.takes_snapshots:
        summary = "this test needs snapshots, which raftkit cannot ask an app to take"
        raise RunFailed.of(NO_SNAPSHOTS, summary, verdict=Verdict.NOT_APPLICABLE)
    if edition.cluster_size not in (None, test.servers):
        summary = f"this test has {test.servers} servers, but the app always has {edition.cluster_size}"
        raise RunFailed.of(OTHER_SIZE, summary, verdict=Verdict.NOT_APPLICABLE)
    if part := declared_missing(edition, test):
        declaration = (
            "`saves = False` from the adapter"
            if edition.saves is False
            else f"the word {part} from the comment raftkit:missing"
        )
        raise RunFailed.of(
            NO_SNAPSHOTS if part == SNAPSHOTS else NO_SAVING,
            f"this test needs {part}, which the implementation declares to be missing",
            advice=f"to run this test, remove {declaration}",
            verdict=Verdict.NOT_APPLICABLE,
        )
    if reason := lacking(edition, test):
        raise RunFailed.of(
            "NotInEdition",
            f"this lab's edition has {reason}",
            expected="a test that this edition can run",
            observed="nothing has run; this says nothing about the implementation",
            advice="`raftkit docs go#editions` says how raftkit recognises an edition",
            verdict=Verdict.NOT_APPLICABLE,
        )


def refuse_unless_offered(parts: OptionalParts, test: Test) -> None:
    """End a test before its first step, if the Raft lacks an optional part that it needs.

    Raises:
        RunFailed: The test is not applicable.
    """
    if part := parts.lacks(test.needs):
        raise RunFailed.of(
            NOT_OFFERED,
            f"this test is only for a Raft with {part}",
            advice="`raftkit docs contract#optional-parts` describes the optional parts of the contract",
            verdict=Verdict.NOT_APPLICABLE,
        )


def refuse_mode(location: Location, mode: RunMode, *, debugged: bool = False) -> None:
    """Refuse ways to run that an implementation's language does not allow.

    Raises:
        ContractError: It is one of them.
    """
    language = location.language

    def refusal(how: str, wanted: str, advice: str) -> ContractError:
        where = str(location.path.parent if language.is_package else location.path)
        summary = f"{language.title} cannot be run with {how}"
        return ContractError(summary, where=where, found=how, wanted=wanted, advice=advice)

    for how, is_asked, ability, who in (
        ("--race", mode.race, Ability.RACES, "Python or Go"),
        ("--preempt", mode.preempt, Ability.INLINE, "Python"),
        ("a debugger", debugged, Ability.INLINE, "Python (or Go, with `raftkit debug`)"),
    ):
        if is_asked and ability not in language.can:
            raise refusal(how, f"an implementation in {who}, or a run without {how}", "")
    if mode.race and mode.isolate and Ability.INLINE not in language.can:
        advice = "Go's race detector needs a C compiler, and more address space than an isolated process has"
        raise refusal("--race and --isolate", "one of them", advice)
    if mode.clock is not Clock.REAL:
        return
    if Ability.REAL_CLOCK not in language.can:
        advice = "do not use --clock real: only Go labs can run in real time"
        raise refusal("--clock real", "a Go lab, or a run without --clock real", advice)
    if mode.race:
        raise refusal("--clock real and --race", "one of them", "use `raftkit gotest --race --real`")
    if mode.clock_factor != 1:
        raise refusal("--clock real and --clock-factor", "one of them", "only virtual time can run faster")
    if mode.apart:
        advice = "with --apart, servers run one after another, which is not possible in real time"
        raise refusal("--clock real and --apart", "one of them", advice)


def why_level_only_hides(language: Language) -> str:
    """Return a sentence if ``--log-level`` cannot turn on any lines in such a run; else an empty string."""
    if Ability.INLINE not in language.can:
        return f"in {language.title}, --log-level only hides lines; to get more, set the level in your code"
    return ""


def can_seek_races(location: Location, mode: RunMode) -> bool:
    """Whether ``--race`` can be added to a mode."""
    can = location.language.can
    return (
        Ability.RACES in can and mode.clock is Clock.VIRTUAL and (Ability.INLINE in can or not mode.isolate)
    )


def impossible_faults(location: Location, mode: RunMode) -> frozenset[str]:
    """Return the steps of suites that cannot work: in real time, all servers share one process and its clock."""
    return location.language.faults_apart if mode.clock is Clock.REAL else frozenset()


def refuse_faults(location: Location, mode: RunMode, test: Test) -> None:
    """End a test, before it begins, that asks for what the implementation cannot have.

    Raises:
        RunFailed: It has one; this does not count against the implementation.
    """
    if test.timeouts is not None and Ability.INLINE not in location.language.can:
        raise RunFailed.of(
            "OnlyForPython",
            "this test sets which server times out first, but this works only for Python",
            expected="a test without `timeouts`",
            observed="nothing has run; this says nothing about the implementation",
            advice="use `raftkit chaos`: its tests work for every language",
            verdict=Verdict.ERROR,
        )
    if found := sorted(impossible_faults(location, mode) & test.step_names):
        raise RunFailed.of(
            "NotForGo",
            f"raftkit cannot cause a fault of this test in real time: {', '.join(found)}",
            expected="a test without that fault",
            observed="nothing has run; this says nothing about the implementation",
            advice="run it without --clock real",
            verdict=Verdict.NOT_APPLICABLE,
        )
