"""The number that tells whether a seed still means the same run.

There is only one simulator, and nothing in a run depends on this number. It is stored with each run, under the name
``schedule``, so that a later release does not take its own run of a seed for the stored one.
"""

SIMULATOR_VERSION = 10
"""Raise it once in each release that gives a seed another run. ``make digests`` shows whether a change does."""

_RELEASES = {
    1: "raftkit 1.0.0 to 1.7.0",
    2: "raftkit 1.0.0 to 1.7.0",
    3: "raftkit 1.0.0 to 1.7.0",
    4: "raftkit 1.2.0 to 1.7.0",
    5: "raftkit 1.3.0 to 1.7.0",
    6: "raftkit 1.4.0 to 1.7.0",
    7: "raftkit 1.5.0 to 1.7.0",
    8: "raftkit 1.6.0 to 1.7.0",
    9: "raftkit 1.7.0",
}
"""The releases that have each earlier version. Up to 1.7.0, every release also had all versions before its own."""


def releases_with(version: int) -> str:
    """Return the releases that have another simulator version, such as "raftkit 1.5.0 to 1.7.0"."""
    if version > SIMULATOR_VERSION:
        return "a newer raftkit"
    return _RELEASES.get(version, "no release of raftkit")
