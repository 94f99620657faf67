"""Keeps the open questions at the end of ``decisions.yaml``, as comments. The teacher uncomments a choice to take it.

The teacher writes into the same file, also between these lines. So raftkit removes only what it knows to be its own:
a line that begins with ``MARGIN``, and a choice that it has offered and that is still commented out, unedited.
"""

import re
import textwrap
from collections.abc import Iterator, Sequence
from pathlib import Path

from raftkit.commands.grade.people.decisions import START
from raftkit.commands.grade.question import GradeQuestion, under_headings
from raftkit.commands.grade.tables import decoded
from raftkit.course.names import rename_tests
from raftkit.support.files import AtomicFile
from raftkit.support.text import sanitize_line, shorten

MARGIN = "##|"
"""Begins each line of prose. It stays a comment if an editor uncomments it together with a choice."""
HEADING = (
    "Cases to decide. To pick a choice, remove the # before each of its lines.",
    "raftkit rewrites the ##| lines and the unused choices each time it grades.",
)
IS_FULL = "More cases are in index.html."
WIDTH = 80
LONGEST_TEXT = 1000
MOST_CHARACTERS = 100_000
"""Of all questions together. In any encoding, that leaves most of the 1 MiB of a file of decisions to the teacher."""
_LINE = re.compile(r"[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+")


def offer_choices(file: Path, questions: Sequence[GradeQuestion]) -> None:
    """Append the questions to the file, which is made if it is missing. No line before them moves.

    Raises:
        OSError: It cannot be written.
        UnicodeError: Its text is damaged, and writing would change it.
    """
    if not file.exists():
        AtomicFile(file).write(START.encode())
    _rewrite(file, questions, list(_comments(questions)))


def withdraw_choices(file: Path, offered: Sequence[GradeQuestion]) -> bool:
    """Remove the questions of the last session, and return whether there were any. Errors are as above."""
    return file.exists() and _rewrite(file, offered, [])


def _rewrite(file: Path, offered: Sequence[GradeQuestion], comments: Sequence[str]) -> bool:
    """The teacher's lines keep their encoding and their line ends, and the new lines get the same."""
    data = file.read_bytes()
    encoding = decoded(data)[1]
    text = data.decode(encoding, "surrogateescape")

    def encodable(line: str) -> str:
        """Such a character stands in prose or between double quotes, where YAML reads the escape."""
        return line.encode(encoding, "backslashreplace").decode(encoding)

    choices = (choice for question in offered for choice in question.choices)
    own = {encodable(_commented(line)) for choice in choices for line in choice.lines}
    lines = _LINE.findall(text)
    kept = "".join(line for line in lines if not line.startswith(MARGIN) and line.rstrip() not in own)
    line_end = "\r\n" if "\r\n" in text else "\n"
    if comments and kept and not kept.endswith(("\n", "\r")):
        kept += line_end
    new_text = kept + "".join(encodable(line) + line_end for line in comments)
    if new_text == text:
        return False
    AtomicFile(file).write(new_text.encode(encoding, "surrogateescape"))
    return True


def _comments(questions: Sequence[GradeQuestion]) -> Iterator[str]:
    yield MARGIN
    for sentence in HEADING:
        yield from _prose(sentence)
    room = MOST_CHARACTERS
    for (title, consequence), group in under_headings(questions).items():
        for question in group:
            lines = [MARGIN, *_prose(f"{title}. {consequence}"), *_question_comments(question)]
            room -= sum(len(line) + 1 for line in lines)
            if room < 0:
                yield from (MARGIN, *_prose(IS_FULL))
                return
            yield from lines


def _question_comments(question: GradeQuestion) -> Iterator[str]:
    yield from _prose(": ".join(filter(None, (question.who, question.text))))
    for detail in question.details:
        yield from _prose(detail, "- ")
    for choice in question.choices:
        comment = choice.comment.replace("→", "->")  # an editor on Windows may have no arrow in its encoding
        if choice.file == "rubric":
            yield from _prose(f"in the rubric, {comment}", "> ")
            yield from (f"{MARGIN}   {_printable(line)}" for line in choice.lines)
        else:
            yield from _prose(comment, "> ")
            yield from map(_commented, choice.lines)


def _commented(line: str) -> str:
    return f"# {_printable(line)}"


def _prose(text: str, bullet: str = "") -> list[str]:
    text = shorten(_printable(sanitize_line(text)), LONGEST_TEXT)
    return textwrap.wrap(
        text,
        WIDTH,
        initial_indent=f"{MARGIN} {bullet}",
        subsequent_indent=f"{MARGIN} {' ' * len(bullet)}",
        break_long_words=False,
        break_on_hyphens=False,
    )


def _printable(text: str) -> str:
    """YAML ends a comment at U+2028, too, and refuses a file with U+FFFE. A student may have chosen either."""
    return "".join(sign if sign.isprintable() else ascii(sign)[1:-1] for sign in rename_tests(text))
