"""The last elections before a leader was missed: the candidates, and their votes."""

from raftkit.explain.cause import listed_servers
from raftkit.explain.from_trace.candidacies import Candidacy, candidacies, recent_candidacies, recent_since
from raftkit.explain.moments._servers import step_of
from raftkit.model import ExplanationStep, seconds
from raftkit.trace.run_history import RunHistory

TERMS_TOLD = 3


def last_elections(history: RunHistory) -> list[ExplanationStep]:
    """Tell in which terms there were elections lately, and list the candidates of the last ones.

    If there was none lately, the last election of the run is listed.
    """
    everyone = candidacies(history)
    terms = sorted({each.term for each in recent_candidacies(history)})
    listed_terms = terms[-TERMS_TOLD:] or [each.term for each in everyone[-1:]]
    summary = ExplanationStep(text=f"Since t={seconds(recent_since(history))}, {_terms_text(terms)}.")
    return [summary, *(_candidacy_step(history, each) for each in everyone if each.term in listed_terms)]


def _terms_text(terms: list[int]) -> str:
    if not terms:
        return "raftkit has seen no new candidate"
    which = f"term {terms[0]}" if len(terms) == 1 else f"{len(terms)} terms: {terms[0]} to {terms[-1]}"
    return f"there were elections in {which}"


def _candidacy_step(history: RunHistory, candidacy: Candidacy) -> ExplanationStep:
    """Tell that a server started an election, whose votes it got, and whose were granted but did not arrive."""
    granted = [call for call in candidacy.calls if call.is_accepted]
    voters = {candidacy.server, *(call.target for call in granted if call.answer)}
    votes = ", ".join(f"S{voter}" for voter in sorted(voters))
    text = f"S{candidacy.server} became a candidate in term {candidacy.term}; votes from {votes}"
    if unheard := {call.target for call in granted} - voters:
        text += f"; granted by {listed_servers(unheard)}, but not received"
    return step_of(history, candidacy.request, text)
