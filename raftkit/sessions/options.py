"""The options of a run, for raftkit's commands and for pytest: their help, their parsers and their spelling."""

from dataclasses import replace

from msgspec import UNSET

from raftkit.model import SECOND, Clock, Limits, OracleSet, RunMode
from raftkit.model.harshness import Harshness
from raftkit.model.log_topics import log_level_text
from raftkit.support.option_values import duration_text, latency_text, size_text, whole_number

WHICH_ORACLES = (
    "Which checks to run. lab: only the checks that the course's tests make. all: also check every message "
    "against Raft's rules."
)
RUN_OPTIONS = {
    "--impl": "The Raft to test: a Python file, FILE:CLASS, a Python module, a folder, a Go lab, a program, or "
    "a name from raftkit's impls/ folder. Default: the Raft in the current folder or project, or raftkit's "
    "reference implementation if there is none.",
    "--seed": "The random seed. The same seed repeats a run exactly. Default: random.",
    "--seeds": "Run every test with each of these seeds, such as 1..50 or 1,2,5.",
    "--test-limit": "Limit on the virtual time of one test.",
    "--total-limit": "Limit on the total virtual time of all tests with the same seed.",
    "--cpu-limit": "Limit on the CPU time of one test.",
    "--memory-limit": "Limit on the memory of one test.",
    "--isolate": "Run the implementation in an isolated process. Use this for code that you do not trust.",
    "--apart": "Keep servers from sharing memory, such as global variables. With --isolate, each server gets "
    "its own process.",
    "--oracles": "How strictly to check. lab: check only what the course's tests check. all: also check the "
    "messages and the servers' state against Raft's rules, in every run. Default: check the messages in every run, "
    "and the state only in some.",
    "--preempt": "Python only. Allow a thread switch after any line of code.",
    "--no-held-calls": "Copy the arguments of each RPC at once, as grade does. By default, some chaos tests wait "
    "before they copy them, to catch code that changes them after the call has begun.",
    "--replace-persister": "Go only. Use raftkit's Persister instead of the lab's own, as grade does if it "
    "cannot use the handout's.",
    "--race": "Find data races between threads or goroutines. For Python, this also turns on --preempt.",
    "--fail-on-warnings": "Also fail if a passing run has an unconfirmed finding, or gets a warning about "
    "poor behaviour, such as too many heartbeats.",
    "--clock": "The clock: virtual or real. Use real if a Go lab stops virtual time. Runs in real time cannot be "
    "repeated.",
    "--clock-factor": "Make the servers' clocks run N times as fast. Use this if your election timeouts are "
    "longer than about a second.",
    "--latency": "Add this one-way delay to every message, such as 5ms. With a range, such as 5ms..10ms, each "
    "message gets a random delay. Without it, a message takes 0.05 to 0.5 ms.",
    "--disk": "What a crash does to the files of a Raft that has its own storage. kill: every finished write "
    "survives. power: writes that were not synced can be lost. posix: like power, but with fewer "
    "guarantees; for example, a new file can vanish unless its folder was synced. Default: power in the suite "
    "disk, and kill in all others.",
    "--schedule": "Refuse to run unless this raftkit has simulator version N. A seed repeats a run only with "
    "the same version.",
    "--log-level": "Record log messages of this level and above: DEBUG, INFO, WARNING, ERROR, CRITICAL or a "
    "number. As in pytest, this lowers the level of Python's root logger, which is WARNING by "
    "default.",
    "--check-determinism": "Run every test twice with the same seed, and check that all events are the same.",
}
USUAL_LIMITS = {
    "--test-limit": "120s",
    "--total-limit": "600s",
    "--cpu-limit": "120s",
    "--memory-limit": "1GiB",
}
"""The defaults of ``Limits``, as a user writes them."""
MOST_JOBS = 1024
MOST_RUNS = 100_000_000
XDIST_ALL_CORES = ("auto", "logical")
"""The values of pytest-xdist's ``-n`` that ask for one worker for each core."""


def parse_job_count(text: str) -> int | None:
    """Return a number of processes, or None for one on each core."""
    if text in XDIST_ALL_CORES:
        return None
    return whole_number("number of jobs", text, MOST_JOBS)


def parse_run_count(text: str) -> int:
    """Return a number of runs, such as ``1000`` or ``1,000``."""
    return whole_number("number of runs", text.replace("_", "").replace(",", ""), MOST_RUNS)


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
        "--replace-persister": mode.replace_persister,
        "--race": mode.race,
        "--calm": mode.calm,
        "--harsh": mode.condition is Harshness.INJECTED_PAUSES,
        f"--condition={mode.named_condition}": mode.named_condition is not None,
        f"--clock={mode.clock.value}": mode.clock is not Clock.VIRTUAL,
        f"--clock-factor={mode.clock_factor}": mode.clock_factor != 1,
        f"--disk={mode.disk}": mode.disk is not None,
        "--fail-on-warnings": mode.fail_on_remarks,
    }
    options = [name for name, is_chosen in chosen.items() if is_chosen]
    if mode.latency is not None:
        options.append(f"--latency={latency_text(mode.latency)}")
    if mode.log_level is not UNSET:
        options.append(f"--log-level={log_level_text(mode.log_level)}")
    return options
