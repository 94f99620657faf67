"""A request says what its sender's state says (Figures 2 and 13, the arguments of the three RPCs)."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from raftkit.invariants.harm import SAFETY
from raftkit.invariants.recording.history import APPEND, SNAPSHOT, VOTE, History, Reply
from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, NOBODY, Entries, Field, Log, State
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.rule import Certainty, rule
from raftkit.invariants.rules.tester import indexes_in_snapshots
from raftkit.invariants.texts import field_text
from raftkit.invariants.violation import Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import MS
from raftkit.model import paper_rules as paper
from raftkit.trace.calls import PaperCall

PREV_INDEX, PREV_TERM, ENTRIES, COMMIT = "^prev?.*index$", "^prev?.*term$", "entries$|^logs?$", "commit"
TERM = "^(leader|candidate|current)?term$"
"""The names that these fields of a request may have."""
_RESTS_ON = {TERM: (), COMMIT: (Field.LOG, Field.COMMIT)}
"""The variables against which these fields are held. All others are held against the log."""
IN_FLIGHT_NS = 10 * MS
"""A request that was built before a change may still leave this long after it."""
_SEND_TERM = (
    "send current_term in every request; read it where the request is built, and check the role there"
)
"""A term that is read later, just before the call, may be that of another leader."""


class _WrongField(NamedTuple):
    """A field of a request that its sender's state contradicts.

    Attributes:
        names: A regular expression for what the source may call that field.
        text: The contradiction in words.
        may_be_misread: Whether the request would be right if raftkit saw only a part of the sender's state.
    """

    names: str
    text: str
    advice: str
    may_be_misread: bool = False


@rule(Field.TERM)
def wrong_request(history: History) -> Iterator[Violation]:
    """A request has its sender's own term, entries and commit index."""
    replies: dict[PaperCall, list[Reply]] = defaultdict(list)
    for reply in history.replies(VOTE, APPEND, SNAPSHOT):
        replies[reply.call].append(reply)
    for place in history.emitted:
        call = place.sent
        if call and place.life.born and (wrong := _wrong_field(history, place, call)):
            has_effect = any(_has_misled(place, reply, wrong) for reply in replies[call])
            yield _wrong_request(place, call, wrong, has_effect=has_effect)


def _wrong_request(place: TraceMark, call: PaperCall, wrong: _WrongField, *, has_effect: bool) -> Violation:
    """Describe a request with a wrong field. A wrong term can break elections, too; other fields only logs."""
    did = f"{place.who} sent {call.kind.value} of term {call.term} to S{call.target} {place.when}"
    keys = call.request.args if type(call.request.args) is dict else ()
    key = next((key for key in keys if type(key) is str and mentions(wrong.names, [key])), None)
    return Violation(
        ViolationKind.WRONG_REQUEST,
        f"{did}, but {wrong.text}{_since_then(place, call, wrong)}",
        Taken(place, wrong.names),
        only=SAFETY if wrong.names == TERM else None,
        advice=wrong.advice,
        has_effect=has_effect,
        # A heartbeat may have fields that nobody reads, and a pre-vote has a term that its sender is not in.
        may_be_safe=wrong.may_be_misread or not (has_effect and call.brought_entries and call.is_accepted),
        rests_on=_RESTS_ON.get(wrong.names, (Field.LOG,)),
        wrong_field=field_text(call, key),
        rule=paper.TERMS if wrong.names == TERM else None,
    )


def _since_then(place: TraceMark, call: PaperCall, wrong: _WrongField) -> str:
    """Say that a late request is held against an earlier state, and whether it has the entries of the present one."""
    now = place.state
    if wrong.names == TERM or now.term == call.term:
        return ""
    text = f" while in term {call.term}"
    entries = call.brought_entries.items()
    if (
        wrong.names == ENTRIES
        and now.log
        and any(term > call.term and now.log.has(at, term) for at, (term, _) in entries)
    ):
        text += ". The request contains the entries that later overwrote that log"
    return text


def _has_misled(sent: TraceMark, reply: Reply, wrong: _WrongField) -> bool:
    """Whether the receiver of a wrong request would have acted otherwise for the right one. In doubt, it would."""
    call, senders_log, receiver = reply.call, sent.state.log, reply.request.state
    if wrong.names == TERM or senders_log is None or receiver.log is None or receiver.term is None:
        return True
    if receiver.term > call.term:
        return False  # it refuses an old term, whatever the other fields say
    if call.is_vote_request:
        is_free = receiver.term < call.term or receiver.vote in (None, NOBODY, call.source)
        return reply.is_yes != (is_free and _log_end(senders_log) >= _log_end(receiver.log))
    if wrong.names == PREV_TERM:
        return reply.is_yes != _logs_agree_at(call.named_index, senders_log, receiver.log)
    # Wrong entries or a wrong commit index matter only if they are accepted. A wrong index may cause the refusal.
    return reply.is_yes or wrong.names == PREV_INDEX


