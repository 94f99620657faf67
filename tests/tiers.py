"""A pytest plugin that completes the marks by which the Makefile chooses its three tiers; see README.md."""

import inspect
from collections import defaultdict

import pytest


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
def pytest_collection_modifyitems(items):
    sweeps = defaultdict(dict)
    for item in items:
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
                item.add_marker("unsampled")
