"""Term, vote and log are saved before a message depends on them, and are back after a restart (Figure 2)."""

import re
from collections.abc import Iterator
from dataclasses import replace

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write
from raftkit.invariants.recording.log import NOBODY, OF_THE_LOG, Field, Log, State
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.rules.votes import cannot_count
from raftkit.invariants.violation import Flaw, Omitted, SaveTrial, Taken, Violation
from raftkit.invariants.violation_kinds import SAVES, ViolationKind
from raftkit.model.evidence import Promise, PromiseKind
from raftkit.support.text import listed
from raftkit.trace import Persisted
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name

_HARMS = {Field.TERM: Harm.SAVED_TERM, Field.VOTE: Harm.SAVED_VOTE, Field.LOG: Harm.SAVED_ENTRIES}


def is_save(place: TraceMark) -> bool:
    """Whether a server saves here."""
    return place.shows(Persisted)


@rule(Field.TERM, not_with=RunSort.FILES, certainty=Certainty.BY_ITSELF)
def promised_unsaved(history: History) -> Iterator[Violation]:
    """A server saves its term, its vote and its log before a message relies on them."""
    abstains = _abstains_after_restart(history)
    for life in history.lives:
        disk = life.born
        for place in life.emitted:
            disk = place if is_save(place) else disk
            wrong = _not_saved(history, place, disk) if disk else None
            if wrong and not (abstains and wrong.harm is Harm.SAVED_VOTE):
                yield wrong


@rule(Field.TERM, not_with=RunSort.FILES, certainty=Certainty.HINT)
def unread_by_saves(history: History) -> Iterator[Violation]:
    """Yield the saves whose code seems to leave out term, vote or log. Only the source suggests that."""
    for life in history.lives:
        if (save := life.last_save) and save.stack:
            yield from _left_out_of_save(history, save)


def _left_out_of_save(history: History, save: TraceMark) -> Iterator[Violation]:
    """Yield a violation for each of term, vote and log that the code of a save never reads."""
    if not any(_statements_saving(history, save, variable) for variable in _HARMS):
        return  # it gets them in a way that the source does not show, such as ``vars(self)``
    for variable, harm in _HARMS.items():
        if variable in history.layout.paths and not _statements_saving(history, save, variable):
            text = (
                f"{save.who} saved {save.when}, but the code that persists state does not read "
                f"{history.name(variable)}"
            )
            yield Violation(ViolationKind.NOT_RESTORED, text, Taken(save, flaw=Flaw.MISSING), only=harm)


def _not_saved(history: History, place: TraceMark, disk: TraceMark) -> Violation | None:
    """Return a step if a message of the server's present term relies on a write that came after its last save."""
    call = place.call
    if call is None or place.state.term != call.term:
        return None
    variable = _unsaved_variable(place, call, disk.state)
    write = place.life.last_write(variable, place.position) if variable else None
    if write is None:
        return None
    # A handler may save a value before it writes the field, but not before it has got the message.
    news = write.message_at_hand() or place.request
    is_plain = not is_save(disk) or (news is not None and disk.position < news.position < write.position)
    return replace(
        _unsaved_write(place, call, disk.state, write),
        may_be_safe=not _is_promise(history, place, call),
        rests_on=(write.variable,),
        trial=SaveTrial(_promise_of(place, call, write.variable, is_plain=is_plain), place.line),
    )


def _promise_of(place: TraceMark, call: PaperCall, variable: Field, *, is_plain: bool = False) -> Promise:
    """Return what a message promises about a variable."""
    promise = Promise(kind=PromiseKind.TERM, server=place.server, term=call.term, is_plainly_unsaved=is_plain)
    if variable is Field.TERM:
        return promise
    if variable is Field.VOTE:
        return replace(promise, kind=PromiseKind.VOTE, candidate=call.source)
    index, log = _promised_index(place, call), place.state.log
    term = log.term_at(index) if log else None
    return replace(promise, kind=PromiseKind.ENTRY, index=index, term=term or 0)


def _lacks_promise(
    history: History, place: TraceMark, call: PaperCall, variable: Field, restored: State
) -> bool | None:
    """Whether a restarted server lacks what a message has relied on."""
    if variable is Field.LOG:
        index = _first_unsaved_index(place.state, restored)
        return (index is not None and index <= _promised_index(place, call)) if restored.log else None
    if variable is Field.VOTE and restored.term == call.term:
        return restored.vote != call.source and _may_vote(history, place.server, restored.vote)
    return None if restored.term is None else restored.term < call.term


def _may_vote(history: History, server: int, vote: int | None) -> bool:
    """Whether some other candidate can get a server's vote. None can if that names the server itself, or is 99."""
    unset = (NOBODY, history.lives[0].first.vote)
    return vote not in (None, server) and vote in (*unset, *history.quorum.members)


