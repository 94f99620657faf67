"""Decides which objections of the oracles stand. ``raftkit/trace/conventions.py`` says why some do not."""

from collections import defaultdict

from raftkit.model import BehaviourWarning, Failure, NotJudged
from raftkit.oracles.shared.record import Record
from raftkit.trace.conventions import Convention, Subject, doubted_in_side_runs, is_confirmed

_VOTE = (Convention.GRANT_IS_A_VOTE, Convention.SENDER_IS_CANDIDATE)
_ACCEPTANCE = (Convention.SUCCESS_ACCEPTS,)
_INDEXES = (Convention.INDEX_0_IS_NO_ENTRY, Convention.SNAPSHOT_COUNTS_AS_LOG)
_COMMIT = (Convention.FAILURE_REFUSES, Convention.INDEX_0_IS_NO_ENTRY)

RESTS_ON: dict[str, tuple[Convention, ...]] = {
    "ElectedWithoutMajority": (Convention.FIRST_LEADER_IS_ELECTED, Convention.DENIAL_IS_NO_VOTE),
    "VotedTwice": _VOTE,
    "VoteNotKept": _VOTE,
    "VoteNotSaved": _VOTE,
    "AskedAfterVoting": _VOTE,
    "VotedForOutdatedLog": (*_VOTE, *_ACCEPTANCE, *_INDEXES),
    "TermWentBack": (*_VOTE, *_ACCEPTANCE),
    "TermNotSaved": (*_VOTE, *_ACCEPTANCE),
    "OldTermAccepted": (*_VOTE, *_ACCEPTANCE),
    "ReplyTermTooLow": (*_VOTE, *_ACCEPTANCE),
    "CandidateWentOn": (Convention.SENDER_IS_CANDIDATE, *_ACCEPTANCE),
    "AnsweredBeforeSaving/vote": _VOTE,
    "AnsweredBeforeSaving/entry": _ACCEPTANCE,
    "AcceptedOnAnotherLog": (*_ACCEPTANCE, *_INDEXES),
    "AcknowledgedEntryLost": (*_ACCEPTANCE, Convention.FAILURE_REFUSES, *_INDEXES),
    "CommittedWithoutMajority": _COMMIT,
    "CommittedOldTerm": _COMMIT,
    "AppliedUncommitted": _COMMIT,
}
"""By the kind of an objection, or by kind and variant. The other kinds rest on no convention.

Those compare terms, commands or counts, or only one leader's indexes with another's, which all count alike.
"""


class Objections:
    """Those of one Raft group.

    Attributes:
        to_first_leader: The dropped objection to a first leader without an election. Clones can still confirm it.
    """

    def __init__(self, record: Record) -> None:
        self._record = record
        self.to_first_leader: Failure | None = None
        self._dropped: dict[Convention, dict[str, None]] = defaultdict(dict)  # the oracles that made them

    def stands(self, oracle: str, objection: Failure | BehaviourWarning) -> bool:
        """Return whether an objection holds under every reading of the run. If not, its oracle counts as skipped."""
        variant, index = (
            (objection.variant, objection.index) if isinstance(objection, Failure) else ("", None)
        )
        conventions = RESTS_ON.get(f"{objection.kind}/{variant}") or RESTS_ON.get(objection.kind, ())
        subject = Subject(objection.servers, objection.term, index)
        for convention in conventions:
            if not self._is_confirmed(convention, subject):
                self._dropped[convention][oracle] = None
                if convention is Convention.FIRST_LEADER_IS_ELECTED and isinstance(objection, Failure):
                    self.to_first_leader = objection
                return False
        return True

    def on_confirmed(self, convention: Convention) -> None:
        """Note that a side run has confirmed a convention, so that its objections stand after all."""
        del self._dropped[convention]

    def _is_confirmed(self, convention: Convention, subject: Subject) -> bool:
        numbering = self._record.numbering
        if convention is Convention.INDEX_0_IS_NO_ENTRY:
            return not numbering.may_apply_index_0
        if convention is Convention.SNAPSHOT_COUNTS_AS_LOG:
            return subject.log_index not in numbering.unsure_snapshot_ends
        return is_confirmed(convention, self._record.reader, subject)

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """The conventions because of which an objection was dropped, or a clone could not check a save."""
        skipped = {convention: dict(oracles) for convention, oracles in self._dropped.items()}
        for convention in doubted_in_side_runs(self._record.reader):
            skipped.setdefault(convention, {})["saved_first"] = None
        return tuple(
            NotJudged(
                what=convention.wanted,
                instead=convention.seen,
                oracles=tuple(oracles),
                to_find_out=convention.to_find_out,
            )
            for convention, oracles in skipped.items()
        )
