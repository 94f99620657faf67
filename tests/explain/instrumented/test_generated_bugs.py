"""A seeded sample of generated bugs. The last screen must not show fewer places, or blame more wrong lines."""

import ast
from collections import Counter
from importlib import import_module

import pytest
from watching import last_screen, watch

from raftkit.model import CodeBasis
from raftkit.support.paths import impls_dir

ROOT = impls_dir().parent
SEED, DRAWN = 7, 24


def lines_in_loops(file):
    """A bug there may make a loop endless, and nothing would stop it in this process."""
    loops = (node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.While))
    return {line for loop in loops for line in range(loop.lineno, loop.end_lineno + 1)}


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("file", "shown", "right_lines", "wrong_lines"),
    [("bench/ordinary_raft.py", 10, 1, 2), ("impls/reference_asyncio/raft.py", 5, 0, 0)],
)
@pytest.mark.sweep(by=[lambda: "any Raft"])
def test_the_counts_do_not_fall(file, shown, right_lines, wrong_lines, tmp_path, monkeypatch):
    """A change to one of these Rafts changes its draw. Then count again, with the explainer as it was."""
    monkeypatch.syspath_prepend(ROOT / "bench")
    bugs, judge = (
        import_module("mutations").draw(ROOT, [file], SEED),
        import_module("planted_reports").judge_screen,
    )
    counts, looping = Counter(), lines_in_loops(ROOT / file)
    for number, bug in enumerate([bug for bug in bugs if bug.line not in looping][:DRAWN]):
        raft = tmp_path / str(number) / (ROOT / file).name
        raft.parent.mkdir()
        raft.write_bytes(bug.apply((ROOT / file).read_bytes()))
        run = watch(raft, "TestInstallAndRestart", raft.parent)
        if run.result.failure:
            screen = last_screen(run.result, run.blamed())
            # The mark is on the wrong write or reply. The planted line is mostly the one that has led there.
            code = run.blamed().code
            blames = bool(code) and code.basis in (CodeBasis.RULE, CodeBasis.STALE)
            is_right = blames and abs(code.line_to_mend[1] - bug.line) <= 2
            counts.update(
                is_shown=judge(screen, bug)["is_shown"], is_right=is_right, is_wrong=blames and not is_right
            )
            print(bug, screen, sep="\n")
    assert counts["is_shown"] >= shown, counts
    assert counts["is_right"] >= right_lines, counts
    assert counts["is_wrong"] <= wrong_lines, counts
