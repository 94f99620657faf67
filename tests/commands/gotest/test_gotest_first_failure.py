"""The last screen, the page and the commands that open a failure agree on which one is first."""

import re
import shutil
from pathlib import Path

import pytest
from packages import LAB, gotest, make_package, needs_go
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.sessions.batch.views.live_page import LivePage
from raftkit.sessions.saved.lookup import find_failure

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

ONE_PANIC_IN_TWO_TESTS = [
    ("replication.go", "PrevLogIndex > rf.log.last() {", "PrevLogIndex > rf.log.last()+1 {")
]
TWO_BUGS = [
    (
        "raft.go",
        "\treturn rf.log.last(), rf.cur",
        "\trf.commitUpTo(rf.log.last())\n\treturn rf.log.last(), rf.cur",
    ),
    ("raft.go", "rf.log.at(index).Command", "rf.log.Entries[index].Command"),
]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("edits", "tests"),
    [
        (ONE_PANIC_IN_TWO_TESTS, ["TestPersist22C", "TestFigure82C"]),
        (TWO_BUGS, ["TestSnapshotBasic2D", "TestSnapshotAllCrash2D"]),
    ],
)
def test_all_open_the_failure_of_the_last_screen(edits, tests, tmp_path, monkeypatch, capsys):
    """In both labs, the test that runs first is the later one in the alphabet."""
    monkeypatch.chdir(shutil.copytree(LAB, tmp_path / "lab") / "src/raft")
    for file, old, new in edits:
        assert old in Path(file).read_text()
        Path(file).write_text(Path(file).read_text().replace(old, new))
    pages = []
    monkeypatch.setattr(LivePage, "show", lambda _, state: pages.append(state))
    assert run(["gotest", *tests, "--seed", "1", "-j", "1", "--page"]) == 1
    shown = re.findall(r"repeat +raftkit gotest (\w+)", capsys.readouterr().out)[-1]

    assert (pages[-1].done, pages[-1].failed) == (2, 2)
    assert pages[-1].problems[0].folder.name == f"{shown}-1"
    assert [(test.runs, test.failed) for test in pages[-1].tests] == [(1, 1), (1, 1), (2, 2)]
    assert {"seen", "code"} <= {row.label for row in pages[-1].problems[0].rows}
    assert (pages[-1].verdict, {state.verdict for state in pages[:-1]}) == ("FAIL", {""})
    assert any(state.is_explaining for state in pages)
    assert find_failure().case == f"{shown}-1"  # as replay and debug ask
    assert run_raftkit("why").stdout.startswith(f"{shown}  seed 1")
    assert f"/{shown}-1/" in run_raftkit("timeline").stdout


def test_the_last_screen_shows_a_kept_failure_and_names_a_folder_of_the_users_choice(tmp_path):
    tests = "".join(f"func Test{name}(t *testing.T) {{ fail(t) }}\n" for name in "DCBA")
    make_package(tmp_path, tests + 'func fail(t *testing.T) { t.Fatal("no") }\n')
    printed = gotest(tmp_path, "--keep", "few", "-o", "out", "-j", "1").stdout
    assert re.findall(r"repeat +raftkit gotest (\w+)", printed)[-1] == "TestD"
    assert "`raftkit why out/Test" in printed
    assert run_raftkit("why", "out", cwd=tmp_path).stdout.startswith("TestD ")
