"""Notices vote requests that have readable names, but from which the oracles still cannot conclude anything.

For example, a field ``type`` may mark a PreVote, so a request with it never counts as a ballot. If all requests have
it, no vote of the run is judged, and a pass must say so.
"""

from collections.abc import Mapping
from typing import Any

from raftkit.model import NotJudged
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.oracles.shared.name_hints import likely_keys, wrong_types
from raftkit.oracles.shared.unreadable_messages import MessageView
from raftkit.trace import RpcSent, Started
from raftkit.trace.messages import (
    REQUEST_FIELDS,
    MessageKind,
    kind_of,
    number,
    parse_vote_request,
    pre_vote_mark,
)

_LOG_END = ("last_log_index", "last_log_term")


class UnclearBallots(TakesByKind):
    """Follows the vote requests, until one is surely a ballot and names the end of its candidate's log.

    Args:
        needs: What each oracle has to see, by its name.
    """

    def __init__(self, needs: Mapping[str, tuple[MessageView, ...]]) -> None:
        self._oracles = tuple(name for name, views in needs.items() if MessageView.BALLOT in views)
        self._doubt = ""
        self._lacking: tuple[str, ...] | None = None  # in the last ballot; None before the first
        self._last_ballot: Any = None
        self._has_leader = self._has_entries = False
        super().__init__({RpcSent: self._on_sent, Started: self._on_started})

    def _on_started(self, event: Started) -> None:
        self._has_entries |= event.accepted

    def _on_sent(self, event: RpcSent) -> None:
        kind = kind_of(event.method)
        self._has_leader |= kind is MessageKind.APPEND_ENTRIES
        if kind is not MessageKind.REQUEST_VOTE:
            return
        if parse_vote_request(event):
            self._lacking = tuple(name for name in _LOG_END if number(event.args, name) is None)
            self._last_ballot = event.args
            if not self._lacking:
                self.on_done()
        elif (mark := pre_vote_mark(event)) is not None:
            self._doubt = f"RequestVote has a field {mark!s:.40}, which may mark it as a PreVote"
        elif (number(event.args, "candidate") or 0) < 0:
            self._doubt = "the candidate in RequestVote is negative"

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """What the oracles could not judge. Without a leader, there may really have been only PreVotes."""
        if self._lacking is None and self._doubt and self._has_leader and self._oracles:
            what = (
                "a RequestVote that names its sender as the candidate; a PreVote needs its own method, or a flag that "
                "is true"
            )
            return (NotJudged(what=what, instead=self._doubt, oracles=self._oracles),)
        # In 2A all logs are empty, so there is nothing to compare, and a lab need not have these fields yet.
        if self._lacking and self._has_entries and "up_to_date" in self._oracles:
            what = f"a RequestVote with {' and '.join(_LOG_END)}"
            instead = (
                f"RequestVote has no integer field that raftkit recognizes as {' or '.join(self._lacking)}"
            )
            likely_names = likely_keys(self._last_ballot, REQUEST_FIELDS[MessageKind.REQUEST_VOTE])
            skipped = NotJudged(
                what=what,
                instead=instead,
                oracles=("up_to_date",),
                missing=self._lacking,
                likely_names=tuple(likely_names.items()),
                wrong_types=wrong_types(self._last_ballot, self._lacking),
            )
            return (skipped,)
        return ()
