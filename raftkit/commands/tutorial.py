"""The labs of the two tutorials: raftkit's own Rafts, each with one common bug planted in it."""

import shutil
from pathlib import Path

from raftkit.commands.new_folder import write_settings
from raftkit.support.paths import impls_dir

_PYTHON_EDITS = (
    # The bug: a leader commits whatever a majority has, also an entry of an earlier term (Figure 8).
    (
        "        if index > self.commit_index and self.log.term_at(index) == self.current_term:\n",
        "        if index > self.commit_index:\n",
    ),
    # The original docstring would give the fix away.
    (
        "commit what a majority has, if it is of our own term (Raft §5.4.2).\n\n"
        "        Figure 8: an entry of an *earlier* term can be on a majority and yet be overwritten, "
        "by a server with a\n"
        "        later last term, for which that majority would vote. "
        "It refuses such a server over an entry of our own.\n"
        "        ",
        "commit what a majority has.",
    ),
    # Reports quote this line, which is too long for a screen of 80 columns.
    ("  # more than half of all servers have at least this much\n", "\n"),
)
_GO_EDITS = (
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


def write_python_tutorial_lab(folder: Path) -> None:
    """Copy the reference Raft, and plant the bug of docs/guides/tutorial.md."""
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(impls_dir() / "reference/raft.py", folder / "raft.py")
    _edit(folder / "raft.py", _PYTHON_EDITS)
    write_settings(folder, impl="raft.py")


def write_tutorial_lab(folder: Path) -> None:
    """Copy the lab of 2022 without its key/value service, and plant the bug of docs/guides/go-tutorial.md."""
    shutil.copytree(impls_dir() / "go/2022/src", folder / "src", ignore=shutil.ignore_patterns("kvraft"))
    # With the course's older line, a Go on PATH could be chosen for its timers, and other seeds would fail.
    (folder / "src/go.mod").write_text("module 6.824\n\ngo 1.23\n", "utf-8")
    _edit(folder / "src/raft/replication.go", _GO_EDITS)
    write_settings(folder, impl="src/raft")


def _edit(file: Path, edits: tuple[tuple[str, str], ...]) -> None:
    text = file.read_text("utf-8")
    for original, edited in edits:
        assert text.count(original) == 1, original
        text = text.replace(original, edited)
    file.write_text(text, "utf-8")
