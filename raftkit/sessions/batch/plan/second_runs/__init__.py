"""Chooses which runs are made again: passing ones to check them, and failures and findings to explain them.

A second run is instrumented, and costs several plain ones. The commands only describe their runs, and make those that
are chosen here. A gotest batch has extra runs of its own, which ``planner.py`` chooses.

``docs/reference/findings.md`` states some of the numbers, and must follow a change.
"""

from raftkit.sessions.batch.plan.second_runs._checks import (
    EARLY_SEEDS,
    FEW_TESTS,
    LATER_WORK,
    StressFollowUps,
    choose_checked,
    has_checks,
)
from raftkit.sessions.batch.plan.second_runs._explanations import (
    LONGEST_SECONDS,
    MOST_KINDS_AT_ONCE,
    RERUNNING,
    FailureToExplain,
    choose_explained,
    seconds_for_finding,
)

__all__ = [
    "EARLY_SEEDS",
    "FEW_TESTS",
    "LATER_WORK",
    "LONGEST_SECONDS",
    "MOST_KINDS_AT_ONCE",
    "RERUNNING",
    "FailureToExplain",
    "StressFollowUps",
    "choose_checked",
    "choose_explained",
    "has_checks",
    "seconds_for_finding",
]
