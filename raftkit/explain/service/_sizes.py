"""How much each server has saved, for a test that finds too much."""

from typing import NamedTuple

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at, listed_servers
from raftkit.explain.service._operations import reached
from raftkit.model import SAVED_SIZES
from raftkit.trace import Persisted, ServerCreated, SnapshotTaken
from raftkit.trace.history import RunHistory


class SavedBytes(NamedTuple):
    """What a server has saved."""

    state: int
    snapshot: int


def saved_bytes(history: RunHistory) -> dict[int, SavedBytes]:
    """Return by server what it has saved at the end of a run."""
    sizes: dict[int, SavedBytes] = {}
    for event in history.events:
        if isinstance(event, Persisted | ServerCreated) and event.server < history.size:
            earlier = sizes.get(event.server, SavedBytes(0, 0)).snapshot
            snapshot = earlier if event.snapshot_bytes is None else event.snapshot_bytes
            sizes[event.server] = SavedBytes(event.state_bytes, snapshot)
    return sizes


def state_too_large(history: RunHistory, server: int) -> Cause:
    """Say how far a service with too large a saved state has got the log, and when it last made a snapshot."""
    saved, taken = history.latest(Persisted, server), history.latest(SnapshotTaken, server)
    last = reached(history, server)
    if saved is None or last is None:
        return NO_CAUSE
    text = f"S{server}'s service has received the log up to index {last}, and "
    text += (
        f"last called snapshot() for index {taken.index}, at {at(taken)}"
        if taken
        else "has never called snapshot()"
    )
    states = {each: sizes.state for each, sizes in saved_bytes(history).items()}
    text += f". Raft's saved state has {_sizes_text(history, states)}"
    return Cause("state_too_large", (server,), text, proofs=[saved, *filter(None, [taken])])


def snapshots_too_large(history: RunHistory) -> Cause:
    """Say how large each server's snapshot is. A tester of shards tells only their sum, with that of Raft's states."""
    sizes = {server: each for server, each in saved_bytes(history).items() if each.snapshot}
    if not sizes:
        return NO_CAUSE
    snapshots = _sizes_text(history, {server: each.snapshot for server, each in sizes.items()})
    largest_state = max(each.state for each in sizes.values())
    text = f"the saved snapshots have {snapshots}. Raft's state adds at most {largest_state:,} on each server"
    return Cause(SAVED_SIZES, (), text)


def _sizes_text(history: RunHistory, sizes: dict[int, int]) -> str:
    """``900 bytes on S0 and S2; 80 on S1``, the largest first. With groups, each size is a range over a group."""
    parts: dict[str | int, list[int]] = {}
    for server in sorted(sizes, key=lambda each: -sizes[each]):
        parts.setdefault(history.group_of(server) or sizes[server], []).append(server)
    texts: list[str] = []
    for servers in parts.values():
        least, most, group = sizes[servers[-1]], sizes[servers[0]], history.group_of(servers[0])
        size = f"{most:,}" if least == most else f"{least:,} to {most:,}"
        texts.append(f"{size}{' bytes' * (not texts)} on {listed_servers(servers)}{group and f' of {group}'}")
    return "; ".join(texts)
