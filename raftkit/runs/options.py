"""The options of a run, for raftkit's commands and for pytest: their help texts, and how a command line spells them."""

from dataclasses import replace

from msgspec import UNSET

from raftkit.model import SCHEDULE, SECOND, Clock, DiskModel, Limits, OracleSet, RunMode
from raftkit.model.log_levels import log_level_text
from raftkit.support.option_values import duration_text, size_text

WHICH_ORACLES = (
    "Which checks to use. With all, raftkit also checks Raft's rules at every message. With lab, it makes "
    "only the checks that the course's tests make."
)
RUN_OPTIONS = {
    "--impl": "The Raft to test: a Python file, FILE:CLASS, a Python module, a folder, a Go lab, a program, or a "
    "name from raftkit's folder impls/. Default: the Raft in the current folder. If that folder has no "
    "Raft, raftkit tests its own reference implementation.",
    "--seed": "The seed of the run. The same seed repeats a run exactly. Default: random.",
    "--seeds": "Run every test with each of these seeds, such as 1..50 or 1,2,5.",
    "--test-limit": "The longest virtual time that one test may take.",
    "--total-limit": "The longest virtual time that all tests with the same seed may take together.",
    "--cpu-limit": "The longest processor time that one test may take.",
    "--memory-limit": "How much memory one test may use.",
    "--isolate": "Run the implementation in an isolated process, for code that you do not trust.",
    "--apart": "Run each server separately, so that servers cannot share memory, such as global variables. With "
    "--isolate, each server has its own process.",
    "--oracles": f"{WHICH_ORACLES} The servers' fields are checked in a sample of the "
    "passing runs, or in all of them if you give --oracles all explicitly.",
    "--preempt": "Python only. Let raftkit interrupt threads after any line of code.",
    "--no-held-calls": "In tests with slow places, hold no call before its arguments are encoded, as in a grading.",
    "--race": "Find data races between threads or goroutines. For Python, this also turns on --preempt.",
    "--fail-on-remarks": "Count a test with remarks as failed. A remark is a warning, for example about behaviour that "
    "passes the lab's tests although the lab's instructions forbid it.",
    "--clock": "Which clock to use: virtual or real. Use real for a Go lab that has a loop that never waits. "
    "Runs on the real clock cannot be repeated.",
    "--clock-factor": "Let the servers' clocks run N times as fast, for a Raft whose election timeouts are longer "
    "than about a second.",
    "--disk": "What a crash does to the files of a Raft that has its own storage. With kill, only the process dies, "
    "so every finished write survives. With power, the machine loses power, so writes that were not "
    "synced can be lost. With posix, it loses power on a file system that guarantees even less: for "
    "example, a new file can vanish unless its folder was synced.",
    "--schedule": "The version of raftkit's scheduler. A seed repeats a run only with the same version, so use "
    "a lower one for a seed that you found with an older raftkit.",
    "--log-level": "Keep the log records of this level and above: DEBUG, INFO, WARNING, ERROR, CRITICAL or a number. "
    "As in pytest, this lowers the level of Python's root logger, which is WARNING by default.",
    "--check-determinism": "Run every test twice with the same seed, and check that all events are the same.",
}
USUAL_LIMITS = {
    "--test-limit": "120s",
    "--total-limit": "600s",
    "--cpu-limit": "120s",
    "--memory-limit": "1GiB",
}
"""The defaults of ``Limits``, as a user writes them."""


def run_options(limits: Limits, mode: RunMode) -> list[str]:
    """The options by which a test runs like this, for pytest as for ``raftkit test``; none for the usual ones."""
    usual = Limits()
    chosen = {
        "--test-limit": limits.test_ns != usual.test_ns and duration_text(limits.test_ns / SECOND),
        "--total-limit": limits.total_ns != usual.total_ns and duration_text(limits.total_ns / SECOND),
        "--cpu-limit": limits.cpu_seconds != usual.cpu_seconds and duration_text(limits.cpu_seconds),
        "--memory-limit": limits.memory_bytes != usual.memory_bytes and size_text(limits.memory_bytes),
    }
    options = [word for name, text in chosen.items() if text for word in (name, text)]
    return [*options, *mode_options(mode)]


def one_test_limits(limits: Limits) -> Limits:
    """The limits for a command that repeats one test: without a total limit that this test cannot reach."""
    usual_ns = Limits().total_ns
    return replace(limits, total_ns=usual_ns) if limits.test_ns <= min(usual_ns, limits.total_ns) else limits


def gotest_options(limits: Limits, mode: RunMode) -> list[str]:
    """The same for ``raftkit gotest``, which has its own option for real time."""
    real = ["--real"] if mode.clock is Clock.REAL else []
    return [*run_options(limits, replace(mode, clock=Clock.VIRTUAL)), *real]


def mode_options(mode: RunMode) -> list[str]:
    """The options by which tests run in a mode; none for the usual one."""
    chosen = {
        "--isolate": mode.isolate,
        "--apart": mode.apart,
        f"--oracles={mode.oracles.value}": mode.oracles is not OracleSet.ALL or mode.checks_rules,
        "--preempt": mode.preempt,
        "--no-held-calls": not mode.holds_calls,
        "--race": mode.race,
        "--calm": mode.calm,
        "--harsh": mode.harsh is True,
        f"--condition={mode.named_condition}": mode.named_condition is not None,
        f"--clock={mode.clock.value}": mode.clock is not Clock.VIRTUAL,
        f"--clock-factor={mode.clock_factor}": mode.clock_factor != 1,
        f"--disk={mode.disk.value}": mode.disk is not DiskModel.KILL,
        f"--schedule={mode.schedule}": mode.schedule != SCHEDULE,
        "--fail-on-remarks": mode.fail_on_remarks,
    }
    options = [name for name, is_chosen in chosen.items() if is_chosen]
    if mode.log_level is not UNSET:
        options.append(f"--log-level={log_level_text(mode.log_level)}")
    return options
