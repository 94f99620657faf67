"""A power loss keeps only one of two changes that belong together."""

import pytest
from stories import Story

from raftkit.explain.files.causes import lost
from raftkit.model.files import (
    CrashedFolder,
    FileChange,
    FolderImage,
    FolderMoment,
    FolderOperation,
    MadeChange,
)
from raftkit.trace import Persisted
from raftkit.trace.history import RunHistory


def append(story: Story, node: int, path: str) -> MadeChange:
    at_ns = story.now
    story.add(Persisted(at_ns, 0, 0, None, FolderOperation.APPEND, path, bytes=3))
    return MadeChange(FileChange(FolderOperation.APPEND, node, path, data=b"abc"), len(story.events), at_ns)


@pytest.mark.parametrize(
    ("which", "advice"),
    [("first", "sync the first change before the second"), ("second", "write a new file")],
)
def test_a_sync_between_them_is_advised_only_if_the_first_is_lost(which, advice):
    story = Story()
    changes = {"first": append(story, 1, "log"), "second": append(story, 2, "index")}
    files = FolderMoment(FolderImage(), list(changes.values()), len(story.events))
    crash = CrashedFolder(0, 1, story.now, files, left={changes[which].line: []}, cut_off=[])
    cause = lost(RunHistory(story.crash(0).events), crash, changes[which])
    assert (cause.name, cause.servers) == ("file_wrong_order", (0,))
    assert cause.text.startswith("S0 appended 3 B to log at ")
    assert ", and appended 3 B to index. " in cause.text
    assert f"lost only the {which}" in cause.text
    assert cause.advice.startswith(advice)
    assert cause.step is story.events[changes[which].line - 1]
