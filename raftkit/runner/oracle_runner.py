"""Who judges a run, beside the steps of its suite: oracles, what must have happened, and whether faults have bitten."""

# Protocols are asked for here, and never made.
# mypy: disable-error-code="type-abstract"

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from raftkit.errors import RunFailed
from raftkit.model import Failure, NotJudged, OracleSet, Remark, RunMode
from raftkit.oracles import (
    ORACLES,
    ChecksRetainedEntries,
    FaultEffects,
    FetchingFollowers,
    JudgesAtEnd,
    MakesRemarks,
    MayAbstain,
    ReadsEvents,
    ReadsTheRecord,
    Record,
    Remarks,
    RequiredEvents,
    StopsListening,
    TakesByKind,
    UnreadableMessages,
    Warns,
    offers,
)
from raftkit.oracles.rpc_flood import RpcFlood
from raftkit.suite import Test
from raftkit.trace import Event, RanOn, Trace, Warned
from raftkit.worlds import AfterKillState


class OracleRunner:
    """Listens to a run, and is asked about it at its end.

    Args:
        test: What is run: it may except some oracles.
        trace: What they listen to.
        mode: Which oracles judge at all, and what a remark does.

    Attributes:
        record: What is known of the run's calls.
        facts: What must happen, and has not.
        bites: Which faults have had no effect.
        fetching: Whether followers fetch entries; only watched where the test assumes that they do not.
    """

    def __init__(self, test: Test, trace: Trace, mode: RunMode) -> None:
        self._trace = trace
        self._mode = mode
        self._warns_at_once = test.schedule_in(mode.schedule) > 1
        """Schedule 1 repeats traces that were recorded before there were remarks."""
        self._oracles = {
            name: make()
            for name, make in ORACLES.items()
            if mode.oracles is OracleSet.ALL
            and name not in test.not_judged_by
            and (test.judged_by == "all" or make.judges_safety)
            and (mode.clock_factor == 1 or name != "heartbeats")  # its limit is for timers that fit the lab
        }
        self.by_suite = Remarks()
        """What the suite's own steps remark on."""
        self.by_suite.listener = self._note
        self.record = Record(test.schedule_in(mode.schedule))
        self._subscribe(self.record)
        for oracle in self._oracles.values():
            self._subscribe(oracle)
            if isinstance(oracle, RpcFlood):
                oracle.budget *= mode.clock_factor
            if offers(oracle, ReadsTheRecord):
                oracle.record = self.record
            if offers(oracle, MakesRemarks):
                oracle.remarks.listener = partial(self._note, is_traced=oracle.remarks.is_traced)
        self._sight = UnreadableMessages({name: oracle.needs for name, oracle in self._oracles.items()})
        self.facts = RequiredEvents(test.must_happen)
        self._excuses = RequiredEvents(test.excuses)
        for listener in (self._sight, self.facts, self._excuses):
            self._subscribe(listener)
        self.bites = FaultEffects(
            {plague.fault.place.line: plague.words(test.servers) for plague in test.background},
            one_is_enough=test.must_bite == "any",
        )
        self._subscribe(self.bites)
        self.fetching = FetchingFollowers()
        if test.assumes_pushed_entries:
            self._subscribe(self.fetching)

    def _subscribe(self, listener: ReadsEvents) -> None:
        # Python calls a method faster than an object.
        takers: dict[type[Event], Callable[[Any], None]] = dict.fromkeys(listener.reads, listener.__call__)
        if isinstance(listener, TakesByKind):
            takers = listener.takers
        for kind, taker in takers.items():
            self._trace.subscribe(taker, kind)
        if offers(listener, StopsListening):
            listener.on_done = partial(self._trace.unsubscribe, *takers.values())

    def excuse(self, *facts: str) -> str:
        """The first of some facts that has happened, by which a sound design rules out what the test looks for."""
        return next((fact for fact in facts if fact and fact not in self._excuses.missing), "")

    def at_end(self) -> None:
        """Judge what is left to judge when the steps are done.

        Raises:
            RunFailed: A breach.
        """
        for oracle in self._oracles.values():
            if offers(oracle, JudgesAtEnd):
                oracle.at_end()

    def find_fault(self, remains: Iterable[AfterKillState], now_ns: int) -> Failure | None:
        """Judge what servers leave that have been told their end: the first breach, without its place."""
        for left in remains:
            for thread in left.threads:
                self._trace.emit(RanOn(now_ns, left.server, thread.name, thread.waits_for, thread.stack))
            try:
                self._judge_held(left, now_ns)
            except RunFailed as error:
                return error.failure
        return None

    def _judge_held(self, left: AfterKillState, now_ns: int) -> None:
        for oracle in self._oracles.values():
            if offers(oracle, ChecksRetainedEntries):
                oracle.judge_held(left.server, left.entries, now_ns)

    def _note(self, remark: Remark, *, is_traced: bool = True) -> None:
        if self._mode.fail_on_remarks:
            raise RunFailed.of(
                remark.kind,
                remark.summary,
                expected=remark.expected,
                observed=remark.observed,
                advice=remark.advice,
            )
        if self._warns_at_once and is_traced:
            self._trace.emit(Warned(remark.at_ns, remark.summary))

    @property
    def remarks(self) -> tuple[Remark, ...]:
        """What fails nobody."""
        if self._mode.fail_on_remarks:
            return ()  # then the first is the failure
        made = [oracle.remarks for oracle in self._oracles.values() if offers(oracle, MakesRemarks)]
        return tuple(remark for each in (*made, self.by_suite) for remark in each.made.values())

    @property
    def warnings(self) -> list[str]:
        """What does not change the verdict."""
        return [
            text for oracle in self._oracles.values() if offers(oracle, Warns) for text in oracle.warnings
        ]

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """What no oracle could see, and who gave up."""
        unseen = self._sight.not_judged
        known = {name for one in unseen for name in one.oracles}
        return unseen + tuple(
            NotJudged(what="only messages that raftkit can read", instead=oracle.gave_up, oracles=(name,))
            for name, oracle in self._oracles.items()
            if offers(oracle, MayAbstain)
            and oracle.gave_up
            and name not in known
            and self._sight.has_work(name)
        )
