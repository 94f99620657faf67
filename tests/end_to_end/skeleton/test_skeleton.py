"""The skeletons' to-dos, followed part by part, make a Raft that passes the lab."""

import re
from pathlib import Path
from textwrap import indent

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest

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


@pytest.mark.nightly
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


SERVICE_STEPS = ["TestBasic3A", "TestLostRepliesStormKV", "TestCutOffLeaderStormKV", "TestSnapshotRPC3B"]
"""For each step of the service's skeleton, a test that needs it."""


@pytest.mark.slow
def test_each_step_of_the_service_makes_its_test_pass(tmp_path: Path) -> None:
    assert run(["new", "--kv", str(tmp_path / "mine")]) == 0
    file = tmp_path / "mine" / "kv.py"
    first = run_raftkit("test", SERVICE_STEPS[0], "--impl", "mine", "--seed", "1", cwd=tmp_path)
    assert "NotLinearizable in the service" in first.stdout, first.stdout
    for step, test in enumerate(SERVICE_STEPS, 1):
        request = RunRequest(
            suite=str(ROOT / "suites/kv.yaml"),
            test=test,
            implementation=str(file),
            seed=1,
            limits=Limits(),
            mode=USUAL_MODE,
        )
        assert run_and_explain(request).verdict.is_failure
        file.write_text(follow(file.read_text(), Path(__file__).parent / "kv" / f"{step}.txt", "#"))
        assert run_and_explain(request).verdict is Verdict.PASSED


def test_a_service_is_added_to_a_raft_and_never_overwritten(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["new", str(tmp_path)]) == 0
    assert run(["new", "--kv", str(tmp_path)]) == 0
    assert sorted(file.name for file in tmp_path.glob("*.py")) == ["kv.py", "raft.py"]
    for more, said in (([], "already exists"), (["--go"], "kvraft1"), (["--adapter"], "first")):
        assert run(["new", "--kv", *more, str(tmp_path)]) != 0
        assert said in capsys.readouterr().err
