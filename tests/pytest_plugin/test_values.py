"""Option values: what is accepted, and that a refusal says what is."""

from random import Random

import pytest

from raftkit.pytest_plugin.options import are_wanted
from raftkit.support.option_values import (
    DRAWN_SEED,
    draw_seed,
    duration_text,
    latency_text,
    parse_duration,
    parse_latency,
    parse_seed,
    parse_seeds,
    parse_size,
    seeds_text,
    size_text,
)


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("120", 120), ("120s", 120), ("2m", 120), ("1.5h", 5400), ("500ms", 0.5), (" 3 min ", 180), ("1S", 1)],
)
def test_durations_carry_units(text: str, seconds: float) -> None:
    assert parse_duration(text) == seconds
    assert parse_duration(duration_text(seconds)) == seconds


@pytest.mark.parametrize("text", ["", "abc", "-5s", "5 parsecs", "0", "0s", "nan", "inf", "1e9", "9999999h"])
def test_a_wrong_duration_is_told_what_is_right(text: str) -> None:
    with pytest.raises(ValueError, match=r"write (120s, 2m, 1.5h or 500ms|something from 1ms to 2700h)"):
        parse_duration(text)


@pytest.mark.parametrize(
    ("text", "microseconds"),
    [
        ("5ms", (5_000, 5_000)),
        ("15 MS", (15_000, 15_000)),
        ("0ms", (0, 0)),
        ("200us..0.5ms", (200, 500)),
        ("5..10ms", (5_000, 10_000)),
        ("5-10ms", (5_000, 10_000)),
        ("1s", (1_000_000, 1_000_000)),
    ],
)
def test_a_latency_is_a_time_or_a_range(text, microseconds):
    assert parse_latency(text) == tuple(1_000 * end for end in microseconds)


@pytest.mark.parametrize(
    "text", ["5", "-5ms", "10ms..5ms", "2s", "5ms..", "5ms..10", "9" * 400 + "ms", "nan"]
)
def test_a_wrong_latency_is_refused(text):
    with pytest.raises(ValueError, match=": write "):
        parse_latency(text)


def test_each_latency_is_read_as_it_is_written():
    random = Random(1)
    for _ in range(500):
        latency = tuple(sorted(random.randrange(10 ** random.randint(1, 9)) for _ in range(2)))
        assert parse_latency(latency_text(latency)) == latency


@pytest.mark.parametrize(
    ("text", "size", "shown"),
    [
        ("1GiB", 2**30, "1GiB"),
        ("1G", 2**30, "1GiB"),
        ("1.5 gb", 1_500_000_000, "1.5GB"),
        ("512m", 2**29, "512MiB"),
        ("500MB", 500_000_000, "500MB"),
        ("1234567", 1_234_567, "1234.567KB"),
        ("12345678", 12_345_678, "12345.678KB"),
    ],
)
def test_sizes_carry_units(text: str, size: int, shown: str) -> None:
    assert parse_size(text) == size
    assert size_text(size) == shown
    assert parse_size(shown) == size


@pytest.mark.parametrize("text", ["", "much", "-1GB", "1 parsec", "0", "1kB", "99999TB", "nan"])
def test_a_wrong_size_is_told_what_is_right(text: str) -> None:
    with pytest.raises(ValueError, match=r"write (1GiB, 1.5GB or 500MB|something from 1MB to 1024TiB)"):
        parse_size(text)


@pytest.mark.parametrize(
    ("text", "seeds"),
    [
        ("7", [7]),
        ("1..3", [1, 2, 3]),
        ("1-3", [1, 2, 3]),
        ("1,2,5", [1, 2, 5]),
        ("5,1..3,2", [5, 1, 2, 3]),
        ("0..0", [0]),
        (" 1 , 2 ", [1, 2]),
    ],
)
def test_seeds_are_numbers_and_ranges_each_once(text: str, seeds: list[int]) -> None:
    assert parse_seeds(text) == seeds
    assert parse_seeds(seeds_text(seeds)) == seeds


@pytest.mark.parametrize("text", ["", "x", "1..", "..5", "-1", "1.5", "3..1", "1,,2", "0..99999999", "٣"])
def test_wrong_seeds_are_told_what_is_right(text: str) -> None:
    with pytest.raises(ValueError, match=r"write 7, 1\.\.50 or 1,2,5|write 1\.\.3|more than"):
        parse_seeds(text)


@pytest.mark.parametrize("text", ["", "1..2", "-1", "9223372036854775808", "seven"])
def test_a_wrong_seed_is_told_what_is_right(text: str) -> None:
    with pytest.raises(ValueError, match="write a whole number from 0 to 9223372036854775807"):
        parse_seed(text)


def test_drawn_seeds_differ_outside_these_tests(monkeypatch: pytest.MonkeyPatch) -> None:
    assert draw_seed() == draw_seed()
    monkeypatch.delenv(DRAWN_SEED)
    assert len({draw_seed() for _ in range(5)}) > 1


@pytest.mark.parametrize("option", ["--basetemp", "--trace-dir"])
def test_a_folder_that_the_controller_has_made_leaves_a_worker_its_options(tmp_path, monkeypatch, option):
    monkeypatch.delenv("PYTEST_PLUGINS", raising=False)
    (tmp_path / "made").mkdir()
    (tmp_path / "mine.yaml").write_text("part: 2A\ntests: {TestX: {servers: 1, steps: []}}\n")
    assert are_wanted([option, "made", "--seed", "1"], tmp_path)
    assert not are_wanted(["made", "--seed", "1"], tmp_path)
