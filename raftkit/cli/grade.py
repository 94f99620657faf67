"""``raftkit grade``: a class of submissions, by a rubric."""

import re
from fractions import Fraction
from pathlib import Path
from typing import Annotated

import typer

from raftkit.cli.options import (
    DaskOption,
    JobsOption,
    PageOption,
    RemarksOption,
    parse_jobs,
    parse_option,
    refuse_jobs_with,
)


def grade(
    submissions: Annotated[
        Path,
        typer.Argument(
            metavar="SUBMISSIONS",
            help="The download from your course system, as a folder or an archive.",
        ),
    ],
    rubric: Annotated[
        Path,
        typer.Option(
            metavar="FILE",
            help="The rubric: a YAML file that says which tests run, and how many points they give.",
        ),
    ],
    out: Annotated[
        Path, typer.Option("--out", "--output", "-o", metavar="DIR", help="Folder for the results.")
    ],
    jobs: JobsOption = "",
    dask: DaskOption = "",
    share: Annotated[
        str,
        typer.Option(
            metavar="K/N",
            help="Split the submissions into N parts, and grade only part K. If two people share the "
            "work, the first person uses 1/2, and the second uses 2/2.",
        ),
    ] = "1/1",
    join: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="DIR",
            help="Also use the results and decisions in DIR, which is the --out folder of another grading. You can "
            "give this option several times.",
            show_default=False,
        ),
    ] = None,
    roster: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="The gradebook that your course system exports, as CSV. Default: the file roster.csv in "
            "SUBMISSIONS or next to the rubric.",
            show_default=False,
        ),
    ] = None,
    resume: Annotated[
        bool, typer.Option("--resume", help="Continue the grading whose results are in --out.")
    ] = False,
    again: Annotated[
        bool, typer.Option("--again", help="With --resume: repeat runs that raftkit could not judge.")
    ] = False,
    trust: Annotated[
        bool,
        typer.Option(
            "--trust",
            help="Do not isolate submissions. Their code can then do everything that you can do. For "
            "example, it can delete your files.",
        ),
    ] = False,
    trust_go: Annotated[
        bool,
        typer.Option(
            "--trust-go",
            help="Run Go labs without isolation. Other submissions are isolated.",
        ),
    ] = False,
    audit: Annotated[
        str,
        typer.Option(
            metavar="PERCENT",
            help="Grade Python submissions faster, by running the checks in the submission's own process. A "
            "submission could then forge a pass, so raftkit repeats this share of the passed runs, such "
            "as 10%, with the checks in a separate process. A forged pass keeps its points if this "
            "random sample finds nothing.",
            show_default=False,
        ),
    ] = "",
    fail_on_remarks: RemarksOption = False,
    quiet: Annotated[
        bool, typer.Option("--quiet", "-q", help="Print only the summary and what you should decide.")
    ] = False,
    page: PageOption = False,
    dry_run: Annotated[
        bool,
        typer.Option(
            "--dry-run",
            help="List the submissions, say what you should decide, and estimate how long grading will "
            "take. No submission is tested.",
        ),
    ] = False,
) -> int:
    """Grade the submissions of a class.

    A rubric says how many points each test gives. A grade depends only on the rubric and the submission. If raftkit
    cannot judge a submission, it gives no grade, and lists the submission at the end. After Ctrl-C or a crash, continue
    with --resume.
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
            fail_on_remarks=fail_on_remarks,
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
