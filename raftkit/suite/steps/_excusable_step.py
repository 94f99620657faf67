"""Steps with the field ``unless``: it names a fact after which a correct Raft may fail them."""

from raftkit.oracles import FACTS
from raftkit.suite._field_types import WordSpec
from raftkit.suite._step import Step

UNLESS = WordSpec(
    doc="A fact after which even a correct Raft can fail this step. The result is then *not applicable* instead "
    "of *failed*.",
    words=tuple(FACTS),
)


class ExcusableStep(Step):
    """Such a step. It declares the field itself, as its last one."""

    unless: str | None

    @property
    def excuse(self) -> str:
        return self.unless or ""
