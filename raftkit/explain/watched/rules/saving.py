"""Term, vote and log are saved before a message depends on them, and are back after a restart (Figure 2)."""

import re
from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.by_kind import Harm
from raftkit.explain.watched.breaches import SAVES, Breach
from raftkit.explain.watched.finding import Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, Place, TraceMark, Write
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.rules.logs import call_of_save
from raftkit.explain.watched.variables import NOBODY, OF_THE_LOG, Field, State
from raftkit.support.text import listed
from raftkit.trace import Applied, Persisted, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name

_HARMS = {Field.TERM: Harm.SAVED_TERM, Field.VOTE: Harm.SAVED_VOTE, Field.LOG: Harm.SAVED_ENTRIES}


def _is_save(place: TraceMark) -> bool:
    return place.shows(Persisted)


def _last_save(life: Life) -> TraceMark | None:
    return next(filter(_is_save, reversed(life.emitted)), None)


def promised_unsaved(history: History) -> Iterator[Finding]:
    """Yield the messages that rely on state which is not saved, and the saves that leave a variable out.

    No crash has to follow. So these explain only the failure of a check that has restarted a copy of the server.
    """
    for life in history.lives:
        saved = life.first
        for place in life.emitted:
            if _is_save(place):
                saved = place.state
            yield from _not_saved(place, saved)
        if (save := _last_save(life)) and save.stack:
            yield from _left_out_of_save(history, save)


def _left_out_of_save(history: History, save: TraceMark) -> Iterator[Finding]:
    """Yield a finding for each of term, vote and log that the code of a save never reads."""
    for variable, harm in _HARMS.items():
        if variable in history.layout.paths and not _statements_saving(history, save, variable):
            text = f"{save.who} saved {save.when}, and the code that saves does not read {history.name(variable)}"
            yield Finding(Breach.NOT_RESTORED, text, Taken(save, flaw=Flaw.EXACT), only=harm)


def _not_saved(place: TraceMark, saved: State) -> Iterator[Finding]:
    """Yield a finding if a message of the server's present term relies on a write that its last save lacks."""
    call = place.call
    if call is None or place.state.term != call.term:
        return
    variable = _unsaved_variable(place, call, saved)
    if variable and (write := place.life.last_write(variable, place.position)):
        yield _not_saved_finding(place, call, saved, write)


def _unsaved_variable(place: TraceMark, call: PaperCall, saved: State) -> Field | None:
    """Return the variable that a request or a reply relies on, and that the last save does not have."""
    if saved.term is not None and saved.term < call.term:
        # A candidate may ask while it saves. If it never saves, its first message as the leader shows that.
        return None if place.sent and call.is_vote_request else Field.TERM
    if not (place.sent or place.says_yes):
        return None  # a refusal promises nothing but its term
    if call.is_vote_request:  # by asking, a candidate has voted for itself
        return Field.VOTE if place.state.vote == call.source != saved.vote else None
    # A leader may send entries while it saves them (dissertation §10.2.1), but it must not call them committed.
    promised_index = (place.state.commit or 0) if place.sent else call.covered_index
    index = _first_unsaved_index(place.state, saved)
    return Field.LOG if index is not None and index <= promised_index else None


def _first_unsaved_index(state: State, saved: State) -> int | None:
    """Return the index of the first entry of the log that the last save lacks; None if there is none."""
    if state.log is None or saved.log is None or state.log == saved.log:
        return None
    return next((index for index, _ in state.log.lacking_in(saved.log)), None)


def _not_saved_finding(place: TraceMark, call: PaperCall, saved: State, write: Write) -> Finding:
    """Describe a write that was not saved before the message at ``place`` left the server."""
    what = {
        Field.TERM: f"term {call.term}",
        Field.VOTE: f"its vote for S{place.state.vote} in term {call.term}",
        Field.LOG: f"the entry at index {_first_unsaved_index(place.state, saved)}",
    }[write.variable]
    left = f"{'sent' if place.sent else 'answered'} {call.kind.value} {place.when}"
    text = f"{write.who} wrote {what} {write.when}, and had not saved it when it {left}"
    step = Omitted(write, SAVES, function=SAVES, shown_by=_is_save, otherwise=write)
    return Finding(Breach.NOT_SAVED, text, step, only=_HARMS[write.variable])


def lost_at_restart(history: History) -> Iterator[Finding]:
    """Yield what restarted servers lack: state that they had saved, and state that they had only promised."""
    previous: dict[int, Life] = {}
    for life in history.lives:
        if life.born is None:
            continue
        if before := previous.get(life.server):
            yield from _lost_since(history, before, life.born)
        previous[life.server] = life


def _lost_since(history: History, before: Life, restart: TraceMark) -> Iterator[Finding]:
    """Compare a restarted server with its last save, and with the messages that it sent after that save."""
    save = _last_save(before)
    saved = save.state if save else before.first
    if lost := _first_difference(history, saved, restart.life.first):
        variable, both_values = lost
        text = f"{restart.who} restarted {restart.when} with {both_values} when it saved last"
        harm = Breach.NOT_RESTORED.harm | _HARMS.get(variable, Harm.SAVED_ENTRIES)
        yield Finding(Breach.NOT_RESTORED, text, _step_that_lost(history, save, restart, variable), only=harm)
    since_save = before.emitted[before.emitted.index(save) :] if save else before.emitted
    for place in since_save:
        for finding in _not_saved(place, saved):
            yield replace(finding, text=f"{finding.text}. It restarted {restart.when} without it", only=None)


