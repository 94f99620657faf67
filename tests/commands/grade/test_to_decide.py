"""A made-up class of twelve goes from the download to the upload, with the choices that raftkit offers."""

import csv
import html
import json
import re
import zipfile
from dataclasses import replace
from pathlib import Path
from random import Random

import msgspec
import pytest
from grade_fakes import FakePool, hand_in_texts, prose_of

from raftkit.cli.commands import run
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.output.summary import brief_lines, student_line
from raftkit.commands.grade.people.decision_lines import yaml_text
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.submissions.submission import Person, Submission
from raftkit.errors import SuiteError
from raftkit.model import SECOND
from raftkit.report.screen.folding import fit
from raftkit.support.paths import impls_dir

RUBRIC = """title: Raft
seeds: 4
deadline: 2026-09-04 23:59
limits: {test: 400s, memory: 300MiB}
parts: {TestInitialElection2A: 20, TestReElection2A: 40}
"""
CLASS = {  # placeholders for names, each with the code that it submits, and its points out of 100
    "Good": ("good", "100"),
    "Late": ("late", "90"),
    "Absent": ("", "0"),
    "Renamed": ("renamed", "100"),
    "Twin": ("twins", "100"),
    "Partner": ("twins", "100"),
    "Copier": ((impls_dir() / "reference/raft.py").read_text(), "0"),
    "Slow": ("slow", "33.33"),
    "Counter": ("counter", "90"),
    "Broken": ("refused", "0"),
    "Vacuous": ("vacuous", "100"),
    "Unlucky": ("unlucky", "66.67"),
}
DATES = {"Late": "Saturday, 5 September 2026, 3:00 AM", "Counter": "05/09/2026, 13:00", "Unlucky": "-"}
OUT = Path("grades")
DECISIONS = OUT / "decisions.yaml"


class ClassPool(FakePool):
    def end_of(self, task):
        return {
            "counter": "fails" if task.mode.apart else "passes",
            "vacuous": "does nothing",
            "unlucky": {1: "fails", 2: "starves"}.get(task.seed, "is not understood"),
        }.get(Path(task.implementation).read_text(), "passes")

    def outcome(self, task):
        outcome = super().outcome(task)
        if outcome.result and Path(task.implementation).read_text() == "slow":
            return msgspec.structs.replace(outcome, result=replace(outcome.result, lab_ns=350 * SECOND))
        return outcome


@pytest.fixture(autouse=True)
def pool(tmp_path, monkeypatch):
    pool = ClassPool()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftkit.commands.grade.session.open_pool", lambda *_: pool)
    monkeypatch.setattr("raftkit.commands.grade.grading.Grading.rerun_instrumented", lambda *_: None)
    monkeypatch.setattr("raftkit.commands.grade.time_estimate.seconds_per_cost", lambda _: (1.0, 1.0))
    return pool


def download(system, rubric=RUBRIC):
    rows = ["Student,ID,Section,Lab 1 (1),Lab 2 (2)", "Points Possible,,,5,100"]
    if system == "Moodle":
        rows = ["Identifier,Full name,Grade,Maximum Grade,Last modified (submission),Last modified (grade)"]
    with zipfile.ZipFile("download.zip", "w") as archive:
        for number, (name, (code, _)) in enumerate(CLASS.items(), 1):
            who, own = ("Renamedd", 99) if name == "Renamed" else (name, number)
            if system == "Moodle":
                date = DATES.get(name, "Friday, 4 September 2026, 11:59 PM")
                rows.append(f'Participant {number},{name},,100.00,"{date}",-')
                path = f"{who}_{own}_assignsubmission_file/raft.py"
            else:
                rows.append(f"{name},{number},A,,")
                path = (
                    f"{who.replace('Good', 'team')}{'_LATE' * (name in ('Late', 'Counter'))}_{own}_5_raft.py"
                )
            if code:
                archive.writestr(path, code)
    Path("roster.csv").write_text("\n".join(rows).replace("Participant 2", "Participant\u00a02"))
    Path("rubric.yaml").write_text(rubric)


def grade(*options):
    return run(
        ["grade", "download.zip", "--rubric", "rubric.yaml", "-o", "grades", "-q", "--trust", *options]
    )


def take(*starts):
    """Uncomment the lines of ``decisions.yaml`` that begin so, or copy them to the rubric if they belong there."""
    for start in starts:
        text, before_stamp = DECISIONS.read_text(), re.escape(start.removesuffix("}"))
        found = re.search(rf"^(?:#|(##\|  )) ({before_stamp}.*)", text, re.MULTILINE)
        assert found, start
        if found[1]:
            kept = re.sub(rf"(?m)^{start.partition(':')[0]}:.*\n", "", Path("rubric.yaml").read_text())
            Path("rubric.yaml").write_text(f"{kept}{found[2]}\n")
        else:
            DECISIONS.write_text(text[: found.start()] + text[found.start() + 1 :])


