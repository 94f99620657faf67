"""A student's files name no hidden test and no other student, and their score is the grade or says that it is not."""

import csv
import io
import json
import re
import zipfile
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random

import msgspec
import pytest
import yaml
from grade_fakes import FakePool

from raftkit.cli.commands import run
from raftkit.commands.grade import session
from raftkit.commands.grade.gradebook import StudentGrade, Visibility, read_gradebook
from raftkit.model import SECOND

STUDENTS = {"21": "Zelda Quirk", "22": "Yusuf Plover", "23": "Xenia Wombat", "24": "Walt Jackdaw"}
LAB_TESTS = {
    "InitialElection": "2A",
    "ReElection": "2A",
    "ManyElections": "2A",
    "BasicAgree": "2B",
    "Backup": "2B",
}
OWN_TESTS = ("Narwhal", "Ocelot", "Pangolin")
ENDS = ("passes",) * 4 + ("fails", "fails", "does nothing", "avoids it", "starves", "is not understood")
SEES = [sees.value for sees in Visibility]
TRACE = (
    Path(__file__).parents[2]
    / "end_to_end/stored/v3/lab/grades/evidence/ada/traces/TestBasicAgree2B-6/trace.jsonl"
)
LEFT_OUT = "are not your grade"


class RandomPool(FakePool):
    """Each run takes 100 s, and ends at random. A failure names its test, as real ones may, and has a trace."""

    def end_of(self, task):
        return Random(f"{task.student} {task.test.id} {task.seed}").choice(ENDS)

    def outcome(self, task):
        outcome = super().outcome(task)
        if outcome.result is None:
            return outcome
        if failure := outcome.result.failure:
            failure = replace(failure, summary=f"{task.test.id} went wrong")
            Path(task.folder, "trace.jsonl").write_bytes(TRACE.read_bytes())
        return msgspec.structs.replace(
            outcome, result=replace(outcome.result, failure=failure, lab_ns=100 * SECOND)
        )


@dataclass
class RandomCourse:
    """Writes a rubric, a download from Moodle and decisions into the current folder."""

    random: Random

    def write_rubric(self) -> dict[str, str]:
        """Return what students see of each test, by the word in its name."""
        random = self.random
        sees = {word: random.choice(SEES) for word in (*random.sample(list(LAB_TESTS), 3), *OWN_TESTS)}
        parts = {}
        for word in sorted(sees.keys() & LAB_TESTS.keys()):
            part = LAB_TESTS[word]
            name = random.choice((f"Test{word}{part}", f"Test{word}3{part[1]}", word.lower()))
            parts[name] = {"points": 10, "students_see": sees[word]}

        for file, words in (("single", OWN_TESTS[:1]), ("mixed", OWN_TESTS[1:])):
            tests = {
                f"Test{word}": {"title": word, "servers": 3, "steps": [{"sleep": "1s"}]} for word in words
            }
            Path(f"{file}.yaml").write_text(yaml.safe_dump({"part": "own", "tests": tests}))
            name = random.choice((file, f"Test{words[0]}", f"{file}.yaml::Test{words[0]}"))
            terms = {f"Test{word}": {"students_see": sees[word]} for word in words}
            parts[name] = {"points": 10, "suite": f"{file}.yaml", "tests": terms}

        order = random.sample(sorted(parts), len(parts))
        rubric = {"seeds": 2, "late": "10%", "apart": False, "parts": {name: parts[name] for name in order}}
        if random.random() < 0.5:
            rubric["limits"] = {"total": random.choice(("150s", "450s"))}
        Path("rubric.yaml").write_text(yaml.safe_dump(rubric, sort_keys=False))
        return sees

    def write_class(self) -> set[str]:
        """Return the numbers of those who are a group."""
        random = self.random
        lines = []
        with zipfile.ZipFile("download.zip", "w") as archive:
            for number, name in STUDENTS.items():
                code = random.choice((f"own = {number}", "copied = 1", "copied = 1", "refused"))
                archive.writestr(f"{name}_{number}_assignsubmission_file/raft.py", code)
                on_test = f"tests: {{Test{random.choice(OWN_TESTS)}: 1}}"
                if decision := random.choice(("", "late: 2", "minus: 3", "points: 7", on_test)):
                    lines.append(f"{number}: {{{decision}}}")
        group = set()
        if random.random() < 0.3:
            group = {"21", "22"}
            lines = ["21: {group: [22]}", *(line for line in lines if not line.startswith("22"))]
        Path("decisions.yaml").write_text("\n".join([*lines, "whole class: {checked: import}"]))
        return group


def files_of(grade: StudentGrade) -> dict[str, str]:
    """Return all that reaches a student, by where it is."""
    files = {file.name: file.read_text() for file in Path("out/students", grade.report_folder).iterdir()}
    with zipfile.ZipFile("out/feedback.zip") as archive:
        returned = [name for name in archive.namelist() if f"_{grade.id}_" in name]
        files |= {name: archive.read(name).decode() for name in returned}
    for row in csv.DictReader(io.StringIO(Path("out/moodle.csv").read_text())):
        if row["Identifier"] == f"Participant {grade.id}":
            files["moodle.csv"] = row["Feedback comments"]
    return files


def check_the_score(grade: StudentGrade, files: dict[str, str]) -> None:
    results, report = json.loads(files["results.json"]), files["report.html"]
    if grade.points is None:
        assert "score" not in results
        return
    shown = float(re.search(r"<strong>(.*?)</strong>", report)[1])
    assert shown == results["score"]
    is_partial = not grade.is_by_hand and any(test.sees == "nothing" for test in grade.tests)
    for text in (report, results["output"], files["junit.xml"]):
        assert (LEFT_OUT in text) == is_partial
        assert ("any deduction" in text) == (is_partial and bool(grade.decision))
    if is_partial:
        assert shown == pytest.approx(sum(test.points for test in grade.tests if test.sees != "nothing"))
    else:
        assert shown == grade.points


@pytest.mark.parametrize(
    "seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(6, 100))]
)
def test_they_name_nothing_hidden_and_nobody_else(tmp_path, monkeypatch, seed):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(session, "open_pool", lambda *_: RandomPool())
    course = RandomCourse(Random(seed))
    sees, group = course.write_rubric(), course.write_class()
    assert run(["grade", "download.zip", "--rubric", "rubric.yaml", "-o", "out", "--trust"]) in (0, 3)

    students = read_gradebook(Path("out")).students
    assert len(students) == len(STUDENTS)
    for grade in students:
        allowed = group if grade.id in group else {grade.id}
        secrets = [word for word in sees if sees[word] in ("points", "nothing")]
        secrets += [word for number in STUDENTS.keys() - allowed for word in STUDENTS[number].split()]
        files = files_of(grade)
        for name, text in files.items():
            content = f"{name} {text}".lower()
            assert [word for word in secrets if word.lower() in content] == [], name
        for word in sees.keys() - secrets:
            assert word in files["junit.xml"]
        check_the_score(grade, files)
