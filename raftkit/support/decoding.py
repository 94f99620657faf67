"""Turns the bytes of a file that people have saved into text.

Files that decide a verdict, such as suites and histories, must be Unicode. For the files of a grading run, which come
from spreadsheets and older editors, the encoding is guessed.
"""

import json
import re
from collections.abc import Iterable

UNICODE = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be")
_ASCII_CELLS = re.compile(rb"(?<=[,;\t\n])[\t\n\r -~]*[,;\t\n]")
"""Whole cells and lines in ASCII. UTF-16 has a zero byte beside each separator, so its cells do not match."""


def unicode_text(data: bytes | bytearray, errors: str = "strict") -> str:
    """Decode UTF-8, or UTF-16 as Windows PowerShell writes it, and drop a byte order mark."""
    # JSON's rule fits any text that begins with a byte order mark or with ASCII, and needs no slow import.
    return data.decode(json.detect_encoding(data), errors)


def guess_encoding(data: bytes, code_pages: Iterable[str]) -> str:
    """Return the most likely codec: one of ``UNICODE``, or one of ``code_pages``."""
    import chardet  # takes 90 ms, which only `raftkit grade` should pay

    # Numbers, logins and English names are the same in all code pages, and would outweigh a roster's few accents.
    sample = _ASCII_CELLS.sub(b"", data)
    encoding = chardet.detect(
        sample,
        max_bytes=len(sample) + 1,  # the only accent may be in the last row
        include_encodings=("ascii", *UNICODE, *code_pages),
        compat_names=False,
    )["encoding"]
    # None means that it is no text, which the caller's parser then reports.
    return "utf-8" if encoding is None or encoding == "ascii" else encoding


def with_unix_line_ends(text: str) -> str:
    """Return the text with ``\\n`` for the line ends of Windows and of old Macs."""
    return text.replace("\r\n", "\n").replace("\r", "\n")
