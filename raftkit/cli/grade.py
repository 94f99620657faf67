"""``raftkit grade``: a class of submissions, by a rubric."""

import re
from fractions import Fraction
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.option_groups import with_option_groups
from raftkit.cli.options import (
    DaskOption,
    FailOnWarningsOption,
    JobsOption,
    PageOption,
    parse_jobs,
    parse_option,
    refuse_jobs_with,
)
from raftkit.cli.output_options import output_path


@with_option_groups(
    fail_on_warnings="Fail a run that has a warning about poor behaviour, such as too many heartbeats. "
    "This has no effect on the course's own Go tests."
)
def grade(
    submissions: Annotated[
        Path,
        typer.Argument(
            metavar="SUBMISSIONS",
            help="A folder or archive of submissions from your course system.",
        ),
    ],
    rubric: Annotated[
        Path,
        typer.Option(
            metavar="FILE",
            help="A YAML file that lists the tests and their points.",
        ),
    ],
    out: Annotated[
        Path,
        typer.Option(
            "--out", "--output", "-o", metavar="DIR", parser=output_path, help="Folder for the results."
        ),
    ],
    jobs: JobsOption = "",
    dask: DaskOption = "",
    share: Annotated[
        str,
        typer.Option(
            metavar="K/N",
            help="Split the submissions into N parts, and grade only part K, such as 1/2.",
        ),
    ] = "1/1",
    join: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="DIR",
            help="Include the results and decisions from DIR, the --out folder of another grading run. Repeatable.",
            show_default=False,
        ),
    ] = None,
    roster: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="The class list, as a gradebook exported from your course system, in CSV or .xlsx. "
            "Default: roster.csv or roster.xlsx in "
            "SUBMISSIONS or next to the rubric.",
            show_default=False,
        ),
    ] = None,
    resume: Annotated[
        bool,
        typer.Option(
            "--resume",
            help="Use the results in the --out folder, and make only the missing runs. This continues an interrupted "
            "grading run, and regrades after a new decision, submission or rubric.",
        ),
    ] = False,
    again: Annotated[
        bool,
        typer.Option("--again", help="With --resume: repeat the runs for which raftkit reached no verdict."),
    ] = False,
    trust: Annotated[
        bool,
        typer.Option(
            "--trust",
            help="Do not isolate submissions. Their code can then do anything that you can, such as delete your "
            "files.",
        ),
    ] = False,
    trust_go: Annotated[
        bool,
        typer.Option(
            "--trust-go",
            help="Do not isolate Go labs. Other submissions are still isolated.",
        ),
    ] = False,
    audit: Annotated[
        str,
        typer.Option(
            metavar="PERCENT",
            help="Grade Python submissions faster, by running the tests and the submission in one process "
            "instead of two. A submission could then fake a pass, so raftkit repeats PERCENT of the passing "
            "runs (such as 10%) in separate processes. If one of these differs, raftkit repeats all "
            "of that student's passing runs. A faked pass outside the random sample can go unnoticed.",
            show_default=False,
        ),
    ] = "",
    fail_on_warnings: FailOnWarningsOption = False,
    quiet: Annotated[
        bool,
        typer.Option("--quiet", "-q", help="Print only the summary and the cases that need your decision."),
    ] = False,
    page: PageOption = False,
    dry_run: Annotated[
        bool,
        typer.Option(
            "--dry-run",
            help="Run no tests. List the submissions and the cases that need your decision, and estimate the "
            "grading time.",
        ),
    ] = False,
) -> int:
    """Grade the submissions of a class.

    Examples:
      raftkit grade class.zip --rubric rubric.yaml -o grades --dry-run  # preview
      raftkit grade class.zip --rubric rubric.yaml -o grades            # grade
      raftkit grade class.zip --rubric rubric.yaml -o grades --resume   # continue

    A grade depends only on the rubric and the submission. If raftkit cannot reach a verdict on a submission, it
    gives no grade, and lists the submission at the end.
    """
    from raftkit.commands.grade.session import GradeOptions, run_grade

    refuse_jobs_with(dask, jobs)
    if again and not resume:
        raise typer.BadParameter("this option works only together with --resume", param_hint="--again")
    if audit and trust:
        raise typer.BadParameter("this option needs isolation: leave out --trust", param_hint="--audit")
    return run_grade(
        GradeOptions(
            submissions=submissions,
            rubric=rubric,
            out=out,
            jobs=parse_option("--jobs", parse_jobs, jobs),
            dask=dask,
            resume=resume,
            again=again,
            trust=trust,
            trust_go=trust_go,
            fail_on_warnings=fail_on_warnings,
            quiet=quiet,
            page=page,
            dry_run=dry_run,
            roster=roster,
            share=parse_option("--share", _share, share) or (1, 1),
            join=tuple(join or ()),
            audit=parse_option("--audit", _percent, audit) or Fraction(0),
        )
    )


def _percent(text: str) -> Fraction:
    match = re.fullmatch(r"(\d{1,3}(?:\.\d{1,2})?) ?%", text, re.ASCII)
    if not match or not 0 < Fraction(match[1]) <= 100:
        raise ValueError(f"{text!r} is not a size for the sample: write 10%, or anything above 0% up to 100%")
    return Fraction(match[1]) / 100


def _share(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"(\d{1,4})/(\d{1,4})", text, re.ASCII)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise ValueError(f"{text} is not a share: write 1/2 for the first half, and 2/2 for the second")
    return int(match[1]), int(match[2])
