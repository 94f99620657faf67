"""The hooks through which other plugins get results. They are called on the controller only."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from raftkit.report.reported_result import ReportedResult
    from raftkit.runner.request import LogEvent


def pytest_raftkit_verdict(config: pytest.Config, record: ReportedResult) -> None:
    """Take a result as soon as its verdict is final. A failure has no cause yet. Each run comes once, in order."""


def pytest_raftkit_result(config: pytest.Config, record: ReportedResult) -> None:
    """Take a complete result. Each run comes once, in order."""


def pytest_raftkit_log(config: pytest.Config, event: LogEvent) -> None:
    """Take a line that the implementation logged, as it happens (``--live-logs``, without xdist)."""
