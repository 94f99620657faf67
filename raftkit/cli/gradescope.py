"""``raftkit grade init-gradescope``, and what the folder that it makes runs for each submission."""

import shlex
import tempfile
import time
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.options import parse_option
from raftkit.cli.output_options import output_file, output_path
from raftkit.report.screen.terminal import print_text
from raftkit.support.option_values import parse_duration
from raftkit.support.output_files import GRADESCOPE_RESULTS, OutputFile


def init_gradescope(
    folder: Annotated[Path, typer.Argument(metavar="DIR", help="The new folder.")],
    rubric: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE", help="The rubric. Default: an example that you can change.", show_default=False
        ),
    ] = None,
) -> None:
    """Make an autograder for Gradescope: a folder that you zip and upload."""
    from raftkit.commands.grade.gradescope_autograder import hides_total, make_autograder
    from raftkit.support.paths import relative_path
    from raftkit.support.text import pluralize

    if folder.exists() and (not folder.is_dir() or any(folder.iterdir())):
        raise typer.BadParameter(
            f"{folder} already exists, and raftkit does not overwrite it", param_hint="DIR"
        )
    try:
        made = make_autograder(folder, rubric)
    except OSError as error:
        raise typer.BadParameter(f"{folder} cannot be made: {error}", param_hint="DIR") from None
    print_text(f"made {relative_path(str(folder))}: {pluralize(made.runs, 'run')} for each submission")
    if hides_total(made):
        print_text(
            "note: some tests are hidden (students_see: nothing), so Gradescope does not show students their total"
        )
    print_text(f"next: read {relative_path(str(folder / 'README.md'))}, then")
    print_text(f"  (cd {shlex.quote(str(folder))} && zip -r ../autograder.zip .)")


def _results_file(text: str) -> Path:
    if not Path(text).parent.exists():
        return output_path(text)  # the autograder makes the folder
    return output_file(GRADESCOPE_RESULTS)(text)


def autograder(
    submission: Annotated[Path, typer.Argument(metavar="DIR", help="The submission.")],
    rubric: Annotated[
        Path, typer.Option(metavar="FILE", help="The rubric: what to run, and for how many points.")
    ],
    results: Annotated[
        Path,
        typer.Option(
            metavar="FILE",
            parser=_results_file,
            help="Where to write the results for Gradescope. If grading fails, there are none.",
        ),
    ],
    deadline: Annotated[str, typer.Option(metavar="TIME", help="Stop after this much real time.")] = "540s",
    trust: Annotated[bool, typer.Option("--trust", help="Do not isolate the submission.")] = False,
) -> None:
    """Grade one submission for Gradescope; if raftkit or the machine fails, write no results."""
    from raftkit.commands.grade.gradescope_autograder import fitted, grade_one
    from raftkit.commands.grade.grading import TRUSTED
    from raftkit.commands.grade.output.summary import student_line
    from raftkit.commands.grade.rubric.reader import load_rubric
    from raftkit.commands.grade.session import isolation_level
    from raftkit.worlds.sandbox import allowing_chroot

    OutputFile(results, GRADESCOPE_RESULTS).remove()  # after a failure, old results would pass for these
    ends_at = time.monotonic() + (parse_option("--deadline", parse_duration, deadline) or 0)
    asked = fitted(load_rubric(rubric))
    with allowing_chroot(), tempfile.TemporaryDirectory(prefix="raftkit-grade-") as folder:
        grade = grade_one(
            asked,
            submission,
            results,
            Path(folder) / "grading",
            isolation=TRUSTED if trust else isolation_level(),
            is_over=lambda: time.monotonic() >= ends_at,
        )
    print_text(student_line(grade)[0])
