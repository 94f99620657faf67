"""A fork starts as clean as a new program. Each test has a Python of its own, because pytest may have threads."""

import subprocess
import sys

BEGINNING = "import os, signal, threading\nfrom raftkit.support.processes.fork import Fork, can_fork\n"


def output_of(code: str) -> list[str]:
    done = subprocess.run(
        [sys.executable, "-c", BEGINNING + code], capture_output=True, text=True, timeout=60
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.split()


def test_a_fork_keeps_only_what_it_is_given_and_never_returns():
    code = """
kept, other = os.pipe()
signal.signal(signal.SIGTERM, print)
print("once")
try:
    print(Fork(lambda: 7, {}).wait(), Fork(lambda: 1 / 0, {}).wait())
    print(Fork(lambda: os.close(kept), {}, keep=[kept]).wait(), Fork(lambda: os.close(other), {}, keep=[kept]).wait())
    print(Fork(lambda: os.kill(os.getpid(), signal.SIGTERM), {}).wait())
finally:
    print("end")
"""
    assert output_of(code) == ["once", "7", "1", "0", "1", "-15", "end"]


def test_a_process_with_threads_is_not_forked():
    code = "print(can_fork())\nthreading.Thread(target=threading.Event().wait, daemon=True).start()\nprint(can_fork())"
    assert output_of(code) == ["True", "False"]
