"""Whether followers fetch entries from the leader, as in Kafka's KRaft (KIP-595).

Then entries travel in replies, and faults that are aimed at a leader's requests do not cause the situation that their
test is about. The first command that a server applies without having accepted it shows which way entries travel. In a
storm, every server may have led by then.
"""

from collections import deque
from collections.abc import Callable
from typing import Any

from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, Started

MOST_KEPT = 1000
"""Messages in each direction before the first command is applied."""
DEEPEST = 5


class FetchingFollowers(TakesByKind):
    """Looks for the first applied command in the messages before it.

    Attributes:
        is_shown: Whether replies have carried that command, and no request has.
        on_done: Called when that is decided.
    """

    def __init__(self) -> None:
        self.is_shown = False
        self._requests: deque[Any] = deque(maxlen=MOST_KEPT)
        self._replies: deque[Any] = deque(maxlen=MOST_KEPT)
        self._accepted: set[tuple[int, int]] = set()  # servers and indexes
        super().__init__(dict.fromkeys((RpcSent, RpcReplied, Started, Applied), self._on_event))

    def _on_event(self, event: Event) -> None:
        if type(event) is RpcSent:
            self._requests.append(event.args)
        elif type(event) is RpcReplied:
            self._replies.append(event.reply)
        elif type(event) is Started and event.accepted:
            self._accepted.add((event.server, event.index))
        elif type(event) is Applied and (event.server, event.index) not in self._accepted:
            self._decide(event.command)
            self.on_done()

    def _decide(self, command: Any) -> None:
        def is_command(value: Any, depth: int) -> bool:
            return depth > 1 and value == command  # a field of the message itself may equal it by chance

        def is_packed(value: Any, depth: int) -> bool:
            return type(value) is bytes and bool(value)

        for is_entry in (is_command, is_packed):
            if any(_holds(request, is_entry) for request in self._requests):
                return
            if any(_holds(reply, is_entry) for reply in self._replies):
                self.is_shown = True
                return


def _holds(value: Any, is_wanted: Callable[[Any, int], bool], depth: int = 0) -> bool:
    parts = value.values() if type(value) is dict else value if type(value) is list else ()
    return is_wanted(value, depth) or (
        depth < DEEPEST and any(_holds(part, is_wanted, depth + 1) for part in parts)
    )
