"""Log lines and comments at drawn places change nothing else in a trace, and neither the verdict nor the findings."""

import shutil
from pathlib import Path

import pytest
from harmless_edits import PYTHON_TOOLS, ROOT, add_go_lines, events_of, run, with_python_lines
from packages import LAB, needs_go
from raftkit_command import run_raftkit

pytestmark = pytest.mark.slow

PYTHON_RAFT = (
    (ROOT / "bench/ordinary_raft.py")
    .read_text()
    .replace("    def get_state(", "    def _name(self):\n        return self.me\n\n    def get_state(")
    .replace(
        "        reply = AppendEntriesReply()", "        self._name()\n        reply = AppendEntriesReply()"
    )
    .replace(
        "self.votedFor = args.CandidateId\n                self._persist()",
        "self.votedFor = args.CandidateId",
    )
    .replace("random.uniform(0.4, 0.8)", "random.Random(time.time_ns()).uniform(0.4, 0.8)")
)
"""It does not save its vote, so that there is something to find. Its timeouts show if a reading of the clock shifts."""


def assert_same_traces(plain: list[Path], edited: list[Path]) -> None:
    assert plain
    for before, after in zip(plain, edited, strict=True):
        (expected, _), (found, logged) = events_of(before), events_of(after)
        assert logged > 20
        assert found == expected


def run_test(folder: Path, *options: str) -> object:
    """Run a test with restarts, or with ``slow.yaml`` a copy of it that has slow places."""
    suite = (ROOT / "suites/2C.yaml").read_text()
    (folder / "slow.yaml").write_text(f"{suite}\nslow_places: true\n".replace("TestPersist12C", "TestSlow"))
    shutil.rmtree(folder / "traces", ignore_errors=True)
    chosen = ["-k", "TestSlow"] if "slow.yaml" in options else ["TestPersist12C"]
    results = run(folder, "test", "--trace", "traces", *chosen, *options)
    assert ('"event":"held"' in traces_in(folder)[0].read_text()) == ("slow.yaml" in options)
    return results


def traces_in(folder: Path) -> list[Path]:
    return sorted(folder.glob("traces/**/*.jsonl"))


@pytest.mark.sweep(by=[lambda options: "--isolate" in options])
@pytest.mark.parametrize(
    ("seed", "options"), [(1, ["--oracles", "all"]), (2, ["--race"]), (3, ["slow.yaml"]), (4, ["--isolate"])]
)
@pytest.mark.sandbox
def test_in_python(tmp_path: Path, seed: int, options: list[str]) -> None:
    assert "time.time_ns()" in PYTHON_RAFT
    results = []
    for name, source in (("plain", PYTHON_RAFT), ("edited", with_python_lines(PYTHON_RAFT, seed))):
        (tmp_path / name).mkdir()
        (tmp_path / name / "raft.py").write_text(source)
        (tmp_path / name / "tools.py").write_text(PYTHON_TOOLS)
        results.append(run_test(tmp_path / name, "--impl", "raft.py", "--seed", str(seed), *options))
    assert results[0] == results[1]
    assert_same_traces(traces_in(tmp_path / "plain"), traces_in(tmp_path / "edited"))


@pytest.fixture(scope="module")
def go_labs(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, Path]:
    """Both seed their timeouts with the clock, and send in the order of a map, as many labs do."""
    plain = shutil.copytree(
        LAB, tmp_path_factory.mktemp("plain") / "lab", ignore=shutil.ignore_patterns(".raftkit")
    )
    raft = plain / "src/raft/raft.go"
    seeded = "\tfor shift := range map[int64]bool{1: true, 2: true} {\n\t\trand.Seed(time.Now().UnixNano() << shift)\n\t}\n"
    assert "\trf.deadline = time.Now()" in raft.read_text()
    raft.write_text(
        raft.read_text().replace("\trf.deadline = time.Now()", f"{seeded}\trf.deadline = time.Now()")
    )
    edited = shutil.copytree(plain, tmp_path_factory.mktemp("edited") / "lab")
    add_go_lines(edited / "src/raft", seed=1)
    return plain, edited


@pytest.mark.sweep(by=[lambda: "any options"])
@needs_go
@pytest.mark.parametrize("options", [[], ["slow.yaml"], ["--race"]])
def test_in_a_world_of_go(go_labs: tuple[Path, Path], options: list[str]) -> None:
    results = [run_test(lab, "--seed", "2", *options) for lab in go_labs]
    assert results[0] == results[1]
    assert_same_traces(*map(traces_in, go_labs))


@pytest.mark.sweep(by=[lambda: "any options"])
@needs_go
@pytest.mark.parametrize("options", [[], ["--harsh", "--oracles", "lab"], ["--race"]])
def test_in_the_labs_own_tests(go_labs: tuple[Path, Path], options: list[str]) -> None:
    results = [run(lab, "gotest", "TestPersist12C", "--seed", "3", *options) for lab in go_labs]
    assert results[0] == results[1]
    if "--race" not in options:  # its trace would need two more builds
        assert_same_traces(*([trace_of_last_run(lab)] for lab in go_labs))


def trace_of_last_run(lab: Path) -> Path:
    before = set(lab.rglob("TestPersist12C-*.jsonl"))
    done = run_raftkit("logs", "TestPersist12C", cwd=lab)
    assert done.returncode == 0, done.stderr
    (trace,) = set(lab.rglob("TestPersist12C-*.jsonl")) - before
    return trace