def _abstains_after_restart(history: History) -> bool:
    """Whether two or more servers have restarted, and none was free to vote. Then no vote needs to be saved."""
    votes = {(life.server, life.first.vote) for life in history.lives if life.first.term}
    return len(votes) > 1 and not any(_may_vote(history, *each) for each in votes)


def _is_promise(history: History, place: TraceMark, call: PaperCall) -> bool:
    """Whether another server will count a message as a vote, or as a copy of entries, that outlasts a crash.

    A refusal is safe without a save. And a lab that saves nothing at all has not come to that part yet.
    """
    if not (place.says_yes and history.trace.all(Persisted)):
        return False
    if call.is_vote_request:
        return not cannot_count(history, place, call)
    reply = getattr(place.event, "reply", None)
    return call.is_append and bool(call.brought_entries) and call.acknowledged_by(reply) >= call.covered_index


def _unsaved_variable(place: TraceMark, call: PaperCall, saved: State) -> Field | None:
    """Return the variable that a request or a reply relies on, and that the last save does not have."""
    if saved.term is not None and saved.term < call.term:
        # A candidate may ask while it saves. If it never saves, its first message as the leader shows that.
        return None if place.sent and call.is_vote_request else Field.TERM
    if not (place.sent or place.says_yes):
        return None  # a refusal promises nothing but its term
    if call.is_vote_request:  # by asking, a candidate has voted for itself
        return Field.VOTE if place.state.vote == call.source != saved.vote else None
    index = _first_unsaved_index(place.state, saved)
    return Field.LOG if index is not None and index <= _promised_index(place, call) else None


def _promised_index(place: TraceMark, call: PaperCall) -> int:
    """A leader may send entries while it saves them (dissertation §10.2.1), but it must not call them committed."""
    return (place.state.commit or 0) if place.sent else call.covered_index


def _first_unsaved_index(state: State, saved: State) -> int | None:
    """Return the index of the first entry of the log that the last save lacks; None if there is none."""
    if state.log is None or saved.log is None or state.log == saved.log:
        return None
    return next((index for index, _ in state.log.lacking_in(saved.log)), None)


def _unsaved_write(place: TraceMark, call: PaperCall, saved: State, write: Write) -> Violation:
    """Describe a write that was not saved before the message at ``place`` left the server."""
    what = {
        Field.TERM: f"term {call.term}",
        Field.VOTE: f"its vote for S{place.state.vote} in term {call.term}",
        Field.LOG: f"the entry at index {_first_unsaved_index(place.state, saved)}",
    }[write.variable]
    left = f"{'sent' if place.sent else 'answered'} {call.kind.value} {place.when}"
    text = f"{write.who} set {what} in memory {write.when}, but had not persisted it when it {left}"
    step = Omitted(write, SAVES, function=SAVES, shown_by=is_save, otherwise=write)
    return Violation(ViolationKind.NOT_SAVED, text, step, only=_HARMS[write.variable])


@rule(Field.TERM, not_with=RunSort.FILES)
def lost_at_restart(history: History) -> Iterator[Violation]:
    """After a restart, a server has the term, the vote and the log that it had saved or promised."""
    previous: dict[int, Life] = {}
    for life in history.lives:
        if life.born is None:
            continue
        if before := previous.get(life.server):
            yield from _lost_since(history, before, life.born)
        previous[life.server] = life


def _lost_since(history: History, before: Life, restart: TraceMark) -> Iterator[Violation]:
    """Compare a restarted server with its last save, and with the messages that it sent after that save."""
    save = before.last_save
    saved = save.state if save else before.first
    now = restart.life.first
    # A save may hold values that the fields get only afterwards.
    later = [change.after for change in before.changes_after(save.position)][:1] if save else []
    is_ahead = any(not any(_differences(history, state, now)) for state in later)
    for variable, both_values in () if is_ahead else _differences(history, saved, now):
        if variable is Field.VOTE and _abstains_after_restart(history):
            continue
        text = f"{restart.who} restarted {restart.when} with {both_values} when it last persisted its state"
        harm = ViolationKind.NOT_RESTORED.harm | _HARMS.get(variable, Harm.SAVED_ENTRIES)
        step = _step_that_lost(history, save, restart, variable)
        promise = _broken_promise(history, before, restart.life, variable)
        yield Violation(
            ViolationKind.NOT_RESTORED,
            text,
            step,
            only=harm,
            lost=variable,
            rests_on=(Field.LOG if variable in OF_THE_LOG else variable,),
            may_be_safe=promise is None,
            trial=SaveTrial(promise, restart.line) if promise else None,
        )
    if (disk := save or before.born) is None:
        return
    for place in before.emitted[before.emitted.index(disk) :]:
        wrong = _not_saved(history, place, disk)
        if wrong and place.call and _lacks_promise(history, place, place.call, wrong.rests_on[0], now):
            text = f"{wrong.text}. It restarted {restart.when} without it"
            yield replace(wrong, text=text, only=None, lost=wrong.rests_on[0])


