"""``junit.xml`` of one student: a case a test, as the student may see it."""

import re
from xml.etree import ElementTree as xml

from raftkit.commands.grade.gradebook import StudentGrade, TestGrade
from raftkit.commands.grade.output._feedback import decision, refusal, test_feedback
from raftkit.commands.grade.output._visibility import redact_for_student
from raftkit.support.text import sanitize_line, sanitize_lines

_NO_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""What XML cannot hold in any form."""


def junit_report(grade: StudentGrade, title: str) -> bytes:
    """Return the file's content."""
    seen = redact_for_student(grade)
    root = xml.Element("testsuites")
    suite = xml.SubElement(root, "testsuite", name=_text(sanitize_line(title)), tests=str(len(seen.tests)))
    for test in seen.tests:
        _case(suite, test, refusal(seen))
    if grade.decision:
        xml.SubElement(suite, "system-out").text = _text(decision(grade))
    for kind, tag in (("failures", "failure"), ("errors", "error"), ("skipped", "skipped")):
        suite.set(kind, str(len(suite.findall(f"testcase/{tag}"))))
    xml.indent(root)
    data: bytes = xml.tostring(root, encoding="utf-8", xml_declaration=True)
    return data + b"\n"


def _case(suite: xml.Element, test: TestGrade, refused: str) -> None:
    seconds = sum(run.lab_seconds for run in test.runs)
    case = xml.SubElement(
        suite, "testcase", classname=_text(test.part), name=_text(test.name), time=f"{seconds:.3f}"
    )
    message = f"{test.points} of {test.max_points} points"
    if refused:
        xml.SubElement(case, "error", message="the submission could not be run").text = _text(refused)
    elif test.points is None:
        xml.SubElement(case, "skipped", message="the test could not be judged").text = _text(
            test_feedback(test)
        )
    elif test.points < test.max_points:
        xml.SubElement(case, "failure", message=message).text = _text(test_feedback(test))


def _text(text: str) -> str:
    return _NO_XML.sub("\N{REPLACEMENT CHARACTER}", sanitize_lines(text))
