"""A match index is what the leader knows of a follower in this term (Figure 2, the state of leaders)."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.data_flow import setters
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import Field, State
from raftkit.invariants.recording.records import Changed, Site
from raftkit.invariants.rule import Certainty, rule
from raftkit.invariants.rules.elections import last_promotion
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import LATE_INDEX_NS

OLD_REPLY = (
    "if a reply has a higher term, adopt that term. Then ignore the reply unless this server is still the leader and "
    "the request's term is still current_term"
)
RESET_MATCH = ViolationKind.MATCH_KEPT.advice


@rule(Field.TERM, Field.LOG, Field.MATCH)
def wrong_match(history: History) -> Iterator[Violation]:
    """A leader sets a match index only to an entry that the follower has."""
    for change in history.changes:
        if not history.leads(change.writes[-1], change.after):
            continue
        for write, peer, index in _new_matches(change):
            if why := _contradiction_of_match(history, write, change.after, peer):
                wrong = match_too_high(write, history.slot_name(Field.MATCH, peer), index, why)
                # A leader counts copies only of its own entries, so a match index may begin at the end of its log.
                is_inherited = change.after.log and change.after.log.contradicts(
                    index, change.after.term or 0
                )
                yield replace(wrong, may_be_safe=bool(is_inherited))


def _new_matches(change: Writes) -> Iterator[tuple[Write, int, int]]:
    """Yield write, follower and value for each match index that a change sets, and does not overwrite at once."""
    for write in change.writes:
        if write.variable is not Field.MATCH:
            continue
        for peer, index in (write.new or {}).items():
            if write.concerns(peer) and (change.after.match or {}).get(peer) == index:
                yield write, peer, index


def _contradiction_of_match(history: History, place: Place, state: State, peer: int) -> str:
    """Say what contradicts the leader's match index for a follower; empty if nothing does, or if it cannot be told."""
    index, log, follower = (state.match or {}).get(peer, 0), state.log, history.life_of(peer, place.position)
    if peer == place.server or follower is None or log is None:
        return ""
    if index <= max(log.base, 0):
        return ""  # the leader's snapshot hides the term of that entry
    if (term := log.term_at(index)) is None:
        return f"its own log ends at index {log.last}"
    followers_log = follower.state_at(place.position).log
    if followers_log is None or peer in history.holders(index, term, place.position):
        return ""
    return f"S{peer} has never had that entry of term {term}: its log {followers_log.text_at(index)}"


def match_too_high(write: Write, slot: str, index: int, why: str) -> Violation:
    """Describe a match index that is too high. The reply that the thread is handling decides what is blamed."""
    text = f"{write.who} set {slot} to {index} {write.when}, but {why}"
    value, decision = Taken(write, flaw=Flaw.VALUE), Taken(write, flaw=Flaw.DECISION)
    if (call := write.reply_at_hand()) is None:
        return Violation(ViolationKind.WRONG_MATCH, text, value)
    if call.is_vote_request:
        return Violation(ViolationKind.WRONG_MATCH, text, value, advice=RESET_MATCH)
    term = write.state.term
    if call.term != term:
        text += f". The reply answers a request of term {call.term}; {write.who} is in term {term}"
        return Violation(ViolationKind.WRONG_MATCH, text, decision, inputs=(Field.TERM,), advice=OLD_REPLY)
    if call.accepts(call.reply_fields) is False:
        return Violation(
            ViolationKind.WRONG_MATCH,
            f"{text}. The reply is a refusal; {write.who} is in term {term}",
            decision,
        )
    text += f". The reply answers a request that ends at index {call.covered_index}"
    if index <= call.covered_index:  # the leader has only believed the reply
        return Violation(ViolationKind.WRONG_MATCH, text, Taken(write, flaw=Flaw.UNKNOWN), advice="")
    return Violation(ViolationKind.WRONG_MATCH, text, value)


@rule(Field.TERM, Field.MATCH, certainty=Certainty.BY_ITSELF)
def kept_matches(history: History) -> Iterator[Violation]:
    """A leader sets each match index anew after its election."""
    judged: set[tuple[Life, int, int]] = set()
    for place in history.emitted:
        call = place.sent
        if call is None or not call.is_append or call.term != place.state.term or not history.leads(place):
            continue
        if (place.life, call.term, call.target) in judged:
            continue
        judged.add((place.life, call.term, call.target))
        write = _write_of_earlier_term(history, place, call.target)
        if write is None or (election := _election_before(place, call.term)) is None:
            continue
        if _has_term_beside(history, write, call.target):
            return
        if not (_may_be_reset(history, election) or _is_reset_next(place, call.target)):
            text = (
                f"{place.who} became the leader of term {call.term} {election.when}, and "
                f"{history.slot_name(Field.MATCH, call.target)} was still {write.new[call.target]} from term "
                f"{write.state.term} when it sent its first request"
            )
            yield Violation(
                ViolationKind.MATCH_KEPT, text, Omitted(election, (Field.MATCH,), "^0$"), has_effect=False
            )


