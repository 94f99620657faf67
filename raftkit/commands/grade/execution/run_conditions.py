"""Under which terms a grading makes its runs, and which runs still count when the terms have changed."""

import platform

import msgspec

from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner.request import MEMORY_LIMIT

_USUAL = Limits()


class RunConditions(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What a run's end may depend on, beside submission, test and seed.

    Attributes:
        python: Version, without the last number.
        test_ns: Limit on the lab clock.
        cpu_seconds: Limit on processor time.
        memory_bytes: Limit on memory.
        apart: Whether each server is in a process of its own.
        fail_on_warnings: Whether a warning fails the run in which it occurs.
    """

    python: str
    test_ns: int = _USUAL.test_ns
    cpu_seconds: float = _USUAL.cpu_seconds
    memory_bytes: int = _USUAL.memory_bytes
    isolate: bool = True
    apart: bool = True
    fail_on_warnings: bool = msgspec.field(default=False, name="fail_on_remarks")

    def change(
        self, now: "RunConditions", verdict: Verdict, kind: str, lab_ns: int, cpu_seconds: float
    ) -> str:
        """Say which change of terms may give a run another end; empty when none does.

        Args:
            now: Today's terms.
            kind: What broke in it.
        """
        if self.python != now.python:
            return f"under Python {self.python}"
        if (self.isolate, self.apart) != (now.isolate, now.apart):
            return "with another value of --trust or `apart`"
        is_stricter = now.fail_on_warnings
        if self.fail_on_warnings != is_stricter and (verdict is Verdict.PASSED) == is_stricter:
            return f"{'without' if is_stricter else 'with'} --fail-on-warnings"
        was_stopped = verdict is Verdict.TIMED_OUT or kind == MEMORY_LIMIT
        too_much = (
            lab_ns > now.test_ns or cpu_seconds > now.cpu_seconds or self.memory_bytes > now.memory_bytes
        )  # how much memory a run took is not known
        if self.limits != now.limits and (was_stopped or too_much):
            return "with other limits"
        return ""

    @property
    def limits(self) -> tuple[float, ...]:
        """What a run may use."""
        return self.test_ns, self.cpu_seconds, self.memory_bytes


def run_conditions(limits: Limits, mode: RunMode) -> RunConditions:
    """The terms of runs that are made now, by this Python."""
    return RunConditions(
        python=".".join(platform.python_version_tuple()[:2]),
        test_ns=limits.test_ns,
        cpu_seconds=limits.cpu_seconds,
        memory_bytes=limits.memory_bytes,
        isolate=mode.isolate,
        apart=mode.apart,
        fail_on_warnings=mode.fail_on_remarks,
    )