def _first_difference(history: History, saved: State, now: State) -> tuple[Field, str] | None:
    """Return the first persistent variable that a restart has changed, with words for both its values."""
    if saved.term != now.term:
        return Field.TERM, f"term {now.term}, but it had term {saved.term}"
    if saved.vote != now.vote and saved.term:  # term 0 has no election, so its vote means nothing
        votes = ["no vote" if each.vote == NOBODY else f"a vote for S{each.vote}" for each in (now, saved)]
        return Field.VOTE, f"{votes[0]} in term {now.term}, but it had {votes[1]}"
    if saved.log is None or now.log is None or not (difference := _log_difference(saved.log, now.log)):
        return None
    variable, text = difference
    # Without a field of its own, the snapshot's index or term is kept in the log's first entry.
    return variable if variable in history.layout.paths else Field.LOG, text


def _log_difference(old: Log, new: Log) -> tuple[Field, str] | None:
    """Return in which part a restored log differs from the saved one, with words for both."""
    if old.base < new.base <= old.last == new.last:
        # A Raft may keep entries in memory that its storage has compacted, as TinyKV's do. Only the rest must be back.
        base_term = None if new.base_term is None else old.term_at(new.base)
        old = Log(new.base, base_term, tuple(run for run in old.runs if run[0] > new.base))
    if old.base != new.base:
        return Field.BASE, f"a log that begins after index {new.base}, but it began after index {old.base}"
    if old.base > 0 and old.base_term != new.base_term:
        text = f"term {new.base_term} for the last entry of its snapshot, but it had term {old.base_term}"
        return Field.BASE_TERM, text
    if old.runs != new.runs:
        index = min(index for index, _ in (*old.lacking_in(new), *new.lacking_in(old)))
        had = "no entry" if (term := old.term_at(index)) is None else f"term {term}"
        return Field.LOG, f"a log that {new.text_at(index)}, but it had {had} at index {index}"
    return None


def _statements_saving(history: History, save: TraceMark, variable: Field) -> list[int]:
    """Return the statements that read a variable in the function of a save, or up to two calls below it."""
    sites, names = history.recording.sites, set(history.layout.paths.get(variable, "").split("."))
    savers = {sites[number].function for number in save.stack[:1]}
    for _ in range(2):  # ``persist`` calls ``encodeState``, which calls a getter
        savers |= {called for site in sites if site.function in savers for called in site.calls}
    return [
        number
        for number, site in enumerate(sites)
        if site.function in savers and names & set(site.reads) and not history.program.only_prints(site)
    ]


def _step_that_lost(
    history: History, save: TraceMark | None, restart: TraceMark, variable: Field
) -> Taken | Omitted:
    """Return what to blame for a variable that did not come back: the save, or a line of the constructor."""
    saving = _statements_saving(history, save, variable) if save else []
    if save and not saving:
        return Taken(save, flaw=Flaw.EXACT)  # it was never saved
    restoring = _restoring_writes(history, restart.life)
    if not restoring:
        return Omitted(restart, "^decode|^loads$")  # nothing is read back at all
    if last := restart.life.last_write(variable, restart.position):
        if any(write.variable is variable and write.stack != last.stack for write in restoring):
            return Taken(last, flaw=Flaw.EXACT)  # it has overwritten what was restored
        if last.position >= restoring[0].position:  # it has restored a wrong value
            field = re.escape(normalize_name(history.name(variable)))
            return Taken(last, f"^{field}$", also=tuple(saving[:2]))
    return _left_unchanged(history, restoring, variable, saving)


def _left_unchanged(history: History, restoring: list[Write], variable: Field, saving: list[int]) -> Taken:
    """Show where other variables are restored; or the assignment there that has left this one at its first value."""
    program, last, name = history.program, restoring[-1], history.name(variable)
    for number in program.functions[program.sites[last.stack[0]].function] if last.stack else ():
        if program.sets_own(program.sites[number], name):
            assignment = Place(
                last.life, last.thread, last.position, last.at_ns, last.line, (number, *last.stack[1:])
            )
            return Taken(assignment, flaw=Flaw.UNKNOWN, also=tuple(saving[:1]))
    restored = listed(dict.fromkeys(history.name(write.variable) for write in restoring))
    lacking = "the log" if variable is Field.LOG else name
    return Taken(last, flaw=Flaw.EXACT, remark=f". It has restored {restored}, but not {lacking}")


def _restoring_writes(history: History, life: Life) -> list[Write]:
    """Return the writes of a restarted server's constructor that the first server, with an empty disk, did not make."""
    fresh = {write.stack for write in _constructor_writes(history.lives[0])}
    return [write for write in _constructor_writes(life) if write.stack not in fresh]


