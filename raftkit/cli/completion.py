"""What the shell offers when Tab is pressed: tests, parts and past runs; file names where nothing fits."""

import re
from pathlib import Path

from raftkit.course.names import PRESENT_NAMING, names_of
from raftkit.support.paths import suites_dir

_PART = re.compile(r"^part: *(\S+)", re.MULTILINE)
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
    from raftkit.support.paths import RUNS

    run, slash, _ = incomplete.rpartition("/")
    folder = Path(RUNS) / run
    try:
        names = sorted((path.name for path in folder.iterdir() if path.is_dir()), reverse=not slash)
    except OSError:
        return []
    return [found for name in names if (found := f"{run}{slash}{name}").startswith(incomplete)]
