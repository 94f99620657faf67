"""The batch that repeats an entry of the record of open failures, for ``--last-failed`` and ``--watch``."""

from dataclasses import replace

from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.open_failures import FailedRuns, with_changes


def with_settings_of(repeat: FailedRuns, options: BatchOptions) -> BatchOptions:
    """Return the options of an entry, with what the user has set now. Only its program knows the tests."""
    return replace(
        options,
        implementation=options.implementation if "--impl" in options.given else repeat.implementation,
        seeds=tuple(repeat.seeds),
        limits=with_changes(repeat.limits, options.limits),
        mode=with_changes(repeat.mode.for_new_run(), options.mode),
        given=(*options.given, "--total-limit"),
    )
