"""Reads the trace of a watched run. The app could have written any of its lines, so each is checked.

Each server gets the address at which it listens, under the host by which the others call it.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import NamedTuple

import msgspec

from raftkit.errors import ContractError
from raftkit.explain.slow_timers import FACTORS, FITTING_NS
from raftkit.model.log_topics import WATCH_TOPIC
from raftkit.trace import Disconnected, Event, Logged, RpcDelivered, RpcSent, ServerCreated

MOST_LOOKS = 3_000
TIMEOUT_SPREAD = 1.5
"""An election shows the shortest of a few timeouts. Most Rafts draw them between T and 2T."""
_PATH = re.compile(r'self\.find\("[\w.-]+"\)(?:\.[A-Za-z_]\w*|\["\w+"\])+', re.ASCII)
_Summary = tuple[str, int | bool | str | tuple[int, ...] | None]
_decode = msgspec.json.Decoder(tuple[str, int | str | None, int | _Summary | None]).decode
LOCAL = "localhost"


class Look(NamedTuple):
    """The variables of a server at one moment.

    Attributes:
        occasion: "append" or "vote" if it sends such a request, which has the ``term`` and the ``commit``; or "rests".
        values: By the expression that reads it, each variable's kind and value. A list has its length, and then its
            commands.
    """

    server: int
    at_ns: int
    occasion: str
    term: int | None
    commit: int | None
    values: dict[str, _Summary]


class AppError(NamedTuple):
    """An exception that has ended a thread, a task or a handler of the app.

    Attributes:
        summary: Such as "server 0 raised KeyError: 1 in thread Thread-1".
        details: Its traceback, with the innermost frame last.
        may_be_harmless: It is in a future, which the app may read, or it says that a call has failed. Many apps start
            a thread for each call, and let it end with that exception.
    """

    summary: str
    details: str
    may_be_harmless: bool = False

    @property
    def place(self) -> str:
        """Where it was raised, as in "node.py:9 in timer". All servers tend to fail at the same place."""
        places = [line for line in self.details.splitlines() if not line.startswith(" ")]
        return places[-1] if places else ""

    def is_shown_by(self, mistake: ContractError | None) -> bool:
        """Whether a mistake has this exception's traceback."""
        return mistake is not None and self.place in mistake.found.splitlines()


class WatchedRun:
    """What a run has shown.

    Attributes:
        ports: By server, those at which it listens; and ``calls`` the addresses that it has called.
        talking: The servers that have sent or got a message.
        cut_ns: When the first leader was cut off.
        answer: What came of the first command, for people.
        errors: The first exception at each place.
        has_polled: Whether a loop has run without ever waiting.
    """

    def __init__(self, events: Iterable[Event], clock_factor: int) -> None:
        self.clock_factor = clock_factor
        self.ports = defaultdict[int, list[int]](list)
        self.calls = defaultdict[int, list[str]](list)
        self.looks: list[Look] = []
        self.started_ns: dict[int, int] = {}
        self.talking: set[int] = set()
        self.cut_ns: int | None = None
        self.answer = ""
        self.warnings: dict[str, None] = {}
        self.errors: dict[str, AppError] = {}
        self.has_polled = False
        self._first_request: RpcSent | None = None
        self._values = defaultdict[int, dict[str, _Summary]](dict)
        for event in events:
            if type(event) is ServerCreated:
                self.started_ns[event.server] = event.at_ns
            elif type(event) is RpcSent:
                self._first_request = self._first_request or event
            elif type(event) is RpcDelivered:
                self.talking |= {event.source, event.target}
            elif type(event) is Disconnected:
                self.cut_ns = event.at_ns
            elif type(event) is Logged and event.topic == WATCH_TOPIC:
                with suppress(msgspec.MsgspecError, UnicodeError):
                    self._take(event)

    @property
    def leaders(self) -> set[int]:
        """The servers that have sent AppendEntries."""
        return {look.server for look in self.looks if look.occasion == "append"}

    @property
    def fitting_factor(self) -> int:
        """The clock factor with which the waits before its elections fit the tests."""
        timeout_ns = self._first_wait_ns() * self.clock_factor * TIMEOUT_SPREAD
        fitting = next((factor for factor in (1, *FACTORS) if timeout_ns <= factor * FITTING_NS), FACTORS[-1])
        return self.clock_factor if fitting == 1 else fitting

    def _first_wait_ns(self) -> int:
        """Return how long a server waited before the first election; if no message is known, before the first."""
        vote = next((look for look in self.looks if look.occasion == "vote"), None)
        if vote is not None and self.cut_ns is not None and vote.at_ns > self.cut_ns:
            return vote.at_ns - self.cut_ns  # one server has led from its start
        if vote is not None:
            return vote.at_ns - self.started_ns.get(vote.server, vote.at_ns)
        first = self._first_request
        return 0 if first is None else first.at_ns - self.started_ns.get(first.source, first.at_ns)

    def _take(self, line: Logged) -> None:
        values = self._values[line.server]
        match _decode(line.text):
            case "listens", int(port), _:
                self.ports[line.server].append(port)
            case "calls", str(address), _:
                self.calls[line.server].append(address)
            case "warns", str(text), _:
                self.warnings[text] = None
            case "answer", str(text), _:
                self.answer = self.answer or text
            case "polls", _, _:
                self.has_polled = True
            case ("raised" | "tolerated") as kind, str(text), _:
                summary, _, details = text.partition("\n")
                error = AppError(summary, details, may_be_harmless=kind == "tolerated")
                first = self.errors.setdefault(error.place, error)
                if first.may_be_harmless and not error.may_be_harmless:
                    self.errors[error.place] = error
            case _ if len(self.looks) >= MOST_LOOKS:
                pass
            case "set", str(path), None:
                values.pop(path, None)
            case "set", str(path), tuple(summary) if _PATH.fullmatch(path) and ".__" not in path:
                values[path] = summary
            case ("append" | "vote" | "rests") as occasion, (int() | None) as term, (int() | None) as commit:
                self.looks.append(Look(line.server, line.at_ns, occasion, term, commit, dict(values)))


