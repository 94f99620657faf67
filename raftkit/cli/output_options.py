"""The options that name an output. Each is checked while the command line is parsed.

So a command that would replace a file of the user's is refused before it has run or removed anything.
"""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer

from raftkit.support.output_files import (
    JSON_REPORT,
    JUNIT_REPORT,
    STANDARD_OUTPUT,
    OutputFile,
    OutputKind,
    parse_output_path,
    refusal_of,
    take_standard_output,
)

OUTPUT_NAMES = ("--output", "--out", "-o")
"""An option has the same names in every command. Of two long names, ``--help`` shows the first."""


def output_path(text: str | Path) -> Path:
    """Parse the path of an output. typer also passes an option's default through this."""
    try:
        return parse_output_path(str(text))
    except ValueError as error:
        raise typer.BadParameter(str(error)) from None


def output_file(kind: OutputKind) -> Callable[[str], Path]:
    """Return the parser of an option that names a file of this kind."""

    def parse(text: str) -> Path:
        # After `--junit /dev/stdout > report.xml`, that file must have the report alone.
        is_redirected = Path(text) == STANDARD_OUTPUT and STANDARD_OUTPUT.is_file()
        if text == "-" or is_redirected:
            take_standard_output()
            return STANDARD_OUTPUT
        path = output_path(text)
        try:
            OutputFile(path, kind).check()
        except OSError as error:
            raise typer.BadParameter(refusal_of(path, error)) from None
        return path

    return parse


def output_option(kind: OutputKind, help_text: str) -> Any:
    """Declare ``-o`` for a command that writes one file of this kind."""
    return typer.Option(*OUTPUT_NAMES, metavar="FILE", parser=output_file(kind), help=help_text)


def refuse_same_file(paths_by_option: dict[str, Path | None]) -> None:
    """Refuse two options that name one file, because the second output could not replace the first."""
    options_by_file: dict[str, str] = {}
    for option, path in paths_by_option.items():
        if path is None or OutputFile(path, JSON_REPORT).is_stream:
            continue
        first_option = options_by_file.setdefault(os.path.realpath(path), option)
        if first_option != option:
            raise typer.BadParameter(f"{first_option} already writes {path}", param_hint=option)


def _batch_folder(text: str) -> Path:
    from raftkit.sessions.batch.record.batch_folder import refuse_users_folder  # slow to import

    path = output_path(text)
    refuse_users_folder(path)
    return path


OutputOption = Annotated[
    Path | None,
    typer.Option(
        *OUTPUT_NAMES,
        metavar="DIR",
        parser=_batch_folder,
        help="Folder for the results. Default: a new folder in .raftkit/runs.",
    ),
]
JunitOption = Annotated[
    Path | None,
    typer.Option(
        metavar="FILE",
        parser=output_file(JUNIT_REPORT),
        help="Write the results to FILE as JUnit XML, for CI.",
    ),
]
JSON_HELP = "Write the results to FILE as JSON. Use - for standard output."
JsonOption = Annotated[
    Path | None, typer.Option(metavar="FILE", parser=output_file(JSON_REPORT), help=JSON_HELP)
]