def _log_end(log: Log) -> tuple[int, int]:
    """Return term and index of the last entry. The greater pair is more up to date (Raft §5.4.1)."""
    return log.term_at(log.last) or 0, log.last


def _logs_agree_at(index: int, leaders: Log, followers: Log) -> bool:
    """Whether the consistency check at an index should succeed. What a snapshot covers is committed, and so agrees."""
    return index <= followers.base or followers.term_at(index) == leaders.term_at(index)


def _wrong_field(history: History, place: TraceMark, call: PaperCall) -> _WrongField | None:
    """Return the first wrong field of a request.

    A request may leave late, after its sender has moved on. So it is held against the sender's last state in the
    request's own term.
    """
    states = place.life.states_in(call.term, place.position)
    if (state := next(states, None)) is None:
        return _term_never_had(history, place, call)
    if not call.is_vote_request and history.names_term_never_led(place, call.term):
        return _WrongField(TERM, f"it is the leader of term {place.state.term}", _SEND_TERM)
    if call.term == 0 and state.role == FOLLOWER and place.state.role == CANDIDATE:
        # Every server has been in term 0, but never as a candidate. Go sends 0 for a field that is not set.
        return _term_never_had(history, place, call)
    if state.log is None:
        return None
    if call.is_vote_request:
        # A candidate that has won, or now follows, may have a longer log than when it built the request.
        wrong = _wrong_log_end(history, call, state.log)
        return (
            wrong
            if wrong and all(each.log and _wrong_log_end(history, call, each.log) for each in states)
            else None
        )
    if not history.leads(place, state):
        return None  # a former leader's log may have changed; one that never led is left to ``unelected_leaders``
    if call.is_snapshot:
        return _wrong_snapshot_end(history, call, state.log)
    return (
        _wrong_previous_entry(call, state.log)
        or _wrong_entries(history, call, state.log)
        or _wrong_commit(history, place, call, state)
    )


def _term_never_had(history: History, place: TraceMark, call: PaperCall) -> _WrongField | None:
    """Describe a request of a term in which its sender has never been; None if the sender's term is unknown."""
    if place.state.term is None:
        return None
    advice = (
        "raise current_term before the election, and send the new term"
        if call.is_vote_request and call.term > place.state.term
        else _SEND_TERM
    )
    return _WrongField(TERM, f"its {history.name(Field.TERM)} is {place.state.term}", advice)


def _wrong_entry_term(names: str, call: PaperCall, log: Log, advice: str) -> _WrongField:
    """Describe a request that names an entry with another term than it has in the sender's log."""
    index = call.named_index
    text = (
        f"the request gives term {call.named_term} for index {index}, and the sender's log "
        f"{log.text_at(index, is_past=True)}"
    )
    return _WrongField(names, text, advice)


def _wrong_log_end(history: History, call: PaperCall, log: Log) -> _WrongField | None:
    """Check that a RequestVote names the index and the term of the candidate's last entry."""
    advice = "send the index and the term of the last entry of the log"
    if call.named_index + history.vote_index_shift != log.last:
        text = (
            f"the request gives {call.named_index} as the last log index, and the sender's log ended at index "
            f"{log.last}"
        )
        return _WrongField("^last.*index$", text, advice)
    has_term_for_empty_log = log.is_before_first(log.last) and call.named_term > 0
    if log.contradicts(log.last, call.named_term) or has_term_for_empty_log:
        return _wrong_entry_term("^last.*term$", call, log, advice)
    return None


def _wrong_previous_entry(call: PaperCall, log: Log) -> _WrongField | None:
    """Check that the leader's log has the entry which an AppendEntries claims to follow."""
    if call.named_index > log.last:
        text = f"the request's prev_log_index is {call.named_index}, and the sender's log ended at index {log.last}"
        advice = "set prev_log_index only to an index that is in the log"
        return _WrongField(PREV_INDEX, text, advice, may_be_misread=True)
    # Index 0 has no entry. Any term will do for it, unless the follower has compared that term and refused.
    has_term_for_no_entry = log.is_before_first(call.named_index) and call.named_term > 0
    if log.contradicts(call.named_index, call.named_term) or (
        has_term_for_no_entry and call.is_accepted is False
    ):
        advice = "send the term of the entry at prev_log_index as prev_log_term, in heartbeats too"
        return _wrong_entry_term(PREV_TERM, call, log, advice)
    return None


