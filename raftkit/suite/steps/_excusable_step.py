"""Steps with the field ``unless``: it names a fact after which a correct Raft may fail them."""

from raftkit.oracles import FACTS
from raftkit.suite._field_types import WordSpec
from raftkit.suite._step import Step

UNLESS = WordSpec(
    doc="A fact. If the step fails after this fact has happened, the result is *not applicable* instead of "
    "*failed*. Name a fact after which even a correct implementation can fail this step.",
    words=tuple(FACTS),
)


class ExcusableStep(Step):
    """Such a step. It declares the field itself, as its last one."""

    unless: str | None

    @property
    def excuse(self) -> str:
        return self.unless or ""
