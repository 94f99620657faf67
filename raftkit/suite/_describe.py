"""A test in words, as ``raftkit suites show`` prints it."""

from collections.abc import Iterator

from raftkit.oracles import describe_fact, describe_oracle
from raftkit.suite._loader import LISTED_SEED
from raftkit.suite._model import Test
from raftkit.suite._step import Step
from raftkit.support.option_values import seeds_phrase
from raftkit.support.text import pluralize

MAX_LINES = 2_000
"""Lines shown of one test; a test of a reader's own could use shared steps without end."""


def describe_test(test: Test) -> str:
    """Tell a test step by step, numbered as failures number its steps: 3, 3.1, 3.2."""
    title = "" if test.title == test.id else f": {test.title}"
    lines = [f"{test.id}{title}", f"  {test.suite}:{test.line}, {_cluster(test)}", ""]
    if test.drawn:
        lines[-1:] = [f"  each seed generates a different test; seed {LISTED_SEED} picks {test.drawn}", ""]
    for number, line in enumerate(_steps(test.steps, "", 1, test.servers)):
        if number >= MAX_LINES:
            lines.append("  ...")
            break
        lines.append(line)
    if test.background:
        lines += ["", "  faults while these steps run"]
        lines += [f"    {plague.words(test.servers)}" for plague in test.background]
    if test.must_bite == "any":
        lines += ["", "  a pass counts only if at least one of the faults takes effect"]
    if test.must_happen:
        lines += ["", "  a pass counts only if"]
        lines += [f"    {describe_fact(name)}" for name in test.must_happen]
    if test.ruled_out_by:
        lines += ["", "  the result is `not applicable` instead of `vacuous` if"]
        lines += [f"    {describe_fact(name)}" for name in test.ruled_out_by]
    if test.not_judged_by:
        lines += ["", "  these rules are not checked"]
        lines += [f"    {describe_oracle(name)}" for name in test.not_judged_by]
    if test.judged_by == "safety":
        lines += [
            "",
            "  this test fails only if a safety rule of Raft is broken, or if the code itself has an error",
        ]
    return "\n".join(lines) + "\n"


def _cluster(test: Test) -> str:
    parts = [f"{test.servers} server{'s' if test.servers > 1 else ''}", f"{test.network} network"]
    if test.clerks:
        parts.append(pluralize(test.clerks, "clerk"))
        parts += [f"snapshots near {test.max_raft_state} bytes of Raft state"] * test.takes_snapshots
        parts += ["slow handlers"] * (test.handlers == "slow")
    elif test.takes_snapshots:
        staggered = ", at different indexes on each server" if test.service in ("staggered", "slow") else ""
        slow = ", and is sometimes slow" if test.service == "slow" else ""
        every = "ten" if test.snapshot_every == 10 else test.snapshot_every
        parts.append(f"a service that takes a snapshot every {every} entries{staggered}{slow}")
        if test.largest_snapshot:
            parts.append(f"snapshots of up to {test.largest_snapshot:,} bytes")
    if test.deviations is not None:
        parts.append(f"the order of threads is random only for the first {test.deviations} choices")
    if not test.delays:
        parts.append("no delays")
    if test.seeds:
        parts.append(f"pinned {seeds_phrase(list(test.seeds))}")
    if test.source:
        parts.append(test.source)
    return ", ".join(parts)


def _steps(steps: tuple[Step, ...], prefix: str, first: int, n: int) -> Iterator[str]:
    indent = "  " * (prefix.count(".") + 1)
    for number, step in enumerate(steps, first):
        path = f"{prefix}{number}"
        blocks = step.blocks()
        yield f"{indent}{path}  {step.words(n)}" + (":" if blocks and not blocks[0].label else "")
        inner = 1
        for block in blocks:
            if block.label:
                yield f"{indent}  {block.label}:"
            yield from _steps(block.steps, f"{path}.", inner, n)
            inner += len(block.steps)
