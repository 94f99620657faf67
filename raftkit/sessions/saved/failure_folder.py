"""What a run that did not pass leaves beside its trace: its result, its suite, and the command that repeats it."""

import os
import shlex
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.model import Failure
from raftkit.report.files.json_report import SCHEMA_VERSION, json_test
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.repeating.one_version import suite_text
from raftkit.runner.repeating.recipe import SUITE_COPY, Recipe
from raftkit.runner.repeating.tested_source import find_location
from raftkit.support.exit_codes import Exit
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RESULT_FILE, impls_dir, suites_dir
from raftkit.support.run_names import current_folder
from raftkit.support.text import sanitize_line

SCRIPT_FILE = "repeat.sh"


def write_failure_folder(folder: Path, record: ReportedResult, recipe: Recipe) -> None:
    """Write ``repeat.sh``, ``suite.yaml`` and, last of all, ``result.json``.

    Raises:
        OSError: They cannot be written.
    """
    folder = Path(os.path.abspath(folder))
    folder.mkdir(parents=True, exist_ok=True)
    # The script outlives this release, and a later one must refuse it if the seed gives another run there.
    pinned = replace(record, repeat=f"{record.repeat} --schedule={recipe.mode.schedule}")
    _write_script(folder / SCRIPT_FILE, pinned, _needed_files(folder, recipe), recipe.implementation.go)
    if (
        recipe.suite and Path(recipe.suite) != folder / SUITE_COPY
    ):  # a drawn suite is written there before it runs
        (folder / SUITE_COPY).write_bytes(suite_text(recipe.suite))
    head = {"schema_version": SCHEMA_VERSION}
    stored = (
        head | json_test(record) | {"started_in": current_folder(), "recipe": msgspec.to_builtins(recipe)}
    )
    if record.result.hidden_log_level is not msgspec.UNSET:
        stored["hidden_log_level"] = (
            record.result.hidden_log_level
        )  # for `raftkit logs`; the trace does not say it
    AtomicFile(folder / RESULT_FILE).write_value(stored)


def replace_failure(folder: Path, failure: Failure, **fields: object) -> None:
    """Put another failure, and other fields, into a folder's ``result.json``.

    Raises:
        OSError: It cannot be read or written.
    """
    stored = msgspec.json.decode((folder / RESULT_FILE).read_bytes())
    AtomicFile(folder / RESULT_FILE).write_value(stored | msgspec.to_builtins(fields | {"failure": failure}))


def _needed_files(folder: Path, recipe: Recipe) -> list[Path]:
    """What the command reads that comes neither with raftkit nor with the folder."""
    spec = recipe.implementation.spec
    location = find_location(spec)  # it may have gone since the run
    files = [location.path if location and recipe.suite else Path(spec)]
    files += [Path(recipe.suite)] if recipe.suite else []
    own = (folder, impls_dir(), suites_dir())
    return [file for file in files if not any(file.is_relative_to(path) for path in own)]


def _write_script(path: Path, record: ReportedResult, needed: Sequence[Path] = (), go: str = "") -> None:
    """Write the command as a script. If the folder has been moved, the script prints the command to use."""
    tests = "".join(f" && [ -e {_place(file)} ]" for file in ([path, *needed] if needed else []))
    lines = [
        "#!/bin/sh",
        f"# {sanitize_line(record.result.reason) or record.result.verdict.value}",
        'folder=$(cd "$(dirname "$0")" && pwd)',
        f"if ! {{ cd {_way_back(path.parent)}{tests}; }} 2>/dev/null; then",
        '    echo "This folder or the tested code has been moved. Run: '
        "raftkit replay '$folder' --impl PATH_OF_THE_CODE\" >&2",
        f"    exit {Exit.USAGE.value}",
        "fi",
        f'PATH="$PATH":{shlex.quote(str(Path(sys.executable).parent))}',
        *([f"export GOTOOLCHAIN={shlex.quote(go)}"] if go else []),
        f'exec {record.repeat} "$@"',
    ]
    path.write_bytes("".join(f"{line}\n" for line in lines).encode("utf-8", "surrogateescape"))
    path.chmod(0o755)


def _place(file: Path) -> str:
    """A file's path for a shell, from where the run was started if it is below."""
    here = Path.cwd()
    return shlex.quote(str(file.relative_to(here) if file.is_relative_to(here) else file))


def _way_back(folder: Path) -> str:
    """Where the run was started, for a shell: from a folder below it by steps up, so that both may move."""
    here = Path.cwd()
    if not folder.is_relative_to(here):
        return shlex.quote(str(here))
    return '"$(dirname "$0")' + "/.." * len(folder.relative_to(here).parts) + '"'
