"""``raftkit new --adapter``, and what an adapter is told: all mismatches at once, and the parts that it lacks."""

from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.contract import edition_of, locate
from raftkit.errors import ContractError
from raftkit.model import NO_SAVING, NO_SNAPSHOTS, USUAL_MODE, Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.setup.go_build import check_go
from raftkit.suite import find_tests, suites_dir
from raftkit.worlds.go import find_toolchain
from raftkit.worlds.python import check_implementation


def has_go() -> bool:
    try:
        return find_toolchain() is not None
    except ContractError:
        return False


needs_go = pytest.mark.skipif(not has_go(), reason="Go is not installed")
LANGUAGES = ["python", pytest.param("go", marks=needs_go)]
DECLARE = {"python": ("# # raftkit:", "# raftkit:"), "go": ("// //raftkit:", "//raftkit:")}


def new(folder: Path, language: str, *changes: tuple[str, str]) -> Path:
    assert run(["new", "--adapter", *(["--go"] if language == "go" else []), str(folder / "mine")]) == 0
    file = locate(str(folder / "mine")).path
    for old, changed in changes:
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, changed))
    return file


def result_of(file: Path, name: str, mode: RunMode = USUAL_MODE) -> Result:
    (test,) = find_tests([name], suites_dir=suites_dir())
    return run_and_explain(
        RunRequest(suite=test.suite, test=name, implementation=str(file), seed=1, limits=Limits(), mode=mode)
    )


@pytest.mark.slow
@pytest.mark.parametrize("language", LANGUAGES)
def test_it_passes_as_it_is(tmp_path: Path, language: str) -> None:
    result = result_of(new(tmp_path, language), "TestSnapshotAllCrash2D")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ()), result.reason


@pytest.mark.nightly
@needs_go
def test_slow_timers_in_go_pass_with_a_clock_factor(tmp_path: Path) -> None:
    slow = new(tmp_path, "go", ("50*time.Millisecond", "time.Second"))
    assert result_of(slow, "TestReElection2A").failure.kind == "NoLeader"
    first, second = (result_of(slow, "TestPersist12C", replace(USUAL_MODE, clock_factor=20)) for _ in "12")
    assert (first.verdict, first.trace_digest) == (Verdict.PASSED, second.trace_digest)


@pytest.mark.parametrize("language", LANGUAGES)
def test_only_declared_parts_are_missing(tmp_path: Path, language: str) -> None:
    file = new(tmp_path, language)
    assert not edition_of(locate(str(file))).missing
    file.write_text(file.read_text().replace(*DECLARE[language]))
    assert edition_of(locate(str(file))).missing == {"saving", "snapshots"}


@pytest.mark.parametrize(
    ("test", "kind"), [("TestPersist12C", NO_SAVING), ("TestSnapshotBasic2D", NO_SNAPSHOTS)]
)
def test_a_missing_part_is_not_applicable(tmp_path: Path, test: str, kind: str) -> None:
    result = result_of(new(tmp_path, "python", DECLARE["python"]), test)
    assert (result.verdict, result.failure.kind) == (Verdict.NOT_APPLICABLE, kind)


@pytest.mark.slow
def test_a_lossy_network_needs_no_saving(tmp_path: Path) -> None:
    file = new(tmp_path, "python", DECLARE["python"], ("self.wal.append", "slice"))
    for test in ("TestUnreliableAgree2C", "TestFigure8Unreliable2C"):
        assert result_of(file, test, RunMode()).verdict is Verdict.PASSED


@pytest.mark.slow
def test_a_pass_says_that_order_was_assumed_but_never_fails_for_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    file = new(tmp_path, "python", ("transport_keeps_order = False", ""))
    monkeypatch.chdir(tmp_path)
    assert run(["test", "TestBasicAgree2B", "--impl", str(file), "-j", "1", "-q", "--fail-on-warnings"]) == 0
    told = capfd.readouterr().out
    assert "late and repeated messages were not tested" in told
    assert "transport_keeps_order = False" in told
    assert "only if you add --fail-on-warnings" not in told


