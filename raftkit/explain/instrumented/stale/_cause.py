"""Tells a stale read: the read, the gap and the step as lines with their times, and the changes as facts."""

from dataclasses import replace
from pathlib import PurePosixPath

from raftkit.explain.cause import Cause, Hint
from raftkit.explain.instrumented.facts import change_at
from raftkit.explain.instrumented.stale._gap import Gap, gap_of
from raftkit.explain.instrumented.stale._search import StaleRead
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.records import Site
from raftkit.model import MOST_FIELD_FACTS, Code, CodeBasis, SourceLine, seconds
from raftkit.support.text import listed

STALE_CHECK = "stale_check"
"""The name of the hint, if no rule is broken. A step that breaks one keeps the name of its kind."""


def with_stale_read(history: History, cause: Cause, stale: StaleRead) -> Cause:
    """Return a cause with the read that went stale as its hint, and with the lines from that read to the step."""
    gap, place, read = gap_of(stale), stale.origin.step.place, stale.fields[0].read
    marked, fields = gap.unchecked.site, stale.fields[:MOST_FIELD_FACTS]
    names = listed([each.path for each in fields])

    def line(site: Site, number: int = 0) -> str:
        file = "line " if site.file == marked.file else f"{PurePosixPath(site.file).name}:"
        return f"{file}{number or site.line}"

    went_on = f"the lock was taken again at {line(gap.relock.site)}" if gap.relock else f"{line(marked)} ran"
    text = (
        f"{place.who} read {names} at {line(read.shown.site, read.shown.line)}, and {gap.opening.words} "
        f"{line(gap.opening.site)}. Another thread changed {'them' if fields[1:] else 'it'} before {went_on}"
    )
    under_lock = (
        (", and hold the lock from the check to that line")
        if gap.relock is None and gap.opening.has_released
        else ""
    )
    # To read a mere value again may be wrong, too: an applier would skip entries.
    advice = f"check {names} again just before {line(marked)}{under_lock}" if read.is_check else ""
    cause = replace(
        cause,
        code=_excerpt(history, stale, gap, cause.code.headline if cause.code else ""),
        fields=tuple(change_at(history, place.life, each.path, each.write) for each in fields),
    )
    if cause.name:
        return replace(cause, hint=Hint(text, advice))
    return replace(cause, name=STALE_CHECK, text=text, advice=advice)


def _excerpt(history: History, stale: StaleRead, gap: Gap, headline: str) -> Code:
    """Return the lines in the order in which they ran, with their times."""
    read, place, marked = stale.fields[0].read, stale.origin.step.place, gap.step.site
    unchecked = gap.unchecked.site
    first, *later = filter(None, (gap.relock, gap.unchecked, gap.step))
    moments = [
        (read.shown.site, read.shown.line, read.use.statement.at_ns),
        (gap.opening.site, 0, gap.opening.at_ns),
        # A statement is recorded when it ends. A call may end long after its step, or never.
        (first.site, 0, min(first.at_ns, place.at_ns) if first.ran else place.at_ns),
        *((each.site, 0, None) for each in later),
    ]
    lines: dict[tuple[str, int], SourceLine] = {}
    for site, number, at_ns in moments:
        time = "" if at_ns is None else f"t={seconds(at_ns)}"
        line = history.program.line(site.file, number or site.line, site.function, time)
        lines.setdefault((line.file, line.line), line)
    return Code(
        file=marked.file,
        line=marked.line,
        function=marked.function,
        lines=tuple(lines.values()),
        basis=CodeBasis.STALE,
        headline=headline,
        moment=stale.origin.moment_of(gap.step),
        led_by=None if unchecked is marked else lines[unchecked.file, unchecked.line],
    )