def _constructor_writes(life: Life) -> list[Write]:
    """Return the writes that a server made before its constructor returned, in order."""
    end = life.born.position if life.born else 0
    writes = (write for writes in life.writes.values() for write in writes if write.position < end)
    return sorted(writes, key=lambda write: write.position)


def lost_snapshots(history: History) -> Iterator[Finding]:
    """Yield the restarts with a shortened log, but without the snapshot that replaces its first entries (Raft §7)."""
    if history.layout.hides_entries:
        return  # the service's indexes are not those of the log
    for life in history.lives:
        restart, log, loaded_index = life.born, life.first.log, history.restored(life)
        if restart is None or log is None or log.base <= loaded_index:
            continue
        first_given = next((mark for mark in life.emitted if mark.shows(Applied, SnapshotApplied)), None)
        if first_given is None or first_given.shows(SnapshotApplied):
            continue  # Raft may hand the snapshot to the service itself
        if save := _save_without_snapshot(history, restart, log.base, loaded_index):
            yield _snapshot_not_saved(restart, save, log.base, loaded_index)


def saved_before_cut(history: History) -> Iterator[Finding]:
    """Yield the saves of a new snapshot with the old log, from which a server has restarted behind its service.

    A Raft may keep entries that its snapshot covers, for slow followers. Such a Raft never cuts right at a snapshot.
    """
    if history.layout.hides_entries:
        return  # the service's indexes are not those of the log
    for life in history.lives:
        restart, first, index = life.born, life.first, history.layout.index_in_log(history.restored(life))
        # A log may keep the snapshot's last entry, for its term.
        if (
            restart is None
            or first.log is None
            or first.log.base >= index - 1
            or (first.applied or 0) >= index
        ):
            continue
        cuts_there = any(change.after.log and change.after.log.base == index for change in history.changes)
        save = _first_save_of_last_snapshot(history, restart)
        if save is None or save.state.log is None or save.state.log.base != first.log.base:
            continue  # the snapshot was saved with the right log, and a later save has overwritten that
        if cuts_there or first.log.last < index:
            text = (
                f"{save.who} saved a snapshot up to index {index} {save.when}, with a log that still began after "
                f"index {first.log.base}. It restarted {restart.when} from these two, which do not belong together"
            )
            yield Finding(Breach.SAVED_BEFORE_CUT, text, _save_and_later_cut(history, save))


def _first_save_of_last_snapshot(history: History, restart: TraceMark) -> TraceMark | None:
    """Return where a server has saved the last snapshot before a restart. Later saves may only repeat that snapshot."""
    saves = [
        mark
        for mark in history.emitted
        if mark.server == restart.server and mark.position < restart.position and mark.saves_snapshot
    ]
    return next((save for save in reversed(saves) if _handles_snapshot(save)), saves[-1] if saves else None)


def _handles_snapshot(place: Place) -> bool:
    """Whether a thread works on a snapshot from a leader, or from its own service."""
    got = place.message_at_hand()
    return bool(got and (got.shows(SnapshotTaken) or (got.delivered and got.delivered.is_snapshot)))


def _save_and_later_cut(history: History, save: TraceMark) -> Taken:
    """Blame the call that saves, in the function that cuts the log. The function that it calls is right for others."""
    later = (write for change in save.life.changes_after(save.position) for write in change.writes)
    cut = next((each for each in later if each.thread == save.thread and each.variable in OF_THE_LOG), None)
    if cut is None:  # the server has crashed before it got there, so the call in the handler itself is shown
        return Taken(replace(save, stack=save.stack[-1:]), flaw=Flaw.EXACT)
    step, sites = call_of_save(history, save, cut), history.program.sites
    functions = {sites[number].function for number in step.place.stack[:1]}
    return replace(
        step, also=tuple(number for number in cut.stack if sites[number].function in functions)[:1]
    )


def _save_without_snapshot(
    history: History, restart: TraceMark, base: int, loaded_index: int
) -> TraceMark | None:
    """Return the save of a log that begins after ``base`` which came with no snapshot, or with an older one."""
    earlier = (
        mark for mark in history.emitted if mark.server == restart.server and mark.position < restart.position
    )
    saves = [save for save in filter(_is_save, earlier) if save.state.log and save.state.log.base == base]
    with_snapshot = [save for save in saves if save.saves_snapshot]
    if with_snapshot:
        # If the service has loaded none at all, the saved snapshot may well be the right one.
        return with_snapshot[-1] if loaded_index else None
    return saves[0] if saves else None


def _snapshot_not_saved(restart: TraceMark, save: TraceMark, base: int, loaded_index: int) -> Finding:
    """Describe a restart whose snapshot ends before its log begins."""
    snapshot = f"ends at index {loaded_index}" if loaded_index else "is missing"
    text = (
        f"{restart.who} restarted {restart.when} with a log that begins after index {base}, "
        f"but its saved snapshot {snapshot}"
    )
    return Finding(Breach.SNAPSHOT_NOT_SAVED, text, Taken(save, flaw=Flaw.UNKNOWN))
