"""All labs share one compiled recorder, and it does not disturb how a lab's packages are initialized."""

import json
from pathlib import Path
from tempfile import mkdtemp
from uuid import uuid4

import pytest
from variants import LIMITS, ROOT, copy_lab, needs_go

from raftkit.contract import locate
from raftkit.model import Layer, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.gotest import build
from raftkit.runner.gotest.build import build_tests
from raftkit.runner.gotest.labs import find_package, raft_beside
from raftkit.runner.gotest.tapped_build import build_with_taps
from raftkit.runner.side_runs.collector import record
from raftkit.worlds.go import _build, build_instrumented
from raftkit.worlds.go._isolated_build import run_helper
from raftkit.worlds.sandbox import isolation_here

pytestmark = [pytest.mark.slow, needs_go]

ISOLATED = pytest.mark.skipif(not isolation_here().files, reason="no isolation")


def build_for_test(lab: Path, *, isolate: bool) -> None:
    build_instrumented(locate(str(lab)), isolate=isolate)


def build_for_gotest(lab: Path, *, isolate: bool) -> Path:
    package = find_package(str(lab), impls=ROOT / "impls")
    mode = RunMode(isolate=isolate)
    program, _ = build_with_taps(package, mode, raft_beside(package), lab.parent, Layer.RAFT)
    return program.path


def add_statement(lab: Path) -> None:
    """A new statement changes the recorder's tables. The random name is in them, so no cache has seen these."""
    lock = f"lock{uuid4().hex}"
    with (lab / "src/raft/raft.go").open("a") as file:
        file.write(f"\nvar {lock} sync.Mutex\n\nfunc take{lock}() {{ {lock}.Lock() }}\n")


@pytest.fixture
def compiled(monkeypatch) -> set[str]:
    """The import paths of the packages that Go has compiled in the builds of labs."""
    packages, run_build = set(), _build.run_build

    def run_and_note(command, survey, *arguments):
        graph = survey.folder / "actions.json"
        result = run_build([*command[:2], f"-debug-actiongraph={graph}", *command[2:]], survey, *arguments)
        for action in json.loads(graph.read_text()):
            if action["Mode"] == "build" and action.get("Cmd"):  # a cached package needs no command
                packages.add(action["Package"])
        return result

    monkeypatch.setattr(_build, "run_build", run_and_note)
    monkeypatch.setattr(build, "run_build", run_and_note)
    return packages


@pytest.mark.same_path
@pytest.mark.parametrize(
    ("build_lab", "expected"),
    [
        (build_for_test, {"6.824/raft", "6.824/raftkit_world"}),
        (build_for_gotest, {"6.824/raft", "6.824/raft_test", "6.824/raft.test"}),
    ],
    ids=["test", "gotest"],
)
def test_after_an_edit_only_the_raft_and_its_importers_are_compiled(build_lab, expected, compiled, tmp_path):
    lab = copy_lab(tmp_path)
    build_lab(lab, isolate=False)
    compiled.clear()
    add_statement(lab)
    build_lab(lab, isolate=False)
    assert compiled == expected


@pytest.mark.nightly
@pytest.mark.parametrize("isolate", [False, pytest.param(True, marks=ISOLATED)])
@pytest.mark.parametrize("build_lab", [build_for_test, build_for_gotest], ids=["test", "gotest"])
def test_a_new_lab_compiles_only_packages_of_its_own_module(build_lab, isolate, compiled, tmp_path):
    if not isolate:  # an isolated build fills the shared cache before it starts
        build_lab(copy_lab(tmp_path / "first"), isolate=False)
        compiled.clear()
    lab, module = copy_lab(tmp_path), f"lab{uuid4().hex}"
    for file in [lab / "src/go.mod", *lab.rglob("*.go")]:
        file.write_text(file.read_text().replace("6.824", module).replace("\ngo 1.15\n", "\ngo 1.22\n"))
    build_lab(lab, isolate=isolate)
    assert f"{module}/raft" in compiled
    assert [path for path in compiled if not path.startswith(f"{module}/")] == []
    assert [path for path in compiled if path.endswith(("/recorder", "/taps"))] == []


CALLS_AT_START = """package raft

type color int

const (
	red color = iota
	green
)

var initial = opposite(red)

func init() { initial = opposite(initial) }

func opposite(given color) color {
	if given == red {
		return green
	}
	return red
}
"""


@pytest.mark.nightly
@pytest.mark.same_path
def test_a_lab_may_call_its_functions_while_it_is_initialized(tmp_path):
    lab = copy_lab(tmp_path)
    (lab / "src/raft/colors.go").write_text(CALLS_AT_START)
    suite, spec = str(ROOT / "suites/2A.yaml"), locate(str(lab)).spec
    request = RunRequest(
        suite=suite, test="TestInitialElection2A", implementation=spec, seed=1, limits=LIMITS
    )
    result, recording = record(request)
    assert result.verdict is Verdict.PASSED
    assert recording.records


@pytest.mark.nightly
@pytest.mark.same_path
def test_the_taps_do_not_change_the_order_of_initialization(tmp_path):
    """Package second is ready together with labrpc, but has no taps. It overtakes if labrpc waits for them."""
    lab = copy_lab(tmp_path)
    source = lab / "src"
    (source / "second").mkdir()
    imports = "".join(
        f'import _ "{path}"\n' for path in ("6.824/labgob", "log", "math/rand", "6.824/raftkit_timing")
    )
    for name in ("labrpc", "second"):
        text = f'package {name}\n\n{imports}\nfunc init() {{ println("initialized", "{name}") }}\n'
        (source / name / "order.go").write_text(text)
    (source / "raft/order.go").write_text(
        'package raft\n\nimport _ "6.824/second"\n\nfunc init() { panic("end") }\n'
    )
    (source / "raft/colors.go").write_text(CALLS_AT_START)

    def order_in(program: Path) -> list[str]:
        _, said = run_helper(program, [], {}, tmp_path, 60, isolate=False)
        assert "panic: end" in said
        return [line.split()[-1] for line in said.splitlines() if "initialized " in line]

    plain = build_tests(find_package(str(lab), impls=ROOT / "impls"), RunMode(), Path(mkdtemp(dir=tmp_path)))
    assert order_in(plain.path) == order_in(build_for_gotest(lab, isolate=False)) == ["labrpc", "second"]
