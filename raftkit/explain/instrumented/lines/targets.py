"""Finds the *targets* of a missing step: the statements that would have taken it, had they run."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site, SiteKind
from raftkit.invariants.violation import Omitted

_ROLES = "follow|cand|lead"


def targets_of(history: History, step: Omitted) -> set[int]:
    """Return the statements that would take a missing step, by their numbers in ``Program.sites``."""
    if isinstance(step.what, str):
        return proven_targets(history, step) or _named_targets(history, step.what)
    return _writing_targets(history, step)


def proven_targets(history: History, step: Omitted) -> set[int]:
    """Return the statements that have caused events of the missing kind at other times, such as other saves."""
    if step.shown_by is None:
        return set()
    return {mark.stack[0] for mark in history.emitted if mark.stack and step.shown_by(mark)}


def _named_targets(history: History, pattern: str) -> set[int]:
    """Guess the targets by their words, such as ``persist``. A statement that has caused another event is none."""
    program = history.program
    named = {
        number for number, site in enumerate(program.sites) if mentions(pattern, _effects(program, site))
    }
    return named - history.recording.asides - {mark.stack[0] for mark in history.emitted if mark.stack}


def _effects(program: Program, site: Site) -> Iterator[str]:
    """Yield the names of the fields that a statement sets, and of what it uses from outside the implementation."""
    yield from (part.name for part in site.assigns if not part.is_local)
    library_calls = [name for name in site.calls if name not in program.functions or name in program.asides]
    yield from library_calls
    if program.applies(site):
        yield "applyCh"  # also if the channel has another name
    # ``rf.applyCh <- msg`` and ``self.timer.cancel()`` assign nothing. They act on what they read.
    is_run_for_effect = site.kind is SiteKind.PLAIN and not site.assigns and not program.only_prints(site)
    only_calls_own_code = site.calls and not library_calls
    if is_run_for_effect and not only_calls_own_code:
        yield from site.reads


def _writing_targets(history: History, step: Omitted) -> set[int]:
    """Return the statements that would write the step's variables: those with the wanted value, if there are any."""
    program, names = history.program, _field_names(history, step.variables)
    is_due_in_constructor = step.place is step.place.life.born and not step.within_ns
    if is_due_in_constructor:
        return _initializers(program, names)
    seen_writing = _seen_writing(history, step.variables)
    writers = seen_writing | {
        number
        for number, site in enumerate(program.sites)
        if any(program.sets_own(site, name) for name in names)
    }
    if fitting := _with_value(program, writers, step.value):
        return fitting
    if Field.ROLE not in step.variables:
        return writers
    # No statement names the wanted role. Those that have run, or that name a role, write another one.
    return {
        number for number in writers - seen_writing if not program.is_about(program.sites[number], _ROLES)
    }


def _field_names(history: History, variables: tuple[Field, ...]) -> set[str]:
    """Return what the source calls these variables."""
    paths = history.layout.paths
    names = {history.name(variable) for variable in variables if variable in paths}
    if Field.LOG in variables:  # ``rf.log.entries`` also changes if ``rf.log`` is replaced as a whole
        names.update(paths.get(Field.LOG, "").split(".")[-2:-1])
    return names


def _initializers(program: Program, names: set[str]) -> set[int]:
    """Return all statements that assign one of these names. A first value may stand in a literal: ``Raft{x: 0}``."""
    return {
        number
        for number, site in enumerate(program.sites)
        if any(part.name in names for part in site.assigns)
    }


def _seen_writing(history: History, variables: tuple[Field, ...]) -> set[int]:
    """Return the statements that have written one of these variables in this run, outside the constructor."""
    return {
        write.stack[0]
        for life in history.lives
        for variable in variables
        for write in life.writes[variable]
        if write.stack and life.born and write.position > life.born.position
    }


def _with_value(program: Program, writers: set[int], value: str) -> set[int]:
    """Return the writers that name a value, as ``role = LEADER`` does; or else such callers: ``setRole(LEADER)``."""
    distances = program.leading_to(writers)
    for calls_away in (0, 1):
        near = (number for number, distance in distances.items() if distance == calls_away)
        if fitting := {number for number in near if program.is_about(program.sites[number], value)}:
            return fitting
    return set()
