"""What every part of an app's server needs: the adapter, what all servers have found out, and a way to report."""

from typing import NoReturn

from raftkit.contract.app_adapter import AppAdapter
from raftkit.errors import ContractError
from raftkit.simulator import Wait
from raftkit.support.paths import is_library_file
from raftkit.worlds.messages import AppWarning, SetUpMistake
from raftkit.worlds.python._runtime import Runtime
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import presentable, stack_of

_RUN_ENDS = Wait("the end of the run")


class SharedFacts:
    """What raftkit has found out about an app on any server of one world.

    Attributes:
        cut_logs: The lengths of the logs that have lost their beginning, by server. Any other server may get a snapshot
            from one of these, so none applies anything until the harness knows whether that was a compaction.
        port_owners: The servers that have had each port.
        has_receipts: By topic, whether a bare answer to such a request is only a receipt; None while that is open.
        ballot_types: The numbers that are known to stand for a RequestVote, and not for a PreVote.
        changed_parts: The parts of the state that have changed on any server, by their getters.
        is_role_confirmed: Whether the role of any server has said "leader" in a term in which it has acted as one.
    """

    def __init__(self) -> None:
        self.cut_logs: dict[int, int] = {}
        self.port_owners: dict[int, dict[int, None]] = {}
        self.has_receipts: dict[str, bool | None] = {}
        self.ballot_types: set[int] = set()
        self.changed_parts: set[str] = set()
        self.is_role_confirmed = False


class AppMachine(Server):
    """A server that reports the mistakes in the set-up of its app."""

    adapter: AppAdapter

    def __init__(
        self, shared: SharedFacts, world: Runtime, number: int, incarnation: int, servers: int
    ) -> None:
        super().__init__(world, number, incarnation, servers)
        self.shared = shared
        self._warned: set[str] = set()

    def report(self, mistake: ContractError, *, is_certain: bool = True) -> None:
        """Tell the harness that the app is not set up rightly."""
        task = self.world.kernel.current
        where = mistake.where or (last_place(stack_of(self.world.kernel, task)) if task else "")
        texts = map(presentable, (mistake.message, where, mistake.found, mistake.advice))
        if not self.cut:
            self.world.emit(SetUpMistake(self.number, self.incarnation, is_certain, *texts))

    def warn(self, text: str) -> None:
        """Tell the app's author something, once."""
        if text not in self._warned and not self.cut:
            self._warned.add(text)
            self.world.emit(AppWarning(self.number, self.incarnation, presentable(text)))

    def refuse(self, mistake: ContractError) -> NoReturn:
        """Report a mistake, and stop the running thread. The app would catch an exception, and go on."""
        self.report(mistake)
        self._stop_thread()

    def _stop_thread(self) -> NoReturn:
        while True:
            self.world.kernel.park(_RUN_ENDS)


def last_place(stack: str) -> str:
    """Return the innermost place of a stack that is in the app's own code, as ``node.py:12 in vote``."""
    places = [line for line in stack.splitlines() if not line.startswith(" ") and not is_library_file(line)]
    return places[-1] if places else ""