def table_row(name):
    row = re.search(
        rf'<th scope="row">[^\n]*<bdi>{name}</bdi>.*?</tr>', (OUT / "index.html").read_text(), re.DOTALL
    )
    return [re.sub("<.*?>", "", cell) for cell in re.findall(r"<td.*</td>", row[0])]


@pytest.mark.slow
def test_a_refused_resume_leaves_the_questions_where_they_are(pool):
    download("Canvas")
    assert grade() == 3
    asked = DECISIONS.read_text()
    Path("empty").mkdir()
    assert grade("--resume", "--join", "empty") == 4
    assert DECISIONS.read_text() == asked
    assert "##|" in asked


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "first", "second"),
    [
        ("Canvas", ['title: "Lab 2"', "99: {group: [4]}", "1: {checked: owner}"], ["2: {late: 1}"]),
        ("Moodle", ["Renamedd: {group: [4]}"], ["whole class: {checked: dates}"]),
    ],
)
def test_the_offered_choices_empty_the_list(pool, capsys, system, first, second):
    download(system)
    assert grade() == 3
    screen, page = capsys.readouterr().out, html.unescape((OUT / "index.html").read_text())
    offered = prose_of(DECISIONS)
    for question in read_gradebook(OUT).to_decide:
        assert question.text in screen
        for text in (question.text, question.if_undecided, *(each.lines[0] for each in question.choices)):
            assert (text in offered, text in page) == (True, True), text
    assert offered.count("belongs to this student") == 2
    assert "ContractError" not in screen + offered + page
    assert table_row("Broken")[-2] == "–"  # tests failed
    pool.made, pool.compared = [], []
    take(*first, "late: 10%", "limits:", "3: {points: 0}", "6: {group: [5]}", "7: {points: 0}")
    take(
        "9: {apart: false}",
        "10: {points: 0}",
        "11: {tests:",
        "12: {checked: runs}",
        "12: {checked: checks}",
    )
    DECISIONS.write_text(DECISIONS.read_text() + "6: {group: [5]}\n")  # also pasted, from the class page
    assert grade("--resume") == 3  # the scale is still open
    assert table_row("Counter")[1] == "decide"  # days late
    take(*second, "scale_to:", "9: {late: 1}")
    assert grade("--resume") == 0
    assert read_gradebook(OUT).to_decide == ()
    assert "##|" not in DECISIONS.read_text()
    assert capsys.readouterr().out.endswith("nothing is left to decide\n")
    assert table_row("Late")[:2] == ["54", "1"]
    # Only the runs that the machine had starved were made again.
    assert ({(key, seed) for key, _, seed in pool.made}, pool.compared) == ({("Unlucky-12", 2)}, [])
    name, column = ("Student", "Lab 2 (2)") if system == "Canvas" else ("Full name", "Grade")
    uploaded = {
        row[name]: row[column] for row in csv.DictReader((OUT / "import.csv").read_text().splitlines())
    }
    uploaded.pop("Points Possible", None)
    assert uploaded == {name: points for name, (_, points) in CLASS.items()}
    assert ",33.33" in (OUT / f"{system.lower()}.csv").read_text()


@pytest.mark.slow
def test_the_preview_has_the_questions_and_choices_of_the_grading(capsys):
    download("Moodle", f"{RUBRIC}late: 10%\n")
    grade("--dry-run")
    _, *groups, _ = capsys.readouterr().out.split("\n\n")
    grade()
    assert len(groups) == 6
    offered = prose_of(DECISIONS)  # its comments go on with the effects
    for line in "\n".join(groups).splitlines():
        for part in line.replace("in the rubric:", "").replace("→", "->").split("  # "):
            assert " ".join(part.split()) in offered


@pytest.mark.slow
def test_a_terminal_gets_one_row_for_each_student_and_each_question():
    download("Canvas")
    grade()
    book = read_gradebook(OUT)
    rows = [*(student_line(each, 80) for each in book.students), *brief_lines(book.to_decide, 80)]
    assert len(rows) == len(book.students) + 1 + len(book.to_decide)
    assert [text for text, _ in rows if fit(text, 80) != text or "about:" in text] == []