def _broken_promise(history: History, before: Life, after: Life, variable: Field) -> Promise | None:
    """Return what a server had promised others in its last term, and lacks when it serves them after a restart.

    The fields at a save are not always what it holds: a thread may save, without the lock, what it has encoded before.
    """
    last, now = before.state_at(END), after.first
    if after.first_output is None:
        return None
    is_free_again = Field.VOTE in history.variables and (now.term, now.vote) == (last.term, NOBODY)
    for place in reversed(before.emitted):
        call = place.replied
        if call is None or call.term != last.term or not _is_promise(history, place, call):
            continue
        if variable is Field.TERM:
            is_broken = now.term is not None and now.term < call.term
        elif variable is Field.VOTE:
            is_broken = is_free_again and call.is_vote_request
        else:
            is_broken = now.log is not None and call.is_append and now.log.last < call.covered_index
        if is_broken:
            return _promise_of(place, call, variable)
    return None


def _differences(history: History, saved: State, now: State) -> Iterator[tuple[Field, str]]:
    """Yield the persistent variables that a restart has changed, with words for both their values."""
    if (saved.term is None) != (now.term is None):
        return  # the fields do not exist yet, as when a task of an event loop makes the Raft
    if saved.term != now.term:
        yield Field.TERM, f"term {now.term}, but it had term {saved.term}"
    # Term 0 has no election, so its vote means nothing.
    elif saved.vote != now.vote and saved.term:
        votes = ["no vote" if each.vote == NOBODY else f"a vote for S{each.vote}" for each in (now, saved)]
        yield Field.VOTE, f"{votes[0]} in term {now.term}, but it had {votes[1]}"
    if saved.log is None or now.log is None or not (difference := _log_difference(saved.log, now.log)):
        return
    variable, text = difference
    # Without a field of its own, the snapshot's index or term is kept in the log's first entry.
    yield variable if variable in history.layout.paths else Field.LOG, text


def _log_difference(old: Log, new: Log) -> tuple[Field, str] | None:
    """Return in which part a restored log differs from the saved one, with words for both."""
    if old.base < new.base <= old.last == new.last:
        # A Raft may keep entries in memory that its storage has compacted, as TinyKV's do. Only the rest must be back.
        base_term = None if new.base_term is None else old.term_at(new.base)
        old = Log(new.base, base_term, tuple(run for run in old.runs if run[0] > new.base))
    if old.base != new.base:
        return (
            Field.BASE,
            f"a log that begins after index {new.base}, but its log began after index {old.base}",
        )
    if old.base > 0 and old.base_term != new.base_term:
        text = f"term {new.base_term} for the last entry of its snapshot, but it had term {old.base_term}"
        return Field.BASE_TERM, text
    if old.runs != new.runs:
        index = min(index for index, _ in (*old.lacking_in(new), *new.lacking_in(old)))
        had = "no entry" if (term := old.term_at(index)) is None else f"term {term}"
        return Field.LOG, f"a log that {new.text_at(index)}, but it had {had} at index {index}"
    return None


def _saving_functions(history: History, save: TraceMark) -> set[str]:
    """Return the function of a save. If that only passes bytes on, as ``write(data)`` does, add its callers."""
    program, functions = history.program, set()
    names = {name for variable in _HARMS for name in history.layout.paths.get(variable, "").split(".")}
    for number in save.stack:
        functions.add(function := program.sites[number].function)
        own = [program.sites[each] for each in program.functions[function]]
        is_wrapper = program.parameters(own[0]) and not any(
            names & {*site.reads} or program.functions.keys() & {*site.calls}
            for site in own
            if not program.only_prints(site)
        )
        if not is_wrapper:
            break
    return functions


def _statements_saving(history: History, save: TraceMark, variable: Field) -> list[int]:
    """Return the statements that read a variable in the function of a save, or up to two calls below it."""
    sites, names = history.recording.sites, set(history.layout.paths.get(variable, "").split("."))
    savers = _saving_functions(history, save)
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
        return Taken(save, flaw=Flaw.MISSING)  # it was never saved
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
    return Taken(last, flaw=Flaw.MISSING, remark=f". It has restored {restored}, but not {lacking}")


def _restoring_writes(history: History, life: Life) -> list[Write]:
    """Return the writes of a restarted server's constructor that the first server, with an empty disk, did not make."""
    fresh = {write.stack for write in _constructor_writes(history.lives[0])}
    return [write for write in _constructor_writes(life) if write.stack not in fresh]


def _constructor_writes(life: Life) -> list[Write]:
    """Return the writes that a server made before its constructor returned, in order."""
    end = life.born.position if life.born else 0
    writes = (write for writes in life.writes.values() for write in writes if write.position < end)
    return sorted(writes, key=lambda write: write.position)
