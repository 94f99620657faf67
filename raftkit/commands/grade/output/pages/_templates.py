"""Fills the templates in ``page/``. What is filled in is cleaned and escaped, wherever it comes from."""

from collections.abc import Sequence
from functools import cache
from importlib.resources import files
from typing import Any

from jinja2 import DictLoader, Environment, StrictUndefined
from markupsafe import Markup

import raftkit
from raftkit.commands.grade.gradebook import StudentGrade, refusal_in_words
from raftkit.course.names import rename_tests
from raftkit.explain.server_names import short_headline, short_server_names
from raftkit.model import Failure, seconds
from raftkit.report.failure.failure_layout import cause_rows, evidence_rows
from raftkit.report.failure.rows import fact_lines, wait_lines
from raftkit.report.failure.short_failure import short_place
from raftkit.report.failure.source_listing import code_place, listing
from raftkit.report.reported_result import ReportedResult
from raftkit.report.timeline import palette, policy_hash
from raftkit.support.text import cut_lines, format_duration, pluralize, sanitize_lines

# -- Wording of points and results


def points(value: float | None) -> str:
    """``7.5``; what is not known is a dash."""
    return "–" if value is None else f"{value:.2f}".rstrip("0").rstrip(".")


def first_rows(record: ReportedResult) -> Sequence[tuple[str, str]]:
    """Return the rows with which a report begins: what went wrong, where, and what to do."""
    failure = record.failure
    has_cause = failure.explanation and failure.explanation.broken_by and not failure.explanation.is_hint
    return _filled(
        ("observed", "" if has_cause else short_server_names(failure.observed)),
        *cause_rows(record),
        ("where", _line_of_code(failure) or str(failure.where or "")),
        ("try", failure.advice),
    )


def extra_run_rows(record: ReportedResult) -> Sequence[tuple[str, str]]:
    """Return the rest of the evidence."""
    failure, told, first = record.failure, record.failure.explanation, first_rows(record)
    rows = _filled(
        ("check", f"{failure.title}: {short_headline(failure.summary)}"),
        ("waits", "\n".join(wait_lines(failure, ""))),
        *(("field", line) for line in fact_lines(failure.fields)),
        ("note", failure.watch_note),
        ("test", str(failure.where or "") if _line_of_code(failure) else ""),
        *evidence_rows(record),
        ("rule", f"{told.source}: {told.rule}" if told else ""),
    )
    return [row for row in rows if row not in first]


def _line_of_code(failure: Failure) -> str:
    return code_place(failure.code) if failure.code else short_place(failure)


def _filled(*rows: tuple[str, str]) -> list[tuple[str, str]]:
    return [(label, cut_lines(text)) for label, text in rows if text]


def moments(failure: Failure) -> Sequence[tuple[str, str]]:
    """How it came about: when, and what."""
    told = failure.explanation.moments if failure.explanation else ()
    return [("" if one.at_ns is None else f"t={seconds(one.at_ns)}", one.text) for one in told]


def failed_tests(student: StudentGrade) -> int | None:
    """How many tests did not earn all of their points; None instead of a 0 that would hide tests without points."""
    failed = sum(test.points is not None and test.points < test.max_points for test in student.tests)
    return failed or (None if student.inconclusive else 0)


def render_page(template: str, **values: Any) -> bytes:
    """Fill a template."""
    return _environment().get_template(template).render(values).encode()


@cache
def _environment() -> Environment:
    folder = files(__package__) / "page"
    texts = {file.name: file.read_text(encoding="utf-8") for file in folder.iterdir() if file.is_file()}
    environment = Environment(
        loader=DictLoader({name: text for name, text in texts.items() if name.endswith(".html")}),
        autoescape=True,
        finalize=_cleaned,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    style, script = f"\n{palette()}\n{texts['style.css']}", f"\n{texts['sort.js']}"
    environment.globals |= {
        "version": raftkit.__version__,
        "style": Markup(style),
        "style_hash": policy_hash(style),
        "script": Markup(script),
        "script_hash": policy_hash(script),
    }
    environment.filters |= {
        "clock": format_duration,
        "code_place": code_place,
        "counted": pluralize,
        "cut_lines": cut_lines,
        "failed_tests": failed_tests,
        "listing": listing,
        "moments": moments,
        "points": points,
        "first_rows": first_rows,
        "further_rows": extra_run_rows,
        "in_words": refusal_in_words,
    }
    return environment


def _cleaned(value: Any) -> Any:
    """What any ``{{ ... }}`` of a template puts on the page; escaping comes after it."""
    is_text = isinstance(value, str) and not isinstance(value, Markup)
    return rename_tests(sanitize_lines(value)) if is_text else value