@pytest.mark.slow
def test_a_question_cites_the_line_that_a_taken_choice_has_afterwards():
    download("Canvas")
    grade()
    take("10: {points: 0}")
    with zipfile.ZipFile("download.zip", "a") as archive:
        archive.writestr("Broken_10_6_notes.txt", "new")
    grade("--resume")
    (question,) = (each for each in read_gradebook(OUT).to_decide if each.topic == "changed")
    number = int(question.text.rpartition(" line ")[2])
    assert DECISIONS.read_text().splitlines()[number - 1].startswith(" 10: {points: 0")


@pytest.mark.slow
@pytest.mark.sandbox
def test_the_preview_counts_what_cannot_be_loaded(tmp_path, capsys):
    hand_in_texts(tmp_path, {"a": "if x", "b": "import not_there", "c": CLASS["Copier"][0]})
    run(["grade", "submissions", "--rubric", "rubric.yaml", "-o", "grades", "--dry-run"])
    assert "no grade (2), possible plagiarism (1)" in capsys.readouterr().out


@pytest.mark.slow
def test_a_grading_of_an_earlier_release_asks_before_moodles_dates_cost_points():
    download("Moodle", f"{RUBRIC}late: 10%\n")
    grade()
    asked = json.loads((OUT / "asked.json").read_text())
    del asked["counts_moodle_dates"], asked["format"]
    (OUT / "asked.json").write_text(json.dumps(asked))
    for _ in range(2):
        grade("--resume")
        assert table_row("Late")[:2] == ["60", "decide"]


@pytest.mark.slow
def test_dates_without_a_deadline_are_asked_about():
    download("Moodle", RUBRIC.replace("deadline: 2026-09-04 23:59", "late: 10%"))
    grade()
    (question,) = (each for each in read_gradebook(OUT).to_decide if each.topic == "deadline")
    assert question.choices[0].lines[0].startswith("deadline:")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "rubric", "stamp"),
    [
        ("Moodle", RUBRIC, "gcfq"),
        ("Sakai", f"{RUBRIC}late: 10%\n", "hspj"),
        ("Moodle", RUBRIC.replace("deadline: 2026-09-04 23:59", "late: 10%"), "dhsr"),
    ],
    ids=["no deduction", "no time zone", "no deadline"],
)
def test_decisions_of_1_6_0_about_the_late_policy_still_match(system, rubric, stamp):
    """Their stamps are digests of sentences that the screen has since reworded."""
    download(system, rubric)
    if system == "Sakai":
        with zipfile.ZipFile("download.zip", "w") as archive:
            archive.writestr("Good(good)/Submission attachment(s)/raft.py", CLASS["Good"][0])
            archive.writestr("Good(good)/timestamp.txt", "20260904120000000")
    grade()
    (question,) = (each for each in read_gradebook(OUT).to_decide if each.topic == "deadline")
    assert question.choices[-1].lines == (f"whole class: {{checked: deadline, about: {stamp}}}",)


def test_a_choice_among_versions_can_be_taken():
    with zipfile.ZipFile("download.zip", "w") as archive:
        for name in ("a/old/raft.py", "a/new, final/raft.py", "b.py", "b/raft.py"):
            archive.writestr(name, "unlucky" if "old" in name else name)
    Path("rubric.yaml").write_text(RUBRIC)
    assert grade() == 3
    take('a: {run: "new', "b: {attempt: b.py}")
    assert (grade("--resume"), read_gradebook(OUT).to_decide) == (0, ())


def decided(text):
    Path("decisions.yaml").write_text(text)
    decisions = Decisions(Path("decisions.yaml"))
    decisions.applied([Submission(people=(Person(name="a", key="a"),))])
    return decisions.of("a")


def test_no_file_name_changes_what_a_pasted_line_decides():
    """Not after a terminal has broken the line either."""
    pieces = ['"', "'", "}", "{", ", ", "reason: ", "points: 9", " #", "\\", "é", "  ", "x y", "😀"]
    for seed in range(200):
        name = "".join(Random(seed).choices(pieces, k=6)) + ".py"
        decision = decided("a:\n  late: 1\n" + fit(f"    a: {{run: {yaml_text(name)}}}", 60))
        assert (decision.run, decision.points, decision.late) == (name, None, 1), seed


@pytest.mark.parametrize(
    "second", ["a: {late: 1}", "a: {minus: 2}", "a: {checked: cop}", "whole class: {checked: copy, late: 1}"]
)
def test_a_line_that_contradicts_or_is_unclear_is_refused(second):
    with pytest.raises(SuiteError) as refused:
        decided(f"a: {{late: 0, minus: 2}}\n{second}")
    assert refused.value.line == 2
