"""What the shell offers when Tab is pressed: tests, parts, past runs and fields; file names where nothing fits."""

import re

import typer

from raftkit.course.names import PRESENT_NAMING, names_of
from raftkit.support.paths import suites_dir

_PART = re.compile(r"^part: *(\S+)", re.MULTILINE)
_FIELD = re.compile(r"[\w.\[\]]+")
"""A field's name comes from the implementation. One with other characters must not reach the shell."""
_TEST = re.compile(r"^  (Test\w+):", re.MULTILINE)


def complete_tests(incomplete: str) -> list[str]:
    """Parts and tests of the suites. Their texts are searched: to load them would take too long for a keystroke."""
    texts = [path.read_text(encoding="utf-8") for path in sorted(suites_dir().rglob("*.yaml"))]
    names = [name for pattern in (_PART, _TEST) for text in texts for name in pattern.findall(text)]
    fitting = [name for name in dict.fromkeys(names) if name.startswith(incomplete)]
    others = [*PRESENT_NAMING.values(), *(other for name in names for other in names_of(name))]
    return fitting or [name for name in dict.fromkeys(others) if name.startswith(incomplete)]


def complete_runs(incomplete: str) -> list[str]:
    """Past runs, newest first; behind a slash the tests that left something."""
    from raftkit.support.run_names import runs_folders

    run, slash, _ = incomplete.rpartition("/")
    folder = runs_folders()[0] / run
    try:
        names = sorted((path.name for path in folder.iterdir() if path.is_dir()), reverse=not slash)
    except OSError:
        return []
    return [found for name in names if (found := f"{run}{slash}{name}").startswith(incomplete)]


def complete_fields(context: typer.Context, incomplete: str) -> list[str]:
    """The fields whose changes are stored with the failure that the command line names. Nothing is run for this."""
    from raftkit.errors import RaftkitError
    from raftkit.sessions.saved.field_changes import load_changes
    from raftkit.sessions.saved.lookup import earlier_open_failure, find_failure

    # While an option lacks its value, the parser leaves the arguments before it unread.
    run = context.args[0] if context.args else context.params.get("run")
    try:
        earlier = None if run else earlier_open_failure()
        names = load_changes(earlier.run if earlier else find_failure(run or "last")).names
    except (RaftkitError, OSError):
        return []
    return [name for name in names if name.startswith(incomplete) and _FIELD.fullmatch(name)]
