"""Finds what in a submission's code could reach into the tester, with which it shares a process."""

import re

from raftkit.course.go.text import without_comments

# These search the whole text and not its imports, which Go accepts in any layout and with escapes.
_REACHES = {
    "unsafe": r"""["`]unsafe["`]""",
    "go:linkname": r"go:linkname",
    "an import of testing": r"""["`]testing["`/]""",
    "raftkit's additions to Go": r"\bRaftkit[A-Z]|raftkit_",
    "a path into testdata": r"testdata",
    "/proc/self/mem": r"/proc/\S{0,40}/mem",  # bounded, so that hostile text cannot make the search slow
}
_ESCAPE = re.compile(r"\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U(0000[\da-fA-F]{4})|([0-7]{3}))")


def reaches_in(name: str, text: str) -> list[str]:
    """Name the means that a file of Go or assembly has for that."""
    if name.endswith(".s"):
        return ["assembly"]
    code = without_comments(text).replace("\r", "")
    code = _ESCAPE.sub(lambda sign: chr(int(sign[sign.lastindex or 0], 8 if sign[4] else 16)), code)
    return [
        what for what, sign in _REACHES.items() if re.search(sign, text if what == "go:linkname" else code)
    ]
