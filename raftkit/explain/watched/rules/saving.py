"""Term, vote and log are saved before a message depends on them, and are back after a restart (Figure 2)."""

import re
from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.by_kind import Harm
from raftkit.explain.history import VOTE
from raftkit.explain.watched.breaches import SAVES, Breach
from raftkit.explain.watched.finding import Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, TraceMark, Write
from raftkit.explain.watched.variables import NOBODY, Field, State
from raftkit.trace import Applied, Persisted, RpcReplied, SnapshotApplied
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name

_HARMS = {Field.TERM: Harm.SAVED_TERM, Field.VOTE: Harm.SAVED_VOTE, Field.LOG: Harm.SAVED_ENTRIES}


def _is_save(place: TraceMark) -> bool:
    return type(place.event) is Persisted


def promised_unsaved(history: History) -> Iterator[Finding]:
    """A crash would break these promises. They explain a failure only if a check has restarted a copy."""
    for life in history.lives:
        saved = life.first
        for place in life.emitted:
            saved = place.state if _is_save(place) else saved
            yield from _unsaved(place, saved)
        save = next((each for each in reversed(life.emitted) if _is_save(each)), None)
        for variable, harm in _HARMS.items():
            if (
                save
                and save.stack
                and variable in history.layout.paths
                and not _saving(history, save, variable)
            ):
                text = f"{save.who} saved {save.when}, and the code that saves does not read {history.name(variable)}"
                yield Finding(
                    Breach.NOT_RESTORED,
                    text,
                    Taken(save, flaw=Flaw.EXACT),
                    only=harm,
                )


def _unsaved(place: TraceMark, saved: State) -> Iterator[Finding]:
    call = place.call
    if call and place.state.term == call.term and (promise := _promise(place, call, saved)):
        variable, what = promise
        if write := place.life.last_write(variable, place.position):
            left = f"{'sent' if place.sent else 'answered'} {call.kind.value} {place.when}"
            text = f"{write.who} wrote {what} {write.when}, and had not saved it when it {left}"
            yield Finding(
                Breach.NOT_SAVED,
                text,
                Omitted(write, SAVES, function=SAVES, shown_by=_is_save, otherwise=write),
                only=_HARMS[variable],
            )


def _promise(place: TraceMark, call: PaperCall, saved: State) -> tuple[Field, str] | None:
    """What a message relies on, and the last save does not have."""
    state = place.state
    is_yes = bool(place.sent or (type(place.event) is RpcReplied and call.accepts(place.event.reply)))
    if saved.term is not None and saved.term < call.term:
        return Field.TERM, f"term {call.term}"
    if call.kind is VOTE:
        is_lost = is_yes and state.vote == call.source != saved.vote
        return (Field.VOTE, f"its vote for S{state.vote} in term {call.term}") if is_lost else None
    if is_yes and state.log and saved.log and state.log != saved.log:
        index = next((index for index, _ in state.log.lacking_in(saved.log)), None)
        if index is not None and index <= ((state.commit or 0) if place.sent else call.covered_index):
            return Field.LOG, f"the entry at index {index}"
    return None


def lost_at_restart(history: History) -> Iterator[Finding]:
    """A restarted server has what it saved, and what it promised."""
    previous: dict[int, Life] = {}
    for life in history.lives:
        before, born = previous.get(life.server), life.born
        if born is None:
            continue
        previous[life.server] = life
        if before is None:
            continue
        save = next((each for each in reversed(before.emitted) if _is_save(each)), None)
        saved = save.state if save else before.first
        if lost := _not_restored(history, saved, life.first):
            text = f"{born.who} restarted {born.when} with {lost[1]} when it saved last"
            harm = Breach.NOT_RESTORED.harm | _HARMS.get(lost[0], Harm.SAVED_ENTRIES)
            yield Finding(
                Breach.NOT_RESTORED,
                text,
                _restoring(history, save, born, lost[0]),
                only=harm,
            )
        for place in before.emitted[before.emitted.index(save) if save else 0 :]:
            for each in _unsaved(place, saved):
                yield replace(each, text=f"{each.text}. It restarted {born.when} without it", only=None)


