"""A runner looks a Go lab up once, and again when the lab has changed."""

import shutil
import sys
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.setup import go_build
from raftkit.runner.setup.lookups import once_for_each_lab, remembering
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir
from raftkit.worlds.go import find_toolchain

LAB = impls_dir() / "go" / "2022"


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    return Path(shutil.copytree(LAB / "src", tmp_path / "src"))


@pytest.fixture
def go() -> None:
    try:
        find_toolchain()
    except ContractError:
        pytest.skip("no Go toolchain here")


def election_on(lab: Path) -> RunRequest:
    return RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=locate(str(lab)).spec,
        seed=1,
        limits=Limits(),
    )


def count_lookups(implementation: Path, between: Callable[[], object]) -> int:
    """Ask the same question in two tests of a runner."""
    asked: list[str] = []
    look_up = once_for_each_lab(asked.append)
    with remembering(str(implementation)):
        look_up("edition")
    between()
    with remembering(str(implementation)):
        look_up("edition")
    return len(asked)


def append(file: Path, text: str) -> None:
    file.write_text(file.read_text() + text)


def test_an_unchanged_lab_is_looked_up_once(lab: Path) -> None:
    assert count_lookups(lab, lambda: (lab / "raft/raft.go").read_text()) == 1


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(lambda lab: append(lab / "raft/log.go", "\n"), id="a file of the package"),
        pytest.param(lambda lab: append(lab / "raft/config_test.go", "\n"), id="the tester"),
        pytest.param(lambda lab: append(lab / "labgob/labgob.go", "\n"), id="another package"),
        pytest.param(lambda lab: append(lab / "go.mod", "\n"), id="go.mod"),
        pytest.param(lambda lab: (lab / "raft/more.go").write_text("package raft\n"), id="a new file"),
        pytest.param(lambda lab: (lab / "raft/log.go").unlink(), id="a removed file"),
        pytest.param(shutil.rmtree, id="a removed lab"),
    ],
)
def test_a_changed_lab_is_looked_up_again(lab: Path, change: Callable[[Path], object]) -> None:
    assert count_lookups(lab, lambda: change(lab)) == 2


def test_nothing_is_remembered_of_python_or_outside_a_test(lab: Path) -> None:
    assert count_lookups(impls_dir() / "reference", lambda: None) == 2
    asked: list[str] = []
    look_up = once_for_each_lab(asked.append)
    with remembering(str(lab)):
        look_up("edition")
    look_up("edition")
    assert len(asked) == 2


def test_other_arguments_get_their_own_answer(lab: Path) -> None:
    look_up = once_for_each_lab(lambda name, *, race=False: (name, race))
    with remembering(str(lab)):
        answers = [look_up("a"), look_up("b"), look_up("a", race=True)]
    assert answers == [("a", False), ("b", False), ("a", True)]


def test_a_program_that_has_left_the_cache_is_built_again(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(go_build, "_build_once", lambda *_, **__: lab / "removed.world")
    monkeypatch.setattr(go_build, "build", lambda *_, **__: lab / "new.world")
    assert go_build._world_program(locate(str(lab)), RunMode()).name == "new.world"


@pytest.mark.slow
@pytest.mark.usefixtures("go")
def test_the_second_test_of_a_runner_opens_no_file_of_the_lab() -> None:
    first, opened = election_on(LAB), []
    with remembering(first.implementation):
        before = run_and_explain(first)
    is_listening = True  # Python cannot remove a hook

    def note(event: str, arguments: tuple[object, ...]) -> None:
        if is_listening and event == "open":
            opened.append(str(arguments[0]))

    sys.addaudithook(note)
    with remembering(first.implementation):
        again = run_and_explain(replace(first))
    is_listening = False
    assert (again.verdict, again.trace_digest) == (Verdict.PASSED, before.trace_digest)
    assert opened
    assert [name for name in opened if name.endswith((".go", "go.mod"))] == []


@pytest.mark.slow
@pytest.mark.usefixtures("go")
def test_a_runner_child_notices_a_save(lab: Path) -> None:
    request, about = election_on(lab), RunInfo(part="2A", title="", servers=3)
    with closing(RunnerClient()) as child:
        assert child.run(request, about).verdict is Verdict.PASSED
        append(lab / "raft/log.go", "\nvar _ = notDeclared\n")
        with pytest.raises(ContractError, match="notDeclared"):
            child.run(request, about)
