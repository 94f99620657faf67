"""``raftkit linearizable``: could one machine have shown clients what they saw?"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.report.screen.terminal import print_error, print_text
from raftkit.support.exit_codes import Exit

if TYPE_CHECKING:
    from raftkit.linearizability import Counterexample, Operation
    from raftkit.linearizability.formats import HistoryFile

MOST_LINES = 20
"""The most operations shown of a counter-example: the last ones, including the impossible one."""
LONGEST_FIELDS = 200
"""Characters of the list of fields that leave the verdict open."""


def linearizable(
    file: Annotated[
        str, typer.Argument(metavar="FILE|-", help="The file with the history, or - for standard input.")
    ],
    initial: Annotated[
        str,
        typer.Option(
            metavar="VALUE",
            help="The value of each register before the first write. Default: an empty string.",
        ),
    ] = "",
) -> int:
    """Check whether a history is linearizable.

    A history lists the clients' operations on registers or append-only lists, with their times and results. It can
    be JSON lines, CSV, or Jepsen's history.edn or log. `raftkit docs linearizability` has examples.
    """
    from raftkit.linearizability import HistoryVerdict, check
    from raftkit.linearizability.formats import read_history
    from raftkit.support.text import pluralize, sanitize_line, shorten

    history = read_history(file, initial)
    if not history.operations:
        print_error("The history has no operations.")
        return Exit.NOTHING
    result = check(history.operations, history.model)
    keys = len({operation.action.key for operation in history.operations})
    clients = len({operation.client for operation in history.operations})
    judged = f"{pluralize(result.operations, 'operation')} of {pluralize(clients, 'client')}"
    judged += f" on {pluralize(keys, 'key')}"
    if history.torn:
        print_text(f"The file's last {history.torn}, so it was ignored.")
    if result.finding is HistoryVerdict.LINEARIZABLE:
        if fields := history.deciding_fields():
            names = shorten(sanitize_line(", ".join(fields)), LONGEST_FIELDS)
            print_text(f"Unknown: {judged}. The verdict may depend on what these fields mean: {names}.")
            print_text(
                "  try: remove these fields. Leave out each operation that did not happen, and the return of each "
                "whose outcome is unknown"
            )
            return Exit.FAULT
        if history.torn:
            print_text(
                f"Unknown: {judged}. They are linearizable, but the ignored line may contain a violation."
            )
            print_text("  try: complete that line, or remove it")
            return Exit.FAULT
        print_text(f"Linearizable: {judged}.")
        return Exit.PASSED
    if result.counterexample is None:
        names = sanitize_line(", ".join(result.unknown[:5]))
        print_text(f"Unknown: {judged}. The operations on {names} have too many possible orders.")
        print_text("  try: use fewer operations on each key, or fewer operations without a result")
        return Exit.FAULT
    if history.lacks_operation:
        print_text(
            f"Unknown: {judged}. No order explains the results, but the ignored line may contain a missing operation."
        )
        return Exit.FAULT
    print_text(f"Not linearizable: {judged}.")
    for line in _explain(result.counterexample, history):
        print_text(line)
    return Exit.FAILED


def _explain(found: "Counterexample", history: "HistoryFile") -> Iterator[str]:
    """Yield what no order explains, as sentences and as a picture."""
    from raftkit.linearizability import describe_counterexample, draw_counterexample
    from raftkit.support.text import pluralize, sanitize_line

    lines = describe_counterexample(found, history.moment_name)
    yield ""
    if len(lines) > MOST_LINES:
        yield f"({pluralize(len(lines) - MOST_LINES, 'earlier operation')} ...)"
    yield from map(sanitize_line, lines[-MOST_LINES:])
    if picture := draw_counterexample(found):
        yield ""
        yield from (sanitize_line(line) for line in picture)
    if _was_there_from_the_start(found.blocked, history):
        yield ""
        yield "No client wrote the value that this operation read. If it is the initial value, add --initial."


def _was_there_from_the_start(blocked: "Operation", history: "HistoryFile") -> bool:
    """Whether an operation on a register found something that no client has written."""
    value = history.model.found(blocked.action, blocked.result)
    actions = [o.action for o in history.operations if o.action.key == blocked.action.key]
    return bool(value) and all(
        history.model.fresh(action) not in (None, value) for action in actions if action.value
    )
