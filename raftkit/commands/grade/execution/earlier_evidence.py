"""Makes the evidence of earlier sessions fit today's submission and rubric, so that a report shows today's failure."""

from collections.abc import Callable, Mapping
from pathlib import Path

from raftkit.commands.grade.execution.evidence import TRACES, UNJUDGED, is_whole, kept_run, trace_folder
from raftkit.commands.grade.execution.journal import GradingJournal, key_of
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import Submission, UnpackedSubmission
from raftkit.model import Verdict
from raftkit.sessions.batch.record.run_folder import remove_run_folder
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import free_path
from raftkit.support.submission_folder import SUBMISSION

DIGEST_FILE = "digest"
EARLIER = "earlier"
_LAST_SUBMISSION = ".last-submission"


def digest_in(folder: Path) -> str | None:
    """Return the digest of the submission that a student's evidence is about; None if that is not known."""
    file = folder / DIGEST_FILE
    return file.read_text(encoding="ascii", errors="replace") if file.is_file() else None


def unpack_evidence(
    folder: Path, submission: Submission, unpack: Callable[[Submission, Path], UnpackedSubmission]
) -> UnpackedSubmission:
    """Unpack a submission into a student's evidence. If that is about other code, move it to ``earlier`` first.

    Raises:
        OSError: The folder cannot be written.
    """
    if not submission.attempts:  # perhaps only this download lacks it
        return unpack(submission, folder / SUBMISSION)
    last = folder / _LAST_SUBMISSION
    if (folder / SUBMISSION).exists() and not last.exists():  # a killed session may have moved it already
        (folder / SUBMISSION).rename(last)
    unpacked = unpack(submission, folder / SUBMISSION)
    if digest_in(folder) == unpacked.digest:
        remove_run_folder(last)
        return unpacked
    _set_aside(folder, {SUBMISSION: last, TRACES: folder / TRACES, UNJUDGED: folder / UNJUDGED})
    folder.mkdir(parents=True, exist_ok=True)
    AtomicFile(folder / DIGEST_FILE).write(unpacked.digest.encode())
    return unpacked


def match_traces(folder: Path, prepared: UnpackedSubmission, rubric: Rubric, journal: GradingJournal) -> None:
    """Leave for each test the trace that a first session would keep. If that is missing, have its run repeated.

    The seeds or the limits may have changed, or the student may have gone back to an earlier submission.
    """
    stored, outdated = set((folder / TRACES).glob("*")), list[Path]()
    for test in rubric.tests:
        seeds = (*test.seeds, *test.other_seeds)
        lines = (
            journal.find(prepared.submission.key, prepared.digest, key_of(test.test), seed) for seed in seeds
        )
        not_passed = [
            line for line in lines if line and line.verdict is not Verdict.PASSED and not line.unjudged
        ]
        shown = min(not_passed, key=lambda line: not line.verdict.is_failure, default=None)
        traces = stored.intersection(trace_folder(folder, test, seed) for seed in seeds) if stored else set()
        if shown is not None:
            own = trace_folder(folder, test, shown.seed)
            if is_whole(own) and kept_run(own).verdict is shown.verdict:
                traces.discard(own)
            else:
                journal.repeat(shown)
        outdated += traces
    _set_aside(folder, {f"{TRACES}/{trace.name}": trace for trace in outdated})


def _set_aside(folder: Path, paths: Mapping[str, Path]) -> None:
    """Move those of these paths that exist into a new folder ``earlier``, under their names."""
    earlier = free_path(folder / EARLIER)
    for name, path in paths.items():
        if path.exists():
            (earlier / name).parent.mkdir(parents=True, exist_ok=True)
            path.rename(earlier / name)
