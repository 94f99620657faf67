"""The commands in a page's console blocks, and the output that the page quotes for them."""

import re

COMMAND = re.compile(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", re.MULTILINE)


def is_quoted_from(quote, printed):
    """Whether the output has these whole lines, one after another. Three dots stand for any text."""
    lines = (
        r"(?:.*\n)*?" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
        for line in quote.splitlines()
    )
    return re.search("^" + "".join(lines), printed, re.MULTILINE) is not None
