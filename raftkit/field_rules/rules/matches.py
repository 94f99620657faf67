"""A match index is what the leader knows of a follower in this term (Figure 2, the state of leaders)."""

from collections.abc import Iterator

from raftkit.field_rules.breaches import Breach
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.life import Place, Write, Writes
from raftkit.field_rules.recording.variables import Field, State
from raftkit.field_rules.rule import rule
from raftkit.field_rules.wrong_step import Flaw, Taken, WrongStep

OLD_REPLY = (
    "ignore a reply unless this server still leads, and the term of its request is still current_term; "
    "but first adopt a higher term in it"
)
RESET_MATCH = "set every match_index to 0 after each election"


@rule(Field.TERM, Field.LOG, Field.MATCH)
def wrong_match(history: History) -> Iterator[WrongStep]:
    """Yield the writes by which a leader sets a match index to an entry that the follower has never had."""
    for change in history.changes:
        if not history.leads(change.writes[-1], change.after):
            continue
        for write, peer, index in _new_matches(change):
            if why := _contradiction_of_match(history, write, change.after, peer):
                yield match_too_high(write, history.slot_name(Field.MATCH, peer), index, why)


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


def match_too_high(write: Write, slot: str, index: int, why: str) -> WrongStep:
    """Describe a match index that is too high. The reply that the thread is handling decides what is blamed."""
    text, got = f"{write.who} set {slot} to {index} {write.when}, but {why}", write.message_at_hand()
    value, decision = Taken(write, flaw=Flaw.VALUE), Taken(write, flaw=Flaw.DECISION)
    if got is None or (call := got.answered) is None:
        return WrongStep(Breach.WRONG_MATCH, text, value)
    if call.is_vote_request:
        return WrongStep(Breach.WRONG_MATCH, text, value, advice=RESET_MATCH)
    term = write.state.term
    if call.term != term:
        text += f". The reply answers a request of term {call.term}; {write.who} is in term {term}"
        return WrongStep(Breach.WRONG_MATCH, text, decision, inputs=(Field.TERM,), advice=OLD_REPLY)
    if call.accepts(call.reply_fields) is False:
        return WrongStep(
            Breach.WRONG_MATCH, f"{text}. The reply is a refusal; {write.who} is in term {term}", decision
        )
    text += f". The reply answers a request that ends at index {call.covered_index}"
    if index <= call.covered_index:  # the leader has only believed the reply
        return WrongStep(Breach.WRONG_MATCH, text, Taken(write, flaw=Flaw.UNKNOWN), advice="")
    return WrongStep(Breach.WRONG_MATCH, text, value)
