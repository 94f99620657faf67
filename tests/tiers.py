"""A pytest plugin that completes the marks by which the Makefile chooses a tier, and selects a shard; see README.md."""

import argparse
import inspect
import re
from collections import Counter, defaultdict

import pytest
from durations import Duration, divide, files_of_tests, read_durations

GATE_TESTS = pytest.StashKey[Counter[str]]()
"""For each collected file with slow tests, how many of them are in the gate. Deselected tests count, too."""


def parse_shard(text):
    """Return (2, 4) for ``2/4``."""
    numbers = re.fullmatch(r"(\d{1,3})/(\d{1,3})", text)
    if not numbers or not 1 <= int(numbers[1]) <= int(numbers[2]):
        raise argparse.ArgumentTypeError(f"{text!r} is no shard; write 2/4 for the second of four")
    return int(numbers[1]), int(numbers[2])


def pytest_addoption(parser):
    parser.addoption(
        "--shard", type=parse_shard, metavar="K/N", help="Run only the K-th of N parts of the files."
    )


def choose_sample(kinds_of_cases):
    """Return the places of a few cases that together have each kind. The same cases always give the same sample."""
    missing, sample = set().union(*kinds_of_cases), set()
    while missing:
        gains = [len(kinds & missing) for kinds in kinds_of_cases]
        sample.add(best := gains.index(max(gains)))
        missing -= kinds_of_cases[best]
    return sample


def kinds_of(parameters, questions):
    """Each question is the name of a parameter, or a function of some parameters. Each of its answers is a kind."""

    def answer(question):
        if isinstance(question, str):
            return parameters[question]
        return question(*(parameters[name] for name in inspect.signature(question).parameters))

    return {(number, answer(question)) for number, question in enumerate(questions)}


@pytest.hookimpl(tryfirst=True)  # before pytest selects by marks
def pytest_collection_modifyitems(config, items):
    _complete_marks(items)
    config.stash[GATE_TESTS] = _count_gate_tests(items)
    if shard := config.getoption("shard"):
        _select_shard(config, items, *shard)
    if not config.getoption("loadscopereorder", default=True):
        _start_with_long_files(config, items)


def _file_of(item):
    return item.nodeid.partition("::")[0]


def _complete_marks(items):
    sweeps = defaultdict(dict)
    for item in items:
        if item.get_closest_marker("nightly"):
            item.add_marker("slow")
        if not isinstance(item, pytest.Function):
            # For a test of a suite, raftkit prints a verdict of its own, which looks like the result of all tests.
            item.add_marker("slow")
        elif sweep := item.get_closest_marker("sweep"):
            item.add_marker("slow")
            sweeps[item.function][item] = kinds_of(item.callspec.params, sweep.kwargs["by"])
    for cases in sweeps.values():
        sample = choose_sample(list(cases.values()))
        for place, item in enumerate(cases):
            if place not in sample:
                item.add_marker("nightly")


def _count_gate_tests(items):
    counts = Counter()
    for item in items:
        if item.get_closest_marker("slow"):
            counts[_file_of(item)] += 0 if item.get_closest_marker("nightly") else 1
    return counts


def _select_shard(config, items, number, count):
    # A machine that lacks a tool collects nothing from some files. It must still divide the files as the others do.
    files = [*files_of_tests(config.rootpath), *map(_file_of, items)]
    chosen = set(divide(files, read_durations(), count)[number - 1].files)
    config.hook.pytest_deselected(items=[item for item in items if _file_of(item) not in chosen])
    items[:] = [item for item in items if _file_of(item) in chosen]


def _start_with_long_files(config, items):
    """Otherwise one worker may begin a long file when the others have nothing left. Each file keeps its order."""
    durations = read_durations()
    is_gate = "not nightly" in config.getoption("markexpr")

    def seconds(item):
        row = durations.get(_file_of(item), Duration())
        return row.gate_seconds if is_gate else row.gate_seconds + row.nightly_seconds

    items.sort(key=seconds, reverse=True)
