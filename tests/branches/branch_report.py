"""Ends ``make coverage``: says which share of raftkit's branches the tests have taken."""

import json
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).parents[2]
RESULTS = ROOT / "build/coverage"
DECIDING = {
    "oracles": "**/*",
    "linearizability": "_check _counterexample _history _search _versions",
    "cluster/raft_group": "*",
    "runner": "deciding_run run_test",
    "runner/setup": "unsupported_tests slow_runs",
    "runner/instruments": "app choose go_lab",
    "runner/judging": "diagnose last_checks machine_check oracle_runner total_limit",
    "runner/child": "abnormal_result watchdog",
    "course": "complaints",
    "runner/gotest": "deciding_run rule_checker single_run verdict",
    "runner/side_runs": "app_saving restart_check vote_trial",
    "worlds/app": "_log_check _state",
    "report": "ending",
    "commands/grade": "scoring execution/counted_runs people/decided_points people/late_days",
}
"""The modules that decide verdicts and points, by their folder."""


def deciding_files() -> list[Path]:
    files = []
    for folder, names in DECIDING.items():
        for name in names.split():
            found = sorted((ROOT / "raftkit" / folder).glob(f"{name}.py"))
            assert found, f"raftkit/{folder}/{name}.py has moved, so DECIDING must follow"
            files += found
    return files


def share_taken(measured: dict[str, dict], files: Iterable[Path]) -> str:
    """``measured`` has the files of coverage.py's JSON report."""
    summaries = [measured[str(file.relative_to(ROOT))]["summary"] for file in files]
    taken = sum(each["covered_branches"] for each in summaries)
    branches = sum(each["num_branches"] for each in summaries)
    return f"{100 * taken / branches:.1f} % ({taken:,} of {branches:,})"


def main() -> None:
    from coverage import Coverage

    coverage = Coverage(config_file=Path(__file__).with_name("coverage.ini"))
    coverage.combine()
    coverage.save()
    files = sorted((ROOT / "raftkit").rglob("*.py"))  # a module that no test has imported counts, too
    names = [str(file) for file in files]
    coverage.json_report(names, outfile=str(RESULTS / "coverage.json"))
    with open(RESULTS / "missing.txt", "w") as missing:
        coverage.report(names, show_missing=True, skip_covered=True, file=missing)
    measured = json.loads((RESULTS / "coverage.json").read_text())["files"]
    print(
        "Branches taken in the code that decides verdicts and points:",
        share_taken(measured, deciding_files()),
    )
    print("Branches taken in all of raftkit/:", share_taken(measured, files))
    print("build/coverage/missing.txt lists the others.")


if __name__ == "__main__":
    main()
