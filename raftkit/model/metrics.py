"""The metrics of ``raftkit perf``, in the order of its table. ``raftkit/commands/perf/samples.py`` defines each."""

from typing import NamedTuple


class Metric(NamedTuple):
    """How a metric is shown.

    Attributes:
        unit: Empty if the name says it.
        timed: For a time, what each sample is the time of. Any other metric has one sample in each run.
    """

    unit: str = ""
    timed: str = ""
    is_more_better: bool = False


METRICS = {
    "commit_latency": Metric("ms", timed="command"),
    "loaded_latency": Metric("ms", timed="command"),
    "failover": Metric("ms", timed="failover"),
    "catch_up": Metric("ms", timed="catch-up"),
    "throughput": Metric("1/s", is_more_better=True),
    "rpcs_per_command": Metric(),
    "bytes_per_command": Metric(),
    "saved_bytes_per_command": Metric(),
    "idle_rpcs": Metric("1/s"),
}
