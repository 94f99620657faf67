"""Servers by the names that columns, lanes and stories have: ``S1``.

Results and traces keep ``server 1``, word for word: these names are for what is shown. Only the texts of checks
are rewritten. An explanation has the short names from the start, and the user's own words stay as they are.
"""

import re
from collections.abc import Callable

from raftkit.model import Failure
from raftkit.model.failure_kinds import Trait, has_trait

_ONE = re.compile(r"\bserver (\d+)\b")
_CLERK = re.compile(r"\bclerk (\d+)\b")
_SEVERAL = re.compile(r"(?:\bthe )?\bservers (\d+(?:(?:, | and )\d+)*)\b")
_HEADLINE = re.compile(r"(?:[A-Z]\w+: )?[^:]*")
"""What broke, behind its kind. An exception's own message comes after another colon."""
_QUOTED = re.compile(r"""((?<!\w)b?(?:'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`[^`\n]*`))""")
"""A command, a key or a line of source. The apostrophe in ``server 1's`` opens no quote."""


def with_clerks(text: str, servers: int) -> str:
    """Return a text with ``clerk 0`` for the first machine after the servers, which worlds call a server, too."""

    def machine_name(found: re.Match[str]) -> str:
        number = int(found[1])
        return f"clerk {number - servers}" if number >= servers else found[0]

    return _outside_quotes(text, lambda part: _ONE.sub(machine_name, part))


def short_headline(text: str) -> str:
    """Return a headline with short names; the implementation's own words in it stay as they are."""
    return _HEADLINE.sub(lambda found: short_server_names(found[0]), text, count=1)


def blamed_headline(reason: str, failure: Failure | None) -> str:
    """Return why a run did not pass, with short names. For a service, its kind is followed by the blame."""
    if failure is not None and failure.blame:
        return f"{failure.title}: {short_headline(failure.summary)}"
    return short_headline(reason)


def shown_text(failure: Failure, text: str) -> str:
    """Return one of a failure's texts with short names, unless these are a program's own message, stack or output."""
    is_from_program = has_trait(failure.kind, Trait.RAISED) or failure.kind == "ProcessDied"
    return text if is_from_program else short_server_names(text)


def short_server_names(text: str) -> str:
    """Return a text with ``S0 and S1`` for ``servers 0 and 1``, ``S3`` for ``server 3``, ``C1`` for ``clerk 1``."""
    return _outside_quotes(text, _with_short_names)


def _outside_quotes(text: str, rewrite: Callable[[str], str]) -> str:
    parts = _QUOTED.split(text)  # every second part is a quote
    parts[::2] = map(rewrite, parts[::2])
    return "".join(parts)


def _with_short_names(text: str) -> str:
    text = _SEVERAL.sub(lambda found: re.sub(r"(\d+)", r"S\1", found[1]), text)
    return _CLERK.sub(r"C\1", _ONE.sub(r"S\1", text))
