"""Puts the page together: template, stylesheet, script, result, trace.

The page carries a Content-Security-Policy that allows its own script and stylesheet, by their hashes, and nothing
else: should a hostile string ever get past the script's care, it is still text, and cannot reach the network.
"""

import base64
import contextlib
import hashlib
import html
import json
import re
from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path
from typing import Any

import msgspec

from raftkit.course.names import rename_tests
from raftkit.errors import RaftkitError
from raftkit.explain.server_names import short_headline, shown_text
from raftkit.model import INVARIANT_VIOLATION, MOST_FIELD_FACTS, Failure
from raftkit.report.failure.decided import NOT_THE_BUG, finding, load_decided, steps
from raftkit.report.failure.failure_layout import added_hint, other_steps, suite_path
from raftkit.report.failure.rows import call_rows, code_of, fact_lines, stack_beside_code, wait_lines
from raftkit.report.failure.short_failure import NO_CAUSE, cause_of, lacks_cause, seen_before_hint
from raftkit.report.failure.source_listing import code_place, listing
from raftkit.report.other_simulator import repeat_lines
from raftkit.report.timeline._embedded_data import (
    packed_fields,
    packed_past,
    packed_reading,
    packed_states,
    read_and_pack,
)
from raftkit.stored.failure import read_failure, upgrade_failure
from raftkit.stored.recipe import upgrade_command, upgrade_recipe
from raftkit.support.explaining_limits import is_too_long
from raftkit.support.output_files import TIMELINE, OutputFile
from raftkit.support.text import cut_lines, sanitize_line
from raftkit.trace import TraceError

_SHOWN = ("id", "part", "title", "verdict", "reason", "seed", "drawn", "repeat", "warnings", "failure")
"""What the page needs of a result. Wall times stay out: one seed gives one page, byte for byte."""
_TEXTS = ("expected", "observed", "details")
"""Texts of a failure that name servers."""


def write_report(trace: Path, result: Mapping[str, Any] | Path | None, out: Path) -> None:
    """Write a page that shows a trace; it replaces ``out`` whole, or not at all.

    Args:
        trace: A trace, JSON lines. The states of an instrumented run are taken from beside it.
        result: The test's ``result.json`` or its content; None shows the trace alone.

    Raises:
        TraceError: The trace or the result cannot be shown; one line says why.
        OSError: The page cannot be written, or ``out`` is a file of the user's.
    """
    shown = _shown(result)
    if isinstance(result, Path) and (decided := load_decided(result.parent)):
        note = NOT_THE_BUG if decided.events else ""
        shown["decided"] = {
            "finding": finding(decided),
            "steps": msgspec.to_builtins(steps(decided)),
            "note": note,
        }
    events, packed_trace = read_and_pack(trace)
    if "id" in shown:  # the result has the name of the lab's edition
        events[0] = msgspec.structs.replace(events[0], test=shown["id"])
    template, style, script = _sources()
    parts = {
        "style": style,
        "style_hash": policy_hash(style),
        "script": script,
        "script_hash": policy_hash(script),
        "title": html.escape(sanitize_line(f"{shown.get('id', 'trace')} {shown.get('verdict', '')}")),
        "result": _in_script(shown),
        "past": packed_past(events, shown),
        "states": packed_states(trace, events),
        "reading": packed_reading(events),
        "fields": packed_fields(trace, events),
        "trace": packed_trace,
    }
    # In one pass, so that nothing that comes from outside can pass for a mark of the template.
    page = re.sub(r"\{\{(\w+)\}\}", lambda mark: parts[mark[1]], template)
    with OutputFile(out, TIMELINE).open() as file:
        file.write(page.encode())


def _shown(result: Mapping[str, Any] | Path | None) -> dict[str, Any]:
    """Return what the page shows of a result."""
    if isinstance(result, Path):
        try:
            value = json.loads(result.read_bytes())
        except OSError as error:
            raise TraceError(f"cannot be read: {error.strerror}", file=str(result)) from None
        except (ValueError, RecursionError) as error:
            raise TraceError(f"not a result: {error}", file=str(result)) from None
        if not isinstance(value, dict):
            raise TraceError("not a result: a result is a JSON object", file=str(result))
        result = value
    shown = {name: result[name] for name in _SHOWN if name in result} if result else {}
    if result and "repeat" in shown:
        shown |= _repeat(str(shown["repeat"]), result.get("recipe"))
    if "id" in shown:
        shown["id"] = rename_tests(str(shown["id"]))
    if "reason" in shown:
        shown["reason"] = short_headline(str(shown["reason"]))
    failure = upgrade_failure(shown.get("failure"))
    if known := read_failure(failure):  # not for a result that is not of our making
        shown["answer"] = _answer(known) | _other_mistakes(known)
        if known.blame:
            shown["blame"] = {"title": known.title, "text": known.blame.text}
            call = known.explanation.call if known.explanation else None
            shown["operations"] = known.any_evidence.operations or ([call.operation] if call else [])
        if (waits := wait_lines(known, "")) or known.blame:
            shown["service"] = {"rows": call_rows(known), "waits": waits}
    if isinstance(failure, dict):
        texts = {name: failure[name] for name in _TEXTS if isinstance(failure.get(name), str)}
        shown["failure"] = failure = failure | {
            name: shown_text(known, text) if known else text for name, text in texts.items()
        }
        if isinstance(failure.get("summary"), str):
            shown["failure"] = failure = failure | {"summary": short_headline(failure["summary"])}
        if isinstance(failure.get("where"), dict):
            suite, test = (str(failure["where"].get(name, "")) for name in ("suite", "test"))
            where = failure["where"] | {"suite": suite_path(suite), "test": rename_tests(test)}
            shown["failure"] = failure | {"where": where}
        if failure.get("kind") == INVARIANT_VIOLATION:  # it is stored as a failure, but its test has passed
            shown["verdict"] = "finding"
    return {name: _cut(value) for name, value in shown.items()}


