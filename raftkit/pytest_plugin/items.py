"""The pytest item of one run. It turns the run's verdict into pytest's outcome."""

from pathlib import Path
from typing import Any

import pytest

from raftkit.errors import ContractError
from raftkit.model import Result, Verdict
from raftkit.pytest_plugin.handover import settings_of
from raftkit.pytest_plugin.messages import FilesChanged, ImplementationRefused, RunResult, encode
from raftkit.pytest_plugin.worker import worker_of
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.sessions.test_session.plan import SessionRun
from raftkit.sessions.test_session.records import basic_record
from raftkit.support.installation import pasteable
from raftkit.support.text import sanitize_lines
from raftkit.support.workflow_commands import escape_commands


class ItemFailed(Exception):
    """Tells pytest that a run has not passed."""

    def __init__(self, result: Result) -> None:
        self.result = result
        super().__init__(result.reason)


class SuiteItem(pytest.Item):
    """One test with one seed.

    Attributes:
        position: The run's index in the plan. ``assign_positions`` sets it at the end of the collection.
        raftkit_message: After the run, the encoded message for the controller. ``pytest_runtest_makereport`` puts it on
            the item's report.
    """

    def __init__(self, *, run: SessionRun, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.run = run
        self.position = 0
        self.raftkit_message: str | None = None

    def runtest(self) -> None:
        """Make the run in this process's runner child."""
        worker = worker_of(self.config)
        if self.run.waits and not worker.wait_for_first_runs():
            pytest.skip("not run: an earlier test did not pass")
        try:
            result = worker.run(self.position)
        except SourceChanged as change:
            self.raftkit_message = encode(
                FilesChanged(paths=change.paths, is_only_rewritten=change.is_only_rewritten)
            )
            pytest.skip(f"not run: {change}")
        except ContractError as error:
            # All other runs would end in the same way.
            self.session.shouldstop = "the implementation cannot be loaded"
            self.raftkit_message = encode(ImplementationRefused(reason=str(error)))
            raise

        self.raftkit_message = encode(RunResult(position=self.position, result=result))
        if result.verdict in (Verdict.NOT_RUN, Verdict.NOT_APPLICABLE):
            pytest.skip(result.reason)
        if result.verdict is not Verdict.PASSED:
            raise ItemFailed(result)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Return raftkit's report of the failure, instead of a Python traceback."""
        error = excinfo.value
        if isinstance(error, ItemFailed):
            from raftkit.report.failure.failure_layout import failure_text  # only failures need it

            plan = worker_of(self.config).plan
            text = failure_text(basic_record(settings_of(self.config), plan, self.position, error.result))
        elif isinstance(error, ContractError):
            text = sanitize_lines(str(error))
        else:
            return super().repr_failure(excinfo, style)
        return escape_commands(pasteable(text))

    def reportinfo(self) -> tuple[Path, int, str]:
        """Return the test's file, its line counted from 0, and the run's name."""
        return Path(self.run.suite), self.run.line - 1, self.run.name
