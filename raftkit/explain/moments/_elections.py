"""The last elections before a leader was missed: the candidates, and their votes."""

from raftkit.explain.from_trace.candidacies import candidacies, recent_since
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._servers import step_of
from raftkit.model import ExplanationStep, seconds

TERMS_TOLD = 3


def last_elections(history: RunHistory) -> list[ExplanationStep]:
    """Tell in which terms there were elections lately, and list the candidates of the last ones."""
    everyone, since_ns = candidacies(history), recent_since(history)
    terms = sorted({each.term for each in everyone if each.request.at_ns >= since_ns})
    told = []
    if terms:
        which = f"term {terms[0]}" if len(terms) == 1 else f"{len(terms)} terms: {terms[0]} to {terms[-1]}"
        told.append(ExplanationStep(text=f"Since t={seconds(since_ns)}, there were elections in {which}."))
    else:
        told.append(ExplanationStep(text=f"Since t={seconds(since_ns)}, raftkit has seen no new candidate."))
    shown = terms[-TERMS_TOLD:] or [each.term for each in everyone[-1:]]
    for each in everyone:
        if each.term in shown:
            voters = sorted({each.server, *(call.target for call in each.calls if call.is_accepted)})
            votes = ", ".join(f"S{voter}" for voter in voters)
            text = f"S{each.server} became a candidate in term {each.term}; votes from {votes}"
            told.append(step_of(history, each.request, text))
    return told
