"""Gives each server the address at which it listens, under the host by which the others call it."""

from collections.abc import Sequence

from raftkit.commands.new_app_adapter._watched_run import WatchedRun

LOCAL = "localhost"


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
