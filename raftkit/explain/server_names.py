"""Servers by the names that columns, lanes and stories have: ``S1``.

Results and traces keep ``server 1``, word for word: these names are for what is shown.
"""

import re

from raftkit.model import Failure

_ONE = re.compile(r"\bserver (\d+)\b")
_CLERK = re.compile(r"\bclerk (\d+)\b")
_SEVERAL = re.compile(r"(?:\bthe )?\bservers (\d+(?:(?:, | and )\d+)*)\b")
_HEADLINE = re.compile(r"(?:[A-Z]\w+: )?[^:]*")
"""What broke, behind its kind. An exception's own message comes after another colon."""


def with_clerks(text: str, servers: int) -> str:
    """Return a text with ``clerk 0`` for the first machine after the servers, which worlds call a server, too."""
    return _ONE.sub(
        lambda found: f"clerk {n - servers}" if (n := int(found[1])) >= servers else found[0], text
    )


def short_headline(text: str) -> str:
    """Return a headline with short names; the implementation's own words in it stay as they are."""
    return _HEADLINE.sub(lambda found: short_server_names(found[0]), text, count=1)


def blamed_headline(reason: str, failure: Failure | None) -> str:
    """Return why a run did not pass, with short names. For a service, its kind is followed by the blame."""
    if failure is not None and failure.blame:
        return f"{failure.title}: {short_headline(failure.summary)}"
    return short_headline(reason)


def short_server_names(text: str) -> str:
    """Return a text with ``S0 and S1`` for ``servers 0 and 1``, ``S3`` for ``server 3``, ``C1`` for ``clerk 1``."""
    text = _SEVERAL.sub(lambda found: re.sub(r"(\d+)", r"S\1", found[1]), text)
    return _CLERK.sub(r"C\1", _ONE.sub(r"S\1", text))
