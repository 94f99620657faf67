"""When to stop waiting for a test: decisions alone, no clocks and no processes.

A student must not lose a point to a slow machine. So *no progress* counts against a test only when
the child has used the whole idle limit as processor time meanwhile, or asked for none (it waits in a call that does
not return); a child that is runnable and is given no time is the machine's fault, and after long
patience an inconclusive end.
"""

from dataclasses import replace
from enum import Enum

from raftkit.model import Limits
from raftkit.support.processes.own_work import Activity
from raftkit.support.processes.stats import ProcessSample, sample_of

CHECK_LIMITS = Limits(cpu_seconds=20.0, idle_seconds=10.0)
"""For loading an implementation, which runs its module's own statements."""
ASLEEP_LOOKS = 5
"""How often in a row the child must be found asleep: a busy process also sleeps briefly when memory is short."""
ASKING_SECONDS = 1.0
"""How long before the idle limit we begin to ask whether it is asleep. On macOS each question starts a process."""
AWAY_SECONDS = 1.0
"""We look ten times a second; after a longer pause we were stopped ourselves, or blocked by a pager."""
STARVED_FACTOR = 12.0
"""Times the idle limit: how long a child may be starved before we give up on the machine."""
STARVED_SHARE = 0.02
"""Of a core. With more than that, a busy loop reaches the usual limit in about four minutes, so we wait."""
HARNESS_FACTOR = 2
"""Times a test's limit, or the default limit if that is higher: what raftkit itself may use for one test."""


class LimitHit(Enum):
    """Which limit struck."""

    IDLE = "idle"
    CPU = "cpu"
    MEMORY = "memory"
    STARVED = "starved"
    HARNESS = "harness"
    HARNESS_STUCK = "harness stuck"


def harness_limits(limits: Limits) -> Limits:
    """Return the processor time and memory that raftkit itself may use for a test with these limits."""
    usual = Limits()
    return replace(
        limits,
        cpu_seconds=HARNESS_FACTOR * max(limits.cpu_seconds, usual.cpu_seconds),
        memory_bytes=HARNESS_FACTOR * max(limits.memory_bytes, usual.memory_bytes),
    )


def side_run_limits(limits: Limits) -> Limits:
    """Return the limits of a side run's processes. Low limits are meant for the test, so they do not apply there."""
    usual = Limits()
    return replace(
        limits,
        cpu_seconds=max(limits.cpu_seconds, usual.cpu_seconds),
        memory_bytes=max(limits.memory_bytes, usual.memory_bytes),
    )


