"""The page's examples: one shows what it really prints, the other is a suite that passes."""

import contextlib
import io
import re
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.linearizable import linearizable

ROOT = Path(__file__).parents[2]
PAGE = ROOT / "docs/reference/linearizability.md"


def test_the_example_prints_what_stands_below_it() -> None:
    """The one in Python, and the block after it."""
    code, printed = re.search(r"```python\n(.*?)```\n\n```\n(.*?)```", PAGE.read_text(), re.DOTALL).groups()  # type: ignore[union-attr]
    with contextlib.redirect_stdout(io.StringIO()) as out:
        exec(compile(code, "linearizability.md", "exec"), {})
    assert out.getvalue() == printed


def test_the_history_on_the_page_is_judged_as_it_says(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The lines of JSON, and the block after them."""
    lines, printed = re.search(r"```jsonl\n(.*?)```\n\n```\n(.*?)```", PAGE.read_text(), re.DOTALL).groups()  # type: ignore[union-attr]
    (tmp_path / "history.jsonl").write_text(lines)
    assert linearizable(str(tmp_path / "history.jsonl")) == 1
    assert capsys.readouterr().out == printed


@pytest.mark.nightly
def test_the_suite_on_the_page_passes_on_the_reference(tmp_path: Path) -> None:
    """Run as users run it, twice, in two processes: the same trace."""
    (suite,) = re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)
    (tmp_path / "service.yaml").write_text(suite)
    done = run_raftkit("test", "service.yaml", "--seed", "1", "--check-determinism", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "PASS  1 passed" in done.stdout
