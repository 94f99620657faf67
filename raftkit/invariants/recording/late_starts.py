"""A Raft may read its saved state in a thread of its own, before it serves anybody. That is then its first state."""

from dataclasses import replace
from itertools import takewhile

from raftkit.invariants.recording.incarnation import Life, Write, Writes
from raftkit.invariants.recording.variables import Field, State


def fold_late_starts(lives: list[Life]) -> None:
    """Count the writes of such a thread as those of the constructor."""
    saved: dict[int, State] = {}
    silent: list[tuple[Life, State]] = []
    # A server with an empty disk restores nothing. So these statements raise the term for other reasons.
    usual = {write.stack for life in lives if life.incarnation == 1 for write in life.writes[Field.TERM]}
    starts_late = False
    for life in lives:
        if (state := saved.get(life.server)) and life.first.term != state.term:
            if changes := _restoring_changes(life, state, usual):
                _fold(life, changes, state)
                starts_late = True
            elif life.first_output is None:
                silent.append((life, state))
        if save := life.last_save:
            saved[life.server] = save.state
    for life, state in silent if starts_late else ():  # they have ended before that thread ran
        life.first, life.changes = state, []


def _fold(life: Life, changes: list[Writes], saved: State) -> None:
    """Make the first changes of a life its first state.

    An event loop may handle a waiting request in the same step. What it had restored is then unknown, and is taken to
    be right.
    """
    last, later = changes[-1], life.changes[len(changes) :]
    if life.received and life.received[0].position < last.writes[-1].position:
        life.first = last.before = replace(life.first, term=saved.term, vote=saved.vote, log=saved.log)
        life.changes = [last, *later]
    else:
        life.first, life.changes = last.after, later


def _is_usual(write: Write, usual: set[tuple[int, ...]]) -> bool:
    """Whether a term is not read from the disk. ``becomeFollower`` may so far have had other callers than this one."""
    got = write.message_at_hand()
    if got and got.term_heard == write.new:
        return any(stack[:1] == write.stack[:1] for stack in usual)
    return write.stack in usual


def _restoring_changes(life: Life, saved: State, usual: set[tuple[int, ...]]) -> list[Writes]:
    """Return the first changes of a life, if one thread brings the saved term back with them."""
    output = life.first_output
    early = life.changes_between(0, output.position) if output else life.changes
    own = [*takewhile(lambda change: change.writes[0].thread == early[0].writes[0].thread, early)]
    terms = (write for change in own for write in change.writes if write.variable is Field.TERM)
    if not any(write.new == saved.term and not _is_usual(write, usual) for write in terms):
        return []
    for count, change in enumerate(own, 1):  # an event loop goes on to handle messages
        if (change.after.term, change.after.vote, change.after.log) == (saved.term, saved.vote, saved.log):
            return own[:count]
    return own
