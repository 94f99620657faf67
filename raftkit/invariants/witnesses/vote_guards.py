"""Looks for another field than ``votedFor`` that may keep a server from voting twice, such as the term of its vote."""

from raftkit.invariants.recording.data_flow import names_behind
from raftkit.invariants.recording.field_values import name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import OF_THE_LOG, Field


def may_have_vote_guard(history: History) -> bool:
    """Return whether a vote may depend on a field that changes, apart from the term, the vote and the log."""
    grants: set[int] = set()
    for life in history.lives:
        for write in life.writes[Field.VOTE]:
            request = write.request_at_hand()
            if request and request.is_vote_request and history.layout.vote_of(write.new) == request.source:
                grants.update(write.stack)
    deciding = names_behind(history.program, grants, with_conditions=True)
    if history.name(Field.VOTE) not in deciding:
        return True  # the source does not show how the vote is decided

    papers = {history.layout.paths.get(variable) for variable in (Field.TERM, Field.VOTE, *OF_THE_LOG)}
    for life in history.lives:
        start = life.born.position if life.born else 0
        for path, writes in history.writes_of(life).items():
            has_changed = writes[-1].position > start
            if has_changed and path not in papers and name_in_source(path) in deciding:
                return True
    return False
