"""Finds Figure 2's variables among a server's fields: by name and shape, and only if they agree with the trace."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from statistics import fmean
from typing import Any

from raftkit.trace import Applied, Event, RpcReplied, RpcSent, ServerCreated, Started, StateRead
from raftkit.trace.messages import normalize_name, number
from raftkit.watched.calls import APPEND, VOTE, Call
from raftkit.watched.log import Entries, Log

FOLLOWER, CANDIDATE, LEADER, OTHER_ROLE = "follower", "candidate", "leader", "other"
NOBODY = -1

AGREEMENT = 0.5
"""The share of the trace's facts that a field must agree with. The bug itself may contradict some of them."""
ALMOST_ALL = 0.99
"""The same for a log whose start never moves although there are snapshots: the field for its start may be unknown."""


class Field(StrEnum):
    """The variables that are watched. Each value is the attribute of :class:`State`."""

    TERM = "term"
    VOTE = "vote"
    ROLE = "role"
    LOG = "log"
    BASE = "base"
    BASE_TERM = "base_term"
    COMMIT = "commit"
    APPLIED = "applied"
    NEXT = "next"
    MATCH = "match"


OF_THE_LOG = (Field.LOG, Field.BASE, Field.BASE_TERM)


@dataclass(frozen=True, slots=True)
class State:
    """A server's variables at one moment; None for one that was not found."""

    term: int | None = None
    vote: int | None = None
    role: str | None = None
    log: Log | None = None
    commit: int | None = None
    applied: int | None = None
    next: Mapping[int, int] | None = None
    match: Mapping[int, int] | None = None


@dataclass(frozen=True, slots=True)
class Sample:
    """An event that a server caused, and the values of its fields at that moment, by path."""

    server: int
    event: Event
    call: Call | None
    values: Mapping[str, Any]


_SNAPSHOT = "includ|snap|base|offset|first|start|compact|dummy|trim|trunc"
_NAMES = {
    Field.TERM: rf"^(?!.*({_SNAPSHOT}|last|vote)).*(term|epoch)$",
    Field.VOTE: r"vote(?!s|.*(count|num|cnt|granted|receiv|term|time))[^.]*$",
    Field.ROLE: r"(role|state|status|identity|type|mode|isleader)$",
    Field.BASE: rf"({_SNAPSHOT})(.*(index|offset|ed))?$",
    Field.BASE_TERM: rf"({_SNAPSHOT}).*term$",
    Field.COMMIT: r"commit[^.]*$",
    Field.APPLIED: r"appl[^.]*$",
    Field.NEXT: r"next[^.]*$",
    Field.MATCH: r"(match|replicated|acked)[^.]*$",
}
_ANY_NAME = re.compile("|".join(_NAMES.values()))


def may_be_watched(path: str) -> bool:
    """Whether the name of a scalar or a list of numbers may stand for one of the variables."""
    return bool(_ANY_NAME.search(normalize_name(path)))


@dataclass(frozen=True, slots=True)
class _Numbering:
    """How the positions of a sequence become indexes.

    Attributes:
        source: The path of the number that position 0 is counted from. It is the sequence's own path if its entries
            carry their indexes, and empty if the count begins at 0.
        has_dummy: Whether position 0 of a new log is no entry.
        later_shift: What is added to that number once there is a snapshot, in the place of ``shift``.
        keeps_dummy: Whether position 0 stands for the snapshot, once there is one.
    """

    path: str
    source: str
    shift: int
    has_dummy: bool = False
    later_shift: int = 0
    keeps_dummy: bool = False

    def read(self, values: Mapping[str, Any], base_term: object = None) -> Log | None:
        entries = values.get(self.path) or Entries()  # a recorder cannot tell what an empty list is for
        if type(entries) is not Entries:
            return None
        origin = entries.first_index if self.source == self.path else values.get(self.source, 0)
        if type(origin) is not int:
            return None
        is_new = origin + self.shift <= (not self.has_dummy)
        first = origin + (self.shift if is_new else self.later_shift)
        is_dummy = self.has_dummy if is_new else self.keeps_dummy
        if is_dummy and not entries.runs:
            return None
        base = first if is_dummy else first - 1
        if type(base_term) is not int:
            base_term = entries.runs[0][1] if is_dummy else None
        return Log(
            base, base_term, tuple((first + at, term) for at, term in entries.runs if first + at > base)
        )