def addresses_in(run: WatchedRun, names: Sequence[str]) -> tuple[str, ...]:
    """Return them in the order of the Procfile, whose lines have these names; none if a server has not listened."""
    servers = range(len(names))
    if not all(run.ports[server] for server in servers):
        return ()
    called = called_ends(run)
    # Of two ports, the one that the others call is for the Raft.
    ports = [
        next((port for _, port in called if port in run.ports[server]), run.ports[server][0])
        for server in servers
    ]
    hosts: dict[int, str] = {}
    for port in dict.fromkeys(ports):
        sharing = [server for server in servers if ports[server] == port]
        candidates = [host for host, other in called if other == port]
        if len(sharing) == 1:
            hosts[sharing[0]] = next(iter(candidates), LOCAL)
        elif {host for host, _ in called} == {LOCAL}:
            hosts |= dict.fromkeys(sharing, LOCAL)  # a mistake, which the trial reports
        else:
            hosts |= _hosts_of(sharing, sorted(candidates), port, run, names)
    return tuple(_address(hosts[server], ports[server]) for server in servers)


def called_ends(run: WatchedRun) -> list[tuple[str, int]]:
    """Return each host and port that a server has called."""
    parts = (address.rpartition(":") for addresses in run.calls.values() for address in addresses)
    ends = (
        (host, int(port)) for host, _, port in parts if port.isascii() and port.isdecimal() and len(port) <= 5
    )
    return [*dict.fromkeys(end for end in ends if end[0].isprintable())]


def client_ports_in(run: WatchedRun, addresses: Sequence[str]) -> list[int]:
    """Return for each server a port that is not in its address; none unless all have one."""
    ports = [
        next((port for port in run.ports[server] if not address.endswith(f":{port}")), 0)
        for server, address in enumerate(addresses)
    ]
    return ports if all(ports) else []


def _address(host: str, port: int) -> str:
    return f"127.0.0.1:{port}" if host == LOCAL else f"{host}:{port}"


def _hosts_of(
    servers: list[int], called: list[str], port: int, run: WatchedRun, names: Sequence[str]
) -> dict[int, str]:
    """Containers have one port. The host of each is its name, or else the one that it alone does not call."""
    hosts = {server: names[server].lower() for server in servers if names[server].lower() in called}
    for server in servers:
        free = [host for host in called if host not in hosts.values()]
        uncalled = [host for host in free if f"{host}:{port}" not in run.calls[server]]
        hosts.setdefault(server, next(iter([*uncalled, *free]), names[server].lower()))
    return hosts
