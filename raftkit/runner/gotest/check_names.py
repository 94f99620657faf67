"""The names of raftkit's checks of a lab's own test, for reporting those that were skipped."""

APPLIED_IN_ORDER = "applied_in_order"
"""The check of the commands on applyCh. In a suite, the test's service makes it, so it is not in ``ORACLES``."""


def message_checks() -> frozenset[str]:
    """Return the oracles that judge the messages and saves of a tapped run."""
    from raftkit.oracles import OF_MEMBERS, ORACLES  # slow to import

    # The course's testers neither change a group's members nor ask for reads.
    unused = (*OF_MEMBERS, "fresh_reads")
    return frozenset(name for name, oracle in ORACLES.items() if oracle.judges_safety and name not in unused)


def all_checks() -> frozenset[str]:
    """Return the checks that are skipped if a run cannot be read at all."""
    return message_checks() | {APPLIED_IN_ORDER}
