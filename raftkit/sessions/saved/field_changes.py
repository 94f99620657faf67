"""Reads the changes of fields that are stored with a failure, or says why there are none."""

from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented.field_changes import FieldChanges, read_changes
from raftkit.sessions.saved.history import SavedRun
from raftkit.support.paths import TRACE_FILE, states_file


def load_changes(run: SavedRun) -> FieldChanges:
    """Return the changes of the run's selected test.

    Raises:
        NoSuchRun: It has none.
    """
    trace = run.path / run.selected_test / TRACE_FILE
    problem = f"{run.selected_test} has no recorded field changes"
    if not states_file(trace).exists():
        raise NoSuchRun(
            f"{problem}, because it had no instrumented run. To record fields, raftkit reruns a failed seed with "
            "instrumented code. This works for a Raft or a service in Python or Go, in virtual time. The second "
            "run must repeat the first exactly. For a stored failure, the code and the simulator version must be "
            "unchanged, and the run's folder must not have been moved",
            advice="run the test again; `raftkit docs results#instrumented-runs` says which failures get an "
            "instrumented run",
        )
    stored = read_changes(trace)
    if stored is None:
        raise NoSuchRun(
            f"{problem}: it was saved by an earlier raftkit, which did not store them, or "
            f"{states_file(trace).name} is damaged",
            advice="run the test again with the same seed",
        )
    if not stored.histories:
        raise NoSuchRun(f"{problem}: its instrumented run recorded no fields")
    return stored
