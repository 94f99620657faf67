"""From how a process ended, and what it printed, to a result. What it printed is Go's testing's word, and untrusted."""

import re
from pathlib import Path

from raftkit.errors import RunFailed
from raftkit.gotest.go_test_output import GoTestOutput, read_words, stacks
from raftkit.gotest.process import LONGEST_OUTPUT, GoTestRun, ProcessResult
from raftkit.gotest.select import part_of
from raftkit.model import SECOND, Limits, Result, Verdict
from raftkit.text import describe_exit_code
from raftkit.worlds.sandbox import CrashOutput, struck

_PANIC = re.compile(r"^(?P<how>panic|fatal error): (?P<what>.*)", re.MULTILINE)
_TIMEOUT = "panic: test timed out after"
_RACE = "WARNING: DATA RACE"


def judge(case: GoTestRun, ended: ProcessResult, limits: Limits, root: Path) -> Result:
    """Say how a test ended.

    Args:
        root: The module, whose files a stack may show.
    """
    words = read_words(ended.text, case.test)
    broken = _broken(ended, words, limits, root)
    numbers = words.numbers
    return Result(
        id=case.test,
        part=part_of(case.test) or "tests",
        title=words.title or case.test,
        seed=case.seed,
        verdict=broken.verdict if broken else Verdict.PASSED,
        reason=broken.failure.summary if broken else "",
        failure=broken.failure if broken else None,
        lab_ns=ended.lab_ns,
        wall_seconds=ended.wall_seconds,
        cpu_seconds=ended.cpu_seconds,
        servers=numbers.servers,
        rpcs=numbers.rpcs,
        bytes=numbers.bytes,
        commits=numbers.commits,
    )


def _broken(ended: ProcessResult, words: GoTestOutput, limits: Limits, root: Path) -> RunFailed | None:
    """What broke; None for a pass."""
    if ended.strike:
        return _struck(ended, words, limits, root)
    if ended.code == 0 and words.says == "PASS":
        return None
    if _TIMEOUT in ended.text:
        return _failed(
            "TestLimitExceeded",
            f"the test took longer than {limits.test_ns / SECOND:g} s (--test-limit changes the limit)",
            f"{words.lines}\n{stacks(ended.text, root)}",
            verdict=Verdict.TIMED_OUT,
            advice="the goroutines below run code from the package's own files: find out what each one waits for",
        )
    if _RACE in ended.text:
        return _failed("DataRace", "Go's race detector found a data race", _from(_RACE, ended.text))
    if panic := _PANIC.search(ended.text):
        return _failed(
            "Panic" if panic["how"] == "panic" else "FatalError",
            panic["what"],
            f"{words.lines}\n{stacks(ended.text[panic.start() :], root)}",
            verdict=Verdict.CRASHED,
            advice="in the stack, look first at the top line from your own file",
        )
    if words.says == "FAIL":
        return _failed("TestFailed", words.complaint or "the test failed, and does not say why", words.lines)
    if words.says == "SKIP":
        return _failed("Skipped", "the test skipped itself", words.lines, verdict=Verdict.VACUOUS)
    return _failed(
        "ProcessDied",
        f"the test's process ended during the test: {describe_exit_code(ended.code)}",
        words.lines,
        verdict=Verdict.CRASHED,
        advice="find log.Fatal or os.Exit in your code",
    )


def _struck(ended: ProcessResult, words: GoTestOutput, limits: Limits, root: Path) -> RunFailed:
    """Return the failure for a limit that only the supervising process can see."""
    found = stacks(ended.text, root)
    details = f"{words.lines}\n{found}"
    if ended.strike == "output":
        return _failed(
            "OutputLimitExceeded", f"the test printed more than {LONGEST_OUTPUT / 2**30:g} GiB", details
        )
    if ended.strike == "time":
        return _failed(
            "TestLimitExceeded",
            f"the test took longer than {limits.test_ns / SECOND:g} s, and did not end by itself",
            details,
            verdict=Verdict.TIMED_OUT,
        )
    if ended.strike != "idle":
        return struck(ended.strike, limits, limits.memory_bytes, CrashOutput("", details, ""))
    return _failed(
        "BusyLoop",
        f"no virtual time passed for {limits.idle_seconds:g} s of real time: a goroutine never waits",
        details,
        verdict=Verdict.BUSY,
        advice="add time.Sleep to the loop, or wait on a sync.Cond; with --real, the test also runs without this "
        "change, but slowly",
    )


def _failed(
    kind: str, summary: str, details: str, *, verdict: Verdict = Verdict.FAILED, advice: str = ""
) -> RunFailed:
    return RunFailed.of(kind, summary, details=details.strip("\n"), advice=advice, verdict=verdict)


def _from(mark: str, text: str) -> str:
    """The lines from the one that has a mark."""
    return "\n".join(text[text.index(mark) :].splitlines()[:40])
