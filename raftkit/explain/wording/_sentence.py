"""A sentence about who did what, which can be told in the present and in the past."""

from typing import NamedTuple

from raftkit.support.text import sanitize_line

LONGEST_TEXT = 4000
"""Characters; what is longer is cut, and says so."""
_IRREGULAR_PAST = {
    "be": "was",
    "begin": "began",
    "find": "found",
    "get": "got",
    "give": "gave",
    "hold": "held",
    "lead": "led",
    "log": "logged",
    "lose": "lost",
    "make": "made",
    "overwrite": "overwrote",
    "run": "ran",
    "say": "said",
    "send": "sent",
    "take": "took",
}


def safe(text: str) -> str:
    """Return untrusted text as one line that is safe to print, of bounded length."""
    if len(text) > LONGEST_TEXT:
        text = f"{text[:LONGEST_TEXT]}… ({len(text)} characters)"
    return text if text.isprintable() else sanitize_line(text)


class Sentence(NamedTuple):
    """An event as subject, verb and the rest.

    Attributes:
        who: ``S2``, the network or the test.
        verb: As in *to grant*, or *to hold back*.
        what: The rest: ``its vote for term 4 to S1``. It may begin with a comma.
    """

    who: str
    verb: str
    what: str = ""

    def __str__(self) -> str:
        return f"{self.who} {self.doing}"

    @property
    def does(self) -> str:
        """As in *it grants*."""
        word, space, rest = self.verb.partition(" ")
        if word == "be":
            return f"is{space}{rest}"
        if word.endswith("ly"):
            return f"{word[:-1]}ies{space}{rest}"
        return f"{word}{'es' if word.endswith(('s', 'sh', 'ch')) else 's'}{space}{rest}"

    @property
    def doing(self) -> str:
        """As in *it grants its vote*."""
        return self._after(self.does)

    @property
    def used_to(self) -> str:
        """As in *it used to grant its vote*."""
        return self._after(self.verb)

    @property
    def in_past(self) -> str:
        """``S2 granted its vote``."""
        word, space, rest = self.verb.partition(" ")
        regular = f"{word[:-1]}ied" if word.endswith("ly") else f"{word.removesuffix('e')}ed"
        return f"{self.who} {self._after(_IRREGULAR_PAST.get(word, regular) + space + rest)}"

    def _after(self, verb: str) -> str:
        return verb + self.what if self.what[:1] in ("", ",") else f"{verb} {self.what}"
