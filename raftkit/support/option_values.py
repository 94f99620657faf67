"""Option values as people type them: ``120s``, ``1GiB``, ``1..50``. Every refusal says what is accepted."""

import os
import re

from raftkit.model import MS, SECOND

SEEDS_LIMIT = 100_000
"""More seeds than this in one run is a typing mistake."""
SEED_BOUND = 2**63
_MOST_DIGITS = 18
_DRAWN_BOUND = 2**31
"""A drawn seed is small enough to be read aloud."""
DRAWN_SEED = "RAFTKIT_DRAWN_SEED"
"""Names the seed that every draw gives: raftkit's own tests must not depend on chance."""
_UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "min": 60.0, "h": 3600.0}
_SIZES = {
    "": 1, "b": 1,
    "k": 2**10, "kib": 2**10, "kb": 10**3,
    "m": 2**20, "mib": 2**20, "mb": 10**6,
    "g": 2**30, "gib": 2**30, "gb": 10**9,
    "t": 2**40, "tib": 2**40, "tb": 10**12,
}  # fmt: skip
_SHOWN_SIZES = ("GiB", "GB", "MiB", "MB", "KiB", "KB")
_NUMBER_UNIT = re.compile(r"(\d+(?:\.\d+)?|\.\d+)\s*([a-z]*)")
_LATENCY = re.compile(r"(?:([0-9]+(?:\.[0-9]+)?) ?(us|ms|s)? ?(?:\.\.|-) ?)?([0-9]+(?:\.[0-9]+)?) ?(us|ms|s)")
_LATENCY_UNITS = {"us": 1_000, "ms": MS, "s": SECOND}


def draw_seed() -> int:
    """Draw a seed from the operating system."""
    if (fixed := os.environ.get(DRAWN_SEED, "")).isdecimal():
        return int(fixed)
    return int.from_bytes(os.urandom(8), "little") % _DRAWN_BOUND


def whole_number(what: str, text: str, most: int, least: int = 1) -> int:
    """Return a whole number between two bounds; ``what`` it is, a refusal says: ``number of jobs``."""
    if not (text.isascii() and text.isdigit() and len(text) <= _MOST_DIGITS and least <= int(text) <= most):
        raise ValueError(f"{text!r} is not a {what}: write a whole number from {least} to {most}")
    return int(text)


def parse_duration(text: str) -> float:
    """Return seconds: ``120``, ``120s``, ``2m``, ``1.5h``, ``500ms``.

    Raises:
        ValueError: It is something else, or not above zero.
    """
    match = _NUMBER_UNIT.fullmatch(text.strip().lower())
    unit = _UNITS.get(match[2] or "s") if match else None
    if match is None or unit is None:
        raise ValueError(f"{text!r} is not a duration: write 120s, 2m, 1.5h or 500ms")
    seconds = float(match[1]) * unit
    if not 0.001 <= seconds <= 10**7:
        raise ValueError(f"{text!r} is out of range: write something from 1ms to 2700h")
    return seconds


def duration_text(seconds: float) -> str:
    """Return seconds as ``parse_duration`` reads them."""
    return f"{seconds:.6f}".rstrip("0").rstrip(".") + "s"


def parse_latency(text: str) -> tuple[int, int]:
    """Return the two ends of ``5ms`` or ``5ms..10ms``, in nanoseconds. ``5..10ms`` and ``5-10ms`` are that range, too.

    Raises:
        ValueError: It is something else, or out of range.
    """
    match = _LATENCY.fullmatch(text.strip().lower())
    if match is None:
        raise ValueError(f"{text!r} is not a latency: write 5ms, 200us or 5ms..10ms")
    low, low_unit, high, high_unit = match.groups()
    low_ns = float(low or high) * _LATENCY_UNITS[low_unit or high_unit]
    high_ns = float(high) * _LATENCY_UNITS[high_unit]
    if low_ns > high_ns:
        raise ValueError(f"{text!r} is in the wrong order: write the shorter time first")
    if high_ns > SECOND:
        raise ValueError(f"{text!r} is out of range: write at most 1s")
    return round(low_ns), round(high_ns)


def latency_text(latency: tuple[int, int]) -> str:
    """Return a latency as ``parse_latency`` reads it."""
    ends = [f"{ns / MS:.6f}".rstrip("0").rstrip(".") + "ms" for ns in dict.fromkeys(latency)]
    return "..".join(ends)


def parse_size(text: str) -> int:
    """Return bytes: ``1GiB``, ``1G``, ``1.5GB``, ``500MB``.

    Raises:
        ValueError: It is something else, or out of range.
    """
    match = _NUMBER_UNIT.fullmatch(text.strip().lower())
    unit = _SIZES.get(match[2]) if match else None
    if match is None or unit is None:
        raise ValueError(f"{text!r} is not a size: write 1GiB, 1.5GB or 500MB")
    size = round(float(match[1]) * unit)
    if not 10**6 <= size <= 2**50:
        raise ValueError(f"{text!r} is out of range: write something from 1MB to 1024TiB")
    return size


def size_text(size: int, gap: str = "") -> str:
    """Return bytes as ``parse_size`` reads them, with ``gap`` between number and unit."""
    for unit in _SHOWN_SIZES:
        value = size / _SIZES[unit.lower()]
        if value >= 1 and round(value, 3) * _SIZES[unit.lower()] == size:
            return f"{value:.3f}".rstrip("0").rstrip(".") + gap + unit
    return f"{size}{gap}B"


def nanoseconds(seconds: float) -> int:
    """Convert to the lab clock's unit."""
    return round(seconds * SECOND)


def parse_seed(text: str) -> int:
    """Return one seed.

    Raises:
        ValueError: It is no whole number from 0 to 2**63 - 1.
    """
    text = text.strip()
    if not (text.isascii() and text.isdigit() and int(text) < SEED_BOUND):
        raise ValueError(f"{text!r} is not a seed: write a whole number from 0 to {SEED_BOUND - 1}")
    return int(text)


def parse_seeds(text: str) -> list[int]:
    """Return the seeds that ``1..50``, ``1-50``, ``1,2,5`` or ``7,100..109`` names, each once, in that order.

    Raises:
        ValueError: It names none, or too many, or is something else.
    """
    seeds: dict[int, None] = {}
    for part in text.split(","):
        first, dots, last = part.partition(".." if ".." in part else "-")
        try:
            start = parse_seed(first)
            stop = parse_seed(last) if dots else start
        except ValueError:
            raise ValueError(f"{text!r} is not a list of seeds: write 7, 1..50 or 1,2,5") from None
        if stop < start:
            raise ValueError(f"{part.strip()!r} is in the wrong order: write {stop}..{start}")
        if stop - start >= SEEDS_LIMIT or len(seeds) + stop - start >= SEEDS_LIMIT:
            raise ValueError(f"{text!r} names more than {SEEDS_LIMIT} seeds")
        seeds.update(dict.fromkeys(range(start, stop + 1)))
    return list(seeds)


def seeds_phrase(seeds: list[int]) -> str:
    """Return "seed 7", or "seeds 1..3"."""
    if len(seeds) == 1:
        return f"seed {seeds[0]}"
    return f"seeds {seeds_text(seeds)}"


def seeds_text(seeds: list[int]) -> str:
    """Return seeds as ``parse_seeds`` reads them, runs of numbers joined."""
    runs: list[list[int]] = []
    for seed in seeds:
        if runs and seed == runs[-1][1] + 1:
            runs[-1][1] = seed
        else:
            runs.append([seed, seed])
    return ",".join(str(a) if a == b else f"{a}..{b}" for a, b in runs)
