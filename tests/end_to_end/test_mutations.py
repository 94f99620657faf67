"""bench/mutations.py changes one line at a time, in a copy, and keeps what a command says about each."""

import importlib
import shutil
import sys
from pathlib import Path

import pytest
from waiting import PATIENCE_SECONDS

ROOT = Path(__file__).parents[2]
PYTHON = '''\
def count(a, b):
    """Neither a < b nor a + 1 is code here."""
    total = 0
    print(a + 1)
    if "é" and (a) < b:
        total += (a + b) - 1
    once = (a
            or b)
    return total
'''
GO = """\
package lab

func count(a, b int) (total int) {
	println(a + 1) // a < b
	once := b
	if a < b && a != 0 &&
		b != 0 {
		total += once - 1
	}
	return
}
"""


@pytest.fixture
def mutations(monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(ROOT / "bench")
    monkeypatch.chdir(tmp_path)
    Path("lab").mkdir()
    for name, text in {"lab.py": PYTHON, "lab.go": GO, "go.mod": "module lab\n"}.items():
        Path("lab", name).write_text(text, encoding="utf-8")
    return importlib.import_module("mutations")


def test_each_kind_of_bug_is_found_in_python(mutations):
    assert {
        (each.line, each.kind, each.new.strip()) for each in mutations.draw(Path("lab"), ["lab.py"], 1)
    } == {
        (3, "statement", "pass"),
        (5, "bound", 'if "é" and (a) <= b:'),
        (5, "clause", "if 'é':"),
        (5, "clause", "if a < b:"),
        (6, "one", "total += (a + b)"),
        (6, "statement", "pass"),
        (7, "clause", "once = (False"),
        (8, "clause", "or False)"),
    }


@pytest.mark.slow
def test_each_kind_of_bug_is_run_in_go_if_it_compiles(mutations):
    if not shutil.which(mutations.GO):
        pytest.skip("Go is not installed")
    mutations.main(["lab", "lab.go", "-o", "out", "--", "true"])
    assert {(row["line"], row["kind"], row["new"].strip()) for row in mutations.read_rows(Path("out"))} == {
        (6, "bound", "if a <= b && a != 0 &&"),
        (6, "clause", "if a != 0 &&"),
        (6, "clause", "if a < b &&"),
        (7, "clause", "true {"),
        (8, "one", "total += once"),
    }
    assert [each.kind for each in mutations.draw(Path("lab"), ["lab.go:10-10"], 1)] == ["statement"]


@pytest.mark.slow
def test_a_seed_gives_one_draw_of_bugs_that_compile_and_change_one_line(mutations):
    app = ROOT / "impls/apps/with_fastapi"
    source, drawn = (app / "node.py").read_bytes(), mutations.draw(app, ["node.py"], 1)
    assert mutations.draw(app, ["node.py"], 1) == drawn != mutations.draw(app, ["node.py"], 2)
    for each in drawn:
        compile(changed := each.apply(source), "node.py", "exec")
        pairs = enumerate(zip(source.split(b"\n"), changed.split(b"\n"), strict=True), 1)
        assert [number for number, (old, new) in pairs if old != new] == [each.line]


@pytest.mark.slow
def test_a_command_runs_on_each_bug_in_a_copy_and_goes_on_where_it_stopped(mutations):
    command = ["-o", "out", "--", sys.executable, "-Sc", "import lab; assert lab.count(1, 2) == 2"]
    mutations.main(["lab", "lab.py:6-7", "-n", "1", *command])
    assert len(mutations.read_rows(Path("out"))) == 1
    mutations.main(["lab", "lab.py:6-7", *command])
    rows = mutations.read_rows(Path("out"))
    assert sorted((row["line"], row["exit"]) for row in rows) == [(6, 1), (6, 1), (7, 0)]
    for row in rows:
        assert ("AssertionError" in Path(f"out/{row['number']}.txt").read_text()) == bool(row["exit"])
    assert Path("lab/lab.py").read_text(encoding="utf-8") == PYTHON
    with pytest.raises(SystemExit, match="another draw"):
        mutations.main(["lab", "lab.py:3-5", *command])


def test_a_command_that_hangs_is_ended(mutations, monkeypatch):
    # The first run has no bug and must pass, however long a busy machine takes for it.
    extra_seconds, wait = iter([PATIENCE_SECONDS, 0]), mutations.wait_for_end
    monkeypatch.setattr(
        mutations, "wait_for_end", lambda pid, seconds: wait(pid, seconds + next(extra_seconds))
    )
    hangs = ["sh", "-c", '[ -z "$MUTATED_FILE" ] || sleep 60']
    mutations.main(["lab", "lab.py:3-3", "--timeout", "0.1", "-o", "out", "--", *hangs])
    assert [row["exit"] for row in mutations.read_rows(Path("out"))] == [None]


@pytest.mark.parametrize(
    ("place", "refusal"),
    [("lab.py", "even without a bug"), ("../lab/lab.py", "inside the project"), ("go.mod", "invalid syntax")],
)
def test_what_would_give_false_counts_is_refused(mutations, place, refusal):
    with pytest.raises(SystemExit, match=refusal):
        mutations.main(["lab", place, "-o", "out", "--", "false"])
