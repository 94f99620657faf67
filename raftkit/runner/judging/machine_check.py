"""Decides whether the machine has ended a run, before the run counts against the implementation."""

import re
from collections.abc import Callable
from dataclasses import replace

from raftkit.errors import MachineFault
from raftkit.model import Limits, Result, Verdict
from raftkit.runner.request import ADDRESS_FACTOR
from raftkit.support import machine_faults

RUNTIME_ADDRESS_BYTES = 2 << 30
"""The address space that Python or Go reserves before a test begins."""
_ALLOCATION_FAILED = re.compile(
    "MemoryError|no memory was left|out of memory|cannot allocate memory|failed to reserve|create new OS thread"
)
"""How Python, raftkit and Go's runtime say that the system has refused an allocation."""


def run_with_machine_check(run: Callable[[], Result], limits: Limits) -> Result:
    """Make a run, and return its result; that is an error if the machine has ended the run.

    A signal does not say who sent it, but the seed does: an implementation that kills its own process does so in every
    run. So a run that was killed is made once more, and the second result counts.
    """
    result = run()
    if was_killed(result):
        kills_before = machine_faults.kills_for_memory()
        result = run()
        if was_killed(result) and machine_faults.kills_for_memory() > kills_before:
            cause = "the machine ran out of memory, and the system killed the test's process"
            return as_error(result, MachineFault(cause, advice=machine_faults.FREE_MEMORY))
    if fault := refused_memory(_last_words(result), limits):
        return as_error(result, fault)
    return result


def may_be_the_machines(result: Result) -> bool:
    """Whether :func:`run_with_machine_check` may still replace this result."""
    return was_killed(result) or _ALLOCATION_FAILED.search(_last_words(result)) is not None


def was_killed(result: Result) -> bool:
    """Whether the run's process got a signal that usually comes from another program."""
    return result.failure is not None and result.failure.any_evidence.was_killed


def as_error(result: Result, fault: MachineFault) -> Result:
    """Return the result of a run that says nothing about the implementation, because of this fault."""
    return replace(result, verdict=Verdict.ERROR, reason=fault.message, failure=fault.failure)


def _last_words(result: Result) -> str:
    failure = result.failure
    return (
        f"{failure.kind} {failure.summary} {failure.observed}"
        if failure and result.verdict.is_failure
        else ""
    )


def refused_memory(last_words: str, limits: Limits) -> MachineFault | None:
    """Return a fault if an allocation has failed, on a machine that has less memory than a test may use."""
    if _ALLOCATION_FAILED.search(last_words) and (fault := lack_of_memory(limits)):
        return MachineFault(f"the test ran out of memory: {fault.message}", advice=fault.advice)
    return None


def lack_of_memory(limits: Limits) -> MachineFault | None:
    """Return a fault if a test cannot have the memory that its limit allows."""
    address_limit = machine_faults.address_limit_bytes()
    if address_limit and address_limit < RUNTIME_ADDRESS_BYTES + ADDRESS_FACTOR * limits.memory_bytes:
        return MachineFault(
            f"`ulimit -v` allows a process only {address_limit >> 20} MiB",
            advice=machine_faults.RAISE_ADDRESS_LIMIT,
        )
    available = machine_faults.available_memory_bytes()
    if available is not None and available < limits.memory_bytes:
        return MachineFault(
            f"this machine has only {available >> 20} MiB of memory left",
            advice=machine_faults.FREE_MEMORY,
        )
    return None
