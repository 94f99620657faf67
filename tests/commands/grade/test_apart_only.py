"""A failure that only `apart` causes is left to the teacher, and an ordinary bug is not."""

import shutil
from pathlib import Path

import pytest
from grade_fakes import RUBRIC, FakePool, Killed, graded, hand_in_texts

from raftkit.cli.commands import run
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.output import write_student
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.support.paths import impls_dir

ALL = range(100)
SHARES = "import builtins\nbuiltins.disk = {}\n"


class BySeeds(FakePool):
    def __init__(self, apart, together, most_compared=100):
        super().__init__()
        self.failing, self.most_compared = {True: apart, False: together}, most_compared

    def end_of(self, task):
        if len(self.compared) > self.most_compared:
            raise Killed
        assert task.mode.isolate
        return "votes twice" if task.seed in self.failing[task.mode.apart] else "passes"


@pytest.mark.parametrize(
    ("code", "apart", "together", "points", "is_asked", "extra_runs"),
    [
        pytest.param(SHARES, (), (), 40, False, 0, id="correct"),
        pytest.param(SHARES, ALL, ALL, 0, False, 2, id="bug"),
        pytest.param("x", [2], (), 30, False, 8, id="rare-bug"),
        pytest.param("x", ALL, [2], 0, False, 6, id="frequent-bug"),
        pytest.param("x", ALL, (), None, True, 15, id="only-apart"),
        pytest.param(SHARES, [2], (), 30, True, 8, id="rare-with-a-shared-variable"),
    ],
)
def test_who_is_asked_about(tmp_path, code, apart, together, points, is_asked, extra_runs):
    hand_in_texts(tmp_path, {"a": code})
    book = graded(tmp_path, pool := BySeeds(apart, together))
    assert (book.students[0].points, len(pool.compared), book.is_complete) == (points, extra_runs, True)
    assert [each.topic for each in book.to_decide] == ["apart"] * is_asked + ["zero"] * (points == 0)
    assert redact_for_student(book.students[0]).apart_only is None
    write_student(book.students[0], "", tmp_path / "out")
    assert ("its own process" in (tmp_path / "out/students/a/report.html").read_text()) == (points is None)


def test_an_interrupted_comparison_goes_on_and_covers_skipped_runs(tmp_path):
    hand_in_texts(tmp_path, {"a": "x"}, f"{RUBRIC}points_for: all\n")
    with pytest.raises(Killed):
        graded(tmp_path, BySeeds(ALL, (), most_compared=5))
    found = graded(tmp_path, pool := BySeeds(ALL, ()), resume=True).students[0].apart_only
    assert (found.points_apart, found.points_together, pool.made) == (0, 40, [])


@pytest.mark.slow
@pytest.mark.sandbox
def test_clerks_that_count_their_ids(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    client = shutil.copytree(impls_dir() / "go/2022", Path("class/a")) / "src/kvraft/client.go"
    client.write_text(
        client.read_text().replace("id.Int64()", "next(id)")
        + "var clerks int64\nfunc next(*big.Int) int64 { clerks++; return clerks }\n"
    )
    Path("rubric.yaml").write_text(
        "seeds: 1\nstudents_see: points\nparts: {kv: {points: 10, tests: [TestUnreliableOneKey3A]}}\n"
    )
    command = ["grade", "class", "--rubric", "rubric.yaml", "-o", "out", "-j", "1"]
    assert run(command) == 3
    (variable,) = read_gradebook(Path("out")).students[0].apart_only.variables
    assert variable.startswith("clerks in src/kvraft/client.go:")
    journal = Path("out/journal.jsonl").read_text()
    for value, points in (("false", 10), ("true", 0)):
        Path("decisions.yaml").write_text(f"a: {{apart: {value}}}")
        assert (run([*command, "--resume"]), read_gradebook(Path("out")).students[0].points) == (0, points)
    assert Path("out/journal.jsonl").read_text() == journal
