"""Learns how a Raft's elections begin: by which names its candidates ask, and whether its first leader asks at all."""

from collections import defaultdict

from raftkit.trace.calls._call import Call
from raftkit.trace.messages import number


class Elections:
    """The requests for votes of one run.

    Attributes:
        names: By server, the number by which it has last named itself as a candidate. S0 may be 0, 1 or 8000.
    """

    def __init__(self) -> None:
        self.names: dict[int, int] = {}
        self._has_second_name = False
        self._terms: dict[int, set[int]] = defaultdict(set)  # in which each server has asked
        self._terms_of_former_candidates: set[int] = (
            set()
        )  # whose leaders had asked for votes before they led

    def on_asked(self, call: Call, term: int) -> None:
        """Take a RequestVote that is not surely a PreVote."""
        self._terms[call.source].add(term)
        name = number(call.request.args, "candidate")
        if name is not None and call.is_ballot:
            self._has_second_name |= self.names.get(call.source, name) != name
            self.names[call.source] = name

    def on_new_leader(self, server: int, term: int) -> None:
        """Take the first sign that a server leads a term."""
        if self._terms.get(server):
            self._terms_of_former_candidates.add(term)

    def are_names_sure(self, leaders: set[tuple[int, int]]) -> bool:
        """Return whether each request surely asks for its own sender, given each leader with its term.

        Another number than the sender's may be its name. But it may also mark a PreVote, or a request that is passed
        on. It is a name if the server uses no other, and once one server has won with it.
        """
        renamed = {server for server, name in self.names.items() if name != server}
        has_won = any(server in renamed and term in self._terms[server] for server, term in leaders)
        return not self._has_second_name and (has_won or not renamed)

    def may_be_appointed(self, term: int, leaders: set[tuple[int, int]]) -> bool:
        """Return whether all servers may have begun with their votes for the leader of this term.

        That is safe if no candidate ever stands in this term, and it is possible only for a leader from the start.
        """
        has_candidate = any(min(terms) <= term for terms in self._terms.values() if terms)
        has_earlier_leader = any(led < term for _, led in leaders)
        return not (has_candidate or has_earlier_leader or term in self._terms_of_former_candidates)
