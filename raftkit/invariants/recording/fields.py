"""Finds Figure 2's variables among a server's fields: by name and shape, and only if they agree with the trace."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import product
from statistics import fmean, mode
from typing import Any

from raftkit.invariants.recording.agreement import (
    AGREEMENT,
    ALMOST_ALL,
    MOST,
    SOME,
    FieldSample,
    applied_agrees,
    commit_agrees,
    holds_entries,
    leader_agrees,
    log_agrees,
    log_end_shown,
    match_agrees,
    next_agrees,
    role_shown,
    term_agrees,
    vote_agrees,
    vote_shown,
)
from raftkit.invariants.recording.log import (
    LEADER,
    NOBODY,
    OTHER_ROLE,
    Entries,
    Field,
    LogPositions,
    State,
    after_a_snapshot,
    role_named,
)
from raftkit.trace import Applied, RpcReplied, ServerCreated, Started, StateRead
from raftkit.trace.messages import normalize_name

_SNAPSHOT = "includ|snap|base|offset|first|start|compact|dummy|trim|trunc"
"""Words in the names of the log's start: ``lastIncludedIndex``, ``snapIdx``, ``logOffset``."""
_NAMES = {
    Field.TERM: rf"^(?!.*({_SNAPSHOT}|last|vote)).*(term|epoch)$",
    Field.VOTE: r"vote(?!s|.*(count|num|cnt|granted|receiv|term|time))[^.]*(\.(id|name|port|addr\w*))?$",
    Field.ROLE: r"(role|state|status|identity|type|mode|isleader)$",
    Field.BASE: rf"({_SNAPSHOT})(.*(index|offset|ed))?$",
    Field.BASE_TERM: rf"({_SNAPSHOT}).*term$",
    Field.COMMIT: r"commit[^.]*$",
    Field.APPLIED: r"appl[^.]*$",
    Field.NEXT: r"next[^.]*$",
    Field.MATCH: r"(match|replicated|acked)[^.]*$",
}
"""Names only propose a field; the trace decides. ``votedFor`` fits the vote, and ``voteCount`` does not."""
_LOG_SAMPLES = 150
"""Of each sort of event."""
_ALWAYS_EMPTY = LogPositions("", "[]", 1)
"""For a run without any entry. No field has these paths, so every log reads as empty."""
_ANY_NAME = re.compile("|".join(_NAMES.values()))


def may_be_variable(path: str) -> bool:
    """Whether the name of a scalar or a list of numbers may stand for one of the variables."""
    return bool(_ANY_NAME.search(normalize_name(path)))


def is_named(variable: Field, path: str) -> bool:
    """Whether the name of a field may stand for a variable."""
    return bool(re.search(_NAMES[variable], normalize_name(path)))


