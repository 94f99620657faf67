"""Which tests can be explored: those that have no faults or random choices of their own."""

from dataclasses import replace

from raftkit.commands.explore.bounds import KINDS, MOST_SERVERS, PART, PARTS, TestSteps
from raftkit.commands.shrink.suite_tree import STEP_LISTS, Tree, isolate_test, the_test
from raftkit.errors import RaftkitError
from raftkit.sessions.batch.plan.batch_tests import only_for_rafts
from raftkit.suite import StepTrait, Test, find_tests, steps_with, suites_dir

EXAMPLE = "TestRejoin2B"

_CLIENTS = "it has clients, which choose at random what they send"
_CHOICES = "it makes random choices"
_NETWORK = "its network loses messages at random"
_FAULTS = "it injects its own faults"
UNSUITABLE_STEPS = {
    **dict.fromkeys(("start_clients", "start_workload"), _CLIENTS),
    **dict.fromkeys(("pick_server", "chance", "choose"), _CHOICES),
    "network": _NETWORK,
    **dict.fromkeys(("partition", "cut", "drop", "delay", "duplicate", "down", "freeze"), _FAULTS),
    **dict.fromkeys(("disk_error", "unreadable_snapshot", "stall", "clock", "heal"), _FAULTS),
    **dict.fromkeys(("crash_at_each_operation", "wipe"), _FAULTS),
    "check_liveness": "its step `check_liveness` needs a cluster without faults",
}
"""Steps that a test must not have, and why."""
_EXPECTATIONS = ("must_happen", "must_bite", "ruled_out_by", "schedule")
"""Fields of a test that apply only to the run without added faults."""


def steps_of(name: str, *, faults: int, kinds: tuple[str, ...] | None) -> TestSteps:
    """Find a test, and return the bounds that add faults to its steps.

    Args:
        name: As ``raftkit test`` takes it.
        faults: The most faults in one run.
        kinds: The kinds of fault; None for those of the test's part of the lab.

    Raises:
        RaftkitError: The name matches no test or several, or the test has faults or random choices of
            its own.
    """
    test, *others = find_tests([name], suites_dir=suites_dir())
    if test.clerks:
        raise only_for_rafts("explore")
    if others:
        raise RaftkitError(f"`{name}` means {1 + len(others)} tests: name only one, such as {test.id}")
    if reason := _unsuitable(test):
        raise RaftkitError(
            f"raftkit explore cannot try {test.id}, because {reason}; try another test, such as {EXAMPLE}"
        )
    return TestSteps(
        test=test.id,
        suite=_suite_of(test),
        servers=test.servers,
        commands=0,
        faults=faults,
        kinds=kinds or PARTS.get(test.part, (0, tuple(KINDS)))[1],
    )


def _unsuitable(test: Test) -> str:
    """Why a test cannot be tried; empty when it can."""
    if test.servers > MOST_SERVERS:
        return f"it has {test.servers} servers, and the limit is {MOST_SERVERS}"
    if test.network == "unreliable":
        return _NETWORK
    if test.background:
        return _FAULTS
    found = [reason for name, reason in UNSUITABLE_STEPS.items() if name in test.step_names]
    return found[0] if found else _CHOICES if test.draws else ""


def _suite_of(test: Test) -> dict[str, Tree]:
    suite = isolate_test(replace(test, delays=False))  # the search chooses every fault
    body: Tree = {name: value for name, value in the_test(suite).items() if name not in _EXPECTATIONS}
    shared = {"shared": _without_checks(suite["shared"])} if "shared" in suite else {}
    return {"part": PART, **shared, "tests": {test.id: _without_checks(body)}}


def _without_checks(tree: Tree) -> Tree:
    """Remove the checks that would end a test early, so that more of it runs after a fault.

    ``agree`` tries again, and it does not matter at which index a command lands, or whether a server takes it.
    """
    if isinstance(tree, str):
        return tree
    if isinstance(tree, list):
        return [_without_checks(each) for each in tree]
    made = {name: _without_checks(each) for name, each in tree.items()}
    for name in STEP_LISTS:
        if isinstance(steps := made.get(name), list):
            checks = steps_with(StepTrait.ONLY_CHECKS)
            made[name] = [each for each in steps if _step_name(each) not in checks] or steps
    for step, expectation, more in (("agree", "index", {"retry": "true"}), ("start", "expect", {})):
        fields = made.get(step)
        if isinstance(fields, dict) and "command" in fields:
            made[step] = {**{name: each for name, each in fields.items() if name != expectation}, **more}
    return made


def _step_name(item: Tree) -> str:
    """The first word of a step: its name, unless steps stand inside of it."""
    return item if isinstance(item, str) else str(next(iter(item), ""))
