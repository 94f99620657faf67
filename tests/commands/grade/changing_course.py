"""A course of three students, whose files a test changes between sessions, and a grading of it with fake runs."""

import shutil
from dataclasses import dataclass, field
from pathlib import Path

from grade_fakes import FakePool, Killed

from raftkit.commands.grade import session

PEOPLE = {"11": "Ann One", "12": "Bo Two", "13": "Cy Three"}
TESTS = ("TestFirst", "TestSecond")


class CodePool(FakePool):
    """How a run ends follows from the submission's text, the test's steps, the limit and the seed."""

    def end_of(self, task):
        code = Path(task.implementation).read_text()
        is_strict = task.test.id == "TestSecond" and "2s" in Path(task.test.suite).read_text()
        fails = {
            "good": "fails" if is_strict and task.seed == 2 else "",
            "flaky": "fails" if task.seed % 2 else "",
            "flaky too": "loses its term" if task.seed > 1 else "",
            "unsafe": "votes twice",
            "slow": "is stopped" if task.limits.cpu_seconds < 60 else "takes long",
            "idle": "does nothing" if task.seed < 3 else "",
        }
        return fails.get(code) or "passes"

    def outcomes(self, tasks):
        """The fake runs have no lines of code to find."""
        return super().outcomes(task for task in tasks if not task.is_instrumented)


class InterruptedPool(CodePool):
    def outcomes(self, tasks):
        try:
            yield from super().outcomes(tasks)
        except Killed:
            raise KeyboardInterrupt from None


@dataclass
class Course:
    """Students are their numbers. `names` has what a student's folder is called, if no course system names it."""

    system: str
    code: dict = field(default_factory=dict)
    names: dict = field(default_factory=dict)
    roster: dict = field(default_factory=lambda: dict(PEOPLE))
    has_roster: bool = True
    marks: dict = field(default_factory=dict)
    maximum: int = 20
    tests: tuple = TESTS
    seeds: str = "[1, 2]"
    points_for: str = "rate"
    sees: str = "all"
    cpu: str = "90s"
    pause: str = "1s"
    decided: dict = field(default_factory=dict)

    def write(self):
        shutil.rmtree("download", ignore_errors=True)
        for student, code in self.code.items():
            file = Path("download", self._file_of(student))
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(code)
        pauses = {"TestFirst": "1s", "TestSecond": self.pause}
        tests = (f"  {name}: {{servers: 3, steps: [{{sleep: {pause}}}]}}\n" for name, pause in pauses.items())
        Path("own.yaml").write_text("part: own\ntests:\n" + "".join(tests))
        Path("rubric.yaml").write_text(
            f"title: Lab\nseeds: {self.seeds}\npoints_for: {self.points_for}\nlate: 10%\napart: false\nlimits: {{cpu: {self.cpu}}}\n"
            f"parts:\n  own: {{suite: own.yaml, points: 20, students_see: {self.sees}, "
            f"tests: [{', '.join(self.tests)}]}}\n"
        )
        Path("roster.csv").unlink(missing_ok=True)
        if self.has_roster:
            Path("roster.csv").write_text("\n".join(self._roster_lines()))
        Path("decisions.yaml").write_text("\n".join(self._decision_lines()))

    def _file_of(self, student):
        name = PEOPLE[student]
        return {
            "Canvas": f"{name.replace(' ', '').lower()}_{student}_7{student}_raft.py",
            "Moodle": f"{name}_{student}_assignsubmission_file/raft.py",
            "none": f"{self.names.get(student, f's{student}')}/raft.py",
        }[self.system]

    def _roster_lines(self):
        rows = [(each, name, self.marks.get(each, "")) for each, name in self.roster.items()]
        if self.system == "Moodle":
            yield "Identifier,Full name,Email address,Grade,Maximum Grade"
            yield from (
                f"Participant {n},{name},s{n}@example.org,{mark},{self.maximum}" for n, name, mark in rows
            )
        else:
            yield f"Student,ID,SIS Login ID,Section,Lab (7)\nPoints Possible,,,,{self.maximum}"
            yield from (f"{name},{n},s{n},A,{mark}" for n, name, mark in rows)

    def _decision_lines(self):
        for student, fields in self.decided.items() if self.has_roster else ():
            if student in self.roster and fields != "claims":
                yield f"{self.roster[student]}: {{{fields}}}"
            elif (
                student in self.roster
                and student in self.code
                and self.names.get(student) == f"final{student}"
            ):
                yield f"final{student}: {{group: [{student}]}}"


def grade(monkeypatch, out, pool, *, quiet=True):
    monkeypatch.setattr(session, "open_pool", lambda *_: pool)
    options = session.GradeOptions(
        submissions=Path("download"),
        rubric=Path("rubric.yaml"),
        out=out,
        jobs=1,
        dask="",
        resume=(out / "asked.json").exists(),
        again=False,
        trust=True,
        fail_on_warnings=False,
        quiet=quiet,
    )
    return session.run_grade(options)
