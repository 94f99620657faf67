"""Timeouts that a test chooses in the place of chance, and where in its range each of them lies."""

import msgspec

from raftkit.model import MS, TIMEOUT_LENGTHS
from raftkit.simulator import DrawPlaces


def place_in_order(order: tuple[int, ...], server: int) -> float:
    """Where in its range a server's timeout lies if the servers are to time out in this order."""
    return order.index(server) / max(1, len(order) - 1)


class ChosenTimeout(msgspec.Struct, frozen=True, kw_only=True):
    """The length of the timeout that a server draws in the millisecond that contains ``at_ns``."""

    server: int
    at_ns: int
    length: str


class TimeoutOrder(msgspec.Struct, frozen=True, kw_only=True):
    """The order in which servers time out, up to a moment; after it, chance decides.

    Attributes:
        servers: All servers, in this order.
        first: How long the first timeout of each server is; empty if the order decides that, too.
        later: Single timeouts whose length the order does not decide.
        until_ns: The moment.
    """

    servers: tuple[int, ...]
    first: tuple[str, ...] = ()
    later: tuple[ChosenTimeout, ...] = ()
    until_ns: int

    def places_of(self, server: int) -> DrawPlaces:
        """Return where in their ranges the numbers lie that a server draws."""
        usual = place_in_order(self.servers, server)
        return DrawPlaces(
            first=TIMEOUT_LENGTHS[self.first[server]] if self.first else usual,
            usual=usual,
            by_ms={
                each.at_ns // MS: TIMEOUT_LENGTHS[each.length] for each in self.later if each.server == server
            },
            until_ns=self.until_ns,
        )
