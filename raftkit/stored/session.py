"""The report of a session, in ``run.json``. Up to 1.7.0, it did not name its simulator version."""

import re
from typing import Any

from raftkit.stored.recipe import upgrade_command

_USUAL_SIMULATORS = {"1.2.0": 4, "1.3.0": 5, "1.4.0": 6, "1.5.0": 7, "1.6.0": 8, "1.7.0": 9}
_SIMULATOR_UP_TO_1_1 = 3
_CHOSEN_SIMULATOR = re.compile(r" --schedule[= ](\d{1,9})")
_COUNTED_VERDICTS = ("passed", "failed", "inconclusive", "not_applicable")


def upgrade_session(stored: dict[str, Any]) -> dict[str, Any]:
    """Return a report without ``schedule`` in today's format. The caller has checked the types of its fields."""
    tests = stored.get("tests", [])
    upgraded: dict[str, Any] = {
        "schedule": _simulator_version(stored),
        "counts": stored.get("counts") or _counts(stored),
        "skipped_checks": sorted({*stored.get("skipped_checks", ()), *_skipped_checks(tests)}),
    }
    if stored.get("verdict") == "passed" and not upgraded["counts"].get("passed"):
        upgraded["verdict"] = "empty"  # no test was applicable
    if side_failure := stored.get("side_failure"):
        upgraded["side_failure"] = side_failure | {"repeat": upgrade_command(side_failure["repeat"])}
    return stored | upgraded


def _simulator_version(stored: dict[str, Any]) -> int:
    """A repeat command named the version if it was not the usual one of its release."""
    for run in (*stored.get("tests", []), stored.get("side_failure") or {}):
        if chosen := _CHOSEN_SIMULATOR.search(run.get("repeat", "")):
            return int(chosen[1])
    return _USUAL_SIMULATORS.get(str(stored.get("raftkit")), _SIMULATOR_UP_TO_1_1)


def _counts(stored: dict[str, Any]) -> dict[str, int]:
    """Up to 1.2.0, there were only the sums at the top, which count a test that has not run as failed."""
    counts = {verdict: stored.get(verdict, 0) for verdict in _COUNTED_VERDICTS}
    not_run = sum(test.get("verdict") == "not_run" for test in stored.get("tests", []))
    return counts | {"failed": max(counts["failed"] - not_run, 0), "not_run": not_run}


def _skipped_checks(tests: list[dict[str, Any]]) -> set[str]:
    """Up to 1.6.0, only each listed test had them."""
    names: set[str] = set()
    for test in tests:
        for unread in test.get("not_judged", ()):
            names.update(unread.get("oracles", ()))
    return names
