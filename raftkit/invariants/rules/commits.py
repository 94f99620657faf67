"""The commit index (Figure 2: the rules for leaders, and rule 5 of AppendEntries)."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Write
from raftkit.invariants.recording.log import Field, Log
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.matches import OLD_REPLY
from raftkit.invariants.rules.snapshots import request_with_snapshot
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation, servers_text
from raftkit.invariants.violation_kinds import APPLYING, ViolationKind
from raftkit.model import BugPattern, remedies


class _Commit(NamedTuple):
    """A write has raised a server's commit index to ``new_index``. ``text`` says so, and goes on with "but"."""

    write: Write
    log: Log
    new_index: int
    text: str


@rule(Field.TERM, Field.LOG, Field.COMMIT)
def wrong_commits(history: History) -> Iterator[Violation]:
    """A leader commits an entry of its own term that a majority has, and a follower what a leader has committed."""
    for life in history.lives:
        if commit := _commit_at_start(life):
            yield from _by_follower(history, commit)
    for change in history.changes:
        state, write = change.after, change.write_of(Field.COMMIT)
        index, log = state.commit, state.log
        if index is None or log is None or index <= max(change.before.commit or 0, log.base, 0):
            continue  # nothing new is committed, apart from a snapshot
        committed_term = history.committed_term(index, change.position)
        if committed_term is not None and committed_term == log.term_at(index):
            continue  # a leader has committed this very entry before, and was judged then
        text = f"{write.who} set {history.name(Field.COMMIT)} to {index} {write.when}, but"
        commit = _Commit(write, log, index, text)
        first_index = max(change.before.commit or 0, log.base, 0) + 1
        if history.has_won(write, state):
            for violation in _by_leader(history, commit):
                yield _with_committed_range(violation, first_index, index)
            continue
        if history.is_majority_with_leader(write, state):
            continue  # whether both have saved the entry is for the oracle ``commit_safety``
        for violation in _by_follower(history, commit):
            is_sure = _lasts(commit) and not _was_due_in_its_term(history, commit)
            violation = _with_committed_range(violation, first_index, index)
            yield violation if is_sure else replace(violation, may_be_safe=True)


def _with_committed_range(violation: Violation, first_index: int, last_index: int) -> Violation:
    """Name all entries that a step has committed. An oracle may report the first of them, and not the last."""
    if first_index == last_index:
        return violation
    return replace(violation, text=f"{violation.text}. That commits indexes {first_index} to {last_index}")


def _lasts(commit: _Commit) -> bool:
    """Whether a follower goes on with this commit index and log. It may commit a snapshot before it installs it."""
    write = commit.write
    is_shown = write.first_showing(lambda state: (state.commit, state.log)) is not None
    return is_shown and request_with_snapshot(write, commit.new_index) is None


def _was_due_in_its_term(history: History, commit: _Commit) -> bool:
    """Whether a majority has had an entry that this server made as leader. It may learn that after it is deposed."""
    write, term = commit.write, commit.log.term_at(commit.new_index)
    if term is None or write.server not in history.leaders_of(term):
        return False
    return history.quorum.is_majority(history.holders(commit.new_index, term, write.position))


def _commit_at_start(life: Life) -> _Commit | None:
    """Return the constructor's write of a commit index beyond the snapshot, as in a Raft that saves that index."""
    index, log = life.first.commit, life.first.log
    write = life.last_write(Field.COMMIT, life.born.position) if life.born else None
    if write is None or index is None or log is None or index <= max(log.base, 0):
        return None
    return _Commit(
        write,
        log,
        index,
        f"{write.who} started {write.when} with index {index} already marked as committed, but",
    )


