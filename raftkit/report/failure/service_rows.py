"""The rows that only a failure above Raft has, such as the call that failed.

The row ``values`` says where two long values in the tester's message first differ. The note ``shown up to t=…`` means
that only the start of a long hang was traced, so the other rows tell of that part.
"""

from raftkit.model import SAVED_SIZES, SLOW_CALLS, Basis, Failure, Layer


def call_rows(failure: Failure) -> list[tuple[str, str]]:
    """Return the labels and the texts with which the report of a service begins. A Raft's has none."""
    call = failure.explanation.call if failure.explanation else None
    rows = ("call", call.text if call else ""), ("values", failure.any_evidence.difference)
    return [(label, text) for label, text in rows if text]


def is_symptom(failure: Failure) -> bool:
    """Whether the explanation only gives sizes, or says how far a stuck or slow call has got. That is no cause."""
    told = failure.explanation
    if told is None or told.bare_cause or (failure.blame and failure.blame.layer is Layer.RAFT):
        return False
    return told.cause in (SLOW_CALLS, SAVED_SIZES) or bool(told.call and not told.call.has_returned)


def has_telling_blame(failure: Failure) -> bool:
    """Whether the row ``blame`` says more than the first line, which names the layer already.

    It does if it rests on other runs or on a broken rule of Raft, or if more runs may decide it.
    """
    if (blame := failure.blame) is None:
        return False
    if blame.layer is Layer.UNDECIDED:
        return not blame.is_final
    return blame.basis in (Basis.REFERENCE, Basis.RATES) or (blame.layer, blame.basis) == (
        Layer.RAFT,
        Basis.RULE,
    )
