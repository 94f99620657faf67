"""``python cli.py ...`` in a checkout is ``raftkit ...``."""

import shlex
import sys
from importlib.util import find_spec
from pathlib import Path

OLDEST_PYTHON = (3, 11)
NEEDED = (
    *("typer", "rich", "pytest", "xdist", "yaml", "structlog"),
    *("msgspec", "greenlet", "jinja2", "watchfiles", "packaging", "dotenv"),
    *("chardet", "python_calamine", "matplotlib"),
)
"""The modules of the dependencies. Commands import them late, some only in a child process."""
USAGE_ERROR = 4


def refusal() -> str:
    """Say why this Python cannot run raftkit, and what to install; return nothing if it can."""
    if sys.version_info < OLDEST_PYTHON:
        return f"raftkit needs Python 3.11 or newer, and this is {sys.version.split()[0]}."
    missing = [name for name in NEEDED if find_spec(name) is None]
    if not missing:
        return ""
    package = shlex.quote(f"{Path(__file__).resolve().parent}[go]")
    return (
        f"This Python lacks modules that raftkit needs: {', '.join(missing)}.\n"
        "If you have installed raftkit, write `raftkit` in the place of `python cli.py`.\n"
        f"To install it, run: uv tool install {package}\n"
        f"Or, in a virtual environment: pip install -e {package}"
    )


if __name__ == "__main__":
    if reason := refusal():
        print(reason, file=sys.stderr)
        sys.exit(USAGE_ERROR)

    from raftkit.cli import main

    main()