def _election_before(request: TraceMark, term: int) -> Place | None:
    """Return where a server took the leader's role. Without a field for that, its first request shows that it leads."""
    if request.state.role is None:
        reset = request.life.last_write(Field.NEXT, request.position)
        return reset if reset and reset.state.term == term else request
    promotion = last_promotion(request)
    return promotion.write_of(Field.ROLE) if promotion and promotion.after.term == term else None


def _write_of_earlier_term(history: History, place: TraceMark, peer: int) -> Write | None:
    """Return the write of a follower's match index, if that is above 0 and comes from an earlier term as the leader."""
    write = place.life.slot_write(Field.MATCH, peer, place.position)
    if write is None or (write.new or {}).get(peer, 0) <= 0:
        return None
    return write if history.leads(write) and write.state.term != place.state.term else None


def _has_term_beside(history: History, match: Write, peer: int) -> bool:
    """Whether commits also read a list that has the term of a match index. Then an old one need not count."""
    at_write = {
        record.path: record.value
        for place, record in history.records_of(match.life, Changed)
        if place.at_ns <= match.at_ns and record.path not in history.layout.paths.values()
    }
    return any(
        isinstance(value, dict)
        and type(term := value.get(peer)) is int
        and term == match.state.term
        and path.rpartition(".")[2] in history.read_by_commits
        for path, value in at_write.items()
    )


def _is_reset_next(request: TraceMark, peer: int) -> bool:
    """Whether the reset follows at once. A winner may start its first heartbeats while it still holds the lock."""
    writes = request.life.writes[Field.MATCH]
    write = next((each for each in writes if each.position > request.position and each.concerns(peer)), None)
    if write is None:
        return request.life.end_ns - request.at_ns < LATE_INDEX_NS  # the record may end just before it
    is_soon = write.at_ns - request.at_ns < LATE_INDEX_NS and write.state.term == request.state.term
    is_lowered = (write.new or {}).get(peer, 0) < (write.old or {}).get(peer, 0)
    return is_soon and is_lowered and not _is_no_reset(write)


def _may_be_reset(history: History, election: Place) -> bool:
    """Whether an election may have set a match index to the value that it had. A recorder sees only changes.

    ``match[i] = commitIndex`` is safe, and so is ``match[i] = min(match[i], lastIndex)``.
    """
    state, program = election.state, history.program
    values = {index for each, index in (state.match or {}).items() if each != election.server}
    own_indexes = {state.commit, state.applied, *((state.log.base, state.log.last) if state.log else ())}
    could_be_common_value = len(values) == 1 and values <= own_indexes
    near = {program.sites[number].function for number in election.stack[:2]}
    near |= {called for site in program.sites if site.function in near for called in site.calls}
    name = history.name(Field.MATCH)
    resets = [program.sites[number] for number in {*setters(program, name)} - _other_writers(history)]
    may_be_anywhere = could_be_common_value or not isinstance(election, Write)
    return any(
        (may_be_anywhere or site.function in near) and not _sets_constant(site, name) for site in resets
    )


def _sets_constant(site: Site, name: str) -> bool:
    """Whether a statement is like ``match[i] = 0``. If it had run, the recorder would have seen a change."""
    return all(not part.reads for part in site.assigns if part.name == name)


def _other_writers(history: History) -> set[int]:
    """Return the statements that set match indexes for another purpose than a new term."""
    return {
        write.stack[0]
        for life in history.lives
        for write in life.writes[Field.MATCH]
        if write.stack and _is_no_reset(write) and not _may_reset_all(history, write)
    }


def _may_reset_all(history: History, write: Write) -> bool:
    """Whether the statement of a write may be meant for all servers, although it has changed no follower's index.

    In a loop, ``match[i] = commitIndex`` may change only the leader's own. And the first election may make the list.
    """
    if _notes_reply(write) or write.life.born is None or write.position < write.life.born.position:
        return False
    targets = (target for target, _ in history.program.sites[write.stack[0]].syntax.assigned())
    indexes = [node.last for target in targets for node in target.all(Form.INDEX)]
    return all(index.form is Form.VARIABLE for index in indexes)


def _is_no_reset(write: Write) -> bool:
    """Whether a write notes a follower's reply, or the end of the leader's own log, or makes the list."""
    return (
        _notes_reply(write) or not write.old or [*filter(write.concerns, write.new or ())] == [write.server]
    )


def _notes_reply(write: Write) -> bool:
    call = write.reply_at_hand()
    return call is not None and not call.is_vote_request
