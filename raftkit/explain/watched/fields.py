"""Finds Figure 2's variables among a server's fields: by name and shape, and only if they agree with the trace."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from statistics import fmean
from typing import Any

from raftkit.explain.watched.agreement import (
    AGREEMENT,
    ALMOST_ALL,
    SOME,
    FieldSample,
    applied_agrees,
    commit_agrees,
    holds_entries,
    log_agrees,
    match_agrees,
    next_agrees,
    role_shown,
    term_agrees,
    vote_agrees,
)
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.numbering import LogPositions, after_a_snapshot
from raftkit.explain.watched.variables import (
    LEADER,
    NOBODY,
    OTHER_ROLE,
    Field,
    State,
    role_named,
)
from raftkit.trace import Applied, ServerCreated, Started, StateRead
from raftkit.trace.messages import normalize_name

_SNAPSHOT = "includ|snap|base|offset|first|start|compact|dummy|trim|trunc"
"""Words in the names of the log's start: ``lastIncludedIndex``, ``snapIdx``, ``logOffset``."""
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
"""Names only propose a field; the trace decides. ``votedFor`` fits the vote, and ``voteCount`` does not."""
_ANY_NAME = re.compile("|".join(_NAMES.values()))


def may_be_watched(path: str) -> bool:
    """Whether the name of a scalar or a list of numbers may stand for one of the variables."""
    return bool(_ANY_NAME.search(normalize_name(path)))


