"""The skeletons' to-dos, followed part by part, make a Raft that passes the lab."""

import re
from pathlib import Path
from textwrap import indent

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run

ROOT = Path(__file__).parents[3]
PARTS = {
    "2A": ["TestInitialElection2A", "TestReElection2A"],
    "2B": ["TestBasicAgree2B", "TestBackup2B", "TestCount2B"],
    "2C": ["TestPersist22C", "TestFigure8Unreliable2C"],
    "2D": ["TestSnapshotInstallUnreliable2D", "TestSnapshotInit2D"],
}
"""Tests of each part that need most of what its to-dos ask for."""
CPU_SECONDS = 10
"""Per test; a log that is encoded anew at each save takes far more."""


def follow(text: str, answers: Path, comment: str) -> str:
    """Put code in the place of each to-do of a part, and touch nothing else."""
    to_do = f"{comment} To do"
    for answer in answers.read_text().removeprefix("== ").split("\n== "):
        beginning, _, code = answer.partition("\n")
        place = re.search(
            rf"^(?P<margin>[ \t]*){to_do} \({answers.stem}\): {re.escape(beginning)}.*\n"
            rf"(?:(?P=margin){comment}(?! To do).*\n)*",
            text,
            re.MULTILINE,
        )
        assert place, f"the skeleton has no to-do of {answers.stem} that begins with: {beginning}"
        text = text[: place.start()] + indent(code.rstrip() + "\n", place["margin"]) + text[place.end() :]
    assert f"{to_do} ({answers.stem})" not in text
    return text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "options", "file", "comment"),
    [("python", [], "raft.py", "#"), ("go", ["--go"], "src/raft1/raft.go", "//")],
    ids=["python", "go"],
)
def test_the_to_dos_lead_through_the_lab(
    language: str,
    options: list[str],
    file: str,
    comment: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each part passes as soon as its to-dos are done, with those of later parts still open."""
    monkeypatch.chdir(tmp_path)
    assert run(["new", *options, "mine"]) == 0
    raft = tmp_path / "mine" / file
    answers = sorted((Path(__file__).parent / language).glob("*.txt"))
    for (part, tests), answer in zip(PARTS.items(), answers, strict=True):
        raft.write_text(follow(raft.read_text(), answer, comment))
        done = run_raftkit(
            "test",
            *tests,
            "--impl",
            raft.parent,
            "--seed",
            "1",
            "--cpu-limit",
            f"{CPU_SECONDS}s",
            cwd=tmp_path,
            timeout=300,
        )
        if done.returncode:
            pytest.fail(f"{part} fails:\n{done.stdout}{done.stderr}")
