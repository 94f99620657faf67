"""Decides whether a suspected violation has enough independent evidence, a *witness*, to be reported as a fact.

The rules in ``invariants/rules/`` infer the meaning of an implementation's fields. The contents of a log, the contents
of a save, who leads, and what keeps a server from voting again are easy to misread. For example, a compaction looks
like a deletion if the log's first index is in a field with an unknown name. So on these subjects a rule only raises a
suspicion, and a witness must confirm it:

- ``by_messages``: the trace shows the mistake by itself.
- ``by_clone``: a clone of the server, started from its disk, has lost a term, a vote or an entry that it had promised.
- ``vote_guards``: the source shows no other guard for a vote that was cleared only in memory. A clone must agree.
- ``by_harm``: the term has a second leader, or a check has failed at that very entry or term.

Every addition must meet these conditions:

1. The evidence does not come from the server's fields, or one misreading would confirm itself. The suspicion says where
   to look: at which server, time, term or entries. The answer comes from the trace, a clone, or a failed check.
2. Doubt confirms nothing. If a message that matters cannot be read, a clone does not answer, or ``MOST_CLONES`` is used
   up, that witness returns the empty string. A missed bug is better than a false accusation. One case needs no answer
   from a clone: the trace shows that the server did not save at all between receiving a value and promising it.
3. The evidence is about the suspected step: the same server, term or entries. Some other mistake in the run does not
   count. This is why ``CloneWitness.of_log`` also tests the save before the step.
4. A witness only confirms. It returns a sentence for the report, and never makes a suspicion or changes the trace.
5. ``is_suspicion`` alone says which steps need a witness. A new ``ViolationKind`` about logs, saves or leaders must
   join one of the sets below, or it is reported without evidence.
6. ``proof_of_violation`` fails a command whose runs have all passed. So it accepts only evidence that no safe Raft can
   give. Weaker evidence, such as a needless refusal, makes a suspicion an unconfirmed finding.

A suspicion without any evidence counts as a skipped check in a passing run (``invariants/check.py``), and is at most a
hint in a failed one (``explain/instrumented/blame.py``). Other rules on votes, terms and commits are reported without a
witness. So is an oracle, which reads only the trace, unless it misses a save: see ``runner/judging/missed_saves.py``.
"""

from functools import cached_property

from raftkit.invariants.recording.history import History
from raftkit.invariants.rules.requests import COMMIT, TERM
from raftkit.invariants.rules.votes import term_meant
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.invariants.witnesses.by_clone import CloneWitness
from raftkit.invariants.witnesses.by_harm import second_leader
from raftkit.invariants.witnesses.by_messages import MessageWitness, first_claims, too_few_votes, two_votes
from raftkit.invariants.witnesses.vote_guards import may_have_vote_guard
from raftkit.model import paper_rules as paper
from raftkit.trace.clones import Clones

_OF_LEADERS = frozenset(
    {ViolationKind.STAYED_LEADER, ViolationKind.ACTED_AS_LEADER, ViolationKind.ELECTED_WITHOUT_MAJORITY}
)
_OF_SAVES = frozenset(
    {
        ViolationKind.NOT_SAVED,
        ViolationKind.NOT_RESTORED,
        ViolationKind.SNAPSHOT_NOT_SAVED,
        ViolationKind.SAVED_BEFORE_CUT,
    }
)
_OF_LOGS = frozenset(
    {
        ViolationKind.WRONG_REQUEST,
        ViolationKind.ACCEPTED_ON_ANOTHER_LOG,
        ViolationKind.ENTRIES_NOT_STORED,
        ViolationKind.ENTRY_DELETED,
        ViolationKind.WRONG_ENTRY,
        ViolationKind.WRONG_COMPACTION,
        ViolationKind.WRONG_SNAPSHOT_TERM,
        ViolationKind.TAIL_KEPT,
    }
)


def is_suspicion(violation: Violation) -> bool:
    """Whether a step needs a witness."""
    if violation.kind is ViolationKind.WRONG_REQUEST:
        return violation.step.value not in (TERM, COMMIT)
    if violation.kind is ViolationKind.VOTE_CLEARED:
        return not violation.has_effect  # otherwise the messages show the second vote
    if violation.kind in _OF_LEADERS:
        return violation.led_term is not None  # otherwise it is a commit that only a leader may make
    return violation.kind in _OF_LOGS | _OF_SAVES and violation.delay_ns is None


class Witnesses:
    """Those of one run. Without ``clones``, no clone of a server can be started."""

    def __init__(self, history: History, clones: Clones | None) -> None:
        self._history = history
        self._trace = history.trace
        self._messages = MessageWitness(history.trace)
        self._clone = CloneWitness(
            history.trace, clones, empty_index=-1 if history.layout.begins_at_zero else 0
        )

    def proof_of_violation(self, violation: Violation) -> str:
        """Return in one sentence what shows that any step has broken a rule of safety; empty if nothing does."""
        if violation.kind.rule is paper.ONE_VOTE:
            term = term_meant(violation.step.place)
            if term and (second_vote := two_votes(self._trace, violation.at.server, term)):
                return second_vote
        if violation.kind is ViolationKind.VOTED_FOR_OUTDATED_LOG:
            return self._messages.of_log(violation, only_unsafe=True)
        # A torn save takes back no promise. The suite ``saves`` shows whether a crash there does harm.
        if not is_suspicion(violation) or violation.kind is ViolationKind.SAVED_BEFORE_CUT:
            return ""
        return self.testimony(violation, only_unsafe=True)

    def testimony(self, violation: Violation, *, only_unsafe: bool = False) -> str:
        """Return in one sentence what supports a suspicion; empty if nothing does."""
        if violation.trial is not None:
            return self._clone.of_save(violation, violation.trial, only_unsafe=only_unsafe)
        if violation.kind is ViolationKind.VOTE_CLEARED:
            # The guard may be where no recording sees it, as in a closure.
            return "" if only_unsafe else self._of_unsaved_clearing
        of_leader = self._of_leader(violation)
        if of_leader or violation.kind in _OF_LEADERS:
            return of_leader
        return self._messages.of_log(violation, only_unsafe=only_unsafe) or self._clone.of_log(violation)

    def has_cleared(self, violation: Violation) -> bool:
        """Whether a clone has shown that a suspected step loses nothing."""
        return violation.trial is not None and self._clone.has_cleared(violation, violation.trial)

    @cached_property
    def _of_unsaved_clearing(self) -> str:
        """No disk has the cleared vote. So a clone and the source must show that ``votedFor`` is the only guard."""
        if may_have_vote_guard(self._history) or not self._clone.grants_free_vote:
            return ""
        return "a clone without a vote in its term grants one, and no other field guards the vote"

    def _of_leader(self, violation: Violation) -> str:
        server, term = violation.at.server, violation.led_term
        if term is None or server not in first_claims(self._trace, term):
            return ""
        return too_few_votes(self._trace, server, term) or second_leader(self._trace, server, term)
