"""The list of what to decide, on the console: one line for each question, or in a preview with all choices."""

import textwrap
from collections import Counter
from collections.abc import Iterator, Sequence

from raftkit.commands.grade.question import TITLES, GradeQuestion, PasteChoice, Topic, under_headings
from raftkit.report.log_view import cells
from raftkit.support.text import pluralize, sanitize_line

MOST_DETAILS = 5
"""Of one question. The class page has all."""
LONGEST_NAMES = 32
"""On a terminal, the line of a question only counts a group whose names are longer."""


def brief_lines(questions: Sequence[GradeQuestion], width: int | None) -> Iterator[tuple[str, str]]:
    """Yield a heading, and a line for each question, with their styles. A pipe gets the whole text of each."""
    if questions:
        yield f"{pluralize(len(questions), 'case')} to decide before you upload:", "bold yellow"
    for question in questions:
        yield _brief_line(question, width), ""


def _brief_line(question: GradeQuestion, width: int | None) -> str:
    who = question.who
    if width is not None and len(question.students) > 1 and len(who) > LONGEST_NAMES:
        who = pluralize(len(question.students), "student")
    start = "  " + sanitize_line(": ".join(filter(None, (TITLES[question.topic], who))))
    text = sanitize_line(question.text)
    if width is None or cells.width(f"{start}: {text}") <= width:
        return f"{start}: {text}"
    fact = text.partition("; ")[0]  # advice follows the semicolon
    return cells.cut(f"{start}: {fact}", width)


def question_lines(questions: Sequence[GradeQuestion], width: int | None = None) -> Iterator[tuple[str, str]]:
    """Yield each line with its style."""
    for (title, consequence), group in under_headings(questions).items():
        yield "", ""
        yield f"{title}. {consequence}", "bold yellow"
        for question in group:
            yield f"  {question.who}{': ' * bool(question.who)}{question.text}", ""
            # One line confirms all zeros, so none may be left out.
            most = len(question.details) if question.topic is Topic.ZERO else MOST_DETAILS
            for detail in question.details[:most]:
                yield f"  -  {detail}", ""
            if (more := len(question.details) - most) > 0:
                yield f"  -  and {more} more", ""
            for choice in question.choices:
                yield from ((line, "cyan") for line in _choice_lines(choice, width))
    if questions:
        yield "", ""


def _choice_lines(choice: PasteChoice, width: int | None) -> list[str]:
    """A comment that the terminal would break is no YAML any more, so then it gets a line of its own."""
    lines = [f"    {'in the rubric:  ' * (choice.file == 'rubric')}{line}" for line in choice.lines]
    commented = f"{lines[0]:<48}  # {choice.comment}"
    if len(lines) == 1 and (width is None or len(commented) <= width):
        return [commented]
    comment = textwrap.wrap(choice.comment, max(20, (width or len(commented)) - len("    # ")))
    return [*(f"    # {line}" for line in comment), *lines]


def count_line(questions: Sequence[GradeQuestion]) -> str:
    """Sum the list up for the end of a screen, from which its beginning may have scrolled away."""
    topics = Counter(TITLES[question.topic].lower() for question in questions)
    counts = ", ".join(f"{title} ({count})" for title, count in topics.items())
    return f"{pluralize(len(questions), 'case')} to decide before you upload: {counts}"
