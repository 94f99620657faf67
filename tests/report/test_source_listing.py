"""The line that took the wrong step, as the terminal and the JSON report show it."""

from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from raftkit.model import Code, CodeBasis, Explanation, Failure, Result, SourceLine, Verdict
from raftkit.report.defects import find_defects
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import short_report
from raftkit.report.failure.source_listing import line_style, listing, listing_lines
from raftkit.report.files.json_report import json_test
from raftkit.report.log_view import cells
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.folding import fit


def line(
    number: int, text: str, values: str = "", function: str = "on_reply", file: str = "raft.py"
) -> SourceLine:
    return SourceLine(file=file, line=number, function=function, text=text, values=values)


def code(*lines: SourceLine) -> Code:
    return Code(file="raft.py", line=212, function="on_reply", lines=lines)


CODE = code(
    line(211, "\t\tif reply.success:", "True"), line(212, "\t\t\tself.match_index[peer] = last", "4 → 7")
)


def record(found: Code | None, implementation: str = "", seed: int = 1) -> ReportedResult:
    explanation = Explanation(source="Raft", rule="r", broken_by="S0 set it", look="look at S0")
    failure = Failure(kind="Wrong", summary="x", explanation=explanation, code=found)
    result = Result(id="T", part="2B", title="t", verdict=Verdict.FAILED, seed=seed, failure=failure)
    return ReportedResult(result=result, repeat=f"raftkit test --seed {seed}", implementation=implementation)


def test_the_code_follows_the_cause_and_replaces_general_advice() -> None:
    lines = short_report(record(CODE), 80)
    assert lines == [
        "Wrong: x",
        "  cause   S0 set it",
        "  code    raft.py:212 in on_reply (> marks the violation)",
        "            211  if reply.success:                  │ True",
        "          > 212      self.match_index[peer] = last  │ 4 → 7",
        "  repeat  raftkit test --seed 1",
    ]
    assert [bool(line_style(text)) for text in lines] == [False] * 4 + [True, False]
    assert "> 212      self.match_index[peer] = last  │ 4 → 7\n  repeat" in failure_text(record(CODE))


def test_gaps_and_other_functions_and_files_are_visible() -> None:
    found = code(
        line(9, "        return self.last", function="last_index", file="sub/log.py"),
        line(98, "    last = 7", function="send"),
        line(205, "        if ok:"),
        line(212, "            done()"),
    )
    assert listing_lines(found, 0, None) == [
        "       in last_index (log.py):",
        "    9  return self.last",
        "       in send (raft.py):",
        "   98  last = 7",
        "       in on_reply (raft.py):",
        "  205  if ok:",
        "    ⋮",
        "> 212      done()",
    ]


def test_values_that_have_no_room_beside_their_line_stand_below_it() -> None:
    long = line(205, "if reply.success and reply.term == self.current_term and self.leads:", "True")
    assert listing_lines(code(long, line(212, "    last = 7", "4 → 7")), 10, 60) == [
        "      205  if reply.success and reply.term ==",
        "             self.current_term and self.leads:",
        "        ⋮  └ True",
        "    > 212      last = 7  │ 4 → 7",
    ]


@pytest.mark.parametrize("width", [40, 60, 80, 120])
def test_any_source_fits_the_terminal_and_cannot_control_it(width: int) -> None:
    pieces = [
        "a",
        "word ",
        "\t",
        "    ",
        "任期",
        "\x1b[2J",
        "\x1b]0;x\x07",
        "\n",
        "\r",
        "\u202e",
        "x" * 90,
        "\x0c",
    ]
    for seed in range(100):
        random = Random(seed)
        texts = ["".join(random.choices(pieces, k=random.randrange(12))) for _ in range(27)]
        found = code(*(line(208 + n, *texts[3 * n : 3 * n + 3]) for n in range(9)))
        lines = listing_lines(found, 10, width)
        assert all(text.isprintable() and cells.width(text) <= width for text in lines), seed
        assert fit("\n".join(lines), width) == "\n".join(lines), seed
        assert sum(bool(line_style(f"{text}  ")) for text in lines) == 1, seed
        assert not any(" 215 " in text for text in lines), seed


def test_the_path_opens_from_the_current_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "lab").mkdir()
    (tmp_path / "lab/raft.py").write_text("class Raft: ...\n")
    monkeypatch.chdir(tmp_path)
    assert " lab/raft.py:212 in on_reply (" in failure_text(record(CODE, f"{tmp_path}/lab/raft.py:Raft"))
    assert " lab/raft.py:212 in on_reply (" in failure_text(record(CODE, f"{tmp_path}/lab/package/node.py"))
    assert " raft.py:212 in on_reply (" in failure_text(record(CODE, f"{tmp_path}/gone/raft.py"))
    assert " a b:212 in on_reply\n" in failure_text(record(replace(CODE, file="a\0\nb"), "lab/raft.py"))


def test_a_group_shows_the_failure_that_was_watched() -> None:
    records = [record(None), record(CODE, seed=2), record(CODE, seed=3)]
    [defect] = find_defects(replace(each, group=("one",)) for each in records)
    assert defect.shown.result.seed == 2


def test_json_has_the_place_and_the_lines() -> None:
    found = json_test(record(CODE))["failure"]["code"]
    assert (found["file"], found["line"], found["function"]) == ("raft.py", 212, "on_reply")
    assert found["lines"][1]["values"] == "4 → 7"


def test_a_constant_outside_of_functions_has_a_heading_of_its_own():
    lines = [
        SourceLine(file="raft.go", line=n, function=name, text="x") for n, name in ((3, ""), (9, "tick"))
    ]
    rows = listing(Code(file="raft.go", line=9, function="tick", lines=tuple(lines)))
    assert [row.text for row in rows] == ["declared", "x", "in tick", "x"]


@pytest.mark.parametrize("is_hint", [False, True])
@pytest.mark.parametrize("basis", [None, *CodeBasis])
def test_the_row_above_an_excerpt_explains_its_mark(basis: CodeBasis | None, is_hint: bool) -> None:
    found = record(replace(CODE, basis=basis, is_hint=is_hint))
    for lines in (short_report(found, 80), failure_text(found).splitlines()):
        place = next(text for text in lines if text.startswith("  code"))
        mark = next(text for text in lines if " 212  " in text).partition("212")[0].strip()
        assert (f"({mark} marks " in place) if mark else (" marks " not in place)


@pytest.mark.parametrize(("texts", "marks"), [(["x", "y"], 2), (["x" * 60, "y"], 2), (["x" * 60], 0)])
def test_lines_are_marked_as_not_run_only_if_one_has_room_to_say_so(texts: list[str], marks: int) -> None:
    skipped = [replace(line(number, text), has_run=False) for number, text in enumerate(texts, 213)]
    lines = listing_lines(code(line(212, "z"), *skipped), 4, 80)
    assert sum(text.lstrip().startswith("-") for text in lines) == marks
    assert sum("did not run" in text for text in lines) == min(marks, 1)
    assert len(lines) == 1 + len(texts)