class Layout:
    """Which field is which variable.

    Attributes:
        paths: The path of each variable that was found.
        counts_commands: Whether ``start`` and the service use the log's own indexes. Hidden entries make them differ.
    """

    def __init__(
        self,
        samples: Sequence[Sample],
        shapes: Mapping[str, set[type]],
        snapshots: set[int],
        constants: Mapping[object, str],
    ) -> None:
        """Choose the fields.

        Args:
            shapes: The types that each path has had.
            snapshots: The indexes at which a log may begin.
            constants: The roles that numbers stand for, as far as the source has names for them.
        """
        self._samples, self._shapes = samples, shapes
        self.paths: dict[Field, str] = {}
        self._roles: dict[object, str] = {}
        self._choose(Field.TERM, int, _term_agrees)
        self._choose(Field.VOTE, int, _vote_agrees)
        self._choose(Field.COMMIT, int, _commit_agrees)
        self._choose(Field.APPLIED, int, _applied_agrees)
        self._choose(Field.NEXT, dict, _next_agrees)
        self._choose(Field.MATCH, dict, _match_agrees)
        self._choose_role(constants)
        self._numbering = self._choose_log(snapshots)
        self.counts_commands = self._numbering is not None and self._share(self._start_agrees) >= AGREEMENT

    def name(self, variable: Field) -> str:
        """Return what the source calls a variable."""
        return self.paths.get(variable, variable.value).rpartition(".")[2].partition("[")[0]

    def state(self, values: Mapping[str, Any]) -> State:
        """Return the variables, given the values of all fields."""
        found = {variable: values.get(path) for variable, path in self.paths.items()}
        vote, role = found.get(Field.VOTE), found.get(Field.ROLE)
        unnamed = OTHER_ROLE if role is not None and LEADER in self._roles.values() else None
        return State(
            term=found.get(Field.TERM),
            vote=None if Field.VOTE not in found else NOBODY if vote is None or vote < 0 else vote,
            role=role_named(role) or self._roles.get(role, unnamed),
            log=self._numbering.read(values, found.get(Field.BASE_TERM)) if self._numbering else None,
            commit=found.get(Field.COMMIT),
            applied=found.get(Field.APPLIED),
            next=found.get(Field.NEXT),
            match=found.get(Field.MATCH),
        )

    def _candidates(self, variable: Field, shape: type) -> list[str]:
        """The paths whose name and shape fit, the shortest first."""
        fits = [
            path
            for path, had in self._shapes.items()
            if had == {shape} or (not had and variable is Field.VOTE)
        ]
        named = [path for path in fits if re.search(_NAMES[variable], normalize_name(path))]
        return sorted(named, key=lambda path: (path.count("."), len(path), path))

    def _share(self, agrees: Callable[[Sample], float | None]) -> float:
        """How well the samples agree. Each sort of event counts the same, as a bug may spoil all of one sort."""
        facts: dict[object, list[float]] = defaultdict(list)
        for sample in self._samples:
            if (fact := agrees(sample)) is not None:
                facts[type(sample.event), sample.call and sample.call.kind].append(fact)
        return fmean(map(fmean, facts.values())) if facts else AGREEMENT

    def _choose(self, variable: Field, shape: type, agrees: Callable[[Sample, Any], bool | None]) -> None:
        def share(path: str) -> float:
            return self._share(
                lambda each: None if each.values.get(path) is None else agrees(each, each.values[path])
            )

        new = [
            each.values
            for each in self._samples
            if type(each.event) is ServerCreated and not each.event.state_bytes
        ]
        counters = (
            path for path in self._candidates(variable, shape) if not _is_setting(path, new, variable)
        )
        best = max(counters, key=share, default=None)
        if best is not None and share(best) >= AGREEMENT:
            self.paths[variable] = best

    def _choose_role(self, constants: Mapping[object, str]) -> None:
        """A role is known by its name, or else by what the server sends while it has this value."""
        for path in [each for shape in (str, int, bool) for each in self._candidates(Field.ROLE, shape)]:
            seen: dict[str, Counter[object]] = defaultdict(Counter)
            for sample in self._samples:
                if (role := _role_shown(sample)) and path in sample.values:
                    seen[role][sample.values[path]] += 1
            usual = {role: counts.most_common(1)[0][0] for role, counts in seen.items()}
            names = constants if self._shapes[path] == {int} else {}
            agreeing = sum((role_named(value) or names.get(value)) == role for role, value in usual.items())
            if agreeing and agreeing >= AGREEMENT * len(usual):
                self.paths[Field.ROLE] = path
                self._roles = {**{value: role for role, value in usual.items() if names}, **names}
                return
            if Field.ROLE not in self.paths and len(set(usual.values())) == len(usual) > 1:
                self.paths[Field.ROLE] = path
                self._roles = {value: role for role, value in usual.items()}

    def _choose_log(self, snapshots: set[int]) -> _Numbering | None:
        is_started = any(type(each.event) is Started and each.event.accepted for each in self._samples)
        numberings = [  # without a command, only its name tells a log from a list of requests
            _Numbering(path, source, shift, has_dummy, *later)
            for path, had in self._shapes.items()
            if Entries in had
            and (is_started or re.search(r"(logs?|entries)(\[\d\])?$", normalize_name(path)))
            for has_dummy in [self._has_dummy(path)]
            for source in [*self._candidates(Field.BASE, int), path, ""]
            for shift in ((0, 1) if has_dummy else (1, 0))
            for later in _after_a_snapshot(source, shift, has_dummy)[: None if snapshots else 1]
        ]

        def share(numbering: _Numbering, slack: int = 0) -> float:
            return self._share(lambda each: _log_agrees(each, numbering.read(each.values), snapshots, slack))

        if (best := max(numberings, key=share, default=None)) is None:
            has_entries = any(each.call and each.call.last > 0 for each in self._samples)
            return None if has_entries or is_started else _Numbering("", "[]", 1)
        has_moved = any((log := best.read(each.values)) and log.base > 0 for each in self._samples)
        if share(best, slack=1) < (AGREEMENT if has_moved or not snapshots else ALMOST_ALL):
            return None
        self.paths[Field.LOG] = best.path
        if best.source not in ("", best.path):
            self.paths[Field.BASE] = best.source
        stems = {_stem(path) for path in self._candidates(Field.BASE, int) if self._is_base(best, path)}
        terms = (path for path in self._candidates(Field.BASE_TERM, int) if _stem(path) in stems)
        if path := next(terms, None):
            self.paths[Field.BASE_TERM] = path
        return best

    def _is_base(self, numbering: _Numbering, path: str) -> bool:
        """Whether a field is the snapshot's last index whenever there is a snapshot."""
        logs = ((numbering.read(each.values), each.values.get(path)) for each in self._samples)
        agreements = [log.base == value for log, value in logs if log and log.base > 0]
        return path == numbering.source or (bool(agreements) and fmean(agreements) >= ALMOST_ALL)

    def _has_dummy(self, path: str) -> bool:
        fresh = (each for each in self._samples if type(each.event) is ServerCreated)
        entries = next((each.values.get(path) for each in fresh), None)
        return type(entries) is Entries and bool(entries.runs)

    def _start_agrees(self, sample: Sample) -> bool | None:
        event, log = sample.event, self._numbering and self._numbering.read(sample.values)
        if type(event) is Started and event.accepted and log:
            return abs(log.last - event.index) <= 1
        return None


