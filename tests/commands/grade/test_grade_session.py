"""The command around a grading: what lies beside it is found, and a look leaves nothing."""

import re
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.support.exit_codes import Exit

RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
ROSTER = 'Student,ID,SIS Login ID,Section,Lab 2 (78)\n    Points Possible,,,,5\n"One, S",1001,one,A,\n"Six, S",1006,six,A,\n'


@pytest.fixture(autouse=True)
def known_speed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftkit.commands.grade.time_estimate.seconds_per_cost", lambda mode: (100.0, 20.0))
    monkeypatch.setattr("raftkit.runner.child.client.RunnerClient.check", lambda *_, **__: "")  # RAFT loads


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "class").mkdir()
    for name in ("ones_1001_5_raft.py", "twos_1002_6_raft.py", "threes_1003_7_essay.pdf"):
        (tmp_path / "class" / name).write_text(RAFT)
    (tmp_path / "rubric.yaml").write_text(
        "title: Lab 2\nseeds: 1\nlate: 10%\nparts: {TestInitialElection2A: 10}\n"
    )
    (tmp_path / "roster.csv").write_text(ROSTER)
    return tmp_path


def look(folder: Path, *options: str) -> int:
    arguments = ("--rubric", str(folder / "rubric.yaml"), "--out", str(folder / "grades"), "--dry-run")
    return run(["grade", str(folder / "class"), *arguments, *options])


@pytest.mark.sandbox
def test_a_look_tells_who_handed_in_what_and_leaves_nothing(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """With names from the roster, those who handed in nothing, and what an import would miss."""
    assert look(folder) == 0
    told = capsys.readouterr().out
    assert "One, S 1001                 raft.py\n" in told
    assert "Six, S 1006                 nothing was submitted\n" in told
    assert re.findall(r"(\w+) \d+: no row of roster.csv matches", told) == ["threes", "twos"]
    assert "the rubric gives up to 10 points, but the column Lab 2 (78) has 5" in told
    assert "Unknown dates" not in told  # Canvas marks late work
    assert not (folder / "grades").exists()


def test_a_look_estimates_the_time_of_both_ways(
    folder: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two runs of cost 3 on two cores; with the audit, each costs a claim and half a usual run."""
    monkeypatch.setattr("raftkit.commands.grade.session.isolation_level", lambda: "sealed")
    assert look(folder, "-j", "2", "--audit", "50%") == 0
    assert "     5 min   by default\n     4 min   with --audit 50%\n" in capsys.readouterr().out
    assert look(folder, "--trust") == 0
    assert "--audit" not in capsys.readouterr().out


@pytest.mark.parametrize("options", ["10", "0%", "101%", "ten%", "10% --trust"])
def test_an_audit_needs_a_percentage_and_isolation(
    folder: Path, capsys: pytest.CaptureFixture[str], options: str
) -> None:
    assert look(folder, "--audit", *options.split()) == Exit.USAGE
    assert "--audit" in capsys.readouterr().err


@pytest.mark.sandbox
def test_points_of_repositories_go_back_to_the_system_that_has_the_grades(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """GitHub Classroom's roster says who is who, and the other one takes the points."""
    for path in (folder / "class").iterdir():
        path.unlink()
    for repository in ("lab2-ada", "lab2-some-login"):
        (folder / "class" / repository).mkdir()
        (folder / "class" / repository / "raft.py").write_text(RAFT)
    (folder / "class/classroom_roster.csv").write_text(
        '"identifier","github_username","github_id","name"\n"One, S","ada","7","Ada"\n"1006","some-login","8",""\n'
    )
    assert look(folder) == 0
    told = capsys.readouterr().out
    assert "One, S 1001                 raft.py\n" in told
    assert "Six, S 1006                 raft.py\n" in told
    assert "Not in the roster" not in told


@pytest.mark.sandbox
def test_what_was_decided_is_no_longer_asked(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Neither who is late, nor what somebody gets who handed in nothing."""
    (folder / "class/lates_LATE_1004_8_raft.py").write_text(RAFT)
    assert look(folder) == 0
    asked = capsys.readouterr().out
    assert "late work (1), no grade (2)" in asked
    (folder / "decisions.yaml").write_text("1004: {late: 2}\n1006: {points: 75}\n1003: {points: 10}\n")
    assert look(folder) == 0
    told = capsys.readouterr().out
    assert "Six, S 1006: your decision gives more points than the rubric has" in told
    assert "Late work" not in told
    assert "No grade" not in told
    assert "Six, S 1006                 points set by hand\n" in told


@pytest.mark.parametrize("name", ["decisions.yaml", "decisions.yml", "Decisions.yaml.txt"])
def test_decisions_are_found_whatever_an_editor_calls_them(
    folder: Path, capsys: pytest.CaptureFixture[str], name: str
) -> None:
    """A file that is not read would be a decision that does not count."""
    (folder / name).write_text("zoe: {points: 0}\n")
    assert look(folder) == 4
    assert "there is no student `zoe`" in capsys.readouterr().err


@pytest.mark.sandbox
def test_shares_are_parts_of_the_class(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Each submission is in one of them."""
    told = []
    for share in ("1/2", "2/2"):
        assert look(folder, "--share", share) == 0
        told.append(capsys.readouterr().out)
    assert [sum(number in text for text in told) for number in ("1001", "1002", "1003", "1006")] == [
        1,
        1,
        1,
        1,
    ]
    assert look(folder, "--share", "3/2") == 4


def test_a_look_names_a_syntax_error_below_its_submission(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder / "class/ones_1001_5_raft.py").write_text(RAFT + "if x\n")
    assert look(folder, "--trust") == 0
    told = capsys.readouterr().out
    assert f"One, S 1001                 raft.py\n{'':30}syntax error: raft.py:4: expected ':'\n" in told
    assert told.count("syntax error") == 1