class FieldReading:
    """Which field is which variable.

    Attributes:
        paths: The path of each variable that was found.
        counts_commands: Whether ``start`` and the service use the log's own indexes. Hidden entries make them differ.
    """

    def __init__(
        self,
        samples: Sequence[FieldSample],
        shapes: Mapping[str, set[type]],
        snapshots: Collection[int],
        constants: Mapping[object, str],
        *,
        hides_entries: bool = False,
        begins_at_zero: bool = False,
    ) -> None:
        """Choose the fields.

        Args:
            shapes: The types that each path has had.
            snapshots: The indexes at which a log may begin.
            constants: The roles that numbers stand for, as far as the source has names for them.
            hides_entries: Whether the log is known to have entries that the service does not count.
            begins_at_zero: Whether messages have an entry at index 0. The rules count from 1, so no log is read.
        """
        self._samples, self._shapes = samples, shapes
        self.snapshots, self.hides_entries = snapshots, hides_entries
        self.paths: dict[Field, str] = {}
        self._roles: dict[object, str] = {}
        self._choose(Field.TERM, int, term_agrees)
        if Field.TERM not in self.paths:
            self._choose_reported_term()
        self._choose(Field.VOTE, int, vote_agrees)
        self._choose(Field.COMMIT, int, commit_agrees)
        if self._commit_is_next():
            del self.paths[Field.COMMIT]
        self._choose(Field.APPLIED, int, applied_agrees)
        self._choose(Field.NEXT, dict, next_agrees)
        self._choose(Field.MATCH, dict, match_agrees)
        self._choose_role(constants)
        self._numbering = None if begins_at_zero else self._choose_log(snapshots)
        self.counts_commands = (
            not hides_entries and self._numbering is not None and self._share(self._start_agrees) >= AGREEMENT
        )

    def name(self, variable: Field) -> str:
        """Return what the source calls a variable."""
        return self.paths.get(variable, variable.value).rpartition(".")[2].partition("[")[0]

    def state(self, values: Mapping[str, Any]) -> State:
        """Return the variables, given the values of all fields."""
        found = {variable: values.get(path) for variable, path in self.paths.items()}
        vote, role = found.get(Field.VOTE), found.get(Field.ROLE)
        role = role if isinstance(role, int | str) else None  # a field may change its type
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

    def _share(self, agrees: Callable[[FieldSample], float | None]) -> float:
        """How well the samples agree. Each sort of event counts the same, as a bug may spoil all of one sort."""
        facts: dict[object, list[float]] = defaultdict(list)
        for sample in self._samples:
            if (fact := agrees(sample)) is not None:
                facts[type(sample.event), sample.call and sample.call.kind].append(fact)
        return fmean(map(fmean, facts.values())) if facts else AGREEMENT

    def _choose(
        self, variable: Field, shape: type, agrees: Callable[[FieldSample, Any], bool | None]
    ) -> None:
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
        if best is not None and share(best) >= (SOME if variable is Field.APPLIED else AGREEMENT):
            self.paths[variable] = best

    def _choose_reported_term(self) -> None:
        """The field that ``get_state`` returns is the term, even if all messages have another: that is the bug then."""
        reads = [(each.event.term, each.values) for each in self._samples if type(each.event) is StateRead]
        for path in self._candidates(Field.TERM, int) if any(term for term, _ in reads) else ():
            if fmean(values.get(path) == term for term, values in reads) >= AGREEMENT:
                self.paths.setdefault(Field.TERM, path)

    def _choose_role(self, constants: Mapping[object, str]) -> None:
        """A role is known by its name, or else by what the server sends while it has this value."""
        for path in [each for shape in (str, int, bool) for each in self._candidates(Field.ROLE, shape)]:
            seen: dict[str, Counter[object]] = defaultdict(Counter)
            for sample in self._samples:
                if (role := role_shown(sample)) and path in sample.values:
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
        named = (
            path for path in self._shapes if any(role_named(each.values.get(path)) for each in self._samples)
        )
        if Field.ROLE not in self.paths and (path := next(named, "")):
            self.paths[Field.ROLE] = path

    def _choose_log(self, snapshots: Collection[int]) -> LogPositions | None:
        is_started = any(type(each.event) is Started and each.event.accepted for each in self._samples)
        numberings = [  # without a command, only its name tells a log from a list of requests
            LogPositions(path, source, shift, has_dummy, *later)
            for path, had in self._shapes.items()
            if Entries in had
            and (is_started or re.search(r"(logs?|entries)(\[\d\])?$", normalize_name(path)))
            and self._share(partial(holds_entries, path=path)) >= AGREEMENT
            for has_dummy in [self._has_dummy(path)]
            for source in [*self._candidates(Field.BASE, int), path, ""]
            for shift in ((0, 1, -1) if has_dummy else (1, 0, 2))
            for later in after_a_snapshot(source, shift, has_dummy)[: None if snapshots else 1]
        ]

        # Where a wrong request suggests that a new log ends at index -1, it is the request that is wrong.
        fresh = [each.values for each in self._samples if type(each.event) is ServerCreated][:1]
        numberings = [
            each
            for each in numberings
            if all((log := each.read(one)) is None or log.base >= 0 for one in fresh)
        ]

        def share(numbering: LogPositions, slack: int = 0) -> float:
            return self._share(lambda each: log_agrees(each, numbering.read(each.values), snapshots, slack))

        if (best := max(numberings, key=share, default=None)) is None:
            has_entries = any(each.call and each.call.covered_index > 0 for each in self._samples)
            return None if has_entries or is_started else LogPositions("", "[]", 1)
        has_moved = any((log := best.read(each.values)) and log.base > 0 for each in self._samples)
        if share(best, slack=1) < (AGREEMENT if has_moved or not snapshots else ALMOST_ALL):
            return None
        best = replace(best, is_read_later=self._holds_later(best, snapshots))
        self.paths[Field.LOG] = best.path
        if best.source not in ("", best.path):
            self.paths[Field.BASE] = best.source
        stems = {_stem(path) for path in self._candidates(Field.BASE, int) if self._is_base(best, path)}
        terms = (path for path in self._candidates(Field.BASE_TERM, int) if _stem(path) in stems)
        if path := next(terms, None):
            self.paths[Field.BASE_TERM] = path
        return best

    def _holds_later(self, numbering: LogPositions, snapshots: Collection[int]) -> bool:
        """Whether a numbering is still right after a snapshot.

        A bug spoils one sort of event, such as the index that ``start`` returns. A wrong reading contradicts all.
        """
        sorts: dict[object, list[bool]] = defaultdict(list)
        for each in self._samples:
            log = numbering.read(each.values)
            if log and log.base > 0 and (fact := log_agrees(each, log, snapshots, 0)) is not None:
                sorts[type(each.event), each.call and each.call.kind].append(fact > 0)
        return len(sorts) < 2 or any(fmean(facts) >= AGREEMENT for facts in sorts.values())

    def _is_base(self, numbering: LogPositions, path: str) -> bool:
        """Whether a field is the snapshot's last index whenever there is a snapshot."""
        logs = ((numbering.read(each.values), each.values.get(path)) for each in self._samples)
        agreements = [log.base == value for log, value in logs if log and log.base > 0]
        return path == numbering.source or (bool(agreements) and fmean(agreements) >= ALMOST_ALL)

    def _has_dummy(self, path: str) -> bool:
        fresh = (each for each in self._samples if type(each.event) is ServerCreated)
        entries = next((each.values.get(path) for each in fresh), None)
        return type(entries) is Entries and bool(entries.runs)

    def _commit_is_next(self) -> bool:
        """Whether the commit index names the first uncommitted entry: it begins at 1, and stays above each apply."""
        path = self.paths.get(Field.COMMIT, "")
        seen = [(each.event, value) for each in self._samples if type(value := each.values.get(path)) is int]
        first = {value for event, value in seen if type(event) is ServerCreated and event.incarnation == 1}
        leads = [value > event.index for event, value in seen if type(event) is Applied]
        return first == {1} and bool(leads) and all(leads)

    def _start_agrees(self, sample: FieldSample) -> bool | None:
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


def _stem(path: str) -> str:
    """What the names of a snapshot's index and of its term have in common."""
    return re.sub("(index|term)$", "", normalize_name(path))
