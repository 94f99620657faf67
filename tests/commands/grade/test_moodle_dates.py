"""Moodle's dates, in the forms of its language packs."""

from datetime import datetime, timedelta
from random import Random

import pytest

from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.people.moodle_dates import (
    DateCells,
    contradicts_status,
    days_in,
    read_date,
    with_worksheet_date,
    with_worksheet_dates,
)
from raftkit.commands.grade.submissions.submission import Attempt, Submission

FORMS = (
    "%A, %d %B %Y, %I:%M %p", "%A, %B %d, %Y, %I:%M %p", "%A, %d %B %Y, %I:%M%p", "%A, %d. %B %Y., %H:%M",
    "%A, %d. %B %Y, %H.%M", "%d %B %Y, %A, %H:%M", "%Y. %B %d., %A, %H:%M", "%A, %Y %B %d, %H:%M %p",
    "%A %d %B %Y <nobr>%I:%M %p</nobr>", "%d.%m.%y %H:%M", "%Y-%m-%d %H:%M:%S", "%a, %d %b %Y, %I:%M %p",
)  # fmt: skip


def test_any_moment_is_read_back_and_a_damaged_one_raises_nothing():
    for seed in range(200):
        random = Random(seed)
        moment = datetime(2020, 1, 1) + timedelta(minutes=random.randrange(10**7))
        for text in map(moment.strftime, FORMS):
            assert read_date(text) == [moment], (seed, text)
            cut = random.randrange(len(text))
            read_date(text[:cut] + random.choice(["9" * 30, ":", "²", "-", "٣"]) + text[cut + 1 :])


@pytest.mark.parametrize(
    "text",
    [
        "Dienstag, 24. März 2026, 21:05",
        "mardi 24 mars 2026, 21:05",
        " martes, 24 de marzo de 2026, 9:05 p. m.",
        "terça-feira, 24 mar. 2026, 21:05",
        "вторник, 24 марта 2026, 21:05",
        "2026年 03月 24日(火曜日) 21:05",
        "2026년 3월 24일, 화요일, 오후 9:05",
        "Tuesday, 24 March 2026, 9:05\u202fPM",
        "3/24/2026 21:05",
    ],
)
def test_other_languages(text):
    assert read_date(text) == [datetime(2026, 3, 24, 21, 5)]


@pytest.mark.parametrize(
    ("text", "readings"),
    [
        ("03/04/2026, 21:05", 2),
        ("4 May 2026, 9:05 CH", 2),
        ("-", 0),
        ("4 May 2569, 21:05", 0),
        ("31 June 2026, 9:05", 0),
    ],
)
def test_nothing_is_guessed(text, readings):
    assert len(read_date(text)) == readings


@pytest.mark.parametrize(
    ("day", "status", "due", "days"),
    [
        (26, "Submitted for grading - 1 day 10 hours late", "", 2),
        (26, "Submitted for grading", "24 September 2026, 11:59 PM", 2),
        (26, "Submitted for grading", "28 September 2026, 11:59 PM", None),
        (26, "Submitted for grading - Extension granted until: Monday, 28 September 2026, 9:00 AM", "", None),
        (23, "Submitted for grading - Extension granted until: Monday, 28 September 2026, 9:00 AM", "", 0),
        (23, "Submitted for grading", "", 0),
        (23, "Submitted for grading - 5 mins late", "", None),
    ],
)
def test_the_days_are_open_where_moodle_and_the_rubric_disagree(day, status, due, days):
    rule = LateRule(deadline=datetime(2026, 9, 24, 23, 59))
    attempt = with_worksheet_date(Attempt(name=""), rule, f"{day} September 2026, 10:00 AM", status, due)
    assert rule.known_days(attempt) == days


def test_without_a_deadline_no_status_is_contradicted():
    assert not contradicts_status(
        datetime(2026, 9, 24), LateRule(), Attempt(name="", is_late=True, has_status=True)
    )


def test_punctual_work_keeps_its_date_in_an_older_grading_and_a_stranger_gets_none():
    rule, one = LateRule(deadline=datetime(2026, 9, 24)), Submission(people=(), attempts=(Attempt(name=""),))
    rows = {"ada": DateCells("23 September 2026, 10:00 AM", "", "")}
    assert rule.known_days(with_worksheet_dates(one, rule, rows, counts=False).attempt) == 0
    assert with_worksheet_dates(one, rule, {}, counts=True) == one


def test_each_day_that_has_begun_counts():
    assert list(map(days_in, ["2 days 3 hours late", "1 day late", "9 secs late", "1 year late"])) == [
        3,
        2,  # Moodle drops the minutes
        1,
        None,
    ]
