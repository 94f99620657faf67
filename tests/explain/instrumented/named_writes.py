"""Checks the writes that a report names against the raw records of the run.

This is a second reader of the recording. It shares no code with the explainer, and takes its claims from the report's
text, as a user does.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple

from raftkit.invariants.recording.records import Changed, EntriesChanged, Recording, Site, Turn
from raftkit.model import Code, CodeBasis, Failure, FieldFact, SourceLine

SMALL_HELPER = 10
"""The most statements of a function such as ``append`` or ``commit``."""


@dataclass(frozen=True, kw_only=True)
class RawWrite:
    """One change of a field. The value of a log is the list of its terms."""

    server: int
    at_ns: int
    path: str
    old: Any
    new: Any
    stack: list[Site]
    kept: int | None = None
    """For a log, the number of entries at its start that have stayed."""

    def is_at(self, place: Code | SourceLine | FieldFact) -> bool:
        """Whether the statement that wrote the field is at a line."""
        return bool(self.stack) and _covers(self.stack[0], place)

    def passes_through(self, place: Code | SourceLine | FieldFact) -> bool:
        """Whether that statement, or a call that led to it, is at a line."""
        return any(_covers(site, place) for site in self.stack)

    def has_time(self, seconds: str) -> bool:
        return abs(self.at_ns - float(seconds) * 1e9) < 1000  # reports give microseconds

    def values_of(self, name: str) -> tuple[Any, Any] | None:
        """Return the old and the new value of a name such as ``nextIndex[2]``; None if this write leaves it alone."""
        field, _, slot = name.removesuffix("]").partition("[")
        if name == self.path or self.path.endswith(f".{name}"):
            return self.old, self.new
        if field != self.path or not isinstance(self.new, dict):
            return None
        old = self.old if isinstance(self.old, dict) else {}
        return old.get(int(slot)), self.new.get(int(slot))

    def sets(self, name: str, value: str) -> bool:
        values = self.values_of(name)
        return values is not None and values[0] != values[1] and str(values[1]) == value

    @property
    def deletes_entries(self) -> bool:
        return self.kept is not None and self.kept < len(self.old or ())

    @property
    def added_terms(self) -> list[int]:
        return [] if self.kept is None else self.new[self.kept :]


class Claim(NamedTuple):
    """A write that a report names. ``fault`` is empty if the recording bears it out."""

    source: str
    text: str
    fault: str = ""


def _covers(site: Site, place: Code | SourceLine | FieldFact) -> bool:
    return site.file == place.file and site.line <= place.line <= max(site.line, site.last_line)


def read_writes(recording: Recording) -> list[RawWrite]:
    """Return all changes of fields, in order."""
    writes, values = [], {}
    for record in recording.records:
        if isinstance(record, Turn):
            turn = record
        elif isinstance(record, Changed | EntriesChanged):
            key = turn.server, turn.incarnation, record.path
            old, kept = values.get(key), None
            if isinstance(record, Changed):
                values[key] = record.value
            else:
                old, kept = old or [], record.kept
                values[key] = [*old[:kept], *record.terms]
            stack = [recording.sites[number] for number in record.stack]
            writes.append(
                RawWrite(
                    server=turn.server,
                    at_ns=turn.at_ns,
                    path=record.path,
                    old=old,
                    new=values[key],
                    stack=stack,
                    kept=kept,
                )
            )
    return writes


def check_report(failure: Failure, recording: Recording) -> list[Claim]:
    """Return each write that the report of a failure, or of one of its findings, names."""
    writes, explanation = read_writes(recording), failure.explanation
    # The excerpt of a crash is that of its own line, whatever a hint says.
    is_of_crash = failure.code is not None and failure.code.basis is CodeBasis.CRASH
    parts = [(explanation.broken_by, failure.code, failure.fields)]
    if is_of_crash:
        parts = [(explanation.broken_by, None, ()), ("", failure.code, failure.fields)]
    parts += [(finding.text, finding.code, finding.fields) for finding in explanation.findings]
    parts += [(text, None, ()) for text in (explanation.added_hint, *explanation.also_seen)]
    claims = []
    for text, code, facts in parts:
        claims += _check_sentences(text, code, writes)
        claims += _check_values(code, writes) if code else []
        claims += [_check_fact(fact, writes) for fact in facts if fact.at_ns is not None]
    return claims


def find_write_in_helper(code: Code, recording: Recording) -> RawWrite | None:
    """Return the write that a marked line has made in a small helper, by itself or as the call of that helper."""
    if code.moment is None or code.basis is not CodeBasis.RULE:
        return None
    shown = [line for line in code.excerpt if "→" in line.values]
    for write in read_writes(recording):
        is_marked = (write.server, write.at_ns) == (
            code.moment.server,
            code.moment.at_ns,
        ) and write.passes_through(code)
        if is_marked and len(write.stack) > 1 and any(write.is_at(line) for line in shown):
            size = sum(site.function == write.stack[0].function for site in recording.sites)
            return write if size <= SMALL_HELPER else None
    return None


# -- the cause, the hint, and the findings

_Fits = Callable[[RawWrite, re.Match[str]], bool]
_WRONG_WRITES: dict[str, _Fits] = {
    r"lowered (\S+) from (\S+) to (\S+)": lambda write, said: (
        write.values_of(said[2]) == (int(said[3]), int(said[4]))
    ),
    r"(?:got term \d+ in a message, and )?set (\S+) to (\S+)": lambda write, said: write.sets(
        said[2], said[3]
    ),
    r"deleted index \d+ from its log": lambda write, _: write.deletes_entries,
    r"put an entry of term (\d+) at index \d+": lambda write, said: int(said[2]) in write.added_terms,
    r"replaced index \d+ with an entry of term (\d+)": lambda write, said: int(said[2]) in write.added_terms,
    r"appended index \d+": lambda write, _: bool(write.added_terms),
}
"""Sentences that object to a write, each with a test of whether a record is that write."""
_OTHER_WRITES: dict[str, _Fits] = {
    r"(?:set|moved to) term (\d+)": lambda write, said: write.new == int(said[2]),
    r"set its vote for S(\d+) in term \d+": lambda write, said: write.new == int(said[2]),
    r"set the entry at index \d+": lambda write, _: bool(write.added_terms),
    r"trimmed its log for a snapshot up to index \d+": lambda write, _: write.deletes_entries,
    r"moved the start of its log (?:from index \d+ to|to index) (\d+)": lambda write, said: (
        write.new == int(said[2])
    ),
}
"""Sentences that name a write in order to object to a step beside it, such as a missing save."""


def _check_sentences(text: str, code: Code | None, writes: list[RawWrite]) -> Iterator[Claim]:
    for pattern, fits in (_WRONG_WRITES | _OTHER_WRITES).items():
        for said in re.finditer(rf"S(\d+) {pattern}(?: in memory)? at t=(?P<time>[\d.]+)s", text):
            at_moment = [
                write for write in writes if write.server == int(said[1]) and write.has_time(said["time"])
            ]
            named = [write for write in at_moment if fits(write, said)]
            if not named:
                fault = "no such write is recorded"
            elif code is None or said.start() > 0:  # the excerpt belongs to the first sentence
                fault = ""
            elif pattern in _WRONG_WRITES and code.basis is not CodeBasis.PATH:  # that basis marks no line
                fault = _fault_of_mark(code, named)
            else:
                fault = _fault_of_excerpt(code, named)
            yield Claim("sentence", said[0], fault)


def _fault_of_mark(code: Code, named: list[RawWrite]) -> str:
    """The mark is on the write. If a helper only obeys its caller, it is on the call, and the write is shown, too."""
    marked = [write for write in named if write.passes_through(code)]
    if not marked:
        return f"line {code.line} is marked, and did not make that write"
    if not any(write.is_at(line) for write in marked for line in code.excerpt or code.lines):
        return "a call is marked, but the write in its helper is not shown"
    return ""


def _fault_of_excerpt(code: Code, named: list[RawWrite]) -> str:
    if not any(write.passes_through(line) for write in named for line in code.excerpt or code.lines):
        return "the excerpt does not have that write"
    return ""


# -- the values beside the lines of an excerpt

_CHANGE = re.compile(r"(?P<length>length )?(?:\[(?P<slot>\d+)\]: )?(?P<old>\S+) → (?P<new>\S+)")


def _check_values(code: Code, writes: list[RawWrite]) -> Iterator[Claim]:
    for line in code.excerpt or code.lines:
        if not (said := _CHANGE.fullmatch(line.values)):
            continue
        candidates = [write for write in writes if write.is_at(line)]
        if code.moment and (line.file, line.line) == (code.file, code.line):
            moment = code.moment.server, code.moment.at_ns
            candidates = [write for write in candidates if (write.server, write.at_ns) == moment]
        is_recorded = any(_has_values(write, said) for write in candidates)
        yield Claim(
            "values", f"{line.line}: {line.values}", "" if is_recorded else "no such write at that line"
        )


def _has_values(write: RawWrite, said: re.Match[str]) -> bool:
    values = write.values_of(write.path + (f"[{said['slot']}]" if said["slot"] else ""))
    if values is None or (said["length"] and write.kept is None):
        return False
    old, new = map(len, values) if said["length"] else values
    return (_spelled(old), _spelled(new)) == (_spelled(said["old"]), _spelled(said["new"]))


def _spelled(value: object) -> str:
    """Return one spelling for Go and Python."""
    return str(value).lower().replace("nil", "none")


# -- the row `fields`

_NUMBERS = re.compile(r"(?P<length>length )?(?P<values>-?\w+(?: → -?\w+)+) at t=")


def _check_fact(fact: FieldFact, writes: list[RawWrite]) -> Claim:
    """A fact may give the call of a setter as its line, and may sum up the writes of one step: ``7 → 2 → 3``."""
    text = f"S{fact.server} {fact.name} {fact.text}, line {fact.line}"
    step = [
        write
        for write in writes
        if (write.server, write.at_ns) == (fact.server, fact.at_ns) and write.values_of(fact.name)
    ]
    at_line = [write for write in step if write.passes_through(fact) or not (fact.file or write.stack)]
    if not at_line:
        return Claim("fields", text, "no such write at that line")
    if not (said := _NUMBERS.match(fact.text)):
        return Claim("fields", text)  # a time, a whole list, or a change by a restart

    def spelled(write: RawWrite) -> tuple[str, str]:
        old, new = write.values_of(fact.name)
        return (str(len(old)), str(len(new))) if said["length"] else (_spelled(old), _spelled(new))

    first, *between, last = map(_spelled, said["values"].split(" → "))
    if between:
        seen = {value for write in step for value in spelled(write)}
        is_recorded = {first, *between} <= seen and any(spelled(write)[1] == last for write in at_line)
    else:
        is_recorded = any(spelled(write) == (first, last) for write in at_line)
    return Claim("fields", text, "" if is_recorded else "the write has other values")
