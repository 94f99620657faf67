"""Reads the dates in Moodle's grading worksheet.

Moodle writes them for people, in the language and the time zone of whoever downloads the file: ``Thursday, 24 September
2026, 11:59 PM``, or ``jueves, 24 de septiembre de 2026, 23:59``. Each language pack sets the form in
``strftimedaydatetime``. A spreadsheet may have turned them into ``24.09.26 23:59``.
"""

import re
import unicodedata
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import NamedTuple

from raftkit.commands.grade.people.late_days import DATE, LateRule
from raftkit.commands.grade.submissions.submission import Attempt, Submission
from raftkit.commands.grade.tables import letters_of

_MONTH_NAMES = (
    "january february march april may june july august september october november december",
    "jan feb mar apr may jun jul aug sep/sept oct nov dec",
    "januar/jänner februar märz/mars/marts april mai/maj juni juli august september oktober november dezember/desember",
    "januari februari maart/maret april mei juni juli augustus/augusti/agustus september oktober november december",
    "janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
    "enero febrero marzo abril mayo junio julio agosto septiembre/setiembre octubre noviembre diciembre",
    "gener febrer març abril maig juny juliol agost setembre octubre novembre desembre",
    "janeiro fevereiro/fev março abril/abr maio junho julho agosto/ago setembro/set outubro/out novembro dezembro/dez",
    "gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre",
    "stycznia lutego marca kwietnia maja czerwca lipca sierpnia września października listopada grudnia",
    "ocak şubat mart nisan mayıs haziran temmuz ağustos eylül ekim kasım aralık",
    "января февраля марта апреля мая июня июля августа сентября октября ноября декабря",
)
_MONTHS = {
    letters_of(name): month
    for language in _MONTH_NAMES
    for month, names in enumerate(language.split(), 1)
    for name in names.split("/")
}
_CLOCK = re.compile(r"(?<![\d.:])(\d{1,2})[:.h](\d\d)(?::(\d\d))?(?![\d.:])")
_MORNING = re.compile(r"(?<![a-z])a\.? ?m\b|오전|上午|午前|öö")
_AFTERNOON = re.compile(r"(?<![a-z])p\.? ?m\b|오후|下午|午後|ös")
_DAYS = re.compile(
    r"(\d{1,3}) ?(?:day|tag|dag|jour|d[ií]a|dies|giorn|dzie|dni|gün|hari|дн|ден|日|天|일)", re.I
)
_LESS_THAN_A_DAY = re.compile(
    r"\d+ ?(?:h[oe]u?r|stund|std|uu?r|or[ae]|tim|godz|saat|jam|min|dk|dakika|se[ckg]|s\b|sn"
    r"|ч|мин|сек|[時小分秒시분초])",
    re.I,
)
_YEAR = re.compile(r"\d{4}")
YEARS = range(2000, 2200)
"""Other years are those of another calendar."""


def read_date(text: str) -> list[datetime]:
    """Return each moment that a text can mean: none if it is no date, and two for ``03/04/2026, 10:00``."""
    text = unicodedata.normalize("NFKC", re.sub(r"</?nobr>", "", text)).casefold()
    if (clock := _CLOCK.search(text)) is None:
        return []
    found = set()
    for year, month, day in _days(f"{text[: clock.start()]} {text[clock.end() :]}"):
        for hour in _hours(int(clock[1]), text, text[clock.end() :]):
            with suppress(ValueError):
                found.add(datetime(year, month, day, hour, int(clock[2]), int(clock[3] or 0)))
    return sorted(moment for moment in found if moment.year in YEARS)


def _hours(hour: int, text: str, after_clock: str) -> list[int]:
    if not 1 <= hour <= 12:
        return [hour]
    if _AFTERNOON.search(text):
        return [hour % 12 + 12]
    if _MORNING.search(text):
        return [hour % 12]
    may_be_half_of_day = letters_of(after_clock) not in ("", "uhr", "h", "uur")
    return [hour % 12, hour % 12 + 12] if may_be_half_of_day else [hour]


def _days(text: str) -> list[tuple[int, int, int]]:
    """Return the possible years, months and days."""
    numbers = [int(digits) for digits in re.findall(r"\d{1,8}", text)]
    words = [letters_of(word) for word in re.findall(r"[^\W\d]+", text)]
    months = {_MONTHS[word] for word in words if word in _MONTHS}
    if re.search(r"\d\. listopada", text):
        months = {10}  # Croatian puts a dot after the day, and calls October as Polish calls November
    if len(numbers) == 2:
        return [(max(numbers), month, min(numbers)) for month in months]
    if len(numbers) != 3 or months:
        return []
    first, second, last = numbers
    if first in YEARS:
        return [(first, second, last)]
    year = last + 2000 if last < 100 else last
    is_day_first = re.search(r"\d\. ?\d", text) is not None
    return [(year, second, first)] + ([] if is_day_first else [(year, first, second)])


