"""Each unfinished state of the skeleton names a To do that is still open, and marks no line."""

import json
import re
from pathlib import Path
from textwrap import indent

import pytest
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir


def written_up_to(part: str, beginning: str) -> str:
    """Return the skeleton with all answers before the one that begins so."""
    text = (impls_dir() / "skeleton/raft.py").read_text()
    for answers in sorted((Path(__file__).parent / "python").glob("*.txt")):
        for answer in answers.read_text().removeprefix("== ").split("\n== "):
            head, _, code = answer.partition("\n")
            if answers.stem == part and head.startswith(beginning):
                return text
            to_do = rf"^( *)# To do \({answers.stem}\): {re.escape(head)}.*\n(?:\1#(?! To do).*\n)*"
            place = re.search(to_do, text, re.MULTILINE)
            text = text[: place.start()] + indent(code.rstrip() + "\n", place[1]) + text[place.end() :]
    raise AssertionError(f"no answer of {part} begins with: {beginning}")


@pytest.mark.parametrize(
    ("file", "new_log"),
    [("skeleton/raft.py", "Log(index, term)"), ("skeleton_go/raft.go", "Log{base: index, baseTerm: term}")],
)
def test_the_to_do_of_install_snapshot_says_how_to_replace_the_log(file: str, new_log: str) -> None:
    """Cutting the log and then compacting it raises an error, because the index is beyond its end."""
    section = (impls_dir() / file).read_text().partition("-- Snapshots\n\n")[2]
    assert new_log in section.partition("\n\n")[0]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("test", "beginning", "basis", "advice"),
    [
        ("TestInitialElection2A", "store for whom", "unwritten", "store for whom"),
        (
            "TestBasicAgree2B",
            "the new arguments.",
            "crash",
            "the new arg",
        ),
        (
            "TestBasicAgree2B",
            "if the log has no entry",
            "crash",
            "if the log",
        ),
    ],
)
def test_the_report_names_the_open_to_do(test, beginning, basis, advice, tmp_path):
    (tmp_path / "raft.py").write_text(written_up_to(test[-2:], beginning))
    run_raftkit("test", test, "--impl", "raft.py", "--seed", "1", "--json", "report.json", cwd=tmp_path)
    failure = json.loads((tmp_path / "report.json").read_text())["tests"][0]["failure"]
    assert failure["code"]["basis"] == basis
    to_do = failure["explanation"]["findings"][0] if basis == "crash" else failure
    assert (to_do["code"]["basis"], to_do["advice"].startswith(advice)) == ("unwritten", True)
