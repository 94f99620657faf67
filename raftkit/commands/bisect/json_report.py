"""The JSON report of a comparison of two versions."""

from typing import Any

import msgspec

from raftkit.commands.bisect.compare import Compared, SeededTest, TestComparison
from raftkit.commands.bisect.run import Bisect
from raftkit.commands.stress.json_report import rate
from raftkit.report.files.json_report import VERSIONS


def bisect_report(bisect: Bisect) -> dict[str, Any]:
    """Return the report of a comparison."""
    found = bisect.compared()
    return {
        **VERSIONS,
        "old": bisect.labels[0],
        "new": bisect.labels[1],
        "seeds": str(bisect.progress.spec.seeds),
        "verdict": bisect.verdict.value,
        **({"changed_files": change.files} if (change := bisect.progress.change) else {}),
        "folder": str(bisect.progress.folder),
        "not_run": bisect.progress.ending.counts.not_run,
        "tests_not_run": bisect.progress.tests_not_run,
        "all": _test(found.all),
        "tests": [{"test": name} | _test(test) for name, test in found.tests.items()],
        "kinds": [
            {"kind": kind.broke.kind, "place": kind.broke.place, "summary": kind.broke.summary}
            | {"old": kind.counts[0], "new": kind.counts[1]}
            | ({"blame": msgspec.to_builtins(blame)} if (blame := bisect.blame(kind)) else {})
            for kind in found.kinds.values()
        ],
        "neighbourhood": [
            {"test": name, "outcome": found.outcome(name).value} | _rates(found.neighbourhood(name))
            for name in found.neighbours
        ],
    }


def _rates(compared: Compared) -> dict[str, Any]:
    return {
        "old": rate(compared.old),
        "new": rate(compared.new),
        "change": compared.change.value,
        "chance": compared.chance,
    }


def _test(test: TestComparison) -> dict[str, Any]:
    lists = {"fixed": _cases(test.fixed), "broke": _cases(test.broke), "still": _cases(test.still)}
    return lists | {"passed": test.fine, "inconclusive": test.open} | _rates(test.compared)


def _cases(found: list[SeededTest]) -> list[dict[str, Any]]:
    return [{"test": name, "seed": seed} for name, seed in sorted(found)]
