"""Makes README.md beside it from the wrong implementations and a real run: ``python tests/end_to_end/broken/table.py``.

Each is run in a runner child of its own, with the limits that users have; the seconds are processor time, so
that they do not depend on what else the machine does. Exits with 1 when one of them does not end as its file says.
"""

import os
import resource
import sys
from collections.abc import Iterable
from pathlib import Path

from expectations import SOUND, Expectation, Seen, attempt, expectations, run, story_of

from raftkit.model import Limits
from raftkit.runner.child.client import RunnerClient

ROOT = Path(__file__).parents[3]
PAGE = Path(__file__).with_name("README.md")
LONGEST_MESSAGE = 110
HEAD = """\
# Ways to fail

Each file of [impls/mutants](../../../impls/mutants) is the reference implementation with one bug in its Raft. The files in
this folder break the contract or the harness, or are unusual but correct. `python tests/end_to_end/broken/table.py` makes this
table from these files and a real run with the default limits. It shows how the test that finds the bug ends, the first
line that the author sees, and the processor time in seconds. After this line, the author also sees what was expected
and observed, stacks, and the events before the failure.

*Passed* means unusual but correct. *Refused* means that no test runs, and that the exit code is 4. The parts 2L, 2N, 2S
and 2T ([2L.yaml](2L.yaml), [2N.yaml](2N.yaml), [2S.yaml](2S.yaml), [2T.yaml](2T.yaml)) do not belong to the lab. With
some hundred seeds, the lab never got into their situations, or it has no such faults. A run ends if nothing happens for
five seconds of computing or sleeping, or for ten seconds during an import.

| file | what is wrong | who writes it | test | verdict | message | s |
| --- | --- | --- | --- | --- | --- | ---: |
"""


def row(expectation: Expectation, seen: Seen, seconds: float) -> str:
    """One line of the table."""
    wrong, who = story_of(expectation.path)
    cells = (
        f"[{expectation.id}]({os.path.relpath(expectation.path, PAGE.parent)})",
        wrong,
        who.removeprefix("Written by ").removesuffix("."),
        expectation.test,
        seen.verdict,
        _short(seen.reason),
    )
    return "| " + " | ".join([*map(_cell, cells), f"{seconds:.1f}"]) + " |"


def _short(reason: str) -> str:
    return reason if len(reason) <= LONGEST_MESSAGE else reason[: LONGEST_MESSAGE - 1].rstrip() + "…"


def _cell(text: str) -> str:
    return text.replace("|", "\\|").replace("<", "&lt;").replace("\n", " ")


def missing_from(page: str) -> list[str]:
    """Expectations that the page does not show: their file and test."""
    rows = [line.split(" | ") for line in page.splitlines() if line.startswith("| [")]
    shown = {(cells[0].partition("]")[0].removeprefix("| ["), cells[3], cells[4]) for cells in rows}
    return [
        f"{expectation.id} {expectation.test}"
        for expectation in expectations()
        if (expectation.id, expectation.test, expectation.verdict) not in shown
    ]


def make(every: Iterable[Expectation]) -> tuple[str, bool]:
    """The page, and whether all ended as their files say."""
    rows, good = [], True
    for expectation in every:
        seen, seconds = timed(expectation)
        if seen.verdict != expectation.verdict or expectation.phrase not in seen.shown:
            good = False
            sys.stderr.write(f"{expectation.id}: {seen.verdict}: {seen.reason}\n")
        rows.append(row(expectation, seen, seconds))
    return HEAD + "".join(f"{line}\n" for line in rows), good


def timed(expectation: Expectation) -> tuple[Seen, float]:
    """How it ends in a child of its own, and the processor time that it takes there, from its start to its end."""
    child = RunnerClient()
    run(child, SOUND, "TestInitialElection2A", 1, Limits())  # it is warm from here on
    sample = child.start().sample()
    before = _spent_by_children()
    seen = attempt(child, expectation, Limits())
    child.close()
    return seen, max(0.0, _spent_by_children() - before - (sample.cpu_seconds if sample else 0.0))


def _spent_by_children() -> float:
    """Processor time of all children that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> int:
    """Write the page."""
    page, good = make(expectations())
    PAGE.write_text(page)
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