def _wrong_entries(history: History, call: PaperCall, log: Log) -> _WrongField | None:
    """Check that each entry of an AppendEntries is the one that the leader has at that index."""
    advice = (
        "copy the entries that follow prev_log_index into a new list when you read that index. A request that shares "
        "memory with the log changes when the log changes"
    )
    if call.covered_index > log.last:
        text = (
            f"the request's entries end at index {call.covered_index}, and the sender's log ended at "
            f"index {log.last}"
        )
        entries = call.brought_entries.items()
        is_shifted = any(
            history.is_started_elsewhere(command, index, term) for index, (term, command) in entries
        )
        return _WrongField(ENTRIES, text, advice, may_be_misread=not is_shifted)
    for index, (term, command) in call.brought_entries.items():
        if not log.has(index, term):
            text = (
                f"the request has an entry of term {term} for index {index}, and the sender's log "
                f"{log.text_at(index, is_past=True)}"
            )
            return _WrongField(ENTRIES, text, advice)
        if history.is_misplaced(command, index, term):
            return _WrongField(
                ENTRIES, f"the request's entry for index {index} has the command of another index", advice
            )
    return None


def _wrong_commit(history: History, place: TraceMark, call: PaperCall, state: State) -> _WrongField | None:
    """Check that an AppendEntries announces no more than the leader has committed. Less does no harm."""
    announced = call.leader_commit
    if announced is None or state.commit is None:
        return None
    # A commit index may have fallen since the request was built. The request is not to blame for that.
    if any(announced <= (each.commit or 0) for each in place.life.states_in(call.term, place.position)):
        return None
    text = (
        f"the request says that index {announced} is committed, and the sender's {history.name(Field.COMMIT)} was "
        f"{state.commit}"
    )
    is_due = history.quorum.is_majority(history.holders(announced, call.term, place.position))
    return _WrongField(COMMIT, text, "send commit_index as leader_commit", may_be_misread=is_due)


def _wrong_snapshot_end(history: History, call: PaperCall, log: Log) -> _WrongField | None:
    """Check that an InstallSnapshot names the last entry of a snapshot which the leader can have."""
    index, index_names = call.named_index, "(includ|snap).*index$"
    advice = "send the index and the term of the last entry that the snapshot contains"
    if history.layout.counts_commands and index not in history.snapshots:
        return _WrongField(
            index_names,
            f"the request's snapshot ends at index {index}, and no service has taken a snapshot there",
            advice,
        )
    # TinyKV, whose servers count from 1, makes a new snapshot for each request, beyond the start of the log.
    is_made_anew = any(life.first_id for life in history.lives)
    if index > log.base and not is_made_anew:
        return _WrongField(
            index_names,
            f"the request's snapshot ends at index {index}, and the sender's snapshot ended at index {log.base}",
            advice,
        )
    if log.contradicts(index, call.named_term):
        return _wrong_entry_term("(includ|snap).*term$", call, log, advice)
    return None


@rule(Field.TERM, certainty=Certainty.HINT)
def after_unread_cut(history: History) -> Iterator[Violation]:
    """Yield the first AppendEntries that follows an entry which its sender has discarded for a snapshot.

    This is for a Raft with no field for the snapshot's index. After dropping 10 entries it takes positions in its list
    for indexes, and sends ``prevLogIndex`` 2 for index 12.
    """
    if history.unread_cut is None:
        return
    if next(indexes_in_snapshots(history), None):
        return  # that rule shows the same mistake in fewer words
    cut, snapshot_index = history.unread_cut
    first_kept = min(
        snapshot_index, _length(cut.old) - _length(cut.new)
    )  # a Raft may drop less than it could
    for place in cut.life.emitted_between(cut.at_ns + IN_FLIGHT_NS, cut.life.end_ns):
        if (call := place.sent) and call.is_append and call.named_index < first_kept:
            text = (
                f"{cut.who} trimmed its log for a snapshot up to index {snapshot_index} {cut.when}. Then it sent "
                f"S{call.target} a request with prev_log_index {call.named_index}, which is inside that snapshot"
            )
            advice = "include the entries in the snapshot whenever you compute an index"
            yield Violation(ViolationKind.WRONG_REQUEST, text, Taken(place, PREV_INDEX), advice=advice)
            return


def _length(entries: object) -> int:
    return len(entries) if isinstance(entries, Entries) else 0
