"""What a run of a lab's own test is for.

``ForVerdict`` is a seed's first run, and ``ForFinding`` stores a mistake that an extra run has shown. ``ForVariation``
follows a pass, and asks whether the test also passes under a harsh condition. To explain a run, see ``tracing``.
"""

from dataclasses import dataclass

from raftkit.runner.purpose import ForFinding, ForVariation, ForVerdict


@dataclass(frozen=True, slots=True)
class ForRuleCheck:
    """The run follows a pass, and its messages go to the oracles.

    Attributes:
        reads_fields: Whether the servers' fields are checked, too. That costs about three times as much.
    """

    reads_fields: bool = True


GoTestPurpose = ForVerdict | ForRuleCheck | ForVariation | ForFinding
