"""Go labs build for macOS, and get their usual verdicts without /proc and the calls that only Linux has."""

import struct
from dataclasses import replace
from pathlib import Path

import pytest
from imitated_macos import results_on_macos, run_on_macos
from packages import LAB, ROOT, make_package, needs_go
from raftkit_command import run_raftkit
from variants import TICKER, VARIANTS, make_variant

from raftkit.cli.doctor import CONTAINER_COMMAND
from raftkit.contract import locate
from raftkit.model import USUAL_MODE, Clock
from raftkit.runner.gotest.build import build_tests
from raftkit.runner.gotest.labs import find_package
from raftkit.worlds.go import _build, _flags, _go_command, _toolchain, find_toolchain
from raftkit.worlds.go._helpers import build_helper

pytestmark = needs_go

MACH_O_64 = 0xFEEDFACF
CPU_TYPES = {"arm64": 0x0100000C, "amd64": 0x01000007}


@pytest.mark.nightly
@pytest.mark.parametrize("cpu", CPU_TYPES)
@pytest.mark.sweep(by=[lambda: "any processor"])
def test_a_world_and_the_labs_own_tests_build_for_macos(
    cpu: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also the tester of 2026 in one process; and the real clock for one processor, as it needs a library of its own."""
    for root in (LAB / "src", ROOT / "tests" / "commands" / "gotest" / "process_lab" / "src", ROOT):
        build_helper(_toolchain.toolchain_for(root), "reader")  # it runs on this machine
    environment = _go_command._environment() | {"GOOS": "darwin", "GOARCH": cpu}
    monkeypatch.setattr(_go_command, "_environment", lambda: environment)
    programs = []
    for clock in Clock if cpu == "arm64" else [Clock.VIRTUAL]:
        (folder := tmp_path / clock.name).mkdir()
        _build._compile(
            _build._World(locate(str(LAB)), clock, replace_persister=False),
            _build.survey_of(locate(str(LAB)), find_toolchain(), folder),
            folder / "world",
        )
        programs.append(folder / "world")
    for lab in (LAB, ROOT / "tests" / "commands" / "gotest" / "process_lab"):
        (folder := tmp_path / lab.name).mkdir()
        programs.append(build_tests(find_package(str(lab), impls=tmp_path), USUAL_MODE, folder).path)
    for program in programs:
        assert struct.unpack_from("<II", program.read_bytes()) == (MACH_O_64, CPU_TYPES[cpu]), program


@pytest.mark.parametrize(
    ("version", "asks"), [("go1.21.13", False), ("go1.22.12", True), ("go1.23.4", True), ("go1.24.0", False)]
)
def test_an_older_linker_is_asked_for_the_uuid_that_macos_wants(version, asks):
    """Go 1.21 does not know the flag, and from 1.24 on it is the default."""
    toolchain = replace(find_toolchain(), version=version)
    for flags in (_flags.program_flags(toolchain, Clock.VIRTUAL), _flags.debugger_flags(toolchain)):
        (for_linker,) = [flag for flag in flags if flag.startswith("-ldflags=")]
        assert ("-B gobuildid" in for_linker) == asks


@pytest.mark.slow
def test_a_lab_gives_the_same_trace_as_on_linux(tmp_path: Path) -> None:
    def events(run, name: str) -> list[bytes]:
        arguments = ("TestBasicAgree2B", "--impl", str(LAB), "--seed", "1", "--trace", name)
        done = run("test", *arguments, cwd=tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr
        (trace,) = (tmp_path / name).rglob("*.jsonl")
        return trace.read_bytes().splitlines()

    assert events(run_on_macos, "macos") == events(run_raftkit, "linux")


STOPS_TIME = "\tfor i := 0; i < 1; i += 0 {\n\t}\n"


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("code", "options", "kind"),
    [
        pytest.param(STOPS_TIME, (), "BusyLoop", id="hang"),
        pytest.param(STOPS_TIME, ("--cpu-limit", "1s"), "CpuLimit", id="cpu"),
        pytest.param(None, ("--memory-limit", "128MiB"), "MemoryLimitExceeded", id="memory"),
    ],
)
def test_a_world_is_stopped(code: str | None, options: tuple[str, ...], kind: str, tmp_path: Path) -> None:
    variant = VARIANTS["takes-all-memory"]
    lab = make_variant(replace(variant, new=TICKER + code) if code else variant, tmp_path)
    (test,) = results_on_macos("test", variant.test, "--impl", str(lab), *options, cwd=tmp_path).values()
    assert test["failure"]["kind"] == kind
    assert "raft/raft.go:" in str(test["failure"])


ENDINGS = """
// The tests then run on another thread than the one to which the system gives a signal.
func init() { runtime.LockOSThread() }

var n int

func TestPasses2A(t *testing.T) { time.Sleep(100 * time.Second) }

func TestFails2A(t *testing.T) { t.Fatal("no leader") }

func TestSpins2A(t *testing.T) {
	for {
		n++
	}
}

func TestBlocks2A(t *testing.T) {
	var ends [2]int
	syscall.Pipe(ends[:])
	syscall.Read(ends[0], make([]byte, 1))
}

func TestAllocates2A(t *testing.T) {
	var kept [][]byte
	for len(kept) < 32 {
		kept = append(kept, bytes.Repeat([]byte{1}, 1<<24))
	}
	TestBlocks2A(t) // until raftkit has looked
	runtime.KeepAlive(kept)
}
"""


@pytest.mark.nightly
def test_the_labs_own_tests_get_their_verdicts(tmp_path: Path) -> None:
    make_package(tmp_path, ENDINGS, "bytes runtime syscall testing time")
    ended = results_on_macos("gotest", "--impl", ".", "--memory-limit", "128MiB", "-j", "2", cwd=tmp_path)
    assert {name: test["verdict"] for name, test in ended.items()} == {
        "TestPasses2A": "passed",
        "TestFails2A": "failed",
        "TestSpins2A": "timed_out",  # time passes while a loop spins
        "TestBlocks2A": "busy",
        "TestAllocates2A": "failed",
    }
    assert 100 <= ended["TestPasses2A"]["lab_seconds"] < 101
    assert "raft/test_test.go:" in str(ended["TestSpins2A"]["failure"])
    assert ended["TestAllocates2A"]["failure"]["kind"] == "MemoryLimitExceeded"


@pytest.mark.nightly
def test_doctor_and_the_manual_give_the_container_command(tmp_path: Path) -> None:
    assert "docker" not in run_raftkit("doctor", cwd=tmp_path).stdout
    report = run_on_macos("doctor", cwd=tmp_path).stdout
    assert "never been run on a Mac" in " ".join(report.split())
    assert CONTAINER_COMMAND in report
    assert CONTAINER_COMMAND in (ROOT / "docs/reference/go.md").read_text()


@pytest.mark.slow
def test_a_lab_builds_behind_a_symbolic_link(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """On macOS, /tmp and /var are such links."""
    make_package(
        tmp_path / "real", "func TestPasses2A(t *testing.T) { _ = labrpc.Name }\n", "testing ../labrpc"
    )
    (tmp_path / "real/src/go.mod").unlink()
    (tmp_path / "real/src/labrpc").mkdir()
    (tmp_path / "real/src/labrpc/labrpc.go").write_text('package labrpc\n\nconst Name = ""\n')
    (tmp_path / "link").symlink_to("real")
    monkeypatch.setenv("PWD", str(tmp_path / "link" / "src"))
    package = find_package(str(tmp_path / "link"), impls=tmp_path)
    assert build_tests(package, USUAL_MODE, tmp_path).path.is_file()


def test_go_may_lie_in_a_folder_with_a_space(tmp_path: Path) -> None:
    """On macOS, pipx can install into ~/Library/Application Support."""
    go = tmp_path / "go"
    go.write_text("#!/bin/sh\necho '/Application Support/go'\necho 'go1.27.3 X:experiment'\n")
    go.chmod(0o755)
    found = _toolchain._toolchain(str(go))
    assert (found.root, found.version) == (Path("/Application Support/go"), "go1.27.3")
