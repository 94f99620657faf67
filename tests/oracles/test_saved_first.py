"""``saved_first`` misses no save that an earlier try of the run has excused."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.model.evidence import PromiseKind
from raftkit.oracles import PersistBeforeReply

UNSAVED = {
    PromiseKind.VOTE: History().restart(2).vote(0, 1, term=1, saves=False),
    PromiseKind.ENTRY: History().restart(2).append(0, 1, term=1, entries=[(1, "x")], saves=False),
}


def oracle_that_excuses(kind):
    oracle = PersistBeforeReply()
    oracle.record.excused[kind] = True
    return oracle


@pytest.mark.parametrize("kind", UNSAVED)
def test_only_the_excused_kind_of_save_may_be_missing(kind):
    (other_kind,) = UNSAVED.keys() - {kind}
    judge(oracle_that_excuses(kind), UNSAVED[kind])
    with pytest.raises(RunFailed) as raised:
        judge(oracle_that_excuses(other_kind), UNSAVED[kind])
    assert raised.value.failure.kind == "AnsweredBeforeSaving"