class FieldReading:
    """Which field is which variable.

    Attributes:
        paths: The path of each variable that was found.
        begins_at_zero: Whether the log's first entry has index 0.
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
        renames_servers: bool = False,
    ) -> None:
        """Choose the fields.

        Args:
            shapes: The types that each path has had.
            snapshots: The indexes at which a log may begin.
            constants: The roles that numbers stand for, as far as the source has names for them.
            hides_entries: Whether the log is known to have entries that the service does not count.
            begins_at_zero: Whether messages have an entry at index 0. The service still counts from 1.
            renames_servers: Whether a candidate has named itself by another number than raftkit's.
        """
        self._samples, self._shapes = samples, shapes
        self.snapshots, self.hides_entries = snapshots, hides_entries
        self.paths: dict[Field, str] = {}
        self._roles: dict[object, str] = {}
        self._choose(Field.TERM, int, term_agrees)
        if Field.TERM not in self.paths:
            self._choose_reported_term()
        self._votes: dict[str, int] = {}
        self._choose_vote(renames_servers=renames_servers)
        self._no_vote = self._value_for_nobody()
        self._choose(Field.COMMIT, int, commit_agrees)
        if self._commit_is_next():
            del self.paths[Field.COMMIT]
        self._choose(Field.APPLIED, int, applied_agrees)
        self._choose(Field.NEXT, dict, next_agrees)
        self._choose(Field.MATCH, dict, match_agrees)
        self._choose_role(constants)
        self.begins_at_zero = begins_at_zero or self._stays_at_minus_one()
        self._numbering = self._choose_log(snapshots) if self._can_number_log() else None
        is_shifted = hides_entries or self.begins_at_zero
        self.counts_commands = (
            not is_shifted and self._numbering is not None and self._share(self._start_agrees) >= AGREEMENT
        )

    @property
    def reads_log(self) -> bool:
        """Whether a field was found that holds the log."""
        return Field.LOG in self.paths

    @property
    def found(self) -> set[Field]:
        """The variables whose values are known. A run without entries has an empty log, whichever field holds it."""
        return {*self.paths, *([Field.LOG] if self._numbering else [])}

    def index_in_log(self, index: int) -> int:
        """Return the log's index for one of the service, which counts from 1 in any case."""
        return index - 1 if self.begins_at_zero else index

    def name(self, variable: Field) -> str:
        """Return what the source calls a variable."""
        return self.paths.get(variable, variable.value).rpartition(".")[2].partition("[")[0]

    def likely_path(self, variable: Field) -> str:
        """Return the path of a variable, or else one with a fitting name; empty if there is none.

        The bug may be the very reason why a field disagrees with the trace. No rule may rest on such a field, but its
        values can be shown.
        """
        if variable in self.paths:
            return self.paths[variable]
        if variable is Field.LOG:
            return next((path for path, had in self._shapes.items() if Entries in had), "")
        shape = dict if variable in (Field.NEXT, Field.MATCH) else int
        named = (path for path in self.named_like(variable, shape) if path not in self.paths.values())
        return next((path for path in named if not _is_setting(path, [self._new_values()], variable)), "")

    def state(self, values: Mapping[str, Any]) -> State:
        """Return the variables, given the values of all fields."""
        found = {variable: values.get(path) for variable, path in self.paths.items()}
        return State(
            term=found.get(Field.TERM),
            vote=self.vote_of(found[Field.VOTE]) if Field.VOTE in found else None,
            role=self._role_of(found.get(Field.ROLE)),
            log=self._numbering.read(values, found.get(Field.BASE_TERM)) if self._numbering else None,
            commit=found.get(Field.COMMIT),
            applied=found.get(Field.APPLIED),
            next=found.get(Field.NEXT),
            match=found.get(Field.MATCH),
        )

    def vote_of(self, value: object) -> int | None:
        """Return the server that a value of ``votedFor`` stands for, or ``NOBODY``; None if that is not known."""
        if value in (None, "", self._no_vote) or (type(value) is int and value < 0):
            return NOBODY
        return value if type(value) is int and not self._votes else self._votes.get(repr(value))

    def vote_text(self, server: int) -> str:
        """Return the value by which ``votedFor`` names a server."""
        names = (text for text, each in self._votes.items() if each == server)
        return next(names, f"S{server}" if self._votes else str(server))

    def _role_of(self, value: object) -> str | None:
        """Return the role that a value stands for. Once the leader's value is known, any unknown one is no leader."""
        if not isinstance(value, (int, str)):  # a field may change its type
            return None
        unknown = OTHER_ROLE if LEADER in self._roles.values() else None
        return role_named(value) or self._roles.get(value, unknown)

    def named_like(self, variable: Field, shape: type) -> list[str]:
        """The paths whose name and shape fit, the shortest first."""
        fits = [
            path
            for path, had in self._shapes.items()
            if had == {shape} or (not had and variable is Field.VOTE)
        ]
        named = [path for path in fits if is_named(variable, path)]
        return sorted(named, key=lambda path: (path.count("."), len(path), path))

    def _share(
        self, agrees: Callable[[FieldSample], float | None], samples: Sequence[FieldSample] | None = None
    ) -> float:
        """How well the samples agree. Each sort of event counts the same, as a bug may spoil all of one sort."""
        facts: dict[object, list[float]] = defaultdict(list)
        for sample in self._samples if samples is None else samples:
            if (fact := agrees(sample)) is not None:
                facts[type(sample.event), sample.call and sample.call.kind].append(fact)
        return fmean(map(fmean, facts.values())) if facts else AGREEMENT

    def _choose(
        self, variable: Field, shape: type, agrees: Callable[[FieldSample, Any], bool | None]
    ) -> None:
        """Take for a variable the field of fitting name and type that agrees best with the trace, if well enough."""

        def share(path: str) -> float:
            return self._share(
                lambda each: None if each.values.get(path) is None else agrees(each, each.values[path])
            )

        new = [
            each.values
            for each in self._samples
            if type(each.event) is ServerCreated and not each.event.state_bytes
        ]
        counters = (path for path in self.named_like(variable, shape) if not _is_setting(path, new, variable))
        best = max(counters, key=share, default=None)
        if best is not None and share(best) >= (SOME if variable is Field.APPLIED else AGREEMENT):
            self.paths[variable] = best

    def _choose_reported_term(self) -> None:
        """The field that ``get_state`` returns is the term, even if all messages have another: that is the bug then."""
        reads = [(each.event.term, each.values) for each in self._samples if type(each.event) is StateRead]
        for path in self.named_like(Field.TERM, int) if any(term for term, _ in reads) else ():
            if fmean(values.get(path) == term for term, values in reads) >= AGREEMENT:
                self.paths.setdefault(Field.TERM, path)

    def _choose_vote(self, *, renames_servers: bool) -> None:
        """Find the field of the vote. It may name S0 as 0, as 1 or as ``"node1"``; the granted votes tell how."""
        if not renames_servers:
            self._choose(Field.VOTE, int, vote_agrees)
        if self._shapes.get(self.paths.get(Field.VOTE, "")):
            return
        votes = [(each, candidate) for each in self._samples if (candidate := vote_shown(each)) is not None]
        named = (path for path in self._shapes if is_named(Field.VOTE, path))
        for path in sorted(named, key=len):
            # Only granted votes count, because a candidate's request may leave late.
            pairs = Counter(
                (repr(each.values.get(path)), candidate)
                for each, candidate in votes
                if each.server != candidate
            )
            meanings = {text: candidate for (text, candidate), _ in reversed(pairs.most_common())}
            meanings[repr(self._new_values().get(path))] = NOBODY
            fitting = sum(count for (text, candidate), count in pairs.items() if meanings[text] == candidate)
            is_name = bool not in self._shapes[path] and len({*meanings.values()}) == len(meanings)
            if is_name and fitting > MOST * pairs.total():
                self.paths[Field.VOTE], self._votes = path, meanings
                return

    def _value_for_nobody(self) -> int | None:
        """Return the vote of a new server, if that is a number beyond all servers, such as 3 among three."""
        first = self._new_values().get(self.paths.get(Field.VOTE, ""))
        is_beyond = type(first) is int and all(first > sample.server for sample in self._samples)
        return first if is_beyond else None

    def _choose_role(self, constants: Mapping[object, str]) -> None:
        """Find the field that holds the role, and which role each of its values stands for.

        The trace shows a server's role now and then: one that sends AppendEntries leads. The field's value at those
        moments is the evidence. The three steps below go from the strongest evidence to the weakest.
        """
        candidates = [path for shape in (str, int, bool) for path in self.named_like(Field.ROLE, shape)]
        usual_by_path = {path: self._usual_values(path) for path in candidates}

        # The values name their roles: "Leader", or 2 where the source has `Leader = 2`.
        for path, usual in usual_by_path.items():
            names = constants if self._shapes[path] == {int} else {}
            if _are_named_after_roles(usual, names):
                self.paths[Field.ROLE] = path
                # A string needs no table, because `_role_of` reads the role from it.
                self._roles = {**_roles_by_value(usual), **names} if names else {}
                return

        # The values have no names, but each role that was seen has a value of its own.
        for path, usual in usual_by_path.items():
            roles = _roles_by_value(usual)
            if len(roles) == len(usual) > 1:
                self.paths[Field.ROLE] = path
                self._roles = roles
                return

        # No field tells the roles apart. One of any name may still mark the leader.
        plain_fields = [path for path, shapes in self._shapes.items() if shapes <= {str, bool, int}]
        self._choose_leader_mark([*candidates, *plain_fields])

    def _choose_leader_mark(self, paths: list[str]) -> None:
        """Take a field of any name that has one value exactly while its server leads: ``True``, or ``"Leader"``."""
        leading = [each.values for each in self._samples if role_shown(each) == LEADER]
        values = {path: mode(each.get(path) for each in leading) for path in paths} if leading else {}
        paths = [
            path
            for path, value in values.items()
            if value != self._new_values().get(path)
            and (role_named(value) or is_named(Field.ROLE, path) or self._is_leader_flag(path))
        ]

        def share(path: str) -> float:
            return self._share(partial(leader_agrees, path=path, value=values[path]))

        best = max(paths, key=share, default=None)
        if best is not None and share(best) >= MOST:
            self.paths[Field.ROLE], self._roles = best, {values[best]: LEADER}
        elif path := self._field_naming_roles():
            self.paths[Field.ROLE] = path

    def _is_leader_flag(self, path: str) -> bool:
        """Whether a field of any name is 1 if its server says that it leads, and 0 if it says no or follows another.

        No exception is allowed, because ``sendersStarted`` differs only once a leader is deposed.
        """
        answers = (each for each in self._samples if type(each.event) in (StateRead, RpcReplied))
        is_flag = all(each.values.get(path) in (0, 1) for each in self._samples)
        return is_flag and all(leader_agrees(each, path, 1) is not False for each in answers)

    def _usual_values(self, path: str) -> dict[str, object]:
        """Return by role the value that a field mostly has while the trace shows a server in that role."""
        seen: dict[str, Counter[object]] = defaultdict(Counter)
        for sample in self._samples:
            if (role := role_shown(sample)) and path in sample.values:
                seen[role][sample.values[path]] += 1
        return {role: counts.most_common(1)[0][0] for role, counts in seen.items()}

    def _field_naming_roles(self) -> str:
        """Return a field with values such as ``"Follower"``, as in a run without a leader; empty if there is none."""
        roles = {
            path: {role_named(each.values.get(path)) for each in self._samples} - {None}
            for path in self._shapes
        }
        # A server may also keep an object for each role. Such a field names that role for ever.
        naming = [path for path in roles if roles[path]]
        return next((path for path in naming if len(roles[path]) > 1 or len(naming) == 1), "")

    def _choose_log(self, snapshots: Collection[int]) -> LogPositions | None:
        """Find the field of the log and how it is numbered: the reading that agrees best with the trace, if well."""
        numberings = filter(self._fits_new_log, self._possible_numberings(snapshots))
        best = max(numberings, key=self._log_share, default=None)
        if best is None:
            has_entries = any(each.call and each.call.covered_index > 0 for each in self._samples)
            return None if has_entries or self._has_commands() else _ALWAYS_EMPTY
        # If there are snapshots and the log's start never moves, the field for its start may not have been found.
        may_miss_start = bool(snapshots) and not self._has_moved_start(best)
        if self._log_share(best, slack=1) < (ALMOST_ALL if may_miss_start else AGREEMENT):
            return None
        best = replace(best, is_read_later=self._holds_later(best, snapshots))
        self._note_log_fields(best)
        return best

    def _stays_at_minus_one(self) -> bool:
        """Whether a run without entries shows that the log begins at 0: all requests and the commit index say -1."""
        named = {(each.call.named_index, each.call.covered_index) for each in self._samples if each.call}
        first_commit = self._new_values().get(self.paths.get(Field.COMMIT, ""))
        return named == {(-1, -1)} and first_commit == -1 and not self._has_commands()

    def _can_number_log(self) -> bool:
        """Whether the log's indexes can be those of the messages and of the commit index.

        For a log that begins at 0, the commit index must begin at -1: one that begins at 0 may count the entries.
        """
        if not self.begins_at_zero:
            # If all AppendEntries follow index -1, the log may begin at 0 or at 1. Only a dummy entry tells which.
            followed = {call.named_index for each in self._samples if (call := each.call) and call.is_append}
            return followed != {-1} or any(map(self._has_dummy, self._shapes))
        return bool(self._new_values().get(self.paths.get(Field.COMMIT, ""), -1) == -1)

    def _new_values(self) -> Mapping[str, Any]:
        """Return the fields of the first server when it was created."""
        return next((each.values for each in self._samples if type(each.event) is ServerCreated), {})

    def _has_commands(self) -> bool:
        return any(type(each.event) is Started and each.event.accepted for each in self._samples)

    def _may_be_log(self, path: str) -> bool:
        """Whether a field is a list of entries that is not empty while its server sends or accepts some."""
        # Without a command, only its name tells a log from a list of requests.
        is_named_log = re.search(r"(logs?|entries)(\[\d\])?$", normalize_name(path))
        if Entries not in self._shapes[path] or not (is_named_log or self._has_commands()):
            return False
        return self._share(partial(holds_entries, path=path)) >= AGREEMENT

    def _possible_numberings(self, snapshots: Collection[int]) -> Iterator[LogPositions]:
        """Yield each way to read a log from the fields, the likeliest first."""
        for path in filter(self._may_be_log, self._shapes):
            has_dummy = self._has_dummy(path)
            # The indexes count from a field, from the index in the first entry, or from 0.
            bases = sorted(self.named_like(Field.BASE, int), key=self._is_constant)
            bases.sort(key=partial(self._offsets_from_first_entry, path))
            sources = [*bases, path, ""]
            for source, shift in product(sources, (0, 1, -1) if has_dummy else (1, 0, 2)):
                later_ways = after_a_snapshot(source, shift, has_dummy)
                for later in later_ways if snapshots else later_ways[:1]:
                    yield LogPositions(path, source, shift, has_dummy, *later)

    def _is_constant(self, path: str) -> bool:
        """Whether a field never changes. A lab may have an unused ``snapshotIndex`` beside the log's real start."""
        return len({sample.values[path] for sample in self._samples if path in sample.values}) < 2

    def _offsets_from_first_entry(self, log: str, path: str) -> int:
        """Count the different distances between a field and the index in the log's first entry.

        The log's start keeps one distance. ``lastAppliedSnapshotIndex`` is mostly the same number, but follows later.
        """
        pairs = (
            (getattr(each.values.get(log), "first_index", None), each.values.get(path))
            for each in self._samples
        )
        return len({first - value for first, value in pairs if first and type(value) is int})

    def _fits_new_log(self, numbering: LogPositions) -> bool:
        """Whether a numbering lets a new log end at index 0 or later. If a request suggests -1, that is the bug.

        Only a log that is known to begin at 0 ends at -1 while it is empty.
        """
        log = numbering.read(values) if (values := self._new_values()) else None
        return log is None or (log.base == -1 if self.begins_at_zero else log.base >= 0)

    def _log_share(self, numbering: LogPositions, slack: int = 0) -> float:
        return self._share(
            lambda each: log_agrees(each, numbering.read(each.values), self.snapshots, slack),
            self._log_samples,
        )

    @cached_property
    def _log_samples(self) -> list[FieldSample]:
        """The samples that show where a log ends. Dozens of numberings are tried on them, so many are thinned out."""
        sorts: dict[object, list[FieldSample]] = defaultdict(list)
        for each in self._samples:
            if log_end_shown(each) is not None:
                sorts[type(each.event), each.call and each.call.kind].append(each)
        return [each for samples in sorts.values() for each in samples[:: len(samples) // _LOG_SAMPLES + 1]]

    def _has_moved_start(self, numbering: LogPositions) -> bool:
        return any((log := numbering.read(each.values)) and log.base > 0 for each in self._samples)

    def _note_log_fields(self, numbering: LogPositions) -> None:
        """Note the fields of the log, of its snapshot's index, and of the term that is named like that index."""
        self.paths[Field.LOG] = numbering.path
        if numbering.source not in ("", numbering.path):
            self.paths[Field.BASE] = numbering.source
        stems = {_stem(path) for path in self.named_like(Field.BASE, int) if self._is_base(numbering, path)}
        terms = (path for path in self.named_like(Field.BASE_TERM, int) if _stem(path) in stems)
        if path := next(terms, None):
            self.paths[Field.BASE_TERM] = path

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
        """Whether the list of a new server has an element already, which then stands for index 0."""
        entries = self._new_values().get(path)
        return type(entries) is Entries and bool(entries.runs)

    def _commit_is_next(self) -> bool:
        """Whether the commit index names the first uncommitted entry: it begins at 1, and stays above each apply."""
        path = self.paths.get(Field.COMMIT, "")
        seen = [(each.event, value) for each in self._samples if type(value := each.values.get(path)) is int]
        first = {value for event, value in seen if type(event) is ServerCreated and event.incarnation == 1}
        leads = [value > event.index for event, value in seen if type(event) is Applied]
        return first == {1} and bool(leads) and all(leads)

    def _start_agrees(self, sample: FieldSample) -> bool | None:
        """Whether the index that ``start`` returns is about the log's last one. An error of one may be the bug."""
        event, log = sample.event, self._numbering and self._numbering.read(sample.values)
        if type(event) is Started and event.accepted and log:
            return abs(log.last - event.index) <= 1
        return None


def _roles_by_value(usual: Mapping[str, object]) -> dict[object, str]:
    return {value: role for role, value in usual.items()}


def _are_named_after_roles(usual: Mapping[str, object], constants: Mapping[object, str]) -> bool:
    """Whether a field's usual value in most roles is the name of that role, or a constant with that name."""
    agreeing = sum((role_named(value) or constants.get(value)) == role for role, value in usual.items())
    return agreeing > 0 and agreeing >= AGREEMENT * len(usual)


def _is_setting(path: str, new: Sequence[Mapping[str, Any]], variable: Field) -> bool:
    """Whether a number is large in every new server, as ``commit_timeout_ms`` is."""
    values = [each.get(path) for each in new]
    return (
        variable is not Field.VOTE and bool(values) and all(type(each) is int and each > 2 for each in values)
    )


def _stem(path: str) -> str:
    """What the names of a snapshot's index and of its term have in common."""
    return re.sub("(index|term)$", "", normalize_name(path))
