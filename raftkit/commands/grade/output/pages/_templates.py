"""Fills the templates in ``page/``. What is filled in is cleaned and escaped, wherever it comes from."""

from collections.abc import Sequence
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

from jinja2 import DictLoader, Environment, StrictUndefined
from markupsafe import Markup

import raftkit
from raftkit.commands.grade.gradebook import StudentGrade, TestGrade
from raftkit.course.names import rename_tests
from raftkit.explain.server_names import short_server_names
from raftkit.model import Failure, seconds
from raftkit.report.failure_layout import noticed_elsewhere
from raftkit.report.field_facts import fact_lines
from raftkit.report.source_listing import code_place, listing
from raftkit.report.timeline import palette, policy_hash
from raftkit.support.files import AtomicFile
from raftkit.support.text import cut_lines, format_duration, pluralize, sanitize_lines

# -- Wording of points and results


def points(value: float | None) -> str:
    """``7.5``; what is not known is a dash."""
    return "–" if value is None else f"{value:.2f}".rstrip("0").rstrip(".")


def rows(failure: Failure) -> Sequence[tuple[str, str]]:
    """Return the labelled rows that describe a failure."""
    told = failure.explanation
    labelled = (
        ("cause", told.broken_by + noticed_elsewhere(failure) if told else ""),
        ("blame", failure.blame.text if failure.blame else ""),
        ("code", code_place(failure.code) if failure.code else ""),
        *(("field", line) for line in fact_lines(failure.fields)),
        ("note", failure.watch_note),
        ("where", str(failure.where) if failure.where else ""),
        ("expected", short_server_names(failure.expected)),
        ("observed", short_server_names(failure.observed)),
        ("try", failure.advice),
        *(("also seen", text) for text in (told.also_seen if told else ())),
        ("rule", f"{told.source}: {told.rule}" if told else ""),
    )
    return [(label, cut_lines(text)) for label, text in labelled if text]


def moments(failure: Failure) -> Sequence[tuple[str, str]]:
    """How it came about: when, and what."""
    told = failure.explanation.moments if failure.explanation else ()
    return [("" if one.at_ns is None else f"t={seconds(one.at_ns)}", one.text) for one in told]


def doubtful_tests(student: StudentGrade) -> list[str]:
    """List each test with runs that the staff should check: how many, and the first reason."""
    return [
        f"{test.name}: {pluralize(test.doubtful, 'run')} of {len(test.runs)}, {_reason(test)}"
        for test in student.tests
        if test.doubtful
    ]


def _reason(test: TestGrade) -> str:
    return next(run.doubt for run in test.runs if run.doubt)


def failed_tests(student: StudentGrade) -> int:
    """How many tests did not earn all of their points."""
    return sum(test.points is not None and test.points < test.max_points for test in student.tests)


def write_page(path: Path, template: str, **values: Any) -> None:
    """Fill a template; the page replaces ``path`` whole, or not at all.

    Raises:
        OSError: It cannot be written.
    """
    text = _environment().get_template(template).render(values)
    path.parent.mkdir(parents=True, exist_ok=True)
    AtomicFile(path).write(text.encode())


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
        "counted": pluralize,
        "cut_lines": cut_lines,
        "doubtful_tests": doubtful_tests,
        "failed_tests": failed_tests,
        "listing": listing,
        "moments": moments,
        "points": points,
        "rows": rows,
    }
    return environment


def _cleaned(value: Any) -> Any:
    """What any ``{{ ... }}`` of a template puts on the page; escaping comes after it."""
    is_text = isinstance(value, str) and not isinstance(value, Markup)
    return rename_tests(sanitize_lines(value)) if is_text else value
