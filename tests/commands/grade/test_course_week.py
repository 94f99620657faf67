"""A course's week, drawn from a seed: whenever nothing is left to decide, the upload has the model's grades.

The teacher answers truthfully, but only when asked. So a question that raftkit fails to ask leaves a wrong grade.
RAFTKIT_WEEKS=100..999 runs other weeks.
"""

import os
import re
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from random import Random

import pytest
from course_desk import OUT, Desk, WordPool, upload
from course_model import DAY, DUE, NAMES, WORDS, CourseModel, Work
from grade_fakes import Killed

FIRST_WEEK, LAST_WEEK = map(int, os.environ.get("RAFTKIT_WEEKS", "1..8").split(".."))
DAYS = 7
MOST_ROUNDS = 8
KINDS = ("good", "good", "flaky", "broken", "vacuous", "dead", "borrowed", "stolen")
ALL_COPIES = "whole class: {checked: copy}"
FILES = Path("decisions.yaml"), Path("decisions.yml"), OUT / "decisions.yaml"


class InterruptedPool(WordPool):
    def outcomes(self, tasks):
        try:
            yield from super().outcomes(tasks)
        except Killed:
            raise KeyboardInterrupt from None


class Week:
    def __init__(self, seed, desk):
        self.random = random = Random(seed)
        self.desk, self.lines, self.uploads = desk, [], 100
        self.course = CourseModel(
            system=("Canvas", "Moodle")[seed % 2],
            language=random.choice(list(WORDS)),
            maximum=random.choice((40, 100)),
        )
        if self.course.system == "Moodle" and random.random() < 0.5:
            self.course.moodle_group, self.course.owner = ("13", "14"), {"14": "13"}
        for student in random.sample(list(NAMES), 3):
            self.submit(student)

    # --- what happens in the course ---

    def submit(self, student):
        course, random = self.course, self.random
        student = "13" if student in course.moodle_group else student
        hours = random.choice((-30, -2, 0, 3, 22, 24, 48, 100))
        at = DUE + timedelta(hours=hours, seconds=random.choice((-60, 20, 1500)))
        self.uploads += 1
        draft = random.choice(("", "", "", "raft.py", "draft.py"))
        work = Work(random.choice(KINDS), at, self.uploads, self.uploads, draft)
        if student in course.work and random.random() < 0.25:  # the same code once more
            work = replace(course.work[student], at=at, upload=self.uploads)
        course.work[student] = work

    def extend(self, student):
        """Canvas's download shows an extension only if the work is no longer late."""
        self.course.extensions[student] = DUE + DAY * (
            9 if self.course.system == "Canvas" else self.random.randint(1, 3)
        )

    def move_due_date(self, student):
        """Members of groups are preferred: Moodle has no submission in their rows."""
        course = self.course
        if course.system == "Moodle" and course.language != "unknown":
            course.due_dates[self.random.choice([*course.owner] or [student])] = (
                DUE + DAY * self.random.randint(1, 5)
            )

    def delegate(self, student):
        """An assistant grades a share and deducts points there. The teacher joins that folder only once."""
        folder = Path(f"assistant-{len(list(Path().glob('assistant-*')))}")
        self.grade(out=folder, share=(self.random.randint(1, 2), 2))
        before = len(self.lines)
        self.deduct(student)
        (folder / "decisions.yaml").write_text("\n".join(self.lines[before:]))
        del self.lines[before:]
        self.grade(join=(folder,))

    def enter_mark(self, student):
        if not self.course.marks.pop(student, None):
            self.course.marks[student] = (
                self.random.choice(("EX", "3.21")) if self.course.system == "Canvas" else "3.21"
            )
        self.course.uploaded.pop(student, None)
        self.lines = [line for line in self.lines if not line.startswith(f"{student}: {{overwrite")]

    def change_rubric(self, _):
        course, random = self.course, self.random
        course.second_points, course.late_percent = random.choice((30, 50)), random.choice((10, 25))
        course.deadline = random.choice(("2026-09-24 23:59", "2026-09-24 11:59 -1200", "2026-09-25 05:59"))
        self.lines = [
            line for line in self.lines if "{tests:" not in line
        ]  # points by hand do not follow the rubric

    def form_group(self, student):
        course = self.course
        head = self.random.choice([each for each in NAMES if each != student])
        is_free = student not in (*course.owner, *course.owner.values())
        has_own_lines = head in (
            *course.by_hand,
            *course.minus,
            *course.minus_percent,
        )  # they would be the group's
        if is_free and not has_own_lines and head not in (*course.owner, *course.moodle_group):
            course.owner[student] = head
            self.write_line(head, f"group: [{student}]")

    def deduct(self, student):
        table, unit = self.random.choice(((self.course.minus, ""), (self.course.minus_percent, "%")))
        if not table.keys() & (members := self.meant_by(student)):
            table |= dict.fromkeys(members, amount := self.random.choice((5, 20)))
            self.write_line(student, f"minus: {amount}{unit}, reason: see mail {amount}")

    def set_points(self, student):
        """The teacher has looked at the last results, so this happens before the day's submissions."""
        course = self.course
        if self.meant_by(student) == {student} and course.points(student) and student not in course.by_hand:
            course.by_hand[student] = 7, course.code_of(student)
            self.write_line(student, "points: 7")

    def meant_by(self, student):
        members = {member for member, head in self.course.owner.items() if head == student}
        return {student} if student in self.course.moodle_group else {student, *members}

    def write_line(self, student, fields):
        name = self.random.choice((student, NAMES[student], NAMES[student].upper()))
        self.lines.append(f"{name}: {{{fields}}}")

    # --- what the teacher answers ---

    def answer(self, question):
        lines, leave = question.choices[0].lines, question.choices[-1].lines
        student = leave[0].partition(":")[0]
        if chosen := [each for each in question.choices if "run: final.py" in each.lines[0]]:
            self.lines += chosen[0].lines
        elif question.topic == "copy":
            self.lines += lines if self.course.work_of(student).kind == "stolen" else self.allow_copies(leave)
        elif question.topic == "total":
            (self.course.scale_line,) = lines
        elif question.topic == "late":
            days = (self.course.late_days(line.partition(":")[0]) for line in lines)
            self.lines += [re.sub(r"late: \d+", f"late: {next(days)}", line) for line in lines]
        elif question.topic == "no-grade" or (
            question.topic == "mark" and self.course.marks[student] != "EX"
        ):
            self.lines += lines
        elif question.topic == "changed" and "`points: 7`" in question.text:
            names = student, NAMES[student].lower()
            self.lines = [
                line for line in self.lines if line.lower().removesuffix(": {points: 7}") not in names
            ]
            del self.course.by_hand[student]
        else:
            assert question.topic in (
                "mark",
                "changed",
                "joined",
                "dates",
                "unused",
                "failed-test",
                "zero",
            ), question
            self.lines += leave

    def allow_copies(self, lines):
        """If all copies are harmless, the teacher writes one line for the class. Tomorrow's may not be."""
        is_harmless = all(work.kind != "stolen" for work in self.course.work.values())
        return [ALL_COPIES] if is_harmless and ALL_COPIES not in self.lines else lines

    # --- the grading ---

    def grade(self, **options):
        """Each time, the submissions, the rows and the lines have another order, and the lines are in other files."""
        self.course.write(self.random)
        self.random.shuffle(self.lines)
        files = [file for file in FILES if file.parent.exists()]
        for place, file in enumerate(files):
            file.write_text("\n".join(self.lines[place :: len(files)]))
        return self.desk.grade(**options)

    def interrupt(self):
        with suppress(Killed):
            self.grade(pool=self.random.choice((WordPool, InterruptedPool))(most=self.random.randrange(4)))

    def settle(self, rounds):
        """Grade and answer; return whether the list has become empty."""
        for _ in range(rounds):
            book = self.grade()
            assert book.is_complete
            if not book.to_decide:
                self.check_upload()
                return True
            for question in book.to_decide:
                self.answer(question)
        return False

    def check_upload(self):
        # raftkit rounds to hundredths before and after it scales.
        assert upload() == pytest.approx(self.course.right_upload(), abs=0.02), (self.course, self.lines)
        assert upload(OUT / f"{self.course.system.lower()}.csv") == upload()
        if self.random.random() < 0.3:
            self.course.uploaded = {student: f"{points:.2f}" for student, points in upload().items()}


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(FIRST_WEEK, LAST_WEEK + 1))
def test_an_empty_list_means_the_right_upload(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    week = Week(seed, Desk(monkeypatch))
    random, students = week.random, list(NAMES)
    events = [
        *[week.submit] * 4,
        week.extend,
        week.enter_mark,
        week.change_rubric,
        week.form_group,
        week.deduct,
        week.move_due_date,
        week.delegate,
    ]
    for _ in range(DAYS):
        for event in random.choices(events, k=3):
            event(random.choice(students))
        if random.random() < 0.2:
            week.interrupt()
        week.settle(random.choice((1, MOST_ROUNDS)))  # after one round, the answers meet tomorrow's download
        if random.random() < 0.3:
            week.set_points(random.choice(students))
    assert week.settle(MOST_ROUNDS), "the answers do not empty the list"
    before = (OUT / "grades.csv").read_text()
    assert not week.grade().to_decide
    assert ((OUT / "grades.csv").read_text(), week.desk.pool.made) == (before, [])
