"""Only the table of schedules knows what their numbers mean."""

import re
from pathlib import Path

import pytest

import raftkit
from raftkit.model import schedules

SOURCES = {
    path: path.read_text("utf-8")
    for path in Path(raftkit.__file__).parent.rglob("*.py")
    if path != Path(schedules.__file__)
}
COMPARISON = re.compile(r"schedule\)* ([<>]=? |[=!]= \d)|\s[<>]=? [\w.]*(schedule|SCHEDULE)\b")


@pytest.mark.parametrize("code", ["mode.schedule >= 5", "schedule == 1", "3 < run.schedule", "n < SCHEDULE"])
def test_a_comparison_is_recognised(code):
    assert COMPARISON.search(code)


def test_no_other_file_compares_schedule_numbers():
    assert [path for path, text in SOURCES.items() if COMPARISON.search(text)] == []


def test_every_row_is_asked_for_and_belongs_to_a_known_schedule():
    rows = {name: row for name, row in vars(schedules).items() if isinstance(row, schedules.ScheduleChange)}
    asked = set(re.findall(r"\b([A-Z_]+)\.is_in\(|schedules\.([A-Z_]+)", "".join(SOURCES.values())))
    assert rows.keys() <= {name for pair in asked for name in pair}
    assert all(row.since in schedules.KNOWN_SCHEDULES for row in rows.values())


@pytest.mark.parametrize("schedule", schedules.KNOWN_SCHEDULES)
def test_the_runs_that_learn_names_for_a_released_schedule_get_no_new_row(schedule):
    learning = schedules.learning_schedule(schedule)
    assert schedules.learning_schedule(learning) == learning
    assert schedules.OWN_FOLDER.is_in(learning)
    assert not schedules.CODE_TAKES_TIME.is_in(learning)
    assert schedules.APP_WHOLE_WRITES.is_in(learning) is schedules.APP_WHOLE_WRITES.is_in(schedule)
