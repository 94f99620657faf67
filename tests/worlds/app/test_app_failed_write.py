"""gRPC catches what a handler raises, so a server may go on after a write has failed."""

import pytest
from app_runs import changed_example, run_in_suite

from raftkit.support.paths import suites_dir

STORES = "for index, entry in enumerate(request.entries, previous + 1):"


@pytest.mark.nightly
def test_a_failed_write_to_a_temporary_file_is_the_cause(child, tmp_path):
    """Closing the file writes the bytes after all, but the exception skips the rename."""
    changes = {
        "os._exit(1)": "raise",
        STORES: f"before = list(self.log)\n            {STORES}",
        "if request.entries:": "if self.log != before:",
    }
    app = changed_example(tmp_path, "with_grpc", changes)
    failure = run_in_suite(child, app, suites_dir() / "disk.yaml", "TestFailingDisk").failure
    assert (failure.explanation.cause, failure.code.function) == ("file_failed_write", "save")
