"""A further run that a hunt has made of a seed that passed; see ``raftkit/commands/gotest/hunt.py``."""

import msgspec

from raftkit.runs.batch.failure_signature import FailureSignature


class CheckedRun(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """All that is kept of it. To show a finding, raftkit makes the run again.

    Attributes:
        has_oracles: False if only the tester has judged it, as in a lab without a Raft.
        broke: What it has found, if anything.
        blind_spot: Why the oracles could not check all rules; mostly empty.
    """

    has_pauses: bool = False
    has_oracles: bool = True
    broke: FailureSignature | None = None
    blind_spot: str = ""