@pytest.mark.slow
def test_a_missing_part_earns_no_points_and_needs_no_decision(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    new(tmp_path / "class", "python", DECLARE["python"])
    (tmp_path / "rubric.yaml").write_text("title: Lab\nseeds: 1\nparts:\n  2D: {points: 20}\n")
    monkeypatch.chdir(tmp_path)
    assert run(["grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "--trust", "-j", "1"]) == 0
    assert " 0 of 20" in capfd.readouterr().out


@pytest.mark.slow
def test_the_last_line_names_the_missing_parts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    file = new(tmp_path, "python", DECLARE["python"], ("self.wal.append", "slice"))
    monkeypatch.chdir(tmp_path)
    assert (
        run(["test", "TestBasicAgree2B", "2C", "2D", "-k", "not Unreliable", "--impl", str(file), "-j", "1"])
        == 0
    )
    assert "PASS  1 passed, not applicable: saving and snapshots" in capfd.readouterr().out
    assert run(["test", "2D", "--impl", str(file)]) != 0, "nothing was tested"


def test_an_unknown_part_is_refused(tmp_path: Path) -> None:
    file = new(tmp_path, "python", DECLARE["python"], ("snapshots saving", "elections"))
    with pytest.raises(ContractError, match="'elections' is not a part that can be missing"):
        edition_of(locate(str(file)))


def test_all_mismatches_of_a_python_adapter_are_named(tmp_path: Path) -> None:
    changes = ("def tick(", "async def tick("), ("sender: int, ", ""), ("def state(", "def role(")
    with pytest.raises(ContractError) as refusal:
        check_implementation(str(new(tmp_path, "python", *changes, ("def propose(", "def submit("))))
    for words in (
        "4 ways",
        "tick is async",
        "call Raft.step",
        "no method state",
        "no method propose",
        "--adapter",
    ):
        assert words in str(refusal.value)


@pytest.mark.parametrize(
    "changes",
    [
        pytest.param([("def propose(", "def later(")], id="only-elections"),
        pytest.param(
            [("def tick(", "def beat("), ("self.wal = Write", "self.tick = self.beat; self.wal = Write")],
            id="assigned",
        ),
    ],
)
def test_an_adapter_that_can_run_is_not_refused(tmp_path: Path, changes: list[tuple[str, str]]) -> None:
    file = new(tmp_path, "python", *changes)
    assert check_implementation(str(file)) == str(file)


@pytest.mark.slow
@needs_go
def test_all_mismatches_of_a_go_adapter_are_named(tmp_path: Path) -> None:
    file = new(
        tmp_path, "go", (") Flush()", ") Ready()"), (") State()", ") Role()"), (") Tick()", ") Tick(n int)")
    )
    with pytest.raises(ContractError) as refusal:
        check_go(locate(str(file)))
    for words in ("method Flush", "no method State", "cannot call Tick(n int)", "new --adapter --go"):
        assert words in str(refusal.value)


@pytest.mark.slow
@needs_go
def test_all_mismatches_of_a_go_package_are_named(tmp_path: Path) -> None:
    (tmp_path / "go.mod").write_text("module mine\n")
    (tmp_path / "raft").mkdir()
    (tmp_path / "raft/raft.go").write_text(
        "package raft\n\ntype Raft struct {\n\tid int\n}\n\ntype ApplyMsg struct {\n\tData []byte\n}\n\n"
        "func Make(id int) *Raft { return &Raft{id} }\n\nfunc (r *Raft) Start() {}\n"
    )
    with pytest.raises(ContractError) as refusal:
        check_go(locate(str(tmp_path)))
    for words in (
        "4 ways",
        "no function Make",
        "no field",
        "call Start()",
        "no method GetState",
        "--adapter --go",
    ):
        assert words in str(refusal.value)
