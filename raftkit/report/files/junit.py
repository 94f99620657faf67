"""Writes JUnit XML for the commands that run tests, and for gradings.

A run that was not made is a skipped case. If the seeds have no end, or more than 10,000 runs are missing, only the
tests without any run are listed so.
"""

import platform
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import chain
from typing import Literal
from xml.etree import ElementTree as xml

from raftkit.model import Verdict
from raftkit.report.checks.check_summary import ReportedFinding
from raftkit.report.checks.finding_text import finding_title
from raftkit.report.checks.warning_summary import warning_lines
from raftkit.report.ending import GO_TEST_REFUSES, CommandEnding, count_texts
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.reported_result import ReportedResult
from raftkit.support.exit_codes import Exit
from raftkit.support.text import sanitize_line, sanitize_lines
from raftkit.support.workflow_commands import escape_commands

_NO_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""What XML cannot hold in any form."""


@dataclass(frozen=True, slots=True)
class JunitOutcome:
    """Why a test case has not passed: in one line, and in full."""

    tag: Literal["failure", "error", "skipped"]
    message: str
    text: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class JunitCase:
    """A test case. Without an outcome, it has passed. ``output`` is a note that does not bear on that."""

    classname: str
    name: str
    seconds: float
    outcome: JunitOutcome | None
    output: str = ""


NOT_RUN = JunitOutcome("skipped", "not run: the session ended before this test")


def junit_outcome(record: ReportedResult) -> JunitOutcome | None:
    """Return how a result appears in a report."""
    result = record.result
    if result.verdict is Verdict.PASSED:
        return None
    if result.verdict in (Verdict.NOT_RUN, Verdict.NOT_APPLICABLE):
        return JunitOutcome("skipped", result.reason)
    # With `--junit /dev/stdout`, what the lab has printed reaches the job's log.
    text = escape_commands(failure_text(record))
    return JunitOutcome("error" if result.verdict.is_inconclusive else "failure", result.reason, text)


def finding_case(classname: str, name: str, finding: ReportedFinding) -> JunitCase:
    """Return a finding in the run ``name`` as a case. It has failed if the finding fails the command."""
    text = escape_commands(f"{finding_title(finding)}\n{failure_text(finding.record)}")
    if not finding.fails_command:
        return JunitCase(classname=classname, name=name, seconds=0, outcome=None, output=text)
    outcome = JunitOutcome("failure", finding.record.result.reason, text)
    return JunitCase(classname=classname, name=name, seconds=0, outcome=outcome)


def command_junit_xml(
    title: str,
    cases: Sequence[JunitCase],
    ending: CommandEnding,
    seconds: float,
    findings: Sequence[JunitCase] = (),
) -> bytes:
    """Return the report of a command that has taken so many seconds.

    CI systems read only the cases. So if none of them shows that the command has not passed, as after Ctrl-C, one
    more case says so. The ``findings`` become cases only if they fail the command. Otherwise each is the output of
    its run's case, or of the suite if that run has no case.
    """
    notes: dict[tuple[str, str], list[str]] = {}
    for finding in findings:
        if finding.outcome:
            cases = [*cases, replace(finding, name=f"finding in {finding.name}")]
        else:
            notes.setdefault((finding.classname, finding.name), []).append(finding.output)
    cases = [replace(case, output="\n\n".join(notes.pop((case.classname, case.name), ()))) for case in cases]
    if side := ending.side_failure:
        outcome = JunitOutcome("failure", side.title, escape_commands("\n".join(side.lines())))
        cases.append(JunitCase(classname="raftkit", name="learning the names", seconds=0, outcome=outcome))
    if refusal := ending.go_test_refusal:
        text = escape_commands("\n".join(warning_lines(refusal, "error: ")))
        outcome = JunitOutcome("failure", GO_TEST_REFUSES, text)
        cases.append(JunitCase(classname="raftkit", name="go test", seconds=0, outcome=outcome))
    is_red = any(case.outcome and case.outcome.tag != "skipped" for case in cases)
    if ending.exit_code is not Exit.PASSED and not is_red:
        message = f"{ending.word}: {', '.join(count_texts(ending.counts.shown))}"
        text = escape_commands(ending.refusal or "\n".join((*ending.excused_parts, *ending.troubles)))
        outcome = JunitOutcome("error", message, text)
        cases.append(JunitCase(classname="raftkit", name="the whole run", seconds=0, outcome=outcome))
    began = datetime.now().astimezone() - timedelta(seconds=seconds)
    return junit_xml(
        title,
        cases,
        "\n\n".join([f"verdict: {ending.verdict}", *chain(*notes.values())]),
        attributes={"time": f"{seconds:.3f}", "timestamp": began.isoformat(), "hostname": platform.node()},
        properties={
            "verdict": ending.verdict,
            **ending.counts.shown,
            "findings": len(findings),
            "skipped_checks": len(ending.skipped_checks),
        },
    )


def junit_xml(
    title: str,
    cases: Sequence[JunitCase],
    note: str = "",
    *,
    attributes: Mapping[str, str] | None = None,
    properties: Mapping[str, object] | None = None,
) -> bytes:
    """Return a report with one test suite. Its title, its cases and the note may be untrusted."""
    root = xml.Element("testsuites", name=_text(sanitize_line(f"{title} tests")))
    suite = xml.SubElement(root, "testsuite", name=_text(sanitize_line(title)), tests=str(len(cases)))
    suite.set("time", f"{sum(case.seconds for case in cases):.3f}")
    suite.attrib.update(attributes or {})
    if properties:
        listed = xml.SubElement(suite, "properties")
        for name, value in properties.items():
            xml.SubElement(listed, "property", name=name, value=str(value))
    for case in cases:
        element = xml.SubElement(
            suite,
            "testcase",
            classname=_text(case.classname),
            name=_text(case.name),
            time=f"{case.seconds:.3f}",
        )
        if outcome := case.outcome:
            xml.SubElement(element, outcome.tag, message=_text(outcome.message)).text = _text(outcome.text)
        if case.output:
            xml.SubElement(element, "system-out").text = _text(case.output)
    if note:
        xml.SubElement(suite, "system-out").text = _text(note)
    for kind, tag in (("failures", "failure"), ("errors", "error"), ("skipped", "skipped")):
        suite.set(kind, str(len(suite.findall(f"testcase/{tag}"))))
    xml.indent(root)
    data: bytes = xml.tostring(root, encoding="utf-8", xml_declaration=True)
    return data + b"\n"


def _text(text: str) -> str:
    return _NO_XML.sub("\N{REPLACEMENT CHARACTER}", sanitize_lines(text))
