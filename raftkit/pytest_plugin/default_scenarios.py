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
)
"""With one seed and about half a second of CPU time, each finds a safety bug of the zoo that the other tests miss or
find by chance.

Left out are scenarios that a Go lab cannot run, and those that ask more than the lab does: progress without new
commands, even cluster sizes, wrong clocks, or failing disks.
"""
