"""The failure in the README is what raftkit says."""

import re
import shutil
from pathlib import Path

from raftkit_command import run_raftkit

ROOT = Path(__file__).parents[3]
WRONG = ROOT / "impls" / "mutants" / "forgets_its_log.py"


def test_the_failure_on_the_page_is_what_is_said(tmp_path: Path) -> None:
    """Every line of the example, in its order; the page may leave lines out."""
    page = (ROOT / "README.md").read_text()
    (shown,) = re.findall(r"```\n\$ (raftkit test TestPersist12C .*?)```", page, re.DOTALL)
    implementation = shown.split()[4]
    (tmp_path / implementation).parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(WRONG, tmp_path / implementation)
    shutil.copyfile(
        ROOT / "impls" / "reference" / "raft.py", (tmp_path / implementation).with_name("reference.py")
    )
    compare(shown, tmp_path)


def compare(example: str, folder: Path) -> None:
    """Run the example's command, and look for the lines that stand below it."""
    command, *lines = [line for line in example.splitlines() if line.strip() != "…"]
    said = run_raftkit(*command.split()[1:], cwd=folder, timeout=60)
    rest = iter(said.stdout.replace(f"{ROOT}/", "").splitlines())
    for line in lines:
        assert line in rest, f"{line!r} is not said behind the lines before it"
    assert len(lines) > 5
