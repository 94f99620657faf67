"""Works out the most that followers can have acknowledged to a leader in messages that raftkit cannot read.

A follower can acknowledge only what had reached it when it sent such a message.
"""

from raftkit.oracles.shared.record import Record

_ALWAYS = 1 << 62
"""A server knows its own log at any time."""


def possible_matches(
    record: Record, term: int, index: int, knower: int, *, counts_old_entries: bool
) -> dict[int, int]:
    """Return, by follower, an index that it may have acknowledged and that helps the leader to commit ``index``.

    Args:
        term: The leader's term.
        knower: The server that takes ``index`` for committed. A follower may be told so, or count for itself.
        counts_old_entries: Whether to include followers that have ``index`` but no entry of the leader's term.
    """
    reign = record.reigns[term]
    own_index = first_own_index(record, term, index)
    heard = dict(record.unknown.heard_by(reign.leader))
    for server, heard_ns in record.unknown.heard_by(knower).items():
        heard[server] = max(heard_ns, heard.get(server, heard_ns))
    heard[knower] = _ALWAYS

    matches = {}
    for server, heard_ns in heard.items():
        if server == reign.leader:
            continue
        if _may_have_got_from_leader(record, server, own_index, term, heard_ns):
            matches[server] = own_index
        elif counts_old_entries and index < own_index and _may_hold_old_entry(record, server, index, term):
            matches[server] = index
    return matches


def first_own_index(record: Record, term: int, index: int) -> int:
    """Return the first index from ``index`` on at which the leader has, or may have, an entry of its own term."""
    reign = record.reigns[term]
    if reign.terms.get(index) == term:
        return index
    own_indexes = [other for other, its_term in reign.terms.items() if its_term == term and other > index]
    # If it has sent none in a readable request, it may have sent one in another message.
    return min(own_indexes, default=max(index, reign.last_index + 1))


def _may_have_got_from_leader(record: Record, server: int, index: int, term: int, heard_ns: int) -> bool:
    """Return whether a follower may have got an entry from the leader that created it, by the time ``heard_ns``."""
    if record.had(server, index, term) or record.unknown.may_have_brought(server, index, term):
        return True
    arrivals = record.arrivals[server]
    arrival = arrivals.entries.get((index, term))
    if arrival is None or arrival[1] > heard_ns:
        return False
    # A follower that has heard of a later leader no longer acknowledges anything to this one.
    return not any(later > term and moment <= arrival for later, moment in arrivals.leaders.items())


def _may_hold_old_entry(record: Record, server: int, index: int, term: int) -> bool:
    """Return whether a follower may have the entry of an earlier term that the leader has at an index."""
    entry_term = record.reigns[term].terms.get(index)
    if entry_term is None:
        return True  # the leader has never shown which entry it has there
    if (index, entry_term) in record.arrivals[server].entries or record.had(server, index, entry_term):
        return True
    return record.unknown.may_have_brought(server, index, entry_term)
