"""The storms and the named scenarios that ``raftkit test`` runs after the lab's tests."""

DEFAULT_STORMS = (
    "storm::TestLateMessagesStorm",
    "storm::TestSnapshotCrashStorm",
    "storm::TestMinorityStorm",
    "storm::TestOldSnapshotStorm",
    "swarm",
)
"""The other tests of ``storm`` are left out: with three seeds, they convict no further mutant of the zoo."""

DEFAULT_SCENARIOS = (
    "saves::TestCrashAfterEachSave",
    "saves::TestCrashAfterEachSnapshot",
    "chaos/terms::TestOldRepliesChaos",
    "chaos/terms::TestOldVotesChaos",
    "chaos/terms::TestVoteKeptWithPreVoteChaos",
    "chaos/terms::TestCrashWhileVotingChaos",
    "chaos/terms::TestSnapshotOfOldTermChaos",
    "chaos/terms::TestOldRequestsChaos",
    "chaos/crashes::TestCrashBetweenTwoSavesChaos",
    "chaos/crashes::TestCrashBeforeRepairChaos",
    "chaos/snapshots::TestEntriesBehindSnapshotChaos",
    "chaos/snapshots::TestDivergentLogAndSnapshotChaos",
    "chaos/snapshots::TestEmptyLogAfterRestartChaos",
    "chaos/snapshots::TestTwoSnapshotsChaos",
    "chaos/snapshots::TestSnapshotNotSavedChaos",
    "chaos/quiet::TestDeposedLeaderChaos",
    "chaos/partitions::TestRefusedVotesChaos",
)
"""With one seed and about half a second of CPU time, each finds a bug of the zoo that the other tests miss or find by
chance, or reaches a sentence of ``invariants/sentences.py``. The last one can only give a warning, about the
commonest mistake with the election timer.

Left out are scenarios that fail a Raft for more than the lab asks: progress without new commands, quick elections in
every situation, or wrong clocks.
"""
