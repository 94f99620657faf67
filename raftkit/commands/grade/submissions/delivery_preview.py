"""The preview table: each student's files, which of them is run, and its first syntax error."""

import ast
import os
import resource
import subprocess
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from raftkit.commands.grade.submissions.code_files import MOST_BYTES, code_files
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.submission import Submission, UnpackedSubmission, text_of
from raftkit.errors import ContractError
from raftkit.support.text import pluralize, sanitize_line, shorten
from raftkit.worlds.go import find_toolchain

NAME_WIDTH = 28
LEAST_NAME = 8
MOST_NOTES = 3
MOST_NOBODY = 8
Line = tuple[str, str]


def preview(
    delivery: Delivery,
    prepared: Sequence[UnpackedSubmission],
    has_points: Callable[[Submission], bool] = lambda submission: False,
    errors: Mapping[str, str] | None = None,
) -> Iterator[Line]:
    """Yield the table's lines, each with a style; submissions without an implementation come last.

    Args:
        prepared: Its submissions, laid out.
        has_points: Whether the staff has given a submission its points.
        errors: Why submissions do not parse or build, by their keys.
    """
    told = f"downloaded from {delivery.system}" if delivery.system else "one folder or file for each student"
    submitted = count_submitted(prepared)
    absent = f"; {pluralize(len(prepared) - submitted, 'student')} submitted nothing" * (
        submitted < len(prepared)
    )
    yield f"{pluralize(submitted, 'submission')}, {told}{absent}", "bold"
    for one in prepared:
        if one.implementation and not one.unreadable:
            yield f"  {_name(one)}{_implementation(one)}{_notes(one.notes)}", ""
            for error in (errors or {}).get(one.submission.key, "").splitlines():
                yield f"  {'':{NAME_WIDTH}}{sanitize_line(error)}", "yellow"
    for one in prepared:
        if one.unreadable or not one.implementation:
            state = "cannot be run" if one.submission.attempts else "nothing was submitted"
            yield f"  {_name(one)}{'points set by hand' if has_points(one.submission) else state}", ""
    if delivery.nobody:
        more = len(delivery.nobody) - MOST_NOBODY
        names = ", ".join(delivery.nobody[:MOST_NOBODY]) + (f" and {more} more" if more > 0 else "")
        yield f"files that belong to no student: {names}", ""


def count_submitted(prepared: Sequence[UnpackedSubmission]) -> int:
    """Return the number that the teacher can compare with the download."""
    return sum(bool(one.submission.attempts) for one in prepared)


def _name(one: UnpackedSubmission) -> str:
    people = one.submission.people
    return name_column(one.submission.student, (people[0].id or people[0].login) if len(people) == 1 else "")


def name_column(student: str, number: str, width: int = NAME_WIDTH) -> str:
    """Return a name, cut to the column's width, and the whole number or login: by it a decision finds the student."""
    end = f" {sanitize_line(number)}" if number else ""
    name = shorten(sanitize_line(student), max(width - 2 - len(end), LEAST_NAME))
    return f"{name + end:<{width - 2}}  "


def _implementation(one: UnpackedSubmission) -> str:
    late = "   late" if one.submission.attempt.is_late else ""
    return sanitize_line(one.implementation) + late


def _notes(notes: Sequence[str]) -> str:
    more = f"; {len(notes) - MOST_NOTES} more notes" if len(notes) > MOST_NOTES else ""
    return f"   ({'; '.join(sanitize_line(note) for note in notes[:MOST_NOTES])}{more})" if notes else ""


# The first syntax error of a submission, for a preview. Its files are parsed; nothing is built or run.

GOFMT_SECONDS, GOFMT_BYTES = 10, 512 << 20
"""A lab needs a hundredth of each. But 200 KB of nested blocks would be indented with gigabytes of tabs."""
LONGEST_TEXT = 160


def first_syntax_error(one: UnpackedSubmission, *, with_service: bool) -> str:
    """Return it with its file and line; nothing if there is none, or if the files cannot be parsed here."""
    if not one.implementation or one.refused or one.unreadable:
        return ""
    folder = one.folder.resolve()
    files = [file for file in code_files(one, with_service=with_service) if file.stat().st_size <= MOST_BYTES]
    names = [file.relative_to(folder).as_posix() for file in files]
    found = (_of_go if one.implementation.endswith(".go") else _of_python)(folder, names)
    return found and shorten(text_of(found), LONGEST_TEXT)


def _of_python(folder: Path, names: list[str]) -> str:
    for name in names:
        with warnings.catch_warnings(action="ignore"), suppress(RecursionError, MemoryError):
            try:
                ast.parse((folder / name).read_bytes())
            except SyntaxError as error:
                return f"{name}:{error.lineno or 1}: {error.msg}"
            except ValueError as error:  # a null byte, before Python 3.11.4
                return f"{name}: {error}"
    return ""


def _of_go(folder: Path, names: list[str]) -> str:
    """gofmt reads only the files that it is given, and changes none without -w."""
    with suppress(ContractError, OSError, subprocess.TimeoutExpired):
        command = [str(find_toolchain().root / "bin" / "gofmt"), "-l", "--", *names]
        done = subprocess.run(
            command, cwd=folder, input=b"", capture_output=True, timeout=GOFMT_SECONDS, preexec_fn=_limit
        )
        line = os.fsdecode(done.stderr).partition("\n")[0]
        return line if line.startswith(tuple(names)) else ""
    return ""


def _limit() -> None:
    with suppress(ValueError):  # macOS refuses, and a lower limit stays
        resource.setrlimit(resource.RLIMIT_DATA, (GOFMT_BYTES, GOFMT_BYTES))
