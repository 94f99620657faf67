"""A leader's log, as far as it has sent it during one term."""

from operator import is_
from typing import Any

from raftkit.trace.messages import AppendRequest


class Reign:
    """A leader's term: its log as it has sent it.

    Attributes:
        terms: The term of each entry, by index.
        last_index: The highest of these indexes.
    """

    __slots__ = ("_first", "_last_commands", "_last_terms", "_latest", "last_index", "leader", "terms")

    def __init__(self, leader: int) -> None:
        self.leader = leader
        self.terms: dict[int, int] = {}
        self.last_index = -1
        self._latest: AppendRequest | None = None
        self._first = 0
        self._last_terms: list[int] = []  # of the entries from ``_first`` on, without a gap
        self._last_commands: list[Any] = []  # the same; that of the first may be unknown

    def note(self, append: AppendRequest) -> AppendRequest:
        """Note what a message says of the log; return the message without the entries that were sent before.

        A leader sends the same long tail again and again to a follower that is cut off. Oracles judge each entry once.
        """
        if not append.terms and self.terms.get(append.prev_index) == append.prev_term:
            return append
        if may_lack_prev_term(append):
            return append
        if append is self._latest:  # the same message, to the next follower
            return AppendRequest(append.term, append.last_index, append.last_term, (), (), append.commit)
        self._latest = append
        self.last_index = max(self.last_index, append.last_index)
        # Both lists begin with the entry before the new ones.
        terms, commands = [append.prev_term, *append.terms], [None, *append.commands]
        known = self._count_known(append.prev_index, terms, commands)
        if known:
            self._last_terms += terms[known:]
            self._last_commands += commands[known:]
        else:
            known = 1
            self._first, self._last_terms, self._last_commands = append.prev_index, terms, commands
            self.terms[append.prev_index] = append.prev_term
        last_known = append.prev_index + known - 1
        self.terms.update(enumerate(terms[known:], last_known + 1))
        if known == 1:
            return append
        news = append.terms[known - 1 :], append.commands[known - 1 :]
        return AppendRequest(append.term, last_known, terms[known - 1], *news, append.commit)

    def _count_known(self, first_index: int, terms: list[int], commands: list[Any]) -> int:
        """Return how many of these entries were sent last time, too; 0 if one of them was different then."""
        begin = first_index - self._first
        if begin < 0:
            return 0
        old_terms = self._last_terms[begin : begin + len(terms)]
        count = len(old_terms)
        old_commands = self._last_commands[begin + 1 : begin + count]
        is_repeated = count and old_terms == terms[:count] and _are_same(old_commands, commands[1:count])
        return count if is_repeated else 0


def may_lack_prev_term(append: AppendRequest) -> bool:
    """Whether a heartbeat names an entry of a term without leaders. It may just have left that field unset."""
    return not append.terms and append.prev_term <= 0 < append.prev_index


def _are_same(some: list[Any], others: list[Any]) -> bool:
    """Whether values are equal, and of the same types: 1 is no True."""
    if some != others:
        return False
    # Entries that are sent again are mostly the very same objects, which is faster to see.
    return all(map(is_, some, others)) or all(map(is_, map(type, some), map(type, others)))
