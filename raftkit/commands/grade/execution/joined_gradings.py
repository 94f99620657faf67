"""Several people grade shares of a class, each in a folder of its own: what is known there need not be run again."""

import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from raftkit.commands.grade.execution.evidence import MESSAGE_CHECK_FILE, TRACES, digest_in, evidence_folder
from raftkit.commands.grade.execution.fingerprint import ResumeFingerprint, read_fingerprint
from raftkit.commands.grade.execution.journal import read_journal
from raftkit.sessions.batch.record.journal import JOURNAL_FILE
from raftkit.support.files import AtomicFile
from raftkit.support.submission_folder import EVIDENCE


def join_gradings(
    folder: Path, others: Sequence[Path], fingerprint: ResumeFingerprint, digests: Mapping[str, str]
) -> None:
    """Take over the runs of other gradings with today's simulator, and the failures that they have kept.

    Args:
        folder: Where this grading is, which has begun.
        others: Folders of others, by the same rubric; the place of its suites may differ.
        fingerprint: What this one was asked for.
        digests: Those of today's submissions, by their keys.

    Raises:
        GradeError: One is no grading.
        OSError: They cannot be copied.
    """
    journal = folder / JOURNAL_FILE
    lines = journal.read_bytes().splitlines() if journal.exists() else []
    known = set(lines)
    for other in others:
        theirs = read_fingerprint(other)
        if (theirs.schedule, theirs.handout) != (fingerprint.schedule, fingerprint.handout):
            continue  # the same seed is another run here
        same = _same_tests(theirs, fingerprint)
        for entry in read_journal(other):
            if not entry.test or entry.test in same:
                line = msgspec.json.encode(msgspec.structs.replace(entry, test=same.get(entry.test, "")))
                lines += [] if line in known else [line]
                known.add(line)
        for key, digest in digests.items():
            if digest_in(evidence_folder(other, key)) == digest:
                _copy_traces(other, folder, key)
        _copy_message_checks(other, folder)
    AtomicFile(journal).write(b"".join(line + b"\n" for line in lines))


def _same_tests(theirs: ResumeFingerprint, ours: ResumeFingerprint) -> dict[str, str]:
    """Their names of tests that do the same here, with ours."""
    by_deed = {(name.rpartition("::")[2], digest): name for name, digest in ours.tests.items() if digest}
    return {
        name: by_deed[deed]
        for name, digest in theirs.tests.items()
        if (deed := (name.rpartition("::")[2], digest)) in by_deed
    }


def _copy_traces(source: Path, target: Path, key: str) -> None:
    for traces in sorted(evidence_folder(source, key).glob(f"{TRACES}/*")):
        copy = target / traces.relative_to(source)
        if not copy.exists() and not traces.is_symlink():
            shutil.copytree(traces, copy, symlinks=True)


def _copy_message_checks(source: Path, target: Path) -> None:
    """Each says for which code it was made, so that of another version of a submission does not count."""
    for check in sorted((source / EVIDENCE).glob(f"*/{MESSAGE_CHECK_FILE}")):
        copy = target / check.relative_to(source)
        if not copy.exists():
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(check, copy)
