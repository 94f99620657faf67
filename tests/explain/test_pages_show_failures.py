"""The failure in the README is what raftkit says."""

import runpy
from pathlib import Path

ROOT = Path(__file__).parents[2]


def test_the_failure_on_the_page_is_what_is_said(tmp_path: Path) -> None:
    make = runpy.run_path(str(ROOT / "docs/pictures/make.py"))
    text = make["failure_text"](tmp_path)
    assert f"```\n{text}```" in (ROOT / "README.md").read_text(), "run: python docs/pictures/make.py"
    assert any(line.lstrip().startswith("> ") and make["WRONG"] in line for line in text.splitlines())
