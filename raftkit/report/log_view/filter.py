"""Which lines are wanted: by topic, server, term, time or pattern. ``raftkit logs --json`` gets them as JSON Lines."""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from msgspec import UNSET

from raftkit.model import SECOND
from raftkit.model.log_topics import LogLevel, is_below, level_of_topic
from raftkit.report.log_view.line import Line, LineStyle
from raftkit.trace.log_lines import level_of

DROP = "DROP"
"""The topic that an RPC has beside its own when it came to nothing."""
FAULTS_SHOWN = 3
"""How many faults before a picked line are shown with it at most."""


class PendingRules:
    """The rules behind which a picked line stands, and that were not shown yet: test, step, faults."""

    def __init__(self) -> None:
        self._test: list[tuple[int, Line]] = []
        self._step: list[tuple[int, Line]] = []
        self._faults: deque[tuple[int, Line]] = deque(maxlen=FAULTS_SHOWN)
        self._added = 0

    def add(self, rule: Line) -> None:
        """Take a rule; a step takes the place of the one before."""
        self._added += 1
        place = (self._added, rule)
        if rule.look is LineStyle.FAULT:
            self._faults.append(place)
        elif rule.look is LineStyle.TEST:
            self._test[:] = [place]
        elif rule.look in (LineStyle.STEP, LineStyle.SUBSTEP):
            self._step[:] = [place]

    def add_place(self, line: Line) -> None:
        """Take a line of the time before, if it says where in the test one is; faults show in the lifelines."""
        if line.look in (LineStyle.TEST, LineStyle.STEP, LineStyle.SUBSTEP):
            self.add(line)

    def take(self) -> Iterator[Line]:
        """Yield them as they came, and forget them."""
        for _, rule in sorted((*self._test, *self._step, *self._faults), key=lambda place: place[0]):
            yield rule
        for kept in (self._test, self._step, self._faults):
            kept.clear()


@dataclass(frozen=True, slots=True, kw_only=True)
class LogFilter:
    """What to show; what is left empty leaves nothing out.

    Attributes:
        just: Only these topics or levels.
        ignore: None of these.
        servers: Only these servers; an RPC is shown if it is from or to one of them.
        terms: Only lines about terms from the first to the last.
        from_ns: Only what happened from then on,
        to_ns: and up to then.
        around_end_ns: Only what happened so long before the end.
        pattern: Only lines in which it is found.
        log_level: No records of the implementation below this level.
    """

    just: frozenset[str] = frozenset()
    ignore: frozenset[str] = frozenset()
    servers: frozenset[int] = frozenset()
    terms: tuple[int, int] | None = None
    from_ns: int = 0
    to_ns: int | None = None
    around_end_ns: int | None = None
    pattern: re.Pattern[str] | None = None
    log_level: LogLevel = UNSET

    @property
    def picks(self) -> bool:
        """Whether lines are picked one by one; rules are shown then only for those that are."""
        return bool(self.just or self.servers or self.terms or self.pattern)

    def fits(self, line: Line) -> bool:
        """Whether a line that is no rule is wanted."""
        topics = {line.topic, *line.labels}
        if line.target is not None and not line.is_good:
            topics.add(DROP)
        if (self.just and not topics & self.just) or topics & self.ignore:
            return False
        if self.log_level is not UNSET and is_below(_level_of(line), self.log_level):
            return False
        if self.servers and line.server not in self.servers and line.target not in self.servers:
            return False
        if self.terms and (line.term is None or not self.terms[0] <= line.term <= self.terms[1]):
            return False
        return self.pattern is None or self.pattern.search(f"{line.topic} {line.words}") is not None


def _level_of(line: Line) -> str | None:
    """Return the level of a line of the implementation. raftkit's own lines have none, even with the topic WARN."""
    if line.logged is not None:
        return level_of(line.logged)
    return level_of_topic(line.topic) if line.is_from_text_log else None


def filter_lines(lines: Iterable[Line | None], wanted: LogFilter) -> Iterator[Line | None]:
    """Yield the wanted lines, and the rules that say where in the test they stand."""
    context = PendingRules()
    for line in _in_time(lines, wanted, context):
        if line is None:
            yield None
        elif not line.look.is_wide:
            if wanted.fits(line):
                yield from context.take()
                yield line
        elif line.topic not in wanted.ignore:
            if _is_shown(line, wanted):
                yield from context.take()
                yield line
            else:
                context.add(line)


def _is_shown(rule: Line, wanted: LogFilter) -> bool:
    """Whether a rule is shown for its own sake; a step inside a step waits for something to happen in it."""
    if not wanted.picks:
        return rule.look is not LineStyle.SUBSTEP
    if rule.look is LineStyle.FAILURE or rule.topic in wanted.just:
        return True
    if not rule.is_timed and not (wanted.pattern or wanted.servers or wanted.terms):
        return True  # what the Go tester prints, or a panic
    return wanted.pattern is not None and wanted.pattern.search(rule.text) is not None


# --- time ---


def _in_time(lines: Iterable[Line | None], wanted: LogFilter, context: PendingRules) -> Iterator[Line | None]:
    """Yield the lines of the time that is wanted; rules before it are context."""
    if wanted.around_end_ns is not None:
        yield from _last(lines, wanted.around_end_ns, context)
        return
    for line in lines:
        if line is None:
            yield None
        elif wanted.to_ns is not None and line.at_ns > wanted.to_ns:
            return
        elif line.at_ns >= wanted.from_ns:
            yield line
        else:
            context.add_place(line)


def _last(lines: Iterable[Line | None], span_ns: int, context: PendingRules) -> Iterator[Line]:
    """Keep no more than the span needs, and yield it when there is no more."""
    kept: deque[Line] = deque()
    for line in lines:
        if line is None:
            continue
        kept.append(line)
        while kept[0].at_ns < line.at_ns - span_ns:
            context.add_place(kept.popleft())
    yield from kept


def json_lines(lines: Iterable[Line | None], wanted: LogFilter) -> Iterator[str | None]:
    """Yield the wanted lines, without the steps that a page adds to them. None says that no more come for now."""
    for line in filter_lines(lines, wanted):
        if line is None:
            yield None
        elif wanted.fits(line) and line.at_ns >= wanted.from_ns:
            yield json.dumps(
                _as_object(line)
            )  # in ASCII, so no character of a server's can act on a terminal


def _as_object(line: Line) -> dict[str, object]:
    logged = line.logged
    described: dict[str, object] = {
        "time": line.at_ns / SECOND,
        "at_ns": line.at_ns,
        "server": line.server,
        "target": line.target,
        "term": line.term,
        "topic": line.topic,
    }
    if logged is None:
        return described | {"level": None, "text": f"{line.text} {line.fate}".rstrip(), "fields": {}}
    level = level_of(logged)
    fields = dict(logged.fields)
    if not logged.own_level and ("level", level) in fields.items():
        del fields["level"]
    return described | {"level": level, "text": logged.text, "fields": fields}
