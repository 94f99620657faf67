"""The reports of a comparison of two versions: the printed summary, and JSON."""

from collections.abc import Callable, Iterator
from typing import Any

import msgspec

from raftkit.commands.bisect.compare import (
    Compared,
    Comparison,
    KindComparison,
    NeighbourVerdict,
    SeededTest,
    TestComparison,
    VersionChange,
)
from raftkit.commands.bisect.run import Bisect
from raftkit.commands.stress.command import rate
from raftkit.report.ending import RunVerdict
from raftkit.report.files.json_report import VERSIONS
from raftkit.sessions.batch.record.result_writer import repeat_test
from raftkit.sessions.batch.tally.counts import Interval, Line, percent, rate_text
from raftkit.sessions.batch.views.summary import failure_title, last_lines
from raftkit.support.option_values import seeds_text
from raftkit.support.text import format_count, pluralize, sanitize_line, shorten

LONGEST_SEEDS = 80
_STYLES = {VersionChange.BETTER: "green", VersionChange.WORSE: "red", VersionChange.SAME: ""}
_WORDS = {
    RunVerdict.FAILED: "WORSE",
    RunVerdict.INTERRUPTED: "INTERRUPTED",
    RunVerdict.INCONCLUSIVE: "INCONCLUSIVE",
}


def bisect_ending(bisect: Bisect) -> Iterator[Line]:
    """Yield the lines of the summary."""
    found, progress = bisect.compared(), bisect.progress
    old, new = (sanitize_line(label) for label in bisect.labels)
    yield f"old: {old}   new: {new}", "bold"
    yield from _table(found)
    yield "", ""
    for kind in sorted(found.kinds.values(), key=lambda kind: -max(kind.counts)):
        yield from _kind(bisect, kind)
    if found.kinds:
        yield "", ""
    yield from _seeds("fixed", found.tests, lambda test: test.fixed)
    yield from _seeds("broke", found.tests, lambda test: test.broke)
    if found.neighbours:
        yield from _neighbours(found, bisect.neighbours)
    yield _sentence(found.all.compared), "bold"
    verdict = bisect.verdict
    word = _WORDS.get(verdict) or (found.all.compared.change.value.upper() if found.all.fixed else "SAME")
    styles = {RunVerdict.PASSED: "bold green", RunVerdict.FAILED: "bold red"}
    yield from last_lines(progress, word, f"{old} → {new}", styles.get(verdict, "bold yellow"))


def _table(found: Comparison) -> Iterator[Line]:
    listed = list(found.tests.items())
    if len(listed) > 1:
        listed.append(("all", found.all))
    width = max(len(sanitize_line(name)) for name, _ in listed)
    heading = f"{'old failed':>14}{'new failed':>14}{'fixed':>8}{'broke':>8}{'both failed':>13}"
    yield f"{'test':<{width}}{heading}", "dim"
    for name, test in listed:
        compared = test.compared
        old, new = _of(compared.old), _of(compared.new)
        fixed, broke, still = (format_count(len(cases)) for cases in (test.fixed, test.broke, test.still))
        has_failed = compared.old.failed or compared.new.failed
        change = f"  {compared.change}" if has_failed else ""
        yield (
            f"{sanitize_line(name):<{width}}{old:>14}{new:>14}{fixed:>8}{broke:>8}{still:>13}{change}",
            _STYLES[compared.change],
        )


def _kind(bisect: Bisect, kind: KindComparison) -> Iterator[Line]:
    before, after = kind.counts
    word = _word(before, after)
    style = "red" if after > before else "green" if after < before else ""
    yield f"{word}  {before:>5} → {after:<5}  {failure_title(kind.broke, bisect.blame(kind))}", style
    version = 1 if after else 0
    case = kind.first[version]
    if case is not None:
        spec, (test, seed) = bisect.progress.spec, case
        repeat = repeat_test(spec.test(test), spec.versions[version], seed, spec.limits, spec.mode)
        yield f"      repeat   {repeat}", ""