def _not_restored(history: History, saved: State, now: State) -> tuple[Field, str] | None:
    """The variable that a restart has changed, and both its values."""
    if saved.term != now.term:
        return Field.TERM, f"term {now.term}, but it had term {saved.term}"
    if saved.vote != now.vote and saved.term:
        votes = ["no vote" if each.vote == NOBODY else f"a vote for S{each.vote}" for each in (now, saved)]
        return Field.VOTE, f"{votes[0]} in term {now.term}, but it had {votes[1]}"
    old, new, paths = saved.log, now.log, history.layout.paths
    if old and new and old.base != new.base:
        text = f"a log that begins after index {new.base}, but it began after index {old.base}"
        return Field.BASE if Field.BASE in paths else Field.LOG, text
    if old and new and old.base > 0 and old.base_term != new.base_term:
        text = f"term {new.base_term} for the last entry of its snapshot, but it had term {old.base_term}"
        return Field.BASE_TERM if Field.BASE_TERM in paths else Field.LOG, text
    if old and new and old.runs != new.runs:
        index = min(index for index, _ in (*old.lacking_in(new), *new.lacking_in(old)))
        had = "no entry" if (term := old.term_at(index)) is None else f"term {term}"
        return Field.LOG, f"a log that {new.at(index)}, but it had {had} at index {index}"
    return None


def _saving(history: History, save: TraceMark, variable: Field) -> list[int]:
    """The statements of a save that read a variable."""
    sites, names = history.recording.sites, set(history.layout.paths.get(variable, "").split("."))
    savers = {sites[number].function for number in save.stack[:1]}
    for _ in range(2):
        savers |= {called for site in sites if site.function in savers for called in site.calls}
    return [
        number for number, site in enumerate(sites) if site.function in savers and names & set(site.reads)
    ]


def _restoring(history: History, save: TraceMark | None, born: TraceMark, variable: Field) -> Taken | Omitted:
    """The save, if it never reads a variable; or else the line that restores it wrongly, or where it is left out."""
    saving = _saving(history, save, variable) if save else []
    if save and not saving:
        return Taken(save, flaw=Flaw.EXACT)
    fresh = {write.stack for write in _constructed(history.lives[0])}
    restoring = [write for write in _constructed(born.life) if write.stack not in fresh]
    write = born.life.last_write(variable, born.position)
    if write and any(each.variable is variable and each.stack != write.stack for each in restoring):
        return Taken(write, flaw=Flaw.EXACT)  # it has overwritten what was restored
    if write and restoring and write.position >= restoring[0].position:
        return Taken(write, f"^{re.escape(normalize_name(history.name(variable)))}$", also=tuple(saving[:2]))
    return Taken(restoring[-1], flaw=Flaw.EXACT) if restoring else Omitted(born, "^decode|^loads$")


def lost_snapshots(history: History) -> Iterator[Finding]:
    """A log is saved without its first entries only together with the snapshot that replaces them."""
    for life in () if history.layout.hides_entries else history.lives:
        born, log, loaded = life.born, life.first.log, history.restored(life)
        applied = next(
            (each.event for each in life.emitted if isinstance(each.event, Applied | SnapshotApplied)), None
        )
        if born is None or log is None or log.base <= loaded or type(applied) is not Applied:
            continue
        saves = [each for each in history.emitted if each.server == life.server and _is_save(each)]
        saves = [
            each
            for each in saves
            if each.position < born.position and each.state.log and each.state.log.base == log.base
        ]
        with_snapshot = [each for each in saves if getattr(each.event, "snapshot_bytes", None)]
        if saves and (loaded or not with_snapshot):
            text = (
                f"{born.who} restarted {born.when} with a log that begins after index {log.base}, "
                f"but its saved snapshot {f'ends at index {loaded}' if loaded else 'is missing'}"
            )
            yield Finding(
                Breach.SNAPSHOT_NOT_SAVED,
                text,
                Taken(with_snapshot[-1] if with_snapshot else saves[0], flaw=Flaw.UNKNOWN),
            )


def _constructed(life: Life) -> list[Write]:
    end = life.born.position if life.born else 0
    writes = (write for writes in life.writes.values() for write in writes if write.position < end)
    return sorted(writes, key=lambda write: write.position)
