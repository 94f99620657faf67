"""The defects of a stored run, grouped and ordered as on the screen of the command that made it."""

from collections.abc import Sequence

from raftkit.report.defects import Defect, find_defects, with_instrumented_likes
from raftkit.report.reported_result import ReportedResult
from raftkit.sessions.saved.history import DefectReport, RunOfDefect


def session_defects(stored: Sequence[DefectReport], records: Sequence[ReportedResult]) -> list[Defect]:
    """Return the defects of a run's failures, the one to start with first.

    The folders alone do not say which failure was rerun instrumented in place of which, so the stored groups come
    first. Failures that they do not list are grouped anew: those of a killed run, for example.
    """
    ungrouped = {RunOfDefect(record.result.id, record.result.seed): record for record in records}
    defects = []
    for report in stored:
        own = [ungrouped.pop(run) for run in report.tests if run in ungrouped]
        if own:
            own.sort(key=lambda record: record.folder != report.folder)
            defects.append(Defect(own, [ungrouped.pop(run) for run in report.likely if run in ungrouped]))
    defects += find_defects(with_instrumented_likes([*ungrouped.values()]))

    # A bare `raftkit why` opens the first stored defect, so that one must be shown.
    first_folders = [report.folder for report in stored[:1]]
    defects.sort(key=lambda defect: not any(record.folder in first_folders for record in defect.records))
    return defects