def _cut(value: Any, depth: int = 4) -> Any:
    """Return plain data without the ends of very long lines. A failure's deepest text is ``code.lines[0].text``."""
    if isinstance(value, dict) and depth:
        return {key: _cut(item, depth - 1) for key, item in value.items()}
    if isinstance(value, list) and depth:
        return [_cut(item, depth - 1) for item in value]
    return cut_lines(value) if isinstance(value, str) else value


def _repeat(command: str, recipe: Any) -> dict[str, str]:
    """Return the command that repeats a stored run, and what it needs, if anything."""
    match upgrade_recipe(recipe):
        case {"mode": {"schedule": int(version)}} as upgraded:
            repeat, *needs = repeat_lines(upgrade_command(command, upgraded), version)
        case _:
            repeat, needs = command, []
    shown = {"repeat": rename_tests(repeat)}
    if needs:
        shown["repeat_needs"] = "; ".join(needs)
    return shown


def _answer(known: Failure) -> dict[str, Any]:
    """Return the cause as the console says it."""
    label, text = cause_of(known)
    rows = {"label": label, "text": text, "seen": seen_before_hint(known), "hint": added_hint(known)}
    fields = fact_lines(known.fields[:MOST_FIELD_FACTS])
    if known.code is None:
        no_cause = NO_CAUSE if lacks_cause(known) else ""
        return {**rows, "code": code_of(known), "fields": fields, "no_cause": no_cause}
    source = msgspec.to_builtins(listing(known.code))
    return {
        **rows,
        "code": code_place(known.code),
        "source": source,
        "fields": fields,
        "stack": stack_beside_code(known),
    }


def _other_mistakes(known: Failure) -> dict[str, Any]:
    """Return the findings of a failed run with their source, and the sentences on its further steps."""
    findings = [
        {
            "text": step.text,
            "code": code_place(step.code),
            "source": msgspec.to_builtins(listing(step.code)),
            "advice": step.advice,
        }
        for step in (known.explanation.findings if known.explanation else ())
    ]
    return {
        name: value for name, value in (("findings", findings), ("also_seen", other_steps(known))) if value
    }


def _in_script(value: Any) -> str:
    """Return JSON that cannot end the script element it stands in."""
    return json.dumps(value).replace("<", "\\u003c")


def policy_hash(text: str) -> str:
    """Return what a Content-Security-Policy calls a script or a stylesheet that stands in the page."""
    return "sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


@cache
def palette() -> str:
    """Return the stylesheet with the colours and fonts of every page, by light and by dark."""
    return (files(__package__) / "page" / "palette.css").read_text(encoding="utf-8")


@cache
def _sources() -> tuple[str, str, str]:
    """Return template, stylesheet and script."""
    folder = files(__package__) / "page"
    texts = {file.name: file.read_text(encoding="utf-8") for file in folder.iterdir() if file.is_file()}
    modules = {name: text for name, text in texts.items() if name.endswith(".js")}
    return (
        texts["template.html"],
        f"\n{palette()}\n{texts['style.css']}",
        f"\n{one_script(modules, 'main.js')}",
    )


# -- The timeline of a saved failure


REPORT_FILE = "report.html"


def draw_beside(trace: Path, result: Path) -> None:
    """Draw a failure beside its result; a trace that ends in mid-line, since its process died, is drawn another day.

    Raises:
        OSError: It cannot be written.
    """
    if trace.exists() and not is_too_long(trace):
        with contextlib.suppress(RaftkitError):
            write_report(trace, result, result.with_name(REPORT_FILE))


# The ES modules become one script, because a page opened from ``file://`` may not import its neighbours.
#
# Each module becomes a function of its own that is called once, in the order in which they need one another:
#
#     import { time } from "./text.js";      const { time } = modules["text.js"];
#     export function draw() {}              function draw() {} ... return { draw };
#
# So files stay plain modules for editors and type checkers, names cannot collide, and there is nothing to build.
# Only these two forms are taken; a test keeps the files to them.

_IMPORT = re.compile(r'^import (\{[^}]*\}) from "\./([\w.]+)";$', re.MULTILINE)
_EXPORT = re.compile(r"^export ((?:async )?function|const|class) (\w+)", re.MULTILINE)
_OTHER = re.compile(r"^(?:import|export)\b.*", re.MULTILINE)


def one_script(modules: Mapping[str, str], main: str) -> str:
    """Return a script that does what the module ``main`` does; ``modules`` are sources by file name.

    Raises:
        ValueError: A module imports itself in the end, or uses a form that is not known here.
    """
    parts: list[str] = []
    under_way: list[str] = []
    done: set[str] = set()

    def add(name: str) -> None:
        if name in done:
            return
        if name in under_way:
            raise ValueError(f"modules import each other: {' -> '.join([*under_way, name])}")
        under_way.append(name)
        for needed in _IMPORT.finditer(modules[name]):
            add(needed[2])
        under_way.pop()
        done.add(name)
        parts.append(_as_function(name, modules[name]))

    add(main)
    return '"use strict";\nconst modules = {};\n' + "\n".join(parts)


def _as_function(name: str, source: str) -> str:
    exported = ", ".join(match[2] for match in _EXPORT.finditer(source))
    body = _EXPORT.sub(r"\1 \2", _IMPORT.sub(r'const \1 = modules["\2"];', source))
    if stray := _OTHER.search(body):
        raise ValueError(f"{name}: unknown form of import or export: {stray[0]}")
    return f'modules["{name}"] = (() => {{\n{body}\nreturn {{ {exported} }};\n}})();\n'