def _is_setting(path: str, new: Sequence[Mapping[str, Any]], variable: Field) -> bool:
    """Whether a number is large in every new server, as ``commit_timeout_ms`` is."""
    values = [each.get(path) for each in new]
    return (
        variable is not Field.VOTE and bool(values) and all(type(each) is int and each > 2 for each in values)
    )


def _after_a_snapshot(source: str, shift: int, has_dummy: bool) -> list[tuple[int, bool]]:
    """How a log may be numbered after a snapshot: as before, or with a dummy entry gained or lost."""
    is_the_snapshots = re.search("includ|snap|base", normalize_name(source))
    return [
        (shift, has_dummy),
        (shift + (1 if has_dummy else -1) if is_the_snapshots else shift, not has_dummy),
    ]


def _stem(path: str) -> str:
    """What the names of a snapshot's index and of its term have in common."""
    return re.sub("(index|term)$", "", normalize_name(path))


def role_named(value: object) -> str | None:
    """Return the role that a value or a constant is named after, if any."""
    name = value.lower() if type(value) is str else ""
    if "cand" in name:
        return OTHER_ROLE if "pre" in name else CANDIDATE
    return LEADER if "lead" in name else FOLLOWER if "follow" in name else None


def _role_shown(sample: Sample) -> str | None:
    if type(sample.event) is RpcSent and sample.call:
        return CANDIDATE if sample.call.kind is VOTE else LEADER
    return FOLLOWER if type(sample.event) is ServerCreated else None


