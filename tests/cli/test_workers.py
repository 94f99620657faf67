"""The workers of ``raftkit test`` change no verdict, and their troubles end in neither a traceback nor a hang."""

import json
import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
SUITE = """\
part: mine
tests:
  TestFirst: {servers: 3, steps: [check_one_leader]}
  TestSecond: {servers: 3, steps: [check_one_leader]}
  TestThird: {servers: 3, steps: [check_one_leader]}
"""
TEST = ["raftkit", "test", "mine.yaml", "--seed", "1"]
STRESS = ["raftkit", "stress", "mine.yaml", "--seeds", "1..2"]


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "mine.yaml").write_text(SUITE)
    (tmp_path / "raft.py").write_text((ROOT / "impls/reference/raft.py").read_text())
    return tmp_path


def run_module(folder, *words, site="", **options):
    """Run ``python -m``. Each new Python first runs the code ``site``."""
    (folder / "site").mkdir(exist_ok=True)
    (folder / "site" / "sitecustomize.py").write_text(site)
    environment = {**os.environ, "PYTHONPATH": str(folder / "site")}
    for name in ("PYTHONSAFEPATH", "COLUMNS", "LINES"):
        environment.pop(name, None)
    command = [sys.executable, "-P", "-m", *words]
    return subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, timeout=120, **options
    )


def write_program(folder, code):
    """Write a Raft that is a program, and runs some code first. It needs its own folder on the module path."""
    (folder / "elections.py").write_text((ROOT / "docs/examples/elections").read_text())
    (folder / "program").write_text(
        f"#!{sys.executable}\nimport json, os, signal\n{code}\nimport elections\n"
    )
    (folder / "program").chmod(0o755)


@pytest.mark.sweep(by=[lambda: "any command"])
@pytest.mark.parametrize(("command", "option"), [(TEST, "-j"), (STRESS, "-j"), (["pytest", "mine.yaml"], "-n")], ids=["test", "stress", "pytest"])  # fmt: skip
def test_a_program_has_the_same_environment_with_any_number_of_jobs(folder, command, option):
    write_program(folder, "with open(f'{os.getpid()}.env', 'w') as file: json.dump(dict(os.environ), file)")
    # GNU readline sets these behind the back of os.environ. Not every Python has it.
    site = (
        "import os, sys\nif 'pytest' in sys.orig_argv: os.putenv('COLUMNS', '80'); os.putenv('LINES', '24')"
    )
    for jobs in ("0" if option == "-n" else "1", "2"):
        done = run_module(folder, *command, "--impl", "./program", option, jobs, site=site)
        assert done.returncode == 0, done.stdout
    first, *others = (json.loads(file.read_text()) for file in folder.glob("*.env"))
    assert others
    assert all(other == first for other in others)


SIGNAL_WORKER_ONCE = """\
import psutil
if not os.path.exists("done"):
    os.makedirs("done", exist_ok=True)
    psutil.Process().parents()[1].send_signal(signal.{})
"""
"""The program's parent is the runner child, whose parent is the worker."""


@pytest.mark.slow
def test_a_worker_that_replaces_a_dead_one_imports_nothing_from_the_current_folder(folder):
    write_program(folder, SIGNAL_WORKER_ONCE.format("SIGKILL"))
    (folder / "execnet.py").write_text("raise SystemExit('the wrong module')")
    done = run_module(folder, *TEST, "--impl", "./program", "-j2", "--json", "-")
    assert {test["verdict"] for test in json.loads(done.stdout)["tests"]} == {"passed", "error"}
    assert "wrong module" not in done.stderr


@pytest.mark.slow
def test_a_stopped_worker_goes_on(folder):
    write_program(folder, SIGNAL_WORKER_ONCE.format("SIGSTOP"))
    assert run_module(folder, *TEST, "--impl", "./program", "-j2").returncode == 0


@pytest.mark.slow
def test_workers_end_in_silence_if_the_command_is_killed_before_it_uses_them(folder):
    site = "import os, pytest\npytest.main = lambda *_, **__: os.kill(os.getpid(), 9)"
    # This returns only when the workers have closed the command's standard error, too.
    done = run_module(folder, *TEST, "-j2", site=site)
    assert (done.returncode, done.stderr) == (-9, "")


def assert_names_limit(done, option):
    assert done.returncode == 3
    assert f"ulimit {option}" in done.stderr
    assert "Traceback" not in done.stderr
    assert "internal error" not in done.stderr.lower()


@pytest.mark.slow
@pytest.mark.parametrize(("command", "limit"), [(TEST, 10), (TEST, 12), (STRESS, 8)], ids=["test-10", "test-12", "stress"])  # fmt: skip
def test_a_lack_of_descriptors_is_named(folder, command, limit):
    def set_limit():
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))

    assert_names_limit(run_module(folder, *command, "-j2", preexec_fn=set_limit), "-n")


# A real `ulimit -u` counts all processes of the user, and does not hold for root.
LACK_OF_PROCESSES = """\
import _thread, errno, os, threading
command = os.getpid()
def refuse(original, error, in_command):
    def call(*arguments, **options):
        if (os.getpid() == command) == in_command:
            raise error
        return original(*arguments, **options)
    return call
no_fork, no_thread = OSError(errno.EAGAIN, "no process"), RuntimeError("can't start new thread")
"""
NO_THREADS = """\
_thread.start_new_thread = refuse(_thread.start_new_thread, no_thread, {0})
threading.Thread.start = refuse(threading.Thread.start, no_thread, {0})
"""


@pytest.mark.sweep(by=[lambda command: command[0]])
@pytest.mark.parametrize(("command", "patch"), [
    (TEST, "os.fork = refuse(os.fork, no_fork, False)"),
    (TEST, NO_THREADS.format(False)),
    (TEST, NO_THREADS.format(True)),
    (STRESS, NO_THREADS.format(True)),
], ids=["a worker's child", "a worker's thread", "a thread of test", "a thread of stress"])  # fmt: skip
def test_a_lack_of_processes_is_named(folder, command, patch):
    assert_names_limit(run_module(folder, *command, "-j2", site=LACK_OF_PROCESSES + patch), "-u")