def _by_follower(history: History, commit: _Commit) -> Iterator[Violation]:
    """Check that a server that does not lead commits only an entry which it has, and which a leader has committed."""
    write, log, index, did = commit
    kind, step = ViolationKind.FOLLOWER_COMMITTED, Taken(write, flaw=Flaw.VALUE)
    committed_term = history.committed_term(index, write.position)
    if not history.is_committed(index, write.position):
        if history.is_committed_unrecorded(index, write.at_ns):
            return
        if call := write.reply_at_hand():  # a deposed leader still counts the replies to its old requests
            text = (
                f"{did} it was handling a reply from term {call.term}, and is not the leader of term "
                f"{write.state.term}"
            )
            decision = Taken(write, flaw=Flaw.DECISION)
            yield Violation(ViolationKind.ACTED_AS_LEADER, text, decision, only=kind.harm, advice=OLD_REPLY)
        else:
            yield Violation(kind, f"{did} it is not the leader, and no leader has committed that index", step)
    elif index > log.last:  # the index is committed, so only applying it can go wrong
        yield Violation(
            kind, f"{did} its log ends at index {log.last}", step, only=APPLYING, may_be_safe=True
        )
    elif committed_term not in (None, log.term_at(index)):
        text = f"{did} its log {log.text_at(index)}, and the committed entry has term {committed_term}"
        yield Violation(kind, text, step)


def _by_leader(history: History, commit: _Commit) -> Iterator[Violation]:
    """Check that a leader commits only an entry that a majority has (Raft §5.3), and of its own term (§5.4.2)."""
    write, log, index, did = commit
    if (term := log.term_at(index)) is None:
        text = f"{did} its log ends at index {log.last}"
        yield Violation(ViolationKind.COMMITTED_WITHOUT_MAJORITY, text, Taken(write, flaw=Flaw.VALUE))
    elif not history.quorum.is_majority(holders := history.holders(index, term, write.position)):
        yield from _without_majority(history, commit, holders)
    elif term != write.state.term:
        text = (
            f"{did} that entry is from term {term}, and {write.who} is the leader of term {write.state.term}"
        )
        is_everywhere = len(holders) == history.quorum.size  # then no leader can overwrite it (Raft §5.4.2)
        step = Taken(write, flaw=Flaw.DECISION)
        yield Violation(
            ViolationKind.COMMITTED_OLD_TERM,
            text,
            step,
            may_be_safe=is_everywhere or _is_covered(history, commit),
        )


def _is_covered(history: History, commit: _Commit) -> bool:
    """Whether a majority has the leader's first own entry. Then it may count its way up through the older ones."""
    write, log = commit.write, commit.log
    first_own = max(last for last, term in log.runs if term != write.state.term) + 1
    return history.quorum.is_majority(history.holders(first_own, write.state.term or 0, write.position))


def _without_majority(history: History, commit: _Commit, holders: set[int]) -> Iterator[Violation]:
    """Describe the commit of an entry that too few have. A match index that the election did not reset comes first."""
    write = commit.write
    text = f"{commit.text} only {servers_text(holders)} of {history.quorum.size} servers had that entry"
    election = write.life.last_write(Field.ROLE, write.position)
    for peer, match in (write.state.match or {}).items():
        is_counted_wrongly = match >= commit.new_index and peer not in holders
        is_kept = election and (election.state.match or {}).get(peer) == match
        if election and is_kept and is_counted_wrongly and Field.MATCH in history.variables:
            text += f". {history.slot_name(Field.MATCH, peer)} has been {match} since its election {election.when}"
            yield Violation(ViolationKind.MATCH_KEPT, text, Omitted(election, (Field.MATCH,), "^0$"))
    yield too_few_copies(history, write, text, len(holders))


def too_few_copies(history: History, commit: Write, text: str, copies: int) -> Violation:
    """Describe a wrong count of an entry's copies. Exactly half comes from a median that only suits odd numbers."""
    violation = Violation(
        ViolationKind.COMMITTED_WITHOUT_MAJORITY, text, Taken(commit, flaw=Flaw.VALUE, count=copies)
    )
    if 2 * copies != (size := history.quorum.size):
        return violation
    return replace(
        violation,
        text=f"{text}. Exactly half is not a majority",
        advice=remedies.more_than_half(size),
        pattern=BugPattern.HALF_AS_MAJORITY,
    )
