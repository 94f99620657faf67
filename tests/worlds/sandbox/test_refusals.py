"""Where isolation does not hold, each command that would isolate refuses, and no code of the implementation runs."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from container import CAN_IMITATE, in_container
from raftkit_command import run_raftkit

from raftkit.course.go.command import packaged_go

ROOT = Path(__file__).parents[3]
LAB = ROOT / "impls/go/2022"
ONE_RUN = ("TestBasicAgree2B", "--impl", "class/ada/raft.py", "--seed", "1", "-j", "1")
GRADE = ("grade", "class", "--rubric", "rubric.yaml", "-o", "grades")

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not CAN_IMITATE, reason="this needs Linux")]
needs_go = pytest.mark.skipif(not packaged_go(), reason="this needs Go")


def marking(mark):
    """Return code that leaves a mark whenever it runs outside the sandbox."""
    return f"""
def _leave_mark():
    from raftkit.contract import log
    import_ = type(log).info.__globals__["__builtins__"]["__import__"]
    guarded = import_("raftkit.simulator._audit_hook", fromlist=["_guarded"])._guarded
    before = guarded.copy()
    guarded.clear()
    try:
        import_("posix").mkdir({str(mark)!r})
    except OSError:
        pass
    guarded.update(before)
_leave_mark()
"""


@pytest.fixture
def folder(tmp_path):
    """It has a rubric, and a class whose one Raft fails, and leaves a mark if it is not isolated."""
    (tmp_path / "class/ada").mkdir(parents=True)
    mutant = (ROOT / "impls/mutants/applies_twice.py").read_text()
    shutil.copyfile(ROOT / "impls/reference/raft.py", tmp_path / "class/ada/reference.py")
    (tmp_path / "class/ada/raft.py").write_text(mutant + marking(tmp_path / "mark"))
    (tmp_path / "rubric.yaml").write_text("seeds: 1\nparts: {TestInitialElection2A: 10}\n")
    return tmp_path


def run_in_container(folder, *arguments, without="landlock", module="raftkit"):
    command = in_container(sys.executable, "-m", module, *arguments, without=without)
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def assert_refused(done, folder, way_out):
    assert done.returncode == 4, done.stdout + done.stderr
    assert "cannot isolate" in done.stderr
    assert way_out in done.stderr
    assert "Traceback" not in done.stdout + done.stderr
    assert not (folder / "mark").exists()


@pytest.mark.parametrize(
    ("arguments", "way_out"),
    [
        (("test", *ONE_RUN, "--isolate"), "leave out --isolate"),
        (("test", *ONE_RUN, "--isolate", "--apart"), "leave out --isolate"),
        (("stress", *ONE_RUN, "--isolate"), "leave out --isolate"),
        (("chaos", *ONE_RUN[1:], "--isolate"), "leave out --isolate"),
        (("bisect", "reference", "class/ada/raft.py", "2A", "--isolate"), "leave out --isolate"),
        (("gotest", "--impl", LAB, "--isolate"), "leave out --isolate"),
        (GRADE, "--trust"),
        ((*GRADE, "--dry-run"), "--trust"),
        ((*GRADE, "--trust-go"), "--trust"),
    ],
)
def test_a_command_refuses_without_landlock_and_writes_nothing(folder, arguments, way_out):
    before = sorted(folder.rglob("*"))
    assert_refused(run_in_container(folder, *arguments), folder, way_out)
    assert sorted(folder.rglob("*")) == before


def test_a_command_refuses_without_seccomp(folder):
    done = run_in_container(folder, "test", *ONE_RUN, "--isolate", without="seccomp")
    assert_refused(done, folder, "leave out --isolate")


def test_plain_pytest_refuses(folder):
    arguments = (ROOT / "suites/2A.yaml", "-c", "/dev/null", "--impl", "class/ada/raft.py", "--isolate")
    assert_refused(run_in_container(folder, *arguments, module="pytest"), folder, "leave out --isolate")


@pytest.mark.parametrize(
    ("arguments", "code"), [(("test", *ONE_RUN, "--apart"), 1), ((*GRADE, "--trust", "-j", "1"), 0)]
)
def test_the_way_out_works(folder, arguments, code):
    assert run_in_container(folder, *arguments).returncode == code
    assert (folder / "mark").exists()


def test_doctor_says_that_isolation_is_missing(folder):
    done = run_in_container(folder, "doctor")
    assert "missing --isolate" in done.stdout
    assert done.returncode == 0


@pytest.mark.sandbox
class TestStoredRuns:
    def test_a_rerun_stays_in_the_sandbox_or_is_refused(self, folder):
        assert run_raftkit("test", *ONE_RUN, "--isolate", cwd=folder).returncode == 1
        for command in (["replay"], ["shrink"], ["test", "--last-failed"]):
            assert_refused(run_in_container(folder, *command), folder, "--no-isolate")
        assert run_in_container(folder, "why").returncode == 0  # what is stored can still be read

        for command in (
            ["why"],
            ["replay"],
            ["timeline"],
            ["logs", "--log-level", "debug"],
            ["shrink", "--for", "1s"],
        ):
            run_raftkit(*command, cwd=folder)
            assert not (folder / "mark").exists(), command

        assert run_in_container(folder, "replay", "--no-isolate").returncode == 0
        assert (folder / "mark").exists()

    def test_a_batch_is_not_resumed(self, folder):
        arguments = ("stress", *ONE_RUN[:3], "-n", "20", "-j", "1", "-x", "--isolate", "-o", "batch")
        assert run_raftkit(*arguments, cwd=folder).returncode == 1
        assert_refused(run_in_container(folder, "stress", "--resume", "batch"), folder, "--isolate")

    @needs_go
    def test_a_run_of_gotest_is_not_replayed(self, folder):
        raft = shutil.copytree(LAB, folder / "lab") / "src/raft/raft.go"
        raft.write_text(raft.read_text().replace("\tgo rf.ticker()\n", ""))
        arguments = ("gotest", "TestInitialElection2A", "--impl", "lab", "--isolate", "-j", "1")
        assert run_raftkit(*arguments, cwd=folder).returncode == 1
        assert_refused(run_in_container(folder, "replay"), folder, "--no-isolate")
