"""The lab of docs/guides/tutorial.md: raftkit's own Go lab, with one common bug planted in it."""

import shutil
from pathlib import Path

from raftkit.support.paths import impls_dir

_EDITS = (
    # The bug: a follower truncates its log without comparing terms, so a late request deletes newer entries.
    ("for offset, entry := range args.Entries", "for offset := range args.Entries"),
    (
        "\t\tif index <= rf.log.last() && rf.log.term(index) == entry.Term {\n"
        "\t\t\tcontinue // Figure 2: what is there already stays, and so does what follows it\n"
        "\t\t}\n",
        "",
    ),
    # Such a follower refuses the same request for ever. If the leader repeated it without a pause, one failing test
    # of 2C would take a minute. This leader, which is just as correct, waits for the next heartbeat.
    (
        "\tif isAwaited && isAnswered && rf.nextIndex[peer] <= rf.log.last() {\n",
        "\thasMoved := args.PrevLogIndex != rf.nextIndex[peer]-1\n"
        "\tif isAwaited && (reply.Success || hasMoved) && rf.nextIndex[peer] <= rf.log.last() {\n",
    ),
)


def write_tutorial_lab(folder: Path) -> None:
    """Copy the lab of 2022, with its tests but without its key/value service, and plant the bug."""
    shutil.copytree(impls_dir() / "go/2022/src", folder / "src", ignore=shutil.ignore_patterns("kvraft"))
    # With the course's older line, a Go on PATH could be chosen for its timers, and other seeds would fail.
    (folder / "src/go.mod").write_text("module 6.824\n\ngo 1.23\n", "utf-8")
    file = folder / "src/raft/replication.go"
    text = file.read_text("utf-8")
    for original, edited in _EDITS:
        assert text.count(original) == 1, original
        text = text.replace(original, edited)
    file.write_text(text, "utf-8")
