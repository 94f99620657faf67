"""What a sync makes durable, and all that a power loss can leave."""

from random import Random

import pytest
from msgspec.structs import replace

from raftkit.cluster.folders._saved import KEPT_CHANGES, SavedFolder, losses
from raftkit.errors import RunFailed
from raftkit.model import DiskModel
from raftkit.model.files import MOST_BYTES, ROOT, FileChange, FolderImage
from raftkit.model.files import FolderOperation as Op

CREATE = FileChange(Op.CREATE, 2, "a", names=((ROOT, "a", 2),))
SYNC, SYNC_FOLDER = FileChange(Op.SYNC, 2, "a"), FileChange(Op.SYNC, ROOT, ".")
EMPTY = (CREATE, SYNC_FOLDER)


def write(operation: Op, offset: int, data: bytes) -> FileChange:
    return FileChange(operation, 2, "a", offset, data)


def folder_after(model: str, *changes: FileChange) -> SavedFolder:
    folder = SavedFolder(DiskModel(model), FolderImage())
    for line, change in enumerate(changes, 1):
        if change.operation in (Op.SYNC, Op.FAILED_SYNC):
            folder.sync(change, line)
        else:
            folder.add(change, line, 0)
    return folder


def outcomes(model: str, *changes: FileChange) -> set[bytes | None]:
    """What the file ``a`` can hold after a crash; None if it is missing."""
    folder = folder_after(model, *changes)
    images = (folder.saved().image(losses(folder.pending, DiskModel(model), Random(n))) for n in range(200))
    return {each.files.get(2, b"") if "a" in each.folders[ROOT] else None for each in images}


@pytest.mark.parametrize(("model", "left"), [("kill", {b"x"}), ("power", {b"x"}), ("posix", {b"x", None})])
def test_only_posix_needs_the_sync_of_the_folder(model: str, left: set[bytes | None]) -> None:
    assert outcomes(model, CREATE, write(Op.APPEND, 0, b"x"), SYNC) == left
    assert outcomes(model, CREATE, write(Op.APPEND, 0, b"x"), SYNC, SYNC_FOLDER) == {b"x"}


def test_power_cuts_appends_in_order_and_only_at_sectors() -> None:
    appends = write(Op.APPEND, 0, b"x" * 600), write(Op.APPEND, 600, b"y")
    assert outcomes("power", *EMPTY, *appends) == {b"", b"x" * 512, b"x" * 600, b"x" * 600 + b"y"}
    assert outcomes("posix", *EMPTY, *appends) > {b"x", b"x" * 599, bytes(512) + b"x" * 88}


@pytest.mark.parametrize("model", ["power", "posix"])
def test_writes_to_one_sector_keep_their_order(model: str) -> None:
    writes = write(Op.OVERWRITE, 0, b"A"), write(Op.OVERWRITE, 1, b"B")
    assert outcomes(model, *EMPTY, write(Op.APPEND, 0, b"ab"), SYNC, *writes) == {b"ab", b"Ab", b"AB"}


def test_a_second_sync_does_not_write_what_a_failed_one_has_dropped() -> None:
    failed = *EMPTY, write(Op.APPEND, 0, b"x"), replace(SYNC, operation=Op.FAILED_SYNC), SYNC
    assert outcomes("power", *failed) == {b"", b"x"}
    assert outcomes("power", *failed, write(Op.OVERWRITE, 0, b"x"), SYNC) == {b"x"}


def test_the_sync_of_a_range_covers_its_pages() -> None:
    writes = (
        write(Op.APPEND, 0, bytes(8192)),
        SYNC,
        write(Op.OVERWRITE, 9, b"x"),
        write(Op.OVERWRITE, 4096, b"y"),
    )
    folder = folder_after("power", *EMPTY, *writes, replace(SYNC, length=1))
    assert [each.change.data for each in folder.pending] == [b"y"]


def test_old_changes_become_durable() -> None:
    folder = folder_after("power", *EMPTY, *(write(Op.APPEND, n, b"x") for n in range(2000)))
    assert KEPT_CHANGES <= len(folder.pending) <= 2 * KEPT_CHANGES
    assert folder.saved().image({}).files == {2: b"x" * 2000}


@pytest.mark.slow
def test_reports_of_an_isolated_world_are_bounded() -> None:
    assert CREATE.is_valid
    assert not replace(CREATE, names=((ROOT, "../a", 2),)).is_valid
    assert not write(Op.EXTEND, MOST_BYTES + 1, b"").is_valid
    files = [
        (replace(CREATE, node=n, names=((ROOT, str(n), n),)), FileChange(Op.EXTEND, n, "a", MOST_BYTES))
        for n in range(2, 12, 2)
    ]
    with pytest.raises(RunFailed, match="more files than"):
        folder_after("kill", *(change for pair in files for change in pair))