class Watchdog:
    """Watches one test: it takes heartbeats and samples, and says when a limit is hit.

    Args:
        only_harness: Whether nothing of the implementation runs in the watched process.
        counts_all: Whether the limits are those of raftkit's own work, such as an explanation. Nothing is subtracted.

    Attributes:
        harness: What the process has reported as raftkit's own use. It does not count against the implementation.
        activity: Whose work the process has last reported.
        others_bytes: By how much the test's other processes have grown. It counts against the limit, too.
    """

    def __init__(
        self,
        limits: Limits,
        now: float,
        sample: ProcessSample | None,
        *,
        only_harness: bool = False,
        counts_all: bool = False,
    ) -> None:
        self._limits = limits
        self._harness_limits = harness_limits(limits)
        self._only_harness = only_harness
        self._counts_all = counts_all
        self.harness = ProcessSample()
        self.activity = Activity.TEST
        self.others_bytes = 0
        self._cpu_at_start = _cpu(sample)
        self._memory_at_start = _memory(sample)
        self.beat(now, sample)

    def beat(self, now: float, sample: ProcessSample | None) -> None:
        """Note that the test moves."""
        self._moved_at = self._looked_at = now
        self._cpu_at_move = _cpu(sample)
        self._asleep = 0

    def idle_seconds(self, now: float) -> float:
        """How long nothing has moved."""
        return now - self._moved_at

    def look(self, now: float, sample: ProcessSample | None) -> LimitHit | None:
        """Return the limit that strikes now, if any does."""
        used = ProcessSample(_cpu(sample) - self._cpu_at_start, "?", _memory(sample) - self._memory_at_start)
        own, most = self._own_part_of(used), self._harness_limits
        is_excused = self.activity is not Activity.TEST and not self._counts_all
        if not is_excused:
            if used.cpu_seconds - own.cpu_seconds > self._limits.cpu_seconds:
                return LimitHit.CPU
            if used.resident_bytes - own.resident_bytes + self.others_bytes > self._limits.memory_bytes:
                return LimitHit.MEMORY
        if own.cpu_seconds > most.cpu_seconds or own.resident_bytes > most.memory_bytes:
            return LimitHit.HARNESS
        was_away, self._looked_at = now - self._looked_at > AWAY_SECONDS, now
        if was_away:  # the parent itself was not running, so heartbeats may be waiting to be read
            self._moved_at, self._asleep = now, 0
            return None
        idle, limit = self.idle_seconds(now), self._limits.idle_seconds
        is_asleep = idle > limit - ASKING_SECONDS and (sample is None or sample.is_asleep())
        self._asleep = self._asleep + 1 if is_asleep else 0
        if idle <= limit:  # the protocol promises that much, also to a program that computes on several cores
            return None
        burned = _cpu(sample) - self._cpu_at_move
        is_blocked = self._asleep >= ASLEEP_LOOKS
        if self._only_harness or self.activity is Activity.PREPARATION:
            # The implementation is not what stands still. If raftkit computes, its limit of processor time ends that.
            if is_blocked and idle > limit * STARVED_FACTOR:
                return LimitHit.HARNESS_STUCK
        elif burned >= limit or is_blocked:
            return LimitHit.IDLE
        is_starved = idle > limit * STARVED_FACTOR and burned < idle * STARVED_SHARE
        return LimitHit.STARVED if is_starved else None

    def _own_part_of(self, used: ProcessSample) -> ProcessSample:
        """Return raftkit's part of what the process has used."""
        if self._counts_all:
            return ProcessSample()
        if self._only_harness:
            return used
        if self.activity is Activity.TEST:
            return self.harness
        # The report comes when this work ends. Until then, all that exceeds the test's limits is surely raftkit's.
        return ProcessSample(
            cpu_seconds=max(self.harness.cpu_seconds, used.cpu_seconds - self._limits.cpu_seconds),
            resident_bytes=max(self.harness.resident_bytes, used.resident_bytes - self._limits.memory_bytes),
        )


def _cpu(sample: ProcessSample | None) -> float:
    return sample.cpu_seconds if sample else 0.0


def _memory(sample: ProcessSample | None) -> int:
    return sample.resident_bytes if sample else 0


class SharedWatchdog(Watchdog):
    """One of several that watch a test: what each has seen spent counts together."""

    def __init__(
        self, limits: Limits, dogs: "dict[int, SharedWatchdog]", now: float, sample: ProcessSample | None
    ) -> None:
        super().__init__(limits, now, sample)
        self._pid = sample.pid if sample else 0
        self._spent_seconds, self._grown_bytes = 0.0, 0
        self._dogs = dogs.values()
        dogs[len(dogs)] = self

    def look(self, now: float, sample: ProcessSample | None) -> LimitHit | None:
        """Return the limit that strikes now, if any does."""
        self._note(sample)
        if sum(dog._spent_seconds for dog in self._dogs) > self._limits.cpu_seconds:
            return LimitHit.CPU
        others = [dog for dog in self._dogs if dog is not self and dog._grown_bytes]
        if self._grown_bytes + sum(dog._grown_bytes for dog in others) > self._limits.memory_bytes:
            for dog in others:  # since its last look, a process may have ended or freed memory
                dog._note(sample_of(dog._pid))
        self.others_bytes = sum(dog._grown_bytes for dog in others)
        return super().look(now, sample)

    def _note(self, sample: ProcessSample | None) -> None:
        self._grown_bytes = max(0, sample.resident_bytes - self._memory_at_start) if sample else 0
        self._spent_seconds = max(self._spent_seconds, sample.cpu_seconds if sample else 0.0)
