"""What a Go process leaves when it is stopped names the goroutine that matters."""

from io import BytesIO
from pathlib import Path

import pytest

from raftkit.model import Limits, Verdict
from raftkit.worlds.go._crash_dump import CrashDump, died, read_dump

DUMP = """SIGQUIT: quit

goroutine 4 [sleep]:
time.Sleep(0x1)
raft.(*Raft).ticker(0x1)
\t{root}/raft.go:10 +0x1

goroutine 9 [{state}]:
raft.(*Raft).AppendEntries(0x1)
\t{root}/raft.go:20 +0x1
"""


@pytest.mark.parametrize("state", ["running", "runnable", "runnable, locked to thread"])
def test_a_goroutine_that_could_run_is_named_before_those_that_wait(tmp_path: Path, state: str) -> None:
    """On a busy machine the one that loops may just have been interrupted."""
    (tmp_path / "raft.go").touch()
    dump = read_dump(BytesIO(DUMP.format(root=tmp_path, state=state).encode()), tmp_path)
    assert dump.place.endswith("raft.go:20")


@pytest.mark.parametrize(
    ("innermost", "name"),
    [
        ("6.824/raft.(*Raft).entry(...)", "(*Raft).entry"),
        ("example.edu/my.lab/raft.min({0x1, 0x2}, 0x3)", "min"),
    ],
)
def test_a_panic_names_the_function_as_its_file_does(innermost: str, name: str) -> None:
    dump = CrashDump(
        server=1, what="panic: no", place="/lab/raft.go:7", stack=f"{innermost}\n    /lab/raft.go:7"
    )
    assert died(2, dump, Limits()).failure.observed == f"Panic in {name}"


VIEW = "raftkit.invalid/driver.view({0x1, 0x2})\n\t/cache/driver/view.go:30 +0x1\n"
RECORDER = "0.invalid/raftkit_recording/recorder.Enter({0x1, 0x2})\n\t/cache/recorder/threads.go:150 +0x1\n"
CALL = "raftkit.invalid/driver.(*server).call(0x1)\n\t/cache/driver/server.go:274 +0x1\n"
LAB = "raft.(*Raft).ticker(0x1)\n\tROOT/raft.go:10 +0x1\n"


@pytest.mark.parametrize(
    ("what", "stack", "verdict"),
    [
        ("panic: runtime error", VIEW + CALL + LAB, Verdict.ERROR),
        ("panic: runtime error", RECORDER + LAB, Verdict.ERROR),
        ("panic: the arguments cannot be sent", CALL + LAB, Verdict.CRASHED),
        ("panic: runtime error", LAB + VIEW + LAB, Verdict.CRASHED),
        ("fatal error: stack overflow", RECORDER + LAB, Verdict.CRASHED),
    ],
    ids=["view", "recorder", "misuse", "called by an observer", "recursion"],
)
def test_only_a_panic_of_an_observer_is_raftkits(
    tmp_path: Path, what: str, stack: str, verdict: Verdict
) -> None:
    (tmp_path / "raft.go").touch()
    text = f"{what}\n\ngoroutine 9 [running]:\n{stack}".replace("ROOT", str(tmp_path))
    assert died(2, read_dump(BytesIO(text.encode()), tmp_path), Limits()).verdict is verdict
