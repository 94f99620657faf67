"""``raftkit new`` makes a whole project, whose settings name its own Raft, and overwrites nothing."""

import os
import tomllib
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.contract import default_implementation
from raftkit.suite import PARTS, part_named

PROJECT_FILES = {".github/workflows/test.yml", ".gitignore", "README.md", "raftkit.toml"}


@pytest.fixture(autouse=True)
def empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def files_in(folder: str) -> set[str]:
    return {str(path.relative_to(folder)) for path in Path(folder).rglob("*") if path.is_file()}


def test_new_makes_a_project_and_says_what_comes_next(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["new", "my raft"]) == 0
    assert files_in("my raft") == {*PROJECT_FILES, "raft.py"}
    assert "\n  cd 'my raft'\n  raftkit test 2A\n" in capsys.readouterr().out


def test_the_next_command_is_valid_after_the_cd(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """raftkit is in an environment that is not activated, so the command has its path."""
    script = tmp_path / "env/bin/raftkit"
    script.parent.mkdir(parents=True)
    script.touch()
    monkeypatch.setattr("raftkit.support.installation._scripts_folder", lambda: script.parent)

    assert run(["new", "mine"]) == 0
    assert f"\n  {script} test 2A\n" in capsys.readouterr().out


def test_the_go_project_has_no_solution() -> None:
    assert run(["new", "--go", "mine"]) == 0
    assert files_in("mine") - PROJECT_FILES == {
        "src/go.mod",
        "src/labgob/labgob.go",
        "src/labrpc/labrpc.go",
        "src/raft1/log.go",
        "src/raft1/raft.go",
        "src/raftapi/raftapi.go",
        "src/tester1/persister.go",
    }


@pytest.mark.parametrize("language", ["--python", "--go"])
def test_the_readme_fits_on_a_screen(language: str) -> None:
    assert run(["new", language, "mine"]) == 0
    lines = Path("mine/README.md").read_text().splitlines()
    assert len(lines) < 24
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize("kind", [[], ["--adapter"], ["--tutorial"]], ids=["skeleton", "adapter", "tutorial"])
@pytest.mark.parametrize("language", ["--python", "--go"])
def test_the_settings_name_the_new_raft(kind: list[str], language: str) -> None:
    assert run(["new", language, *kind, "."]) == 0
    settings = tomllib.loads(Path("raftkit.toml").read_text())
    Path("raftkit.toml").unlink()  # so that raftkit searches for the Raft

    assert settings["impl"] == default_implementation()
    assert [part_named(name) for name in settings["tests"]] == list(PARTS)
    assert settings.get("profile") == ("library" if "--adapter" in kind else None)


@pytest.mark.parametrize("options", [[], ["--go"], ["--adapter"], ["--tutorial"]])
def test_a_fresh_clone_counts_as_empty(options: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    Path(".git").mkdir()
    Path(".git/HEAD").write_text("precious")

    assert run(["new", *options, "."]) == 0
    assert Path(".git/HEAD").read_text() == "precious"
    output = capsys.readouterr().out
    assert "HEAD" not in output
    assert " cd " not in output


@pytest.mark.parametrize("there", ["mine", "mine/raft.py", "mine/README.md", "mine/.gitignore"])
def test_new_overwrites_nothing(capsys: pytest.CaptureFixture[str], there: str) -> None:
    Path(there).parent.mkdir(exist_ok=True)
    Path(there).write_text("precious")
    before = sorted(os.walk("."))

    assert run(["new", "mine"]) == 4
    assert "raftkit does not overwrite it" in capsys.readouterr().err
    assert sorted(os.walk(".")) == before
