"""A write-ahead log that survives a power loss. Try to remove a sync, and run `raftkit test disk --disk posix`."""

import os
import pickle
import struct
import zlib
from typing import Any, BinaryIO

HEADER = struct.Struct("<II")
"""The length of a record, and its checksum."""


class WriteAheadLog:
    """A file of records. ``records`` has those that were found at the start."""

    def __init__(self, folder: str) -> None:
        self.folder, self.path = folder, os.path.join(folder, "wal")
        self.file = open(self.path, "a+b")  # noqa: SIM115
        self.file.seek(0)
        data, end, self.records = self.file.read(), 0, []
        while end + HEADER.size <= len(data):
            size, checksum = HEADER.unpack_from(data, end)
            body = data[end + HEADER.size : end + HEADER.size + size]
            if not size or len(body) < size or zlib.crc32(body) != checksum:
                break
            self.records.append(pickle.loads(body))
            end += HEADER.size + size
        self.file.truncate(end)  # a torn record would hide all later ones
        os.fsync(self.file.fileno())  # what was read may not be on the disk yet
        self.sync_folder()

    def append(self, record: Any) -> None:
        """Add a record. It is durable when this returns."""
        write_record(self.file, record)

    def replace(self, record: Any) -> None:
        """Replace all records with one. After a crash, the file has either the old ones or the new one."""
        with open(self.path + ".new", "wb") as file:
            write_record(file, record)
        os.replace(self.path + ".new", self.path)
        self.sync_folder()
        self.file.close()
        self.file = open(self.path, "ab")  # noqa: SIM115

    def sync_folder(self) -> None:
        """Make the file's name durable."""
        descriptor = os.open(self.folder, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


def write_record(file: BinaryIO, record: Any) -> None:
    body = pickle.dumps(record)
    file.write(HEADER.pack(len(body), zlib.crc32(body)) + body)
    file.flush()  # The bug: no sync follows.
