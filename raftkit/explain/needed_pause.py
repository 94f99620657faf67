"""Finds the injected pause that a failure needs, by repeating the run with fewer pauses.

Leaving out an early pause changes all that follows, so that a rare failure vanishes whether or not it needed the pause.
Therefore each repeat is the failed run up to one pause, and has none after it. Such repeats differ only in the length
of that pause. It is named if the failure comes at its length and at a similar one, and at none of three short lengths.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import takewhile

from raftkit.explain.instrumented.field_changes import ServerState, read_states
from raftkit.explain.wording import held_text
from raftkit.model import MS, CodeBasis, CodeMoment, Failure, Result, machine_name, seconds
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.injected_pauses import LastPause, NeededPause, PlaceKind
from raftkit.support.text import pluralize, sanitize_line, shorten
from raftkit.trace import Applied, Event, Held, Persisted, RpcReplied, ServerCrashed, read_trace
from raftkit.trace.history import RunHistory
from raftkit.trace.log_lines import count_events

MOST_REPEATS = 40
LIKELY_PAUSES = 5
"""So many are tried before all are bisected."""
SIMILAR_PERCENTS, SHORT_PERCENTS = (105, 95, 115), (0, 1, 2)
"""A change by a twentieth mostly ends a coincidence, and leaves a gap open."""
AT_ONCE_NS = 30 * MS
"""A violation mostly shows in the next message. The trace of a panic ends at the last event before it."""
LONGEST_SITE = 80
_WAITING_FOR_WORK = (PlaceKind.RECEIVE, PlaceKind.SELECT, PlaceKind.WAKE)

Repeat = Callable[[LastPause], Failure | None]
"""Makes the run with fewer pauses. The evidence of its failure has the site of the last one."""


def with_needed_pause(result: Result, repeat: Repeat, most_events: int) -> Result:
    """Return a failed result that names the pause which it needs, if repeats with so many events in all show one."""
    failure = result.failure
    assert failure is not None
    if has_trait(failure.kind, Trait.ONLY_IN_LONG_RUNS):
        return result  # any pause that makes the test longer would seem to be needed
    history = RunHistory(list(read_trace(result.trace_file)))
    search = _Search(failure, history, repeat, min(MOST_REPEATS, most_events // count_events(history.events)))
    try:
        pause = search.find()
    except _NoMoreRepeats:
        return result
    if pause is None:
        return result
    needed = _described(pause, search.sites[pause], history, read_states(result.trace_file))
    return replace(result, failure=replace(failure, pause=needed))


class _NoMoreRepeats(Exception):
    pass


class _Search:
    def __init__(self, failure: Failure, history: RunHistory, repeat: Repeat, most_repeats: int) -> None:
        self._failure, self._history = failure, history
        self._repeat, self._most_repeats = repeat, most_repeats
        self._violation = _proved_step(failure)
        self._fails_with: dict[LastPause, bool] = {}
        self.sites: dict[Held, str] = {}

    def find(self) -> Held | None:
        """Try the likely pauses, and then the one after which the failure needs no further pause."""
        pauses = self._history.all(Held)
        if not pauses or self._fails(pauses[0], 0):
            return None
        ranked = sorted(filter(self._may_matter, pauses), key=self._likelihood, reverse=True)
        for _ in range(LIKELY_PAUSES):
            if not ranked:
                return None
            pause = ranked.pop(0)
            if self._is_needed(pause):
                return pause
            if self._fails(pause):  # so no later pause is needed either
                pauses = pauses[: pauses.index(pause)]
                ranked = [each for each in ranked if self._history.is_before(each, pause)]
            elif self._ends_with_failure(pause) and self._is_needed(pause, keeps_others=True):
                return pause  # as when another pause causes the election that overtakes this thread
        if not ranked:
            return None
        enough = pauses[bisect_left(pauses, True, hi=len(pauses) - 1, key=self._fails)]
        return enough if self._may_matter(enough) and self._is_needed(enough) else None

    def _may_matter(self, pause: Held) -> bool:
        """Some pauses are like a slow network, and tell nothing about the bug even if the failure needs them.

        Such are those of another server than the one that went wrong, and for a broken rule of safety, those during
        which the whole server stood still.
        """
        step = self._violation
        if step and (pause.server != step.server or pause.at_ns > step.at_ns + AT_ONCE_NS):
            return False
        if step and _is_bystander(pause, step):
            return False
        if not has_trait(self._failure.kind, Trait.SAFETY) or self._ends_with_failure(pause):
            return True
        return any(
            type(event) in (Persisted, RpcReplied, Applied, ServerCrashed)
            for event in _meanwhile(pause, self._history)
        )

    def _ends_with_failure(self, pause: Held) -> bool:
        return self._distance_ns(pause) <= AT_ONCE_NS

    def _distance_ns(self, pause: Held) -> int:
        """From the end of a pause to the violation. A deadlock, for one, is noticed only ten seconds after that."""
        return abs(pause.until_ns - (self._violation.at_ns if self._violation else self._history.end_ns))

    def _likelihood(self, pause: Held) -> tuple[int, int]:
        """The usual bug: a thread is held in a gap, its server saves a change, and the thread goes on and does harm."""
        signs = (
            pause.is_in_gap and pause.operation != PlaceKind.START,
            pause.is_in_gap,
            any(type(event) in (Persisted, ServerCrashed) for event in _meanwhile(pause, self._history)),
            pause.server in self._failure.servers,
            pause.until_ns <= self._history.end_ns + AT_ONCE_NS,
            self._ends_with_failure(pause),
        )
        return sum(signs), -self._distance_ns(pause)

    def _is_needed(self, pause: Held, *, keeps_others: bool = False) -> bool:
        fails = partial(self._fails, pause, keeps_others=keeps_others)
        return fails(100) and not any(map(fails, SHORT_PERCENTS)) and any(map(fails, SIMILAR_PERCENTS))

    def _fails(self, pause: Held, percent: int = 100, *, keeps_others: bool = False) -> bool:
        """Whether the run fails in the same way if this is its last pause, perhaps with others while it lasts."""
        last = LastPause(pause.at_ns, pause.place, percent, pause.until_ns if keeps_others else pause.at_ns)
        if last not in self._fails_with:
            if len(self._fails_with) >= self._most_repeats:
                raise _NoMoreRepeats
            again = self._repeat(last)
            self._fails_with[last] = again is not None and _sort_of(again) == _sort_of(self._failure)
            if again is not None and self._fails_with[last]:
                self.sites[pause] = again.any_evidence.pause_site
        return self._fails_with[last]


def _proved_step(failure: Failure) -> CodeMoment | None:
    code = failure.code
    return code.moment if code and code.basis in (CodeBasis.RULE, CodeBasis.STALE) else None


def _is_bystander(pause: Held, step: CodeMoment) -> bool:
    """Whether a thread was held while it waited for work, and has not gone on from there to the violation.

    An applier that gets its tick late only changes when the test goes on. It has no part in a handler's cut of the log.
    """
    is_in_statement = step.at_ns <= pause.at_ns + MS  # a step has the time at which its statement began
    ends_before_step = -MS <= step.at_ns - pause.until_ns <= AT_ONCE_NS
    return pause.operation in _WAITING_FOR_WORK and not (is_in_statement or ends_before_step)


def _sort_of(failure: Failure) -> str:
    """One faulty step can break several rules of safety, and chance decides which check sees it first."""
    return "safety" if has_trait(failure.kind, Trait.SAFETY) else failure.kind


def _meanwhile(pause: Held, history: RunHistory) -> Iterator[Event]:
    return takewhile(lambda event: event.at_ns < pause.until_ns, history.of(pause.server, pause))


# -- The words


def site_text(site: str) -> str:
    """Return `` at raft.go:31 (called at raft.go:88)``."""
    forms = " at {}", " (called at {})"
    return "".join(form.format(line) for form, line in zip(forms, _lines_of(site), strict=False))


def _lines_of(site: str) -> tuple[str, ...]:
    return tuple(shorten(sanitize_line(each), LONGEST_SITE) for each in site.split("/") if each)


def _described(pause: Held, site: str, history: RunHistory, states: Sequence[ServerState]) -> NeededPause:
    who = machine_name(pause.server, history.size)
    text = f"At t={seconds(pause.at_ns)}, {who} was paused {held_text(pause)}{site_text(site)}"
    if any(type(event) is ServerCrashed for event in _meanwhile(pause, history)):
        text += ". Meanwhile it was killed"
    elif change := _changed_field(pause, history, states) or _handled_requests(pause, history):
        text += f". Meanwhile {change}"
    return NeededPause(text=text, lines=_lines_of(site), trace_line=history.line(pause))


_FIELDS = {
    "term": "its term went from {} to {}",
    "role": "it went from {} to {}",
    "snapshot_index": "the end of its snapshot moved from index {} to {}",
    "commit_index": "its commit index went from {} to {}",
}


def _changed_field(pause: Held, history: RunHistory, states: Sequence[ServerState]) -> str:
    own = [state for state in states if state.server == pause.server and state.at_ns < pause.until_ns]
    before = [state for state in own if state.line < history.line(pause)]
    if not before:
        return ""
    for name, words in _FIELDS.items():
        old, new = getattr(before[-1], name), getattr(own[-1], name)
        if old != new and None not in (old, new):
            return words.format(old, new)
    return ""


def _handled_requests(pause: Held, history: RunHistory) -> str:
    count = sum(type(event) is RpcReplied for event in _meanwhile(pause, history))
    return f"it answered {pluralize(count, 'request')}" if count else ""
