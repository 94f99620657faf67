"""A server that restarts without its newest snapshot: whether that was never saved, or an older one over it."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._wrong_apply import out_of_order
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    Restored,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)

OWN = SnapshotTaken(5 * MS, 2, 9, 70)
"""The service's own, up to index 9."""


def story(*saves: int | None, kept: int) -> str:
    """S2 makes a snapshot up to index 9, installs its leader's up to 19, saves snapshots of these sizes, and restarts."""
    args = {"term": 1, "leader_id": 1, "LastIncludedIndex": 19, "LastIncludedTerm": 1, "Data": "(170 bytes)"}
    last = Applied(40 * MS, 2, 2, 20, "x")
    events: list[Event] = [
        OWN,
        RpcSent(10 * MS, 7, 1, 2, "InstallSnapshot", 9, args),
        RpcDelivered(11 * MS, 7, 1, 2, "InstallSnapshot"),
        *(Persisted(12 * MS + number, 2, 9, save) for number, save in enumerate(saves)),
        RpcReplied(13 * MS, 7, 1, 2, "InstallSnapshot", 9, {"Term": 1}),
        SnapshotApplied(14 * MS, 2, 1, 19, 1, 170),
        ServerCrashed(20 * MS, 2, 1),
        *([Restored(30 * MS, 2, 2, kept)] if kept else []),
        ServerCreated(30 * MS, 2, 2, 9, 9),
        last,
    ]
    return out_of_order(events, last).text


@pytest.mark.parametrize(("saves", "kept"), [((None,), 0), ((70,), 9)], ids=["no-snapshot", "the-old-one"])
def test_an_installed_snapshot_that_was_never_saved_is_told(saves: tuple[int | None], kept: int) -> None:
    assert story(*saves, kept=kept) == (
        "S2 at t=0.013s: it answered InstallSnapshot up to index 19, but never saved this snapshot. It lost the "
        "snapshot at a restart"
    )


def test_an_older_snapshot_that_was_saved_over_it_is_told() -> None:
    assert story(170, 70, kept=9) == (
        "S2 at t=0.012s: it replaced the saved snapshot from its leader (up to index 19) with an older one from its "
        "own service (up to index 9)"
    )


def test_a_save_that_wipes_the_snapshot_out_is_another_mistake() -> None:
    """So is a log that begins at another place than the snapshot ends."""
    assert (
        "without a snapshot, and applied index 20 first. Before the restart, it had a snapshot up to index 19"
        in story(170, 0, kept=0)
    )
    assert (
        story(170, kept=19)
        == "S2 restarted at t=0.030s with a snapshot up to index 19, and applied index 20 next"
    )
