"""What the checked runs of a command have shown, as all reports take it."""

from dataclasses import dataclass, field

from raftkit.report.reported_result import ReportedResult


@dataclass(frozen=True, slots=True)
class ReportedFinding:
    """One defect: the run that shows it, and how many checked runs had it. Its ``folder`` may not be written yet."""

    record: ReportedResult
    folder: str
    has_pauses: bool
    count: int
    is_gotest: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckSummary:
    """The findings, the one to start with first, and how much was checked.

    Attributes:
        runs: All checked runs. ``slow_runs`` of them had slow places; ``blind_runs`` were checked only in part.
        blind_spot: The reason for the first of those.
        has_oracles: False if only the tester has judged them, as in a lab without a Raft.
    """

    findings: list[ReportedFinding] = field(default_factory=list)
    runs: int = 0
    slow_runs: int = 0
    blind_runs: int = 0
    blind_spot: str = ""
    has_oracles: bool = False


NO_CHECKS = CheckSummary()
