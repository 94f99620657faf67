"""The commands that a report advises for a failure: only those that can work, and each with the failure's name.

Without a name, ``raftkit why`` opens the last run, which may be another one by the time the user pastes it.
"""

import re
from pathlib import Path

from raftkit.model import Clock, Verdict
from raftkit.report.reported_result import ReportedResult

_COMMAND = r"`raftkit (?:why|logs|timeline)"
_BARE_COMMAND = re.compile(rf"{_COMMAND}(?=`)")
_CLAUSE_WITH_COMMAND = re.compile(rf"(?:^|[;:.] )(?:see )?{_COMMAND}`.*")


def advised_commands(record: ReportedResult) -> dict[str, str]:
    """Return the commands that can open a failure, by their names."""
    result, options = record.result, record.repeat.split()
    if record.argument is None:
        return {}
    is_program = Path(record.implementation).is_file() and Path(record.implementation).suffix not in (
        ".py",
        ".go",
    )
    has_files = bool(record.trace or record.files)
    can_be_repeated = (
        has_files
        and result.clock is Clock.VIRTUAL
        and result.verdict is not Verdict.ERROR
        and not result.is_over_total_limit
    )
    has_steps = not record.repeat.startswith("raftkit gotest")
    works = {
        "why": True,
        "timeline": bool(record.trace),
        "logs": has_files,  # without a trace, a Go package's own test still has its output
        "debug": can_be_repeated and not is_program and "--isolate" not in options,
        "shrink": can_be_repeated and has_steps and result.verdict.is_failure,
    }
    return {name: f"raftkit {name} {record.argument}".rstrip() for name in works if works[name]}


def more_text(record: ReportedResult) -> str:
    """Return the text of the row ``more``, which ends the last screen; empty if nothing of the failure is kept."""
    commands = advised_commands(record)
    view = "timeline" if "timeline" in commands else "logs"
    names = ("why", view, "debug")
    return ", ".join(f"`{commands[name]}`" for name in names if name in commands)


def more_lines(record: ReportedResult) -> list[str]:
    """Return the row ``more``, or no line if nothing of the failure is kept."""
    text = more_text(record)
    return [f"  more    {text}"] if text else []


def with_argument(text: str, argument: str | None) -> str:
    """Let the commands in a sentence name their failure. If it is not kept, their clause is left out."""
    if argument is None:
        return _CLAUSE_WITH_COMMAND.sub("", text)
    return _BARE_COMMAND.sub(lambda found: f"{found[0]} {argument}".rstrip(), text)
