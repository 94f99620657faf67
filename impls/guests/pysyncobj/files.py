"""PySyncObj's three files, kept by the persister: the journal, term and vote, and the snapshot.

The library's own code decides what is written, and in which order. Each write is one save.
"""

import pickle
from collections.abc import Callable
from typing import Any, Self

from pysyncobj import journal
from pysyncobj.config import SERIALIZER_STATE
from pysyncobj.node import Node

from raftkit.contract import Persister

Entry = tuple[bytes, int, int]
"""An entry of the library's log: data, index and term."""
Snapshot = tuple[dict[str, Any], Entry, Entry]
"""The state, its last entry, and the entry before that."""
Piece = tuple[Snapshot, bool, bool]
"""What is sent of a snapshot, and whether it is the first piece and the last one."""


class File:
    """In the place of the library's memory-mapped journal, and of its file for term and vote."""

    def __init__(self, persister: Persister, name: str, content: Any) -> None:
        self.persister, self.name = persister, name
        self.content = self.files().get(name, content)

    def files(self) -> Any:
        return pickle.loads(self.persister.read_raft_state() or pickle.dumps({}))

    def keep(self) -> None:
        self.persister.save_raft_state(pickle.dumps({**self.files(), self.name: self.content}))

    def read(self, offset: int, size: int) -> Any:
        return self.content[offset : offset + size]

    def write(self, offset: int, values: bytes) -> None:
        self.content = self.content[:offset] + values + self.content[offset + len(values) :]
        self.keep()

    def getMeta(self) -> dict[str, Any]:
        return dict(self.content)

    def storeMeta(self, meta: dict[str, Any]) -> None:
        self.content = dict(meta)
        self.keep()


class Dump(File):
    """In the place of the library's serializer, as it works without ``fork``. A snapshot is sent in one piece.

    The service's part of a snapshot is saved apart from the rest, because the service reads it after a restart.
    """

    def __init__(self, persister: Persister, servers: int, voters: Callable[[], list[int]]) -> None:
        super().__init__(persister, "dump", None)
        self.everyone, self.current_voters = list(range(servers)), voters
        self.just_written: int | None = None

    def store(self, state: dict[str, Any], last: Entry, before_last: Entry) -> None:
        state = {**state, "commands": tuple(state["commands"])}
        image = state.pop("image")
        self.content = state, last, before_last
        self.persister.save_state_and_snapshot(pickle.dumps({**self.files(), self.name: self.content}), image)

    def serialize(self, data: tuple[Any, ...], first_to_keep: int) -> None:
        # The library's fourth value is its current members, and always includes this server.
        voters = self.current_voters()
        self.store(data[0] if voters == self.everyone else {**data[0], "voters": voters}, *data[1:3])
        self.just_written = first_to_keep

    def voters(self) -> list[int]:
        return list(self.content[0].get("voters", self.everyone))

    def deserialize(self) -> tuple[Any, ...]:
        state, last, before_last = self.snapshot()
        state.pop("voters", None)
        return state, last, before_last, [Node(str(voter)) for voter in self.voters()]

    def snapshot(self) -> Snapshot:
        state, last, before_last = self.content
        state = {**state, "commands": list(state["commands"]), "image": self.persister.read_snapshot()}
        return state, last, before_last

    def checkSerializing(self) -> tuple[int, int | None]:
        written, self.just_written = self.just_written, None
        return SERIALIZER_STATE.NOT_SERIALIZING if written is None else SERIALIZER_STATE.SUCCESS, written

    def getTransmissionData(self, node: Node) -> Piece | None:
        is_first = is_last = True
        return (self.snapshot(), is_first, is_last) if self.just_written is None else None

    def setTransmissionData(self, piece: Piece | None) -> bool:
        if piece is not None:
            self.store(*piece[0])
        return piece is not None


class FileName:
    """Passes for the journal's name: the library adds '.meta' to it."""

    def __init__(self, persister: Persister) -> None:
        self.persister = persister

    def __add__(self, suffix: str) -> Self:
        return self


journal.ResizableFile = lambda name, defaultContent: File(name.persister, "journal", defaultContent)
journal.MetaStorer = lambda name: File(name.persister, "meta", {})
