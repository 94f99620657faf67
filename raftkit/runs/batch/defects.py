"""The defects of a batch. Its groups are made before any failure is watched, so several can have one line of code."""

from pathlib import Path

from raftkit.model import Failure, Result
from raftkit.report.defects import Defect, find_defects
from raftkit.report.reported_result import ReportedResult
from raftkit.report.short_failure import has_cause
from raftkit.runs.batch.failure_groups import Group
from raftkit.runs.batch.spec import BatchSpec
from raftkit.runs.past.text import failure_in

GROUPS_IN_SUMMARY = 20


class BatchDefects:
    """The defects of the largest groups. A group has one record for each of its tests, all with the same failure."""

    def __init__(self, folder: Path, spec: BatchSpec, groups: list[Group]) -> None:
        self._groups: dict[ReportedResult, Group] = {}
        for group in groups[:GROUPS_IN_SUMMARY]:
            saved = [(entry, failure_in(folder / entry.folder)) for entry in group.kept]
            entry, failure = min(
                saved, key=lambda each: not (each[1] and each[1].code), default=(group.first[0], None)
            )
            failure = failure or Failure(kind=group.broke.kind, summary=group.broke.summary)
            key = () if has_cause(failure) else group.broke.key
            for test in (test for test in spec.tests if test.name in group.tests):
                result = Result(
                    id=test.name,
                    part=test.part,
                    title="",
                    verdict=group.verdict,
                    seed=entry.seed,
                    failure=failure,
                )
                record = ReportedResult(
                    result=result,
                    repeat="",
                    folder=entry.folder,
                    group=key,
                    implementation=spec.versions[0].spec,
                )
                self._groups[record] = group
        places = {test.name: place for place, test in enumerate(spec.tests)}
        self.defects = find_defects(sorted(self._groups, key=lambda record: places[record.result.id]))

    def merged(self, defect: Defect) -> Group:
        """Return the groups of a defect as one, with the runs of the group whose failure is shown."""
        shown = self._groups[defect.shown]
        whole = Group(first=shown.first, kept=shown.kept)
        for record in defect.records:
            test = record.result.id
            whole.tests[test] = whole.tests.get(test, 0) + self._groups[record].tests[test]
        return whole
