"""docs/reference/seeds.md: its commands run, on less work."""

import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/reference/seeds.md").read_text()
LIGHTER = (
    (r"explore( 2A --faults 2| 2D)?(?= --impl)", "explore 2B"),
    (r"chaos -n 100", "chaos --seeds 1 --nemesis lossy"),
    (r"chaos --until-fail --servers 5", "chaos --seeds 1 --servers 5"),
    (r"test chaos", "test TestFigure7Chaos"),
    (r"(stress|bisect .*\.py) (2C TestBackup2B|TestBackup2B|2[ABC]|TestPersist12C)", r"\1 TestBasicAgree2B"),
    (r"stress -n", "stress TestBasicAgree2B -n"),
    (r"-n \d+", "-n 2"),
    (r"1\.\.20", "1..2"),
    (r"--for \S+", "--for 0.1s"),
)
SOUND = "from reference import Raft as R\nclass Raft(R):\n    pass\n"
BROKEN = SOUND.replace("pass", "def start(self, command):\n        raise KeyError(1)")


def commands() -> list[str]:
    blocks = re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)
    return [line.strip() for block in blocks for line in block.splitlines()]


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A repository with two versions of an implementation; the first fails at once, so that nothing takes long."""
    monkeypatch.chdir(tmp_path)
    shutil.copy(ROOT / "impls" / "reference" / "raft.py", "reference.py")
    Path("my_raft.py").write_text(BROKEN)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org"]
    for arguments in (
        ["init", "-q"],
        ["add", "-A"],
        ["commit", "-qm", "1"],
        ["commit", "-qm", "2", "--allow-empty"],
    ):
        subprocess.run([*git, *arguments], check=True, capture_output=True)
    return tmp_path


@pytest.mark.nightly
@pytest.mark.parametrize("command", [line for line in commands() if "--resume" not in line])
def test_the_pages_commands_run(folder: Path, raftkit, command: str) -> None:
    """On the broken version where the page looks for a failure or a difference, else on the sound one."""
    if "fixed.py" in command:
        Path("fixed.py").write_text(SOUND)
    is_broken = "fixed.py" in command or "explore" in command or "stress 2B --until-fail" in command
    if not is_broken:
        Path("my_raft.py").write_text(SOUND)
    for pattern, text in LIGHTER:
        command = re.sub(pattern, text, command)
    done = raftkit(*shlex.split(command)[1:])
    assert (done.returncode, done.stderr) == (
        1 if "until-fail" in command or "explore" in command else 0,
        "",
    ), done.stdout
    for resuming in (line for line in commands() if "-o results" in command and "--resume" in line):
        assert raftkit(*shlex.split(resuming.replace("-n 40", "-n 3"))[1:]).returncode == 0