class DateCells(NamedTuple):
    """What a row of the worksheet says about time.

    Attributes:
        status: ``Submitted for grading - 2 days 3 hours late - Extension granted until: DATE``; empty if the
            worksheet has no such column.
        due: The student's own due date. The worksheet has that column only if somebody has an override.
    """

    date: str
    status: str
    due: str


def with_worksheet_dates(
    one: Submission, rule: LateRule, rows: Mapping[str, DateCells], *, counts: bool
) -> Submission:
    """Add the dates of its authors' rows. Unless a date ``counts``, a delay costs nothing until the staff decides."""
    if not one.attempts or not rows:
        return one
    first, dated = next(iter(rows.values())), {}
    for key, row in rows.items():
        attempt = with_worksheet_date(
            one.attempt, rule, *(row if row.date == first.date else _as_member(row, first))
        )
        dated[key] = attempt if counts or not rule.days(attempt) else replace(attempt, at="")
    return replace(one, attempts=(*one.attempts[:-1], next(iter(dated.values()))), dated=dated)


def _as_member(own: DateCells, first: DateCells) -> DateCells:
    """Moodle does not know this group, so only an extension or a later due date is the member's own."""
    if extension := _extension(own.status):
        return first._replace(status=" - ".join(filter(None, (extension, first.status))))
    ours, theirs = read_date(own.due), read_date(_extension(first.status) or first.due)
    if own.due.strip("- ") in ("", first.due) or (ours and theirs and max(ours) <= min(theirs)):
        return first
    without_extension = (remark for remark in _remarks(first.status) if not _YEAR.search(remark))
    return DateCells(first.date, " - ".join(without_extension), own.due)


def with_worksheet_date(attempt: Attempt, rule: LateRule, date: str, status: str, due: str) -> Attempt:
    """Add what the :class:`DateCells` of one row say. The date counts only if Moodle and the rubric agree."""
    late = (
        "" if date == "-" else _delay(status)
    )  # without a submission, the status says how long it is overdue
    attempt = replace(
        attempt,
        at="",
        is_late=bool(late),
        written_date=date.strip("- "),
        late_remark=late,
        own_deadline=_extension(status) or due.strip("- "),
        has_status=bool(status),
    )
    moments = read_date(date)
    if len(moments) != 1 or _depends_on_deadline(moments[0], rule, attempt.own_deadline):
        return attempt
    return (
        attempt
        if contradicts_status(moments[0], rule, attempt)
        else replace(attempt, at=moments[0].strftime(DATE))
    )


# Moodle's `col_status` joins its remarks by dashes. In any language, only two have digits: the extension, which has a
# year, and the delay.


def _remarks(status: str) -> list[str]:
    return [each.strip("- ") for each in re.split(r"\s[-–]\s", unicodedata.normalize("NFKC", status))]


def _delay(status: str) -> str:
    return next((each for each in _remarks(status) if re.search(r"\d", each) and not _YEAR.search(each)), "")


def _extension(status: str) -> str:
    return re.sub(r"^\D*: ?", "", next(filter(_YEAR.search, _remarks(status)), ""))


def contradicts_status(moment: datetime, rule: LateRule, attempt: Attempt) -> bool:
    """Whether Moodle's status does not confirm the late days by the rubric, as if the time zones differ."""
    if rule.deadline is None or not attempt.has_status:
        return False
    days = rule.days_at(moment)
    if not attempt.is_late:
        return days > 0 and not attempt.own_deadline  # a date in the row says more than a missing remark
    return days_in(attempt.late_remark) != days


def _depends_on_deadline(moment: datetime, rule: LateRule, own_deadline: str) -> bool:
    """Whether late work may have other late days by the student's own deadline. Only the staff knows which counts."""
    if not own_deadline or not (days := rule.days_at(moment)):
        return False
    own_days = [LateRule(deadline=each).days_at(moment) for each in read_date(own_deadline)]
    return own_days != [days]


def days_in(late_remark: str) -> int | None:
    """Return the days that have begun in ``2 days 3 hours late``; None for words that are not known here.

    Moodle's ``format_time`` drops the minutes after days, so ``1 day late`` is in the first hour of the second day.
    """
    from_number = re.sub(r"^\D*", "", late_remark)
    if days := _DAYS.match(from_number):
        return int(days[1]) + 1
    return 1 if _LESS_THAN_A_DAY.match(from_number) else None
