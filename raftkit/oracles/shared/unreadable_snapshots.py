"""Notices a snapshot whose place in the log cannot be read, and names the checks that skip it.

Unlike an unreadable AppendEntries, it casts no doubt on what the oracles conclude from the other messages.
"""

from collections.abc import Collection

from raftkit.model import NotJudged
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.oracles.shared.name_hints import likely_keys
from raftkit.oracles.shared.record import Record
from raftkit.oracles.shared.unknown_messages import READERS_OF_ENTRIES
from raftkit.trace import RpcSent
from raftkit.trace.messages import REQUEST_FIELDS, MessageKind, key_of, kind_of, number, unplaced_payload

_OF_MEMBERS = ("one_change", "members_from_log")
_OF_LOGS = ("commit_safety", "promises_kept", *_OF_MEMBERS)
_OF_TERMS = (
    "election_safety",
    "elected",
    "terms_never_go_back",
    "one_vote",
    "steps_down",
    "terms_in_replies",
)
_OF_HELD_ENTRIES = ("log_matching", "consistency_check", "up_to_date", "saved_first")
_READERS = {
    "term": (*_OF_TERMS, *_OF_LOGS),
    "last_included_index": (*_OF_HELD_ENTRIES, "compaction_frees", *_OF_LOGS),
    "last_included_term": _OF_MEMBERS,
}
"""The oracles that conclude less without each field."""


class UnreadableSnapshots(TakesByKind):
    """Follows the requests, until each field of InstallSnapshot that one of the ``oracles`` needs has been read."""

    def __init__(self, oracles: Collection[str]) -> None:
        self._oracles = oracles
        self._unread = [
            name for name, readers in _READERS.items() if any(each in oracles for each in readers)
        ]
        self._last: RpcSent | None = None
        super().__init__({RpcSent: self._on_sent})

    def _on_sent(self, event: RpcSent) -> None:
        if kind_of(event.method) is not MessageKind.INSTALL_SNAPSHOT:
            return
        self._last = event
        self._unread = [
            name for name in self._unread if number(event.args, name.removeprefix("last_")) is None
        ]
        if not self._unread:
            self.on_done()

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """What the oracles could not judge."""
        if self._last is None or not self._unread:
            return ()
        args, readers = self._last.args, {each for name in self._unread for each in _READERS[name]}
        skipped = NotJudged(
            what=f"an InstallSnapshot with {' and '.join(self._unread)}",
            instead=f"InstallSnapshot has no integer field that raftkit recognizes as {' or '.join(self._unread)}",
            oracles=tuple(name for name in self._oracles if name in readers),
            missing=tuple(name for name in self._unread if type(args) is dict and key_of(args, name) is None),
            likely_names=tuple(likely_keys(args, REQUEST_FIELDS[MessageKind.INSTALL_SNAPSHOT]).items()),
        )
        return (skipped,)


class UnplacedPayloads(TakesByKind):
    """Follows the requests, until an AppendEntries has data that raftkit cannot place."""

    def __init__(self, oracles: Collection[str], record: Record) -> None:
        self._oracles = tuple(name for name in oracles if name in READERS_OF_ENTRIES)
        self._record = record
        self._key: object = None
        super().__init__({RpcSent: self._on_sent})

    def _on_sent(self, event: RpcSent) -> None:
        call = self._record.calls[event.call]
        if call.may_bring_data and call.is_append:
            self._key = unplaced_payload(event.args)
            self.on_done()

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """What the oracles could not judge."""
        if self._key is None or not self._oracles:
            return ()
        instead = f"an AppendEntries has {self._key!s:.40}, so it may carry a snapshot as well as entries"
        what = "an AppendEntries with only entries; or with a snapshot whose last_included_index is prev_log_index"
        return (NotJudged(what=what, instead=instead, oracles=self._oracles),)
