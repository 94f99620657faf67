"""An invented edition with renamed folders or functions needs one row, and nothing else."""

import os
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from packages import LAB, ROOT, needs_go

from raftkit.commands.grade.course_tests.handout import find_handout
from raftkit.contract import edition_of, locate, service_naming
from raftkit.course import editions
from raftkit.model import RunMode
from raftkit.runner.gotest.build import _options, daemons_of
from raftkit.runner.gotest.labs import find_package, labs_beside, names_a_lab
from raftkit.support.paths import impls_dir
from raftkit.worlds.go import put_taps
from raftkit.worlds.go._cache import BuildInputs

pytestmark = pytest.mark.slow

ROW = """
from dataclasses import replace
from raftkit.course.editions import EDITIONS
EDITIONS[2099] = replace(
    EDITIONS[2026], year=2099, fits=lambda lab: lab.has("/judge"), part_names={f"2{part}": f"7{part}" for part in "ABCD"},
    service_names={"3A": "8A", "3B": "8B"},
    folders=dict(raft="consensus", kvraft="store", rsm="store/machine", tester="judge", kvtest="checks", rpc="single/rpc"),
)
"""
RENAMED = {"raft1": "consensus", "kvraft1": "store", "store/rsm": "store/machine", "tester1": "judge", "kvtest1": "checks", "kvsrv1": "single"}  # fmt: skip


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    """The lab of 2025 with other folders, a test for each lab, and a copy of its Raft that must be passed over."""
    source = shutil.copytree(impls_dir() / "go/2025/src", tmp_path / "lab/src")
    for old, new in RENAMED.items():
        (source / old).rename(source / new)
        for file in source.rglob("*.go"):
            file.write_text(file.read_text().replace(f'"6.5840/{old}', f'"6.5840/{new}'))
    shutil.copytree(source / "consensus", source / "attempt")
    for folder, name in (("consensus", "raft"), ("store", "kvraft"), ("store/machine", "rsm")):
        (source / folder / "a_test.go").write_text(
            f'package {name}\nimport "testing"\nfunc TestOf{name}(t *testing.T) {{}}\n'
        )
    return source.parent


def test_its_labs_are_found(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert not names_a_lab("store")
    monkeypatch.setitem(editions.EDITIONS, 2099, editions.Edition())  # so that the row is removed afterwards
    exec(ROW, {})
    raft, service = locate(str(lab)), locate(str(lab), service=True).service
    assert service is not None
    assert (raft.module, service.code.module) == ("6.5840/consensus", "6.5840/store")
    assert (edition_of(raft).part_names["2A"], service_naming(service)["3A"]) == ("7A", "8A")
    beside = labs_beside(find_package(str(lab), impls=impls_dir()))
    assert {name: each.path for name, each in beside.items()} == {
        "rsm": "6.5840/store/machine",
        "kvraft": "6.5840/store",
    }
    assert names_a_lab("store")


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["test TestInitialElection7A", "test TestBasic8A", "gotest kvraft"])
def test_its_labs_run(lab: Path, command: str) -> None:
    (lab.parent / "sitecustomize.py").write_text(ROW)  # each process of the command needs the row
    done = subprocess.run(
        [sys.executable, "-m", "raftkit", *command.split(), "--seed", "1", "-j", "1"],
        cwd=lab,
        env=os.environ | {"PYTHONPATH": str(lab.parent)},
        capture_output=True,
        text=True,
    )
    assert (done.returncode, "1 passed" in done.stdout) == (0, True), done.stdout + done.stderr


def copy_with(lab: Path, folder: Path, old: str, new: str) -> Path:
    for file in shutil.copytree(lab, folder).rglob("*.go"):
        file.write_text(file.read_text().replace(old, new))
    return folder


def add_row(monkeypatch: pytest.MonkeyPatch, renamed: dict[str, str]) -> None:
    monkeypatch.setitem(editions.EDITIONS, 2099, replace(editions.EDITIONS[2026], renamed=renamed))


@needs_go
def test_its_servers_programs_are_built_watched_and_handed_out(tmp_path, monkeypatch) -> None:
    lab = copy_with(ROOT / "tests/commands/gotest/process_lab", tmp_path / "lab", "InitDaemon", "RunServer")
    package, program = find_package(str(lab), impls=impls_dir()), lab / "src/main/raft1d.go"
    assert daemons_of(package, isolate=False) == []
    add_row(monkeypatch, {"InitDaemon": "RunServer"})
    assert daemons_of(package, isolate=False) == [program]
    assert program in map(Path, package.source(isolate=False).inputs())
    handout = find_handout("lab", tmp_path)
    assert handout._is_for_tests(handout._reader.file(program))


@needs_go
def test_a_renamed_function_of_its_network_takes_time_and_is_tapped(tmp_path, monkeypatch) -> None:
    lab = copy_with(LAB, tmp_path / "lab", "Enable(", "SetLink(")

    def first_line() -> str:
        package = find_package(str(lab), impls=impls_dir())
        survey = package.source(isolate=False).survey(tmp_path, BuildInputs())
        seen, _ = survey.overlay(tmp_path)
        _options(RunMode(), package, survey, seen, lambda *build: put_taps(*build, locate(str(lab))))
        return seen.read(lab / "src/labrpc/network.go").partition(") SetLink(")[2].splitlines()[0]

    assert "raftkit" not in first_line()
    add_row(monkeypatch, {"Network.Enable": "Network.SetLink"})
    line = first_line()
    assert ('raftkit_taps.Network("Enable"' in line, ".NetworkChanges()" in line) == (True, True)
