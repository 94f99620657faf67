"""What ``raftkit perf`` removes from the folder of its results."""

from unittest.mock import PropertyMock

import pytest

from raftkit.commands.perf import session
from raftkit.commands.perf.batch import PerfBatch
from raftkit.sessions.batch.plan.options import BatchOptions


class Stopped(Exception):
    pass


@pytest.mark.parametrize("stops_in", ["batch", "report"])
@pytest.mark.parametrize(("against", "is_kept"), [(None, True), ("reference", False)])
def test_only_a_comparison_owns_the_folder_against(against, is_kept, stops_in, monkeypatch, tmp_path):
    """The folder appears during the first batch, which is stopped or gives no figures."""
    monkeypatch.chdir(tmp_path)
    folder = tmp_path / "out/against"

    def run_batch(*_):
        folder.mkdir(parents=True)
        if stops_in == "batch":
            raise Stopped

    monkeypatch.setattr(session, "run_batch", run_batch)
    monkeypatch.setattr(PerfBatch, "has_figures", False)
    monkeypatch.setattr(PerfBatch, "ending", PropertyMock(side_effect=Stopped))
    with pytest.raises(Stopped):
        session.run_perf(against, BatchOptions(implementation="reference", output=folder.parent))

    assert folder.exists() == is_kept