def _word(before: int, after: int) -> str:
    if not after:
        return "gone"
    if not before:
        return "new "
    return "same" if before == after else "more" if after > before else "less"


def _seeds(
    word: str, tests: dict[str, TestComparison], cases_of: Callable[[TestComparison], list[SeededTest]]
) -> Iterator[Line]:
    """The seeds, a line a test."""
    for name, test in tests.items():
        if cases := cases_of(test):
            seeds = shorten(seeds_text(sorted(seed for _, seed in cases)), LONGEST_SEEDS)
            yield f"{word}  {sanitize_line(name)} {seeds}", ""


def _neighbours(found: Comparison, count: int) -> Iterator[Line]:
    yield "", ""
    yield f"{pluralize(count, 'run')} of each seed that failed before, with other message delays:", ""
    names: list[str | None] = list(found.neighbours)
    names += [None] if len(names) > 1 else []
    width = max(len(sanitize_line(name or "all")) for name in names)
    for name in names:
        near = found.neighbourhood(name)
        outcome = found.outcome(name)
        text = f"{sanitize_line(name or 'all'):<{width}}  {_of(near.old)} before, {_of(near.new)} after"
        yield f"    {text}: {outcome}", "green" if outcome is NeighbourVerdict.FIXED else ""
    yield "", ""


def _of(found: Interval) -> str:
    return f"{format_count(found.failed)} of {format_count(found.of)}"


def _sentence(compared: Compared) -> str:
    rates = f"{rate_text(compared.old)} before, {rate_text(compared.new)} after"
    if not (compared.old.failed or compared.new.failed):
        return f"neither version failed: {rates}"
    chance = "less than 0.01%" if compared.chance < 1e-4 else percent(compared.chance)
    if compared.change is VersionChange.SAME:
        return f"failure rate {rates}: no clear difference (p-value: {chance}); use more seeds"
    return f"failure rate {rates}: {compared.change} (p-value: {chance})"


def bisect_report(bisect: Bisect) -> dict[str, Any]:
    """Return the report of a comparison."""
    found = bisect.compared()
    return {
        **VERSIONS,
        "old": bisect.labels[0],
        "new": bisect.labels[1],
        "seeds": str(bisect.progress.spec.seeds),
        "verdict": bisect.verdict.value,
        **({"changed_files": change.files} if (change := bisect.progress.change) else {}),
        "folder": str(bisect.progress.folder),
        "not_run": bisect.progress.ending.counts.not_run,
        "tests_not_run": bisect.progress.tests_not_run,
        "all": _test(found.all),
        "tests": [{"test": name} | _test(test) for name, test in found.tests.items()],
        "kinds": [
            {"kind": kind.broke.kind, "place": kind.broke.place, "summary": kind.broke.summary}
            | {"old": kind.counts[0], "new": kind.counts[1]}
            | ({"blame": msgspec.to_builtins(blame)} if (blame := bisect.blame(kind)) else {})
            for kind in found.kinds.values()
        ],
        "neighbourhood": [
            {"test": name, "outcome": found.outcome(name).value} | _rates(found.neighbourhood(name))
            for name in found.neighbours
        ],
    }


def _rates(compared: Compared) -> dict[str, Any]:
    return {
        "old": rate(compared.old),
        "new": rate(compared.new),
        "change": compared.change.value,
        "chance": compared.chance,
    }


def _test(test: TestComparison) -> dict[str, Any]:
    lists = {"fixed": _cases(test.fixed), "broke": _cases(test.broke), "still": _cases(test.still)}
    return lists | {"passed": test.fine, "inconclusive": test.open} | _rates(test.compared)


def _cases(found: list[SeededTest]) -> list[dict[str, Any]]:
    return [{"test": name, "seed": seed} for name, seed in sorted(found)]
