"""The named scenarios that ``raftkit test`` runs after the lab's tests and the storms."""

DEFAULT_SCENARIOS = (
    "chaos/terms::TestOldRepliesChaos",
    "chaos/terms::TestOldVotesChaos",
    "chaos/terms::TestVoteKeptWithPreVoteChaos",
    "chaos/terms::TestCrashWhileVotingChaos",
    "chaos/terms::TestSnapshotOfOldTermChaos",
    "chaos/crashes::TestCrashBetweenTwoSavesChaos",
    "chaos/crashes::TestCrashBeforeRepairChaos",
    "chaos/snapshots::TestEntriesBehindSnapshotChaos",
    "chaos/snapshots::TestEmptyLogAfterRestartChaos",
    "chaos/partitions::TestRefusedVotesChaos",
)
"""With one seed and about half a second of CPU time, each finds a safety bug of the zoo that the other tests miss or
find by chance. The last one can only make a remark, on the commonest mistake with the election timer.

Left out are scenarios that fail a Raft for more than the lab asks: progress without new commands, even cluster sizes,
wrong clocks, pauses, or failing disks.
"""