def _sent(sample: Sample, kinds: Iterable[object] = (APPEND,)) -> Call | None:
    return (
        sample.call if type(sample.event) is RpcSent and sample.call and sample.call.kind in kinds else None
    )


def _term_agrees(sample: Sample, value: int) -> bool | None:
    event = sample.event
    if type(event) is StateRead:
        return value == event.term
    if type(event) is RpcReplied and sample.call and sample.call.verdict(event.reply):
        return value == sample.call.term
    return None if (call := _sent(sample, (VOTE, APPEND))) is None else value == call.term


def _vote_agrees(sample: Sample, value: int) -> bool | None:
    """A vote that is missing may be the bug, so only a vote for another server contradicts the trace."""
    event, call = sample.event, sample.call
    is_granted = type(event) is RpcReplied and call and call.kind is VOTE and call.verdict(event.reply)
    if call is None or not (is_granted or _sent(sample, (VOTE,))) or value < 0:
        return None
    return value == call.sent.source


def _commit_agrees(sample: Sample, value: int) -> bool | None:
    if type(sample.event) is Applied:
        return value >= sample.event.index - 1
    told = (call := _sent(sample)) and number(call.sent.args, "commit")
    return value == told if told and value else None


def _applied_agrees(sample: Sample, value: int) -> bool | None:
    """Some servers count a batch of entries only after the last of them, so no value contradicts the trace."""
    return True if type(sample.event) is Applied and value >= sample.event.index - 1 > 0 else None


def _next_agrees(sample: Sample, value: Mapping[int, int]) -> bool | None:
    call = _sent(sample)
    return call.index <= value.get(call.sent.target, -2) <= call.last + 2 if call else None


def _match_agrees(sample: Sample, value: Mapping[int, int]) -> bool | None:
    call = _sent(sample)
    return 0 <= value.get(call.sent.target, -2) + 1 <= call.last + 2 if call else None


def _log_agrees(sample: Sample, log: Log | None, snapshots: set[int], slack: int) -> float | None:
    """How well a log ends where the event says, and begins after a snapshot. With slack, it need only reach there."""
    event, call = sample.event, sample.call
    if type(event) is Started and event.accepted:
        last = event.index
    elif call and (_sent(sample, (VOTE, APPEND)) or (call.kind is APPEND and _is_success(event, call))):
        last = call.last
    else:
        return None
    if log is None or slack:
        return log is not None and log.last + slack >= last
    return (log.last == last) * (1 if log.base <= 0 or log.base in snapshots else AGREEMENT)


def _is_success(event: Event, call: Call) -> bool:
    return type(event) is RpcReplied and bool(call.verdict(event.reply))
