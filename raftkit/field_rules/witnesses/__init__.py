"""The one place that decides whether a suspicion becomes a finding.

What a log holds, what a save holds, and who leads are easy to misread from fields. For example, a compaction looks like
a deletion if the start of the log has an unknown name. So on these subjects a rule only suspects, and needs a witness
that has read no field:

- ``by_harm``: the run has failed at that very entry or term, or the term has a second leader.
- ``by_messages``: the messages were all read, and show the mistake by themselves.
- ``by_copy``: a copy of the server, started from its disk, breaks a promise.

Rules on votes, terms and commits need none. An oracle reads only messages, and so is its own witness, unless it misses
a save: see ``raftkit/runner/judging/missed_saves.py``.
"""

from raftkit.field_rules.breaches import Breach
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.rules.requests import COMMIT, TERM
from raftkit.field_rules.witnesses.by_copy import CopyWitness
from raftkit.field_rules.witnesses.by_harm import second_leader
from raftkit.field_rules.witnesses.by_messages import MessageWitness, first_claims, too_few_votes
from raftkit.field_rules.wrong_step import WrongStep
from raftkit.trace.copies import Copies

_OF_LEADERS = frozenset({Breach.STAYED_LEADER, Breach.ACTED_AS_LEADER, Breach.ELECTED_WITHOUT_MAJORITY})
_OF_SAVES = frozenset(
    {Breach.NOT_SAVED, Breach.NOT_RESTORED, Breach.SNAPSHOT_NOT_SAVED, Breach.SAVED_BEFORE_CUT}
)
_OF_LOGS = frozenset(
    {
        Breach.WRONG_REQUEST,
        Breach.ACCEPTED_ON_ANOTHER_LOG,
        Breach.ENTRIES_NOT_STORED,
        Breach.ENTRY_DELETED,
        Breach.WRONG_ENTRY,
        Breach.WRONG_COMPACTION,
        Breach.WRONG_SNAPSHOT_TERM,
        Breach.TAIL_KEPT,
    }
)


def is_suspicion(wrong: WrongStep) -> bool:
    """Whether a step needs a witness."""
    if wrong.breach is Breach.WRONG_REQUEST:
        return wrong.step.value not in (TERM, COMMIT)
    if wrong.breach in _OF_LEADERS:
        return wrong.led_term is not None  # otherwise it is a commit that only a leader may make
    return wrong.breach in _OF_LOGS | _OF_SAVES and wrong.delay_ns is None


class Witnesses:
    """Those of one run. Without ``copies``, no copy of a server can be started."""

    def __init__(self, history: History, copies: Copies | None) -> None:
        self._trace = history.trace
        self._messages = MessageWitness(history.trace)
        self._copy = CopyWitness(
            history.trace, copies, empty_index=-1 if history.layout.begins_at_zero else 0
        )

    def testimony(self, wrong: WrongStep) -> str:
        """Return in one sentence what confirms a suspicion; empty if nothing does."""
        if wrong.trial is not None:
            return self._copy.of_save(wrong, wrong.trial)
        of_leader = self._of_leader(wrong)
        if of_leader or wrong.breach in _OF_LEADERS:
            return of_leader
        return self._messages.of_log(wrong) or self._copy.of_log(wrong)

    def _of_leader(self, wrong: WrongStep) -> str:
        server, term = wrong.at.server, wrong.led_term
        if term is None or server not in first_claims(self._trace, term):
            return ""
        return too_few_votes(self._trace, server, term) or second_leader(self._trace, server, term)
