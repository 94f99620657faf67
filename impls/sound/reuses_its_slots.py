"""The log reuses its buffer: a cut only lowers the count of its entries.

So the list may have old entries behind the log's end. Nothing reads them, and they are not saved.
"""

from collections.abc import Sequence

import msgspec
from reference import Entry, Log
from reference import Raft as Reference


class Buffer(Log):
    def __init__(self, base_index: int, base_term: int, entries: Sequence[Entry]) -> None:
        self.count = 0
        super().__init__(base_index, base_term, entries)

    @property
    def last_index(self) -> int:
        return self.base_index + self.count

    def append(self, entries: Sequence[Entry]) -> None:
        self.entries[self.count : self.count + len(entries)] = entries
        self.count += len(entries)

    def truncate(self, index: int) -> None:
        self.count = index - self.base_index - 1

    def compacted(self, index: int) -> Log:
        return Buffer(index, self.term_at(index), self.between(index + 1, self.last_index))

    @property
    def encoded(self) -> msgspec.Raw:
        return msgspec.Raw(msgspec.msgpack.encode(self.entries[: self.count]))


class Raft(Reference):
    def _restore(self) -> None:
        super()._restore()
        self.log = Buffer(self.log.base_index, self.log.base_term, self.log.entries)

    def _install(self, index: int, term: int, data: bytes) -> None:
        super()._install(index, term, data)
        self.log = Buffer(index, term, self.log.between(index + 1, self.log.last_index))
